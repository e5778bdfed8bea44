"""Declares probes, runs them all at once, and keeps them from taking "no answer" for "nothing there"."""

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

from hadoctor.collect.probe.world import LIMIT, Direct, World
from hadoctor.facts import Missing, Unknown
from hadoctor.util.compat import exhausted
from hadoctor.util.package_data import list_folder, read_text

# Runs all probes at once; the whole takes little longer than the slowest.
#
# A probe is a function from the world to a fact of one kind; it is registered in PROBES. It ends by the
# limits of what it asks; one that does not is left behind, and its fact is Unknown.

T = TypeVar("T")
WHOLE = 30.0
"""Seconds for all probes together."""


class Probe(NamedTuple):
    """`kind`: the type of the fact. `name`: shown while the probe runs."""

    kind: type
    name: str
    ask: Callable[[World], Any]
    in_bundle: bool | Callable[[World], object] = False
    """Whether it runs on a support bundle, where it may take what was not collected for something
    that does not exist. A function is a question that the bundle must be able to answer."""
    waits: bool = False
    """Whether it lets time pass between two questions. Such probes start first."""
    sends: bool = False
    """Whether it sends packets, and so only runs with --probe, --all and --on."""


class Gathered(NamedTuple):
    facts: dict[type, Any]
    """By kind; Unknown with the reason if there is no answer."""
    seconds: Mapping[str, float]
    """The duration of each probe, by name."""


def attempt(ask: Callable[[], T]) -> T | Unknown:
    try:
        return ask()
    except Exception as error:  # one broken probe must not stop the others
        if exhausted(error):
            raise MemoryError from error
        return Unknown(f"the probe failed: {type(error).__name__}: {error}")


def gather(
    world: World,
    probes: Iterable[Probe],
    progress: Callable[[str, int], None] = lambda name, total: None,
    whole: float = WHOLE,
    meanwhile: Callable[[], object] = lambda: None,
) -> Gathered:
    """`progress` is called with the name of each finished probe, and the number of probes."""
    started: list[Probe] = []
    facts: dict[type, Any] = {}
    seconds: dict[str, float] = {}
    ended = threading.Condition()

    def work(probe: Probe) -> None:
        start = time.monotonic()
        try:
            found = attempt(lambda: probe.ask(world))
        except MemoryError:
            if world.instant:
                raise
            found = Unknown("not enough memory")
        with ended:
            facts[probe.kind] = found
            seconds[probe.name] = time.monotonic() - start
            ended.notify()

    for probe in probes:
        started.append(probe)
        if world.instant:
            work(probe)
        else:
            threading.Thread(target=work, args=(probe,), daemon=True).start()
    deadline = time.monotonic() + whole
    meanwhile()
    told: set[str] = set()
    with ended:
        while len(seconds) < len(started) and ended.wait(max(0.0, deadline - time.monotonic())):
            for name in seconds.keys() - told:
                told.add(name)
                progress(name, len(started))
        known = dict(facts)
        taken = dict(seconds)
    for probe in started:
        late = Unknown(f"no answer within {whole:g} s", Missing.NO_ANSWER)
        known.setdefault(probe.kind, late)
    return Gathered(known, taken)


# Finds what the modules of this package declare: their PROBES, and in READS what they read.
#
# READS has regular expressions for the command lines that the module runs; no probe can run another.
# Each begins with the plain name of its program. Those that begin with a slash are the files that the
# module needs from a support bundle.


class Recorded(NamedTuple):
    """In READS: a command line whose output support bundles have."""

    line: str
    having: str
    """A text in every answer, as bundles rarely record exit codes."""
    also: tuple[str, ...] = ()
    """Patterns for other names of the output than the one that sos derives from `line`."""
    plain: bool = False
    """Whether bundles have only the program's ordinary text, under the names in `also`, instead of
    the format that `line` asks for. The probe then gets a `PlainOutput`."""


@cache
def declared(name: str) -> tuple[Any, ...]:
    """The entries of PROBES or READS in all modules."""
    return tuple(entry for module in _modules() for entry in getattr(module, name, ()))


@lru_cache(maxsize=256)
def allowed(line: str) -> bool:
    """Returns whether a module declares this command line."""
    program = line.partition(" ")[0]
    return any(
        one.line == line
        if isinstance(one, Recorded)
        else one.partition(" ")[0] == program and re.fullmatch(one, line, re.S)
        for one in declared("READS")
    )


