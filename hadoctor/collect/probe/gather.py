"""Runs probes in parallel, which takes little longer than the slowest probe.

The time limits of its queries normally end a probe. One that still runs too long is abandoned, and its
fact is Unknown."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple, TypeVar

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.programs import ending_programs_at_exit
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.util.memory import is_out_of_memory

T = TypeVar("T")
TOTAL_TIMEOUT = 30.0
"""Seconds for all probes together."""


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
