"""The safety check ("gate") for every change: repairs, rollouts, undo, drills and printed procedures.

It runs during planning, and again right before each step. It objects if the predicted state is worse than
the present one, or if there is no prediction. A rollout is a change of several nodes, as a list of actions;
a task is a numbered action. A repair's `cures` are the findings that it fixes."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from functools import cached_property
from itertools import takewhile

from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.files import ha_status
from hadoctor.collect.probe.pacemaker import live_cib, reasons_not_ready
from hadoctor.collect.probe.query import run_checked
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.files import AUTHKEY, PAUSE_HA
from hadoctor.facts.node.running import RunningMap
from hadoctor.phrase import listed
from hadoctor.repair.health import LossKind, describe_losses
from hadoctor.repair.planners.site import COROSYNC_AGENTS
from hadoctor.repair.prediction import (
    Prediction,
    QuorumModel,
    Simulation,
    file_version,
    find_source,
    has_two_node,
)
from hadoctor.repair.rollout.actions import (
    CONF,
    COROSYNC,
    DEVICE,
    PACEMAKER,
    Action,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    PeerCopy,
    Reload,
    Require,
    Rollout,
    RolloutRun,
    RunState,
    SetProperty,
    Start,
    Task,
    TextEdit,
    WhileStopped,
    all_tasks,
    tasks_of,
    violations,
)
from hadoctor.repair.status import DLM, SBD, ClusterStatus, NodeAccess, fault_of, poll
from hadoctor.repair.step import Argv, CuredSymptom, Repair, Run
from hadoctor.scheduler import status as cib_status
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.thing import ThingKind, port

SCHEDULER_TIMEOUT = 60.0
NOTHING_MOVES = "no resource moves or stops"
PACEMAKER_SILENT = "Pacemaker does not answer on any node"
_BLOCKED_LINK_CODES = ("FW001", "FW003", "FW004")  # a firewall blocks corosync's links
_QNETD = port("tcp", 5403, out=True)
_ALL_BUT_MOVES = frozenset(LossKind) - {LossKind.MOVE}
_MEMBER_LOSS = frozenset({LossKind.MEMBER})


def narrow_rollout(rollout: Rollout, reached: Collection[str]) -> Rollout:
    """Drops the unreachable nodes that no action names, if the rollout only checks and runs commands."""
    named: set[str] = set()
    for action in rollout.actions:
        if not isinstance(action, (Require, Expect, Execute)):
            return rollout
        named.update(action.nodes)
    return rollout._replace(
        nodes=tuple(node for node in rollout.nodes if node in reached or node in named)
    )


def opens_firewall_links(cures: Iterable[CuredSymptom]) -> bool:
    return any(symptom.code in _BLOCKED_LINK_CODES for symptom in cures)


class Gate:
    """Judges changes against the cluster's state at one moment. It changes nothing, and takes no lock."""

    def __init__(
        self, access: NodeAccess, names: Iterable[str], status: ClusterStatus | None = None
    ) -> None:
        self._access, self._names, self._status = access, tuple(names), status

    @cached_property
    def status(self) -> ClusterStatus:
        return self._status or poll(self._access, self._names)

    def rollout(self, rollout: Rollout) -> Prediction:
        rollout, status = narrow_rollout(rollout, self.status.nodes), self.status
        unmet = [*violations(rollout)] or [
            status.lost.get(name, f"{name} cannot be reached")
            for name in rollout.nodes
            if name not in status.nodes
        ]
        tasks = tasks_of(rollout)
        checks = takewhile(lambda action: isinstance(action, (Require, Expect)), rollout.actions)
        if unmet := unmet or [*unmet_conditions(checks, tasks, self._access, status)]:
            return Prediction(objections=tuple(unmet), applies=False)
        return self.whole_run(tasks)

    def predict_printed(self, rollout: Rollout) -> Prediction:
        """Judges a rollout that a human will carry out. That person also checks its requirements."""
        if not self.status.nodes.keys() >= {*rollout.nodes}:
            return Prediction()
        prediction = self.tasks(tasks_of(rollout))
        return prediction._replace(objections=tuple(_loss_objections(prediction, _ALL_BUT_MOVES)))

    def whole_run(self, tasks: tuple[Task, ...], undoing: str = "") -> Prediction:
        """Judges a whole rollout, or the undo of the run with this ID: nothing may be lost at its end."""
        prediction = self.tasks(tasks, undoing)
        refused = _ALL_BUT_MOVES - ({LossKind.LINK} if undoing else set())  # an undo may cut a link
        dangers = (
            *state_objections(tasks, self._access, self.status),
            *_loss_objections(prediction, refused),
        )
        default_lines = (NOTHING_MOVES,) if self.status.running(PACEMAKER) else ()
        return prediction._replace(
            lines=prediction.lines or default_lines,
            objections=tuple(dict.fromkeys((*prediction.objections, *dangers))),
        )

    def tasks(self, tasks: Iterable[Task], undoing: str = "") -> Prediction:
        """Judges the next steps of a rollout. Of the losses that remain after them, only that of a member
        raises an objection: a lost link or replica may come back in a later step."""
        prediction = self._simulate(
            lambda simulation: simulation.tasks(tasks), _MEMBER_LOSS, undoing
        )
        # A node that was alone before a repair is alone again after its undo.
        alone = () if undoing else sorted(prediction.isolated_nodes)
        objections = (f"{name} would not join the other nodes" for name in alone)
        return prediction._replace(objections=(*prediction.objections, *objections))

    def stop_of_corosync(self, nodes: Collection[str]) -> Iterator[str]:
        return QuorumModel(self._access, self.status).stop(nodes, [COROSYNC])

    def predict_remainder(self, run: RolloutRun) -> Prediction:
        """Predicts the rest of an interrupted run. Losses raise no objection: the run must be completed."""

        def follow(simulation: Simulation) -> None:
            simulation.end_maintenance()
            simulation.tasks(run.remaining)

        return self._simulate(follow, (), run.identity if run.state is RunState.UNDOING else "")

    def drill(self, uname: str) -> Prediction:
        """Judges a standby of the node with this name in Pacemaker."""
        return self._simulate(lambda simulation: simulation.standby([uname], uname), ())

    def end_of_maintenance(self) -> Prediction:
        return self._simulate(Simulation.end_maintenance, ())

    def repair(self, node: str, repair: Repair) -> Prediction:
        commands = [step.do for step in repair.steps if isinstance(step, Run)]
        if not opens_firewall_links(repair.cures) and not any(map(_changes_cib, commands)):
            return Prediction()
        is_silent = self.status.running(PACEMAKER) and self.status.pacemaker() is None
        if is_silent and not opens_firewall_links(repair.cures):
            return Prediction(objections=(PACEMAKER_SILENT,))

        def follow(simulation: Simulation) -> None:
            for command in commands:
                simulation.command(node, command)
            if opens_firewall_links(repair.cures):
                for name in self.status.running(PACEMAKER):
                    simulation.join(name)

        prediction = self._simulate(follow, {*_MEMBER_LOSS, LossKind.FENCING, LossKind.TICKET})
        # Opening a firewall is never refused: it matters most when the blocked node is about to be fenced.
        return (
            prediction._replace(objections=()) if opens_firewall_links(repair.cures) else prediction
        )

    def undo(
        self, node: str, cures: Collection[CuredSymptom], commands: Collection[Argv]
    ) -> Prediction:
        """Judges the undo of a repair, which brings its findings back."""
        blocked = [symptom.about for symptom in cures if opens_firewall_links([symptom])]
        links = [
            {int(part.name) for part in about if part.kind is ThingKind.LINK} for about in blocked
        ]

        def follow(simulation: Simulation) -> None:
            if blocked:
                # A finding that names no link is about all of them, as is an empty collection for
                # `cut_links`.
                simulation.membership.cut_links(node, set().union(*links) if all(links) else ())
            if any(_QNETD in symptom.about for symptom in cures):
                simulation.membership.lose_device(node)
            for command in commands:
                simulation.command(node, command)

        if node not in self.status.nodes:
            return Prediction(objections=(self.status.lost.get(node, f"{node} does not answer"),))
        prediction = self._simulate(follow, _MEMBER_LOSS)
        if blocked and prediction.objections:
            fencing_note = ", and a node would be fenced" if self._has_fencing() else ""
            why = f"it would cut {node} off from the other nodes{fencing_note}; stop the cluster there first"
            return prediction._replace(objections=(why,))
        return prediction

    def _has_fencing(self) -> bool:
        answer = self.status.pacemaker()
        return answer is not None and answer[1].cluster.fencing_enabled

    def _simulate(
        self, steps: Callable[[Simulation], None], refused: Collection[LossKind], undoing: str = ""
    ) -> Prediction:
        answer = self.status.pacemaker()
        try:
            with Scheduler(
                SCHEDULER_TIMEOUT, self._access.routes[answer[0]] if answer else None
            ) as scheduler:
                simulation = Simulation(self._access, self.status, scheduler, undoing)
                steps(simulation)
                prediction = simulation.result()
        except (SchedulerError, SyntaxError) as error:
            return Prediction(objections=(f"cannot ask the scheduler: {error}",))
        return prediction._replace(
            objections=(*prediction.objections, *_loss_objections(prediction, refused))
        )


