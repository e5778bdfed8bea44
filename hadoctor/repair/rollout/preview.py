"""What a rollout will do to the services, according to Pacemaker's scheduler. Takes no lock."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.inputs.snapshot import Text, pacemaker_of
from hadoctor.phrase import listed
from hadoctor.probe.pacemaker import live_cib
from hadoctor.remote.connection import LostError, connect
from hadoctor.remote.program import PROGRAM
from hadoctor.remote.world import Remote
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.drill.status import with_standby, without_standby
from hadoctor.repair.rollout import foresight
from hadoctor.repair.rollout.actions import (
    InMaintenance,
    OnStandby,
    Reload,
    Rollout,
    Start,
    WhileStopped,
)
from hadoctor.repair.rollout.allowed import COROSYNC, PACEMAKER
from hadoctor.repair.rollout.dangers import LIMIT, Access
from hadoctor.repair.rollout.look import View, look
from hadoctor.repair.rollout.record import Run
from hadoctor.repair.rollout.tasks import Task, every, tasks_of
from hadoctor.scheduler.moves import moves, stopped
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.target import DEFAULTS

if TYPE_CHECKING:
    from hadoctor.remote.survey import Visit

_NO_ANSWER = "cannot ask the scheduler"


class Preview(NamedTuple):
    lines: tuple[str, ...]
    """Every move, stop and outage."""
    stops_cluster: bool
    objections: tuple[str, ...]
    applies: bool = True
    """If not, another rollout of the procedure may."""


def preview(rollout: Rollout, visits: Sequence[Visit]) -> Preview:
    rollout = foresight.narrowed(rollout, [one.name for one in visits])
    tasks = tasks_of(rollout)
    whole = stops_cluster(rollout)
    with _access(visits) as access:
        view = look(access.worlds, rollout.nodes)
        if unmet := foresight.unmet(rollout, access, view):
            return Preview((), whole, unmet, applies=False)
        against = foresight.against(tasks, access, view)
        try:
            return Preview(tuple(_predicted(tasks, access, view)), whole, against)
        except (SchedulerError, SyntaxError) as error:
            return Preview((), whole, (*against, f"{_NO_ANSWER}: {error}"))


def predict_rest(run: Run, visits: Sequence[Visit]) -> tuple[str, ...]:
    """For an interrupted run. It gets no objections, as the cluster must not stay halfway; each of its
    steps is still checked."""
    with _access(visits) as access:
        try:
            return tuple(_predicted(run.remaining, access, look(access.worlds, run.rollout.nodes)))
        except (SchedulerError, SyntaxError) as error:
            return (f"{_NO_ANSWER}: {error}",)


@contextmanager
def _access(visits: Sequence[Visit]) -> Iterator[Access]:
    routes = {one.name: one.route for one in visits}
    opened: dict[str, Remote] = {}
    with ExitStack() as stack:

        def world(name: str) -> Remote:
            try:
                if name not in opened:
                    opened[name] = Remote(stack.enter_context(connect(routes[name], PROGRAM)))
            except (LostError, KeyError) as error:
                raise RefusedError(f"{name} cannot be reached") from error
            return opened[name]

        yield Access(world, routes)


def stops_cluster(rollout: Rollout) -> bool:
    return any(
        isinstance(action, WhileStopped)
        and set(action.nodes) >= set(rollout.nodes)
        and (COROSYNC in action.units or PACEMAKER in action.units)
        for _, action, _ in every(tasks_of(rollout))
    )


def _predicted(tasks: tuple[Task, ...], access: Access, view: View) -> Iterator[str]:
    found = view.witness()
    daemons = (InMaintenance, OnStandby, Reload, Start, WhileStopped)
    if found is None or not any(isinstance(one.action, daemons) for one in tasks):
        return
    cib = live_cib(access.worlds(found[0]))
    if isinstance(cib, Unknown):
        raise SchedulerError(cib.why)
    with Scheduler(LIMIT, access.routes[found[0]]) as scheduler:
        yield from list(_Simulation(scheduler, cib, view).of(tasks)) or [
            "no resource moves or stops"
        ]


class _Simulation:
    """Follows the cluster through all tasks. A node that stops loses its resources like one on standby."""

    def __init__(self, scheduler: Scheduler, cib: bytes, view: View) -> None:
        self._scheduler, self._view = scheduler, view
        self._state, self._cib = settle(scheduler, cib)[:2]

    def of(self, tasks: Iterable[Task]) -> Iterator[str]:
        for _, action, inner in tasks:
            if isinstance(action, InMaintenance):
                yield "in maintenance mode, services keep running, but nothing monitors or recovers them"
            elif isinstance(action, OnStandby):
                yield from self._away((action.node,))
            elif isinstance(action, WhileStopped) and PACEMAKER in action.units:
                yield from self._away(action.nodes)
            elif isinstance(action, Start) and PACEMAKER in action.units:
                yield f"once Pacemaker runs on {listed(action.nodes)}, resources may start or move there"
            else:
                yield from self.of(inner)

    def _away(self, nodes: tuple[str, ...]) -> Iterator[str]:
        names, cib = [self._view.uname(one) for one in nodes], self._cib
        for name in names:
            cib = with_standby(cib, name)
        yield from self._step(f"without {listed(nodes)}", cib)
        yield from self._step(f"with {listed(nodes)} back", without_standby(self._cib))
        if not all(
            one in self._view.running(PACEMAKER) and self._view.nodes[one].quorate for one in nodes
        ):
            yield f"once {listed(nodes)} has joined, resources may start or move there"

    def _step(self, when: str, cib: bytes) -> Iterator[str]:
        pacemaker = pacemaker_of(Text("cib.xml", cib), DEFAULTS)
        if pacemaker is None:
            raise SchedulerError("the CIB cannot be read")
        before = self._state
        after = settle(self._scheduler, cib)
        self._cib, self._state = after.cib, after.state
        for move in moves(before, after.state, pacemaker):
            what = "is promoted on" if move.promoted else "moves to"
            yield f"{when}: {move.resource} {what} {listed(move.to)}, with a short outage"
        down = stopped(before, after.state, pacemaker)
        if down:
            yield f"{when}: OUTAGE of {listed(down, len(down))}"
