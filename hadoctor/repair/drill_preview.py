"""Asks the scheduler what a drill's standby would move, and what would stay down."""

from __future__ import annotations

from functools import partial
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.cib_xml import with_standby
from hadoctor.scheduler.moves import Move, find_moves
from hadoctor.scheduler.node_loss import state_after_loss
from hadoctor.scheduler.preview import BusyError, preview
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.stopped import DownResource, explain_stopped, find_stopped
from hadoctor.scheduler.why.down_reasons import find_reasons

PREVIEW_TIMEOUT = 60.0


class DrillPreview(NamedTuple):
    """Pacemaker's prediction for a standby. Only the drill shows whether a resource really starts."""

    program: str
    """The scheduler and its version: `crm_simulate 2.1.5`."""
    before: ClusterState
    moves: tuple[Move, ...] = ()
    down: tuple[DownResource, ...] = ()
    busy: bool = False
    """Whether the cluster already has pending actions. The other fields then hold no prediction."""
    settles: bool = True  # whether the cluster comes to rest after the standby

    def predicts_the_same(self, other: DrillPreview) -> bool:
        return self[2:] == other[2:]  # all but `program` and `before`


def standby_preview(cib: bytes, node: str, pacemaker: Pacemaker) -> DrillPreview:
    """Predicts a standby of the node. Raises SchedulerError if the scheduler gives no answer."""
    with Scheduler(PREVIEW_TIMEOUT) as scheduler:
        program = f"{CRM_SIMULATE} {scheduler.version()}".strip()
        try:
            before, after = preview(scheduler, cib, with_standby(cib, node))
        except BusyError:
            return DrillPreview(program, ClusterState(""), busy=True)
        state = state_after_loss(after.state, node, pacemaker)
        search = partial(find_reasons, scheduler, Situation(pacemaker, after.cib), lost_node=node)
        missing = explain_stopped(find_stopped(before, state, pacemaker), state, pacemaker, search)
    return DrillPreview(
        program, before, find_moves(before, after.state, pacemaker), missing, settles=after.finished
    )
