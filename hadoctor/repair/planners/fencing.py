"""Plans to fence a node by hand, to set up fencing, and to make a host ignore its power button."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from posixpath import dirname

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.kinds import SbdFile
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import (
    FenceDevices,
    FenceHistory,
    PowerKey,
    SbdDisk,
    SbdDisks,
    Softdog,
    Watchdogs,
)
from hadoctor.facts.node.services import Services, Stack
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import EDITOR
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.fencing import (
    Sbd,
    effective_timeout,
    fence_devices,
    fencing_timeout,
    read_sbd_config,
    watchdog_timeout,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import IF_WANTED, masked_reason
from hadoctor.repair.planners.script import on_all, restart_all, restart_each, script, while_stopped
from hadoctor.repair.planners.site import ClusterContext
from hadoctor.repair.planners.systemd import RELOAD, and_reload, enable
from hadoctor.repair.procedure import Context, Part, Repairs, repairs
from hadoctor.repair.rollout.actions import (
    SBD_DROP_IN,
    Action,
    Execute,
    Expect,
    Install,
    Need,
    Require,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.step import Argv, Disruption, Run
from hadoctor.source import Source


@repairs("RUN008", "RUN004")
def fence_by_hand(
    context: Context, state: ClusterState, history: FenceHistory, devices: FenceDevices | Unknown
) -> Repairs:
    """Plans for a node whose fencing fails. That is urgent: its services stay down until it is fenced."""
    ended = [event for event in history.events if event.status != "pending"]
    newest = {event.target: event.status for event in reversed(ended)}
    unclean = [node.name for node in state.nodes if node.unclean and not node.online]
    lost = [name for name in unclean if newest.get(name) == "failed"]
    if not lost:
        return
    known = () if isinstance(devices, Unknown) else devices.registered
    yield context.procedure(
        f"fence {' and '.join(lost)}",
        "only somebody at the machine can see whether it is off",
        f"The services of {' and '.join(lost)} stay down until it is fenced. Find out why that fails:",
        *(sh("$ stonith_admin --list {}", name) for name in lost),
        "$ stonith_admin --history '*' --verbose",
        *(sh("$ stonith_admin --query {} && echo works", name) for name in known),
        "When the device works again (Pacemaker gives up after ten attempts):",
        *(sh("  stonith_admin --reboot {}", name) for name in lost),
        "If you can't repair it now, switch the machine off by hand. Only then:",
        *(sh("  stonith_admin --confirm {}", name) for name in lost),
    )


@repairs("FEN001", "FEN002", "QUO005", "FEN027", "RUN", "FW")
def set_up_fencing(
    context: Context,
    pacemaker: Pacemaker,
    corosync: Corosync | Unknown,
    state: ClusterState | Unknown,
    cluster: ClusterContext,
) -> Repairs:
    """Sets up and tests fencing, once everything else works: it is slow and restarts each node once."""
    runtime = ("RUN", "FW")
    cures = tuple(cure for cure in context.findings if not cure.code.startswith(runtime))
    if not cures or any(
        item.code.startswith(runtime) and item.severity is Severity.ERROR
        for item in context.related
    ):
        return
    if not isinstance(state, Unknown):
        known = [node.name for node in state.nodes if node.type == "member"]
    else:
        known = [] if isinstance(corosync, Unknown) else [node.label for node in corosync.nodes]
    yield context.procedure(
        "set up fencing" if not pacemaker.fence_devices else "test fencing, then turn it on",
        "only somebody at the machines can see whether the right one is switched off",
        *(() if pacemaker.fence_devices else _new_device_lines(cluster.shell, known)),
        "Each node needs a device that another node can use:",
        *(sh("$ stonith_admin --list {}", name) for name in known),
        "At a quiet time, fence each node once from another node, and check that the right machine restarts:",
        f"  {cluster.shell.standby('NODE')} && crm_resource --wait && stonith_admin --reboot NODE",
        "When it has rejoined the cluster, and before you test the next node:",
        f"  {cluster.shell.online('NODE')}",
        *(_enable_lines(cluster.shell, pacemaker) if pacemaker.is_fencing_enabled is False else ()),
        cures=cures,
    )


def _enable_lines(shell: Shell, pacemaker: Pacemaker) -> Iterator[str]:
    # The property has two names; use the one that is set.
    name = (
        pacemaker.fencing_enabled_setting.name
        if pacemaker.fencing_enabled_setting
        else "stonith-enabled"
    )
    yield "When that works for all nodes:"
    yield f"  {shell.set_property(name, 'true')}"


def _new_device_lines(shell: Shell, names: list[str]) -> Iterator[str]:
    yield "Choose the agent for your hardware:"
    yield "$ crm_resource --list-agents stonith"
    if shell is Shell.NONE:
        yield "Install pcs or crmsh, and create a device for each node."
        return
    yield "Create a device for each node ('crm_resource --show-metadata stonith:AGENT' lists the parameters):"
    yield from (f"  {shell.new_fence_device(name)}" for name in names or ["NODE"])


_LOGIND_FILE = "/etc/systemd/logind.conf.d/99-hadoctor.conf"
_LOGIND_TEXT = b"# hadoctor:FEN024\n[Login]\nHandlePowerKey=ignore\n"
_RELOAD_LOGIND = ("systemctl", "kill", "--kill-who=main", "--signal=HUP", "systemd-logind.service")
"""Makes logind reload its files; it keeps its sessions."""
_IGNORE_POWER_KEY = "make systemd-logind ignore the power button"
_POWER_KEY_RISK = (
    "pressing the power button no longer shuts the host down; holding it for some seconds still cuts"
    " the power"
)


@repairs("FEN024")
def ignore_power_key(context: Context, key: PowerKey) -> Repairs:
    """Makes logind ignore the power button on a host that is fenced through its management board."""
    if key.action == "ignore":
        yield context.repair(
            "reload the configuration of systemd-logind",
            Run(_RELOAD_LOGIND),
            disruption=Disruption.RELOAD,
            risk=_POWER_KEY_RISK,
        )
        return
    # logind reads drop-ins in the order of their names, so one that sorts after hadoctor's wins.
    drop_in = os.path.dirname(key.origin).endswith(".d") and os.path.basename(key.origin)
    if context.exists(_LOGIND_FILE) or (drop_in or "") > os.path.basename(_LOGIND_FILE):
        yield context.procedure(
            _IGNORE_POWER_KEY,
            f"{key.origin} overrides the setting",
            sh("$ {} -- {}    # HandlePowerKey=ignore", EDITOR, key.origin),
            sh("$ {}", _RELOAD_LOGIND),
        )
        return
    yield context.repair(
        _IGNORE_POWER_KEY,
        *and_reload(_RELOAD_LOGIND, *context.new_file(_LOGIND_FILE, _LOGIND_TEXT)),
        disruption=Disruption.RELOAD,
        risk=_POWER_KEY_RISK,
    )


_MODULES_FILE = "/etc/modules-load.d/hadoctor-watchdog.conf"
_SOFTDOG = b"# hadoctor:FEN023\nsoftdog\n"
_START_SBD = "start sbd together with corosync"
_LOAD_SOFTDOG = "load softdog at boot"
_UNPROTECTED = "the cluster must restart here, because without sbd nothing resets this node"


@repairs("FEN005")
def enable_sbd(
    context: Context,
    services: Services,
    watchdogs: Watchdogs | Unknown,
    disks: SbdDisks | Unknown,
    cluster: ClusterContext,
) -> Repairs:
    cures = context.about(thing.unit("sbd"))
    unit = services.get("sbd")
    if not cures or unit is None or not services.systemd:
        return
    why = _sbd_objection(watchdogs, disks)
    if unit.masked or why:
        if why not in ("", _UNPROTECTED):
            hint = "Fix that first: otherwise neither sbd nor Pacemaker starts. Then, on this node:"
        elif unit.masked:
            why, hint = masked_reason("sbd"), IF_WANTED
        else:
            hint = "On this node:"
        yield context.procedure(
            _START_SBD,
            why,
            hint,
            while_stopped(
                cluster,
                *([("systemctl", "unmask", "sbd")] if unit.masked else []),
                ("systemctl", "enable", "sbd"),
            ),
            cures=cures,
        )
    elif unit.unit_file_state == "disabled":
        yield context.repair(
            _START_SBD,
            enable("sbd"),
            cures=cures,
            disruption=Disruption.RESTART,
            risk="takes effect when corosync starts next; if sbd then fails, Pacemaker does not start",
        )


def _sbd_objection(watchdogs: Watchdogs | Unknown, disks: SbdDisks | Unknown) -> str:
    """Returns why sbd could not start, and would keep Pacemaker from starting."""
    if isinstance(watchdogs, Unknown) or not watchdogs.devices:
        return "sbd would not start without a watchdog, and Pacemaker would not start without sbd"
    if isinstance(disks, Unknown):
        return f"cannot check the SBD disks: {disks.why}"
    if not disks.disks:
        return _UNPROTECTED
    if not disks.has_usable_majority:
        lost = next(disk for disk in disks.disks if disk.why_unusable)
        return f"sbd cannot use '{lost.path}': {lost.why_unusable}"
    return ""


@repairs("FEN022")
def raise_start_timeout(
    context: Context, services: Services, settings: SbdFile, disks: SbdDisks | Unknown
) -> Repairs:
    cures = context.about(thing.unit("sbd"))
    disk = None if isinstance(disks, Unknown) else disks.first_readable
    start_delay = settings.sbd.start_delay(disk.msgwait if disk is not None else None)
    if not cures or not start_delay or not services.systemd:
        return
    if not context.exists(SBD_DROP_IN):
        yield context.repair(
            "raise the start timeout of sbd above its start delay",
            *and_reload(RELOAD, *context.new_file(SBD_DROP_IN, timeout_drop_in(start_delay))),
            cures=cures,
        )


def timeout_drop_in(delay: int) -> bytes:
    """Returns the drop-in with a timeout of the delay plus a fifth, as in crmsh, but at least plus 30 s."""
    seconds = delay + max(30, -(-delay // 5))  # rounds up
    return f"# hadoctor:FEN022\n[Service]\nTimeoutStartSec={seconds}\n".encode()


@repairs("FEN023")
def softdog_at_boot(context: Context, softdog: Softdog) -> Repairs:
    cures = tuple(cure for cure in context.findings if isinstance(cure.finding.data, Softdog))
    if not cures or not softdog.loaded:
        return
    if softdog.denied_by or context.exists(_MODULES_FILE):
        yield context.procedure(
            _LOAD_SOFTDOG,
            f"{softdog.denied_by} prevents it, probably on purpose"
            if softdog.denied_by
            else f"{_MODULES_FILE} exists but does not load it",
            *(
                [sh("$ {} -- {}    # remove: blacklist softdog", EDITOR, softdog.denied_by)]
                if softdog.denied_by
                else []
            ),
            *(
                []
                if softdog.loaded_at_boot_by
                else ["$ echo softdog > /etc/modules-load.d/watchdog.conf"]
            ),
            "$ systemctl restart systemd-modules-load",
            cures=cures,
        )
        return
    yield context.repair(_LOAD_SOFTDOG, *context.new_file(_MODULES_FILE, _SOFTDOG), cures=cures)


@repairs("FEN023")
def set_up_watchdog(context: Context) -> Repairs:
    """Asks for a watchdog. Only somebody who knows the machine can choose the driver."""
    if any(isinstance(reported.finding.data, Watchdogs) for reported in context.findings):
        yield context.procedure(
            "set up a watchdog",
            "hadoctor cannot know which driver fits this machine, and a wrong one can reset it",
            "Load the driver of the hardware (iTCO_wdt, hpwdt, ipmi_watchdog, i6300esb …). If there is none,"
            " use softdog:",
            "  modprobe DRIVER && echo DRIVER > /etc/modules-load.d/watchdog.conf",
            "$ cat /sys/class/watchdog/*/identity",
        )


_DEFAULT_TIMEOUT = 15
"""Watchdog timeout in seconds if no disk has one. sbd's default of 5 is short for a network disk."""
_EDIT_STORED_CIB = ("env", "CIB_file=/var/lib/pacemaker/cib/cib.xml", "crm_attribute")