def local_gate(access: NodeAccess, local: str, running: RunningMap | Unknown) -> Gate:
    """Returns a gate that asks only the local node, and assumes that the other members are like it."""
    node = poll(access, [local]).nodes.get(local)
    if node is None or isinstance(node.quorum, Unknown) or isinstance(running, Unknown):
        return Gate(access, [local], ClusterStatus({}, {}))
    members = {
        member.name: node._replace(quorum=node.quorum._replace(nodeid=member.nodeid))
        for member in running.nodes
        if member.nodeid in node.members
    }
    local_access = NodeAccess(
        lambda _: access.world(local),
        dict.fromkeys(members, access.routes[local]),
        dict.fromkeys(members, access.targets[local]),
    )
    return Gate(local_access, members, ClusterStatus(members, {}))


def _changes_cib(command: Argv) -> bool:
    return command[:2] == ("cibadmin", "--patch")


def _loss_objections(prediction: Prediction, refused: Collection[LossKind]) -> Iterator[str]:
    """Yields an objection if a loss of a `refused` kind remains at the end of the change."""
    if texts := describe_losses(loss for loss in prediction.lasting_losses if loss.kind in refused):
        yield f"the cluster would be worse afterwards: {'; '.join(texts)}"


def unmet_conditions(
    conditions: Iterable[Action], tasks: Iterable[Task], access: NodeAccess, status: ClusterStatus
) -> Iterator[str]:
    """Yields why a rollout with these conditions and tasks does not apply to this cluster."""
    for action in conditions:
        if isinstance(action, Require):
            yield from unmet_requirement(status, action)
        elif isinstance(action, Expect):
            for name in action.nodes:
                result = run_checked(access.world(name), *action.command)
                if isinstance(result, Unknown):
                    yield f"{name}: {result.why}"
                elif action.text not in result.out:
                    yield f"{name}: {sh('{}', action.command)} does not show '{action.text}'"
    first_installs: dict[tuple[tuple[str, ...], str], Install] = {}
    for task in all_tasks(tasks):
        if isinstance(task.action, Install):
            first_installs.setdefault((task.action.nodes, task.action.path), task.action)
    for step in first_installs.values():
        content, path = step.content, step.path
        if isinstance(content, PeerCopy) and not find_source(step, content.sources, access, status):
            yield f"no node on which corosync runs has a different {path}"
        elif isinstance(content, TextEdit):
            texts = {name: file_version(access.world(name), path) for name in step.nodes}
            if others := [name for name, text in texts.items() if text != content.before]:
                yield f"{path} is different on {listed(others)}"


