"""Sorts the lines that the scanner has kept of each log by node, and turns them into events."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timezone
from itertools import groupby, pairwise
from typing import NamedTuple

from hadoctor.facts.logs.events import CoveredPeriod, Event, NodeLog, read_events, shorten_and_mask
from hadoctor.facts.logs.records import (
    DAY,
    LINE_MAX,
    QUARTER_HOUR,
    Record,
    Timestamp,
    known_host,
    parse_record,
    parse_stamp,
    wall_time,
)
from hadoctor.facts.logs.scan import (
    CLUE_MARK,
    JOURNAL,
    SILENCE_SECONDS,
    SKIPPED,
    STRETCH_END,
    STRETCH_START,
    Scan,
)
from hadoctor.facts.logs.unread import is_from_cluster
from hadoctor.host_name import comparable_name, short_name

MAX_HOSTS = 128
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


class ScannedLog(NamedTuple):
    """One scanned log, with what is known about its node."""

    scan: Scan
    default_node: str
    """The node to assume if the lines name none: the name of the log's folder, or the running node."""
    zones: Zones = ()
    """The UTC offsets that the node reports, or that a file next to the log states."""
    live: bool = False
    """Whether the log was fetched from a running node."""


class Logs(NamedTuple):
    """The logs of all nodes, from any source."""

    nodes: Sequence[NodeLog]
    gaps: Sequence[str] = ()
    """What could not be read, as sentences."""
    skipped_periods: Mapping[str, Sequence[CoveredPeriod]] = {}
    """By node: the parts of logs that were left out, because the logs had too many events."""
    incomplete: bool = False
    """Whether an input or a node could not be read."""
    files: Sequence[str] = ()
    """The paths that the log files may have. `hadoctor history` refuses to overwrite them with its
    output."""
    has_lost_text: bool = False
    """Whether a log has lost text, so that a missing message proves nothing."""


def node_names(conf: bytes) -> dict[str, str]:
    """Returns the node names in a corosync.conf, by node ID.

    This avoids the parser: nearly every run needs the names, and loading the parser takes longer than
    reading most logs. The names are only labels, so a node that the patterns miss keeps its name from the
    logs."""
    names = {}
    for body in re.findall(r"\bnode\s{0,99}\{([^{}]*)", conf.decode("utf-8", "replace")):
        values = dict(re.findall(r"(?m)^[ \t]*(\w+)[ \t]*:[ \t]*([\w.-]{1,64})[ \t\r]*$", body))
        name = values.get("name") or values.get("ring0_addr", "")
        if values.get("nodeid", "").isdigit() and name.strip("0123456789."):
            names[values["nodeid"]] = name
    return names


def sort_by_node(logs: Sequence[ScannedLog], names: Mapping[str, str], now: float) -> Logs:
    """Sorts the lines of the logs by node, and turns them into events. `names` maps node IDs to names."""
    dated_logs = as_logged = date_lines([log.scan for log in logs], now)
    if not any(log.zones for log in logs):
        dated_logs = without_clock_changes(as_logged)
    hosts = [_line_hosts(lines) for lines in dated_logs]
    members: dict[str, set[str]] = defaultdict(set)
    for log, lines, line_hosts in zip(logs, dated_logs, hosts, strict=True):
        members[log.default_node] |= {
            host
            for host, line in zip(line_hosts, lines, strict=True)
            if host and _is_from_cluster(line)
        }
    # Hosts that never log for a cluster daemon are outsiders, unless such a daemon mentions them.
    outsiders = (
        set().union(*hosts).difference(*members.values()) if any(members.values()) else set()
    )
    if outsiders:
        cluster_text = " ".join(
            line.record.line for lines in dated_logs for line in lines if _is_from_cluster(line)
        )
        outsiders -= set(cluster_text.split())
    node_lines: dict[str, dict[str, list[ScannedLine]]] = defaultdict(lambda: defaultdict(list))
    node_zones: dict[str, Zones] = {}
    for log, lines, line_hosts in zip(logs, dated_logs, hosts, strict=True):
        nodes = _nodes_by_host(
            log, dict.fromkeys(line_hosts), members[log.default_node], outsiders, names.values()
        )
        for host, line in zip(line_hosts, lines, strict=True):
            if node := nodes[host]:
                node_lines[node][log.scan.origin].append(line)
                node_zones[node] = node_zones.get(node) or log.zones
    results = [
        _build_node_log(node, node_lines[node], node_zones[node], names)
        for node in sorted(node_lines)[:MAX_HOSTS]
    ]
    gaps = (
        [f"only {MAX_HOSTS} of {len(node_lines)} hosts were read"]
        if len(node_lines) > MAX_HOSTS
        else []
    )
    if dated_logs != as_logged:
        gaps.append(
            "summer time began or ended; the times just after that are shown as if it had not"
        )
    return Logs(
        [log for log, _ in results],
        gaps,
        {log.node: skipped for log, skipped in results if skipped},
    )


