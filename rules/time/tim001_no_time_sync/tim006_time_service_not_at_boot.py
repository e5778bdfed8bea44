"""# TIM006 time-service-not-at-boot

The NTP service is running, but does not start at boot.

## Why

After the next reboot no program keeps the clock of this node right, and it drifts away from those of the other
nodes.

## When to ignore it

If something else starts the service, such as a configuration management tool. A daemon that runs outside its usual
unit, as under chronyd-restricted or timemaster, is not checked.

## Bad

```facts
{"Clock": {"daemons": [{"kind": "chrony", "unit": "chrony", "running": true, "enabled": false}]}}
```

## Good

```facts
{"Clock": {"daemons": [{"kind": "chrony", "unit": "chrony", "running": true, "enabled": true}]}}
```

## Sources

* systemctl(1): enable
"""

from hadoctor.command import sh
from hadoctor.facts.node.time_sync import Clock
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.rule import Condition, Findings, rule


@rule("TIM006", severity=Severity.WARNING, finds=Condition.TIME_SERVICE_OFF)
def time_service_not_at_boot(clock: Clock) -> Findings:
    if not clock.running or any(daemon.enabled for daemon in clock.daemons):
        return
    daemon = clock.running[0]
    if daemon.runs_outside_unit:
        yield Unchecked(
            f"whether the NTP service starts at boot: it was not started by {daemon.unit}.service",
            evidence(sh("systemctl is-active -- {}", daemon.unit)),
        )
    elif daemon.enabled is False:
        yield Finding(
            f"{daemon.label} is running, but does not start at boot",
            at=evidence(sh("systemctl is-enabled -- {}", daemon.unit), "disabled"),
            why="after a reboot, nothing will synchronise the clock",
            fix=guided(sh("systemctl enable -- {}", daemon.unit)),
        )
