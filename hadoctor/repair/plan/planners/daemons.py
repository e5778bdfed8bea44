"""Starts, resumes and restarts the daemons of the cluster.

A start is not offered while the reason of the last failure still holds. A drop-in stays if another node
runs with it. The steps for a person only have the start if it can work. Otherwise they say what must come
first.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.probe.conf_test import check_conf_quietly
from hadoctor.collect.probe.systemd.unit_failures import LOADER_EXIT_CODE, VERSION_COMMANDS
from hadoctor.collect.probe.world import World
from hadoctor.command import Command, in_order, instruction, prefixed, sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.processes import PACEMAKER_DAEMONS, Stack, lacks_certificates
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.distributions import settings_files
from hadoctor.phrase import FIX_COMMAND, INTENTIONAL, listed, masked_reason
from hadoctor.repair.observe.cib_choice import listed_nodes
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.activation import drain_restart, restart_all, restart_each, unmask_action
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.node_steps import local_commands, on_nodes
from hadoctor.repair.plan.planners.cluster_files import chmod_exec
from hadoctor.repair.plan.planners.corosync_files import copy_and_start
from hadoctor.repair.plan.planners.start_overrides import StartOverride, start_overrides
from hadoctor.repair.plan.planners.systemd import RELOAD, UnitState, and_reload, reset_failed
from hadoctor.repair.plan.script import make_rollout, run_local, script
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    DEVICE,
    UNITS,
    Action,
    Execute,
    Install,
    Need,
    Require,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import (
    NO_EVENT,
    Disruption,
    Repair,
    Run,
    Step,
)
from hadoctor.repair.work.step_events import start_events
from hadoctor.thing import daemon

PROGRAMS = {
    "corosync": "/usr/sbin/corosync",
    "corosync-qdevice": "/usr/sbin/corosync-qdevice",
    "pacemaker": "/usr/sbin/pacemakerd",
}
STARTUP_FENCING = (
    "With quorum, the first Pacemaker will fence each node that corosync does not see."
)
_BLOCKING_CODES = tuple("COR TOT NET QUO FW CLU SYS SEC005 SEC006 FEN006 FEN023".split())
"""Errors of these rules may separate the node from the others, or prevent the start of the daemons."""
_ISOLATING_CODES = ("QUO004", "PCM010")
"""With these findings, a node that is alone believes that it may fence the others."""
_PEER_CODES = ("RUN002", "RUN004")
"""Findings that some nodes are not members, according to a running corosync."""
_IGNORED_CODES = ("QUO005",)
"""These findings do not block a start: they are design errors that the start does not make worse."""
_STARTABLE_CODES = ("RUN017", "RUN018", "RUN021")
"""Findings about daemons that can simply be started, unlike qdevice without certificates (RUN022)."""
_DOWN_CODES = (*_STARTABLE_CODES, "RUN020", "RUN022")
_NO_UNIT = "hadoctor cannot know how it is started here"
_STARTS_SBD = "this also starts SBD, which arms the watchdog"
_NOT_BY_SYSTEMD = "corosync was not started by systemd, which would start another one"
_CORRECT = "Correct that first."


class _Objection(NamedTuple):
    """A reason why hadoctor does not simply start the daemons."""

    why: str
    remedy: tuple[str, ...] = ()
    """The steps that must precede any start. Empty if the start's own steps and condition cover it."""
    only_needs_consent: bool = False