def _is_from_cluster(line: ScannedLine) -> bool:
    return line.record.program.startswith(_DAEMONS)


def _line_hosts(lines: Sequence[ScannedLine]) -> list[str]:
    """Returns the host of each line. A line whose host is missing or `-` gets the host of the previous
    line."""
    hosts = [short_name(known_host(line.record.host))[:64] for line in lines]
    host = next((name for name in hosts if name not in ("", "-")), "")
    for index, name in enumerate(hosts):
        hosts[index] = host = host if name in ("", "-") else name
    return hosts


def _nodes_by_host(
    log: ScannedLog,
    hosts: Iterable[str],
    members: Collection[str],
    outsiders: Container[str],
    listed: Iterable[str],
) -> dict[str, str]:
    """Returns the node name for each host in a log, or an empty name for a host to leave out.

    `members` are the cluster's hosts in the logs of the same folder or running node. `outsiders` are hosts
    outside the cluster, as in a central syslog. `listed` are the names in corosync.conf."""
    spellings = {comparable_name(name): name for name in listed}
    listed_place = spellings.get(comparable_name(log.default_node))
    nodes = {}
    for host in hosts:
        hostname = host or (next(iter(members)) if len(members) == 1 else "")
        name = spellings.get(hostname.lower())
        # A node's name can differ from its host name. So the name of the running node or of the folder is
        # used if the line has no host, or if no other host logs for the cluster there. In that second case,
        # a folder only counts if corosync.conf lists its name and not the host's.
        if not hostname or (
            (log.live or (listed_place and not name)) and list(members) in ([], [hostname])
        ):
            name = listed_place or log.default_node
        nodes[host] = name or (
            "" if hostname in outsiders and hostname != short_name(log.default_node) else hostname
        )
    return nodes


def _build_node_log(
    node: str,
    logs: Mapping[str, Sequence[ScannedLine]],
    node_zones: Zones,
    names: Mapping[str, str],
) -> tuple[NodeLog, list[CoveredPeriod]]:
    """Returns the log of one node, and the time ranges that were skipped in it."""
    node_zones = infer_zones([line for lines in logs.values() for line in lines], node_zones)
    zone = node_zones[-1][1] if node_zones else None
    node_events: list[Event] = []
    covered: list[CoveredPeriod] = []
    skipped: list[CoveredPeriod] = []
    of_cluster: list[Record] = []
    for origin, lines in logs.items():
        records_by_kind = [
            (line.mark, line.record._replace(time=utc_time(line, node_zones))) for line in lines
        ]
        records = [record for kind, record in records_by_kind if kind == CLUE_MARK]
        if origin == JOURNAL:
            # The journal is not a text file in which the user could look up a line number.
            records = [record._replace(number=0) for record in records]
        of_cluster += (
            record._replace(line=shorten_and_mask(record.line, LINE_MAX))
            for record in records
            if not record.is_from_shared_log or is_from_cluster(record.line)
        )
        node_events += read_events(origin, records, zone or 0, history=True)
        marks = [(kind, record.time) for kind, record in records_by_kind if kind != CLUE_MARK]
        covered += _covered_ranges(origin, marks)
        skipped += _skipped_ranges(origin, marks)
    node_events.sort(key=lambda event: event.time)
    return NodeLog(
        node, tuple(node_events), tuple(covered), zone, names, tuple(of_cluster)
    ), skipped


