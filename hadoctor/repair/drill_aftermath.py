"""Checks the nodes that have taken over in a drill, and decides whether a service can be brought back."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.diagnosis.examined_nodes import ExaminedNode
from hadoctor.diagnosis.stop import StopPlan
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.readiness import Readiness
from hadoctor.repair.drill_permission import Examination
from hadoctor.scheduler.moves import ActiveNodes, active_nodes
from hadoctor.scheduler.objection import Objection, Risk, StopKind
from hadoctor.scheduler.plan.stop import handover_between


def takeover_faults(
    before: Examination, after: Examination, node: str, away: ClusterState
) -> list[Objection]:
    """Returns why resources do not work where they went from `node`. `away` is the state during its standby.
    These are the checks that come before a drill, on new facts of the other nodes."""
    cluster = before.cluster
    others = {name: _serving(other) for name, other in after.cluster.nodes.items() if name != node}
    handover = handover_between(cluster.state, away, cluster.situation.pacemaker, [node])
    answer = judge_stop(
        cluster._replace(nodes={**cluster.nodes, **others}),
        [node],
        StopKind.STANDBY,
        lambda quorate: handover,
    )
    faults = (objection for objection in answer.objections if objection.risk is Risk.TAKEOVER)
    return [fault for fault in faults if not before.ignores(fault)]


def _serving(node: ExaminedNode) -> ExaminedNode:
    """Returns the node without its bound ports, as the services that it took over hold them now."""
    readiness = node.fact(Readiness)
    if readiness is None:
        return node
    return node._replace(facts=node.facts.with_({Readiness: readiness._replace(ports=())}))


def stranded_on(before: Examination, after: Examination, resources: Collection[str]) -> set[str]:
    """Returns the nodes on which these resources run only since the drill."""
    old, new = _places(before), _places(after)
    return {
        name
        for id_ in resources
        for name in new.get(id_, ActiveNodes()).nodes
        if name not in old.get(id_, ActiveNodes()).nodes
    }


def only_moves_back(answer: StopPlan, before: Examination) -> bool:
    """Returns whether a standby is safe, and moves resources only to where they ran before the drill. A
    primary is not moved a second time, as it has taken writes."""
    if answer.objections or answer.moves_back or not answer.handover:
        return False
    old = _places(before)
    return answer.handover.settles and all(
        change.action == "continue"
        or (change.action == "move" and {*change.nodes} <= {*old[change.resource].nodes})
        for change in answer.changes
    )


def _places(examination: Examination) -> dict[str, ActiveNodes]:
    return active_nodes(examination.cluster.state, examination.cluster.situation.pacemaker)
