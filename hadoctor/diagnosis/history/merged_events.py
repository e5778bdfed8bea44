"""Merges the log events of all nodes, from which incidents are built.

All times are seconds since the epoch, on one common clock. The kinds of events and their fields are
defined in facts/logs/messages/."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict, deque
from collections.abc import Container, Iterable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.facts.logs.events import Event, NodeLog
from hadoctor.facts.logs.incidents import Line, Step

ROUNDING_ERROR = 1.1
"""Seconds by which the time stamps of one message may differ, as some logs have only whole seconds."""
_DUPLICATE_LOOKBACK = 200
"""The number of recent events of a kind that are searched for a duplicate."""


class NodeEvent(NamedTuple):
    """A log event, together with the node that logged it."""

    node: str
    event: Event

    @property
    def time(self) -> float:
        return self.event.time

    @property
    def kind(self) -> str:
        return self.event.kind

    @property
    def line(self) -> Line:
        return Line(self.node, self.event.origin, self.event.line_number, self.event.line)

    def get(self, name: str) -> str:
        """Returns a field of the event, or an empty string."""
        return self.event.values.get(name, "")

    def step(self, text: str, node: str = "", *, decisive: bool = False) -> Step:
        """Returns a step of an incident's timeline that quotes this event. `node` defaults to the node that
        logged it. `decisive` marks a step that shows the cause."""
        return Step(
            time=self.time,
            node=node or self.node,
            kind=self.kind,
            text=text,
            lines=(self.line,),
            shows_cause=decisive,
        )


def merge_events(logs: Sequence[NodeLog], kinds: Container[str]) -> list[NodeEvent]:
    """Returns the events of these kinds from all nodes, in order of time. A message that is in several logs
    of a node appears once."""
    entries = [
        NodeEvent(log.node, event) for log in logs for event in _deduplicate(log.events, kinds)
    ]
    return sorted(entries, key=lambda entry: entry.event.time)


def events_between(entries: Sequence[NodeEvent], first: float, last: float) -> Sequence[NodeEvent]:
    """Returns the entries from `first` to `last` inclusive. `entries` must be in order of time."""
    begin = bisect_left(entries, first, key=lambda entry: entry.event.time)
    return entries[begin : bisect_right(entries, last, key=lambda entry: entry.event.time)]


def _deduplicate(events: Iterable[Event], kinds: Container[str]) -> list[Event]:
    """Returns the events of these kinds, with copies of one message from different logs merged."""
    kept: list[Event] = []
    # For each kind: the position in `kept` of each recent event, with the logs in which it was seen. A
    # second such line in the same log is a new event, not a copy.
    recent: dict[str, deque[tuple[int, set[str]]]] = defaultdict(
        lambda: deque(maxlen=_DUPLICATE_LOOKBACK)
    )
    for event in (event for event in events if event.kind in kinds):
        candidates, origin = recent[event.kind], event.origin
        while candidates and kept[candidates[0][0]].time < event.time - ROUNDING_ERROR:
            candidates.popleft()
        for index, origins in candidates:
            if origin not in origins and _fields_agree(kept[index].values, event.values):
                origins.add(origin)
                kept[index] = _merge_copies(kept[index], event)
                break
        else:
            candidates.append((len(kept), {origin}))
            kept.append(event)
    return kept


def _fields_agree(first: Mapping[str, str], second: Mapping[str, str]) -> bool:
    """Returns whether the fields that both events have also have the same values."""
    # The later mapping wins in a merge, so the order matters only if a shared field differs.
    return {**first, **second} == {**second, **first}


def _merge_copies(first: Event, second: Event) -> Event:
    """Returns one event for two copies of a message: the line with more details, at the more precise
    time."""
    best = second if len(second.values) > len(first.values) else first
    # `% 1` is the fraction of a second, which a log with whole seconds lacks.
    time = first.time if first.time % 1 else second.time
    return best._replace(time=time, values={**first.values, **second.values})
