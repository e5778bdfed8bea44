"""What happened, according to the logs of all nodes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from hadoctor.logs.catalogue import kinds
from hadoctor.logs.events import ECHO, PERIOD, Event
from hadoctor.util.record import NamedTuple


class Entry(NamedTuple):
    time: float
    node: str
    """Whose log has it."""
    kind: str
    text: str
    trouble: bool
    values: Mapping[str, str]


def timeline(
    logs: Iterable[tuple[str, Iterable[Event]]], end: float, names: Mapping[str, str]
) -> list[Entry]:
    """From the first sign of trouble; empty if there was none. `logs`: the events of each node.
    `names`: of the nodes, by ID."""
    told = (one for node, events in logs for one in _once(_entries(node, events, names)))
    recent = _once(one for one in told if one.time >= end - PERIOD)
    return next((recent[n:] for n, one in enumerate(recent) if one.trouble), [])


def _entries(node: str, events: Iterable[Event], names: Mapping[str, str]) -> Iterator[Entry]:
    node = node.partition(".")[0]
    for one in events:
        kind, values = kinds().get(one.kind), one.values
        if kind and kind.text and one.time and values.get("peer", "").partition(".")[0] != node:
            ids = values.get("id", "").split()
            peers = ", ".join(names.get(n, "").strip() or f"node ID {n}" for n in ids)
            text = kind.text.format_map(defaultdict(str, values, node=node, id=peers))
            yield Entry(one.time, node, one.kind, text, not kind.normal, values)


def _once(found: Iterable[Entry]) -> list[Entry]:
    """In order of time. Of an event in several logs, the copy with fractions of a second counts."""
    kept: list[Entry] = []
    latest: dict[object, int] = {}
    for one in sorted(found, key=lambda entry: entry.time):
        failure = tuple(map(one.values.get, ("task", "resource", "where")))
        key = failure if one.kind == "failed" else one.text
        at = latest.get(key)
        if at is None or one.time - kept[at].time > ECHO:
            latest[key] = len(kept)
            kept.append(one)
        elif not kept[at].time % 1 and one.time - kept[at].time < 1:
            kept[at] = one
    return sorted(kept, key=lambda entry: entry.time)
