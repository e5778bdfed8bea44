"""Finds whether a node has booted, or any of its files has changed, since a given time. This module also
runs under Python 3.6."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Iterator

from hadoctor.collect.probe.world import World

_CLOCK_BOOTTIME = 7
"""From linux/time.h; Python has a name for it since 3.7."""


def changed_since(world: World, places: list[str], moment: float, aftermath: float) -> bool:
    """Returns whether the node has booted since `moment`, or a file in the folders `places` has changed
    more than `aftermath` seconds after it."""
    booted = time.time() - time.clock_gettime(_CLOCK_BOOTTIME)
    return booted > moment or any(ctime > moment + aftermath for ctime in _change_times(places))


def monotonic_origin(world: World) -> float:
    """Returns when the monotonic clock, whose values systemd reports, was zero, in seconds since the
    epoch."""
    return time.time() - time.monotonic()


def _change_times(places: list[str]) -> Iterator[float]:
    for place in places:
        for folder, _, names in os.walk(place):
            for path in (folder, *(os.path.join(folder, name) for name in names)):
                with contextlib.suppress(OSError):
                    yield os.lstat(path).st_ctime
