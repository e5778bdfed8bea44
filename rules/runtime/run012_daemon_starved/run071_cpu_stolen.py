"""# RUN071 cpu-stolen

The hypervisor gives too little CPU time to this virtual machine, and corosync was paused.

## Why

The time that a virtual machine wants but does not get is called steal time. The host of the machine is overloaded, or
it limits the machine. Nothing on this node can change that.

## When to ignore it

Never. It is only reported if corosync has logged that it was paused in the last ten minutes.

## Bad

```facts
{
  "CpuTime": {"seconds": 0.4, "stolen": 0.31, "policy": "SCHED_RR"},
  "Log": {"now": 10000.0, "symptoms": [
    {"kind": "not-scheduled", "times": 4, "first": 9900.0, "last": 9990.0, "origin": "journalctl",
     "line": "corosync: [MAIN  ] Corosync main process was not scheduled for 1212.8 ms"}
  ]}
}
```

## Good

```facts
{"CpuTime": {"seconds": 0.4, "stolen": 0.31, "policy": "SCHED_RR"}, "Log": {"now": 10000.0}}
```

## Sources

* proc_stat(5)
* the daemon, on an overloaded host
"""

from hadoctor.facts.node.cpu_time import CpuTime
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence, percent
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from . import was_paused

MIN_STOLEN_SHARE = 0.1
"""The share of stolen CPU time that is reported. With less, corosync hardly waits, because it has priority
over other processes."""


@rule(
    "RUN071",
    severity=Severity.WARNING,
    layer="host",
    when=When.NOW,
    may_cause=Condition.LINK_DOWN | Condition.PACKETS_LOST,
)
def cpu_stolen(cpu: CpuTime, log: Log) -> Findings:
    if cpu.stolen >= MIN_STOLEN_SHARE and was_paused(log):
        yield Finding(
            f"the hypervisor withholds {percent(cpu.stolen, 1)} of the CPU time, and corosync was paused",
            at=evidence("/proc/stat", f"steal {cpu.stolen:.2f}"),
            why="the host of this virtual machine is overloaded, or limits it",
            fix=guided("reserve CPU time for this machine on its host, or move it to another host"),
        )
