"""Says whether the nodes that stay can still fence after others have stopped."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.objection import Objection, Risk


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
    for facts in [node.facts for node in cluster.nodes.values()] or [cluster.facts]:
        for item in Health.derived(facts).observations:
            if item.invariant is Invariant.FENCING and item.breach:
                yield item.text
    for name in online:
        if why := predictor.why_not_fenceable(name):
            yield f"{name} cannot be fenced: {why}"