def unmet_requirement(status: ClusterStatus, action: Require) -> Iterator[str]:
    nodes = action.nodes
    if action.need is Need.DOWN:
        yield from (
            f"corosync runs on {name}" for name in status.running(COROSYNC) if name in nodes
        )
    elif action.need is Need.MEMBERS:
        if not all(status.partition(name) >= set(nodes) for name in nodes):
            yield f"{listed(nodes)} are not members of one cluster"
    else:
        for other in status.nodes.keys() - set(nodes):
            for name in sorted(status.partition(other).intersection(nodes)):
                yield f"{name} is in the cluster with {other}"


def state_objections(
    tasks: tuple[Task, ...], access: NodeAccess, status: ClusterStatus
) -> Iterator[str]:
    """Yields objections to a whole rollout from the present state. `status` must have all its nodes."""
    actions = [task.action for task in all_tasks(tasks)]
    edits = any(isinstance(action, (InMaintenance, OnStandby, SetProperty)) for action in actions)
    if (
        edits
        and status.pacemaker() is None
        and not any(isinstance(action, Start) for action in actions)
    ):
        yield PACEMAKER_SILENT
    starts = [action for action in actions if isinstance(action, (Start, WhileStopped))]
    for name in sorted({name for action in starts for name in action.nodes}):
        if isinstance(access.world(name).stat("/run/systemd/system"), Unknown):
            yield f"{name} does not run systemd"
    if any(isinstance(action, Reload) for action in actions):
        yield from _proxmox_objections(access, status)
    for action in (action for action in actions if isinstance(action, WhileStopped)):
        yield from watchdog_objections(access, status, action)
        yield from _transient_attribute_objections(action, access, status)
    unmanaged = [task for task in all_tasks(tasks) if isinstance(task.action, InMaintenance)]
    in_maintenance = {task.number for task in all_tasks(unmanaged)}
    for task in all_tasks(tasks):
        if isinstance(task.action, (Start, WhileStopped)):
            yield from start_objections(status, task.action)
        if isinstance(task.action, (Start, Reload, Execute)):
            return  # From here on, the members may be different.
        if isinstance(task.action, WhileStopped):
            yield from stop_objections(
                status, task.action, maintenance=task.number in in_maintenance
            )


