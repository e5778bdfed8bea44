"""Reads counters twice: only those that increase show a current problem."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from hadoctor.collect.probe.world import World

T = TypeVar("T")
Number = TypeVar("Number", int, float)
SAMPLE_INTERVAL = 0.4
"""Seconds between two readings. Corosync requests a lost message about every 0.2 s, and the other probes
take this long anyway."""


def sample_twice(world: World, ask: Callable[[], T]) -> tuple[T, T, float]:
    """Calls `ask` twice, and returns both answers and the seconds between them."""
    before, start = ask(), world.now()
    world.pause(SAMPLE_INTERVAL)
    after = ask()
    passed = world.now() - start
    # The node's clock may have been set meanwhile, so an implausible duration is replaced with the planned
    # one.
    return (
        before,
        after,
        passed if SAMPLE_INTERVAL <= passed <= 10 * SAMPLE_INTERVAL else SAMPLE_INTERVAL,
    )


def counter_increases(before: dict[str, Number], after: dict[str, Number]) -> dict[str, Number]:
    """Returns the increase of each counter. A counter that was reset counts from 0."""
    return {
        name: count - before[name] if count >= before[name] else count
        for name, count in after.items()
        if name in before
    }
