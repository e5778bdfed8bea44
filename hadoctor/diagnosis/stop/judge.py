"""Says what the standby, stop or loss of nodes does.

The scheduler says where each resource would go. The facts and findings of those nodes say whether it can run
there. A live cluster only gets a yes if they were examined."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Protocol

from hadoctor.command import instruction
from hadoctor.condition import Condition
from hadoctor.defect import ShortStopTimeout
from hadoctor.diagnosis.examined_nodes import ExaminedNode
from hadoctor.diagnosis.graph import conditions_of
from hadoctor.diagnosis.reboot import Reboot, predict_reboot
from hadoctor.diagnosis.service_faults import is_seen
from hadoctor.diagnosis.stop import ExaminedCluster, ResourceChange, StopPlan
from hadoctor.diagnosis.stop.fencing import fencing_faults, lost_fencing
from hadoctor.diagnosis.stop.preconditions import why_unfit_for_test, why_unpredictable
from hadoctor.diagnosis.stop.takeover import (
    TakeoverJudge,
    added_nodes,
    message_with_ignore_hint,
    quorum_server,
)
from hadoctor.engine import Unmet
from hadoctor.facts import Unknown
from hadoctor.facts.fence_verdicts import NOT_TRIED
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.readiness import NeedKind, Readiness
from hadoctor.facts.node.replication import CopyState, ReplicaReports, why_not_rejoining
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.values import boolean
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.daemons import daemons_of, harm_on_leaving_node, harm_on_staying_node
from hadoctor.scheduler.moves import ActiveNodes
from hadoctor.scheduler.objection import Objection, Risk, StopKind
from hadoctor.scheduler.plan.stop import Handover, corosync_members, on_standby
from hadoctor.scheduler.remaining_quorum import RemainingQuorum, cluster_votes, quorum_after_stop

_STACK_FAILS = (
    Condition.COROSYNC_HANGS
    | Condition.PACEMAKER_FAILING
    | Condition.PACEMAKER_HANGS
    | Condition.RING_UNSTABLE
)


class HandoverPredictor(Protocol):
    def __call__(self, *, quorate: bool) -> Handover:
        """Returns what the scheduler does with the resources if the others keep quorum, or lose it."""


def judge_stop(
    cluster: ExaminedCluster, nodes: Sequence[str], kind: StopKind, predict: HandoverPredictor
) -> StopPlan:
    """Returns what happens if these members go together. It has the objections that count for this kind of
    stop, and none about what is merely unknown."""
    plan = StopPlan(tuple(nodes), cluster.live)
    if kind is StopKind.DRILL:
        plan = plan._replace(objections=tuple(why_unfit_for_test(cluster)))
    if Risk.NOT_READY in kind.risks:
        if unclean := [node.name for node in cluster.state.nodes if node.unclean]:
            why = (
                f"{listed(unclean)} is unclean: nothing will be recovered until it has been fenced"
            )
            return plan._replace(objections=(*plan.objections, Objection(Risk.NOT_READY, "", why)))
        if reasons := tuple(why_unpredictable(cluster)):
            return plan._replace(unknown=reasons)
    judged = _StopJudge(cluster, tuple(nodes), kind, predict).plan()
    return judged._replace(objections=(*plan.objections, *judged.objections))


class _StopJudge:
    """Compares the scheduler's prediction for one stop with what the nodes have."""

    def __init__(
        self,
        cluster: ExaminedCluster,
        leaving: tuple[str, ...],
        kind: StopKind,
        predict: HandoverPredictor,
    ) -> None:
        self.kind = kind
        self.cluster, self.leaving, self.state = cluster, leaving, cluster.state
        self.pacemaker = cluster.situation.pacemaker
        self.members = [node for node in self.state.nodes if node.type == "member"]
        self.online = [node.name for node in self.members if node.online]
        self.staying = [name for name in self.online if name not in leaving]
        in_corosync = corosync_members(cluster.situation.cib)
        server = quorum_server(cluster)
        self.quorum = quorum_after_stop(cluster.facts, self.state, leaving, in_corosync, server)
        self.ignores_quorum = self._property("no-quorum-policy") == "ignore"
        # An unknown quorum is simulated as kept: what goes wrong even then is a certain no.
        self.keeps_running = (
            self.ignores_quorum or isinstance(self.quorum, Unknown) or self.quorum.quorate
        )
        self.is_simulated_quorate = self.keeps_running or kind is not StopKind.SHUTDOWN
        """A node on standby keeps its vote, and the prediction of a loss has counted the votes already."""
        self.handover = predict(quorate=self.is_simulated_quorate)
        self.takeover = TakeoverJudge(cluster, leaving, self.handover, is_broken=kind.is_repair)
        self.replications = self.takeover.replications
        votes = cluster.facts.get(QuorumState)
        self.votes = votes if isinstance(votes, QuorumState) else None

    def plan(self) -> StopPlan:
        changes = tuple(filter(None, map(self._change, self.handover.before)))
        may_reboot = Risk.REBOOT in self.kind.risks
        reboots = tuple(map(self._reboot, self.leaving)) if may_reboot else ()
        fencing_lost = [*lost_fencing(self.pacemaker, self.online, self.staying)]
        is_shutdown = self.kind is StopKind.SHUTDOWN
        # hadoctor's own changes do not wait for what an agent may decide.
        elections = [*self._elections()] if is_shutdown else []
        requests = self.takeover.requests
        faults = self._service_faults(changes) if is_shutdown else []
        found = (
            *self._cluster_objections(),
            *self._daemon_objections(loses_quorum=self._loses_quorum()),
            *fencing_lost,
            *(() if elections else self._outages()),
            *self._unmoved(changes),
            *(obstacle for change in changes for obstacle in change.obstacles),
            *(
                Objection(Risk.TAKEOVER, item.resource, item.text)
                for item in faults
                if is_seen(item)
            ),
            *(objection for name in self.online for objection in self._node_objections(name)),
            *self._lost_primaries(),
            *(Objection(Risk.REBOOT, boot.node, why) for boot in reboots for why in boot.dangers),
        )
        objections = (objection for objection in found if objection.risk in self.kind.risks)
        unseen = [why for change in changes for why in change.unknown]
        unseen += (fault.text for fault in faults if not is_seen(fault))
        unchecked = [why for change in changes for why in change.unchecked]
        unchecked += (*self._unasked_replicas(changes), *requests.why_untried())
        if names := self.handover.unpredicted_attributes:
            unchecked.append(
                f"whether the moves change the node attribute {quoted(names)}, which a rule reads"
            )
        doubts = [why for change in changes for why in change.doubts]
        if isinstance(self.quorum, Unknown):
            question = f"whether quorum holds: {self.quorum.why}"
            matters = not self.ignores_quorum or self._needs_quorum()
            (doubts if matters else unchecked).insert(0, question)
        doubts += self.takeover.lost_servers()
        # A lost node stops nothing.
        orderly = () if self.kind is StopKind.LOSS else self.leaving
        doubts += (why for name in orderly for why in self._busy_mounts(name))
        stopping = {change.resource for change in changes if orderly}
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
        interrupted = {change.resource for change in changes if change.action != "continue"}
        services = list(requests.services(interrupted))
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
            requests.requests,
            tuple(id_ for id_ in services if requests.is_tried(id_)),
            tuple(id_ for id_ in services if not requests.is_tried(id_)),
            handover=self.handover,
        )

    def _service_faults(self, changes: Sequence[ResourceChange]) -> list[Unmet]:
        """A node on standby is the way back for the services, so all of them must work. Before that, only a
        refused request counts, unless the move may cure it. No drill tries a clone that only loses an
        instance, so its request must have been made."""
        faults = self.cluster.service_faults()
        if on_standby(self.state, self.leaving):
            return faults
        moving = {change.resource for change in changes if change.action in ("move", "promote")}
        shrinking = {change.resource for change in changes if change.action == "continue"}
        requests = (fault for fault in faults if fault.condition == "requests")
        failed = (fault for fault in requests if is_seen(fault) or fault.resource in shrinking)
        return [fault for fault in failed if fault.resource not in moving]

    def _property(self, name: str) -> str:
        return setting_text(self.pacemaker.property(name))

    def _cluster_objections(self) -> Iterator[Objection]:
        if not self.staying:
            why = f"no node could take over from {quoted(self.leaving)}: no other node is online"
            yield Objection(Risk.NOT_READY, "", why)
        elif isinstance(self.quorum, RemainingQuorum) and not self.keeps_running:
            why = f"{listed(self.staying)} would lose quorum ({self.quorum.votes})"
            yield Objection(Risk.QUORUM, "", why)
        for name in sorted(self.handover.fenced):
            yield Objection(Risk.TRANSITION, name, f"the cluster would fence {name}")
        if not self.handover.settles:
            yield Objection(Risk.TRANSITION, "", "the scheduler finds no way to finish the moves")

    def _loses_quorum(self) -> bool:
        is_lost = isinstance(self.quorum, RemainingQuorum) and not self.quorum.quorate
        return is_lost and self.state.quorate

    def _needs_quorum(self) -> bool:
        """Returns whether a loss of quorum does harm even with no-quorum-policy=ignore."""
        with_quorum, without = (
            {*self._daemon_objections(loses_quorum=is_lost)} for is_lost in (False, True)
        )
        return self.state.quorate and with_quorum != without

    def _daemon_objections(self, *, loses_quorum: bool) -> Iterator[Objection]:
        two_node = self._is_two_node()
        for name in self.online:
            daemons = daemons_of(name, self.takeover.node(name).facts, self.pacemaker, self.state)
            if name in self.staying:
                yield from harm_on_staying_node(
                    daemons, two_node=two_node, loses_quorum=loses_quorum
                )
            elif self.kind is not StopKind.LOSS:
                yield from harm_on_leaving_node(daemons)

    def _node_objections(self, name: str) -> Iterator[Objection]:
        """Yields what would make a node hang, get fenced or lose its data."""
        node = self.takeover.node(name)
        for reported in node.findings:
            if reported.severity is Severity.ERROR and conditions_of(reported) & _STACK_FAILS:
                yield Objection(Risk.FINDING, reported.code, node.quote(reported))
        if name in self.leaving:
            yield from self._stop_failures(node)
            return
        drbd = node.fact(Drbd)
        if not (drbd and self.leaving):
            return
        for resource in drbd.resources:
            peers = (peer for peer in resource.peers if peer.name in self.staying)
            copies = (resource.disks, *(peer.disks for peer in peers))
            if resource.role == "Primary" and not any({*disks} == {"UpToDate"} for disks in copies):
                why = f"DRBD resource '{resource.name}' would have no up-to-date disk left"
                yield Objection(Risk.REPLICA, resource.name, why)

    def _is_two_node(self) -> bool:
        votes = cluster_votes(self.cluster.facts, self.state)
        return not isinstance(votes, Unknown) and bool(votes.two_node)

    def _stop_failures(self, node: ExaminedNode) -> Iterator[Objection]:
        readiness = node.fact(Readiness) or Readiness()
        for id_, needs in readiness.needs.items():
            if node.name in self.handover.before.get(id_, ActiveNodes()).nodes:
                for need in needs:
                    # systemd can stop a unit that it cannot start, but an OCF agent is needed for both.
                    if need.kind is NeedKind.AGENT and need.problem and need.name.startswith("/"):
                        why = f"the stop of '{id_}' would fail on {node.name}: {need.description}"
                        yield Objection(Risk.FAILED_STOP, id_, why)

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
        if moves and Risk.LOCKED in self.kind.risks and boolean(self._property("shutdown-lock")):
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

    def _outages(self) -> Iterator[Objection]:
        if not (self.staying and self.is_simulated_quorate):
            return
        for id_, is_demoted in self.handover.stopped.items():
            for name in self._promoted_among_leaving(id_):
                if is_demoted:
                    yield from self.takeover.stale_replicas(id_)
                if self.kind is not StopKind.SHUTDOWN:
                    why = f"'{id_}' is promoted on {name}, and no replica can take over"
                    yield Objection(Risk.REPLICA, id_, why)
        for name, why in self.handover.down:
            yield Objection(Risk.OUTAGE, name, f"'{name}' would be down: {why}")

    def _promoted_among_leaving(self, id_: str) -> list[str]:
        return [name for name in self.handover.before[id_].promoted if name in self.leaving]

    def _lost_primaries(self) -> Iterator[Objection]:
        for id_ in self.handover.before:
            for name in self._promoted_among_leaving(id_):
                if why := why_not_rejoining(self.pacemaker.resources[id_]):
                    text = f"'{id_}' will not come back on {name} automatically: {why}"
                    yield Objection(Risk.REJOIN, id_, text)

    def _unmoved(self, changes: Sequence[ResourceChange]) -> Iterator[Objection]:
        if unmanaged := [change.resource for change in changes if change.action == "unmanaged"]:
            paused = [node.name for node in self.members if node.maintenance]
            paused = (
                ["the cluster"] if self.state.maintenance else sorted({*paused} & {*self.leaving})
            )
            why = f"{listed(paused)} is in maintenance" if paused else "unmanaged or blocked"
            text = f"the cluster would neither stop nor move {quoted(unmanaged)}: {why}"
            yield Objection(Risk.UNMANAGED, "", text)
        down = (change.resource for change in changes if change.action == "down")
        if locked := [id_ for id_ in down if id_ not in self.handover.stopped]:
            text = (
                f"shutdown-lock will keep {quoted(locked)} down until the node is back, so put the"
                " node in standby first"
            )
            yield Objection(Risk.LOCKED, "", text)

    def _fencing(self, lost: Sequence[Objection]) -> tuple[bool | None, str]:
        """Returns whether the remaining nodes could fence, with a sentence about it."""
        if self.pacemaker.is_fencing_enabled is False:
            return False, "is disabled"
        if not (self.staying and self.keeps_running):
            return False, "is impossible without quorum"
        if why := lost[0].text if lost else next(fencing_faults(self.cluster, self.online), ""):
            return False, why
        if isinstance(self.quorum, Unknown) and not self.ignores_quorum:
            return None, "is possible only if quorum holds"
        return True, NOT_TRIED

    def _reboot(self, name: str) -> Reboot:
        waiting = (
            f"'{id_}' will not start there again: {why}"
            for id_, place in self.handover.before.items()
            if name in place.promoted and (why := why_not_rejoining(self.pacemaker.resources[id_]))
        )
        peers = [self.takeover.node(other) for other in self.online if other != name]
        reboot = predict_reboot(self.takeover.node(name), peers, self.pacemaker)
        return reboot._replace(obstacles=(*reboot.obstacles, *waiting))

    def _notes(self, changes: Sequence[ResourceChange]) -> Iterator[str]:
        for name in added_nodes(self.online, self.leaving):
            yield f"Pacemaker is already stopped on {name}"
        if self.votes and "WaitForAll" in self.votes.flags and len(self.staying) == 1:
            yield f"do not restart {self.staying[0]} during the work, because it would wait for all nodes"
        for node in self.members:
            if node.name in self.leaving and node.standby:
                commands = self.cluster.end_of_standby(node.name)
                yield instruction(
                    f"{node.name} is already in standby. To take it out of standby, run", *commands
                )
            elif node.online and (node.standby or node.maintenance):
                state = "in standby" if node.standby else "in maintenance"
                yield f"{node.name} is {state}, and takes no resources"
        for change in changes:
            yield from change.notes
            replication = self.replications.get(change.resource)
            if replication and len({*replication.current} & {*self.staying}) == 1:
                yield f"'{change.resource}' will have no current replica during the work"
            if self.takeover.agent_switches_mode(change.resource):
                yield f"writes to '{change.resource}' may wait until its agent's next monitor"

    def _assumptions(self) -> Iterator[str]:
        yield from self.cluster.situation.assumed
        is_counted = self.votes is None and not isinstance(self.quorum, Unknown)
        if is_counted and not isinstance(self.cluster.facts.get(Corosync), Corosync):
            yield (
                "every node has one vote, and there is no quorum device or tie breaker"
                " (no corosync.conf given)"
            )
