"""# TIM004 clock-steps

The clock of this node may jump while the cluster is running.

## Why

`makestep 1 -1` lets chronyd set the clock at any time, not only after its start, and a cron job with ntpdate sets it
every night. Corosync's timers are not affected, but the times of failures, timeouts of agents and scripts, tickets
and certificates are. Without such settings an NTP service corrects the clock slowly.

## When to ignore it

If the clock should jump after the machine was suspended. For that reason, `makestep` and `tinker panic 0` are not
reported on virtual machines.

## Bad

```facts
{"Clock": {"daemons": [{"kind": "chrony", "running": true}], "steps": [
  {"path": "/etc/chrony/chrony.conf", "line": 31, "text": "makestep 1 -1", "kind": "makestep"}
]}}
```

## Good

```facts
{"Clock": {"daemons": [{"kind": "chrony", "running": true}], "steps": []}}
```

## Sources

* chrony.conf(5): makestep; ntp.conf(5): tinker panic; ntpdate(8)
"""

from hadoctor.facts.node.time_sync import Clock
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule

STEP_KINDS = {
    "makestep": (
        "chronyd may set the clock at any time",
        "makestep 1 3 (only in the first three updates after the start)",
    ),
    "job": ("a cron job sets the clock", "remove the job"),
    "panic": ("ntpd accepts any offset", "remove the line"),
}
"""The effect and the fix for each kind of line that steps the clock."""


@rule("TIM004", severity=Severity.WARNING)
def clock_steps(clock: Clock) -> Findings:
    for step in clock.steps:
        if step.kind not in STEP_KINDS or (step.kind in ("makestep", "panic") and clock.virtual):
            continue
        effect, fix = STEP_KINDS[step.kind]
        yield Finding(
            f"{effect}: '{step.text}' in line {step.line}",
            at=evidence(step.path, step.text),
            why="the clock may jump, which affects failure times and agent timeouts",
            fix=guided(fix),
        )
