"""# RUN072 not-realtime

Corosync runs without real-time priority, and was paused.

## Why

Corosync asks for the scheduling policy SCHED_RR, so that no other process delays the token. Some containers and
control groups forbid that. Then any busy process on the host can hold corosync back.

## When to ignore it

With `system.sched_rr: no` in corosync.conf, nothing is reported.

## Bad

```facts
{
  "CpuTime": {"seconds": 0.4, "policy": "SCHED_OTHER"},
  "Log": {"now": 10000.0, "symptoms": [
    {"kind": "not-scheduled", "times": 4, "first": 9900.0, "last": 9990.0, "origin": "journalctl",
     "line": "corosync: [MAIN  ] Corosync main process was not scheduled for 1212.8 ms"}
  ]}
}
```

## Good

```facts
{"CpuTime": {"seconds": 0.4, "policy": "SCHED_OTHER"}, "Log": {"now": 10000.0}}
```

## Sources

* sched(7); corosync.conf(5): sched_rr
* the daemon, which logs `Could not set SCHED_RR` if it may not
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cpu_time import CpuTime
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence, percent
from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule

from . import was_paused

REALTIME = ("SCHED_RR", "SCHED_FIFO")


@rule(
    "RUN072",
    severity=Severity.WARNING,
    when=When.NOW_WITHOUT_OUTAGE,
    layer="host",
    may_cause=Condition.LINK_DOWN | Condition.PACKETS_LOST,
    advice=in_order(
        "find out why it has no real-time priority", sh("journalctl -u corosync | grep -i sched")
    ),
)
def not_realtime(cpu: CpuTime, log: Log, corosync: Corosync | Unknown) -> Findings:
    entry = None if isinstance(corosync, Unknown) else corosync.entry("system.sched_rr")
    disabled = entry is not None and entry.text == "no"
    if not cpu.policy or cpu.policy in REALTIME or disabled or not was_paused(log):
        return
    memory = "" if cpu.memory_locked else ", its memory may be swapped out,"
    waited = (
        "" if cpu.waiting is None else f"; processes waited {percent(cpu.waiting, 1)} of the time"
    )
    yield Finding(
        f"corosync runs with {cpu.policy} instead of SCHED_RR{memory} and was paused",
        at=evidence("chrt -p $(pidof corosync)", f"scheduling policy: {cpu.policy}"),
        why=f"any busy process on the host can delay it{waited}",
    )
