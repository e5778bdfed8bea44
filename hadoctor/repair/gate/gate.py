"""The safety check ("gate") that repairs, rollouts, undo, drills and printed procedures must pass.

It is closed by default. Each step declares the events that it can cause, and their preconditions must hold.
It also objects if the predicted state is worse than the present one, or if there is no prediction. It runs
during planning, and again right before each step.

In two cases the user decides instead: a join that cannot be predicted counts as a failover, and harm to a
service that is already down is a risk. The mere copy of a file causes no event, and does not come here.

A rollout is a change of several nodes, as a list of actions;
a task is a numbered action. A repair's `cures` are the findings that it fixes."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from functools import cached_property
from itertools import takewhile

from hadoctor.collect.probe.corosync import running_map
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.repair.gate.checklist import Checklist
from hadoctor.repair.gate.objections import (
    state_objections,
    unmet_conditions,
)
from hadoctor.repair.gate.prediction import NotPredicted, Prediction, Risk, not_predicted
from hadoctor.repair.gate.quorum_model import QuorumModel
from hadoctor.repair.gate.second_copies import copies_after_edit
from hadoctor.repair.gate.simulation import Simulation, starts_pacemaker
from hadoctor.repair.observe.down_services import down_services
from hadoctor.repair.observe.health import LossKind, describe_losses
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, poll
from hadoctor.repair.plan.cib_aside import sets_cib_aside
from hadoctor.repair.work.actions import (
    COROSYNC,
    PACEMAKER,
    Action,
    Execute,
    Expect,
    InMaintenance,
    Require,
    Rollout,
    Start,
    WhileStopped,
    flatten,
    nodes_of,
)
from hadoctor.repair.work.allowlist import violations
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import Argv, ClusterEvent, CuredSymptom, Events, Repair, Run, Step
from hadoctor.repair.work.step_events import step_events, undo_events, work_events
from hadoctor.repair.work.tasks import Task, tasks_of
from hadoctor.scheduler.objection import Objection
from hadoctor.scheduler.objection import Risk as StopRisk
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.thing import ThingKind, port

SCHEDULER_TIMEOUT = 60.0
NOTHING_MOVES = "no resource moves or stops"
_BLOCKED_LINK_CODES = ("FW001", "FW003", "FW004")  # a firewall blocks corosync's links
_QNETD = port("tcp", 5403, out=True)
_ALL_BUT_MOVES = frozenset(LossKind) - {LossKind.MOVE}
_HARM_TO_CLIENTS = (StopRisk.OUTAGE, StopRisk.TAKEOVER)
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
    """Judges changes against the cluster's state at one moment. It changes nothing, and takes no lock.
    `diagnosis` shows whether a node has what the resources need that it would take over. Without it,
    `already_down` has the services that were down when the change was planned."""

    def __init__(
        self,
        access: NodeAccess,
        names: Iterable[str],
        status: ClusterStatus | None = None,
        diagnosis: Diagnosis | None = None,
        already_down: frozenset[str] = frozenset(),
    ) -> None:
        self._down_when_planned = already_down
        self._access, self._names, self._status = access, tuple(names), status
        self._diagnosis = diagnosis

    @cached_property
    def status(self) -> ClusterStatus:
        return self._status or poll(self._access, self._names)

    @cached_property
    def _already_down(self) -> frozenset[str]:
        return down_services(self._diagnosis) if self._diagnosis else self._down_when_planned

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
        if unread := sorted(set(rollout.nodes) - self.status.nodes.keys()):
            return not_predicted(f"{listed(unread)} cannot be asked")
        prediction = self.tasks(tasks_of(rollout))
        lasting = _loss_objections(prediction, _ALL_BUT_MOVES)
        certain = (*prediction.unsafe_stops, *(item.why for item in prediction.unmet), *lasting)
        # The others may only come from the assumption that all members are like this node.
        doubts = tuple(NotPredicted(why) for why in prediction.objections if why not in certain)
        return prediction._replace(objections=certain).plus(Prediction(not_predicted=doubts))

    def procedure(self, node: str, procedure: Procedure) -> Prediction:
        """Judges the events that a person on `node` would cause with these instructions, as far as the nodes
        that can be asked show it. The instructions name the other conditions."""
        if not (procedure.actions or opens_firewall_links(procedure.cures)):
            return Prediction()
        checklist, model = self._checklist(), QuorumModel(self._access, self.status)
        if opens_firewall_links(procedure.cures):
            checklist.action(Start((node,), ()), model)
        predicted = {action for run in procedure.rollouts for action in flatten(run.actions)}
        for action in flatten(procedure.actions):
            events = step_events(action) or ()
            if ClusterEvent.JOIN in events:
                units = action.units if isinstance(action, (Start, WhileStopped)) else ()
                checklist.action(Start((node,), units), model, only=(ClusterEvent.JOIN,))
            if action not in predicted and self.status.nodes.keys() >= {*nodes_of(action)}:
                here = (
                    Start((node,), action.units)
                    if isinstance(action, Start) and not action.nodes
                    else action
                )
                others = tuple(event for event in events if event is not ClusterEvent.JOIN)
                checklist.printed(here, model, others)
        return checklist.added_to(Prediction())

    def preconditions(self, action: Action, only: Events | None = None) -> Prediction:
        """Checks the events of an action, or `only` some of them, without a simulation."""
        checklist = self._checklist()
        checklist.action(action, QuorumModel(self._access, self.status), only=only)
        return checklist.added_to(Prediction())

    def preconditions_of_steps(self, node: str, steps: tuple[Step, ...]) -> Prediction:
        """Checks the events of steps without a simulation, which a drill has made by itself."""
        checklist = self._checklist()
        checklist.steps(node, steps, QuorumModel(self._access, self.status))
        return checklist.added_to(Prediction())

    def whole_run(self, tasks: tuple[Task, ...], undoing: str = "") -> Prediction:
        """Judges a whole rollout, or the undo of the run with this ID: nothing may be lost at its end."""
        prediction = self.tasks(tasks, undoing)
        refused = _ALL_BUT_MOVES - ({LossKind.LINK} if undoing else set())  # an undo may cut a link
        prediction = self._without_protecting(prediction, _lasting_outages(prediction))
        dangers = (
            *state_objections(tasks, self._access, self.status),
            *_loss_objections(prediction, refused),
        )
        is_predicted = self.status.running(PACEMAKER) and not prediction.not_predicted
        default_lines = (NOTHING_MOVES,) if is_predicted else ()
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
        objections = map(self._why_isolated, alone)
        return prediction._replace(objections=(*prediction.objections, *objections))

    def _why_isolated(self, name: str) -> str:
        for other in self.status.running(COROSYNC):
            if other == name:
                continue
            for answer in (self.status.nodes[other].quorum, running_map(self._access.world(other))):
                if isinstance(answer, Unknown):
                    return f"cannot check whether {name} would join {other}: {answer.why}"
        return f"{name} would not join the other nodes"

    def stop_of_corosync(self, nodes: Collection[str]) -> Iterator[str]:
        return QuorumModel(self._access, self.status).stop(nodes, [COROSYNC])

    def predict_remainder(self, run: RolloutRun) -> Prediction:
        """Predicts the rest of an interrupted run. Losses raise no objection: the run must be completed."""

        def follow(simulation: Simulation) -> None:
            simulation.is_recovery = True
            simulation.end_maintenance()
            simulation.tasks(run.remaining)

        return self._simulate(follow, (), run.identity if run.state is RunState.UNDOING else "")

    def end_of_maintenance(self) -> Prediction:
        checklist = self._checklist()

        def follow(simulation: Simulation) -> None:
            simulation.end_maintenance()
            checklist.action(InMaintenance(()), simulation.membership)

        return self._simulate(follow, (), checklist=checklist)

    def repair(self, node: str, repair: Repair) -> Prediction:
        events = work_events(repair)
        if not events:
            return Prediction()
        commands = [step.do for step in repair.steps if isinstance(step, Run)]
        starts = any(command[:2] == ("systemctl", "start") for command in commands)
        opens_network = ClusterEvent.JOIN in events and not starts

        def follow(simulation: Simulation) -> None:
            for command in commands:
                simulation.command(node, command)
            if opens_network:
                simulation.join_all()
            if events == {ClusterEvent.CIB_CHANGE}:
                checklist.add(copies_after_edit(self._access, self.status, simulation.starts))

        checklist, prediction = self._checklist(), Prediction()
        checklist.steps(node, repair.steps, QuorumModel(self._access, self.status))
        if node in self.status.nodes:
            refused = {*_MEMBER_LOSS, LossKind.FENCING, LossKind.TICKET}
            prediction = self._simulate(
                follow,
                () if sets_cib_aside(repair) else refused,
                states_no_effect=any(map(starts_pacemaker, commands)),
            )
        return checklist.added_to(prediction)

    def members_before(self, node: str, repair: Repair) -> int:
        """Returns `Repair.members_before`: closing a firewall again could get a node fenced."""
        if node not in self.status.running(COROSYNC) or not opens_firewall_links(repair.cures):
            return 0
        return len(self.status.nodes[node].members) or 1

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
                simulation.undo_command(node, command)

        if node not in self.status.nodes:
            return Prediction(objections=(self.status.lost.get(node, f"{node} does not answer"),))
        checklist, steps = self._checklist(), []
        for command in filter(None, commands):
            if (events := undo_events(command)) is None:
                checklist.unknown(command)
            else:
                steps.append(Run(command, events))
        checklist.steps(node, tuple(steps), QuorumModel(self._access, self.status))
        prediction = self._simulate(follow, _MEMBER_LOSS)
        if blocked and prediction.objections:
            fencing_note = ", and a node would be fenced" if self._has_fencing() else ""
            why = f"it would cut {node} off from the other nodes{fencing_note}; stop the cluster there first"
            return prediction._replace(objections=(why,))
        return checklist.added_to(prediction)

    def _checklist(self) -> Checklist:
        findings = self._diagnosis.report.findings if self._diagnosis else ()
        blocks = (
            item for item in findings if item.code == "FW001" and item.severity is Severity.ERROR
        )
        return Checklist(
            self._access, self.status, frozenset(name for item in blocks for name in item.on)
        )

    def _has_fencing(self) -> bool:
        answer = self.status.pacemaker()
        return answer is not None and answer[1].cluster.fencing_enabled

    def _scheduler(self) -> Scheduler:
        """Returns the scheduler of a node, as a workstation may have none."""
        answer = self.status.pacemaker()
        node = answer[0] if answer else min(self.status.nodes, default="")
        return Scheduler(SCHEDULER_TIMEOUT, self._access.routes.get(node))

    def _with_handovers(self, prediction: Prediction, harm: Collection[Objection]) -> Prediction:
        to_services = [objection for objection in harm if objection.risk in _HARM_TO_CLIENTS]
        prediction = self._without_protecting(prediction, to_services)
        texts = tuple(
            objection.text
            for objection in harm
            if not (objection in to_services and objection.subject in prediction.already_down)
        )
        return Prediction(objections=texts, unsafe_stops=texts).plus(prediction)

    def _without_protecting(self, prediction: Prediction, harm: Iterable[Objection]) -> Prediction:
        """Leaves it to a person to weigh the harm to services that are already down."""
        risks = [
            Risk(
                f"{subject} is already down, and may stay so: {text}",
                is_failover=True,
                needs_person=True,
            )
            for _, subject, text in harm
            if subject in self._already_down
        ]
        if not risks:
            return prediction
        return prediction.with_risks(risks)._replace(already_down=self._already_down)

    def _simulate(
        self,
        steps: Callable[[Simulation], None],
        refused: Collection[LossKind],
        undoing: str = "",
        *,
        states_no_effect: bool = False,
        checklist: Checklist | None = None,
    ) -> Prediction:
        checklist = checklist or self._checklist()
        try:
            with self._scheduler() as scheduler:
                simulation = Simulation(
                    self._access, self.status, scheduler, undoing, self._diagnosis, checklist.action
                )
                steps(simulation)
                prediction = self._with_handovers(simulation.result(), simulation.handover_harm)
                is_predicted = simulation.has_asked_scheduler and not prediction.not_predicted
                if states_no_effect and is_predicted and not prediction.lines:
                    prediction = prediction._replace(lines=(NOTHING_MOVES,))
        except (SchedulerError, SyntaxError) as error:
            prediction = Prediction(objections=(f"cannot ask the scheduler: {error}",))
        prediction = checklist.added_to(prediction)
        return prediction._replace(
            objections=(*prediction.objections, *_loss_objections(prediction, refused))
        )


def local_gate(
    access: NodeAccess,
    local: str,
    running: RunningMap | Unknown,
    diagnosis: Diagnosis | None = None,
) -> Gate:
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
    return Gate(local_access, members, ClusterStatus(members, {}), diagnosis)


def _lasting_outages(prediction: Prediction) -> Iterator[Objection]:
    for loss in prediction.lasting_losses:
        if loss.kind is LossKind.OUTAGE:
            yield Objection(StopRisk.OUTAGE, loss.subject, "it would run on no node afterwards")


def _loss_objections(prediction: Prediction, refused: Collection[LossKind]) -> Iterator[str]:
    """Yields an objection if a loss of a `refused` kind remains at the end of the change."""
    lasting = (
        loss
        for loss in prediction.lasting_losses
        if not (loss.kind is LossKind.OUTAGE and loss.subject in prediction.already_down)
    )
    if texts := describe_losses(loss for loss in lasting if loss.kind in refused):
        yield f"the cluster would be worse afterwards: {'; '.join(texts)}"