def _covered_ranges(origin: str, marks: Iterable[tuple[str, float]]) -> list[CoveredPeriod]:
    """Returns the time ranges in which a log has lines without a long silence.

    `marks` has the kind and the time of each line with which the scanner has marked the start or the end
    of such a range."""
    ranges: list[CoveredPeriod] = []
    for kind, time in marks:
        if ranges and (
            kind == STRETCH_END
            or (kind == STRETCH_START and abs(time - ranges[-1].last) <= SILENCE_SECONDS)
        ):
            ranges[-1] = CoveredPeriod(
                origin, min(ranges[-1].first, time), max(ranges[-1].last, time)
            )
        elif kind == STRETCH_START:
            ranges.append(CoveredPeriod(origin, time, time))
    return ranges


def _skipped_ranges(origin: str, marks: Sequence[tuple[str, float]]) -> Iterator[CoveredPeriod]:
    """Yields the time ranges that the scanner dropped."""
    for dropped, group in groupby(marks, lambda mark: mark[0] == SKIPPED):
        if dropped:
            times = [time for _, time in group]
            yield CoveredPeriod(origin, min(times), max(times))


Zones = Sequence[tuple[float, int]]
"""UTC offsets over time, sorted: pairs of a local time and the offset then, in seconds east of UTC."""
_SCANNED_LINE = re.compile(r"(\d{1,12})(.)(.*)")
"""A line of `Scan.text`: its line number, the character for its kind, and its text."""
_MAX_DISORDER = 45 * DAY
"""How much later than the next line a line may be, and still be from the same year. `_add_years` puts a
line that is even later into the year before."""
_HOUR = 3600
_CHANGE_SECONDS = 120
"""How close to the full hour the lines on both sides must be to show a change of the clocks."""
_PAUSE_SECONDS = 600
"""After a pause of this length, times are again taken as they were logged."""
_YEAR = re.compile(r"\b2\d{3}\b")


class ScannedLine(NamedTuple):
    """A line that the scanner has kept."""

    mark: str
    """Why the line was kept: `CLUE_MARK` for a message that was searched for, `STRETCH_START` and
    `STRETCH_END` for the ends of a period without a long silence, and `SKIPPED` for the ends of a part that
    was left out."""
    stamp: Timestamp
    record: Record
    """The parsed line. Its time is the local time, read as if it were UTC."""


