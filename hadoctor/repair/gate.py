"""The gate that every change passes: repairs, rollouts, undo, drills and printed procedures.

It runs for the plan, and again when the turn of a step comes. It objects if the predicted state is
worse than the present one, and if there is no prediction.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from functools import cached_property
from itertools import takewhile

from hadoctor.facts import Unknown
from hadoctor.facts.node.running import RunningMap
from hadoctor.repair import guards
from hadoctor.repair.health import LossKind, described
from hadoctor.repair.membership import Membership
from hadoctor.repair.prediction import Prediction, Simulation
from hadoctor.repair.rollout.actions import (
    COROSYNC,
    PACEMAKER,
    Execute,
    Expect,
    Require,
    Rollout,
    Task,
    forbidden,
    tasks_of,
)
from hadoctor.repair.rollout.record import Run, State
from hadoctor.repair.status import ClusterStatus, NodeAccess, poll
from hadoctor.repair.step import Argv, Repair, Symptom
from hadoctor.repair.step import Run as Command
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.thing import Kind, port

LIMIT = 60.0
"""Seconds for the scheduler."""
NOTHING_MOVES = "no resource moves or stops"
_BLOCKED_LINKS = ("FW001", "FW003", "FW004")
_QNETD = port("tcp", 5403, out=True)
_ALL_BUT_MOVES = frozenset(LossKind) - {LossKind.MOVE}
_NEVER = frozenset({LossKind.MEMBER})


def narrowed(rollout: Rollout, reached: Collection[str]) -> Rollout:
    """Returns a rollout without the nodes that it does not need: commands only need their own."""
    named: set[str] = set()
    for action in rollout.actions:
        if not isinstance(action, (Require, Expect, Execute)):
            return rollout
        named.update(action.nodes)
    return rollout._replace(nodes=tuple(n for n in rollout.nodes if n in reached or n in named))


def opens_links(cures: Iterable[Symptom]) -> bool:
    return any(symptom.code in _BLOCKED_LINKS for symptom in cures)


class Gate:
    """Judges changes by the cluster as it is at one moment. It changes nothing, and takes no lock."""

    def __init__(
        self, access: NodeAccess, names: Iterable[str], status: ClusterStatus | None = None
    ) -> None:
        self._access, self._names, self._status = access, tuple(names), status

    @cached_property
    def status(self) -> ClusterStatus:
        return self._status or poll(self._access, self._names)

    def rollout(self, rollout: Rollout) -> Prediction:
        rollout, status = narrowed(rollout, self.status.nodes), self.status
        unmet = [*forbidden(rollout)] or [
            status.lost.get(name, f"{name} cannot be reached")
            for name in rollout.nodes
            if name not in status.nodes
        ]
        tasks = tasks_of(rollout)
        conditions = takewhile(
            lambda action: isinstance(action, (Require, Expect)), rollout.actions
        )
        if unmet := unmet or [*guards.unmet(conditions, tasks, self._access, status)]:
            return Prediction(objections=tuple(unmet), applies=False)
        return self.whole(tasks)

    def printed(self, rollout: Rollout) -> Prediction:
        """Judges a rollout whose conditions a human checks."""
        if not self.status.nodes.keys() >= {*rollout.nodes}:
            return Prediction()
        prediction = self.tasks(tasks_of(rollout))
        return prediction._replace(objections=tuple(_lost(prediction, _ALL_BUT_MOVES)))

    def whole(self, tasks: tuple[Task, ...], undoing: str = "") -> Prediction:
        """Judges a whole rollout, or the undo of the run with this ID: nothing may be lost at its end."""
        prediction = self.tasks(tasks, undoing)
        refused = _ALL_BUT_MOVES - ({LossKind.LINK} if undoing else set())
        dangers = (*guards.dangers(tasks, self._access, self.status), *_lost(prediction, refused))
        return prediction._replace(
            lines=prediction.lines or (NOTHING_MOVES,) * bool(self.status.running(PACEMAKER)),
            objections=tuple(dict.fromkeys((*prediction.objections, *dangers))),
        )

    def tasks(self, tasks: Iterable[Task], undoing: str = "") -> Prediction:
        """Judges the next steps. Later ones may bring back a link or a replica, but not a member."""
        prediction = self._simulate(lambda simulation: simulation.tasks(tasks), _NEVER, undoing)
        # A node that was alone before a repair is alone again after its undo.
        alone = () if undoing else sorted(prediction.alone)
        objections = (f"{name} would not join the other nodes" for name in alone)
        return prediction._replace(objections=(*prediction.objections, *objections))

    def stop_of_corosync(self, nodes: Collection[str]) -> Iterator[str]:
        return Membership(self._access, self.status).stop(nodes, [COROSYNC])

    def rest(self, run: Run) -> Prediction:
        """Predicts the rest of an interrupted run. Its steps are only judged in their turn, as the
        cluster must not stay halfway."""

        def follow(simulation: Simulation) -> None:
            simulation.end_maintenance()
            simulation.tasks(run.remaining)

        return self._simulate(follow, (), run.identity * (run.state is State.UNDOING))

    def drill(self, uname: str) -> Prediction:
        """Judges a standby of the node with this name in Pacemaker."""
        return self._simulate(lambda simulation: simulation.standby([uname], uname), ())

    def end_of_maintenance(self) -> Prediction:
        return self._simulate(Simulation.end_maintenance, ())

    def repair(self, node: str, repair: Repair) -> Prediction:
        commands = [step.do for step in repair.steps if isinstance(step, Command)]
        if not opens_links(repair.cures) and not any(map(_changes_cib, commands)):
            return Prediction()

        def follow(simulation: Simulation) -> None:
            for command in commands:
                simulation.command(node, command)
            if opens_links(repair.cures):
                for name in self.status.running(PACEMAKER):
                    simulation.join(name)

        prediction = self._simulate(follow, {*_NEVER, LossKind.FENCING, LossKind.TICKET})
        # A cluster that is about to fence a node for its closed firewall needs this repair most.
        return prediction._replace(objections=()) if opens_links(repair.cures) else prediction

    def undo(self, node: str, cures: Collection[Symptom], commands: Collection[Argv]) -> Prediction:
        """Judges the undo of a repair, which brings its findings back."""
        blocked = [symptom.about for symptom in cures if opens_links([symptom])]
        links = [{int(t.name) for t in about if t.kind is Kind.LINK} for about in blocked]

        def follow(simulation: Simulation) -> None:
            if blocked:
                simulation.membership.cut(node, set().union(*links) if all(links) else ())
            if any(_QNETD in symptom.about for symptom in cures):
                simulation.membership.lose_device(node)
            for command in commands:
                simulation.command(node, command)

        if node not in self.status.nodes:
            return Prediction(objections=(self.status.lost.get(node, f"{node} does not answer"),))
        prediction = self._simulate(follow, _NEVER)
        if blocked and prediction.objections:
            fenced = ", and a node would be fenced" * self._fences()
            why = f"it would cut {node} off from the other nodes{fenced}; stop the cluster there first"
            return prediction._replace(objections=(why,))
        return prediction

    def _fences(self) -> bool:
        answer = self.status.pacemaker()
        return answer is not None and answer[1].cluster.fencing

    def _simulate(
        self, follow: Callable[[Simulation], None], refused: Collection[LossKind], undoing: str = ""
    ) -> Prediction:
        answer = self.status.pacemaker()
        try:
            with Scheduler(LIMIT, self._access.routes[answer[0]] if answer else None) as scheduler:
                simulation = Simulation(self._access, self.status, scheduler, undoing)
                follow(simulation)
                prediction = simulation.result()
        except (SchedulerError, SyntaxError) as error:
            return Prediction(objections=(f"cannot ask the scheduler: {error}",))
        return prediction._replace(objections=(*prediction.objections, *_lost(prediction, refused)))


def seen_from(access: NodeAccess, own: str, running: RunningMap | Unknown) -> Gate:
    """Returns a gate for printed procedures where only one node can be asked. It assumes that the
    other members are like this one."""
    node = poll(access, [own]).nodes.get(own)
    if node is None or isinstance(node.quorum, Unknown) or isinstance(running, Unknown):
        return Gate(access, [own], ClusterStatus({}, {}))
    members = {
        member.name: node._replace(quorum=node.quorum._replace(nodeid=member.nodeid))
        for member in running.nodes
        if member.nodeid in node.members
    }
    alike = NodeAccess(
        lambda _: access.world(own),
        dict.fromkeys(members, access.routes[own]),
        dict.fromkeys(members, access.targets[own]),
    )
    return Gate(alike, members, ClusterStatus(members, {}))


def _changes_cib(command: Argv) -> bool:
    return command[:2] == ("cibadmin", "--patch")


def _lost(prediction: Prediction, refused: Collection[LossKind]) -> Iterator[str]:
    if texts := described(loss for loss in prediction.lasting if loss.kind in refused):
        yield f"the cluster would be worse afterwards: {'; '.join(texts)}"
