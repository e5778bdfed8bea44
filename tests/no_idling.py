"""Fails a test outside the lab that only waits for a minute, as when its patch of a timeout has no effect.

A limit on the duration alone would fail on a busy machine. But a test that works still gets a share of the
processors there, so that share decides."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from glob import glob
from pathlib import Path

import psutil
import pytest

LONG_SECONDS = 60.0
IDLE_SHARE = 0.04
"""The part of its fair share below which a test is idle. Polling ten times a second takes about 0.015."""


def has_only_waited(seconds: float, processor_seconds: float, load_per_core: float) -> bool:
    fair_share = seconds / max(1, load_per_core)
    # The processor time falls if a process of an earlier test has become an orphan.
    return seconds >= LONG_SECONDS and 0 <= processor_seconds < fair_share * IDLE_SHARE


def processor_time(pid: int) -> float:
    """Returns the seconds of a process and its descendants, such as a browser that many tests share."""
    seconds = 0.0
    with suppress(OSError, psutil.Error):
        seconds += sum(psutil.Process(pid).cpu_times()[:4])
        # psutil would read all processes of the machine to find the children.
        for path in glob(f"/proc/{pid}/task/*/children"):
            seconds += sum(map(processor_time, map(int, Path(path).read_text().split())))
    return seconds


@pytest.fixture(autouse=True)
def no_idling(request: pytest.FixtureRequest) -> Iterator[None]:
    if request.node.nodeid.startswith("tests/lab/") or not os.path.exists(
        "/proc/thread-self/children"
    ):
        yield
        return
    start, used = os.times().elapsed, processor_time(os.getpid())
    yield
    seconds = os.times().elapsed - start
    if seconds < LONG_SECONDS:
        return
    load = max(os.getloadavg()) / len(os.sched_getaffinity(0))
    if has_only_waited(seconds, processor_time(os.getpid()) - used, load):
        pytest.fail(f"this test did nothing but wait for {seconds:.0f} s")