def why_not_idle(status: ClusterStatus, nodes: Collection[str] = ()) -> Iterator[str]:
    """Yields why Pacemaker is not idle. It is no obstacle if one of `nodes` is stuck joining or does not
    answer. A node without quorum is skipped, as it fences nobody, unless no-quorum-policy is ignore."""
    excused = {status.uname(name) for name in nodes}
    for name in status.running(PACEMAKER):
        state = status.nodes[name].pacemaker
        if isinstance(state, Unknown):
            if name not in nodes:
                yield f"Pacemaker on {name} does not answer: {state.why}"
            continue
        cluster = state.cluster
        acts = status.nodes[name].quorate or cluster.no_quorum_policy == "ignore"
        stuck = not (cluster.starting or (cluster.dc and state.controller))
        if not acts or (stuck and name in nodes):
            continue
        others = tuple(node for node in cluster.nodes if node.unclean or node.name not in excused)
        yield from reasons_not_ready(cluster._replace(nodes=others, quorate=True), state.controller)
        if cluster.dc and not state.controller:
            yield f"the controller on {cluster.dc} does not answer"


def stop_objections(
    status: ClusterStatus, action: WhileStopped, *, maintenance: bool = False
) -> Iterator[str]:
    """Yields objections to a stop. `maintenance` says whether maintenance mode will be on by then."""
    nodes, units = action.nodes, action.units
    if COROSYNC in units:
        for unit in (DEVICE, PACEMAKER):
            for name in status.running(unit):
                if name in nodes and unit not in units:
                    yield f"{unit} runs on {name}, and would not be stopped before corosync"
    answer = status.pacemaker(nodes)
    cluster = answer[1].cluster if answer else ClusterState("")
    for name in nodes:
        daemons, uname = status.nodes[name].running, status.uname(name)
        active = [resource for resource in cluster.resources if uname in resource.nodes]
        if COROSYNC in units and DLM in daemons and not any(map(_needs_corosync, active)):
            yield f"DLM runs on {name} outside Pacemaker: the node would be fenced without corosync"
        if PACEMAKER not in units or PACEMAKER not in daemons:
            continue
        if answer is None:
            yield f"cannot check which resources run on {name}: Pacemaker does not answer"
        node_maintenance = any(node.maintenance for node in cluster.nodes if node.name == uname)
        for resource in active:
            stays = maintenance or cluster.maintenance or node_maintenance or not resource.managed
            if resource.blocked:
                yield f"resource '{resource.id}' is blocked on {name}"
            elif stays and SBD in daemons:
                yield f"'{resource.id}' would run on without Pacemaker, so SBD might reset {name}"
            elif stays and COROSYNC in units and _needs_corosync(resource):
                yield f"'{resource.id}' needs corosync, but Pacemaker would not stop it on {name}"


