"""The events of all nodes in one order, and the steps that quote them."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict, deque
from collections.abc import Container, Iterable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.history.incident import Line, Step
from hadoctor.history.logged import NodeLog
from hadoctor.logs.events import Event

ROUNDED = 1.1
"""Seconds by which the stamps of one message differ, as some logs have no fractions."""
_COMPARED = 200
"""How far back to look for the copy of a message."""


class Seen(NamedTuple):
    node: str
    """Whose log it is."""
    event: Event

    @property
    def time(self) -> float:
        return self.event.time

    @property
    def kind(self) -> str:
        return self.event.kind

    @property
    def line(self) -> Line:
        return Line(self.node, self.event.origin, self.event.number, self.event.line)

    def get(self, name: str) -> str:
        return self.event.values.get(name, "")

    def step(self, text: str, node: str = "", *, decisive: bool = False) -> Step:
        return Step(self.time, node or self.node, self.kind, text, (self.line,), decisive)


def merged(logs: Sequence[NodeLog], kinds: Container[str]) -> list[Seen]:
    """In order of time. A message that is in several logs of a node appears once."""
    found = [Seen(log.node, one) for log in logs for one in _once(log.events, kinds)]
    return sorted(found, key=lambda one: one.event.time)


def between(seen: Sequence[Seen], first: float, last: float) -> Sequence[Seen]:
    """A part of what `merged` returns."""
    begin = bisect_left(seen, first, key=lambda one: one.event.time)
    return seen[begin : bisect_right(seen, last, key=lambda one: one.event.time)]


def _once(events: Iterable[Event], kinds: Container[str]) -> list[Event]:
    kept: list[Event] = []
    recent: dict[str, deque[tuple[int, set[str]]]] = defaultdict(lambda: deque(maxlen=_COMPARED))
    for event in (one for one in events if one.kind in kinds):
        others, origin = recent[event.kind], event.origin
        while others and kept[others[0][0]].time < event.time - ROUNDED:
            others.popleft()
        for index, origins in others:
            if origin not in origins and _agree(kept[index].values, event.values):
                origins.add(origin)
                kept[index] = _both(kept[index], event)
                break
        else:
            others.append((len(kept), {origin}))
            kept.append(event)
    return kept


def _agree(one: Mapping[str, str], other: Mapping[str, str]) -> bool:
    """Whether the names that both have also have the same values."""
    return {**one, **other} == {**other, **one}


def _both(first: Event, second: Event) -> Event:
    """The line with more details, at the more precise time."""
    best = second if len(second.values) > len(first.values) else first
    time = first.time if first.time % 1 else second.time
    return best._replace(time=time, values={**first.values, **second.values})
