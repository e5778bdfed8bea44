"""# FEN053 sbd-delay-exceeds-start-timeout

SBD waits longer at its start than systemd allows.

## Why

Unless TimeoutStartSec is set, systemd gives a service 90 s to start. It stops SBD if that waits longer, and Pacemaker
doesn't start without SBD.

## When to ignore it

Never.

## Bad

```file sysconfig/sbd with=two-nodes
SBD_DELAY_START=120
```
```facts
{"Services": {"services": [{"name": "sbd", "enabled": true, "start_seconds": 90}]}}
```

## Good

```file sysconfig/sbd with=two-nodes
SBD_DELAY_START=120
```
```facts
{"Services": {"services": [{"name": "sbd", "enabled": true, "start_seconds": 150}]}}
```

## Sources

* sbd 1.5.2 under systemd 252: "start operation timed out"
"""

from hadoctor import thing
from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity
from hadoctor.rule import Condition, Findings, rule


@rule(
    "FEN053",
    severity=Severity.ERROR,
    causes=Condition.SBD_DOWN | Condition.PACEMAKER_DOWN,
    advice=in_order("raise TimeoutStartSec above the delay", sh("systemctl edit sbd")),
)
def sbd_delay_exceeds_start_timeout(
    file: SbdFile, services: Services | Unknown, disks: SbdDisks | Unknown
) -> Findings:
    delay = file.sbd.get("SBD_DELAY_START")
    unit = None if isinstance(services, Unknown) else services.get("sbd")
    if delay is None or unit is None or not unit.enabled:
        return
    disk = None if isinstance(disks, Unknown) else disks.first_readable
    wait, limit = (
        file.sbd.start_delay(disk.msgwait if disk is not None else None),
        unit.start_seconds,
    )
    if wait and limit and wait >= limit:
        yield Finding(
            f"SBD_DELAY_START is '{delay.value}': SBD waits {wait} s, but systemd stops it after {limit:g} s",
            delay.at,
            (Note(evidence("systemctl show sbd", f"TimeoutStartUSec={limit:g}s"), "the limit"),),
            why="SBD will not start, and Pacemaker needs it",
            about=(thing.unit("sbd"),),
        )
