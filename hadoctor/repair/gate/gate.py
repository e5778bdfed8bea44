"""The safety check ("gate") that repairs, rollouts, undo, drills and printed procedures must pass.

The gate changes nothing, and asks nobody. It returns a `Prediction`, with these kinds of answers:

* An *objection* refuses the work. No option or answer overrides it.
* A *doubt* is a precondition for which only a fact is missing. `jobs` turns it into a risk.
* A *risk*, or an effect that is *not predicted*, lets it pass, but the user must accept it.
* A *loss*, such as the move of a service, must be accepted too. It is an objection instead if it would
  outlast a rollout and is more than a move, or outlast a repair and is in `_REFUSED_AFTER_REPAIR`.

It is closed by default. Each step must declare the events that it can cause, even if there are none.
A `Checklist` checks their preconditions, and objects to a command whose events are not known.
A `Simulation` then follows the steps with Pacemaker's scheduler. What cannot be read or simulated is an
objection, and so is a command for Pacemaker that `cib_effects` does not know. There are these exceptions:

* The simulation counts a join that it cannot predict as a failover, so that a node can join without ssh.
* Harm to a service that is already down is only a risk.
* A repair whose steps declare no event passes. So does a transfer, which does not come here.
* Printed steps are only judged as far as the nodes can be read. Their commands check the rest.

`jobs` and `planning` call `repair` and `rollout` for each plan, and `procedure` and `predict_printed` for
printed steps. A running rollout asks again before each step, through `tasks` and `preconditions`.
`repair/__init__.py` defines the words."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import cached_property
from itertools import takewhile

from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.remote.route import SshRoute
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.repair.gate.checklist import Checklist
from hadoctor.repair.gate.cib_effects import Cleanup, cleanups_of, unsimulated_commands
from hadoctor.repair.gate.commits import (
    commit_preconditions,
    modes_lost_with_connections,
    modes_lost_with_restarts,
)
from hadoctor.repair.gate.end_of_maintenance import EndOfMaintenance, released_places
from hadoctor.repair.gate.new_probes import effects_of_monitors, effects_of_probes
from hadoctor.repair.gate.objections import (
    state_objections,
    unmet_conditions,
)
from hadoctor.repair.gate.prediction import (
    Concern,
    NotPredicted,
    Prediction,
    Risk,
    Unchecked,
    not_predicted,
)
from hadoctor.repair.gate.quorum_model import QuorumModel
from hadoctor.repair.gate.second_copies import copies_after_edit
from hadoctor.repair.gate.simulation import Simulation, starts_pacemaker
from hadoctor.repair.observe.down_services import down_services
from hadoctor.repair.observe.health import (
    LossKind,
    ResourceHealth,
    describe_losses,
    partition_health,
)
from hadoctor.repair.observe.interruptions import Instance
from hadoctor.repair.observe.live_cib import LiveCib
from hadoctor.repair.observe.run_record import RolloutRun, RunState
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, poll
from hadoctor.repair.plan.cib_aside import sets_cib_aside
from hadoctor.repair.plan.planners.firewall import BLOCKED_LINK_CODES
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
from hadoctor.repair.work.step import (
    Argv,
    ClusterEvent,
    CuredSymptom,
    Events,
    Harm,
    Repair,
    Run,
    Step,
    commit_of,
)
from hadoctor.repair.work.step_events import step_events, undo_events, work_events
from hadoctor.repair.work.tasks import Task, tasks_of
from hadoctor.scheduler.objection import Objection
from hadoctor.scheduler.objection import Risk as StopRisk
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.thing import ThingKind, port

SCHEDULER_TIMEOUT = 60.0
COMMIT_TIMEOUT = 240.0
"""A commit may start or move every resource, and has up to two stages."""
NOTHING_MOVES = "no resource moves or stops"
_QNETD = port("tcp", 5403, out=True)
_ALL_BUT_MOVES = frozenset(LossKind) - {LossKind.MOVE}
_HARM_TO_CLIENTS = (StopRisk.OUTAGE, StopRisk.TAKEOVER)
_MEMBER_LOSS = frozenset({LossKind.MEMBER})
_REFUSED_AFTER_REPAIR = frozenset({LossKind.MEMBER, LossKind.FENCING, LossKind.TICKET})
"""The other losses of a repair, such as a service that an edit stops, are left to the user's consent."""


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
    return any(symptom.code in BLOCKED_LINK_CODES for symptom in cures)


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
        self._access = access
        self._names = tuple(names)
        self._status = status
        self._diagnosis = diagnosis

    @cached_property
    def status(self) -> ClusterStatus:
        return self._status or poll(self._access, self._names)

    @cached_property
    def _already_down(self) -> frozenset[str]:
        return down_services(self._diagnosis) if self._diagnosis else self._down_when_planned

    def reports_fencing_off(self) -> bool:
        """Returns whether fencing is off, and the user's settings do not accept that."""
        findings = self._diagnosis.report.findings if self._diagnosis else ()
        counted = {finding.code for finding in findings if finding.severity > Severity.INFO}
        return not counted.isdisjoint(("FEN001", "FEN027"))

    def rollout(self, rollout: Rollout) -> Prediction:
        """Judges a change of several nodes."""
        rollout = narrow_rollout(rollout, self.status.nodes)
        if reasons := self._why_not_applicable(rollout):
            return Prediction(objections=tuple(reasons), applies=False)
        return self.whole_run(tasks_of(rollout))

    def _why_not_applicable(self, rollout: Rollout) -> list[str]:
        if forbidden := list(violations(rollout)):
            return forbidden
        status = self.status
        if unreached := [name for name in rollout.nodes if name not in status.nodes]:
            return [status.lost.get(name, f"{name} cannot be reached") for name in unreached]
        # Its first actions say which state of the cluster it was planned for.
        checks = takewhile(lambda action: isinstance(action, (Require, Expect)), rollout.actions)
        return list(unmet_conditions(checks, tasks_of(rollout), self._access, status))

    def predict_printed(self, rollout: Rollout) -> Prediction:
        """Judges a rollout that a human will carry out. That person also checks its requirements."""
        if unread := sorted(set(rollout.nodes) - self.status.nodes.keys()):
            return not_predicted(f"{listed(unread)} cannot be asked")
        prediction = self.tasks(tasks_of(rollout))
        certain = prediction.unsafe_stops
        certain += tuple(condition.why for condition in prediction.unmet)
        certain += tuple(_loss_objections(prediction, _ALL_BUT_MOVES))
        # The others may only come from the assumption that all members are like this node.
        doubts = tuple(NotPredicted(why) for why in prediction.objections if why not in certain)
        return prediction._replace(objections=certain).plus(Prediction(not_predicted=doubts))

    def procedure(self, node: str, procedure: Procedure) -> Prediction:
        """Judges the events that a person on `node` would cause with these instructions, as far as the nodes
        that can be asked show it. The instructions name the other conditions."""
        if not (procedure.actions or opens_firewall_links(procedure.cures)):
            return Prediction()
        checklist = self._checklist()
        model = self._model()
        if opens_firewall_links(procedure.cures):
            checklist.action(Start((node,), ()), model)
        predicted = {action for run in procedure.rollouts for action in flatten(run.actions)}
        for action in flatten(procedure.actions):
            # A person may be told to type a command whose events hadoctor does not know.
            events = step_events(action) or ()
            if ClusterEvent.JOIN in events:
                checklist.action(_as_start_on(node, action), model, only=(ClusterEvent.JOIN,))
            is_readable = all(name in self.status.nodes for name in nodes_of(action))
            if action in predicted or not is_readable:
                continue
            other_events = tuple(event for event in events if event is not ClusterEvent.JOIN)
            if isinstance(action, Start) and not action.nodes:
                checklist.printed(_as_start_on(node, action), model, other_events)
            else:
                checklist.printed(action, model, other_events)
        return checklist.added_to(Prediction())

    def preconditions(self, action: Action, only: Events | None = None) -> Prediction:
        """Checks the events of an action, or `only` some of them, without a simulation."""
        checklist = self._checklist()
        checklist.action(action, self._model(), only=only)
        return checklist.added_to(Prediction())

    def preconditions_of_steps(self, node: str, steps: tuple[Step, ...]) -> Prediction:
        """Checks the events of steps without a simulation, which a drill has made by itself."""
        checklist = self._checklist()
        checklist.steps(node, steps, self._model())
        return checklist.added_to(Prediction())

    def whole_run(self, tasks: tuple[Task, ...], undoing: str = "") -> Prediction:
        """Judges a whole rollout, or the undo of the run with this ID: nothing may be lost at its end."""
        prediction = self.tasks(tasks, undoing)
        prediction = self._with_risks_to_down_services(prediction, _lasting_outages(prediction))
        refused_losses = _ALL_BUT_MOVES
        if undoing:
            # An undo brings the fault back, which may be a broken link.
            refused_losses -= {LossKind.LINK}
        prediction = prediction.with_objections(state_objections(tasks, self._access, self.status))
        prediction = prediction.with_objections(_loss_objections(prediction, refused_losses))
        if self.status.running(PACEMAKER):
            return _saying_if_nothing_moves(prediction)
        return prediction

    def tasks(self, tasks: Iterable[Task], undoing: str = "") -> Prediction:
        """Judges the next steps of a rollout. Of the losses that remain after them, only that of a member
        raises an objection: a lost link or replica may come back in a later step."""
        prediction = self._simulate(
            lambda simulation: simulation.tasks(tasks), _MEMBER_LOSS, undoing
        )
        if undoing:
            # A node that was alone before a repair is alone again after its undo.
            return prediction
        isolated = sorted(prediction.isolated_nodes)
        return prediction.with_objections(self._why_isolated(name) for name in isolated)

    def _why_isolated(self, name: str) -> str:
        for other in self.status.running(COROSYNC):
            if other == name:
                continue
            for answer in (self.status.nodes[other].quorum, running_map(self._access.world(other))):
                if isinstance(answer, Unknown):
                    return f"cannot check whether {name} would join {other}: {answer.why}"
        return f"{name} would not join the other nodes"

    def stop_of_corosync(self, nodes: Collection[str]) -> Iterator[str]:
        return self._model().stop(nodes, [COROSYNC])

    def predict_remainder(self, run: RolloutRun) -> Prediction:
        """Predicts the rest of an interrupted run. Losses raise no objection: the run must be completed."""

        def follow(simulation: Simulation) -> None:
            simulation.is_recovery = True
            simulation.end_maintenance()
            simulation.tasks(run.remaining)

        undoing = run.identity if run.state is RunState.UNDOING else ""
        return self._simulate(follow, refused_losses=(), undoing=undoing)

    def end_of_maintenance(self) -> Prediction:
        checklist = self._checklist()

        def follow(simulation: Simulation) -> None:
            simulation.end_maintenance()
            checklist.action(InMaintenance(()), simulation.membership)

        return self._simulate(follow, refused_losses=(), checklist=checklist)

    def repair(self, node: str, repair: Repair) -> Prediction:
        """Judges a change of one node."""
        assert commit_of(repair) is None, "a commit is judged by `commit`"
        if unknown := unsimulated_commands(repair.steps):
            checklist = self._checklist()
            checklist.unknown(unknown[0])
            return checklist.added_to(Prediction())
        events = work_events(repair)
        if not events:
            # Nothing that it does reaches the cluster, as with the mode of a file.
            return Prediction()
        checklist = self._checklist()
        checklist.steps(node, repair.steps, self._model())
        if node not in self.status.nodes:
            # The checklist has objected that the node does not answer.
            return checklist.added_to(Prediction())
        commands = [step.do for step in repair.steps if isinstance(step, Run)]
        starts_unit = any(command[:2] == ("systemctl", "start") for command in commands)
        opens_network = ClusterEvent.JOIN in events and not starts_unit

        def follow(simulation: Simulation) -> None:
            for command in commands:
                simulation.command(node, command)
            if opens_network:
                simulation.join_all()
            if events == {ClusterEvent.CIB_CHANGE}:
                checklist.add(copies_after_edit(self._access, self.status, simulation.starts))
            if ClusterEvent.END_OF_MAINTENANCE in events:
                checklist.add(self._changes_by_hand(simulation))
            if cleanups := cleanups_of(repair):
                # If the start fails again, it is tried on any other node.
                checklist.add(copies_after_edit(self._access, self.status, None))
                checklist.add(self._effects_of_probes(cleanups, simulation.starts or ()))

        refused_losses = _REFUSED_AFTER_REPAIR
        if sets_cib_aside(repair):
            # It stops Pacemaker on purpose, and a later job starts it again.
            refused_losses = frozenset()
        is_start = any(starts_pacemaker(command) for command in commands)
        prediction = self._simulate(follow, refused_losses, says_if_nothing_moves=is_start)
        return checklist.added_to(prediction)

    def commit(self, repair: Repair, live: LiveCib) -> Prediction:
        """Judges the commit of a repair that was planned on the `live` CIB. Unlike another repair, it may
        give up fencing on purpose, so that is a risk and no objection."""
        commit = commit_of(repair)
        assert commit is not None
        checklist = self._checklist()
        checklist.steps(live.node, repair.steps, self._model())
        checklist.add(commit_preconditions(commit, live, self.status))

        def follow(simulation: Simulation) -> None:
            simulation.commit(commit, live)
            checklist.add(copies_after_edit(self._access, self.status, simulation.starts))
            checklist.add(self._seen_changes_by_hand(simulation, live.cluster))
            checklist.add(modes_lost_with_connections(live, simulation.result().affected))

        # Only an agent can put the secrets back for the scheduler, so this node needs one too.
        scheduler = Scheduler(COMMIT_TIMEOUT, self._access.routes.get(live.node) or SshRoute())
        refused = _REFUSED_AFTER_REPAIR - {LossKind.FENCING}
        prediction = self._simulate(
            follow, refused, says_if_nothing_moves=True, scheduler=scheduler
        )
        return checklist.added_to(prediction)

    def modes_lost_with(self, rollout: Rollout) -> Prediction:
        """Objects to a rollout whose restarts would end a standby or maintenance that somebody has set."""
        checklist, answer = self._checklist(), self.status.pacemaker()
        cib = live_cib(self._access.world(answer[0])) if answer else None
        if cib is not None:
            checklist.add(modes_lost_with_restarts(rollout.actions, self.status, cib))
        return checklist.added_to(Prediction())

    def _changes_by_hand(self, simulation: Simulation) -> Iterator[Concern]:
        """Yields what speaks against an end of maintenance. The precondition objects to an unread CIB."""
        access, status = self._access, self.status
        answer = status.pacemaker()
        state = partition_health(access, answer[0], answer[1].cluster) if answer else None
        if not isinstance(state, ResourceHealth):
            return
        yield from effects_of_monitors(access, status, state)
        after = simulation.cluster or ClusterState("")
        search = EndOfMaintenance(access, status, state, after, simulation.starts or ())
        yield from search.concerns()

    def _seen_changes_by_hand(
        self, simulation: Simulation, before: ClusterState
    ) -> Iterator[Concern]:
        """Yields what speaks against a commit that ends maintenance, as an undo may. Such an undo already
        asks a person, so what could not be checked is left out."""
        after = simulation.cluster or before
        remaining = {item.id for item in by_resource(after) if not item.first.orphaned}
        if any(id_ in remaining for id_, _ in released_places(before, after)):
            concerns = self._changes_by_hand(simulation)
            yield from (item for item in concerns if not isinstance(item, Unchecked))

    def _effects_of_probes(
        self, cleanups: Sequence[Cleanup], starts: Collection[Instance]
    ) -> Iterable[Unchecked]:
        answer = self.status.pacemaker()
        snapshots = self._diagnosis.snapshots if self._diagnosis else None
        return effects_of_probes(cleanups, answer[1].cluster, starts, snapshots) if answer else ()

    def members_before(self, node: str, repair: Repair) -> int:
        """Returns `Repair.members_before`: closing a firewall again could get a node fenced."""
        if node not in self.status.running(COROSYNC) or not opens_firewall_links(repair.cures):
            return 0
        return len(self.status.nodes[node].members) or 1

    def undo(
        self, node: str, cures: Collection[CuredSymptom], commands: Collection[Argv]
    ) -> Prediction:
        """Judges the undo of a repair, which brings its findings back."""
        if node not in self.status.nodes:
            return Prediction(objections=(self.status.lost.get(node, f"{node} does not answer"),))
        closes_firewall = opens_firewall_links(cures)

        def follow(simulation: Simulation) -> None:
            if closes_firewall:
                simulation.membership.cut_links(node, _blocked_links(cures))
            if any(_QNETD in symptom.about for symptom in cures):
                simulation.membership.lose_device(node)
            for command in commands:
                simulation.undo_command(node, command)

        checklist = self._checklist_for_undo(node, commands)
        prediction = self._simulate(follow, _MEMBER_LOSS)
        if closes_firewall and prediction.objections:
            why = f"it would cut {node} off from the other nodes"
            if self._has_fencing():
                why += ", and a node would be fenced"
            return prediction._replace(objections=(f"{why}; stop the cluster there first",))
        return checklist.added_to(prediction)

    def _checklist_for_undo(self, node: str, commands: Collection[Argv]) -> Checklist:
        checklist = self._checklist()
        steps = []
        for command in filter(None, commands):
            events = undo_events(command)
            if events is None:
                checklist.unknown(command)
            else:
                steps.append(Run(command, events))
        checklist.steps(node, tuple(steps), self._model())
        return checklist

    def _checklist(self) -> Checklist:
        firewalled: set[str] = set()
        if self._diagnosis:
            for finding in self._diagnosis.report.findings:
                if finding.code == "FW001" and finding.severity is Severity.ERROR:
                    firewalled.update(finding.on)
        return Checklist(self._access, self.status, frozenset(firewalled))

    def _model(self) -> QuorumModel:
        """Returns the present members and votes, as a model that steps can change."""
        return QuorumModel(self._access, self.status)

    def _has_fencing(self) -> bool:
        answer = self.status.pacemaker()
        return answer is not None and answer[1].cluster.fencing_enabled

    def _scheduler(self) -> Scheduler:
        """Returns the scheduler of a node, as a workstation may have none."""
        answer = self.status.pacemaker()
        node = answer[0] if answer else min(self.status.nodes, default="")
        return Scheduler(SCHEDULER_TIMEOUT, self._access.routes.get(node))

    def _with_handovers(self, prediction: Prediction, harm: Collection[Objection]) -> Prediction:
        """Refuses a stop or standby whose services the other nodes could not take over."""
        to_clients = [objection for objection in harm if objection.risk in _HARM_TO_CLIENTS]
        prediction = self._with_risks_to_down_services(prediction, to_clients)
        only_risks = [item for item in to_clients if item.subject in prediction.already_down]
        texts = tuple(objection.text for objection in harm if objection not in only_risks)
        return Prediction(objections=texts, unsafe_stops=texts).plus(prediction)

    def _with_risks_to_down_services(
        self, prediction: Prediction, harm: Iterable[Objection]
    ) -> Prediction:
        """Leaves it to a person to weigh the harm to services that are already down."""
        risks = []
        for objection in harm:
            if objection.subject in self._already_down:
                text = f"{objection.subject} is already down, and may stay so: {objection.text}"
                risks.append(
                    Risk(
                        text,
                        is_failover=True,
                        needs_person=True,
                        harm=Harm.OUTAGE,
                        subjects=(objection.subject,),
                    )
                )
        if not risks:
            return prediction
        return prediction.with_risks(risks)._replace(already_down=self._already_down)

    def _simulate(
        self,
        follow: Callable[[Simulation], None],
        refused_losses: Collection[LossKind],
        undoing: str = "",
        *,
        says_if_nothing_moves: bool = False,
        checklist: Checklist | None = None,
        scheduler: Scheduler | None = None,
    ) -> Prediction:
        """Lets `follow` take its steps in a simulation, and returns what that predicts. A loss of one of
        the refused kinds is an objection if it remains at the end."""
        checklist = checklist or self._checklist()
        try:
            with scheduler or self._scheduler() as running:
                simulation = Simulation(
                    self._access, self.status, running, undoing, self._diagnosis, checklist.action
                )
                follow(simulation)
                prediction = self._with_handovers(simulation.result(), simulation.handover_harm)
                if says_if_nothing_moves and simulation.has_asked_scheduler:
                    prediction = _saying_if_nothing_moves(prediction)
        except (SchedulerError, SyntaxError) as error:  # Invalid XML raises a SyntaxError.
            prediction = Prediction(objections=(f"cannot ask the scheduler: {error}",))
        prediction = checklist.added_to(prediction)
        return prediction.with_objections(_loss_objections(prediction, refused_losses))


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


