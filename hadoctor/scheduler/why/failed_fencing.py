"""Corrects an explanation for a fencing that has failed. The scheduler assumes that each fencing succeeds,
but the real cluster waits for it before it starts anything."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import Instruction
from hadoctor.facts.node.dangerous_steps import confirmation
from hadoctor.facts.node.fencing import blocked_recovery
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.phrase import listed
from hadoctor.scheduler.why.answer import (
    Aim,
    Factor,
    FactorChain,
    FactorKind,
    Goal,
    GoalExplanation,
    Remedy,
)
from hadoctor.scheduler.why.goals import describe_placement, is_placed
from hadoctor.scheduler.why.simulator import CibSimulator


def with_failed_fencing(
    explanation: GoalExplanation, simulator: CibSimulator, nodes: Sequence[str]
) -> GoalExplanation:
    """Returns the explanation with the failed fencing of `nodes` as its first reason, and as the first step
    of each remedy."""
    goal = explanation.goal
    if not nodes or not _waits_for_fencing(goal, simulator, nodes):
        return explanation
    text = f"the fencing of {listed(nodes)} has failed"
    stopped = (
        f"fence device '{device.id}' is stopped (target-role)"
        for device in fence_devices(simulator.cluster.pacemaker)
        if device.disabled
        and (device.targets is None or device.targets & {node.lower() for node in nodes})
    )
    factor = Factor(
        FactorKind.FENCING_FAILED, text, node=nodes[0], details=(*stopped, blocked_recovery(nodes))
    )
    (step,) = confirmation(nodes).steps
    assert isinstance(step, Instruction)
    if explanation.is_reached:
        after = simulator.outcome((), settled=True).after
        resource = simulator.cluster.pacemaker.resources[goal.resource]
        placement = describe_placement(resource, after, is_predicted=True)
        remedies = [Remedy((step,), f"'{resource.id}' {placement}")]
    else:
        remedies = [remedy._replace(steps=(step, *remedy.steps)) for remedy in explanation.remedies]
    # A report marks the commands of a remedy without conditions as safe to paste.
    is_off = f"{listed(nodes)} {'are' if nodes[1:] else 'is'} powered off"
    remedies = [remedy._replace(conditions=(is_off, *remedy.conditions)) for remedy in remedies]
    return explanation._replace(
        is_reached=False,
        reasons=(FactorChain(text, (factor,)), *explanation.reasons),
        remedies=tuple(remedies),
    )


def _waits_for_fencing(goal: Goal, simulator: CibSimulator, nodes: Sequence[str]) -> bool:
    if goal.aim is Aim.AVAILABLE:
        return goal.node in nodes
    pacemaker, now = simulator.cluster.pacemaker, simulator.cluster.outcome.now
    if goal.aim not in (Aim.RUNS, Aim.PROMOTED) or is_placed(goal, pacemaker, now):
        return False
    # A fence device starts without waiting.
    primitives = list(pacemaker.resources[goal.resource].primitives())
    return not (primitives and all(primitive.is_fencing for primitive in primitives))
