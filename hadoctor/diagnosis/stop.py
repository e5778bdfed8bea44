"""Answers whether nodes may be stopped now.

The scheduler says where each resource would go. The facts and findings of those nodes say whether it can run
there. A live cluster only gets a yes if they were examined."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from enum import IntEnum
from typing import NamedTuple, TypeVar

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.defect import DifferingSettings, ShortStopTimeout
from hadoctor.diagnosis.reboot import ExaminedNode, Reboot, conditions_of, predict_reboot
from hadoctor.facts import Facts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.facts.node.applications import Drbd, Need, NeedKind, Readiness, start_obstacles
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import SbdDisks
from hadoctor.facts.node.firewall import Firewall, RunningServices
from hadoctor.facts.node.replication import (
    POSTGRESQL_KINDS,
    ReplicaReports,
    Replications,
    why_not_rejoining,
)
from hadoctor.facts.node.running import QuorumState
from hadoctor.facts.node.services import Services, Stack, unit_of
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.agent_info import setting_text
from hadoctor.model.pacemaker.fencing import FencingPredictor
from hadoctor.model.pacemaker.values import boolean
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.moves import ActiveNodes, Move
from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.scheduler.plan.stop import predict_handover, quorum_after_stop, with_stopped_offline
from hadoctor.scheduler.preview import Situation
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.verdict.survive import RemainingQuorum, quorum_assumption
from hadoctor.thing import ThingKind

T = TypeVar("T")
WAIT_SECONDS = 600
"""The limit of the waits among the printed commands."""
_STACK_FAILS = (
    Condition.COROSYNC_HANGS
    | Condition.PACEMAKER_FAILING
    | Condition.PACEMAKER_HANGS
    | Condition.RING_UNSTABLE
)


class StopAnswer(IntEnum):
    YES = 0
    MOVES = 1
    """Yes, but resources move or restart, with a short outage."""
    UNKNOWN = 2
    UNSAFE = 3


class ResourceChange(NamedTuple):
    """What a stop does to a primitive or bundle."""

    resource: str
    action: str
    """move, promote, restart, down, unmanaged, or continue for a clone that only loses an instance."""
    nodes: tuple[str, ...] = ()
    """The nodes that take over, or on which it goes on running."""
    obstacles: tuple[str, ...] = ()
    """Why it would not work there."""
    unknown: tuple[str, ...] = ()
    """Why that cannot be told."""
    unchecked: tuple[str, ...] = ()
    """The parts of the check that are impossible before the move."""
    replica_current: bool | None = None
    doubts: tuple[str, ...] = ()
    """Signs that the move may fail."""

    @property
    def can_take_over(self) -> bool | None:
        if self.obstacles or not self.nodes:
            return False
        return None if self.unknown or self.doubts else True


class StopCommand(NamedTuple):
    command: str
    node: str = ""
    """The node on which to type it; empty for any member."""


class StopPlan(NamedTuple):
    """The answer to whether nodes may be stopped, with its reasons."""

    nodes: tuple[str, ...]
    live: bool
    objections: tuple[str, ...] = ()
    unknown: tuple[str, ...] = ()
    """What would have to be known for a yes."""
    quorum: RemainingQuorum | None = None
    can_fence: bool | None = None
    fencing: str = ""
    changes: tuple[ResourceChange, ...] = ()
    reboots: tuple[Reboot, ...] = ()
    moves_back: tuple[Move, ...] = ()
    notes: tuple[str, ...] = ()
    unchecked: tuple[str, ...] = ()
    assumed: tuple[str, ...] = ()
    stop_commands: tuple[StopCommand, ...] = ()
    return_commands: tuple[StopCommand, ...] = ()
    next_command: str = ""
    """The command that helps if the answer is not yes."""

    @property
    def answer(self) -> StopAnswer:
        if self.objections or self.unknown:
            return StopAnswer.UNSAFE if self.objections else StopAnswer.UNKNOWN
        moves = any(change.action != "continue" for change in self.changes)
        return StopAnswer.MOVES if moves else StopAnswer.YES

    @property
    def outcome(self) -> PlanOutcome:
        known = {StopAnswer.YES: PlanOutcome.HARMLESS, StopAnswer.UNKNOWN: PlanOutcome.INCOMPLETE}
        return known.get(self.answer, PlanOutcome.DISRUPTIVE)


class ExaminedCluster(NamedTuple):
    """All that is known about a cluster."""

    situation: Situation
    state: ClusterState
    facts: Facts
    """The facts of the node or file that `situation` comes from."""
    nodes: Mapping[str, ExaminedNode]
    """The examined nodes, by Pacemaker's names."""
    shell: Shell
    live: bool
    source: tuple[str, ...]
    """The options with which hadoctor reaches all nodes."""


