"""Looks at the cluster until a condition holds. Anything unexpected raises RefusedError."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterable

from hadoctor.repair.disk import RefusedError
from hadoctor.repair.drill.settle import BETWEEN, QUIET
from hadoctor.repair.drill.sight import Sight
from hadoctor.repair.rollout import guards
from hadoctor.repair.rollout.crew import Crew
from hadoctor.repair.rollout.dangers import Access
from hadoctor.repair.rollout.look import View, look

PATIENCE = 90.0
"""Seconds for a condition while the cluster does nothing."""
LONGEST = 2 * 3600.0
"""Seconds while resources start or stop. They have timeouts of their own, and a database may need an hour."""
PAUSE_MAX = 3.0
Reasons = Callable[[View], Iterable[str]]


class Watch:
    def __init__(self, crew: Crew, nodes: tuple[str, ...]) -> None:
        self.crew = crew
        self.nodes = nodes
        self.access = Access(crew.world, {name: one.route for name, one in crew.visits.items()})
        self.lenient = False
        """Whether to carry on without lost nodes and despite failures, as a clean-up must."""
        self._failures: set[tuple[str, ...]] | None = None

    def look(self) -> View:
        view = look(self.crew.world, self.nodes)
        if not self.lenient:
            refuse(view.lost.values())
            self._no_new_failure(view)
        return view

    def until(self, reasons: Reasons, times: int = 1) -> View:
        """Until there has been no reason in that many consecutive looks."""
        start = active = time.monotonic()
        quiet = 0
        while True:
            view = self.look()
            why = next(iter(reasons(view)), "")
            quiet = 0 if why else quiet + 1
            if quiet >= times:
                return view
            now = time.monotonic()
            active = now if _at_work(view) else active
            if why and (now > active + PATIENCE or now > start + LONGEST):
                raise RefusedError(f"after {now - start:.0f} s: {why}")
            # Each look starts programs on all nodes, so they get rarer during a long wait.
            time.sleep(min(BETWEEN + (now - start) / 8, PAUSE_MAX))

    def at_rest(self, excused: Collection[str] = (), reasons: Reasons = lambda _: ()) -> View:
        return self.until(lambda view: (*reasons(view), *guards.unsettled(view, excused)), QUIET)

    def _no_new_failure(self, view: View) -> None:
        found = view.witness()
        if found is None or not found[1].cluster.dc:
            return
        failures = {(one.task, one.resource, one.node) for one in found[1].cluster.failures}
        if self._failures is None:
            self._failures = set(failures)
        new = sorted(failures - self._failures)
        refuse("the {} of '{}' on '{}' has failed".format(*one) for one in new)


def refuse(reasons: Iterable[str]) -> None:
    for why in reasons:
        raise RefusedError(why)


def _at_work(view: View) -> bool:
    sights = (one.sight for one in view.nodes.values())
    return any(isinstance(one, Sight) and one.controller == "S_TRANSITION_ENGINE" for one in sights)
