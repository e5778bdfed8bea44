"""Says whether the nodes that stay can still fence after others have stopped."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.stop import ExaminedCluster, StopPlan
from hadoctor.facts.breaches.breach import Breach
from hadoctor.facts.fence_verdicts import NOT_PROVEN, FenceVerdict, fence_verdicts
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.facts.node.plugs import PlugState
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.thing import Thing, ThingKind


def lost_fencing(
    pacemaker: Pacemaker, online: Sequence[str], staying: Sequence[str]
) -> Iterator[Objection]:
    """Yields the nodes that can be fenced now, but not after the stop."""
    before, after = (FencingPredictor(pacemaker, nodes) for nodes in (online, staying))
    if not before.is_enabled:
        return
    for name in staying:
        if (why := after.why_not_fenceable(name)) and not before.why_not_fenceable(name):
            yield Objection(Risk.FENCING, name, f"{name} could no longer be fenced: {why}")


def fencing_faults(cluster: ExaminedCluster, online: Sequence[str]) -> Iterator[str]:
    """Yields why fencing does not work even now."""
    predictor = FencingPredictor(cluster.situation.pacemaker, online)
    if not predictor.has_fencing_method:
        yield "there is no fence device"
    yield from (breach.text for breach in _breaches(cluster))
    for name in online:
        if why := predictor.why_not_fenceable(name):
            yield f"{name} cannot be fenced: {why}"


def with_fence_test(plan: StopPlan, cluster: ExaminedCluster) -> StopPlan:
    """Adds the results of --probe-fencing. If a stop fails, the services stay down until that node is
    fenced."""
    if not cluster.state.fencing_enabled:
        return plan
    verdicts = fence_verdicts(cluster.facts, plan.nodes)
    if not verdicts:
        why = "the fence devices could not be tested"
        return plan._replace(unknown=(*plan.unknown, why)) if cluster.needs_fence_test else plan
    for verdict in verdicts:
        if verdict.node in plan.nodes:
            plan = _with_verdict(plan, verdict, cluster)
    if any(verdict.state is PlugState.ON for verdict in verdicts):
        plan = plan._replace(unchecked=(*plan.unchecked, NOT_PROVEN))
    return plan._replace(plugs=verdicts)


def _with_verdict(plan: StopPlan, verdict: FenceVerdict, cluster: ExaminedCluster) -> StopPlan:
    node = Thing(ThingKind.NODE, verdict.node)
    other_faults = (breach.text for breach in _breaches(cluster) if node in breach.about)
    if fault := verdict.sentence if verdict.is_broken else next(other_faults, ""):
        objections = (*plan.objections, Objection(Risk.FENCING, verdict.node, fault))
        return plan._replace(objections=objections, can_fence=False, fencing=plan.fencing and fault)
    if verdict.state is PlugState.SKIPPED:
        return plan._replace(unknown=(*plan.unknown, verdict.sentence))
    return plan


def _breaches(cluster: ExaminedCluster) -> Iterator[Breach]:
    for facts in [node.facts for node in cluster.nodes.values()] or [cluster.facts]:
        for item in Health.derived(facts).observations:
            if item.invariant is Invariant.FENCING and item.breach:
                yield item.breach