def plan_stop(scheduler: Scheduler, cluster: ExaminedCluster, nodes: Sequence[str]) -> StopPlan:
    """Returns whether these members may be stopped together. Raises SchedulerError without a prediction."""
    wait = sh("hadoctor diagnose {} --wait {}", cluster.source, WAIT_SECONDS)
    plan = StopPlan(tuple(nodes), cluster.live, next_command=wait if cluster.live else "")
    state = with_stopped_offline(cluster.state, cluster.situation.cib)
    cluster = cluster._replace(state=state)
    if unclean := [node.name for node in state.nodes if node.unclean]:
        why = f"{listed(unclean)} is unclean: nothing is recovered until it has been fenced"
        return plan._replace(objections=(why,))
    if reasons := tuple(_why_unpredictable(cluster)):
        return plan._replace(unknown=reasons)
    judge = _StopJudge(scheduler, cluster, tuple(nodes))
    plan = judge.plan()
    if plan.answer > StopAnswer.MOVES:
        diagnose = sh("hadoctor diagnose {}", cluster.source)
        return plan._replace(next_command=diagnose if cluster.live else "")
    before, after = _commands(plan, cluster, judge.staying[0])
    return plan._replace(stop_commands=tuple(before), return_commands=(*after, StopCommand(wait)))


def _why_unpredictable(cluster: ExaminedCluster) -> Iterator[str]:
    """Yields why the status is no basis for a prediction."""
    state = cluster.state
    joining = [node.name for node in state.nodes if node.pending or (node.online and node.leaving)]
    views = (state, *(node.fact(ClusterState) for node in cluster.nodes.values()))
    if state.starting or not state.dc:
        yield "Pacemaker has not elected a designated controller (DC) yet"
    elif joining:
        yield f"{listed(joining)} is joining or leaving the cluster"
    elif any(view.at_work or view.changed or view.pending for view in views if view):
        yield "the cluster is still starting or stopping resources"
    elif not state.quorate and state.no_quorum_policy != "ignore":
        yield "the cluster has no quorum, so what runs on the missing nodes is unknown"
    for name, node in cluster.nodes.items():
        if node.fact(ClusterState) and name not in state.online_names and not joining:
            yield f"Pacemaker runs on {name}, but not together with the other nodes"


def _commands(
    plan: StopPlan, cluster: ExaminedCluster, peer: str
) -> tuple[list[StopCommand], list[StopCommand]]:
    """Returns the commands that stop the nodes, and those that bring them back. `peer` stays online."""
    shell, state = cluster.shell, cluster.state
    online = [node for node in state.nodes if node.name in plan.nodes and node.online]
    # A standby can be ended at once if a move fails. One that somebody else has set stays.
    emptied = [node.name for node in online if plan.answer is StopAnswer.MOVES and not node.standby]
    # The idlest node comes first, so that no resource moves twice.
    emptied.sort(key=lambda name: sum(name in resource.nodes for resource in state.resources))
    before = [StopCommand(shell.standby(name)) for name in emptied]
    if emptied:
        before.append(StopCommand(sh("crm_resource --wait --timeout={}", f"{WAIT_SECONDS}s")))
    before += (StopCommand(shell.stop_here, name) for name in plan.nodes)
    after = [StopCommand(shell.start_here, name) for name in plan.nodes]
    # On a node that has only just started, `crm node online` reports success but has no effect.
    return before, [*after, *(StopCommand(shell.online(name), peer) for name in emptied)]


