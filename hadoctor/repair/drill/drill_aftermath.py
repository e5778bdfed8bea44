"""Compares what a drill has seen with the state before it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.outage.meter import DrillOutage
from hadoctor.diagnosis.examined_nodes import ExaminedNode
from hadoctor.diagnosis.service_faults import is_seen
from hadoctor.diagnosis.stop import StopPlan
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.diagnosis.stop.requests import RequestJudge
from hadoctor.diagnosis.stop.takeover import TakeoverJudge
from hadoctor.engine import Unmet
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.requests import Requests, regressions
from hadoctor.repair.drill.drill_outcome import DrillOutcome, DrillPhase
from hadoctor.repair.drill.drill_permission import DrillPlan, Examination
from hadoctor.repair.verify.client_requests import drill_faults
from hadoctor.scheduler.objection import Objection, Risk, StopKind
from hadoctor.scheduler.plan.stop import Handover, handover_between
from hadoctor.scheduler.stopped import DownResource, failure_reason

_DURING, AT_THE_END = "during the test", "at the end"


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


def new_faults(before: Examination, after: Examination) -> list[Unmet]:
    """Returns the faults of the services that had none before. The user has accepted the others."""
    accepted = {(fault.resource, is_seen(fault)) for fault in before.cluster.service_faults()}
    faults = after.cluster.service_faults()
    return [fault for fault in faults if (fault.resource, is_seen(fault)) not in accepted]


def open_doubts(before: Examination, answer: StopPlan) -> tuple[str, ...]:
    """Returns the doubts about a stop that remain after its standby. A request from a node does not show
    that differing settings suit every client."""
    takeover = TakeoverJudge(before.cluster, answer.nodes, answer.handover or Handover({}, {}))
    doubts = (
        *(why for change in answer.changes for why in change.doubts),
        *takeover.lost_servers(),
        *(
            f"after a reboot: {why}"
            for boot in answer.reboots
            for why in (*boot.obstacles, *boot.doubts)
        ),
    )
    return tuple(dict.fromkeys(doubts))


def untried_services(
    plan: DrillPlan, before: ClusterState, away: ClusterState, phase: DrillPhase
) -> tuple[str, ...]:
    cluster = plan.examination.cluster
    cluster = cluster._replace(facts=cluster.facts.with_({Requests: phase.requests}), nodes={})
    handover = handover_between(before, away, plan.pacemaker, [plan.node])
    # These requests were made after the moves, and after any promotion.
    judge = RequestJudge(cluster, handover._replace(before=handover.after))
    changes = plan.expected.answer.changes
    interrupted = {change.resource for change in changes if change.action != "continue"}
    services = (id_ for id_ in judge.services(interrupted) if id_ in interrupted)
    return tuple(id_ for id_ in services if not judge.is_tried(id_))


def phase_problems(
    plan: DrillPlan, when: str, phase: DrillPhase, *, is_standby: bool = False
) -> Iterator[str]:
    # Only the standby may take down what was predicted.
    predicted = plan.handover if is_standby else Handover({}, {})
    for missing in phase.down:
        if missing.resource not in {expected.resource for expected in predicted.down}:
            yield _down_problem(missing, when)
    for failure in phase.failures:
        where = f"'{failure.resource}' on '{failure.node}'"
        yield f"the {failure.task} of {where} has failed: {failure_reason(failure)}"
    earlier = plan.examination.requests
    faults = drill_faults(earlier, phase.requests, predicted.stopped)
    if is_standby and plan.kind is StopKind.DRAIN:
        # --allow-down has accepted what failed before, and what was predicted to be down.
        faults = tuple(
            fault
            for fault in regressions(earlier, phase.requests)
            if fault.resource not in predicted.stopped
        )
    yield from (f"{when}, {fault.text}" for fault in faults)


def standby_problems(
    plan: DrillPlan, phase: DrillPhase, gaps: Iterable[DrillOutage]
) -> Iterator[str]:
    yield from phase_problems(plan, _DURING, phase, is_standby=True)
    for gap in gaps:
        is_silent = gap.port and gap.away and not gap.away.ended
        if is_silent and not phase.down and (gap.back is None or gap.back.ended):
            yield f"{gap.target} ('{gap.resource}') did not answer during the test"


def silence_problem(gap: DrillOutage) -> str:
    return f"{gap.target} ('{gap.resource}') does not answer {AT_THE_END}"


def consequences_of_failures(
    plan: DrillPlan, outcome: DrillOutcome, faults: Iterable[Objection]
) -> Iterator[str]:
    """Yields the problems about resources that are down after a failed action."""
    phases = {_DURING: outcome.away, AT_THE_END: outcome.back}
    if not any(phase and phase.failures for phase in phases.values()):
        return
    down: set[str] = set()
    for when, phase in phases.items():
        if phase is None:
            continue
        for missing in phase.down:
            yield _down_problem(missing, when)
            named = plan.pacemaker.resources_named(missing.resource)
            down.update(member.id for resource in named for member in resource.walk())
        for request in drill_faults(plan.examination.requests, phase.requests):
            if request.resource in down:
                yield f"{when}, {request.text}"
    yield from (silence_problem(gap) for gap in outcome.gaps if gap.resource in down)
    yield from (fault.text for fault in faults if fault.subject in down)


def _down_problem(missing: DownResource, when: str) -> str:
    return f"'{missing.resource}' is down {when}: {missing.why}"


def _serving(node: ExaminedNode) -> ExaminedNode:
    """Returns the node without its bound ports, as the services that it took over hold them now."""
    readiness = node.fact(Readiness)
    if readiness is None:
        return node
    return node._replace(facts=node.facts.with_({Readiness: readiness._replace(ports=())}))
