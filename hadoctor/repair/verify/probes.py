"""Verifies the probes before the end of maintenance, which erase the history of resources."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.repair.apply.precautions import probe_again
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.observe.health import LiveLoss, LossKind, ResourceHealth, resource_health
from hadoctor.repair.observe.status import poll
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.verify.recorded_actions import ActionRecord


def probe_and_compare(
    sessions: Sessions, affected: Collection[str], notify: Notify
) -> list[LiveLoss]:
    """Probes the unmanaged resources, and returns what that has interrupted. Raises RefusedError.

    Only recorded actions count. The states before and after rightly differ by what the probes have found."""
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
    losses = record.losses(polled, after) if isinstance(after, ResourceHealth) else ()
    return [loss for loss in losses if loss.kind is not LossKind.UNCHECKED]
