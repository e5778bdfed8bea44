"""Pacemaker's prediction for putting a node on standby. The scheduler knows neither agents nor
applications: only the drill itself shows whether a resource really starts on the other node."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.drill.status import with_standby
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.verdict.moves import moves, without
from hadoctor.verdict.settle import down, settle
from hadoctor.verdict.simulate import NAME, Scheduler
from hadoctor.verdict.state import State, read
from hadoctor.verdict.types import Down, Move

LIMIT = 60.0
"""Seconds for all simulations together."""


class Preview(NamedTuple):
    program: str
    """The scheduler and its version: `crm_simulate 2.1.5`."""
    before: State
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


def preview(cib: bytes, node: str, pacemaker: Pacemaker) -> Preview:
    """Raises SchedulerError if the scheduler gives no answer."""
    with Scheduler(LIMIT) as scheduler:
        program = f"{NAME} {scheduler.version()}".strip()
        before = read(scheduler.run(cib).out)
        if before.moving:
            return Preview(program, before, busy=True)
        after = settle(scheduler, with_standby(cib, node))
    return Preview(
        program,
        before,
        moves(before, after.state, pacemaker),
        down(before, without(after.state, node), pacemaker),
        fenced=tuple(sorted(after.fenced)),
        rests=after.at_rest,
    )
