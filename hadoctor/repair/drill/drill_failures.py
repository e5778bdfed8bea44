"""Finds the failures that a drill has caused, and what is still down at its end.

The drill clears only new failures of what it has moved, and each only once.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.replication import why_not_rejoining
from hadoctor.repair.drill.drill_permission import DrillPlan
from hadoctor.repair.observe.failures import instances_in
from hadoctor.repair.work.cleanups import cleanup_commands
from hadoctor.repair.work.step import Argv
from hadoctor.scheduler.moves import ActiveNodes, active_nodes
from hadoctor.scheduler.stopped import (
    DownResource,
    explain_by_failures,
    explain_stopped,
    find_stopped,
)


class OwnFailure(NamedTuple):
    resource: str
    node: str
    task: str
    cleanup: Argv
    """The command that clears it."""
    needs_person: bool = False
    """Whether the resource may still run there, or the cleanup would take an older failure with it."""


def own_failures(plan: DrillPlan, before: ClusterState, now: ClusterState) -> Iterator[OwnFailure]:
    """Yields the new failures of the instances that the drill has stopped, started or promoted."""
    places = active_nodes(before, plan.pacemaker)
    not_stopped = {failure.resource for failure in now.failures if failure.task == "stop"}
    counted = {(count.resource, count.node) for count in before.fail_counts}
    for failure in now.failures:
        resource, node = without_instance_number(failure.resource), failure.node
        instances = instances_in(resource, now)
        if not instances or failure in before.failures or resource not in plan.handover.affected:
            continue
        has_stayed = node != plan.node and node in places.get(resource, ActiveNodes()).nodes
        if has_stayed and failure.task == "monitor":
            continue
        key = (failure.resource, node)
        older_tasks = {old.task for old in before.failures if (old.resource, old.node) == key}
        (cleanup,) = cleanup_commands(instances, [node], now)
        needs_person = failure.resource in not_stopped or failure.task in older_tasks
        has_older = bool(older_tasks) or key in counted
        if has_older and "--refresh" in cleanup:
            needs_person = True
        elif has_older:
            cleanup += (f"--operation={failure.task}", f"--interval={failure.interval}ms")
        yield OwnFailure(resource, node, failure.task, cleanup, needs_person)


def still_down(plan: DrillPlan, before: ClusterState, now: ClusterState) -> Iterator[DownResource]:
    """Yields what ran before and runs nowhere, and the clones that a failure has left smaller."""
    pacemaker = plan.pacemaker
    stopped = find_stopped(before, now, pacemaker)
    yield from explain_by_failures(
        explain_stopped(stopped, now, pacemaker), now.failures, pacemaker
    )
    old, new = active_nodes(before, pacemaker), active_nodes(now, pacemaker)
    for failure in own_failures(plan, before, now):
        old_nodes = old.get(failure.resource, ActiveNodes()).nodes
        new_nodes = new.get(failure.resource, ActiveNodes()).nodes
        if failure.resource not in stopped and len(new_nodes) < len(old_nodes):
            why = f"its {failure.task} has failed on '{failure.node}', where it no longer runs"
            if preparation := why_not_rejoining(pacemaker.resources[failure.resource]):
                why += f"; before the command below can help, {preparation}"
            yield DownResource(failure.resource, why)


def restart_commands(plan: DrillPlan, failures: Collection[OwnFailure]) -> list[Command]:
    """Returns the commands with which a person starts failed resources again. A ban keeps each from the new
    node on which it has failed, until it runs."""
    banned = dict.fromkeys(
        (failure.resource, failure.node)
        for failure in failures
        if failure.node not in plan.handover.before.get(failure.resource, ActiveNodes()).nodes
    )
    shell = plan.examination.cluster.shell
    commands = [shell.ban(resource, node) for resource, node in banned]
    commands += [sh("{}", failure.cleanup) for failure in failures]
    commands.append(sh("crm_resource --wait"))
    commands += [shell.end_ban(resource, node) for resource, node in banned]
    return commands