def _as_start_on(node: str, action: Action) -> Start:
    """Returns the start on this node of the units that an action starts, which may be none."""
    if isinstance(action, (Start, WhileStopped)):
        return Start((node,), action.units)
    return Start((node,), ())


def _blocked_links(cures: Iterable[CuredSymptom]) -> set[int]:
    """Returns the links that a firewall has blocked. As in a finding, naming none means all."""
    links: set[int] = set()
    for symptom in cures:
        if symptom.code not in BLOCKED_LINK_CODES:
            continue
        named = {int(thing.name) for thing in symptom.about if thing.kind is ThingKind.LINK}
        if not named:
            return set()
        links |= named
    return links


def _saying_if_nothing_moves(prediction: Prediction) -> Prediction:
    if prediction.lines or prediction.not_predicted:
        return prediction
    return prediction._replace(lines=(NOTHING_MOVES,))


def _lasting_outages(prediction: Prediction) -> Iterator[Objection]:
    for loss in prediction.lasting_losses:
        if loss.kind is LossKind.OUTAGE:
            yield Objection(StopRisk.OUTAGE, loss.subject, "it would run on no node afterwards")


def _loss_objections(prediction: Prediction, refused: Collection[LossKind]) -> Iterator[str]:
    """Yields an objection if a loss of a `refused` kind remains at the end of the change."""
    losses = []
    for loss in prediction.lasting_losses:
        stays_down = loss.kind is LossKind.OUTAGE and loss.subject in prediction.already_down
        if loss.kind in refused and not stays_down:
            losses.append(loss)
    if texts := describe_losses(losses):
        yield f"the cluster would be worse afterwards, with this result: {'; '.join(texts)}"
