"""Finds all losses of nodes in the logs, each with its incident and the time at which its services
stopped."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.nodes.absence_incident import (
    ExplainedAbsence,
    certainly_down_by,
    explain_absence,
)
from hadoctor.diagnosis.history.nodes.absences import find_absences
from hadoctor.diagnosis.history.nodes.common_causes import merge_common_causes
from hadoctor.diagnosis.history.nodes.event_index import EventIndex
from hadoctor.diagnosis.history.nodes.near_misses import near_misses
from hadoctor.diagnosis.history.nodes.proxmox_guests import guest_migrations
from hadoctor.facts.logs.incidents import Incident, Trigger


class NodeLoss(NamedTuple):
    """The absence of one node, with what is needed to link resource actions to it."""

    incident: Incident
    """The incident, with only the steps about nodes. Losses with a common cause share one incident."""
    node: str
    earliest: float
    latest: float
    """The node's services stopped answering between `earliest` and `latest`."""
    rejoined_at: float | None
    fencing_ordered_at: float | None
    reason: str = ""
    """The scheduler's reason for the fencing, such as "db failed there"."""
    minority_nodes: tuple[str, ...] = ()
    """The nodes that were outside the cluster's partition. Their own scheduler's plans between `earliest`
    and `rejoined_at` are not those of the cluster."""


def find_losses(index: EventIndex) -> list[NodeLoss]:
    """Returns all losses of nodes in the logs, each with its incident."""
    explained = [explain_absence(index, absence) for absence in find_absences(index)]
    return [_build_loss(item, incident) for item, incident in merge_common_causes(explained)]


def incidents_without_loss(index: EventIndex, node_losses: Sequence[NodeLoss]) -> list[Incident]:
    """Returns the incidents in which no node was lost: near misses, and migrations in Proxmox VE. No
    resource actions are added to these later."""
    return [
        *near_misses(index, [loss.incident for loss in node_losses]),
        *guest_migrations(index),
    ]


def _build_loss(explained: ExplainedAbsence, incident: Incident) -> NodeLoss:
    """Returns the loss for an absence, with the period in which the node's services stopped answering."""
    case, cause = explained.case, explained.cause
    absence, decision = case.absence, case.fencing.decision
    earliest, latest = max(cause.start, case.onset), certainly_down_by(case, cause)
    if cause.trigger is Trigger.SHUT_DOWN:
        earliest = latest = absence.marks[0].time
    elif cause.trigger in (Trigger.WENT_SILENT, Trigger.DAEMON_DIED, Trigger.FAILURE):
        earliest = cause.start
    # A node that logged the split itself was still running, in a partition of its own.
    lost_node_view = case.split and case.split.view(case.node)
    # A node without peers logs no rejoin. What it does after its restart is not caused by its absence.
    is_alone = cause.trigger is Trigger.SHUT_DOWN or not (case.split or case.fencing.ordered_at)
    returned = absence.rejoin or (case.restart if is_alone else None)
    return NodeLoss(
        incident=incident,
        node=case.node,
        earliest=min(earliest, latest),
        latest=latest,
        rejoined_at=returned.time if returned else None,
        fencing_ordered_at=case.fencing.ordered_at
        or (cause.start if cause.fencing_reason else None),
        reason=decision.get("cause") if decision else cause.fencing_reason,
        minority_nodes=(case.node,) if lost_node_view else (),
    )
