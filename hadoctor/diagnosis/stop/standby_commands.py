"""The commands with which a program empties nodes that have no hadoctor, and brings the services back."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import Command, joined, sh
from hadoctor.diagnosis.stop import ExaminedCluster, StopPlan
from hadoctor.diagnosis.stop.request_commands import request_commands
from hadoctor.model.pacemaker.services import site_request_names
from hadoctor.phrase import stop_question
from hadoctor.scheduler.cib_xml import STANDBY

WAIT_SECONDS = 600
"""The limit of each printed wait."""
_WAIT_FOR_ACTIONS = sh("crm_resource --wait --timeout={}", f"{WAIT_SECONDS}s")
_NOTHING_STARTS = sh("crm_mon --one-shot | sed -nE {}", "/ (Starting|Promoting|Migrating) /{p;q1}")
"""In Pacemaker 2.1.5, `crm_resource --wait` does not wait for the start of a resource that has no monitor.
`crm_resource --locate` would already show it on its new node."""


def emptying_commands(
    plan: StopPlan, cluster: ExaminedCluster, nodes: Sequence[str]
) -> Iterator[Command]:
    """Yields the commands that move the services away, and those that fail unless they have arrived."""
    if not nodes:
        # An answer from files has made no request.
        if not cluster.live and site_request_names():
            yield from request_commands(plan, cluster)
        return
    # Like that of a drill, this standby ends with the stop.
    for name in nodes:
        yield sh("crm_standby --node {} --lifetime reboot --update on", name)
    yield _WAIT_FOR_ACTIONS
    yield _NOTHING_STARTS
    yield from _arrival_checks(plan, cluster)
    yield from request_commands(plan, cluster)


def _arrival_checks(plan: StopPlan, cluster: ExaminedCluster) -> Iterator[Command]:
    stopped_nodes = [word for name in plan.nodes for word in ("-e", name)]
    # crm_resource shows no role for a bundle.
    cloned = {item.id for item in cluster.state.resources if item.parent_kind == "clone"}
    for change in plan.changes:
        locate = sh("crm_resource --locate --resource {}", change.resource)
        if change.action in ("move", "restart"):
            yield sh("{} --quiet | grep -vxF {}", locate, stopped_nodes)
        elif change.action == "promote" and change.resource in cloned:
            yield sh("{} | grep -E {}", locate, " (Promoted|Master)$")


def retreat_commands(
    plan: StopPlan, cluster: ExaminedCluster, nodes: Sequence[str]
) -> Iterator[Command]:
    """Yields the commands that bring the services back if they do not work after the standby."""
    shell = cluster.shell
    # A program may have set a lasting standby of its own instead.
    for name in nodes:
        yield sh("crm_attribute --node {} --name {} --lifetime reboot --delete", name, STANDBY)
        yield shell.online(name)
    yield _WAIT_FOR_ACTIONS
    moved = (change for change in plan.changes if change.action in ("move", "promote"))
    members = {node.name for node in cluster.state.nodes if node.type == "member"}
    targets = sorted(members.intersection(name for change in moved for name in change.nodes))
    if targets:
        # With --on, the nodes' own settings are not used, and their requests would block the answer.
        settings = cluster.config_options if cluster.on_options else ()
        # The question keeps a replica that has not caught up yet from being promoted.
        question = stop_question(targets, (*cluster.source_options, *settings))
        yield joined(" && ", (question, *map(shell.standby, targets)))
        yield joined("; ", (_WAIT_FOR_ACTIONS, *map(shell.online, targets)))
