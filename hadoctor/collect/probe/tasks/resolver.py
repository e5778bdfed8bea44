"""Times the resolver on the node, where the network does not distort the result. This module also runs
under Python 3.6."""

from __future__ import annotations

import time

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown


def timed_resolve(world: World, name: str) -> tuple[tuple[str, ...] | Unknown, float]:
    """Returns the resolver's answer, and how many seconds it took."""
    start = time.monotonic()
    addresses = world.resolve(name)
    return addresses, round(time.monotonic() - start, 2)