@repairs("RUN001", *_BLOCKING_CODES, *_ISOLATING_CODES, *_PEER_CODES)
def start_daemons(
    context: Context,
    stack: Stack,
    services: Services,
    cluster: ClusterContext,
    log: Log | Unknown,
    peers: HealthyPeers,
    conf: Corosync | Unknown,
) -> Repairs:
    """Starts stopped daemons; never stops or restarts one. A node that starts alone and believes that it
    has quorum fences the others: if that is possible, a human gets a procedure instead."""
    down = context.with_code(*_STARTABLE_CODES)
    names = [name for name in _stopped_daemons(stack) if _is_down(name, down)]
    if not names or (COROSYNC in names and stack.conf_error):
        return  # The finding has the line that corosync rejects.
    units = [unit for name in names if (unit := services.get(name)) is not None]
    cures = tuple(hit for hit in down if any(daemon(name) in hit.finding.about for name in names))
    why = _objection(context, stack, services, units) if services.systemd else _NO_UNIT
    overrides = [item for unit in units for item in start_overrides(context.world, unit, peers)]
    why = why or next((override.why for override in overrides), "")
    # No finding names the device's daemon while corosync is down, and nothing else starts it.
    device = [DEVICE] if COROSYNC in names and _can_start_device(conf, stack, services) else []
    started = [name for name in UNITS if name in (*names, *device)]
    start = _start_repair(context, [*filter(None, map(services.get, started))], cures)
    if len(units) < len(names) or why:
        startable = services.systemd and len(units) == len(names)
        if startable and _can_start_without(overrides, context, stack, services, units):
            yield _start_without(overrides, start)
        objections = list(_objections(context, stack, services, units)) if startable else []
        if obstacle := next((item for item in objections if item.remedy), None):
            yield context.procedure(
                f"prepare the start of {' and '.join(names)} on this node",
                obstacle.why,
                *obstacle.remedy,
                in_order("Then let hadoctor check the start again", FIX_COMMAND),
                cures=cures,
            )
            return
        actions = (
            tuple(_start_actions(cluster, started, units)) if why not in ("", _NO_UNIT) else ()
        )
        commands = (*_before_start(names, units, why), *local_commands(actions))
        procedure = _start_procedure(context, names, commands, cures, why or _NO_UNIT)
        if objections[1:]:
            # The person decides by the reason, so a harmless one must not hide another.
            procedure = procedure._replace(why="; ".join(item.why for item in objections))
        safe = startable and not overrides and _is_safe_with_peers(context, stack, services, units)
        yield _with_rollout(procedure, names, actions, cluster) if safe else procedure
        return
    if stack.corosync is None and cluster.peers and _is_conf_outdated(log):
        yield context.procedure(
            f"copy the newer {CONF} of the cluster",
            "corosync exits as long as its config_version is lower than that of another node",
            *copy_and_start(cluster, context.targets.corosync),
            cures=cures,
        )
        return
    yield start


def _can_start_device(conf: Corosync | Unknown, stack: Stack, services: Services) -> bool:
    """A start of the quorum device that fails would keep Pacemaker down."""
    unit = services.get(DEVICE)
    if unit is None or isinstance(conf, Unknown) or not conf.votes.device:
        return False
    is_broken = is_masked(unit) or unit.has_bad_setting
    return not (is_broken or unit.lasting_failure or lacks_certificates(stack, conf))


def _start_repair(context: Context, units: list[Service], cures: tuple[Reported, ...]) -> Repair:
    names = [unit.name for unit in units]
    steps: list[Step] = []
    for unit in units:
        state = UnitState(unit.unit_file_state, unit.active_state, unit.result)
        steps += reset_failed(unit.name, state)
    size = len(listed_nodes(context.world, context.targets)) or 1
    for name in names:
        start = Run(("systemctl", "start", name), start_events([name]), limit=60.0)
        steps.append(start._replace(awaited_members=size) if name == "pacemaker" else start)
    only_qdevice = names == ["corosync-qdevice"]
    return context.repair(
        f"start {listed(names)}",
        *steps,
        cures=cures,
        disruption=Disruption.RESTART if only_qdevice else Disruption.FAILOVER,
        risk="the vote of the quorum device counts from then on" if only_qdevice else "",
        # Seconds for the findings to disappear. The first DC election alone may take twenty.
        settle_seconds=90.0,
    )


def _can_start_without(
    overrides: list[StartOverride],
    context: Context,
    stack: Stack,
    services: Services,
    units: list[Service],
) -> bool:
    """Returns whether hadoctor may remove some of these settings, and nothing else prevents the start."""
    removed = {override.removal.path for override in overrides if override.removal}
    logged = {item.removal.path for item in overrides if item.removal and item.explains_log}

    def packaged(unit: Service) -> Service:
        if not removed.isdisjoint(unit.drop_ins):
            unit = unit._replace(has_bad_setting=False, blockers=(), failed_requirements=())
        files = (*unit.drop_ins, *settings_files(unit.name))
        return unit if logged.isdisjoint(files) else unit._replace(retest=None)

    return bool(removed) and not _objection(context, stack, services, [*map(packaged, units)])


def _start_without(overrides: list[StartOverride], start: Repair) -> Repair:
    removals = list(dict.fromkeys(override.removal for override in overrides if override.removal))
    paths = " and ".join(removal.path for removal in removals)
    return start._replace(
        title=f"{start.title} without the settings in {paths}",
        name=f"remove the settings in {paths} permanently, and {start.title}",
        steps=(*and_reload(RELOAD, *removals, events=NO_EVENT), *start.steps),
        risk="; ".join(filter(None, (INTENTIONAL, start.risk))),
        is_proposed=True,
    )


