"""Runs probes in parallel, which takes little longer than the slowest probe.

The time limits of its queries normally end a probe. One that still runs too long is abandoned, and its
fact is Unknown."""

from __future__ import annotations

import os
import re
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from copy import copy
from functools import cache, lru_cache, partial
from importlib import import_module
from threading import Event
from typing import Any, NamedTuple, TypeVar, cast

from hadoctor.collect.probe.system import ending_programs_at_exit
from hadoctor.collect.probe.world import COMMAND_TIMEOUT, DirectWorld, World
from hadoctor.facts import Missing, Unknown
from hadoctor.util.compat import is_out_of_memory, list_folder, read_text

T = TypeVar("T")
TOTAL_TIMEOUT = 30.0
"""Seconds for all probes together."""


class Probe(NamedTuple):
    """A function, `ask`, that finds one fact about a node. `kind` is the type of the fact; `name` is shown
    while the probe runs."""

    kind: type
    name: str
    ask: Callable[[World], Any]
    runs_on_bundles: bool | Callable[[World], object] = False
    """Whether the probe runs on a support bundle, where it could mistake what was not collected for
    something that does not exist. With a function, the probe runs unless that function returns Unknown."""
    pauses: bool = False
    """Whether the probe lets time pass between two queries. Such probes start first; see
    `node._with_head_start`."""
    is_intrusive: bool = False
    """Whether the probe sends packets or runs the tests of services, and so only runs with --probe, --all and
    --on."""


class ProbeResults(NamedTuple):
    facts: dict[type, Any]
    """The fact of each kind, or Unknown with the reason."""
    seconds: Mapping[str, float]
    """The duration of each probe, by name."""


def call_or_unknown(ask: Callable[[], T]) -> T | Unknown:
    """Returns the result of `ask`, or Unknown if it raises an exception. Only a lack of memory is raised
    again."""
    try:
        return ask()
    except Exception as error:  # one broken probe must not stop the others
        if is_out_of_memory(error):
            raise MemoryError from error
        return Unknown(f"the probe failed: {type(error).__name__}: {error}")


def gather(
    world: World,
    probes: Iterable[Probe],
    progress: Callable[[str, int], None] = lambda name, total: None,
    timeout: float = TOTAL_TIMEOUT,
    while_waiting: Callable[[], object] = lambda: None,
) -> ProbeResults:
    """Runs the probes in parallel, for at most `timeout` seconds.

    `progress` is called with the name of each finished probe and the number of probes. `while_waiting` is
    called once, after all probes have started."""
    started: list[Probe] = []
    facts: dict[type, Any] = {}
    seconds: dict[str, float] = {}
    ended = threading.Condition()

    def work(probe: Probe) -> None:
        start = time.monotonic()
        try:
            fact = call_or_unknown(lambda: probe.ask(world))
        except MemoryError:
            if world.answers_instantly:
                raise
            fact = Unknown("not enough memory")
        with ended:
            facts[probe.kind] = fact
            seconds[probe.name] = time.monotonic() - start
            ended.notify()

    for probe in probes:
        started.append(probe)
        if world.answers_instantly:
            work(probe)
        else:
            threading.Thread(target=work, args=(probe,), daemon=True).start()
    deadline = time.monotonic() + timeout
    # The probes' threads end with the process, and would leave their programs running.
    with ending_programs_at_exit():
        while_waiting()
        reported: set[str] = set()
        with ended:
            while len(seconds) < len(started) and ended.wait(max(0.0, deadline - time.monotonic())):
                for name in seconds.keys() - reported:
                    reported.add(name)
                    progress(name, len(started))
            final_facts = dict(facts)
            durations = dict(seconds)
    for probe in started:
        late = Unknown(f"no answer within {timeout:g} s", Missing.NO_ANSWER)
        final_facts.setdefault(probe.kind, late)
    return ProbeResults(final_facts, durations)


class BundledCommand(NamedTuple):
    """An entry of READS: a command line whose output support bundles contain."""

    line: str
    required_text: str
    """A text that every valid output contains. It identifies errors, as bundles rarely record exit
    codes."""
    other_names: tuple[str, ...] = ()
    """Patterns for further names of the output, besides the name that sos derives from `line`."""
    is_plain_text: bool = False
    """Whether bundles have only the program's ordinary text, under the names in `other_names`, instead of
    the format that `line` asks for. The probe then gets a `PlainOutput`."""


@cache
def declared(name: str) -> tuple[Any, ...]:
    """Returns the entries of PROBES or READS, as chosen by `name`, from all modules of this package."""
    return tuple(entry for module in _declaring_modules() for entry in getattr(module, name, ()))


@lru_cache(maxsize=256)
def is_declared_command(line: str) -> bool:
    """Returns whether a module declares this command line."""
    program = line.partition(" ")[0]
    return any(
        entry.line == line
        if isinstance(entry, BundledCommand)
        else entry.partition(" ")[0] == program and re.fullmatch(entry, line, re.S)
        for entry in declared("READS")
    )


@cache
def _declaring_modules() -> list[object]:
    """Imports only the modules and packages that declare PROBES or READS. Some others need psutil, which may
    be missing."""
    folder = os.path.dirname(__file__)
    modules: list[object] = []
    for entry in list_folder(folder):
        name = entry.removesuffix(".py")
        if name.startswith("_") or not name.isidentifier():
            continue
        file = os.path.join(name, "__init__.py") if name == entry else entry
        if re.search(r"\n(?:PROBES|READS) = ", read_text(os.path.join(folder, file))):
            modules.append(import_module(f"{__package__}.{name}"))
    return modules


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


class WatchedWorld:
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

        The last argument is the unwatched world, which `gather` passes to every probe."""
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

    def pause(self, seconds: float) -> None:
        self.idle.set()
        self._world.pause(seconds)

    def on_node(self, task: Callable[..., Any], *arguments: Any) -> Any:
        if isinstance(self._world, DirectWorld):
            # Calls the wrapped world's method, because `BundleWorld` replaces some tasks, but with `self`
            # as the world, so that the task's queries are watched, too.
            return type(self._world).on_node(cast("DirectWorld", self), task, *arguments)
        return self.record_if_failed(self._world.on_node(task, *arguments))


def best_effort(world: World) -> World:
    """Returns a world for queries without which the fact is incomplete, but still true."""
    if isinstance(world, WatchedWorld):
        world = copy(world)
        # The copy shares its lists with the original, so its failures become tolerated ones of the original.
        world.fatal_failures = world.tolerated_failures
    return world


def tolerating(world: World, kind: Missing) -> World:
    """Returns a world in which this kind of failure counts as an answer, as for a disk that does not
    respond."""
    if isinstance(world, WatchedWorld):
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
    if isinstance(world, WatchedWorld):
        world.record_if_failed(why)
    return why


def is_unanswered(answer: object) -> bool:
    """Returns whether `answer` shows a failed query, as opposed to a value or to something that does not
    exist."""
    return isinstance(answer, Unknown) and answer.kind in _FAILURE_KINDS
