"""Chooses the commands that make Pacemaker forget the failures or the history of one resource.

Without --force, `crm_resource` acts on the whole group or clone. With it, `--cleanup` only finds the failed
actions of a clone's first instance, and `--refresh` finds those of any."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure, without_instance_number
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.repair.work.step import Argv


def cleanup_commands(
    resource: Instances, nodes: Sequence[str], state: ClusterState, *, at_once: bool = False
) -> tuple[Argv, ...]:
    """Returns the commands that clear all instances of a resource on these nodes, and no other resource.

    There is one for each node. `at_once` says that they are all the nodes where it has failed, and asks for
    one command if that is possible."""
    commands = tuple(_cleanup_on(node, resource, state) for node in nodes)
    without_node = {command[:-1] for command in commands}
    needs_node = resource.first.is_clone_instance and any(
        _has_failed_neighbour(resource, node, state) for node in {*nodes, *state.online_names}
    )
    return tuple(without_node) if at_once and len(nodes) > 1 and not needs_node else commands


def _cleanup_on(node: str, resource: Instances, state: ClusterState) -> Argv:
    first = resource.first
    if not first.is_clone_instance:
        return forced_cleanup(resource.id, node)
    if not _has_failed_neighbour(resource, node, state):
        # A unique clone has no resource with the plain name of its primitive.
        return "crm_resource", "--cleanup", f"--resource={first.id}", f"--node={node}"
    failed = [failure.resource for failure in resource.failures if failure.node == node]
    if failed and first.parent_kind == "group":
        return _refresh(failed[0], node)
    return forced_cleanup(first.id, node)


def _has_failed_neighbour(resource: Instances, node: str, state: ClusterState) -> bool:
    """Returns whether another resource in the same clone or bundle has a failure on record on a node."""
    outermost = resource.first.parents[:1]
    inside = (item for item in state.resources if item.parents[:1] == outermost)
    others = {without_instance_number(item.id) for item in inside} - {resource.id}
    records: list[Failure | FailCount] = [*state.failures, *state.failed_probes, *state.fail_counts]
    return any(
        record.node == node and without_instance_number(record.resource) in others
        for record in records
    )


def forced_cleanup(resource: str, node: str) -> Argv:
    """Returns the cleanup that spares the rest of a group. Without a node, it is for all."""
    place = (f"--node={node}",) if node else ()
    return "crm_resource", "--cleanup", "--force", f"--resource={resource}", *place


def refresh_commands(places: Iterable[tuple[str, str]], state: ClusterState) -> list[Argv]:
    """Returns the commands that make Pacemaker probe each of these primitives on its node, and no other."""
    names = {
        item.id: dict.fromkeys(instance.id for instance in item.instances)
        for item in by_resource(state)
    }
    return [_refresh(name, node) for resource, node in places for name in names[resource]]


def _refresh(resource: str, node: str) -> Argv:
    return "crm_resource", "--refresh", "--force", f"--resource={resource}", f"--node={node}"
