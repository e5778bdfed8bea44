"""# FEN021 sbd-vs-qdevice-timing

The watchdog timeout of SBD is not longer than the time that corosync waits for its quorum device.

## Why

If a node joins or leaves, corosync waits up to `quorum.device.sync_timeout` (30 s by default) for the vote of the quorum
device. Until then quorum is uncertain. If that can take longer than the watchdog timeout, SBD since 1.4.2 ignores
quorum. Without disks it then doesn't start, and neither does Pacemaker; with disks, a node resets itself if it loses
its disks. Older releases of SBD reset healthy nodes while corosync is waiting.

With disks, the watchdog timeout is in their headers; otherwise it is SBD_WATCHDOG_TIMEOUT. The node, or
`have-watchdog` in the CIB, tells whether SBD runs without disks.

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
from hadoctor.facts.kinds import SbdFile, SbdInUse
from hadoctor.facts.node.fencing import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing import Sbd
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span

DEFAULT = 30_000
"""sync_timeout in milliseconds."""
MARGIN = 5
EFFECT = ("refuses to start", "ignores quorum, and resets the node if it loses its disks")
"""Without and with disks."""


@rule("FEN021", severity=Severity.WARNING, may_cause=Condition.SBD_DOWN | Condition.PACEMAKER_DOWN)
def sbd_vs_qdevice_timing(
    corosync: Corosync,
    sbd: SbdFile | Unknown,
    services: Services | Unknown,
    disks: SbdDisks | Unknown,
    cluster: SbdInUse | Unknown,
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
    used = unit is not None or sbd.sbd.devices or isinstance(cluster, SbdInUse)
    if found is None or not used:
        yield Unchecked("needs the node: whether it uses SBD, and the timeouts on its disks", place)
        return
    name, time, at = found
    entry = corosync.entry("quorum.device.sync_timeout")
    wait = (corosync.number("quorum.device.sync_timeout") or DEFAULT) // 1000
    why = "the watchdog can reset the surviving node just before the vote arrives"
    if time < wait:
        why = (
            f"SBD before 1.4.2 resets the surviving node; newer SBD {EFFECT[bool(sbd.sbd.devices)]}"
        )
    if time <= wait:
        yield Finding(
            f"{name} is {time} s, but corosync may wait {wait} s for its quorum device",
            at=at,
            notes=(Note(entry.span if entry else place, f"sync_timeout: {wait} s"),),
            why=why,
            fix=guided(_advice(sbd.sbd, cluster, wait + MARGIN)),
            severity=Severity.ERROR if time < wait and not sbd.sbd.devices else None,
            data=wait + MARGIN,
        )


def _advice(sbd: Sbd, cluster: SbdInUse | Unknown, seconds: int) -> str:
    """Pacemaker must wait twice as long as the watchdog before it considers a node reset."""
    if sbd.devices:
        return f"create the disks again with a watchdog timeout of {seconds} s and a msgwait of {2 * seconds} s"
    name = cluster.timeout_name if isinstance(cluster, SbdInUse) else "stonith-watchdog-timeout"
    own = f"SBD_WATCHDOG_TIMEOUT={seconds} on all nodes"
    return f"set {name}={2 * seconds}, then {own}" if name else f"set {own}"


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