@cache
def _modules() -> list[object]:
    """Only those that declare something: others need psutil, which may be missing."""
    folder = os.path.dirname(__file__)
    names = (name for name in list_folder(folder) if name.endswith(".py"))
    return [
        import_module(f"{__package__}.{name[:-3]}")
        for name in names
        if re.search(r"\n(?:PROBES|READS) = ", read_text(os.path.join(folder, name)))
    ]


# Asks each question once, although many probes need the answer.


class SharedAnswers:
    """The answers of one look at a node."""

    def __init__(self) -> None:
        self._locks: dict[str, threading.Lock] = {}
        self._answers: dict[str, Any] = {}

    def get(self, key: str, ask: Callable[[], Any]) -> Any:
        """Waits if another probe is asking just now."""
        with self._locks.setdefault(key, threading.Lock()):
            if key not in self._answers:
                self._answers[key] = ask()
            return self._answers[key]


# Keeps a probe from taking "no answer" for "nothing there".
#
# A probe may read a missing file as an empty one. But if a question times out, is denied or fails, the
# whole fact is Unknown, whatever the probe has made of it. A probe that can do without an answer says so
# with `optional`: its fact stays, and has a gap.

_DOUBTS = frozenset(
    (Missing.NO_ANSWER, Missing.NO_PERMISSION, Missing.NOT_EXECUTABLE, Missing.OTHER)
)
"""The other kinds are answers: the thing is not there."""


class Watched:
    """Stands between one probe and its world, and notes the questions that get no answer."""

    def __init__(
        self, world: World, shared: SharedAnswers | None = None, *, sends: bool = False
    ) -> None:
        self._sends = sends
        self._world = world
        self._shared = shared or SharedAnswers()
        self._asked: Counter[str] = Counter()
        self.needed: list[Unknown] = []
        self.gaps: list[Unknown] = []
        self.doubts = _DOUBTS
        self.idle = Event()
        """Set when the probe pauses or ends."""

    def fact(self, ask: Callable[[World], Any], _: World) -> Any:
        """Runs a probe."""
        found = ask(cast("World", self))
        self.idle.set()
        return self.needed[0] if self.needed else found

    def note(self, answer: Any) -> Any:
        if isinstance(answer, Unknown) and answer.kind in self.doubts:
            self.needed.append(answer)
        return answer

    def _ask(self, name: str, *arguments: Any, **options: Any) -> Any:
        """Probes share the answer to a question. One that repeats it wants a later one, which
        they share as well."""
        ask = partial(getattr(self._world, name), *arguments, **options)
        key = repr((name, arguments, options))
        self._asked[key] += 1
        return self.note(self._shared.get(f"{self._asked[key]} {key}", ask))

    def __getattr__(self, name: str) -> Any:
        if name in ("read", "tail", "stat", "names", "space", "processes", "measure"):
            return partial(self._ask, name)
        if name in ("reads", "stats", "listings"):
            return lambda *arguments: tuple(map(self.note, getattr(self._world, name)(*arguments)))
        return getattr(object.__getattribute__(self, "_world"), name)

    def run(self, *command: str, limit: float = LIMIT) -> Any:
        if not allowed(line := " ".join(command)):
            raise ValueError(f"no READS declares '{line}'")
        return self._ask("run", *command, limit=limit)

    def send(self, *arguments: Any) -> Any:
        if not self._sends:
            raise ValueError("the probe does not declare that it sends")
        self.idle.set()
        return self.note(self._world.send(*arguments))

    def pause(self, seconds: float) -> None:
        self.idle.set()
        self._world.pause(seconds)

    def on_node(self, task: Callable[..., Any], *arguments: Any) -> Any:
        if isinstance(self._world, Direct):
            # Its own method may replace the task, whose questions are then watched, too.
            return type(self._world).on_node(cast("Direct", self), task, *arguments)
        return self.note(self._world.on_node(task, *arguments))


def optional(world: World) -> World:
    """For questions without which the fact is incomplete, but still true."""
    if isinstance(world, Watched):
        world = copy(world)
        world.needed = world.gaps
    return world


def expecting(world: World, kind: Missing) -> World:
    """For questions to which this kind of failure is an answer, like a disk that does not respond."""
    if isinstance(world, Watched):
        world = copy(world)
        world.doubts -= {kind}
    return world


def missed(world: World, why: Unknown) -> Unknown:
    """For a failure that only the probe can see, such as an error message instead of an answer."""
    if isinstance(world, Watched):
        world.note(why)
    return why


def unanswered(answer: object) -> bool:
    return isinstance(answer, Unknown) and answer.kind in _DOUBTS
