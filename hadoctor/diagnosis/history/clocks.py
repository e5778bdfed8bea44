"""Puts the logs of all nodes on one clock, and gives each node one name."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.incident import ROUNDED, Line, Seen, Skew, between, merged
from hadoctor.facts.logs.events import Event, NodeLog

# Puts the logs of all nodes on one clock.
#
# All members log a new ring, a version of the CIB or the result of a fencing at the same moment. The
# difference between their time stamps is the difference between their clocks.

ZONE_STEP = 900
ZONE_MAX = 26 * 3600
TOLERATED = 1.5
"""Seconds. Smaller differences can come from rounding, and from delays in logging."""
SPLIT_APART = 10.0
"""Seconds by which the two sides of a split may differ in forming their rings."""
PLAUSIBLE = 600.0
"""The largest skew that is believed without an identifier."""
_JUMPS = ("boot", "clock-stepped")

_Key = tuple[str, ...]
_ALIKE = "alike"
"""Begins the keys of events that have no identifier, or need not be simultaneous."""


class Aligned(NamedTuple):
    logs: tuple[NodeLog, ...]
    clock: str = ""
    """The node whose clock is used."""
    zone: int | None = None
    skews: tuple[Skew, ...] = ()


class _Reading(NamedTuple):
    """A comparison of a node's clock with the common one."""

    time: float
    """By the node's clock."""
    ahead: float
    exact: bool = True
    lines: tuple[Line, ...] = ()


def aligned(logs: Sequence[NodeLog]) -> Aligned:
    if not logs:
        return Aligned(())
    shared = {log.node: _shared(log) for log in logs}
    reference = _reference(logs, shared)
    common, done = dict(shared[reference.node]), {reference.node: reference}
    waiting = [log for log in logs if log is not reference]
    skews = []
    while waiting:
        # A node may share events only with one that is not the reference.
        log = max(waiting, key=lambda one: len(shared[one.node].keys() & common.keys()))
        waiting.remove(log)
        readings = _readings(shared[log.node], common)
        clock = _Clock(log, readings, zoned=None not in (log.zone, reference.zone))
        done[log.node] = clock.corrected(log)
        for key, seen in shared[log.node].items():
            common.setdefault(key, seen._replace(event=clock.event(seen.event)))
        skews += clock.skews(log.node)
    return Aligned(
        tuple(done[log.node] for log in logs), reference.node, reference.zone, tuple(skews)
    )


def _keys(event: Event) -> Iterator[_Key]:
    values = event.values
    if event.kind == "ring":
        yield ("ring", values["ring"])
        if "left" in values and "joined" not in values:
            yield (_ALIKE, "split", values["ring"].replace(":", ".").rpartition(".")[2])
    elif event.kind == "ring-number":
        yield (_ALIKE, "number", values["number"])
    elif event.kind == "fenced" and (name := values.get("id") or values.get("operation")):
        yield ("fencing", name)
    elif event.kind == "peer-stopping" and "stamp" in values:
        yield ("shutdown", values["peer"], values["stamp"])
    elif event.kind in ("fenced", "joined"):
        yield (_ALIKE, event.kind, values.get("target") or values["peer"])
    elif event.kind.startswith("cib-") and "version" in values:
        yield ("cib", event.kind, values["version"])


def _shared(log: NodeLog) -> dict[_Key, Seen]:
    """The events that other nodes log too, without those that this node logged at several times."""
    found: dict[_Key, list[Event]] = defaultdict(list)
    pauses = [event.time for event in log.events if event.kind == "paused"]
    for event in log.events:
        for key in _keys(event):
            # A node that stood still learns late that the others went on without it.
            paused = bisect_right(pauses, event.time + 1) > bisect_left(pauses, event.time - 60)
            if key[0] == "ring" or not paused:
                found[key].append(event)
    return {
        key: Seen(log.node, next((one for one in same if one.time % 1), same[0]))
        for key, same in found.items()
        if same[0].time and same[-1].time - same[0].time <= ROUNDED
    }