def start_objections(status: ClusterStatus, action: Start | WhileStopped) -> Iterator[str]:
    """Yields an objection if the first Pacemaker to start would fence nodes that are not members."""
    if PACEMAKER not in action.units:
        return
    members = set(status.running(COROSYNC)).union(action.nodes if COROSYNC in action.units else ())
    stay = set(status.running(PACEMAKER)).difference(action.nodes)
    missing = sorted({*status.nodes, *status.lost} - members)
    if missing and not any(status.nodes[name].quorate for name in stay):
        yield f"Pacemaker would fence {listed(missing)}, where corosync is not running"


def watchdog_objections(
    access: NodeAccess, status: ClusterStatus, action: WhileStopped
) -> Iterator[str]:
    if COROSYNC not in action.units:
        return
    yield from _proxmox_objections(access, status)
    for name, node in status.nodes.items():
        if has_two_node(node.quorum) and node.sbd_disks and name not in action.nodes:
            dumps = [
                run_checked(access.world(name), "sbd", "-d", dev, "dump") for dev in node.sbd_disks
            ]
            if 2 * sum(isinstance(dump, Unknown) for dump in dumps) >= len(dumps):  # no majority
                yield f"the watchdog would reset {name} when it is alone: it cannot read its SBD disks"


def reload_objections(access: NodeAccess, status: ClusterStatus, node: str) -> Iterator[str]:
    """Yields objections to a reload. Each member reads its own files, and leaves if they differ."""
    yield from _proxmox_objections(access, status)
    members = sorted(status.partition(node))
    if len(members) != len(status.nodes[node].members) or not members:
        yield f"cannot check the membership of {node}"
    settings = running_map(access.world(node))
    if isinstance(settings, Unknown):
        yield f"{node}: {settings.why}"
        return
    key = settings.keys.get("totem.keyfile", AUTHKEY)
    paths = (CONF, key) if settings.encrypts else (CONF,)
    for path in paths:
        versions = {file_version(access.world(name), path) for name in members}
        if len(versions) > 1 or None in versions:
            yield f"{path} is not the same on {listed(members)}"


def why_not_joined(status: ClusterStatus, nodes: Collection[str]) -> Iterator[str]:
    together = status.partition(min(nodes))
    others = together.difference(nodes)
    missing = sorted(set(status.running(COROSYNC)) - together)
    if not together.issuperset(nodes):
        yield f"{listed(nodes)} did not form a cluster" if together else "corosync does not answer"
    elif missing and not any(status.nodes[name].quorate for name in others):
        yield f"{listed(nodes)} did not join {listed(missing)}"


def why_offline(status: ClusterStatus, nodes: Collection[str]) -> Iterator[str]:
    for name in nodes:
        polled = status.nodes[name].pacemaker
        if isinstance(polled, Unknown):
            yield f"Pacemaker on {name} does not answer: {polled.why}"
            continue
        states = [node for node in polled.cluster.nodes if node.name == status.uname(name)]
        if not (polled.cluster.dc and states and states[0].is_steady_member):
            yield f"node '{name}' is {(fault_of(states[0]) if states else '') or 'not yet online'}"


def _needs_corosync(resource: ResourceState) -> bool:
    return resource.agent.lower().endswith(COROSYNC_AGENTS)


def _proxmox_objections(access: NodeAccess, status: ClusterStatus) -> Iterator[str]:
    for name in status.nodes:
        manager = ha_status(access.world(name))
        if isinstance(manager, Unknown):
            yield f"cannot check the HA manager of Proxmox VE on {name}: {manager.why}"
        elif manager.services or any(part.state == "active" for part in manager.managers):
            yield f"the HA manager of Proxmox VE is in use; do this by hand, and first {PAUSE_HA}"


def _transient_attribute_objections(
    action: WhileStopped, access: NodeAccess, status: ClusterStatus
) -> Iterator[str]:
    """Objects if a restart of Pacemaker would end a standby or maintenance that somebody else began."""
    answer = status.pacemaker(action.nodes)
    cib = live_cib(access.world(answer[0])) if answer and PACEMAKER in action.units else None
    for name in action.nodes:
        known = cib_status.attributes(cib, status.uname(name)) if isinstance(cib, bytes) else {}
        for attribute in known.keys() & {cib_status.STANDBY, "maintenance"}:
            yield f"{name} has a transient attribute '{attribute}', which a restart would remove"