class _StopJudge:
    """Compares the scheduler's prediction for one stop with what the nodes have."""

    def __init__(
        self, scheduler: Scheduler, cluster: ExaminedCluster, leaving: tuple[str, ...]
    ) -> None:
        self.cluster, self.leaving, self.state = cluster, leaving, cluster.state
        self.pacemaker = cluster.situation.pacemaker
        self.members = [node for node in self.state.nodes if node.type == "member"]
        self.online = [node.name for node in self.members if node.online]
        self.staying = [name for name in self.online if name not in leaving]
        self.quorum = quorum_after_stop(cluster.facts, self.state, leaving)
        self.keeps_running = self.quorum.quorate or self._property("no-quorum-policy") == "ignore"
        self.handover = predict_handover(
            scheduler, cluster.situation, self.state, leaving, quorate=self.keeps_running
        )
        replications = cluster.facts.get(Replications)
        self.replications = replications.by_id if isinstance(replications, Replications) else {}
        votes = cluster.facts.get(QuorumState)
        self.votes = votes if isinstance(votes, QuorumState) else None

    def plan(self) -> StopPlan:
        changes = tuple(
            map(self._check_writes, filter(None, map(self._change, self.handover.before)))
        )
        reboots = tuple(map(self._reboot, self.leaving))
        fencing_lost = [*self._fencing_lost()]
        elections = [*self._elections()]
        objections = (
            *self._cluster_objections(),
            *fencing_lost,
            *(() if elections else self._outages()),
            *self._unmoved(changes),
            *(obstacle for change in changes for obstacle in change.obstacles),
            *(why for name in self.online for why in self._node_objections(name)),
            *(danger for reboot in reboots for danger in reboot.dangers),
        )
        unseen = [why for change in changes for why in change.unknown]
        unchecked = [why for change in changes for why in change.unchecked]
        if names := self.handover.unpredicted_attributes:
            unchecked.append(
                f"whether the moves change the node attribute {quoted(names)}, which a rule reads"
            )
        doubts = [why for change in changes for why in change.doubts]
        stopping = {change.resource for change in changes}
        for reported, timeout in self._findings_with(ShortStopTimeout):
            if stopping.isdisjoint(timeout.resources):
                continue
            if timeout.is_cut_down:
                doubts.append(f"a stop may time out: {_unless_intended(reported)}")
            else:
                unchecked.append(f"whether all stops finish in time: {reported.finding.message}")
        if self.cluster.live and self.votes is None:
            unseen.append("corosync could not be asked for the votes")
        # Files cannot show what a node has, so the answer for them rests on assumptions, and says so.
        unknown = [*elections, *doubts, *unseen * self.cluster.live]
        return StopPlan(
            self.leaving,
            self.cluster.live,
            tuple(dict.fromkeys(objections)),
            tuple(dict.fromkeys(unknown)),
            self.quorum,
            *self._fencing(fencing_lost),
            changes,
            reboots,
            self.handover.moves_back,
            tuple(dict.fromkeys(self._notes(changes))),
            tuple(why for why in dict.fromkeys((*unseen, *unchecked)) if why not in unknown),
            tuple(self._assumptions()),
        )

    def _property(self, name: str) -> str:
        return setting_text(self.pacemaker.property(name))

    def _node(self, name: str) -> ExaminedNode:
        return self.cluster.nodes.get(name) or ExaminedNode(name, Facts({}))

    def _cluster_objections(self) -> Iterator[str]:
        if not self.staying:
            yield "no other node is online"
        elif not self.keeps_running:
            yield f"{listed(self.staying)} would lose quorum ({self.quorum.votes})"
        for name in sorted(self.handover.fenced):
            yield f"the cluster would fence {name}"
        if not self.handover.settles:
            yield "the scheduler finds no way to finish the moves"

    def _node_objections(self, name: str) -> Iterator[str]:
        """Yields what would make a node hang, reset itself or get fenced."""
        node = self._node(name)
        for reported in node.findings:
            if reported.severity is Severity.ERROR and conditions_of(reported) & _STACK_FAILS:
                yield node.quote(reported)
        if name in self.leaving:
            yield from self._stop_failures(node)
            return
        stack, disks, drbd = node.fact(Stack), node.fact(SbdDisks), node.fact(Drbd)
        uses_sbd = stack.sbd if stack else boolean(self._property("have-watchdog"))
        has_disk = disks.has_usable_majority if disks else self._has_sbd_device()
        # With two_node, sbd does not trust quorum, and needs its disks once the other node is gone.
        if uses_sbd and not has_disk and self.votes and "2Node" in self.votes.flags:
            yield f"the watchdog would reset {name} once it is alone: its SBD has no usable disk"
        for resource in drbd.resources if drbd else ():
            peers = (peer for peer in resource.peers if peer.name in self.staying)
            copies = (resource.disks, *(peer.disks for peer in peers))
            if resource.role == "Primary" and not any({*disks} == {"UpToDate"} for disks in copies):
                yield f"DRBD resource '{resource.name}' would have no up-to-date disk left"

    def _has_sbd_device(self) -> bool:
        return any(device.is_sbd for device in FencingPredictor(self.pacemaker, ()).devices)

    def _stop_failures(self, node: ExaminedNode) -> Iterator[str]:
        active = [resource for resource in self.state.resources if node.name in resource.nodes]
        readiness, dlm = node.fact(Readiness), unit_of(node.facts.get(Services), "dlm")
        for id_, needs in readiness.needs.items() if readiness else ():
            if node.name in self.handover.before.get(id_, ActiveNodes()).nodes:
                for need in needs:
                    # systemd can stop a unit that it cannot start, but an OCF agent is needed for both.
                    if need.kind is NeedKind.AGENT and need.problem and need.name.startswith("/"):
                        yield f"the stop of '{id_}' would fail on {node.name}: {need.description}"
        is_managed = any(resource.agent.endswith(("controld", ":dlm")) for resource in active)
        if dlm and dlm.active == "active" and not is_managed:
            yield f"DLM runs on {node.name} outside Pacemaker: stop it first, or the node is fenced"

    # Resources

    def _change(self, id_: str) -> ResourceChange | None:
        handover = self.handover
        old, new = handover.before[id_], handover.after.get(id_, ActiveNodes())
        if self.pacemaker.resources[id_].is_fencing or not old.nodes:
            return None
        if id_ in handover.unmoved or id_ in handover.stopped:
            change = ResourceChange(id_, "unmanaged" if id_ in handover.unmoved else "down")
            is_stale = handover.stopped.get(id_) and any(self._stale_replicas(id_))
            return change._replace(replica_current=False) if is_stale else change
        if old.promoted and (promoted := _added(old.promoted, new.promoted)):
            return self._check_replicas(self._check_nodes(ResourceChange(id_, "promote", promoted)))
        if gained := _added(old.nodes, new.nodes):
            if boolean(self._property("shutdown-lock")):
                return ResourceChange(id_, "down")
            return self._check_nodes(ResourceChange(id_, "move", gained))
        if id_ in handover.restarted:
            return self._check_nodes(ResourceChange(id_, "restart", new.nodes))
        if not _added(new.nodes, old.nodes):
            return None
        # A clone goes on if one of its remaining instances works.
        faults = [[*self._faults(id_, name)] for name in new.nodes]
        change = ResourceChange(id_, "continue", new.nodes, tuple(faults[0] * all(faults)))
        # Its clients follow the addresses that move, and then reach another instance.
        reached = [name for name in new.nodes if self._gains_resources(name) and not new.promoted]
        compared = (*_added(new.nodes, old.nodes), *reached)
        return change._replace(doubts=tuple(self._differences(id_, *compared) if reached else ()))

    def _gains_resources(self, name: str) -> bool:
        return any(
            name in _added(self.handover.before.get(id_, ActiveNodes()).nodes, place.nodes)
            for id_, place in self.handover.after.items()
            if not self.pacemaker.resources[id_].is_fencing
        )

    def _check_nodes(self, change: ResourceChange) -> ResourceChange:
        """Returns a change with what keeps its nodes from running the resource."""
        id_, running = change.resource, self.handover.before[change.resource].nodes
        working = self.handover.before[id_].promoted or running
        obstacles, unknown, unchecked, doubts = [], [], [], []
        for name in change.nodes:
            readiness = self._node(name).fact(Readiness)
            is_member = any(member.name == name for member in self.members)
            if not is_member or self.pacemaker.resources[id_].outermost.kind == "bundle":
                unchecked.append(f"what '{id_}' needs in its container or on the remote node")
            elif readiness is None or id_ not in readiness.needs:
                unknown.append(f"whether {name} can take over: {self._node(name).why_unexamined}")
            else:
                others = (self._node(other).fact(Readiness) for other in running if other != name)
                active = None if name in running else next(filter(None, others), None)
                if active is None and name not in running:
                    source = self._node(running[0])
                    unknown.append(f"what '{id_}' needs on {source.name}: {source.why_unexamined}")
                unchecked += self._uncompared(id_, working[0], name)
                is_started = change.action != "promote" or name not in running
                for _, _, need, _ in start_obstacles(id_, readiness, active):
                    if (
                        need.unchecked
                        and is_started
                        and _is_rejected(need, id_, active or readiness)
                    ):
                        doubts.append(f"'{id_}' may not start on {name}: {need.description}")
                    elif need.unchecked and is_started:
                        unchecked.append(f"the test of '{id_}' on {name}: {need.unchecked}")
                    elif need.problem and (is_started or need.kind is NeedKind.AGENT):
                        obstacles.append(f"{name} cannot take over '{id_}': {need.description}")
                        break
            obstacles = obstacles or [*self._faults(id_, name)]
        return change._replace(
            obstacles=tuple(obstacles),
            unknown=tuple(unknown),
            unchecked=tuple(unchecked),
            doubts=(*doubts, *self._differences(id_, *working, *change.nodes)),
        )

    def _uncompared(self, id_: str, source: str, target: str) -> Iterator[str]:
        """Yields what could not be compared between the node that serves a resource and its next one. No
        finding about that is no evidence that they agree."""
        if source == target:
            return
        for name in (target, source):
            settings = (self._node(name).fact(Readiness) or Readiness()).settings.get(id_)
            if settings and settings.unread:
                yield f"the settings of '{id_}': {settings.unread[0]} could not be read on {name}"
                break
        facts = self._node(target).facts
        for service in (self._node(source).fact(RunningServices) or RunningServices()).services:
            if service.resource == id_ and (
                why := service.why_access_unknown(facts.get(Firewall), facts.get(Interfaces))
            ):
                yield f"whether the firewall of {target} accepts the clients of '{id_}': {why}"

    def _findings_with(self, kind: type[T]) -> Iterator[tuple[Reported, T]]:
        """Yields the findings of all nodes that have this kind of data, with that data."""
        for node in self.cluster.nodes.values():
            for reported in node.findings:
                if isinstance(reported.finding.data, kind):
                    yield reported, reported.finding.data

    def _differences(self, id_: str, *names: str) -> Iterator[str]:
        """Yields how the configuration of a resource differs between these nodes."""
        for reported, difference in self._findings_with(DifferingSettings):
            if id_ in difference.resources and difference.separates(*names):
                yield _unless_intended(reported)

    def _faults(self, id_: str, name: str) -> Iterator[str]:
        """Yields the findings that keep a resource from working on a node. A finding that the stopping
        nodes have too makes nothing worse."""
        for reported in self._findings_about(id_, name):
            if isinstance(reported.finding.data, DifferingSettings):
                continue
            conditions = conditions_of(reported)
            is_down = reported.severity is Severity.ERROR and conditions & Condition.RESOURCE_DOWN
            is_shared = any(reported in self._node(other).findings for other in self.leaving)
            if conditions & Condition.STANDBY_UNREACHABLE or (is_down and not is_shared):
                yield self._node(name).quote(reported)

    def _findings_about(self, id_: str, name: str) -> Iterator[Reported]:
        """Yields the findings of a node that are about a resource, or about no particular one."""
        ids = {owner.id for owner in self.pacemaker.resources[id_].lineage}
        for reported in self._node(name).findings:
            about = reported.finding.about
            named = {thing.name for thing in about if thing.kind is ThingKind.RESOURCE}
            if not named or named & ids:
                yield reported

    def _check_replicas(self, change: ResourceChange) -> ResourceChange:
        replication = self.replications.get(change.resource)
        if stale := tuple(self._stale_replicas(change.resource, change.nodes)):
            return change._replace(obstacles=(*stale, *change.obstacles), replica_current=False)
        if replication and {*change.nodes} <= {*replication.current}:
            return change._replace(replica_current=True)
        question = f"whether the replica of '{change.resource}' on {change.nodes[0]} is current"
        if replication and replication.kind:
            return change._replace(unknown=(*change.unknown, question))
        return change._replace(unchecked=(*change.unchecked, f"{question}; its agent decides that"))

    def _check_writes(self, change: ResourceChange) -> ResourceChange:
        """Returns a change with an obstacle if its primary would have too few replicas to accept writes."""
        id_, replication = change.resource, self.replications.get(change.resource)
        place = self.handover.after.get(id_, ActiveNodes())
        if not (
            replication and replication.kind in (*POSTGRESQL_KINDS, "redis") and place.promoted
        ):
            return change
        if self._agent_switches_mode(id_):
            return change
        primary = self._node(place.promoted[0])
        reports = primary.fact(ReplicaReports)
        required = next(
            (item for item in (reports or ReplicaReports()).required if item.resource == id_), None
        )
        if required is None:
            question = f"whether writes to '{id_}' on {primary.name} need a replica"
            if reports is None:
                return change._replace(
                    unknown=(*change.unknown, f"{question}: {primary.why_unexamined}")
                )
            return change._replace(unchecked=(*change.unchecked, question))
        if required.is_met_by({*replication.current} & ({*place.nodes} - {primary.name})):
            return change
        why = f"'{id_}' on {primary.name} would accept no writes: too few replicas for {required.setting}"
        return change._replace(obstacles=(*change.obstacles, why))

    def _agent_switches_mode(self, id_: str) -> bool:
        """Returns whether the agent turns synchronous replication off when the last replica is gone."""
        return setting_text(self.pacemaker.resources[id_].param("rep_mode")) == "sync"

    def _stale_replicas(self, id_: str, nodes: Sequence[str] = ()) -> Iterator[str]:
        for name in (nodes or self.staying) if id_ in self.replications else ():
            if why := self.replications[id_].objection(name):
                yield f"the replica of '{id_}' on {name} cannot take over: {why}"

    def _elections(self) -> Iterator[str]:
        """Yields the resources whose agent may only give a replica a score once the primary is gone."""
        for id_, is_demoted in self.handover.stopped.items() if self.keeps_running else ():
            copies = self.replications[id_].replicas if id_ in self.replications else []
            fit = [copy for copy in copies if copy.node in self.staying and copy.is_current]
            if is_demoted and fit and all((copy.score or 0) <= 0 for copy in fit):
                yield f"whether '{id_}' gets a new primary: its agent decides that after the stop"

    def _outages(self) -> Iterator[str]:
        if not (self.staying and self.keeps_running):
            return
        primaries = (id_ for id_, is_demoted in self.handover.stopped.items() if is_demoted)
        yield from (why for id_ in primaries for why in self._stale_replicas(id_))
        for name, why in self.handover.down:
            yield f"'{name}' would be down: {why}"

    def _unmoved(self, changes: Sequence[ResourceChange]) -> Iterator[str]:
        if unmanaged := [change.resource for change in changes if change.action == "unmanaged"]:
            paused = [node.name for node in self.members if node.maintenance]
            paused = (
                ["the cluster"] if self.state.maintenance else sorted({*paused} & {*self.leaving})
            )
            why = f"{listed(paused)} is in maintenance" if paused else "unmanaged or blocked"
            yield f"the cluster would neither stop nor move {quoted(unmanaged)}: {why}"
        down = (change.resource for change in changes if change.action == "down")
        if locked := [id_ for id_ in down if id_ not in self.handover.stopped]:
            yield (
                f"shutdown-lock keeps {quoted(locked)} down until the node is back;"
                " put the node on standby first"
            )

    # Fencing

    def _fencing_lost(self) -> Iterator[str]:
        before, after = (
            FencingPredictor(self.pacemaker, nodes) for nodes in (self.online, self.staying)
        )
        for name in self.staying if before.on else ():
            if (why := after.why_not(name)) and not before.why_not(name):
                yield f"{name} could no longer be fenced: {why}"

    def _fencing(self, lost: Sequence[str]) -> tuple[bool | None, str]:
        """Returns whether the remaining nodes could fence, with a sentence about it."""
        if self.pacemaker.fencing is False:
            return False, "is switched off"
        if not (self.staying and self.keeps_running):
            return False, "is impossible without quorum"
        views = [node.facts for node in self.cluster.nodes.values()] or [self.cluster.facts]
        observations = (item for facts in views for item in Health.derived(facts).observations)
        broken = [
            item.text
            for item in observations
            if item.invariant is Invariant.FENCING and item.breach
        ]
        predictor = FencingPredictor(self.pacemaker, self.online)
        if not predictor.has_fencing_method:
            return False, "there is no fence device"
        broken += (
            f"{name} cannot be fenced: {why}"
            for name in self.online
            if (why := predictor.why_not(name))
        )
        if lost or broken:
            return False, (*lost, *broken)[0]
        if self.staying[1:]:
            return True, f"{listed(self.staying)} can still fence each other"
        return True, f"{self.staying[0]} can fence {listed(self.leaving)} if the stop fails"

    # The time without the nodes, and their return

    def _reboot(self, name: str) -> Reboot:
        waiting = (
            f"'{id_}' does not start there again: {why}"
            for id_, place in self.handover.before.items()
            if name in place.promoted and (why := why_not_rejoining(self.pacemaker.resources[id_]))
        )
        peers = [self._node(other) for other in self.online if other != name]
        reboot = predict_reboot(self._node(name), peers, self.pacemaker)
        # The instance of a clone starts there again, with files that it may not have read yet.
        places = self.handover.before.items()
        clones = {id_ for id_, place in places if name in place.nodes and place.nodes[1:]}
        doubts = dict.fromkeys(
            _unless_intended(reported)
            for reported, difference in self._findings_with(DifferingSettings)
            if clones & {*difference.resources} and name.lower() in difference.with_own_lines
        )
        return reboot._replace(
            obstacles=(*reboot.obstacles, *waiting), doubts=(*reboot.doubts, *doubts)
        )

    def _notes(self, changes: Sequence[ResourceChange]) -> Iterator[str]:
        for name in _added(self.online, self.leaving):
            yield f"Pacemaker is already stopped on {name}"
        if self.votes and "WaitForAll" in self.votes.flags and len(self.staying) == 1:
            yield f"do not restart {self.staying[0]} meanwhile: it would wait for all nodes"
        for node in self.members:
            if node.name in self.leaving and node.standby:
                command = self.cluster.shell.online(node.name)
                yield f"{node.name} is already on standby; to end that: {command}"
            elif node.online and (node.standby or node.maintenance):
                state = "on standby" if node.standby else "in maintenance"
                yield f"{node.name} is {state}, and takes no resources"
        for change in changes:
            replication = self.replications.get(change.resource)
            if replication and len({*replication.current} & {*self.staying}) == 1:
                yield f"'{change.resource}' has no current replica meanwhile"
            if self._agent_switches_mode(change.resource):
                yield f"writes to '{change.resource}' may wait until its agent's next monitor"

    def _assumptions(self) -> Iterator[str]:
        yield from self.cluster.situation.assumed
        conf = self.cluster.facts.get(Corosync)
        assumption = quorum_assumption(
            len(self.members), conf if isinstance(conf, Corosync) else None
        )
        if assumption and self.votes is None:
            yield assumption


def _is_rejected(need: Need, id_: str, active: Readiness) -> bool:
    """Returns whether a service's own test fails, and nothing shows that the service starts anyway."""
    tests = (other for other in active.needs.get(id_, ()) if other.kind is NeedKind.TEST)
    return bool(need.lines) and not any(test.unchecked and test.lines for test in tests)


def _unless_intended(reported: Reported) -> str:
    return (
        f"{reported.finding.message}; if that is intended, ignore {reported.code} in hadoctor.toml"
    )


def _added(old: Sequence[str], new: Sequence[str]) -> tuple[str, ...]:
    return tuple(node for node in new if node not in old)