def _readings(own: dict[_Key, Seen], common: dict[_Key, Seen]) -> list[_Reading]:
    found = []
    for key in own.keys() & common.keys():
        ahead, exact = own[key].time - common[key].time, key[0] != _ALIKE
        if exact or abs(ahead) < PLAUSIBLE or abs(ahead - _zone(ahead)) < SPLIT_APART:
            found.append(_Reading(own[key].time, ahead, exact, (own[key].line, common[key].line)))
    return sorted(found)


def _zone(ahead: float) -> int:
    return round(ahead / ZONE_STEP) * ZONE_STEP if abs(ahead) <= ZONE_MAX else 0


def _reference(logs: Sequence[NodeLog], shared: dict[str, dict[_Key, Seen]]) -> NodeLog:
    """The node whose clock agrees with most others, and which was interrupted least."""
    zones = Counter(log.zone for log in logs)

    def merit(log: NodeLog) -> tuple[int, ...]:
        others = (_readings(shared[log.node], one) for one in shared.values())
        usual = [_median(reading.ahead for reading in readings) for readings in others if readings]
        return (
            sum(abs(ahead - _zone(ahead)) <= TOLERATED for ahead in usual),
            log.zone is not None,
            sum(abs(ahead) <= TOLERATED for ahead in usual),
            zones[log.zone],
            -sum(event.kind in (*_JUMPS, "corosync", "pacemakerd") for event in log.events),
        )

    return max(logs, key=merit)


