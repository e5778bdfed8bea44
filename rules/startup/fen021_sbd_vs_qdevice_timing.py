"""# FEN021 sbd-vs-qdevice-timing

The watchdog timeout of SBD is not longer than the time that corosync waits for its quorum device.

## Why

If a node joins or leaves, corosync waits up to `quorum.device.sync_timeout` (30 s by default) for the vote of the quorum
device. Until then quorum is uncertain. If that can take longer than the watchdog timeout, SBD since 1.4.2 ignores
quorum. Without disks it then doesn't start, and neither does Pacemaker; with disks, a node resets itself if it loses
its disks. Older releases of SBD reset healthy nodes while corosync is waiting.

With disks, the watchdog timeout is in their headers; otherwise it is SBD_WATCHDOG_TIMEOUT.

## When to ignore it

Never.

## Bad

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
        }
    }
}
```
```file sysconfig/sbd
SBD_WATCHDOG_TIMEOUT=15
```
```facts
{"Services": {"services": [{"name": "sbd", "enabled": true}]}}
```

## Good

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
        }
    }
}
```
```file sysconfig/sbd
SBD_WATCHDOG_TIMEOUT=35
```
```facts
{"Services": {"services": [{"name": "sbd", "enabled": true}]}}
```

## Sources

* sbd 1.5.2, with a disk and without: "quorum using qdevice is distrusted for SBD as qdevice-sync_timeout
  (30s) > watchdog-timeout (5s)"
* votequorum(5); the crm shell, which adds 5 s to sync_timeout
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.kinds import SbdFile
from hadoctor.facts.node.place import evidence
from hadoctor.facts.node.sbd_disks import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.finding import Finding, Note, Severity, Unchecked
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.sbd import Sbd
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

DEFAULT = 30_000
"""sync_timeout in milliseconds."""
MARGIN = 5
EFFECT = ("does not start", "resets the node if it loses its disks")
"""Without and with disks."""


@rule(
    "FEN021",
    severity=Severity.WARNING,
    explains=("RUN018", "RUN020"),
    advice="raise the watchdog timeout above the sync_timeout of the quorum device",
)
def sbd_vs_qdevice_timing(
    corosync: Corosync,
    sbd: SbdFile | Unknown,
    services: Services | Unknown,
    disks: SbdDisks | Unknown,
) -> Findings:
    if not corosync.votes.counted or not corosync.votes.device:
        return
    place = corosync.place("quorum.device")
    if isinstance(sbd, Unknown):
        yield Unchecked(sbd.why, place)
        return
    unit = services.get("sbd") if isinstance(services, Services) else None
    if isinstance(services, Services) and (unit is None or unit.enabled is False):
        return
    found = _watchdog(sbd.sbd, disks)
    if found is None or (unit is None and not sbd.sbd.devices):
        yield Unchecked("needs the node: whether it uses SBD, and the timeouts on its disks", place)
        return
    name, time, at = found
    entry = corosync.entry("quorum.device.sync_timeout")
    wait = (corosync.number("quorum.device.sync_timeout") or DEFAULT) // 1000
    advice = f"use at least {wait + MARGIN} s"
    if time < wait:
        advice = f"SBD then ignores quorum, and {EFFECT[bool(sbd.sbd.devices)]}; {advice}"
    if time <= wait:
        yield Finding(
            f"{name} is {time} s, but corosync may wait {wait} s for its quorum device",
            at=at,
            notes=(Note(entry.span if entry else place, f"sync_timeout: {wait} s"),),
            why=advice,
            severity=Severity.ERROR if time < wait and not sbd.sbd.devices else None,
        )


def _watchdog(sbd: Sbd, disks: SbdDisks | Unknown) -> tuple[str, int, Span] | None:
    """The watchdog timeout: its name, seconds and place."""
    if not sbd.devices:
        own = sbd.get("SBD_WATCHDOG_TIMEOUT")
        at = own.at if own is not None else sbd.source.span(0, 0)
        return "SBD_WATCHDOG_TIMEOUT", sbd.watchdog_timeout // 1000, at
    first = disks.first if isinstance(disks, SbdDisks) else None
    if first is None:
        return None
    at = evidence(sh("sbd -d {} dump", first.path), f"Timeout (watchdog) : {first.watchdog}")
    return f"the watchdog timeout of '{first.path}'", first.watchdog, at
