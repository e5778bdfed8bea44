"""The state in a CIB according to Pacemaker itself, where that is installed."""

from __future__ import annotations

from functools import lru_cache

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.copies import plain
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import Action

LIMIT = 10.0


def simulated(cib: bytes, own: ClusterState) -> ClusterState:
    """`own`: our reading of the same CIB. It has the failures and options, and is all that there is if
    crm_simulate is missing or rejects the CIB."""
    if (found := _asked(cib)) is None:
        return own
    state, actions = found
    # The scheduler saves its input before it acts, so these are not stuck.
    next_ = (plain(one.resource) for one in actions if one.task in ("start", "promote"))
    pending = tuple(dict.fromkeys((*own.pending, *next_)))
    return own._replace(nodes=state.nodes, resources=state.resources, pending=pending)


@lru_cache(maxsize=1)
def _asked(cib: bytes) -> tuple[ClusterState, tuple[Action, ...]] | None:
    """All nodes of a text usually share one CIB."""
    try:
        with Scheduler(LIMIT) as scheduler:
            return scheduler.now(cib)
    except SchedulerError:
        return None
