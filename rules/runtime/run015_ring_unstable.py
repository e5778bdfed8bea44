"""# RUN015 ring-unstable

The corosync ring breaks again and again, and messages get lost in between.

## Why

If many packets are lost or late on all links, corosync considers members dead that are alive. They drop out, come back,
or get fenced, and resources move each time. So what the cluster reports about its nodes is only a symptom.

## When to ignore it

Never. A single bad link of several does no harm like this: RUN005.

## Bad

```facts
{"Log": {"since": 9400.0, "now": 10000.0, "symptoms": [
  {"kind": "node-lost", "times": 7, "first": 9900.0, "last": 9990.0, "origin": "journalctl",
   "line": "corosync: [TOTEM ] A processor failed, forming new configuration."},
  {"kind": "link-flaps", "times": 6, "first": 9900.0, "last": 9990.0, "origin": "journalctl",
   "line": "corosync: [KNET  ] link: host: 2 link: 0 is down"},
  {"kind": "retransmits", "times": 12, "first": 9900.0, "last": 9990.0, "origin": "journalctl",
   "line": "corosync: [TOTEM ] Retransmit List: 12"}
]}}
```

## Good

```facts
{"Log": {"since": 9400.0, "now": 10000.0, "symptoms": [
  {"kind": "node-lost", "times": 1, "first": 9990.0, "last": 9990.0, "origin": "journalctl",
   "line": "corosync: [TOTEM ] A processor failed, forming new configuration."}
]}}
```

## Sources

* the daemon, with a third of the packets lost on its only link
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.logs.catalogue import kind_of_symptom
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.unstable_links import PAUSE_ADVICE, PAUSE_REASON, was_paused_at
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

RECENT_SECONDS = 120.0
"""The ring must have broken within this many seconds: about the time that a fenced node needs to come
back."""


@rule(
    "RUN015",
    severity=Severity.ERROR,
    layer="corosync",
    when=When.NOW,
    shows=Condition.RING_UNSTABLE,
    causes=Condition.CUT_OFF,
    explains=Condition.VIP_USED_TWICE,
    advice=in_order(
        "look for packet loss and overloaded nodes; with corosync 3",
        sh("corosync-cmapctl -m stats"),
    ),
)
def ring_unstable(log: Log) -> Findings:
    frequent = {symptom.kind: symptom for symptom in log.symptoms if _is_frequent(symptom)}
    broken, retransmits = frequent.get("node-lost"), frequent.get("retransmits")
    late = frequent.get("link-flaps") or frequent.get("token-late")
    if broken is None or retransmits is None or late is None:
        return
    if broken.last is None or log.now - broken.last > RECENT_SECONDS:
        return
    late_text = "links went down" if late.kind == "link-flaps" else "the token was late"
    finding = Finding(
        f"the corosync ring broke {broken.times} times{_describe_period(broken)}; {late_text}"
        f" {late.times} times, and messages were retransmitted {retransmits.times} times",
        at=evidence(broken.origin, broken.line),
        why="the nodes are alive, but packets are lost or late on all links. Check the switch,"
        " the cables and the load on the hosts",
    )
    if was_paused_at(log, broken.last):
        finding = finding._replace(why=PAUSE_REASON, fix=guided(PAUSE_ADVICE))
    yield finding


def _is_frequent(symptom: Symptom) -> bool:
    kind = kind_of_symptom(symptom.kind)
    return kind is not None and symptom.times >= kind.min_count


def _describe_period(symptom: Symptom) -> str:
    if symptom.first is None or symptom.last is None:
        return ""
    return f" within {max(1.0, symptom.last - symptom.first):.0f} s"
