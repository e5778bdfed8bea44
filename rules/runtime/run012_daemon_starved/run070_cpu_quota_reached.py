"""# RUN070 cpu-quota-reached

A CPU quota of systemd or of a container holds corosync back.

## Why

When the control group has used up its quota (`CPUQuota=`), the kernel pauses all its processes until the next period.
Corosync does not pass on the token during that time.

## When to ignore it

Never: remove the quota from corosync.service and the slices around it.

## Bad

```facts
{"CpuTime": {"policy": "SCHED_RR", "quotas": [
  {"group": "/system.slice/corosync.service", "share": 0.2, "held": 120, "held_seconds": 34.0}
]}}
```

## Good

```facts
{"CpuTime": {"policy": "SCHED_RR", "quotas": [
  {"group": "/system.slice/corosync.service", "share": 4.0, "held": 0, "held_seconds": 0.0}
]}}
```

## Sources

* cgroup-v2.rst of the kernel; systemd.resource-control(5)
"""

from hadoctor.command import sh
from hadoctor.facts.node.cpu_time import CpuTime
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN070",
    severity=Severity.WARNING,
    layer="host",
    when=When.NOW,
    may_cause=Condition.LINK_DOWN | Condition.PACKETS_LOST,
    advice="remove the CPU limit of that container or control group",
)
def cpu_quota_reached(cpu: CpuTime) -> Findings:
    for quota in cpu.quotas:
        if quota.throttled_periods:
            recently = (
                f", {quota.recently_throttled} times in the last {cpu.seconds:.1f} s"
                if quota.recently_throttled
                else ""
            )
            unit = quota.group.rpartition("/")[2]
            yield Finding(
                f"corosync was paused {quota.throttled_periods} times, for {quota.throttled_seconds:.1f} s in total{recently}:"
                f" {unit} may use only {quota.share:.0%} of a CPU",
                at=evidence(
                    f"/sys/fs/cgroup{quota.group}/cpu.stat",
                    f"nr_throttled {quota.throttled_periods}",
                ),
                why="corosync does not pass on the token while it is paused",
                fix=guided(sh("systemctl set-property -- {} CPUQuota=", unit))
                if unit.endswith((".service", ".slice"))
                else None,
            )
