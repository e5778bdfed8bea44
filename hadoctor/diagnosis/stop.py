"""Answers whether nodes may be stopped now.

The scheduler says where each resource would go. The facts and findings of those nodes say whether it can run
there. A live cluster only gets a yes if they were examined."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from enum import IntEnum
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.defect import DifferingSettings, ShortStopTimeout
from hadoctor.diagnosis.examined_nodes import ExaminedNode, conditions_of
from hadoctor.diagnosis.reboot import Reboot, predict_reboot
from hadoctor.diagnosis.takeover import (
    ResourceChange,
    TakeoverJudge,
    added_nodes,
    message_with_ignore_hint,
)
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.readiness import NeedKind, Readiness
from hadoctor.facts.node.replication import (
    CopyState,
    ReplicaReports,
    why_not_rejoining,
)
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.facts.node.shell import Shell
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.values import boolean
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.moves import ActiveNodes, Move
from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.scheduler.plan.stop import corosync_members, predict_handover, with_stopped_offline
from hadoctor.scheduler.remaining_quorum import RemainingQuorum, quorum_after_stop
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.situation import Situation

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
    """None if it is unknown whether the other nodes keep quorum."""
    can_fence: bool | None = None
    fencing: str = ""
    changes: tuple[ResourceChange, ...] = ()
    reboots: tuple[Reboot, ...] = ()
    moves_back: tuple[Move, ...] = ()
    restarted_on_return: tuple[str, ...] = ()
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
    source_options: tuple[str, ...]
    """The options with which hadoctor reaches all nodes."""


def plan_stop(scheduler: Scheduler, cluster: ExaminedCluster, nodes: Sequence[str]) -> StopPlan:
    """Returns whether these members may be stopped together. Raises SchedulerError without a prediction."""
    wait = sh("hadoctor diagnose {} --wait {}", cluster.source_options, WAIT_SECONDS)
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
        diagnose = sh("hadoctor diagnose {}", cluster.source_options)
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
    elif any(
        view.in_transition or view.changed_while_probing or view.pending_resources
        for view in views
        if view
    ):
        yield "the cluster is still starting or stopping resources"
    elif not state.quorate and state.no_quorum_policy != "ignore":
        yield "the cluster has no quorum, so what runs on the missing nodes is unknown"
    for name, node in cluster.nodes.items():
        # Files that do not say which host they are from have no name.
        is_outside = name != "" and name not in state.online_names
        if node.fact(ClusterState) and is_outside and not joining:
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
        in_corosync = corosync_members(cluster.situation.cib)
        self.quorum = quorum_after_stop(cluster.facts, self.state, leaving, in_corosync)
        self.ignores_quorum = self._property("no-quorum-policy") == "ignore"
        # An unknown quorum is simulated as kept: what goes wrong even then is a certain no.
        self.keeps_running = (
            self.ignores_quorum or isinstance(self.quorum, Unknown) or self.quorum.quorate
        )
        self.handover = predict_handover(
            scheduler, cluster.situation, self.state, leaving, quorate=self.keeps_running
        )
        self.takeover = TakeoverJudge(
            self.pacemaker,
            self.state,
            cluster.facts,
            cluster.nodes,
            leaving,
            self.handover.before,
            self.handover.after,
        )
        self.replications = self.takeover.replications
        votes = cluster.facts.get(QuorumState)
        self.votes = votes if isinstance(votes, QuorumState) else None

    def plan(self) -> StopPlan:
        changes = tuple(filter(None, map(self._change, self.handover.before)))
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
        unchecked += self._unasked_replicas(changes)
        if names := self.handover.unpredicted_attributes:
            unchecked.append(
                f"whether the moves change the node attribute {quoted(names)}, which a rule reads"
            )
        doubts = [why for change in changes for why in change.doubts]
        if isinstance(self.quorum, Unknown):
            question = f"whether quorum holds: {self.quorum.why}"
            matters = not self.ignores_quorum or any(self._harm_without_quorum())
            (doubts if matters else unchecked).insert(0, question)
        doubts += self.takeover.lost_servers()
        doubts += (why for name in self.leaving for why in self._busy_mounts(name))
        stopping = {change.resource for change in changes}
        for reported, timeout in self.takeover.findings_with(ShortStopTimeout):
            if stopping.isdisjoint(timeout.resources):
                continue
            if timeout.is_cut_down:
                doubts.append(f"a stop may time out: {message_with_ignore_hint(reported)}")
            else:
                unchecked.append(f"whether all stops finish in time: {reported.finding.message}")
        if self.cluster.live and self.votes is None:
            unseen.append("corosync could not be asked for the votes")
        unknown = [*elections, *doubts]
        # Files cannot show what a node has, so the answer for them rests on assumptions, and says so.
        if self.cluster.live:
            unknown += unseen
        return StopPlan(
            self.leaving,
            self.cluster.live,
            tuple(dict.fromkeys(objections)),
            tuple(dict.fromkeys(unknown)),
            None if isinstance(self.quorum, Unknown) else self.quorum,
            *self._fencing(fencing_lost),
            changes,
            reboots,
            self.handover.moves_back,
            self.handover.restarted_on_return,
            tuple(dict.fromkeys(self._notes(changes))),
            tuple(why for why in dict.fromkeys((*unseen, *unchecked)) if why not in unknown),
            tuple(self._assumptions()),
        )

    def _property(self, name: str) -> str:
        return setting_text(self.pacemaker.property(name))

    def _cluster_objections(self) -> Iterator[str]:
        if not self.staying:
            yield "no other node is online"
        elif isinstance(self.quorum, RemainingQuorum) and not self.keeps_running:
            yield f"{listed(self.staying)} would lose quorum ({self.quorum.votes})"
        elif isinstance(self.quorum, RemainingQuorum) and not self.quorum.quorate:
            yield from self._harm_without_quorum()
        for name in sorted(self.handover.fenced):
            yield f"the cluster would fence {name}"
        if not self.handover.settles:
            yield "the scheduler finds no way to finish the moves"

    def _harm_without_quorum(self) -> Iterator[str]:
        """Yields what a loss of quorum does even with no-quorum-policy=ignore."""
        if not self.state.quorate:
            return
        for name in self.staying:
            if self._has_sbd_without_disk(name):
                yield f"the watchdog would reset {name} without quorum: its SBD has no usable disk"
            if self._has_dlm_resource(name) or self._has_dlm_unit(name):
                yield f"DLM on {name} would grant no locks without quorum"

    def _node_objections(self, name: str) -> Iterator[str]:
        """Yields what would make a node hang, reset itself or get fenced."""
        node = self.takeover.node(name)
        for reported in node.findings:
            if reported.severity is Severity.ERROR and conditions_of(reported) & _STACK_FAILS:
                yield node.quote(reported)
        if name in self.leaving:
            yield from self._stop_failures(node)
            return
        # With two_node, sbd does not trust quorum, and needs its disks once the other node is gone.
        if self._has_sbd_without_disk(name) and self._is_two_node():
            yield f"the watchdog would reset {name} once it is alone: its SBD has no usable disk"
        drbd = node.fact(Drbd)
        if not drbd:
            return
        for resource in drbd.resources:
            peers = (peer for peer in resource.peers if peer.name in self.staying)
            copies = (resource.disks, *(peer.disks for peer in peers))
            if resource.role == "Primary" and not any({*disks} == {"UpToDate"} for disks in copies):
                yield f"DRBD resource '{resource.name}' would have no up-to-date disk left"

    def _is_two_node(self) -> bool:
        if self.votes:
            return "2Node" in self.votes.flags
        conf = self.cluster.facts.get(Corosync)
        return isinstance(conf, Corosync) and conf.votes.two_node_in_force

    def _has_sbd_without_disk(self, name: str) -> bool:
        node = self.takeover.node(name)
        stack, disks = node.fact(Stack), node.fact(SbdDisks)
        if not (stack.sbd if stack else boolean(self._property("have-watchdog"))):
            return False
        if disks:
            return not disks.has_usable_majority
        return not any(device.is_sbd for device in FencingPredictor(self.pacemaker, ()).devices)

    def _has_dlm_resource(self, name: str) -> bool:
        active = (resource for resource in self.state.resources if name in resource.nodes)
        return any(resource.agent.endswith(("controld", ":dlm")) for resource in active)

    def _has_dlm_unit(self, name: str) -> bool:
        unit = unit_of(self.takeover.node(name).facts.get(Services), "dlm")
        return unit is not None and unit.active_state == "active"

    def _stop_failures(self, node: ExaminedNode) -> Iterator[str]:
        readiness = node.fact(Readiness) or Readiness()
        for id_, needs in readiness.needs.items():
            if node.name in self.handover.before.get(id_, ActiveNodes()).nodes:
                for need in needs:
                    # systemd can stop a unit that it cannot start, but an OCF agent is needed for both.
                    if need.kind is NeedKind.AGENT and need.problem and need.name.startswith("/"):
                        yield f"the stop of '{id_}' would fail on {node.name}: {need.description}"
        if self._has_dlm_unit(node.name) and not self._has_dlm_resource(node.name):
            yield f"DLM runs on {node.name} outside Pacemaker: stop it first, or the node is fenced"

    def _busy_mounts(self, name: str) -> Iterator[str]:
        readiness = self.takeover.node(name).fact(Readiness) or Readiness()
        for id_, users in readiness.mount_users.items():
            yield (
                f"the stop of '{id_}' may fail on {name}: force_unmount is off,"
                f" and it is in use by {listed(users, 3)}"
            )

    def _change(self, id_: str) -> ResourceChange | None:
        handover = self.handover
        old, new = handover.before[id_], handover.after.get(id_, ActiveNodes())
        if self.pacemaker.resources[id_].is_fencing or not old.nodes:
            return None
        if id_ in handover.unmoved or id_ in handover.stopped:
            change = ResourceChange(id_, "unmanaged" if id_ in handover.unmoved else "down")
            is_stale = handover.stopped.get(id_) and any(self.takeover.stale_replicas(id_))
            return change._replace(replica_current=False) if is_stale else change
        is_promoted = old.promoted and added_nodes(old.promoted, new.promoted)
        moves = added_nodes(old.nodes, new.nodes) and not is_promoted
        if moves and boolean(self._property("shutdown-lock")):
            return ResourceChange(id_, "down")
        return self.takeover.change(id_, restarts=id_ in handover.restarted)

    def _unasked_replicas(self, changes: Sequence[ResourceChange]) -> Iterator[str]:
        """Yields why a database was not asked about a replica that is to be promoted."""
        answers = self.cluster.facts.get(ReplicaReports)
        if isinstance(answers, Unknown):
            return
        targets = {(change.resource, node) for change in changes for node in change.nodes}
        for report in answers.reports:
            is_unknown = report.state is CopyState.UNKNOWN and report.text
            if is_unknown and (report.resource, report.node) in targets:
                yield f"the replication of '{report.resource}' on {report.node}: {report.text}"

    def _elections(self) -> Iterator[str]:
        """Yields the resources whose agent may only give a replica a score once the primary is gone."""
        if not self.keeps_running:
            return
        for id_, is_demoted in self.handover.stopped.items():
            copies = self.replications[id_].replicas if id_ in self.replications else []
            fit = [copy for copy in copies if copy.node in self.staying and copy.is_current]
            if is_demoted and fit and all((copy.score or 0) <= 0 for copy in fit):
                yield f"whether '{id_}' gets a new primary: its agent decides that after the stop"

    def _outages(self) -> Iterator[str]:
        if not (self.staying and self.keeps_running):
            return
        primaries = (id_ for id_, is_demoted in self.handover.stopped.items() if is_demoted)
        yield from (why for id_ in primaries for why in self.takeover.stale_replicas(id_))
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

    def _fencing_lost(self) -> Iterator[str]:
        before, after = (
            FencingPredictor(self.pacemaker, nodes) for nodes in (self.online, self.staying)
        )
        if not before.is_enabled:
            return
        for name in self.staying:
            if (why := after.why_not_fenceable(name)) and not before.why_not_fenceable(name):
                yield f"{name} could no longer be fenced: {why}"

    def _fencing(self, lost: Sequence[str]) -> tuple[bool | None, str]:
        """Returns whether the remaining nodes could fence, with a sentence about it."""
        if self.pacemaker.is_fencing_enabled is False:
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
            if (why := predictor.why_not_fenceable(name))
        )
        if lost or broken:
            return False, (*lost, *broken)[0]
        if isinstance(self.quorum, Unknown) and not self.ignores_quorum:
            return None, "is possible only if quorum holds"
        if self.staying[1:]:
            return True, f"{listed(self.staying)} can still fence each other"
        return True, f"{self.staying[0]} can fence {listed(self.leaving)} if the stop fails"

    def _reboot(self, name: str) -> Reboot:
        waiting = (
            f"'{id_}' does not start there again: {why}"
            for id_, place in self.handover.before.items()
            if name in place.promoted and (why := why_not_rejoining(self.pacemaker.resources[id_]))
        )
        peers = [self.takeover.node(other) for other in self.online if other != name]
        reboot = predict_reboot(self.takeover.node(name), peers, self.pacemaker)
        # The instance of a clone starts there again, with files that it may not have read yet.
        places = self.handover.before.items()
        clones = {id_ for id_, place in places if name in place.nodes and place.nodes[1:]}
        doubts = dict.fromkeys(
            message_with_ignore_hint(reported)
            for reported, difference in self.takeover.findings_with(DifferingSettings)
            if clones & {*difference.resources} and name.lower() in difference.with_own_lines
        )
        return reboot._replace(
            obstacles=(*reboot.obstacles, *waiting), doubts=(*reboot.doubts, *doubts)
        )

    def _notes(self, changes: Sequence[ResourceChange]) -> Iterator[str]:
        for name in added_nodes(self.online, self.leaving):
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
            if self.takeover.agent_switches_mode(change.resource):
                yield f"writes to '{change.resource}' may wait until its agent's next monitor"

    def _assumptions(self) -> Iterator[str]:
        yield from self.cluster.situation.assumed
        is_counted = self.votes is None and not isinstance(self.quorum, Unknown)
        if is_counted and not isinstance(self.cluster.facts.get(Corosync), Corosync):
            yield "every node has one vote, and there is no quorum device (no corosync.conf given)"
