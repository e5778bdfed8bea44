"""Checks the nodes that have taken over in a drill."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.diagnosis.examined_nodes import ExaminedNode
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.repair.drill.drill_permission import Examination
from hadoctor.scheduler.objection import Objection, Risk, StopKind
from hadoctor.scheduler.plan.stop import handover_between


def takeover_faults(
    before: Examination, after: Examination, node: str, away: ClusterState
) -> list[Objection]:
    """Returns why resources do not work where they went from `node`. `away` is the state during its standby.
    These are the checks that come before a drill, on new facts of the other nodes."""
    cluster = before.cluster._replace(facts=before.cluster.facts.with_({Requests: after.requests}))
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


def refusals_of_other_nodes(after: Examination) -> Iterator[Objection]:
    """Yields the refused requests that the examination has made. A service may answer the node of the
    drill, which is perhaps its own, and refuse the others."""
    requests = combined_requests(node.facts.get(Requests) for node in after.cluster.nodes.values())
    for result in requests.refused:
        if not result.is_standby:
            yield Objection(Risk.TAKEOVER, result.resource, f"at the end, {result.description}")


def _serving(node: ExaminedNode) -> ExaminedNode:
    """Returns the node without its bound ports, as the services that it took over hold them now."""
    readiness = node.fact(Readiness)
    if readiness is None:
        return node
    return node._replace(facts=node.facts.with_({Readiness: readiness._replace(ports=())}))
