"""Plans to set up SBD: its service, its watchdog and its disks. No repair opens a watchdog, writes to an
SBD disk or starts sbd; a procedure may."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor import thing
from hadoctor.command import instruction, is_plain, sh
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.watchdog import Softdog, Watchdogs
from hadoctor.model.distributions import EDITOR
from hadoctor.phrase import IF_WANTED, masked_reason
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.node_steps import WHEN_ONLINE, on_nodes
from hadoctor.repair.plan.planners.systemd import RELOAD, and_reload, enable
from hadoctor.repair.plan.script import script, while_stopped
from hadoctor.repair.work.actions import (
    SBD_DROP_IN,
    Action,
    Execute,
    Expect,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.repair.work.procedure import ProcedurePart
from hadoctor.repair.work.step import NO_EVENT, Argv, Disruption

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
            hint = "Fix that first: otherwise neither sbd nor Pacemaker starts."
        elif unit.masked:
            why, hint = masked_reason("sbd"), IF_WANTED
        else:
            hint = "Choose a time at which the cluster may restart on this node."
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
            later_effect="from the next start of corosync on, sbd can reset this node",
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
            *and_reload(
                RELOAD,
                *context.new_file(SBD_DROP_IN, timeout_drop_in(start_delay)),
                events=NO_EVENT,
            ),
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
                [sh("{} -- {}    # remove: blacklist softdog", EDITOR, softdog.denied_by)]
                if softdog.denied_by
                else []
            ),
            *(
                []
                if softdog.loaded_at_boot_by
                else [sh("echo softdog > /etc/modules-load.d/watchdog.conf")]
            ),
            sh("systemctl restart systemd-modules-load"),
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
            instruction(
                "Load the driver of the hardware (iTCO_wdt, hpwdt, ipmi_watchdog, i6300esb …)."
                " If there is none, use softdog",
                sh("modprobe DRIVER && echo DRIVER > /etc/modules-load.d/watchdog.conf"),
            ),
            sh("cat /sys/class/watchdog/*/identity"),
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
        on_nodes(cluster.nodes, "Look at the disks", sh("lsblk --fs -- {}", paths)),
        "Continue only if these are the SBD disks, and the same on all nodes.",
        script(
            cluster, *checks, WhileStopped(cluster.nodes, cluster.units, (write,))
        ).for_human_only(),
        # If pacemakerd starts while `sbd list` runs, it mistakes that process for the daemon, and waits.
        on_nodes(
            [cluster.local],
            "",
            sh("sbd {} list    # must list all nodes", [sh("-d {}", path) for path in paths]),
            condition=WHEN_ONLINE.capitalize(),
        ),
        cures=cures,
    )


def sbd_create(paths: Sequence[str], watchdog: int, msgwait: int, *options: str) -> Argv:
    named = (word for path in paths for word in ("-d", path))
    return "sbd", *named, "-1", str(watchdog), "-4", str(msgwait), *options, "create"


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


def _delete_parts(
    stack: Stack, delete: SetProperty, cluster: ClusterContext
) -> Iterator[ProcedurePart]:
    if stack.pacemaker is not None:
        yield "If not:"
        yield script(cluster, delete).for_human_only()
        return
    yield "If not, delete the property on all nodes. Pacemaker must not be running on any:"
    yield script(cluster, *in_stored_cib(cluster, delete)).for_human_only()


def in_stored_cib(cluster: ClusterContext, *changes: SetProperty) -> Iterator[Action]:
    """Yields actions that edit the CIB on disk, for a property that stops Pacemaker on all nodes."""
    yield Expect(
        cluster.nodes, ("systemctl", "show", "--property=MainPID", "pacemaker"), "MainPID=0"
    )
    for name, value in changes:
        change = ("--update", value) if value else ("--delete",)
        option = ("--name", name) if is_plain(name) else (f"--name={name}",)
        yield Execute(cluster.nodes, (*_EDIT_STORED_CIB, *option, *change))
    yield Start(cluster.nodes, cluster.units)