@repairs("RUN011")
def initialize_disks(context: Context, disks: SbdDisks, cluster: ClusterContext) -> Repairs:
    """Plans to initialize blank SBD disks. A human must confirm them: a wrong path would erase other data."""
    blank = [disk for disk in disks.disks if disk.blank]
    cures = tuple(cure for cure in context.findings if cure.finding.data in blank)
    if not cures:
        return
    timeout = disks.first_readable.watchdog if disks.first_readable else _DEFAULT_TIMEOUT
    paths = [disk.path for disk in blank]
    checks = (Expect(cluster.nodes, ("test", "-b", path)) for path in paths)
    write = Execute((cluster.local,), sbd_create(paths, timeout, msgwait=2 * timeout))
    yield context.procedure(
        "initialize the SBD disk",
        "it erases the disks and stops the cluster on all nodes",
        "Are these the SBD disks, and are they the same on all nodes?",
        "$ " + on_all(cluster.local, cluster.all_nodes, sh("lsblk --fs -- {}", paths)),
        "Only if they are, on one node:",
        script(
            cluster, *checks, WhileStopped(cluster.nodes, cluster.units, (write,))
        ).for_human_only(),
        sh("  sbd {} list    # must list all nodes", [sh("-d {}", path) for path in paths]),
        cures=cures,
    )


