"""# TIM005 time-service-down

No program keeps the clock of this node right.

## Why

The clocks of the nodes drift apart. Then the logs of two nodes can't be compared, failures expire at the wrong
time (`failure-timeout`), rules with dates apply on one node but not on the other, and certificates of quorum
and fence devices are rejected.

## When to ignore it

If another program sets the clock, such as an unusual PTP client. A running guest agent is not enough: qemu-ga sets the
clock only when its host asks, and vmtoolsd keeps it right only if `vmware-toolbox-cmd timesync status` prints "Enabled".

## Bad

```facts
{"Clock": {"daemons": [{"kind": "chrony", "unit": "chrony", "running": false, "enabled": true}]}}
```

## Good

```facts
{"Clock": {"daemons": [{"kind": "chrony", "unit": "chrony", "running": true, "enabled": true}]}}
```

## Sources

* Pacemaker Explained: failure-timeout, rules with dates
* chronyd(8), ntpd(8), systemd-timesyncd.service(8)
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.time_sync import Clock, TimeDaemon
from hadoctor.facts.node.unit_notes import with_last_lines
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

WHY = (
    "the clocks will drift apart, so logs will not match, and failures and certificates will"
    " expire at the wrong times"
)
GUEST_AGENTS = ("qemu-ga", "vmtoolsd")
"""These run on most virtual machines, and by default do not keep the clock right."""


@rule(
    "TIM005",
    severity=Severity.WARNING,
    finds=Condition.TIME_SERVICE_OFF,
    when=When.NOW_WITHOUT_OUTAGE,
)
def time_service_down(clock: Clock) -> Findings:
    if clock.running:
        return
    # timesyncd comes with the image of a container, and systemd never starts it there.
    masked = [unit for unit in clock.masked_units if not (clock.container and "timesyncd" in unit)]
    startable = [
        item for item in clock.daemons if not (clock.container and item.kind == "timesyncd")
    ]
    others = [name for name in clock.other_setters if name not in GUEST_AGENTS]
    if others:
        setters = listed(others)
        yield Unchecked(f"whether {setters} sets the clock", evidence("/proc", setters))
    elif masked and not startable:
        yield Finding(
            f"no NTP service is running: {masked[0]} is masked",
            at=evidence(sh("systemctl is-enabled -- {}", masked[0]), "masked"),
            why=WHY,
            fix=guided(sh("systemctl unmask -- {0} && systemctl enable --now -- {0}", masked[0])),
        )
    elif clock.container and not startable:
        yield Unchecked("whether the host of this container sets the clock", evidence("/proc"))
    elif clock.daemons:
        yield _stopped_finding(clock.daemons)
    else:
        yield Finding(
            "no NTP service is installed (chronyd, ntpd or systemd-timesyncd)",
            at=evidence("/proc/*/comm"),
            why=WHY,
            fix=guided("install and enable chrony"),
        )


def _stopped_finding(daemons: tuple[TimeDaemon, ...]) -> Finding:
    first, names = daemons[0], [daemon.label for daemon in daemons]
    config_error = next((daemon.config_error for daemon in daemons if daemon.config_error), "")
    start: str = sh("systemctl enable --now -- {}", names[0])
    if first.failed:
        state = "have failed" if len(names) > 1 else "has failed"
    else:
        state = "are stopped" if len(names) > 1 else "is stopped"
    unit, reason = (None, f" ({config_error})") if config_error else (first.service, "")
    if unit and unit.blocker_phrase:
        reason = f"; {unit.name} {unit.blocker_phrase}"
        start = sh("systemctl status -- {}", unit.blockers[-1].unit)
    elif unit and unit.unmet_condition:
        reason = (
            f"; systemd skips {unit.name}, because {unit.unmet_setting or 'a condition'} is not met"
        )
        start = in_order("meet the condition or remove it; then", start)
    elif unit and first.failed:
        reason = f" ({unit.ending})" if unit.ending else ""
        start = in_order(
            "see why it has failed", sh("journalctl -u {} -n 20", unit.name), "then", start
        )
    finding = Finding(
        f"no NTP service is running: {listed(names)} {state}{reason}",
        at=evidence(
            sh("systemctl is-active -- {}", names[0]), "failed" if first.failed else "inactive"
        ),
        notes=(Note(evidence("chronyd -p", config_error), "error in its configuration"),)
        if config_error
        else (),
        why=WHY,
        fix=guided(
            in_order("see what is wrong", sh("chronyd -p"), "correct it; then", start)
            if config_error
            else start
        ),
    )
    return with_last_lines(finding, unit)
