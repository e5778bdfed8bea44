"""Says whether the answer about a node's stop also answers a command that only puts it on standby."""

from __future__ import annotations

from hadoctor.diagnosis.stop import StopPlan
from hadoctor.scheduler.objection import RISKS_OF_LEAVING, Risk


def holds_for_standby(plan: StopPlan) -> bool:
    """Returns False if the answer rests on the node leaving the cluster. A node on standby keeps its vote,
    can still fence, and does not boot."""
    risks = {objection.risk for objection in plan.objections}
    if risks:
        # Without quorum, the resources were predicted to stop instead of moving.
        return Risk.QUORUM not in risks and not risks <= RISKS_OF_LEAVING
    return not (plan.unknown and plan.handover and plan.quorum is None)
