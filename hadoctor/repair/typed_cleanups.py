"""Lets the gate predict the cleanups that a run does not offer, but prints for the user to type."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor import thing
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import MemberView, best_member_view
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.phrase import listed
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import RepairPlan, TypedCleanup
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.failures import nodes_with_failures
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.plan.planners.failures import may_have_left_copy
from hadoctor.repair.plan.retry_offer import RetryOffer, retry_offer
from hadoctor.repair.work.cleanups import cleanup_commands
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import EDITS_CIB, Harm, Repair, Run


def with_typed_cleanups(plan: RepairPlan, snapshots: Snapshots, gate: Gate) -> RepairPlan:
    """Returns the plan with the prediction of each such cleanup, also in the procedure that prints it."""
    view = best_member_view(snapshots)
    if view is None:
        return plan
    procedures = [item for node in plan.by_node.values() for item in node.procedures]
    typed = []
    for resource in by_resource(view.state):
        if not nodes_with_failures(resource, view.state):
            continue
        # hadoctor may be wrong about a cause that it sees.
        is_in_view = retry_offer(resource.id, snapshots) is RetryOffer.AFTER_CORRECTION
        is_wanted = is_in_view and not may_have_left_copy(resource)
        if is_wanted or any(_clears(procedure, resource.id) for procedure in procedures):
            typed.append(_predicted(resource, view, gate, is_wanted=is_wanted))
    by_node = {
        name: node._replace(procedures=tuple(_warned(item, typed) for item in node.procedures))
        for name, node in plan.by_node.items()
    }
    return plan._replace(by_node=by_node, typed_cleanups=tuple(typed))


def _predicted(
    resource: Instances, view: MemberView, gate: Gate, *, is_wanted: bool
) -> TypedCleanup:
    nodes = nodes_with_failures(resource, view.state)
    commands = cleanup_commands(resource, nodes, view.state, at_once=True)
    steps = tuple(Run(command, EDITS_CIB) for command in commands)
    prediction = gate.repair(view.member.name, Repair("", (), steps, cleared_nodes=tuple(nodes)))
    is_dangerous = prediction.objections or prediction.is_dangerous
    warning = "; ".join(_warnings(prediction))
    return TypedCleanup(resource.id, commands, warning, is_suggested=is_wanted and not is_dangerous)


def _warnings(prediction: Prediction) -> Iterator[str]:
    """Yields a clause for the services that would move, one for those that would stop, and one for each
    thing that is worse than an outage."""
    moved = {loss.subject for loss in prediction.outages if loss.kind is LossKind.MOVE}
    if moved:
        yield f"it will move {listed(sorted(moved))}, with a short outage"
    if stopped := {loss.subject for loss in prediction.outages} - moved:
        yield f"it will interrupt {listed(sorted(stopped))}"
    restarted = prediction.subjects_of(Harm.RESTART)
    if restarted and not prediction.outages:
        yield f"it may restart {listed(restarted)}"
    yield from prediction.objections
    yield from (
        risk.sentence or risk.text for risk in prediction.all_risks if risk.harm > Harm.OUTAGE
    )


def _clears(procedure: Procedure, resource: str) -> bool:
    about = {part for cure in procedure.cures for part in cure.about[:1]}
    return procedure.is_cleanup and not about.isdisjoint(thing.resources(resource))


def _warned(procedure: Procedure, typed: Sequence[TypedCleanup]) -> Procedure:
    warnings = (item.warning for item in typed if _clears(procedure, item.resource))
    lines = (f"Before you run the cleanup: {warning}." for warning in warnings if warning)
    return procedure._replace(steps=(*lines, *procedure.steps))