class _Clock:
    """The clock of one node. It may jump at a boot, or when the time service steps it."""

    def __init__(self, log: NodeLog, readings: list[_Reading], *, zoned: bool) -> None:
        usual = _median(reading.ahead for reading in readings) if readings else 0.0
        self.zone = 0 if zoned else _zone(usual)
        self.jumps = [event for event in log.events if event.kind in _JUMPS]
        self.starts = [jump.time for jump in self.jumps]
        self.stretches: list[list[_Reading]] = [[] for _ in range(len(self.jumps) + 1)]
        for reading in readings:
            self.stretches[bisect_right(self.starts, reading.time)].append(reading)
        for index, stretch in enumerate(self.stretches):
            self.stretches[index] = [one for one in stretch if one.exact] or stretch
        exact = [reading for reading in readings if reading.exact]
        for index, stretch in enumerate(self.stretches):
            if not stretch or not stretch[0].exact:
                self.stretches[index] = [self._estimate(index, exact, stretch)]

    def _estimate(self, index: int, exact: list[_Reading], rough: list[_Reading]) -> _Reading:
        """For a stretch without an exact reading: the last one before it, or else the next."""
        begin = self.starts[index - 1] if index else float("-inf")
        guess = _Reading(begin, self.zone)
        if exact:
            guess = exact[max(0, bisect_left(exact, begin, key=lambda one: one.time) - 1)]
            there = bisect_right(self.starts, guess.time)
            jumps = self.jumps[min(index, there) : max(index, there)]
            steps = sum(float(jump.values.get("seconds", 0)) for jump in jumps)
            guess = guess._replace(ahead=guess.ahead + (steps if there < index else -steps))
        if rough:
            usual = sorted(rough, key=lambda one: one.ahead)[len(rough) // 2]
            return usual if abs(usual.ahead - guess.ahead) > SPLIT_APART else guess
        return guess

    def time(self, time: float) -> float:
        stretch = self.stretches[bisect_right(self.starts, time)]
        at = bisect_left(stretch, time, key=lambda one: one.time)
        ahead = min(stretch[max(0, at - 1) : at + 1], key=lambda one: abs(one.time - time)).ahead
        return time - (ahead if abs(ahead - self.zone) > TOLERATED else self.zone)

    def event(self, event: Event) -> Event:
        return event._replace(time=self.time(event.time)) if event.time else event

    def corrected(self, log: NodeLog) -> NodeLog:
        if not self.zone and not self.skews(log.node):
            return log
        events = sorted(map(self.event, log.events), key=lambda one: one.time)
        covered = (
            one._replace(first=self.time(one.first), last=self.time(one.last))
            for one in log.covered
        )
        return log._replace(events=tuple(events), covered=tuple(covered))

    def skews(self, node: str) -> list[Skew]:
        """The largest one, if there is any."""
        usual = (
            sorted(stretch, key=lambda r: r.ahead)[len(stretch) // 2] for stretch in self.stretches
        )
        worst = max(usual, key=lambda one: abs(one.ahead - self.zone))
        seconds = worst.ahead - self.zone
        return [Skew(node, seconds, worst.lines)] if abs(seconds) > TOLERATED else []


def _median(values: Iterable[float]) -> float:
    """The lower one of two. Importing `statistics` takes longer than aligning the clocks."""
    ordered = sorted(values)
    return ordered[(len(ordered) - 1) // 2]


# Corosync logs node IDs, Pacemaker logs node names, and syslog logs host names.

_NAMING = {
    "lost": "peer",
    "joined": "peer",
    "node-id": "name",
    "decided": "target",
    "fenced": "target",
    "started": "where",
}
"""The values that hold the name of a node, by kind."""
_MISSED = {"lost": "peer", "ha-node-unknown": "peer", "decided": "target"}
NOTICED = 30.0
"""Seconds within which a resource manager notices that a node has left the ring."""


def renamed(logs: Sequence[NodeLog]) -> list[NodeLog]:
    """The logs under the names that the cluster uses, where those differ from the host names."""
    used = {
        event.values.get(_NAMING[event.kind], "")
        for log in logs
        for event in log.events
        if event.kind in _NAMING
    }
    stated, taken, found = stated_names(logs), {log.node for log in logs}, []
    for log in logs:
        alike = [name for name in sorted(used) if _short(name) == _short(log.node)]
        name = stated.get(_own_id(log)) or next(iter(alike), "")
        if log.node not in used and name in used and name not in taken:
            taken.add(name)
            found.append(log._replace(node=name))
        else:
            found.append(log)
    return found


def by_id(logs: Sequence[NodeLog]) -> dict[str, str]:
    """The names of the nodes, as far as the logs tell."""
    stated = stated_names(logs)
    known = {_short(log.node): log.node for log in logs}
    names = {number: known.get(_short(name), name) for number, name in stated.items()}
    names |= {number: log.node for log in logs if (number := _own_id(log))}
    missed = merged(logs, _MISSED)
    for ring in merged(logs, {"ring"}):
        numbers = set(ring.get("left").split()) - names.keys()
        after = between(missed, ring.time - 1, ring.time + NOTICED)
        peers = {one.get(_MISSED[one.kind]) for one in after if one.node == ring.node}
        peers -= set(names.values())
        if len(numbers) == len(peers) == 1:
            names[numbers.pop()] = peers.pop()
    return names


def unnamed(number: str) -> str:
    return f"node ID {number}"


def _short(name: str) -> str:
    return name.partition(".")[0].lower()


def stated_names(logs: Sequence[NodeLog]) -> dict[str, str]:
    """By ID, without guesses."""
    names = {number: name for log in logs for number, name in log.names.items()}
    for log in logs:
        names |= {
            event.values["id"]: event.values["name"]
            for event in log.events
            if event.kind == "node-id"
        }
    return names


def _own_id(log: NodeLog) -> str:
    """The ID that is in all rings of a node, and that it never loses. Empty if there are several."""
    rings: Counter[str] = Counter()
    others: set[str] = set()
    count = 0
    for event in log.events:
        if event.kind == "ring-members":
            rings.update(set(event.values["ids"].split()))
            count += 1
        elif event.kind in ("link", "link-up", "left"):
            others.update(event.values.get("id", "").split())
    own = [number for number, times in rings.items() if times == count]
    own = own if len(own) == 1 else [number for number in own if number not in others]
    return own[0] if len(own) == 1 else ""
