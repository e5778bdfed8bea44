"""Verifies the probes before the end of maintenance, which erase the history of resources."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.repair.apply.refresh import probe_again
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.observe.health import (
    LiveLoss,
    LossKind,
    ResourceHealth,
    resource_health,
    resource_losses,
)
from hadoctor.repair.observe.status import poll
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.verify.recorded_actions import ActionRecord


def probe_and_compare(
    sessions: Sessions, affected: Collection[str], notify: Notify
) -> list[LiveLoss]:
    """Probes the unmanaged resources, and returns what that has interrupted. Raises RefusedError.

    The states before and after rightly differ by what the probes have found about those resources."""
    access, names = sessions.access, sessions.reached(sessions)
    polled = poll(access, names)
    before = resource_health(access, polled)
    if not isinstance(before, ResourceHealth) or before.cluster.maintenance:
        # In maintenance mode, the cluster stops nothing.
        probe_again(sessions, affected, notify)
        return []
    record = ActionRecord(access, polled, before)
    probe_again(sessions, affected, notify)
    polled = poll(access, names)
    after = resource_health(access, polled)
    if not isinstance(after, ResourceHealth):
        return []
    managed = {
        without_instance_number(item.id) for item in before.cluster.resources if item.managed
    }
    stopped = (loss for loss in resource_losses(before, after) if loss.kind is LossKind.OUTAGE)
    recorded = (
        loss for loss in record.losses(polled, after) if loss.kind is not LossKind.UNCHECKED
    )
    return [*recorded, *(loss for loss in stopped if loss.subject in managed)]
