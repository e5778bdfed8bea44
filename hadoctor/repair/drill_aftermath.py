"""Checks the nodes that have taken over in a drill."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.diagnosis.examined_nodes import ExaminedNode, message_with_code
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.diagnosis.stop.takeover import named_resources
from hadoctor.engine.registry import rule_of
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.requests import Requests
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.finding import Severity
from hadoctor.repair.drill_permission import Examination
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


def unusable_services(after: Examination) -> Iterator[Objection]:
    """Yields the errors about services that clients cannot use. The drill's own requests miss those that
    spare its node, such as a firewall on that node."""
    for reported in after.cluster.findings:
        rule = rule_of(reported.code)
        is_observed = rule and not {RunningServices, Requests}.isdisjoint(rule.needs.values())
        if is_observed and reported.severity is Severity.ERROR:
            for resource in sorted(named_resources(reported)):
                yield Objection(
                    Risk.TAKEOVER, resource, f"at the end, {message_with_code(reported)}"
                )


def _serving(node: ExaminedNode) -> ExaminedNode:
    """Returns the node without its bound ports, as the services that it took over hold them now."""
    readiness = node.fact(Readiness)
    if readiness is None:
        return node
    return node._replace(facts=node.facts.with_({Readiness: readiness._replace(ports=())}))
