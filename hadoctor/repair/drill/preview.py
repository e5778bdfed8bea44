"""Pacemaker's prediction for putting a node on standby. The scheduler knows neither agents nor
applications: only the drill itself shows whether a resource really starts on the other node."""

from __future__ import annotations

from functools import partial
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.cib_status import with_standby
from hadoctor.scheduler.moves import Down, Move, down, moves, stopped, without
from hadoctor.scheduler.preview import BusyError, preview
from hadoctor.scheduler.reasons import reasons
from hadoctor.scheduler.simulate import NAME, Scheduler
from hadoctor.scheduler.situation import Situation

LIMIT = 60.0
"""Seconds for all simulations together."""


class Preview(NamedTuple):
    program: str
    """The scheduler and its version: `crm_simulate 2.1.5`."""
    before: ClusterState
    moves: tuple[Move, ...] = ()
    down: tuple[Down, ...] = ()
    """Resources that would be down."""
    busy: bool = False
    """The cluster already has pending actions; nothing else is known then."""
    fenced: tuple[str, ...] = ()
    """The nodes that would be fenced."""
    rests: bool = True

    def same(self, other: Preview) -> bool:
        """Whether both make the same prediction."""
        return self[2:] == other[2:]


def standby_preview(cib: bytes, node: str, pacemaker: Pacemaker) -> Preview:
    """Raises SchedulerError if the scheduler gives no answer."""
    with Scheduler(LIMIT) as scheduler:
        program = f"{NAME} {scheduler.version()}".strip()
        try:
            before, after = preview(scheduler, cib, with_standby(cib, node))
        except BusyError:
            return Preview(program, ClusterState(""), busy=True)
        rest = without(after.state, node, pacemaker)
        search = partial(reasons, scheduler, Situation(pacemaker, after.cib), gone=node)
        missing = down(stopped(before, rest, pacemaker), rest, pacemaker, search)
    return Preview(
        program,
        before,
        moves(before, after.state, pacemaker),
        missing,
        fenced=tuple(sorted(after.fenced)),
        rests=after.finished,
    )
