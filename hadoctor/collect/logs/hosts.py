"""Sorts the lines of all logs by node, and turns them into events."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timezone
from itertools import groupby
from typing import NamedTuple

from hadoctor.facts.logs.events import Covered, Event, NodeLog, events
from hadoctor.facts.logs.records import (
    DAY,
    LINE_MAX,
    QUARTER,
    Record,
    Stamp,
    known_host,
    record,
    stamp,
    wall_time,
)
from hadoctor.facts.logs.scan import FIRST, FOUND, JOURNAL, LAST, SILENCE, SKIPPED, Scan

NODES_MAX = 128
_DAEMONS = (
    "corosync",
    "pacemaker",
    "crmd",
    "pengine",
    "stonith",
    "lrmd",
    "sbd",
    "pve-ha",
    "pmxcfs",
)


class Log(NamedTuple):
    scan: Scan
    place: str
    """Its node, if the lines name none: that of its folder, or the live node."""
    zones: Zones = ()
    live: bool = False


class Logs(NamedTuple):
    """What all sources end in."""

    nodes: Sequence[NodeLog]
    gaps: Sequence[str] = ()
    """What could not be read, as sentences."""
    skipped: Mapping[str, Sequence[Covered]] = {}
    """By node: the parts of logs that were left out, because the logs had too many events."""
    incomplete: bool = False
    """Whether an input or a node could not be read."""
    files: Sequence[str] = ()
    """The paths that the logs in folders may have."""


def node_names(conf: bytes) -> dict[str, str]:
    """By ID, from a corosync.conf.

    Not with the parser: nearly every run needs the names, and loading it takes longer than reading
    most logs. The names are only labels, so a node that the patterns miss keeps the name in the logs.
    """
    found = {}
    for body in re.findall(r"\bnode\s{0,99}\{([^{}]*)", conf.decode("utf-8", "replace")):
        values = dict(re.findall(r"(?m)^[ \t]*(\w+)[ \t]*:[ \t]*([\w.-]{1,64})[ \t\r]*$", body))
        name = values.get("name") or values.get("ring0_addr", "")
        if values.get("nodeid", "").isdigit() and name.strip("0123456789."):
            found[values["nodeid"]] = name
    return found


def by_node(logs: Sequence[Log], names: Mapping[str, str], now: float) -> Logs:
    """`names`: of the nodes, by ID."""
    every = dated([log.scan for log in logs], now)
    hosts = [_hosts(lines) for lines in every]
    members: dict[str, set[str]] = defaultdict(set)
    for log, lines, own in zip(logs, every, hosts, strict=True):
        members[log.place] |= {
            h for h, one in zip(own, lines, strict=True) if h and _of_cluster(one)
        }
    others = set().union(*hosts).difference(*members.values()) if any(members.values()) else set()
    if others:
        said = " ".join(line.record.line for lines in every for line in lines if _of_cluster(line))
        others -= set(said.split())
    found: dict[str, dict[str, list[Line]]] = defaultdict(lambda: defaultdict(list))
    known: dict[str, Zones] = {}
    for log, lines, own in zip(logs, every, hosts, strict=True):
        nodes = _nodes(log, dict.fromkeys(own), members[log.place], others, names.values())
        for host, line in zip(own, lines, strict=True):
            if node := nodes[host]:
                found[node][log.scan.origin].append(line)
                known[node] = known.get(node) or log.zones
    made = [_node(node, found[node], known[node], names) for node in sorted(found)[:NODES_MAX]]
    gaps = [f"only {NODES_MAX} of {len(found)} hosts were read"] if len(found) > NODES_MAX else []
    return Logs([log for log, _ in made], gaps, {log.node: some for log, some in made if some})


def _short(name: str) -> str:
    return name if name[:1].isdigit() else name.partition(".")[0]


def _of_cluster(line: Line) -> bool:
    return line.record.program.startswith(_DAEMONS)


def _hosts(lines: Sequence[Line]) -> list[str]:
    """A line without a host has that of the line before."""
    found = [_short(known_host(line.record.host))[:64] for line in lines]
    host = next((one for one in found if one not in ("", "-")), "")
    for at, one in enumerate(found):
        found[at] = host = host if one in ("", "-") else one
    return found


def _nodes(
    log: Log,
    hosts: Iterable[str],
    here: Collection[str],
    others: Container[str],
    listed: Iterable[str],
) -> dict[str, str]:
    """The node of each host in a log. `here`: the cluster's hosts in the logs of the same place.
    `others`: hosts outside the cluster, as in a central syslog. `listed`: the names in corosync.conf."""
    spelled = {_short(name).lower(): name for name in listed}
    place = spelled.get(_short(log.place).lower())
    found = {}
    for host in hosts:
        own = host or (next(iter(here)) if len(here) == 1 else "")
        name = spelled.get(own.lower())
        # The name of a node need not be that of its host.
        if not own or ((log.live or (place and not name)) and list(here) in ([], [own])):
            name = place or log.place
        found[host] = name or ("" if own in others and own != _short(log.place) else own)
    return found


def _node(
    node: str, logs: Mapping[str, Sequence[Line]], known: Zones, names: Mapping[str, str]
) -> tuple[NodeLog, list[Covered]]:
    known = zones([line for lines in logs.values() for line in lines], known)
    zone = known[-1][1] if known else None
    found: list[Event] = []
    covered: list[Covered] = []
    skipped: list[Covered] = []
    for origin, lines in logs.items():
        timed = [(line.what, line.record._replace(time=in_utc(line, known))) for line in lines]
        records = (one for what, one in timed if what == FOUND)
        if origin == JOURNAL:
            records = (record._replace(number=0) for record in records)
        found += events(origin, records, zone or 0, history=True)
        marks = [(what, one.time) for what, one in timed if what != FOUND]
        covered += _stretches(origin, marks)
        skipped += _skipped(origin, marks)
    found.sort(key=lambda one: one.time)
    return NodeLog(node, tuple(found), tuple(covered), zone, names), skipped


def _stretches(origin: str, marks: Iterable[tuple[str, float]]) -> list[Covered]:
    found: list[Covered] = []
    for what, time in marks:
        if found and (what == LAST or (what == FIRST and abs(time - found[-1].last) <= SILENCE)):
            found[-1] = Covered(origin, min(found[-1].first, time), max(found[-1].last, time))
        elif what == FIRST:
            found.append(Covered(origin, time, time))
    return found


def _skipped(origin: str, marks: Sequence[tuple[str, float]]) -> Iterator[Covered]:
    for dropped, some in groupby(marks, lambda one: one[0] == SKIPPED):
        if dropped:
            times = [time for _, time in some]
            yield Covered(origin, min(times), max(times))


# Gives the lines of logs the years and zones that they leave out.

Zones = Sequence[tuple[float, int]]
"""Zones in seconds east of UTC, each with a time that a clock showed in it; in order of time."""
_KEPT = re.compile(r"(\d{1,12})(.)(.*)")
_DISORDER = 45 * DAY
"""How much later than the next line a line may be, and still be from the same year."""
_YEAR = re.compile(r"\b2\d{3}\b")


class Line(NamedTuple):
    what: str
    """See `scan.FOUND`."""
    stamp: Stamp
    record: Record
    """Its time is what the clock showed, as if that were UTC."""


def dated(scans: Sequence[Scan], now: float) -> list[list[Line]]:
    """The lines of each log, with their years."""
    logs = [list(_lines(scan)) for scan in scans]
    stated = sorted(filter(None, map(_stated, logs)))
    anchor = stated[len(stated) // 2] if stated else 0
    return [
        _with_years(lines, _latest(lines, scan.written, anchor, now))
        for scan, lines in zip(scans, logs, strict=True)
    ]


def zones(lines: Sequence[Line], known: Zones) -> Zones:
    """Those of the lines of one node that state none. A message that is in two logs says it best,
    as the journal can be printed in any zone. `known`: what the node itself says."""
    stating = [line for line in lines if line.stamp.zone is not None]
    if len(stating) == len(lines) and known:
        return known
    messages = [one for one in stating if one.what == FOUND]
    counts = Counter(map(_key, messages))
    times = {_key(message): message.record.time - (message.stamp.zone or 0) for message in messages}
    found = []
    for one in lines if messages else ():
        if one.stamp.zone is None and one.what == FOUND and counts[key := _key(one)] == 1:
            zone = round((one.record.time - times[key]) / QUARTER) * QUARTER
            found += [(one.record.time, zone)] if abs(zone) <= 14 * 3600 else []
    # A periodic message that only one log has kept can match another of its kind.
    often = Counter(zone for _, zone in found)
    found = [one for one in found if often[one[1]] > 2 or often[one[1]] * 2 >= len(found)]
    # Seconds since the epoch say nothing about the node's zone.
    stated = ((one.record.time, one.stamp.zone or 0) for one in stating if one.stamp.year > 1970)
    return sorted(found) or known or sorted(stated)


def in_utc(line: Line, known: Zones) -> float:
    """By the zone that is nearest in time, as summer time may begin or end in a log."""
    wall, zone = line.record.time, line.stamp.zone
    if zone is None and known:
        at = bisect_left(known, (wall,))
        zone = min(known[max(0, at - 1) : at + 1], key=lambda one: abs(one[0] - wall))[1]
    return wall - (zone or 0)


def _lines(scan: Scan) -> Iterator[Line]:
    for number, what, text in _KEPT.findall(scan.text.decode("utf-8", "replace")):
        if timed := stamp(text):
            yield Line(what, timed, record(text[:LINE_MAX], 0, int(number)))


def _stated(lines: Sequence[Line]) -> float:
    """A late time in a log, if a stamp or a date inside a message has its year."""
    if full := next((line for line in reversed(lines) if line.stamp.year), None):
        return full.stamp.wall(0)
    for line in reversed(lines):
        inside = wall_time(line.record.line) if _YEAR.search(line.record.line) else None
        # Messages also mention days that are long past.
        if inside and inside - DAY < (wall := line.stamp.wall(inside + 30 * DAY)):
            return wall
    return 0


def _latest(lines: Sequence[Line], written: float, anchor: float, now: float) -> float:
    """What the last line cannot be later than. Copying a file changes its time, so the other logs
    come first, unless this one was rotated before them."""
    if not anchor:
        return (written or now) + DAY
    rotated = lines and written < anchor and written - lines[-1].stamp.wall(written + DAY) < DAY
    return written + DAY if rotated else min(anchor + 183 * DAY, max(anchor, now) + _DISORDER)


def _with_years(lines: Sequence[Line], latest: float) -> list[Line]:
    """From the end, so that each New Year inside the log is noticed."""
    found = []
    for line in reversed(lines):
        if wall := line.stamp.wall(latest):
            found.append(Line(line.what, line.stamp, line.record._replace(time=wall)))
            latest = latest if line.stamp.year else wall + _DISORDER
    return found[::-1]


def _key(line: Line) -> tuple[int, str]:
    """The same for a message in all logs, whatever their zones."""
    return int(line.record.time) % QUARTER, line.record.line.partition(" | ")[0].rstrip()[-24:]


# The period that somebody asks for, with --since and --until.

FORMS = (
    "'2026-12-25', '2026-12-25 03:10', 'Dec 25 03:10', '03:10', 'yesterday', '2h' or '3 days ago'"
)
LIVE = 7 * DAY
"""How far back live nodes are read without --since."""
MARGIN = DAY
"""How much more is read: for the cause of the first incident, the end of the last, and any zone."""
_UNITS = {"second sec s": 1, "minute min m": 60, "hour hr h": 3600, "day d": DAY}
_UNITS |= {"week w": 7 * DAY, "month": 31 * DAY, "year y": 366 * DAY}
_SECONDS = {name: seconds for names, seconds in _UNITS.items() for name in names.split()}
_SECONDS |= {f"{name}s": seconds for name, seconds in _SECONDS.items() if len(name) > 1}
_AMOUNT = r"(\d{1,6}(?:\.\d{1,3})?) ?([a-z]+) ?"
_WALL = re.compile(
    r"(?P<day>today|yesterday|\d{4}-\d\d-\d\d|[a-z]{3,9} \d\d?(?!\d|:))?[ t]?"
    r"(?:(?P<clock>\d\d?:\d\d)(?P<second>:\d\d)?(?:\.\d{1,9})? ?(?P<zone>z|utc|[+-]\d\d:?\d\d)?)?"
)


def moment(text: str, now: float, zone: int, last: float, *, end: bool = False) -> float:
    """Seconds since the epoch. `zone`: that of the logs. `last`: their end, from which a missing
    year or day is taken. `end`: a day without a time includes that day. Raises ValueError."""
    text = " ".join(text.lower().split())
    if text == "now":
        return now
    if re.fullmatch(r"@\d{1,10}", text):
        return float(text[1:])
    if found := re.fullmatch(rf"-?((?:{_AMOUNT}){{1,4}})(?:ago)?", text.removesuffix(" ago")):
        amounts = re.findall(_AMOUNT, found[1])
        if all(unit in _SECONDS for _, unit in amounts):
            return max(1.0, now - sum(float(number) * _SECONDS[unit] for number, unit in amounts))
    found = _WALL.fullmatch(text)
    if not found or not (found["day"] or found["clock"]):
        raise ValueError(text)
    clock = f"{(found['clock'] or '00:00').zfill(5)}{found['second'] or ':00'}"
    written = (found["zone"] or "").replace("utc", "z").upper()
    day, latest = found["day"], last + zone + 30 * DAY
    if day in (None, "today", "yesterday"):
        near = (now if day else last) + zone - DAY * (day == "yesterday")
        day = f"{datetime.fromtimestamp(near, timezone.utc):%Y-%m-%d}"
    timed = stamp(f"{re.sub('(?<=[a-z]{3})[a-z]+', '', day)} {clock}{written} ")
    if not timed or not timed.wall(latest) or max(clock[3], clock[6]) > "5":
        raise ValueError(text)
    when = timed.wall(latest) - (zone if timed.zone is None else timed.zone)
    if not found["day"] and not end and when > last:
        return when - DAY
    return when + DAY * (end and not found["clock"])


class Period(NamedTuple):
    """As it was typed: what it means depends on the zone of the logs."""

    since: str = ""
    until: str = ""
    length: float = 0
    """Without `since`; 0 for no limit."""

    def limits(self, now: float, zone: int, last: float) -> tuple[float, float]:
        """0 for an open end."""
        until = moment(self.until, now, zone, last, end=True) if self.until else 0
        if self.since and _is_clock(self.until):
            # Two times of day belong to the same night.
            since = moment(self.since, now, zone, last)
            until = moment(self.until, now, zone, since, end=True)
            return since, until + DAY * (until < since)
        if not self.since:
            return self.length and (until or now) - self.length, until
        return moment(self.since, now, zone, until or last), until

    def to_read(self, now: float, *, live: bool) -> tuple[float, float]:
        """With a margin. In files, a time that is counted from their end cannot be known yet."""
        since, until = self.limits(now, 0, now)
        if not live and (since, until) != self.limits(now, 0, now - 400 * DAY):
            return 0, 0
        margin = MARGIN * (2 if _is_clock(self.since) else 1)
        return max(0, since - margin), until and until + margin


ALL = Period()


def _is_clock(text: str) -> bool:
    return re.match(r"\s*\d\d?:", text) is not None
