"""Runs all probes at once; the whole takes little longer than the slowest.

A probe is a function from the world to a fact of one kind; it is registered in PROBES. It ends by the
limits of what it asks; one that does not is left behind, and its fact is Unknown.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple, TypeVar

from hadoctor.facts import Missing, Unknown
from hadoctor.probe.world import World
from hadoctor.util.memory import exhausted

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
