"""# FEN020 fence-monitor

A fence device has no monitor, or a very frequent one.

## Why

Without a monitor you notice a changed password or a dead management board only when you need the device:
fencing fails, and nothing is recovered. Once a minute is enough, once an hour for cloud APIs. BMCs and cloud
APIs respond slowly, and lock out clients that poll too often.

## When to ignore it

This rule does not report SBD, which watches its disks itself.

## Bad

```crm
primitive fence stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a
```

## Good

```crm
primitive fence stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a op monitor interval=60s
primitive sbd stonith:external/sbd
```

## Sources
* Pacemaker Explained, "Fencing"; Clusters from Scratch, "Configure Fencing"
"""

from hadoctor.finding import Finding, Occurrence, Severity, guided
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.fencing import KDUMP_AGENT, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule

MIN_INTERVAL_MS = 10_000
"""No fence device needs to be monitored more often than this."""


@rule("FEN020", severity=Severity.WARNING)
def fence_monitor(pacemaker: Pacemaker) -> Findings:
    if pacemaker.is_fencing_enabled is False:
        return
    unmonitored = []
    for device in fence_devices(pacemaker):
        if (
            device.is_sbd
            or device.type == KDUMP_AGENT
            or device.disabled
            or _has_unseen_operations(pacemaker, device.id)
        ):
            continue
        monitors = [
            (op, values.interval(op.interval, pacemaker.target))
            for op in device.resource.operations
            if op.name == "monitor"
        ]
        if not any(interval_ms for op, interval_ms in monitors if op.enabled):
            unmonitored.append(device)
        for op, interval_ms in monitors:
            if interval_ms and interval_ms < MIN_INTERVAL_MS:
                yield Finding(
                    f"'{device.id}': monitor interval '{op.interval}' is very short for a fence device",
                    op.place("interval"),
                    why="some BMCs and cloud APIs block frequent logins. Once a minute is enough",
                    severity=Severity.INFO,
                )
    if unmonitored:
        first, *others = unmonitored
        yield Finding(
            f"fence devices {quoted([device.id for device in unmonitored])} have no monitor"
            if others
            else f"fence device '{first.id}' has no monitor",
            first.resource.id_at,
            tuple(Occurrence(device.resource.id_at, "no monitor") for device in others),
            why="a broken device will not be detected until it is needed",
            fix=guided("add op monitor interval=60s"),
        )


def _has_unseen_operations(pacemaker: Pacemaker, name: str) -> bool:
    """Returns whether the resource takes operations from a reference or template that is not in the
    input."""
    element = pacemaker.resources[name].element
    references = [operations.get("id-ref") for operations in element.all("operations")]
    if any(reference is not None and pacemaker.find(reference) is None for reference in references):
        return True
    return bool(element.get("template")) and pacemaker.resources[name].template is None