def sbd_create(paths: Sequence[str], watchdog: int, msgwait: int) -> Argv:
    named = (word for path in paths for word in ("-d", path))
    return "sbd", *named, "-1", str(watchdog), "-4", str(msgwait), "create"


@repairs("FEN006")
def decide_on_sbd(context: Context, stack: Stack, cluster: ClusterContext) -> Repairs:
    """Plans for a stonith-watchdog-timeout without SBD, which makes Pacemaker stop on all nodes."""
    # Skip findings whose fix edits the CIB: there the timeout is only too short (see `raise_properties`).
    cures = tuple(
        cure for cure in context.findings if not (cure.finding.fix and cure.finding.fix.edits)
    )
    if not cures:
        return
    option = cures[0].finding.about[0].name
    yield context.procedure(
        "decide whether the cluster uses SBD",
        "hadoctor cannot know whether it should",
        "If it should, set up a watchdog and enable sbd on each node.",
        *_delete_parts(stack, SetProperty(option, ""), cluster),
        cures=cures,
    )


def _delete_parts(stack: Stack, delete: SetProperty, cluster: ClusterContext) -> Iterator[Part]:
    if stack.pacemaker is not None:
        yield "If not:"
        yield script(cluster, delete).for_human_only()
        return
    yield "If not, delete the property on all nodes. This stops if Pacemaker runs on one:"
    yield script(cluster, *in_stored_cib(cluster, delete)).for_human_only()


