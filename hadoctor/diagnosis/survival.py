"""Says whether a running cluster would survive the loss of each node, for the metrics and the verdict.

The answer comes from a simulation, the facts and the invariants. The only findings that count are
those about a service that clients could not use after a failover."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.diagnosis.examined_nodes import examined_nodes
from hadoctor.diagnosis.member_view import MemberView, best_member_view
from hadoctor.diagnosis.stop import ExaminedCluster, StopPlan
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.diagnosis.wait_conditions import why_not_current
from hadoctor.facts.invariants import Health, Invariant, Status
from hadoctor.facts.node.failover import Failover, Takeovers
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.replication import Replications
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.moves import ActiveNodes, active_nodes
from hadoctor.scheduler.objection import Risk, StopKind
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.stopped import DownResource
from hadoctor.thing import node as node_thing

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


_RESOURCE_RISKS = Risk.OUTAGE, Risk.TAKEOVER, Risk.REPLICA


class Survival(NamedTuple):
    """What speaks against surviving the loss of a node."""

    down: tuple[DownResource, ...] = ()
    cluster_faults: tuple[str, ...] = ()
    """The reasons for an outage that are not about one resource."""
    unverified: tuple[str, ...] = ()
    """What would have to be known for a yes."""

    @property
    def answer(self) -> bool | None:
        if self.down or self.cluster_faults:
            return False
        return None if self.unverified else True


def survival(diagnosis: Diagnosis) -> dict[str, bool | None]:
    """Returns for each online member whether all that runs now would run again after its loss; None if that
    is not known."""
    results = explain_survival(diagnosis, search_all_reasons=False)
    return {node: result.answer for node, result in results.items()}


def explain_survival(
    diagnosis: Diagnosis, *, search_all_reasons: bool = True
) -> dict[str, Survival]:
    """Returns for each online member what speaks against surviving its loss. The search for reasons
    takes time, so it gets the timeout of a verdict."""
    from hadoctor.engine.takeovers import TAKEOVER_TIMEOUT
    from hadoctor.scheduler.simulate import Scheduler
    from hadoctor.scheduler.verdict.survive import TIMEOUT
    from hadoctor.scheduler.verdict.takeovers import check_takeovers

    snapshots, health = diagnosis.snapshots, diagnosis.report.health
    view = best_member_view(snapshots)
    if view is None or health is None:
        return {}
    examined = (member.facts.get(Readiness) for member in snapshots.members)
    readiness = {fact.node: fact for fact in examined if isinstance(fact, Readiness)}
    timeout = TIMEOUT if search_all_reasons else TAKEOVER_TIMEOUT
    with Scheduler(timeout, snapshots.route_to(view.member.name)) as scheduler:
        takeovers = check_takeovers(
            scheduler, view.facts, readiness, search_all_reasons=search_all_reasons
        )
    failovers = takeovers.failovers if isinstance(takeovers, Takeovers) else ()
    nodes = examined_nodes(diagnosis, view.state)
    pacemaker, file = view.facts.get(Pacemaker), view.facts.get(PacemakerFile)
    answers = {}
    if isinstance(pacemaker, Pacemaker) and isinstance(file, PacemakerFile):
        situation = Situation(pacemaker, file.source.data.lstrip())
        cluster = ExaminedCluster(situation, view.state, view.facts, nodes)
        for failover in failovers:
            plan = _judge_loss(failover, cluster)
            doubts = (*_failover_doubts(failover, view, health), *_serving_doubts(plan, view))
            answers[failover.lost_node] = Survival(
                tuple(dict.fromkeys(_down_resources(failover, plan))),
                tuple(_cluster_faults(failover.lost_node, plan, view, health)),
                tuple(dict.fromkeys(doubts)),
            )
    online = (node.name for node in view.state.nodes if node.type == "member" and node.online)
    unknown = Survival(unverified=("the present state: the CIB's status is not known",))
    return {name: answers.get(name, unknown) for name in online}


def _down_resources(failover: Failover, plan: StopPlan) -> Iterator[DownResource]:
    for lost in failover.down:
        yield DownResource(lost.resource, lost.why)
    for resource, node, need, _ in failover.obstacles:
        yield DownResource(resource, f"{node} cannot take over: {need.description}")
    for objection in plan.objections:
        if objection.risk in _RESOURCE_RISKS:
            yield DownResource(objection.subject, objection.text)


def _cluster_faults(lost: str, plan: StopPlan, view: MemberView, health: Health) -> Iterator[str]:
    """Yields the faults that the simulation does not see: it takes votes and fencing from the
    configuration."""
    if any(
        item.invariant is Invariant.FENCING
        and item.breach
        and node_thing(lost) in item.breach.about
        for item in health.observations
    ):
        yield f"{lost} cannot be fenced, so nothing is recovered"
    is_quorum_broken = any(
        item.invariant is Invariant.QUORUM and item.status is Status.BROKEN
        for item in health.observations
    )
    needs_quorum = view.state.no_quorum_policy != "ignore"
    if is_quorum_broken and needs_quorum and plan.quorum is not None and not plan.quorum.quorate:
        yield f"the remaining nodes have no quorum ({plan.quorum.votes})"
    for objection in plan.objections:
        if objection.risk not in _RESOURCE_RISKS:
            yield objection.text


def _failover_doubts(failover: Failover, view: MemberView, health: Health) -> Iterator[str]:
    """Yields what the simulation takes for granted, although the running cluster does not show it."""
    yield from failover.unchecked
    own = health.of_node(view.member.subject.input.path)
    broken = {item.invariant for item in health.observations if item.status is Status.BROKEN}
    assumed = {
        Invariant.QUORUM: "whether all votes are available",
        Invariant.FENCING: "whether fencing works",
        Invariant.RESOURCES: "whether all resources work",
    }
    for invariant, question in assumed.items():
        if own.status(invariant) > Status.HOLDS or invariant in broken & {Invariant.QUORUM}:
            yield question
    replications = view.facts.get(Replications)
    if not isinstance(replications, Replications):
        yield "whether the replicas are current"
        return
    for replication in replications.by_id.values():
        for copy in replication.replicas:
            is_promoted = (replication.resource, copy.node, True) in failover.targets
            if is_promoted and why_not_current(copy, replication):
                yield f"whether the replica of '{replication.resource}' on {copy.node} is current"


def _judge_loss(failover: Failover, cluster: ExaminedCluster) -> StopPlan:
    before = active_nodes(cluster.state, cluster.situation.pacemaker) if failover.works else {}
    after = {id_: _place_after(failover, id_, place) for id_, place in before.items()}
    handover = Handover({id_: place for id_, place in before.items() if after[id_].nodes}, after)
    return judge_stop(cluster, [failover.lost_node], StopKind.LOSS, lambda quorate: handover)


def _serving_doubts(plan: StopPlan, view: MemberView) -> Iterator[str]:
    """Yields what is open among the checks that `plan --stop` makes of the remaining nodes."""
    yield from plan.unknown
    # For an agent that hadoctor does not know, the promotion score is all the evidence that there can be.
    replications = view.facts.get(Replications)
    by_id = replications.by_id if isinstance(replications, Replications) else {}
    by_score = {id_ for id_, replication in by_id.items() if not replication.kind}
    for change in plan.changes:
        if change.resource not in by_score:
            yield from change.unchecked


def _place_after(failover: Failover, id_: str, place: ActiveNodes) -> ActiveNodes:
    targets = [target for target in failover.targets if target.resource == id_]
    nodes = (*place.nodes, *(target.node for target in targets if not target.promotes))
    promoted = (*place.promoted, *(target.node for target in targets if target.promotes))
    return ActiveNodes(
        *(
            tuple(name for name in names if name != failover.lost_node)
            for names in (nodes, promoted)
        )
    )