def date_lines(scans: Sequence[Scan], now: float) -> list[list[ScannedLine]]:
    """Returns the lines of each log, with the missing years added."""
    logs = [list(_parse_lines(scan)) for scan in scans]
    stated_times = sorted(filter(None, map(_stated_time, logs)))
    # The anchor is the median of these times, so that one log with a wrong year does not misdate the others.
    anchor = stated_times[len(stated_times) // 2] if stated_times else 0
    return [
        _add_years(lines, _latest_possible_time(lines, scan.written, anchor, now))
        for scan, lines in zip(scans, logs, strict=True)
    ]


def infer_zones(lines: Sequence[ScannedLine], reported_zones: Zones) -> Zones:
    """Returns the time zones for those lines of one node that state none.

    The best evidence is a message that appears in two logs, once with a zone and once without: the
    difference between its times is the offset. The zones that other lines state are the last resort,
    because journalctl can print in any zone. `reported_zones` come from the node itself."""
    with_zone = [line for line in lines if line.stamp.zone is not None]
    if len(with_zone) == len(lines) and reported_zones:
        return reported_zones
    messages = [line for line in with_zone if line.mark == CLUE_MARK]
    counts = Counter(map(_message_key, messages))
    times = {
        _message_key(message): message.record.time - (message.stamp.zone or 0)
        for message in messages
    }
    inferred = []
    for line in lines:
        if (
            messages
            and line.stamp.zone is None
            and line.mark == CLUE_MARK
            and counts[key := _message_key(line)] == 1
        ):
            zone = round((line.record.time - times[key]) / QUARTER_HOUR) * QUARTER_HOUR
            # No time zone is more than 14 hours from UTC.
            if abs(zone) <= 14 * 3600:
                inferred.append((line.record.time, zone))
    # A periodic message can be paired with another occurrence of itself, which gives a wrong offset. So an
    # offset only counts if at least three pairs, or half of all pairs, show it.
    frequency = Counter(zone for _, zone in inferred)
    inferred = [
        pair
        for pair in inferred
        if frequency[pair[1]] > 2 or frequency[pair[1]] * 2 >= len(inferred)
    ]
    # A timestamp in seconds since the epoch has the year 1970 here. It says nothing about the node's zone.
    stated = (
        (line.record.time, line.stamp.zone or 0) for line in with_zone if line.stamp.year > 1970
    )
    return sorted(inferred) or reported_zones or sorted(stated)


def utc_time(line: ScannedLine, zones: Zones) -> float:
    """Returns the time of a line in UTC. Uses the nearest zone in time, as summer time may begin or end in
    a log."""
    local_time, zone = line.record.time, line.stamp.zone
    if zone is None and zones:
        index = bisect_left(zones, (local_time,))
        zone = min(
            zones[max(0, index - 1) : index + 1], key=lambda pair: abs(pair[0] - local_time)
        )[1]
    return local_time - (zone or 0)


def without_clock_changes(logs: list[list[ScannedLine]]) -> list[list[ScannedLine]]:
    """Moves the lines just after the beginning or end of summer time by an hour, so that an incident stays in
    one piece. Logs with a time zone need no such guess."""
    if any(line.stamp.zone is not None for lines in logs for line in lines):
        return logs
    times = sorted({line.record.time for lines in logs for line in lines})
    # No log has a line in the hour that was skipped, so all logs are searched together. The hour that is
    # repeated shows only in the order of the lines in each log.
    skipped = {times[at] for at in _after_clock_change(times, _HOUR)}
    moved_logs = []
    for lines in logs:
        repeated = set(_after_clock_change([line.record.time for line in lines], -_HOUR))
        shifts = (
            _HOUR * ((at in repeated) - (line.record.time in skipped))
            for at, line in enumerate(lines)
        )
        moved_logs.append(
            [
                line._replace(record=line.record._replace(time=line.record.time + shift))
                if shift
                else line
                for line, shift in zip(lines, shifts, strict=True)
            ]
        )
    return moved_logs


def _after_clock_change(times: Sequence[float], jump: int) -> Iterator[int]:
    """Yields the indexes of the times from a change of the clocks by `jump` seconds to the next pause."""
    changed = 0.0
    for at, (before, after) in enumerate(pairwise(times), 1):
        full_hour = before - before % _HOUR + _HOUR
        # Clocks are changed in spring and autumn, between one and four o'clock at night.
        if (
            full_hour - _CHANGE_SECONDS <= before
            and 0 <= after - jump - full_hour <= _CHANGE_SECONDS
            and 1 <= full_hour % DAY // _HOUR <= 4
            and datetime.fromtimestamp(before, timezone.utc).month in (3, 4, 9, 10, 11)
        ):
            changed = after
        elif after - before > _PAUSE_SECONDS or after - changed > _HOUR:
            changed = 0.0
        if changed:
            yield at


def _parse_lines(scan: Scan) -> Iterator[ScannedLine]:
    for number, kind, text in _SCANNED_LINE.findall(scan.text.decode("utf-8", "replace")):
        if timed := parse_stamp(text):
            yield ScannedLine(kind, timed, parse_record(text[:LINE_MAX], 0, int(number)))


def _stated_time(lines: Sequence[ScannedLine]) -> float:
    """Returns a time near the end of a log, if a timestamp or a date in a message has a year; otherwise
    0."""
    if full := next((line for line in reversed(lines) if line.stamp.year), None):
        return full.stamp.seconds_as_utc(0)
    for line in reversed(lines):
        mentioned = wall_time(line.record.line) if _YEAR.search(line.record.line) else None
        # The line gets the year that puts it at most 30 days after the date in its message. If it is then
        # more than a day before that date, the date is long past and says nothing about the year.
        if mentioned and mentioned - DAY < (
            local_time := line.stamp.seconds_as_utc(mentioned + 30 * DAY)
        ):
            return local_time
    return 0


def _latest_possible_time(
    lines: Sequence[ScannedLine], modified: float, anchor: float, now: float
) -> float:
    """Returns an upper bound for the time of a log's last line, from which `_add_years` derives the years.

    Copying a file changes its modification time. So `anchor`, a time from the other logs (0 if
    there is none), takes precedence, unless this log was rotated before that time."""
    if not anchor:
        return (modified or now) + DAY
    # A rotated log was last modified before the anchor, and within a day of its last line.
    rotated = (
        lines
        and modified < anchor
        and modified - lines[-1].stamp.seconds_as_utc(modified + DAY) < DAY
    )
    # Any other log ends within half a year (183 days) of the anchor, and not far in the future.
    return modified + DAY if rotated else min(anchor + 183 * DAY, max(anchor, now) + _MAX_DISORDER)


def _add_years(lines: Sequence[ScannedLine], latest: float) -> list[ScannedLine]:
    """Returns the lines with their years. Works backwards, so that it notices each New Year inside the
    log."""
    dated_lines = []
    for line in reversed(lines):
        if local_time := line.stamp.seconds_as_utc(latest):
            dated_lines.append(
                ScannedLine(line.mark, line.stamp, line.record._replace(time=local_time))
            )
            latest = latest if line.stamp.year else local_time + _MAX_DISORDER
    return dated_lines[::-1]


def _message_key(line: ScannedLine) -> tuple[int, str]:
    """Returns a key that is equal for the same message in all logs, whatever their time zones."""
    # Time zones differ by whole quarter hours, so the remainder is the same in all of them. Only the end of
    # the message is compared, as each log has its own prefix. The details that pacemaker.log appends after a
    # `|` are left out.
    return int(line.record.time) % QUARTER_HOUR, line.record.line.partition(" | ")[0].rstrip()[-24:]


TIME_EXAMPLES = (
    "'2026-12-25', '2026-12-25 03:10', 'Dec 25 03:10', '03:10', 'yesterday', '2h' or '3 days ago'"
)
DEFAULT_LIVE_PERIOD = 7 * DAY
"""How far back the logs of running nodes are read without --since."""
MARGIN = DAY
"""The extra time that is read: for the cause of the first incident, the end of the last one, and any time
zone."""
_UNITS = {"second sec s": 1, "minute min m": 60, "hour hr h": 3600, "day d": DAY}
_UNITS |= {"week w": 7 * DAY, "month": 31 * DAY, "year y": 366 * DAY}
_SECONDS = {name: seconds for names, seconds in _UNITS.items() for name in names.split()}
_SECONDS |= {f"{name}s": seconds for name, seconds in _SECONDS.items() if len(name) > 1}
_AMOUNT = r"(\d{1,6}(?:\.\d{1,3})?) ?([a-z]+) ?"
_WALL_CLOCK = re.compile(
    r"(?P<day>today|yesterday|\d{4}-\d\d-\d\d|[a-z]{3,9} \d\d?(?!\d|:))?[ t]?"
    r"(?:(?P<clock>\d\d?:\d\d)(?P<second>:\d\d)?(?:\.\d{1,9})? ?(?P<zone>z|utc|[+-]\d\d:?\d\d)?)?"
)


def parse_moment(text: str, now: float, zone: int, logs_end: float, *, end: bool = False) -> float:
    """Parses a time into seconds since the epoch. Raises ValueError.

    `zone` is the UTC offset of the logs. The time at which they end supplies a missing
    year or day. With `end`, a day without a time means the end of that day."""
    text = " ".join(text.lower().split())
    if text == "now":
        return now
    if re.fullmatch(r"@\d{1,10}", text):
        return float(text[1:])
    if match := re.fullmatch(rf"-?((?:{_AMOUNT}){{1,4}})(?:ago)?", text.removesuffix(" ago")):
        amounts = re.findall(_AMOUNT, match[1])
        if all(unit in _SECONDS for _, unit in amounts):
            return max(1.0, now - sum(float(number) * _SECONDS[unit] for number, unit in amounts))
    match = _WALL_CLOCK.fullmatch(text)
    if not match or not (match["day"] or match["clock"]):
        raise ValueError(text)
    clock = f"{(match['clock'] or '00:00').zfill(5)}{match['second'] or ':00'}"
    zone_text = (match["zone"] or "").replace("utc", "z").upper()
    # A date without a year is taken to be at most 30 days after the end of the logs.
    day, latest = match["day"], logs_end + zone + 30 * DAY
    if day in (None, "today", "yesterday"):
        near = (now if day else logs_end) + zone
        if day == "yesterday":
            near -= DAY
        day = f"{datetime.fromtimestamp(near, timezone.utc):%Y-%m-%d}"
    # `parse_stamp` reads timestamps of logs, so the name of a month is cut to three letters.
    timed = parse_stamp(f"{re.sub('(?<=[a-z]{3})[a-z]+', '', day)} {clock}{zone_text} ")
    # `clock` is HH:MM:SS. The last test rejects minutes and seconds above 59.
    if not timed or not timed.seconds_as_utc(latest) or max(clock[3], clock[6]) > "5":
        raise ValueError(text)
    when = timed.seconds_as_utc(latest) - (zone if timed.zone is None else timed.zone)
    if not match["day"] and not end and when > logs_end:
        return when - DAY
    return when + DAY if end and not match["clock"] else when


class Period(NamedTuple):
    """A period as the user typed it. Its meaning depends on the time zone of the logs."""

    since: str = ""
    until: str = ""
    length: float = 0
    """The length in seconds if `since` is empty; 0 for no limit."""

    def limits(self, now: float, zone: int, logs_end: float) -> tuple[float, float]:
        """Returns the start and the end in seconds since the epoch, with 0 for an open end."""
        until = parse_moment(self.until, now, zone, logs_end, end=True) if self.until else 0
        if self.since and _is_time_of_day(self.until):
            # An `until` without a day is the first such time after `since`, as in 23:00 to 01:00.
            since = parse_moment(self.since, now, zone, logs_end)
            until = parse_moment(self.until, now, zone, since, end=True)
            return since, until + DAY if until < since else until
        if not self.since:
            return self.length and (until or now) - self.length, until
        return parse_moment(self.since, now, zone, until or logs_end), until

    def to_read(self, now: float, *, live: bool) -> tuple[float, float]:
        """Returns the limits for reading logs, with a margin.

        Files are read completely if a limit depends on the time at which they end, which is not known
        yet."""
        since, until = self.limits(now, 0, now)
        # Moving the end of the logs back by more than a year shows whether the limits depend on it.
        if not live and (since, until) != self.limits(now, 0, now - 400 * DAY):
            return 0, 0
        # A `since` without a day may mean the day before.
        margin = MARGIN * (2 if _is_time_of_day(self.since) else 1)
        return max(0, since - margin), until and until + margin


ALL_TIME = Period()


def _is_time_of_day(text: str) -> bool:
    return re.match(r"\s*\d\d?:", text) is not None
