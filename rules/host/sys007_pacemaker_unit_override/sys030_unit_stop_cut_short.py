"""# SYS030 unit-stop-cut-short

With changed settings, systemd may kill Pacemaker while it is stopping resources.

## Why

Pacemaker needs as long to stop as its resources do. So the packages give it half an hour and forbid systemd to kill it
(`SendSIGKILL=no`) or the processes of resources (`KillMode=process`). With other values resources may keep running
without Pacemaker, and the node is fenced.

## When to ignore it

If the values are based on the longest stop of all resources.

## Bad

```facts
{"Services": {"services": [
  {"name": "pacemaker", "kill_mode": "control-group", "send_sigkill": false, "stop_seconds": 1800,
   "drop_ins": ["/etc/systemd/system/pacemaker.service.d/kill.conf"]}
]}}
```

## Good

```facts
{"Services": {"services": [
  {"name": "pacemaker", "kill_mode": "process", "send_sigkill": false, "stop_seconds": 1800,
   "drop_ins": ["/etc/systemd/system/pacemaker.service.d/kill.conf"]}
]}}
```

## Sources

* pacemaker.service of the packages; systemd.kill(5), systemd.service(5)
"""

from collections.abc import Iterator

from hadoctor.defect import UnitSetting
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Findings, rule

from . import changed_units

MIN_STOP_SECONDS = 600.0
"""A shorter TimeoutStopSec is reported. The packages allow half an hour."""


@rule("SYS030", severity=Severity.ERROR)
def unit_stop_cut_short(services: Services) -> Findings:
    for unit, files in changed_units(services):
        if unit.name not in ("pacemaker", "pacemaker_remote"):
            continue
        for name, value, why, severity in _harmful_settings(unit):
            yield Finding(
                f"{name}={value} for {unit.name}.service, set in {listed(files)}",
                at=evidence(files[0], f"{name}={value}"),
                why=why,
                severity=severity,
                fix=guided("use the value from the packaged unit file"),
                data=UnitSetting(unit.name, name),
            )


def _harmful_settings(unit: Service) -> Iterator[tuple[str, str, str, Severity]]:
    """Yields the name, value, consequence and severity of each setting that cuts the stop short."""
    if unit.kill_mode not in ("process", "none", ""):
        why = "if the service is stopped, systemd will also kill the resources' processes"
        yield "KillMode", unit.kill_mode, why, Severity.ERROR
    if unit.send_sigkill:
        why = "systemd may kill Pacemaker while it is stopping resources, which then keep running"
        yield "SendSIGKILL", "yes", why, Severity.ERROR
    if unit.stop_seconds is not None and unit.stop_seconds < MIN_STOP_SECONDS:
        why = "resources may need longer than this timeout to stop"
        yield "TimeoutStopSec", f"{unit.stop_seconds:g}", why, Severity.WARNING