def _is_safe_with_peers(
    context: Context, stack: Stack, services: Services, units: list[Service]
) -> bool:
    """Returns whether a start is safe once the units are unmasked and the other nodes are running."""
    relaxed = context._replace(
        related=tuple(item for item in context.related if item.code not in _ISOLATING_CODES)
    )
    usable = [
        unit._replace(unit_file_state="disabled") if unit.unit_file_state == "masked" else unit
        for unit in units
    ]
    return all(item.only_needs_consent for item in _objections(relaxed, stack, services, usable))


def _start_actions(
    cluster: ClusterContext, names: list[str], units: list[Service]
) -> Iterator[Action]:
    if any(unit.drop_ins or unit.has_bad_setting for unit in units):
        yield Execute((cluster.local,), RELOAD, RELOAD)
    for unit in filter(is_masked, units):
        yield unmask_action(cluster, unit.name, unit.unit_file_state)
    yield Start((cluster.local,), tuple(names))


def _with_rollout(
    procedure: Procedure, names: list[str], actions: tuple[Action, ...], cluster: ClusterContext
) -> Procedure:
    """Lets hadoctor carry out the procedure, with a rollout that first checks that the other nodes run."""
    members = tuple(sorted(cluster.peers)) if "corosync" in names else cluster.nodes
    start = make_rollout(cluster, Require(Need.MEMBERS, members), *actions)
    title = f"start {' and '.join(names)} on {cluster.local}"
    return procedure._replace(rollouts=(start,) if start and cluster.peers else (), job_title=title)


def _is_conf_outdated(log: Log | Unknown) -> bool:
    return isinstance(log, Log) and any(
        symptom.kind == "config-version" and not log.conf_changed_after(symptom)
        for symptom in log.symptoms
    )


def _stopped_daemons(stack: Stack) -> Iterator[str]:
    """Yields the daemons that are not running, in the order in which they start."""
    if stack.corosync is None:
        yield "corosync"
    if stack.process("corosync-qdevic") is None:  # the kernel cuts names to 15 characters
        yield "corosync-qdevice"
    if stack.pacemaker is None and stack.pacemaker_installed and stack.pacemaker_used:
        yield "pacemaker"


def _is_down(name: str, findings: tuple[Reported, ...]) -> bool:
    """Returns whether a daemon is reported down. Pacemaker has no finding of its own if corosync is."""
    down = {part for reported in findings for part in reported.finding.about}
    return daemon(name) in down or (name == "pacemaker" and daemon("corosync") in down)


def _objection(context: Context, stack: Stack, services: Services, units: list[Service]) -> str:
    return next((item.why for item in _objections(context, stack, services, units)), "")


def _objections(
    context: Context, stack: Stack, services: Services, units: list[Service]
) -> Iterator[_Objection]:
    yield from (_Objection(masked_reason(unit.name)) for unit in units if is_masked(unit))
    yield from _state_objections(stack, services, units)
    yield from _missing_libraries(context.world, units)
    sbd = services.get("sbd")
    starts_sbd = stack.sbd is not None or (sbd is not None and sbd.enabled)
    if starts_sbd:
        yield _Objection(_STARTS_SBD, only_needs_consent=True)
    yield from _blockers(context, stack)
    # A failed sbd blocks the other units, although it only starts together with them.
    if not starts_sbd:
        yield from _repeated_failures(units)


def is_masked(unit: Service) -> bool:
    return unit.unit_file_state.startswith("masked")


def can_start(stack: Stack, services: Services, units: list[Service]) -> bool:
    """Returns whether nothing that systemd shows, except a mask, keeps these stopped units from starting."""
    return not (any(_state_objections(stack, services, units)) or any(_repeated_failures(units)))


def _state_objections(
    stack: Stack, services: Services, units: list[Service]
) -> Iterator[_Objection]:
    for unit in units:
        if unit.has_bad_setting:
            remedy = prefixed("First ", unit.repair_advice)
            yield _Objection(f"systemd cannot load {unit.name}.service", (remedy,))
        if unit.active_state not in ("inactive", "failed"):
            why = f"systemd reports {unit.name} as {unit.active_state}"
            status = sh("systemctl status -- {}", unit.name)
            yield _Objection(why, (in_order("First see why, and correct that", status),))
    orphans = [process.name for process in stack.processes if process.name in PACEMAKER_DAEMONS]
    if stack.pacemaker is None and orphans:
        # A new pacemakerd adopts them.
        yield _Objection(f"Pacemaker daemons run without pacemakerd: {', '.join(orphans)}")
    if stack.corosync is None and stack.pacemaker is not None:
        why = "pacemakerd still runs: it would give up when corosync starts without it"
        yield _Objection(why, (_stop_of_lone_pacemaker(has_sbd=stack.sbd is not None),))
    corosync = services.get("corosync")
    if stack.corosync is not None and corosync is not None and corosync.active_state != "active":
        yield _Objection(_NOT_BY_SYSTEMD)


