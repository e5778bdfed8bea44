"""# FEN017 fencing-timeout-low

Fencing times out before it can finish.

## Why

`stonith-timeout` is the time for a fencing action. After 1.2 times that time, the action fails, and starts
again from the beginning. The timeout must be longer than what the action waits for: the time in which a
watchdog resets a node, the time in which SBD waits for a message to be read (msgwait of its disks), or the
delay of a device, which Pacemaker 2.1 does not add automatically.

A device's own `pcmk_reboot_timeout` replaces `stonith-timeout`; with `stonith-action=off`, its
`pcmk_off_timeout` does. Before Pacemaker 2.1.8, the unit of these two is ignored: `2m` means 2 seconds.

## When to ignore it

If only the margin is small, and fencing has finished in time in a test under load.

## Bad

```crm
node a
node b
node c
property stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=60s stonith-timeout=60s
```

## Good

```crm
node a
node b
node c
property stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=60s stonith-timeout=80s
```

## Sources
* daemons/fenced/fenced_remote.c and fenced_commands.c of Pacemaker 2.1.5: the total is 1.2 times the timeout
* the formula of the crm shell, and of external/sbd, for SBD
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.fence_parameters import parse_delay_base
from hadoctor.model.pacemaker.fencing import (
    FenceDevice,
    effective_timeout,
    fence_devices,
    fencing_timeout,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import format_milliseconds
from hadoctor.model.pacemaker.watchdog_fencing import watchdog_timeout
from hadoctor.rule import Findings, rule


@rule(
    "FEN017",
    severity=Severity.WARNING,
    advice="raise the fencing timeout above the time that the device needs",
)
def fencing_timeout_low(pacemaker: Pacemaker, disks: SbdDisks | Unknown) -> Findings:
    if pacemaker.is_fencing_enabled is not True:
        return
    first_disk = None if isinstance(disks, Unknown) else disks.first_readable
    if first_disk is not None and first_disk.msgwait:
        yield from _check_msgwait(pacemaker, first_disk)
    timeout = fencing_timeout(pacemaker)
    if timeout is None:
        return
    timeout_ms, setting = timeout
    if setting is None and not pacemaker.is_complete:
        return
    name = setting.name if setting is not None else pacemaker.property_names("fencing-timeout")[0]
    state = f"{name} is '{setting.value}'" if setting is not None else f"{name} defaults to 60s"
    watchdog = watchdog_timeout(pacemaker)
    wait_ms = values.milliseconds(watchdog.value or "", pacemaker.target) if watchdog else None
    # The timeout should be 20% (6/5) longer than the wait. Pacemaker itself gives up only after 6/5 of the
    # timeout, so fencing fails for certain only if even that is not longer than the wait.
    if watchdog is not None and wait_ms and 5 * timeout_ms < 6 * wait_ms:
        yield Finding(
            f"{state}, but {watchdog.name} is '{watchdog.value}'",
            setting.at if setting is not None else watchdog.at,
            (Note(watchdog.at, "the cluster waits that long"),) if setting is not None else (),
            why="watchdog fencing will time out before the node has reset itself"
            if 6 * timeout_ms <= 5 * wait_ms
            else _describe_margin(wait_ms),
            severity=Severity.ERROR if 6 * timeout_ms <= 5 * wait_ms else None,
        )
    # Pacemaker 3 adds the delay of a device to the timeout by itself.
    if pacemaker.target.since("3.0"):
        return
    for device in fence_devices(pacemaker):
        delay_ms = (
            None
            if effective_timeout(pacemaker, device).is_device_parameter
            else _longest_delay(device)
        )
        if delay_ms is not None and delay_ms >= timeout_ms:
            yield Finding(
                f"{state}, but '{device.id}' waits up to {delay_ms // 1000}s before it fences",
                setting.at if setting is not None else device.resource.id_at,
                (Note(device.resource.id_at, "the device"),),
                why="fencing will time out while the device is still waiting",
            )


def _check_msgwait(pacemaker: Pacemaker, disk: SbdDisk) -> Findings:
    """Reports SBD fence devices whose timeout is not at least 20% (6/5) longer than the msgwait of the
    disk.

    A finding about a device's own timeout has the device's ID as its data. That tells the repair in
    repair/plan/planners/sbd_timeouts.py that raising the cluster's timeout would not help."""
    wait_ms = 1000 * disk.msgwait
    for device in fence_devices(pacemaker):
        name, timeout_ms, setting, per_device = effective_timeout(pacemaker, device)
        if (
            not device.is_sbd
            or device.disabled
            or timeout_ms is None
            or 5 * timeout_ms >= 6 * wait_ms
        ):
            continue
        if setting is None and not pacemaker.is_complete:
            continue
        state = f"{name} is '{setting.value}'" if setting is not None else f"{name} defaults to 60s"
        if per_device:
            state = f"{name} gives '{device.id}' {format_milliseconds(timeout_ms)}"
        yield Finding(
            f"{state}, but msgwait of '{disk.path}' is {disk.msgwait}s",
            setting.at if setting is not None else device.resource.id_at,
            (Note(device.resource.id_at, "the device waits that long"),),
            why="disk-based fencing will time out before it is complete"
            if timeout_ms <= wait_ms
            else _describe_margin(wait_ms),
            severity=Severity.ERROR if timeout_ms <= wait_ms else None,
            data=device.id if per_device else None,
        )


def _describe_margin(wait_ms: int) -> str:
    # The expression is 6/5 of the wait in seconds, rounded up.
    return f"the fencing timeout should be at least 20% longer ({-(-6 * wait_ms // 5000)}s)"


def _longest_delay(device: FenceDevice) -> int | None:
    """Returns the longest delay of a device in milliseconds, or None if it has no delay."""
    if device.disabled:
        return None
    delay_max, delay_base = device.param("pcmk_delay_max"), device.param("pcmk_delay_base")
    if delay_max is not None:
        max_ms = values.interval(delay_max.value or "", device.target)
        return max_ms or None
    times = parse_delay_base(delay_base.value or "").times if delay_base is not None else ()
    delays_ms = [values.interval(time, device.target) or 0 for _, time in times]
    return max(delays_ms) if any(delays_ms) else None
