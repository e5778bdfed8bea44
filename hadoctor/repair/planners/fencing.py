"""Repairs and procedures for fencing, with SBD and its watchdog."""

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
    read,
    watchdog_timeout,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import IF_WANTED, is_masked
from hadoctor.repair.planners.script import all_stopped, in_turn, on_all, script, while_stopped
from hadoctor.repair.planners.site import Site
from hadoctor.repair.planners.systemd import RELOAD, enable, framed
from hadoctor.repair.procedure import Context, Part, Repairs, repairs
from hadoctor.repair.rollout.actions import (
    DROP_IN,
    Action,
    Edited,
    Execute,
    Expect,
    Install,
    Need,
    Require,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.repair.step import Argv, Disruption, Run
from hadoctor.source import Source

# Procedures for fencing, and the repair of a power button that would hinder it.

# Procedures for fencing. It is turned on only after a test. A failing device is urgent: the
# services of a lost node stay down until it is fenced.


@repairs("RUN008", "RUN004")
def failing(
    context: Context, cluster: ClusterState, history: FenceHistory, devices: FenceDevices | Unknown
) -> Repairs:
    """A node must be fenced, but that fails."""
    ended = [event for event in history.events if event.status != "pending"]
    newest = {event.target: event.status for event in reversed(ended)}
    unclean = [node.name for node in cluster.nodes if node.unclean and not node.online]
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
def fencing(
    context: Context,
    pacemaker: Pacemaker,
    corosync: Corosync | Unknown,
    cluster: ClusterState | Unknown,
    site: Site,
) -> Repairs:
    """This can wait until everything else works: it takes a while and restarts each node once."""
    now = ("RUN", "FW")
    cures = tuple(one for one in context.found if not one.code.startswith(now))
    if not cures or any(
        one.code.startswith(now) and one.severity is Severity.ERROR for one in context.every
    ):
        return
    if not isinstance(cluster, Unknown):
        known = [node.name for node in cluster.nodes if node.type == "member"]
    else:
        known = [] if isinstance(corosync, Unknown) else [node.label for node in corosync.nodes]
    yield context.procedure(
        "set up fencing" if not pacemaker.fence_devices else "test fencing, then turn it on",
        "only somebody at the machines can see whether the right one is switched off",
        *(() if pacemaker.fence_devices else _new(site.shell, known)),
        "Each node needs a device that another node can use:",
        *(sh("$ stonith_admin --list {}", name) for name in known),
        "At a quiet time, fence each node once from another node, and check that the right machine restarts:",
        f"  {site.shell.standby('NODE')} && crm_resource --wait && stonith_admin --reboot NODE",
        "When it has rejoined the cluster, and before you test the next node:",
        f"  {site.shell.online('NODE')}",
        *(_on(site.shell, pacemaker) if pacemaker.fencing is False else ()),
        cures=cures,
    )


def _on(shell: Shell, pacemaker: Pacemaker) -> Iterator[str]:
    # The property has two names; use the one that is set.
    name = pacemaker.fencing_switch.name if pacemaker.fencing_switch else "stonith-enabled"
    yield "When that works for all nodes:"
    yield f"  {shell.set_property(name, 'true')}"


def _new(shell: Shell, names: list[str]) -> Iterator[str]:
    yield "Choose the agent for your hardware:"
    yield "$ crm_resource --list-agents stonith"
    if shell is Shell.NONE:
        yield "Install pcs or crmsh, and create a device for each node."
        return
    yield "Create a device for each node ('crm_resource --show-metadata stonith:AGENT' lists the parameters):"
    yield from (f"  {shell.new_fence_device(name)}" for name in names or ["NODE"])


# Makes systemd-logind ignore the power button on hosts that are fenced through their management board.

_LOGIND_FILE = "/etc/systemd/logind.conf.d/99-hadoctor.conf"
_IGNORE = b"# hadoctor:FEN024\n[Login]\nHandlePowerKey=ignore\n"
_AGAIN = ("systemctl", "kill", "--kill-who=main", "--signal=HUP", "systemd-logind.service")
"""It reloads its files and keeps its sessions."""
_IGNORE_POWER_KEY = "make systemd-logind ignore the power button"
_RISK = (
    "pressing the power button no longer shuts the host down; holding it for some seconds still cuts"
    " the power"
)


@repairs("FEN024")
def ignored(context: Context, key: PowerKey) -> Repairs:
    if key.action == "ignore":
        yield context.repair(
            "reload the configuration of systemd-logind",
            Run(_AGAIN),
            disruption=Disruption.RELOAD,
            risk=_RISK,
        )
        return
    later = os.path.dirname(key.origin).endswith(".d") and os.path.basename(key.origin)
    if context.exists(_LOGIND_FILE) or (later or "") > os.path.basename(_LOGIND_FILE):
        yield context.procedure(
            _IGNORE_POWER_KEY,
            f"{key.origin} overrides the setting",
            sh("$ {} -- {}    # HandlePowerKey=ignore", EDITOR, key.origin),
            sh("$ {}", _AGAIN),
        )
        return
    yield context.repair(
        _IGNORE_POWER_KEY,
        *framed(_AGAIN, *context.new_file(_LOGIND_FILE, _IGNORE)),
        disruption=Disruption.RELOAD,
        risk=_RISK,
    )


# Repairs and procedures for SBD: its start, its watchdog, its disks and its timeouts.

# Prepares SBD and its watchdog for the next boot. Nothing here opens a watchdog, writes to an SBD
# disk or starts sbd: systemd starts it only together with corosync.

_MODULES_FILE = "/etc/modules-load.d/hadoctor-watchdog.conf"
_SOFTDOG = b"# hadoctor:FEN023\nsoftdog\n"
_START_SBD = "start sbd together with corosync"
_LOADED = "load softdog at boot"
_UNPROTECTED = "the cluster must restart here, because without sbd nothing resets this node"


@repairs("FEN005")
def at_boot(
    context: Context,
    services: Services,
    watchdogs: Watchdogs | Unknown,
    disks: SbdDisks | Unknown,
    site: Site,
) -> Repairs:
    cures = context.about(thing.unit("sbd"))
    unit = services.get("sbd")
    if not cures or unit is None or not services.systemd:
        return
    why = _against(watchdogs, disks)
    if unit.masked or why:
        if why not in ("", _UNPROTECTED):
            then = "Fix that first: otherwise neither sbd nor Pacemaker starts. Then, on this node:"
        elif unit.masked:
            why, then = is_masked("sbd"), IF_WANTED
        else:
            then = "On this node:"
        yield context.procedure(
            _START_SBD,
            why,
            then,
            while_stopped(
                site,
                *([("systemctl", "unmask", "sbd")] if unit.masked else []),
                ("systemctl", "enable", "sbd"),
            ),
            cures=cures,
        )
    elif unit.state == "disabled":
        yield context.repair(
            _START_SBD,
            enable("sbd"),
            cures=cures,
            disruption=Disruption.RESTART,
            risk="takes effect when corosync starts next; if sbd then fails, Pacemaker does not start",
        )


def _against(watchdogs: Watchdogs | Unknown, disks: SbdDisks | Unknown) -> str:
    """Returns why sbd could not start, and would keep Pacemaker from starting."""
    if isinstance(watchdogs, Unknown) or not watchdogs.found:
        return "sbd would not start without a watchdog, and Pacemaker would not start without sbd"
    if isinstance(disks, Unknown):
        return f"cannot check the SBD disks: {disks.why}"
    if not disks.disks:
        return _UNPROTECTED
    if not disks.enough:
        lost = next(disk for disk in disks.disks if disk.trouble)
        return f"sbd cannot use '{lost.path}': {lost.trouble}"
    return ""


@repairs("FEN022")
def time_to_start(
    context: Context, services: Services, settings: SbdFile, disks: SbdDisks | Unknown
) -> Repairs:
    cures = context.about(thing.unit("sbd"))
    first = None if isinstance(disks, Unknown) else disks.first
    wait = settings.sbd.delay(first.msgwait if first is not None else None)
    if not cures or not wait or not services.systemd:
        return
    if not context.exists(DROP_IN):
        yield context.repair(
            "raise the start timeout of sbd above its start delay",
            *framed(RELOAD, *context.new_file(DROP_IN, start_timeout(wait))),
            cures=cures,
        )


def start_timeout(delay: int) -> bytes:
    """The drop-in: the delay plus a fifth of it, as in crmsh, or plus 30 seconds if that is more."""
    seconds = delay + max(30, -(-delay // 5))
    return f"# hadoctor:FEN022\n[Service]\nTimeoutStartSec={seconds}\n".encode()


@repairs("FEN023")
def softdog_at_boot(context: Context, softdog: Softdog) -> Repairs:
    cures = tuple(r for r in context.found if isinstance(r.finding.data, Softdog))
    if not cures or not softdog.loaded:
        return
    if softdog.denied or context.exists(_MODULES_FILE):
        yield context.procedure(
            _LOADED,
            f"{softdog.denied} prevents it, probably on purpose"
            if softdog.denied
            else f"{_MODULES_FILE} exists but does not load it",
            *(
                [sh("$ {} -- {}    # remove: blacklist softdog", EDITOR, softdog.denied)]
                * bool(softdog.denied)
            ),
            *([] if softdog.at_boot else ["$ echo softdog > /etc/modules-load.d/watchdog.conf"]),
            "$ systemctl restart systemd-modules-load",
            cures=cures,
        )
        return
    yield context.repair(_LOADED, *context.new_file(_MODULES_FILE, _SOFTDOG), cures=cures)


@repairs("FEN023")
def watchdog(context: Context) -> Repairs:
    """Only somebody who knows the machine can choose the driver."""
    if any(isinstance(one.finding.data, Watchdogs) for one in context.found):
        yield context.procedure(
            "set up a watchdog",
            "hadoctor cannot know which driver fits this machine, and a wrong one can reset it",
            "Load the driver of the hardware (iTCO_wdt, hpwdt, ipmi_watchdog, i6300esb …). If there is none,"
            " use softdog:",
            "  modprobe DRIVER && echo DRIVER > /etc/modules-load.d/watchdog.conf",
            "$ cat /sys/class/watchdog/*/identity",
        )


# Procedures for SBD. Writing a header erases the disk, so a wrong name would destroy another disk.

_LEAST = 15
"""Watchdog timeout in seconds if no disk has one. sbd's default of 5 is short for a network disk."""
_STORED = ("env", "CIB_file=/var/lib/pacemaker/cib/cib.xml", "crm_attribute")


@repairs("RUN011")
def blank(context: Context, disks: SbdDisks, site: Site) -> Repairs:
    """Without a header, nothing shows that it is the right disk."""
    lost = [disk for disk in disks.disks if disk.blank]
    cures = tuple(r for r in context.found if r.finding.data in lost)
    if not cures:
        return
    time = disks.first.watchdog if disks.first is not None else _LEAST
    paths = [one.path for one in lost]
    there = (Expect(site.nodes, ("test", "-b", path)) for path in paths)
    written = Execute((site.own,), create(paths, time, 2 * time))
    yield context.procedure(
        "initialize the SBD disk",
        "it erases the disks and stops the cluster on all nodes",
        "Are these the SBD disks, and are they the same on all nodes?",
        "$ " + on_all(site.own, site.every, sh("lsblk --fs -- {}", paths)),
        "Only if they are, on one node:",
        script(site, *there, WhileStopped(site.nodes, site.units, (written,))).after_a_decision(),
        sh("  sbd {} list    # must list all nodes", [sh("-d {}", path) for path in paths]),
        cures=cures,
    )


def create(paths: Sequence[str], watchdog: int, msgwait: int) -> Argv:
    named = (word for path in paths for word in ("-d", path))
    return "sbd", *named, "-1", str(watchdog), "-4", str(msgwait), "create"


@repairs("FEN006")
def without(context: Context, stack: Stack, site: Site) -> Repairs:
    """With the property but without SBD, Pacemaker stops on every node, and its tools no longer work."""
    # A timeout that is only too short has an edit as its fix.
    cures = tuple(r for r in context.found if not (r.finding.fix and r.finding.fix.edits))
    if not cures:
        return
    option = cures[0].finding.about[0].name
    yield context.procedure(
        "decide whether the cluster uses SBD",
        "hadoctor cannot know whether it should",
        "If it should, set up a watchdog and enable sbd on each node.",
        *_without(stack, SetProperty(option, ""), site),
        cures=cures,
    )


def _without(stack: Stack, delete: SetProperty, site: Site) -> Iterator[Part]:
    if stack.pacemaker is not None:
        yield "If not:"
        yield script(site, delete).after_a_decision()
        return
    yield "If not, delete the property on all nodes. This stops if Pacemaker runs on one:"
    yield script(site, *in_stored_cib(site, delete)).after_a_decision()


def in_stored_cib(site: Site, *changes: SetProperty) -> Iterator[Action]:
    """For a cluster in which a property makes Pacemaker stop on all nodes."""
    yield Expect(site.nodes, ("systemctl", "show", "--property=MainPID", "pacemaker"), "MainPID=0")
    for name, value in changes:
        change = ("--update", value) if value else ("--delete",)
        yield Execute(site.nodes, (*_STORED, "--name", name, *change))
    yield Start(site.nodes, site.units)


# Raises SBD's timeouts on all nodes. The waits that depend on a timeout are raised first,
# so the cluster is safe after each step. Nothing is ever lowered.

_WATCHDOG = "SBD_WATCHDOG_TIMEOUT"
_MARGIN = 20
"""Seconds for Pacemaker to start after the delay: the default of dc-deadtime."""


@repairs("FEN018", "FEN021")
def headers(
    context: Context,
    disks: SbdDisks,
    settings: SbdFile | Unknown,
    pacemaker: Pacemaker | Unknown,
    services: Services | Unknown,
    site: Site,
) -> Repairs:
    """With disks, the timeouts in their headers apply."""
    if not disks.usable:
        return
    time = max(*(one.watchdog for one in disks.usable), *_wanted(context, "FEN021"), 0)
    first: list[Action] = []
    if isinstance(pacemaker, Pacemaker):
        first += _waiting_for(pacemaker, time, 2 * time)
    if isinstance(settings, SbdFile):
        delay = settings.sbd.delay(2 * time) or 0
        if delay > (settings.sbd.delay(disks.usable[0].msgwait) or 0):
            first += _allowing(context, delay, pacemaker, services, site)
    site = site._replace(tied=True)
    written = script(
        site,
        Require(Need.MEMBERS, site.nodes),
        *(Expect(site.nodes, ("sbd", "-d", one.path, "dump"), one.uuid) for one in disks.usable),
        *first,
        *all_stopped(site, *_rewritten(disks.usable, time, site)),
    )
    ours = disks.usable == disks.disks and all(_is_ours(disk, site) for disk in disks.disks)
    devices = (
        [*_own_timeouts(pacemaker, 2 * time, site)] if isinstance(pacemaker, Pacemaker) else []
    )
    yield context.procedure(
        "correct the timeouts on the SBD disks",
        "it erases the disks and stops the cluster on all nodes",
        *devices,
        "Only if no other cluster uses these disks:",
        written.after_a_check()
        if ours and isinstance(pacemaker, Pacemaker) and not devices
        else written.after_a_decision(),
    )


def _own_timeouts(pacemaker: Pacemaker, msgwait: int, site: Site) -> Iterator[str]:
    """No property raises a device's own timeout, and a rollout must not change a device."""
    needed = -(-6 * msgwait // 5)
    for device in fence_devices(pacemaker):
        name, size, _, own = effective_timeout(pacemaker, device)
        if device.is_sbd and own and (size or 0) < 1000 * needed:
            yield f"First raise {name}, or fencing will time out with a msgwait of {msgwait} s:"
            yield "$ " + site.shell.set_fence_parameter(device.id, name, str(needed))


def _is_ours(disk: SbdDisk, site: Site) -> bool:
    """Returns whether it can be recognized on the other nodes, and only this cluster has slots on it."""
    own = {disk.slot(name) for node in site.nodes for name in (node, site.uname(node))}
    return bool(disk.uuid and disk.slots) and {*(disk.slots or ())} <= own


def _rewritten(disks: tuple[SbdDisk, ...], time: int, site: Site) -> Iterator[Action]:
    for disk in disks:
        do, undo = (
            create([disk.path], time, 2 * time),
            create([disk.path], disk.watchdog, disk.msgwait),
        )
        yield Execute(site.nodes[:1] or (site.own,), do, undo)


@repairs("FEN021", "FEN054")
def settings_of_all(
    context: Context,
    settings: SbdFile,
    pacemaker: Pacemaker,
    services: Services | Unknown,
    stack: Stack,
    site: Site,
) -> Repairs:
    """SBD_WATCHDOG_TIMEOUT counts only without disks, and FEN054 is only about those with disks."""
    old = settings.sbd
    code, name = ("FEN054", "SBD_DELAY_START") if old.devices else ("FEN021", _WATCHDOG)
    times, source = _wanted(context, code), old.source
    if not times or not site.nodes or context.world.read(source.name) != source.data:
        return
    text = _with(old, name, max(times))
    delay = read(Source(source.name, text)).delay(None) or 0
    first: list[Action] = [] if old.devices else [*_waiting_for(pacemaker, max(times), 0)]
    if delay > (old.delay(None) or 0):
        first += _allowing(context, delay, pacemaker, services, site)
    install = Install(site.nodes, source.name, Edited(source.data, text))
    # The delay only counts at the next start.
    runs = stack.sbd is not None and not old.devices
    last = _restarted(site, pacemaker, install) if runs else (install,)
    yield context.procedure(
        f"raise {name} to {max(times)} s on all nodes",
        "it must be the same on all nodes",
        script(site, Require(Need.MEMBERS, site.nodes), *first, *last),
        cures=context.coded(code),
    )


def levelled(site: Site, pacemaker: Pacemaker, files: Mapping[str, Sbd]) -> Iterator[Action]:
    """Gives all nodes the longest SBD_WATCHDOG_TIMEOUT that one of them has."""
    time = max(one.watchdog_timeout for one in files.values()) // 1000
    installs = (
        Install((node,), _path(one), Edited(one.source.data, _with(one, _WATCHDOG, time)))
        for node, one in sorted(files.items())
        if one.watchdog_timeout != 1000 * time
    )
    yield Require(Need.MEMBERS, site.nodes)
    yield from _waiting_for(pacemaker, time, 0)
    yield from _restarted(site, pacemaker, *installs)


def _path(sbd: Sbd) -> str:
    """In the diagnosis of several nodes, the name of a file begins with that of its node."""
    return sbd.source.name.rpartition(":")[2]


def _restarted(site: Site, pacemaker: Pacemaker, *files: Install) -> tuple[Action, ...]:
    """sbd only restarts with corosync."""
    # With a negative value, each node assumes that the others have its own timeout.
    if site.can_spare_a_node and not _derived(pacemaker):
        nodes = tuple(node for file in files for node in file.nodes)
        return *files, *in_turn(site, nodes)
    return all_stopped(site, *files)


def _derived(pacemaker: Pacemaker) -> bool:
    setting = watchdog_timeout(pacemaker)
    return setting is not None and (setting.value or "").strip().startswith("-")


@repairs("FEN006", "FEN017", "FEN140")
def properties(
    context: Context,
    settings: SbdFile,
    pacemaker: Pacemaker,
    disks: SbdDisks | Unknown,
    stack: Stack,
    site: Site,
) -> Repairs:
    """SBD stays as it is, but Pacemaker does not wait long enough for it."""
    sbd, disk = settings.sbd, None if isinstance(disks, Unknown) else disks.first
    short = tuple(one for one in context.coded("FEN006") if one.finding.fix)
    own = sbd.watchdog_timeout // 1000 if short else 0
    waits = [*_waiting_for(pacemaker, own, disk.msgwait if disk else 0)]
    # A finding with data is about a device's own timeout.
    general = (low for low in context.coded("FEN017") if low.finding.data is None)
    cures = (*short, *general) if waits else ()
    if context.coded("FEN140") and (delay := sbd.delay(disk.msgwait if disk else None)):
        waits += _raised(pacemaker, "dc-deadtime", delay + _MARGIN)
        cures += context.coded("FEN140")
    if not cures or not site.nodes or (stack.pacemaker is None and not short):
        return
    stored = stack.pacemaker is None
    yield context.procedure(
        f"raise {' and '.join(wait.name for wait in waits)} for SBD",
        "it changes how long the cluster waits for a lost node",
        script(site, *(in_stored_cib(site, *waits) if stored else waits)),
        cures=cures,
    )


def _wanted(context: Context, code: str) -> list[int]:
    """The seconds that findings ask for."""
    return [one.finding.data for one in context.coded(code) if isinstance(one.finding.data, int)]


def _waiting_for(pacemaker: Pacemaker, watchdog: int, msgwait: int) -> Iterator[SetProperty]:
    """Fencing may take a fifth longer than the longest wait for a node's reset."""
    setting, limit = watchdog_timeout(pacemaker), fencing_timeout(pacemaker)
    reset = 0
    if setting is not None:
        now = values.milliseconds(setting.value or "", pacemaker.target) or 0
        reset = max(now // 1000, 2 * watchdog)
    needed = -(-6 * max(reset, msgwait) // 5)
    if limit is not None and limit[0] < 1000 * needed:
        yield from _raised(pacemaker, "fencing-timeout", needed)
    if setting is not None and not _derived(pacemaker):
        yield from _raised(pacemaker, "fencing-watchdog-timeout", reset)


def _raised(pacemaker: Pacemaker, name: str, seconds: int) -> Iterator[SetProperty]:
    setting = pacemaker.property(name)
    now = values.milliseconds(setting.value or "", pacemaker.target) if setting else None
    if (now or 0) < 1000 * seconds:
        # pcs 0.11.4 accepts only a number for the watchdog's timeout.
        value = str(seconds) if name == "fencing-watchdog-timeout" else f"{seconds}s"
        yield SetProperty(setting.name if setting else pacemaker.spellings(name)[0], value)


def _allowing(
    context: Context,
    delay: int,
    pacemaker: Pacemaker | Unknown,
    services: Services | Unknown,
    site: Site,
) -> Iterator[Action]:
    """Makes systemd and the other node wait for a longer SBD_DELAY_START."""
    if isinstance(pacemaker, Pacemaker) and len(site.nodes) == 2:
        yield from _raised(pacemaker, "dc-deadtime", delay + _MARGIN)
    unit = None if isinstance(services, Unknown) else services.get("sbd")
    if unit is not None and unit.start_seconds and unit.start_seconds <= delay:
        before = context.world.read(DROP_IN)
        edit = Edited(None if isinstance(before, Unknown) else before, start_timeout(delay))
        yield Execute(site.nodes, ("mkdir", "-p", dirname(DROP_IN)))
        yield Install(site.nodes, DROP_IN, edit)
        yield Execute(site.nodes, RELOAD, RELOAD)


def _with(sbd: Sbd, name: str, seconds: int) -> bytes:
    data, found = sbd.source.data, sbd.get(name)
    if found is not None:
        return data[: found.at.start] + str(seconds).encode() + data[found.at.end :]
    return data + b"\n" * (data[-1:] not in b"\n") + f"{name}={seconds}\n".encode()
