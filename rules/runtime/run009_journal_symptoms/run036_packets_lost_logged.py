"""# RUN036 packets-lost-logged

The log reports packets that are lost or late, or a daemon that was late itself.

## Why

Corosync sends lost messages again and forms a new ring when its token does not come back. Each time resources may
move, and a node may be fenced. A network that loses packets and a host that is overloaded look alike here,
unless corosync logs that it was not scheduled. One such message is enough.

## When to ignore it

When the cause is known and gone. Ten minutes after the last message, this is only an info finding. If all nodes
are members again and all links are up, lost packets count as over after 45 seconds, and three times the longest pause between
the messages.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "token-late", "times": 42, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "corosync: [TOTEM ] Token has not been received in 2250 ms"}
]}}
```

## Good

```facts
{"Log": {"now": 10000.0, "symptoms": []}}
```

## Sources

* the messages of corosync, libknet and sbd
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.links import LinkHealth
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.unstable_links import MIN_FLAPS, PAUSE_ADVICE, downs_while_member
from hadoctor.finding import Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from . import log_findings

LOSS_KINDS = "no-ring", "token-late", "node-lost", "retransmits", "failed-to-receive", "link-flaps"
"""The messages that continue as long as packets are lost. A wrong MTU or a starved daemon may be logged only
once."""


@rule(
    "RUN036",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    shows=Condition.PACKETS_LOST,
    advice=in_order(
        "look for packet loss and overloaded nodes; with corosync 3",
        sh("corosync-cmapctl -m stats"),
    ),
)
def packets_lost_logged(log: Log, health: LinkHealth | Unknown) -> Findings:
    for pause in log_findings(log, "not-scheduled"):
        # The message gives its own reason, so no fault of the network may count as its cause.
        lost = Condition.PACKETS_LOST
        as_cause = pause._replace(shows=lost, causes=lost, fix=guided(PAUSE_ADVICE), why="")
        yield pause if log.pasted else as_cause
    yield from log_findings(
        log,
        "no-ring",
        "token-late",
        "node-lost",
        "retransmits",
        "failed-to-receive",
        *(() if _restarts_explain_downs(log, health) else ("link-flaps",)),
        "mtu",
        "sbd-late",
        repaired_kinds=LOSS_KINDS if isinstance(health, LinkHealth) and health.is_intact else (),
    )


def _restarts_explain_downs(log: Log, health: LinkHealth | Unknown) -> bool:
    """Returns whether knet's counters show that the links went down with their nodes, as in a reboot."""
    if log.pasted or isinstance(health, Unknown) or not health.knet.links:
        return False
    return all(downs_while_member(health.running, link) < MIN_FLAPS for link in health.knet.links)
