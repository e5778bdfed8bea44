"""Plans a cleanup for a person as what it is: an experiment. `docs/decisions.md` compares it with the plain
command.

A node on which the cause is still in view gets none. While the resource is down, one node is tried at a time.
The others keep their failures, as a start on this one says nothing about them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import best_member_view, pacemaker_name
from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import effective_exit_code
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.instances import by_resource
from hadoctor.repair.gate.cib_effects import Cleanup, cib_effect, cleanups_of
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.observe.failures import (
    cause_in_view,
    instances_of,
    is_mended,
    nodes_with_failures,
)
from hadoctor.repair.observe.health import ResourceHealth, partition_health
from hadoctor.repair.observe.last_primary import data_ages, has_single_primary
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.observe.strays import ruled_out
from hadoctor.repair.plan.cib_prediction import predict_cib
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.failures import (
    OCF_ERR_CONFIGURED,
    cleanup_command,
    cleanup_title,
    may_have_left_copy,
)
from hadoctor.repair.work.step import EDITS_CIB, Argv, Disruption, Repair, Run, Stake, Step
from hadoctor.scheduler.history import without_failures


def with_trials(plan: Plan, snapshots: Snapshots, access: NodeAccess) -> Plan:
    repairs: list[Repair] = []
    trials: list[Repair] = []
    replaced = dict.fromkeys(item.cleanup for item in plan.procedures if item.cleanup)
    held_back = [repair for repair in replaced if repair not in plan.repairs]
    for repair in (*plan.repairs, *held_back):
        cleanups = cleanups_of(repair)
        if not cleanups:
            repairs.append(repair)
            continue
        resource, nodes = cleanups[0].resource, [cleanup.node for cleanup in cleanups]
        hopeful = [node for node in nodes if not cause_in_view(resource, node, snapshots)]
        if not _serves(resource, snapshots):
            # Many corrections leave no trace, such as a server that answers again.
            turns = _turns(resource, nodes, hopeful, snapshots, access)
            if not turns and _would_start_elsewhere(resource, nodes, snapshots, access):
                turns = [nodes]
        elif repair in held_back:
            turns = [[node] for node in hopeful if is_mended(resource, node, snapshots)]
        elif hopeful == nodes:
            repairs.append(repair)
            continue
        else:
            turns = [[node] for node in hopeful]
        trials += (_trial(repair, turn) for turn in turns)
    repairs = [_for_all_instances(repair, snapshots) for repair in repairs]
    trials = [_for_all_instances(trial, snapshots) for trial in trials]
    return plan._replace(repairs=(*repairs, *trials), trials=tuple(trials))


def _for_all_instances(repair: Repair, snapshots: Snapshots) -> Repair:
    """Lets the cleanup of a clone reach each stopped instance.

    Scripts keep their command, as the saved plans of earlier releases compare it."""

    def adapted(step: Step) -> Step:
        if isinstance(step, Run) and isinstance(effect := cib_effect(step.do), Cleanup):
            return step._replace(do=_command(effect.resource, effect.node, snapshots))
        return step

    return repair._replace(steps=tuple(map(adapted, repair.steps)))


def _command(resource: str, node: str, snapshots: Snapshots) -> Argv:
    """An instance that runs keeps the narrower command, as erasing its history can restart other services."""
    instances = instances_of(resource, snapshots)
    if instances is None or instances.first.parent_kind != "clone":
        return cleanup_command(resource, node)
    runs_there = node in instances.nodes if node else bool(instances.nodes)
    return cleanup_command(resource, node, is_whole_clone=not runs_there)


def _serves(resource: str, snapshots: Snapshots) -> bool:
    instances = instances_of(resource, snapshots)
    return bool(instances and instances.nodes and not instances.unpromoted)


def _turns(
    resource: str,
    nodes: Sequence[str],
    hopeful: Sequence[str],
    snapshots: Snapshots,
    access: NodeAccess,
) -> list[list[str]]:
    """Returns the nodes that each trial of a resource that is down clears, in the order to try them."""
    one_by_one, all_at_once = [[node] for node in hopeful], [list(nodes)]
    view = best_member_view(snapshots)
    if not (hopeful and nodes[1:] and view):
        return one_by_one
    names = {pacemaker_name(member, view.state): member.name for member in snapshots.members}
    state = partition_health(access, view.member.name, view.state)
    if not isinstance(state, ResourceHealth) or resource not in state.pacemaker.resources:
        return all_at_once
    if has_single_primary(state.pacemaker.resources[resource]):
        # The first replica to start becomes the primary. If none is known to be right, its agent chooses.
        newest = data_ages(state, resource).newest
        in_order = sorted(one_by_one, key=lambda turn: turn[0] not in newest)
        return in_order if newest else all_at_once
    # A cleanup lets Pacemaker find a copy that was started by hand, but only on the nodes that it clears.
    searched = (name for name in nodes if name in names)
    empty = {
        name
        for name in searched
        if resource in ruled_out(access.world(names[name]), state.pacemaker)
    }
    is_safe = all({*empty, node} == {*nodes} for node in hopeful)
    return one_by_one if is_safe else all_at_once


def _would_start_elsewhere(
    resource: str, nodes: Sequence[str], snapshots: Snapshots, access: NodeAccess
) -> bool:
    """The error "not configured" on one node keeps a resource off all others too, until its cleanup."""
    instances, view = instances_of(resource, snapshots), best_member_view(snapshots)
    if not (
        instances and view and OCF_ERR_CONFIGURED in map(effective_exit_code, instances.failures)
    ):
        return False
    world = access.world(view.member.name)
    cib = live_cib(world)
    if isinstance(cib, Unknown):
        return False
    after = predict_cib(cib, without_failures(cib, instances, nodes), world)
    starts = () if isinstance(after, str) else after.starts
    return any(
        without_instance_number(id_) == resource and node not in nodes for id_, node in starts
    )


def _trial(repair: Repair, nodes: Sequence[str]) -> Repair:
    """It has no step that waits. The verification diagnoses meanwhile, and so sees what a hanging agent
    waits for."""
    cleanups, step = cleanups_of(repair), repair.steps[0]
    assert isinstance(step, Run)
    resource = cleanups[0].resource
    # After a command for one of several nodes, the start could come before the probe on the next.
    command = cleanup_command(resource) if nodes[1:] else cleanup_command(resource, nodes[0])
    trial = repair._replace(
        title=cleanup_title(resource, nodes),
        steps=(step._replace(do=command),),
        cleared_nodes=tuple(nodes),
    )
    if len(nodes) == len(cleanups):
        return trial
    # The gate predicts it for this node alone.
    return trial._replace(preview=(), affected=(), disruption=Disruption.RESTART)


def cleanups_to_type(snapshots: Snapshots, gate: Gate) -> Iterator[Argv]:
    """Yields the plain cleanup of each resource that is not tried, as its cause is in view. hadoctor may be
    wrong about that. It leaves out one to which the gate objects, or which puts data at stake."""
    view = best_member_view(snapshots)
    if view is None:
        return
    for resource in by_resource(view.state):
        nodes = nodes_with_failures(resource, view.state)
        in_view = [cause_in_view(resource.id, node, snapshots) for node in nodes]
        if not (nodes and all(in_view)) or may_have_left_copy(resource):
            continue
        step = Run(_command(resource.id, "", snapshots), EDITS_CIB)
        repair = Repair("", (), (step,), cleared_nodes=tuple(nodes))
        prediction = gate.repair(view.member.name, repair)
        stakes = [risk.stake for risk in prediction.risks]
        stakes += (item.stake for item in prediction.unchecked if item.stake)
        if not prediction.objections and max(stakes, default=Stake.OTHER) <= Stake.OUTAGE:
            yield step.do
