"""# FEN021 sbd-vs-qdevice-timing

The watchdog timeout of SBD is not longer than the time that corosync waits for its quorum device.

## Why

If a node joins or leaves, corosync waits up to `quorum.device.sync_timeout` (30 s by default) for the vote of the quorum
device. Until then quorum is uncertain. If that can take longer than the watchdog timeout, SBD since 1.4.2 ignores
quorum. Without disks it then doesn't start, and neither does Pacemaker; with disks, a node resets itself if it loses
its disks. Older versions of SBD reset healthy nodes while corosync is waiting.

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
from hadoctor.facts.input_facts import SbdFile, SbdInUse
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span

DEFAULT_SYNC_TIMEOUT = 30_000
"""The default of sync_timeout in milliseconds."""
MARGIN_SECONDS = 5
"""The advised watchdog timeout is this much longer than sync_timeout."""


@rule("FEN021", severity=Severity.WARNING, may_cause=Condition.SBD_DOWN | Condition.PACEMAKER_DOWN)
def sbd_vs_qdevice_timing(
    corosync: Corosync,
    file: SbdFile | Unknown,
    services: Services | Unknown,
    disks: SbdDisks | Unknown,
    sbd_in_use: SbdInUse | Unknown,
) -> Findings:
    if not corosync.votes.uses_votequorum or not corosync.votes.device:
        return
    place = corosync.place("quorum.device")
    if isinstance(file, Unknown):
        yield Unchecked(file.why, place)
        return
    unit = services.get("sbd") if isinstance(services, Services) else None
    if isinstance(services, Services) and (unit is None or unit.enabled is False):
        return
    watchdog = _watchdog_timeout(file, disks)
    used = unit is not None or file.sbd.devices or isinstance(sbd_in_use, SbdInUse)
    if watchdog is None or not used:
        yield Unchecked("needs the node: whether it uses SBD, and the timeouts on its disks", place)
        return
    name, timeout, at = watchdog
    entry = corosync.entry("quorum.device.sync_timeout")
    sync_timeout = (corosync.number("quorum.device.sync_timeout") or DEFAULT_SYNC_TIMEOUT) // 1000
    why = "the watchdog can reset the surviving node just before the vote arrives"
    if timeout < sync_timeout:
        effect = (
            "ignores quorum, and resets the node if it loses its disks"
            if file.sbd.devices
            else "refuses to start"
        )
        why = f"SBD before 1.4.2 resets the surviving node; newer SBD {effect}"
    if timeout <= sync_timeout:
        yield Finding(
            f"{name} is {timeout} s, but corosync may wait {sync_timeout} s for its quorum device",
            at=at,
            notes=(Note(entry.span if entry else place, f"sync_timeout: {sync_timeout} s"),),
            why=why,
            fix=guided(_advice(file, sbd_in_use, sync_timeout + MARGIN_SECONDS)),
            severity=Severity.ERROR if timeout < sync_timeout and not file.sbd.devices else None,
            # The watchdog timeout, in seconds, for the repair to set.
            data=sync_timeout + MARGIN_SECONDS,
        )


def _advice(file: SbdFile, sbd_in_use: SbdInUse | Unknown, seconds: int) -> str:
    """Returns how to raise the watchdog timeout to `seconds`.

    Pacemaker must wait twice as long as the watchdog before it considers a node reset."""
    if file.sbd.devices:
        return f"create the disks again with a watchdog timeout of {seconds} s and a msgwait of {2 * seconds} s"
    # The name of the cluster property for that wait; empty if the cluster sets no fixed time.
    name = (
        sbd_in_use.timeout_name if isinstance(sbd_in_use, SbdInUse) else "stonith-watchdog-timeout"
    )
    sbd_step = f"SBD_WATCHDOG_TIMEOUT={seconds} on all nodes"
    return f"set {name}={2 * seconds}, then {sbd_step}" if name else f"set {sbd_step}"


def _watchdog_timeout(file: SbdFile, disks: SbdDisks | Unknown) -> tuple[str, int, Span] | None:
    """Returns the name, the seconds and the place of the watchdog timeout, or None if it is unknown."""
    sbd = file.sbd
    if not sbd.devices:
        setting = sbd.get("SBD_WATCHDOG_TIMEOUT")
        at = setting.at if setting is not None else sbd.source.span(0, 0)
        return "SBD_WATCHDOG_TIMEOUT", sbd.watchdog_timeout // 1000, at
    disk = disks.first_readable if isinstance(disks, SbdDisks) else None
    if disk is None:
        return None
    at = evidence(sh("sbd -d {} dump", disk.path), f"Timeout (watchdog) : {disk.watchdog}")
    return f"the watchdog timeout of '{disk.path}'", disk.watchdog, at
