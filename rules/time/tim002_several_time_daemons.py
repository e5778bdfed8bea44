"""# TIM002 several-time-daemons

Two programs set the clock of this node.

## Why

Each program corrects what the other one has done. The clock is never stable and sometimes jumps. After a jump
monitors of resources can time out.

This often happens if ntp is installed although systemd-timesyncd is already running.

## When to ignore it

If one of them only serves the time and does not set the clock (`chronyd -x`).

## Bad

```facts
{"Clock": {"daemons": [
  {"kind": "ntp", "unit": "ntp", "running": true, "enabled": true},
  {"kind": "timesyncd", "unit": "systemd-timesyncd", "running": true, "enabled": true}
]}}
```

## Good

```facts
{"Clock": {"daemons": [
  {"kind": "ntp", "unit": "ntp", "running": true, "enabled": true},
  {"kind": "timesyncd", "unit": "systemd-timesyncd", "running": false, "enabled": false}
]}}
```

## Sources

* systemd-timesyncd.service(8), systemd.unit(5): Conflicts
"""

from hadoctor.command import instruction, sh
from hadoctor.facts.node.time_sync import Clock, TimeDaemon
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Findings, When, rule

PREFERENCE = ("chrony", "ntp", "openntpd", "timesyncd")
"""The time daemons, the best one first. The fix keeps the best one and disables the others."""


@rule("TIM002", severity=Severity.WARNING, when=When.NOW_WITHOUT_OUTAGE)
def several_time_daemons(clock: Clock) -> Findings:
    running = [daemon.label for daemon in sorted(clock.running, key=_rank)]
    enabled = sorted((daemon for daemon in clock.daemons if daemon.enabled), key=_rank)
    if len(running) > 1:
        best, *others = running
        yield Finding(
            f"{listed(running)} set the clock at the same time",
            at=evidence("/proc/*/comm", " ".join(running)),
            why="they work against each other, and the clock jumps",
            fix=guided(
                f"keep {best}",
                instruction(
                    "",
                    sh("systemctl disable --now -- {}", others),
                    condition="when it has synchronised the clock",
                ),
            ),
        )
    elif len(enabled) > 1 and not _exclude_each_other(enabled):
        names = [daemon.label for daemon in enabled]
        yield Finding(
            f"{listed(names)} are enabled, so after a reboot they will"
            f" {'both' if len(names) == 2 else 'all'} set the clock",
            at=evidence(sh("systemctl is-enabled -- {}", names), "enabled"),
            why="they work against each other, and the clock jumps",
            fix=guided(sh("systemctl disable -- {}", names[1:])),
        )


def _rank(daemon: TimeDaemon) -> int:
    return PREFERENCE.index(daemon.kind) if daemon.kind in PREFERENCE else len(PREFERENCE)


def _exclude_each_other(daemons: list[TimeDaemon]) -> bool:
    """Returns whether systemd lets only one of these daemons run."""
    return all(
        f"{daemon.unit}.service" in other.conflicts or f"{other.unit}.service" in daemon.conflicts
        for n, daemon in enumerate(daemons)
        for other in daemons[n + 1 :]
    )
