"""A clock for code that waits, so that tests do not have to."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from hadoctor.collect.probe.outage import meter, pollers
from hadoctor.repair.drill import drill, drill_rollback, drill_wait
from hadoctor.repair.observe import status, waiting
from hadoctor.repair.verify import client_requests, new_starts, verification

SHORTEST_SLEEP = 5.0
"""With longer pauses, a wait of minutes needs few polls."""


class Clock:
    START = 1000.0

    def __init__(self) -> None:
        self.elapsed = 0.0
        self._events: list[tuple[float, Callable[[], object]]] = []

    def after(self, seconds: float, event: Callable[[], object]) -> None:
        self._events.append((self.elapsed + seconds, event))

    def monotonic(self) -> float:
        return self.START + self.elapsed

    def sleep(self, seconds: float) -> None:
        if seconds:
            self.elapsed += max(seconds, SHORTEST_SLEEP)
        for entry in [entry for entry in self._events if entry[0] <= self.elapsed]:
            self._events.remove(entry)
            entry[1]()


@pytest.fixture(name="clock", autouse=True)
def fake_clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    """A module that imports this never sleeps. It also polls without threads, which take most of the time."""
    return stop_time(monkeypatch)


def stop_time(monkeypatch: pytest.MonkeyPatch) -> Clock:
    fake = Clock()
    for module in (
        waiting,
        verification,
        client_requests,
        new_starts,
        drill,
        drill_rollback,
        drill_wait,
        meter,
        pollers,
    ):
        monkeypatch.setattr(module, "time", fake)
    monkeypatch.setattr(
        status, "in_parallel", lambda ask, names: {name: ask(name) for name in names}
    )
    return fake