def _stop_of_lone_pacemaker(*, has_sbd: bool) -> str:
    text = (
        "First stop Pacemaker. Without corosync, it may leave its services running, so make sure that"
        " no other node has started them too"
    )
    watchdog = ". SBD's watchdog may reset this node" if has_sbd else ""
    return instruction(text + watchdog, sh("systemctl stop pacemaker"))


def _missing_libraries(world: World, units: list[Service]) -> Iterator[_Objection]:
    """Yields why the program of a unit cannot be loaded now, whether or not its start was tried."""
    for command in filter(None, (VERSION_COMMANDS.get(unit.name) for unit in units)):
        result = world.run(*command)
        if not isinstance(result, Unknown) and result.code == LOADER_EXIT_CODE:
            why = result.err.strip().partition("\n")[0] or f"{command[0]} cannot be loaded"
            yield _Objection(why, ("First reinstall the package of that library.",))


def _repeated_failures(units: list[Service]) -> Iterator[_Objection]:
    started = {f"{unit.name}.service" for unit in units}
    for unit in units:
        if unit.is_blocked(started):  # its start would hang or fail
            blocker = unit.blockers[-1].unit if unit.blockers else unit.name
            remedy = (f"First correct that, and make sure that {blocker} has started.",)
            yield _Objection(f"{unit.name} {unit.blocker_phrase}", remedy)
        if unit.lasting_failure:
            yield _Objection(f"{unit.name} would fail again: {unit.lasting_failure}", (_CORRECT,))
        if unit.exited_fatally:
            # Only another start ends this state.
            yield _Objection("Pacemaker stays down on purpose after a fatal error")


def _blockers(context: Context, stack: Stack) -> Iterator[_Objection]:
    for reported in context.related:
        if reported.code in (*_IGNORED_CODES, *_DOWN_CODES):
            continue
        is_error, has_corosync = reported.severity is Severity.ERROR, stack.corosync is not None
        hangs = has_corosync and is_error and reported.within(("RUN001",))
        breaks = is_error and reported.within(_BLOCKING_CODES)
        if reported.code in _ISOLATING_CODES or (has_corosync and reported.within(_PEER_CODES)):
            yield _Objection(str(reported))
        elif hangs or reported.finding.blocks is not None:
            yield _Objection(str(reported), (_CORRECT,))
        elif breaks:
            yield _Objection(str(reported))  # The start itself would work.
    if stack.corosync is None:
        result = check_conf_quietly(context.world, context.targets.corosync)
        if isinstance(result, Unknown) and result.kind is Missing.NOT_EXECUTABLE:
            yield _Objection(result.why)  # The steps restore its mode.
        elif isinstance(result, Unknown):
            yield _Objection(f"cannot check {CONF}: {result.why}")
        elif not result.ok:
            remedy = in_order("First see what is wrong, and correct that", sh("corosync -t"))
            yield _Objection(f"corosync rejects {CONF}", (remedy,))


def _before_start(names: list[str], units: list[Service], why: str) -> Iterator[Command]:
    """Yields the commands that only a human needs before a start: hadoctor itself tests the file and resets
    failed units, and never halts (-H) a corosync that systemd did not start."""
    if "corosync" in names:
        yield sh("corosync -t")
    if why == _NOT_BY_SYSTEMD:
        yield sh("corosync-cfgtool -H")
    failed = (unit.name for unit in units if unit.result == "start-limit-hit")
    yield from (sh("systemctl reset-failed -- {}", name) for name in failed)


def _start_procedure(
    context: Context,
    names: list[str],
    lines: tuple[Command, ...],
    cures: tuple[Reported, ...],
    why: str,
) -> Procedure:
    status = "crm_mon --one-shot" if "pacemaker" in names else "corosync-quorumtool -s"
    # A node that starts alone may fence the others, so no line here is safe to paste unread.
    return context.procedure(
        f"start {' and '.join(names)} on this node",
        why,
        *(sh("{}", line) for name in names for line in chmod_exec(context.world, PROGRAMS[name])),
        *([STARTUP_FENCING] if "pacemaker" in names else []),
        "Start only if the reason above is resolved or acceptable,"
        f" and another node shows a healthy cluster ({status}) or all others are powered off:",
        *(instruction("", command) for command in lines),
        *([f"  start {' and '.join(names)} in the same way as at boot"] if why == _NO_UNIT else []),
        sh("corosync-quorumtool -s"),
        cures=cures,
    )._replace(actions=(Start((), tuple(names)),), has_manual_stop=why == _NOT_BY_SYSTEMD)


