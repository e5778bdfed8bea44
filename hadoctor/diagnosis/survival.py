"""Says whether a running cluster would survive the loss of each node, for the metrics.

The answer comes from a simulation, the facts and the invariants. The only findings that count are
those about a service that clients could not use after a failover."""

from __future__ import annotations

from typing import TYPE_CHECKING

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
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.situation import Situation
from hadoctor.thing import node as node_thing

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


def survival(diagnosis: Diagnosis) -> dict[str, bool | None]:
    """Returns for each online member whether all that runs now would run again after its loss; None if that
    is not known."""
    from hadoctor.engine.takeovers import TAKEOVER_TIMEOUT
    from hadoctor.scheduler.simulate import Scheduler
    from hadoctor.scheduler.verdict.takeovers import check_takeovers

    snapshots, health = diagnosis.snapshots, diagnosis.report.health
    view = best_member_view(snapshots)
    if view is None or health is None:
        return {}
    examined = (member.facts.get(Readiness) for member in snapshots.members)
    readiness = {fact.node: fact for fact in examined if isinstance(fact, Readiness)}
    with Scheduler(TAKEOVER_TIMEOUT, snapshots.route_to(view.member.name)) as scheduler:
        takeovers = check_takeovers(scheduler, view.facts, readiness)
    failovers = takeovers.failovers if isinstance(takeovers, Takeovers) else ()
    nodes = examined_nodes(diagnosis, view.state)
    pacemaker, file = view.facts.get(Pacemaker), view.facts.get(PacemakerFile)
    answers = {}
    if isinstance(pacemaker, Pacemaker) and isinstance(file, PacemakerFile):
        situation = Situation(pacemaker, file.source.data.lstrip())
        cluster = ExaminedCluster(situation, view.state, view.facts, nodes)
        for failover in failovers:
            plan = _judge_loss(failover, cluster)
            # A certain outage outweighs a doubt, and a doubt outweighs a yes.
            answers[failover.lost_node] = min(
                _survives(failover, plan, view, health),
                _can_serve(plan, view),
                key=(False, None, True).index,
            )
    online = (node.name for node in view.state.nodes if node.type == "member" and node.online)
    return {name: answers.get(name) for name in online}


def _survives(failover: Failover, plan: StopPlan, view: MemberView, health: Health) -> bool | None:
    """Returns the result of a simulated loss, corrected by what the running cluster shows: the simulation
    takes votes and fencing from the configuration."""
    broken = {item.invariant for item in health.observations if item.status is Status.BROKEN}
    cannot_be_fenced = any(
        item.invariant is Invariant.FENCING
        and item.breach
        and node_thing(failover.lost_node) in item.breach.about
        for item in health.observations
    )
    if failover.works is False or cannot_be_fenced:
        return False
    if Invariant.QUORUM in broken:
        is_lost = plan.quorum is not None and not plan.quorum.quorate
        return False if is_lost and view.state.no_quorum_policy != "ignore" else None
    own = health.of_node(view.member.subject.input.path)
    assumed = Invariant.QUORUM, Invariant.FENCING, Invariant.RESOURCES
    replications = view.facts.get(Replications)
    if not isinstance(replications, Replications) or max(map(own.status, assumed)) > Status.HOLDS:
        return None
    promotes_unknown_copy = any(
        why_not_current(copy, replication)
        for replication in replications.by_id.values()
        for copy in replication.replicas
        if (replication.resource, copy.node, True) in failover.targets
    )
    return None if promotes_unknown_copy else failover.works


def _judge_loss(failover: Failover, cluster: ExaminedCluster) -> StopPlan:
    before = active_nodes(cluster.state, cluster.situation.pacemaker) if failover.works else {}
    after = {id_: _place_after(failover, id_, place) for id_, place in before.items()}
    handover = Handover({id_: place for id_, place in before.items() if after[id_].nodes}, after)
    return judge_stop(cluster, [failover.lost_node], StopKind.LOSS, lambda quorate: handover)


def _can_serve(plan: StopPlan, view: MemberView) -> bool | None:
    """Returns whether the remaining nodes pass the checks that `plan --stop` makes of them."""
    if plan.objections:
        return False
    # For an agent that hadoctor does not know, the promotion score is all the evidence that there can be.
    replications = view.facts.get(Replications)
    by_id = replications.by_id if isinstance(replications, Replications) else {}
    by_score = {id_ for id_, replication in by_id.items() if not replication.kind}
    is_open = any(change.unchecked and change.resource not in by_score for change in plan.changes)
    return None if is_open or plan.unknown else True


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
