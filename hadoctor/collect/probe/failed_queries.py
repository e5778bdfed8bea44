"""Keeps a probe from taking "no answer" for "nothing there".

A probe may read a missing file as an empty one. But if a query times out, is denied or fails, the whole
fact is Unknown, whatever the probe returns. A probe that can do without an answer wraps its world in
`best_effort`. Its fact is then kept, and the failure is recorded in the fact `Gaps`."""

from __future__ import annotations

import threading
from collections import Counter
from collections.abc import Callable
from copy import copy
from functools import partial
from threading import Event
from typing import Any, cast

from hadoctor.collect.probe.declarations import is_declared_command
from hadoctor.collect.probe.world import COMMAND_TIMEOUT, DirectWorld, World
from hadoctor.facts import Missing, Unknown


class SharedAnswers:
    """The answers during one run of the probes on a node, so that each query is made once although many
    probes need it."""

    def __init__(self) -> None:
        self._locks: dict[str, threading.Lock] = {}
        self._answers: dict[str, Any] = {}

    def get(self, key: str, ask: Callable[[], Any]) -> Any:
        """Returns the answer for `key`, and calls `ask` if there is none yet. Waits if another probe is
        making that query."""
        with self._locks.setdefault(key, threading.Lock()):
            if key not in self._answers:
                self._answers[key] = ask()
            return self._answers[key]


_FAILURE_KINDS = frozenset(
    (Missing.NO_ANSWER, Missing.NO_PERMISSION, Missing.NOT_EXECUTABLE, Missing.OTHER)
)
"""The kinds of Unknown that mean that a query failed. The other kinds are answers: the thing does not
exist."""


class FailureRecordingWorld:
    """Wraps the world of one probe, and records the queries that fail."""

    def __init__(
        self, world: World, shared: SharedAnswers | None = None, *, is_intrusive: bool = False
    ) -> None:
        self._sends = is_intrusive
        """Whether the probe may send packets."""
        self._world = world
        self._shared = shared or SharedAnswers()
        self._query_counts: Counter[str] = Counter()
        """How often this probe has made each query."""
        self.fatal_failures: list[Unknown] = []
        """The failures that make the probe's fact Unknown."""
        self.tolerated_failures: list[Unknown] = []
        """The failures that only make it incomplete."""
        self.failure_kinds = _FAILURE_KINDS
        self.idle = Event()
        """Set when the probe pauses, sends packets or ends. `node._with_head_start` waits for this before
        it starts the other probes."""

    def run_probe(self, ask: Callable[[World], Any], _: World) -> Any:
        """Runs a probe in this world. Returns its fact, or the first failure of a query that it needed.

        The last argument is the plain world, which `gather` passes to every probe."""
        fact = ask(cast("World", self))
        self.idle.set()
        return self.fatal_failures[0] if self.fatal_failures else fact

    def record_if_failed(self, answer: Any) -> Any:
        """Records `answer` if it is a failure, and returns it."""
        if isinstance(answer, Unknown) and answer.kind in self.failure_kinds:
            self.fatal_failures.append(answer)
        return answer

    def _ask(self, name: str, *arguments: Any, **options: Any) -> Any:
        """Makes a query, or reuses another probe's answer to it. A probe that repeats a query wants a newer
        answer, so the key includes the number of the repetition: the second queries of all probes share a
        second answer."""
        ask = partial(getattr(self._world, name), *arguments, **options)
        key = repr((name, arguments, options))
        self._query_counts[key] += 1
        return self.record_if_failed(self._shared.get(f"{self._query_counts[key]} {key}", ask))

    def __getattr__(self, name: str) -> Any:
        if name in ("read", "tail", "stat", "names", "space", "processes", "measure"):
            return partial(self._ask, name)
        if name in ("reads", "stats", "listings"):
            return lambda *arguments: tuple(
                map(self.record_if_failed, getattr(self._world, name)(*arguments))
            )
        return getattr(object.__getattribute__(self, "_world"), name)

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> Any:
        if not is_declared_command(line := " ".join(command)):
            raise ValueError(f"no READS declares '{line}'")
        return self._ask("run", *command, limit=limit)

    def send(self, *arguments: Any) -> Any:
        if not self._sends:
            raise ValueError("the probe does not declare that it sends")
        self.idle.set()
        return self.record_if_failed(self._world.send(*arguments))

    def request(self, *arguments: Any) -> Any:
        if not self._sends:
            raise ValueError("the probe does not declare that it sends")
        return self.record_if_failed(self._world.request(*arguments))

    def pause(self, seconds: float) -> None:
        self.idle.set()
        self._world.pause(seconds)

    def on_node(self, task: Callable[..., Any], *arguments: Any) -> Any:
        if isinstance(self._world, DirectWorld):
            # Calls the wrapped world's method, because `BundleWorld` replaces some tasks, but with `self`
            # as the world, so that the task's failed queries are recorded, too.
            return type(self._world).on_node(cast("DirectWorld", self), task, *arguments)
        return self.record_if_failed(self._world.on_node(task, *arguments))


def best_effort(world: World) -> World:
    """Returns a world for queries without which the fact is incomplete, but still true."""
    if isinstance(world, FailureRecordingWorld):
        world = copy(world)
        # The copy shares its lists with the original, so its failures become tolerated ones of the original.
        world.fatal_failures = world.tolerated_failures
    return world


def tolerating(world: World, kind: Missing) -> World:
    """Returns a world in which this kind of failure counts as an answer, as for a disk that does not
    respond."""
    if isinstance(world, FailureRecordingWorld):
        world = copy(world)
        world.failure_kinds -= {kind}
    return world


def ignoring_failures(world: World) -> World:
    """Returns a world for queries that only add details. If one of them fails, the fact is neither unknown
    nor recorded as incomplete."""
    for kind in Missing:
        world = tolerating(world, kind)
    return world


def note_failure(world: World, why: Unknown) -> Unknown:
    """Records and returns a failure that only the probe can see, such as an error message instead of an
    answer."""
    if isinstance(world, FailureRecordingWorld):
        world.record_if_failed(why)
    return why


def is_unanswered(answer: object) -> bool:
    """Returns whether `answer` shows a failed query, as opposed to a value or to something that does not
    exist."""
    return isinstance(answer, Unknown) and answer.kind in _FAILURE_KINDS