_CONTINUE = ("systemctl", "kill", "--signal=CONT", "pacemaker")
"""Names the unit and not a process, as pacemakerd may replace the process at any time."""


@repairs("RUN023")
def resume_daemons(context: Context, stack: Stack, cluster: ClusterContext) -> Repairs:
    """Resumes suspended Pacemaker daemons. If another daemon is suspended, the node is lost in seconds."""
    for process in stack.processes:
        cures = context.about(daemon(process.full_name))
        if cures and process.stopped and process.name in ("pacemakerd", *PACEMAKER_DAEMONS):
            yield context.procedure(
                f"let {process.full_name} continue",
                "somebody may have suspended it on purpose",
                "If nobody is debugging it:",
                run_local(cluster, _CONTINUE).after_human_check(),
                cures=cures,
            )


@repairs("RUN103")
def reset_votes(
    context: Context, quorum: QuorumState, conf: CorosyncFile, cluster: ClusterContext
) -> Repairs:
    """Resets the expected votes if all nodes are members and have the same corosync.conf."""
    if cluster.all_are_members and conf.source.name == CONF:
        expect, text = ("corosync-quorumtool", "-e"), conf.source.data
        yield context.procedure(
            f"expect {quorum.total} votes",
            "all nodes must have the same nodelist",
            script(
                cluster,
                Require(Need.MEMBERS, cluster.nodes),
                Install(cluster.nodes, CONF, TextEdit(text, text)),  # only compares the files
                Execute(
                    cluster.nodes[:1], (*expect, str(quorum.total)), (*expect, str(quorum.expected))
                ),
            ),
        )


@repairs("RUN001")
def restart_node(context: Context, stack: Stack, cluster: ClusterContext) -> Repairs:
    """Restarts the cluster on this node if corosync and pacemakerd run, but a daemon is missing or hangs."""
    if stack.corosync is None or stack.pacemaker is None:
        return
    cures = context.with_code("RUN019", "RUN020", "RUN024", "RUN025")
    if not cures:
        return
    name = cluster.uname(cluster.local)
    title = f"restart the cluster services on {name or 'this node'}"
    why = "the services on this node will move or stop, and the node will be fenced if that fails"
    online_peers = [peer for peer in cluster.peers if peer not in cluster.missing]
    if not name or not online_peers or not cluster.can_spare_a_node:
        yield context.procedure(
            title,
            why,
            "Only do this if the other nodes have quorum without this one. Otherwise all services will stop.",
            *(
                [on_nodes(online_peers, "See the votes", sh("corosync-quorumtool -s"))]
                if online_peers
                else []
            ),
            "If they do:",
            script(cluster, WhileStopped((cluster.local,), cluster.units)).for_human_only(),
            cures=cures,
        )
        return
    tool_node = online_peers[0]
    members = [Require(Need.MEMBERS, cluster.nodes)] if cluster.all_are_members else []
    yield context.procedure(
        title,
        why,
        on_nodes(
            [tool_node],
            f"{tool_node} must have a fence device for {name}.",
            sh("stonith_admin --list {}", name),
        ),
        script(cluster, *members, drain_restart(cluster, cluster.local), tool_node=tool_node),
        cures=cures,
    )


@repairs("RUN016")
def restart_corosync(context: Context, stack: Stack, cluster: ClusterContext) -> Repairs:
    """Restarts corosync to use new addresses. The node is alone anyway, unless another link still works."""
    local, member = (cluster.local,), cluster.all_are_members and bool(cluster.peers)
    actions: tuple[Action, ...] = Require(Need.OUTSIDE, local), WhileStopped(local, cluster.units)
    if member:
        restart = restart_each(cluster, local) if cluster.can_spare_a_node else restart_all(cluster)
        actions = Require(Need.MEMBERS, cluster.nodes), *restart
    stops = stack.pacemaker is not None and not member
    yield context.procedure(
        "restart corosync on this node",
        "it stops the services on this node" if stops else "it stops corosync",
        "First correct the addresses of this node in /etc/hosts or corosync.conf. Then:",
        script(cluster, *actions).after_human_check(),
        sh("corosync-cfgtool -s"),
    )._replace(job_title=f"restart corosync on {cluster.local}")