def in_stored_cib(cluster: ClusterContext, *changes: SetProperty) -> Iterator[Action]:
    """Yields actions that edit the CIB on disk, for a property that stops Pacemaker on all nodes."""
    yield Expect(
        cluster.nodes, ("systemctl", "show", "--property=MainPID", "pacemaker"), "MainPID=0"
    )
    for name, value in changes:
        change = ("--update", value) if value else ("--delete",)
        yield Execute(cluster.nodes, (*_EDIT_STORED_CIB, "--name", name, *change))
    yield Start(cluster.nodes, cluster.units)


_WATCHDOG_SETTING = "SBD_WATCHDOG_TIMEOUT"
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
    yield context.procedure(
        "correct the timeouts on the SBD disks",
        "it erases the disks and stops the cluster on all nodes",
        *devices,
        "Only if no other cluster uses these disks:",
        rewrite.after_human_check()
        if are_disks_private and isinstance(pacemaker, Pacemaker) and not devices
        else rewrite.for_human_only(),
    )


def _device_timeout_lines(
    pacemaker: Pacemaker, msgwait: int, cluster: ClusterContext
) -> Iterator[str]:
    """Yields lines for a human to raise a fence device's own timeout, which a rollout may not change."""
    needed = -(-6 * msgwait // 5)  # a fifth more, rounded up
    for device in fence_devices(pacemaker):
        name, millis, _, on_device = effective_timeout(pacemaker, device)
        if device.is_sbd and on_device and (millis or 0) < 1000 * needed:
            yield f"First raise {name}, or fencing will time out with a msgwait of {msgwait} s:"
            yield "$ " + cluster.shell.set_fence_parameter(device.id, name, str(needed))


def _is_private(disk: SbdDisk, cluster: ClusterContext) -> bool:
    """Returns whether the other nodes can recognize a disk, and only this cluster has slots on it."""
    slots = {disk.slot(name) for node in cluster.nodes for name in (node, cluster.uname(node))}
    return bool(disk.uuid and disk.slots) and {*(disk.slots or ())} <= slots


def _rewrite_headers(
    disks: tuple[SbdDisk, ...], timeout: int, cluster: ClusterContext
) -> Iterator[Action]:
    """Yields actions that write new headers from one node, with a msgwait of twice the `timeout`."""
    for disk in disks:
        do, undo = (
            sbd_create([disk.path], timeout, 2 * timeout),
            sbd_create([disk.path], disk.watchdog, disk.msgwait),
        )
        yield Execute(cluster.nodes[:1] or (cluster.local,), do, undo)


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
