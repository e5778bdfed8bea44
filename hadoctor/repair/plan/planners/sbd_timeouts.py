"""Plans to raise SBD's timeouts. The timeouts with which Pacemaker and systemd wait for SBD are raised
first, so the cluster is safe after each step.

SBD's timeouts are only raised, and not beyond those of the fence device.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from posixpath import dirname

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.fencing import effective_timeout, fence_devices, fencing_timeout
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.sbd_config import Sbd, read_sbd_config
from hadoctor.model.pacemaker.watchdog_fencing import watchdog_timeout
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.activation import restart_all, restart_each
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.planners.sbd import in_stored_cib, sbd_create, timeout_drop_in
from hadoctor.repair.plan.planners.systemd import RELOAD
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import (
    SBD_DROP_IN,
    Action,
    Execute,
    Expect,
    Install,
    Need,
    Require,
    SetProperty,
    TextEdit,
)
from hadoctor.source import Source

_WATCHDOG_SETTING = "SBD_WATCHDOG_TIMEOUT"
_DEFAULT_ALLOCATE = 2
_DEFAULT_LOOP = 1
_NEW_HEADER_EFFECT = (
    "each disk gets a new UUID, which no undo restores; if a watchdog does not support the timeout,"
    " sbd may not start, or its node may be reset"
)
_DEADTIME_MARGIN = 20
"""Seconds for Pacemaker to start after the delay: the default of dc-deadtime."""


@repairs("FEN018", "FEN021")
def correct_headers(
    context: Context,
    disks: SbdDisks,
    settings: SbdFile | Unknown,
    pacemaker: Pacemaker | Unknown,
    services: Services | Unknown,
    cluster: ClusterContext,
) -> Repairs:
    """Corrects the timeouts in the headers of the SBD disks, which override those in the settings."""
    if not disks.usable:
        return
    timeout = max(*(disk.watchdog for disk in disks.usable), *_wanted_seconds(context, "FEN021"), 0)
    preparation: list[Action] = []
    if isinstance(pacemaker, Pacemaker):
        preparation += _raise_timeouts(pacemaker, timeout, 2 * timeout)
    if isinstance(settings, SbdFile):
        delay = settings.sbd.start_delay(2 * timeout) or 0
        if delay > (settings.sbd.start_delay(disks.usable[0].msgwait) or 0):
            preparation += _allow_delay(context, delay, pacemaker, services, cluster)
    cluster = cluster._replace(needs_running_corosync=True)  # SBD rules out maintenance mode
    rewrite = script(
        cluster,
        Require(Need.MEMBERS, cluster.nodes),
        *(
            Expect(cluster.nodes, ("sbd", "-d", disk.path, "dump"), disk.uuid)
            for disk in disks.usable
        ),
        *preparation,
        *restart_all(cluster, *_rewrite_headers(disks.usable, timeout, cluster)),
    )
    are_disks_private = disks.usable == disks.disks and all(
        _is_private(disk, cluster) for disk in disks.disks
    )
    devices = (
        [*_device_timeout_lines(pacemaker, 2 * timeout, cluster)]
        if isinstance(pacemaker, Pacemaker)
        else []
    )
    procedure = context.procedure(
        "correct the timeouts on the SBD disks",
        "it erases the disks and stops the cluster on all nodes",
        *devices,
        "Only if no other cluster uses these disks:",
        rewrite.after_human_check()
        if are_disks_private and isinstance(pacemaker, Pacemaker) and not devices
        else rewrite.for_human_only(),
    )
    yield procedure._replace(later_effect=_NEW_HEADER_EFFECT)


def _device_timeout_lines(
    pacemaker: Pacemaker, msgwait: int, cluster: ClusterContext
) -> Iterator[str]:
    """Yields lines for a human to raise a fence device's own timeout, which a rollout may not change."""
    needed = -(-6 * msgwait // 5)  # a fifth more, rounded up
    for device in fence_devices(pacemaker):
        name, millis, _, on_device = effective_timeout(pacemaker, device)
        if device.is_sbd and on_device and (millis or 0) < 1000 * needed:
            yield f"First raise {name}, or fencing will time out with a msgwait of {msgwait} s:"
            yield cluster.shell.set_fence_parameter(device.id, name, str(needed))


def _is_private(disk: SbdDisk, cluster: ClusterContext) -> bool:
    """Returns whether the other nodes can recognize a disk, and only this cluster has slots on it."""
    slots = {disk.slot(name) for node in cluster.nodes for name in (node, cluster.uname(node))}
    return bool(disk.uuid and disk.slots) and {*(disk.slots or ())} <= slots


def _rewrite_headers(
    disks: tuple[SbdDisk, ...], timeout: int, cluster: ClusterContext
) -> Iterator[Action]:
    """Yields actions that write new headers from one node, with a msgwait of twice the `timeout`."""
    for disk in disks:
        kept = tuple(_other_timeout_options(disk))
        do = sbd_create([disk.path], timeout, 2 * timeout, *kept)
        undo = sbd_create([disk.path], disk.watchdog, disk.msgwait, *kept)
        yield Execute(cluster.nodes[:1] or (cluster.local,), do, undo)


def _other_timeout_options(disk: SbdDisk) -> Iterator[str]:
    """Yields the options for the timeouts that `sbd create` would otherwise reset."""
    if disk.allocate and disk.allocate != _DEFAULT_ALLOCATE:
        yield from ("-2", str(disk.allocate))
    if disk.loop and disk.loop != _DEFAULT_LOOP:
        yield from ("-3", str(disk.loop))


@repairs("FEN021", "FEN054")
def raise_sbd_setting(
    context: Context,
    settings: SbdFile,
    pacemaker: Pacemaker,
    services: Services | Unknown,
    stack: Stack,
    cluster: ClusterContext,
) -> Repairs:
    """Raises SBD_WATCHDOG_TIMEOUT on a cluster without disks, or SBD_DELAY_START on one with disks."""
    old = settings.sbd
    code, name = ("FEN054", "SBD_DELAY_START") if old.devices else ("FEN021", _WATCHDOG_SETTING)
    times, source = _wanted_seconds(context, code), old.source
    if not times or not cluster.nodes or context.world.read(source.name) != source.data:
        return
    text = _set_value(old, name, max(times))
    delay = read_sbd_config(Source(source.name, text)).start_delay(None) or 0
    preparation: list[Action] = [] if old.devices else [*_raise_timeouts(pacemaker, max(times), 0)]
    if delay > (old.start_delay(None) or 0):
        preparation += _allow_delay(context, delay, pacemaker, services, cluster)
    install = Install(cluster.nodes, source.name, TextEdit(source.data, text))
    # Only a new watchdog timeout needs a restart; SBD_DELAY_START is read at the next start anyway.
    runs = stack.sbd is not None and not old.devices
    last = _restart(cluster, pacemaker, install) if runs else (install,)
    yield context.procedure(
        f"raise {name} to {max(times)} s on all nodes",
        "it must be the same on all nodes",
        script(cluster, Require(Need.MEMBERS, cluster.nodes), *preparation, *last),
        cures=context.with_code(code),
    )


def align_timeouts(
    cluster: ClusterContext, pacemaker: Pacemaker, files: Mapping[str, Sbd]
) -> Iterator[Action]:
    """Yields actions that give all nodes the longest SBD_WATCHDOG_TIMEOUT that one of them has."""
    timeout = max(sbd.watchdog_timeout for sbd in files.values()) // 1000
    installs = (
        Install(
            (node,),
            _path(sbd),
            TextEdit(sbd.source.data, _set_value(sbd, _WATCHDOG_SETTING, timeout)),
        )
        for node, sbd in sorted(files.items())
        if sbd.watchdog_timeout != 1000 * timeout
    )
    yield Require(Need.MEMBERS, cluster.nodes)
    yield from _raise_timeouts(pacemaker, timeout, 0)
    yield from _restart(cluster, pacemaker, *installs)


def _path(sbd: Sbd) -> str:
    """Returns the path without the node's name, which precedes it in a diagnosis of several nodes."""
    return sbd.source.name.rpartition(":")[2]


def _restart(cluster: ClusterContext, pacemaker: Pacemaker, *files: Install) -> tuple[Action, ...]:
    """Returns actions that install the files and restart the cluster: sbd only restarts with corosync."""
    # With a negative stonith-watchdog-timeout, each node assumes that the others have its own timeout.
    if cluster.can_spare_a_node and not _has_auto_timeout(pacemaker):
        nodes = tuple(node for file in files for node in file.nodes)
        return *files, *restart_each(cluster, nodes)
    return restart_all(cluster, *files)


def _has_auto_timeout(pacemaker: Pacemaker) -> bool:
    setting = watchdog_timeout(pacemaker)
    return setting is not None and (setting.value or "").strip().startswith("-")


@repairs("FEN006", "FEN017", "FEN140")
def raise_properties(
    context: Context,
    settings: SbdFile,
    pacemaker: Pacemaker,
    disks: SbdDisks | Unknown,
    stack: Stack,
    cluster: ClusterContext,
) -> Repairs:
    """Raises the cluster properties with which Pacemaker does not wait long enough for SBD."""
    sbd, disk = settings.sbd, None if isinstance(disks, Unknown) else disks.first_readable
    too_short = tuple(cure for cure in context.with_code("FEN006") if cure.finding.fix)
    watchdog_seconds = sbd.watchdog_timeout // 1000 if too_short else 0
    raised_timeouts = [*_raise_timeouts(pacemaker, watchdog_seconds, disk.msgwait if disk else 0)]
    # A finding with data is about a device's own timeout.
    general = (low for low in context.with_code("FEN017") if low.finding.data is None)
    cures = (*too_short, *general) if raised_timeouts else ()
    if context.with_code("FEN140") and (delay := sbd.start_delay(disk.msgwait if disk else None)):
        raised_timeouts += _raise_property(pacemaker, "dc-deadtime", delay + _DEADTIME_MARGIN)
        cures += context.with_code("FEN140")
    if not cures or not cluster.nodes or (stack.pacemaker is None and not too_short):
        return
    only_on_disk = stack.pacemaker is None
    yield context.procedure(
        f"raise {' and '.join(wait.name for wait in raised_timeouts)} for SBD",
        "it changes how long the cluster waits for a lost node",
        script(
            cluster,
            *(in_stored_cib(cluster, *raised_timeouts) if only_on_disk else raised_timeouts),
        ),
        cures=cures,
    )


def _wanted_seconds(context: Context, code: str) -> list[int]:
    return [
        item.finding.data for item in context.with_code(code) if isinstance(item.finding.data, int)
    ]


def _raise_timeouts(pacemaker: Pacemaker, watchdog: int, msgwait: int) -> Iterator[SetProperty]:
    """Yields higher fencing timeouts. Fencing may take a fifth longer than the wait for a node's reset."""
    setting, limit = watchdog_timeout(pacemaker), fencing_timeout(pacemaker)
    reset = 0
    if setting is not None:
        current = values.milliseconds(setting.value or "", pacemaker.target) or 0
        reset = max(current // 1000, 2 * watchdog)
    needed = -(-6 * max(reset, msgwait) // 5)  # a fifth more, rounded up
    if limit is not None and limit[0] < 1000 * needed:  # limit[0] is in milliseconds
        yield from _raise_property(pacemaker, "fencing-timeout", needed)
    if setting is not None and not _has_auto_timeout(pacemaker):
        yield from _raise_property(pacemaker, "fencing-watchdog-timeout", reset)


def _raise_property(pacemaker: Pacemaker, name: str, seconds: int) -> Iterator[SetProperty]:
    setting = pacemaker.property(name)
    current = values.milliseconds(setting.value or "", pacemaker.target) if setting else None
    if (current or 0) < 1000 * seconds:
        # pcs 0.11.4 accepts only a number for the watchdog's timeout.
        value = str(seconds) if name == "fencing-watchdog-timeout" else f"{seconds}s"
        yield SetProperty(setting.name if setting else pacemaker.property_names(name)[0], value)


def _allow_delay(
    context: Context,
    delay: int,
    pacemaker: Pacemaker | Unknown,
    services: Services | Unknown,
    cluster: ClusterContext,
) -> Iterator[Action]:
    """Yields actions that make systemd and the other node wait for a longer SBD_DELAY_START."""
    if isinstance(pacemaker, Pacemaker) and len(cluster.nodes) == 2:
        yield from _raise_property(pacemaker, "dc-deadtime", delay + _DEADTIME_MARGIN)
    unit = None if isinstance(services, Unknown) else services.get("sbd")
    if unit is not None and unit.start_seconds and unit.start_seconds <= delay:
        before = context.world.read(SBD_DROP_IN)
        edit = TextEdit(None if isinstance(before, Unknown) else before, timeout_drop_in(delay))
        yield Execute(cluster.nodes, ("mkdir", "-p", dirname(SBD_DROP_IN)))
        yield Install(cluster.nodes, SBD_DROP_IN, edit)
        yield Execute(cluster.nodes, RELOAD, RELOAD)


def _set_value(sbd: Sbd, name: str, seconds: int) -> bytes:
    data, setting = sbd.source.data, sbd.get(name)
    if setting is not None:
        return data[: setting.at.start] + str(seconds).encode() + data[setting.at.end :]
    if data and not data.endswith(b"\n"):
        data += b"\n"
    return data + f"{name}={seconds}\n".encode()
