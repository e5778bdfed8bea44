"""Sorts the lines that the scanner has kept of each log by node, and turns them into events."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import NamedTuple

from hadoctor.collect.logs.dating import (
    ScannedLine,
    Zones,
    date_lines,
    infer_zones,
    utc_time,
    without_clock_changes,
)
from hadoctor.facts.logs.complaints import has_unrecognised_error
from hadoctor.facts.logs.events import CoveredPeriod, Event, NodeLog, read_events, shorten_and_mask
from hadoctor.facts.logs.records import LINE_MAX, Record, known_host
from hadoctor.facts.logs.scan import (
    CLUE_MARK,
    JOURNAL,
    SILENCE_SECONDS,
    SKIPPED,
    STRETCH_END,
    STRETCH_START,
    Scan,
)
from hadoctor.facts.logs.trouble import is_from_cluster
from hadoctor.host_name import comparable_name, short_name
from hadoctor.phrase import listed
from hadoctor.source import Source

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
    "watchdog-mux",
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
    configurations: Sequence[Source] = ()
    """The configurations next to the logs, whose values a log may repeat."""


@dataclass(frozen=True, repr=False)
class _MaskedRecords:
    """Masks records when they are read. That is slow, and only a period without incidents needs them."""

    _unmasked: tuple[Record, ...]

    def __iter__(self) -> Iterator[Record]:
        for record in self._unmasked:
            yield record._replace(line=shorten_and_mask(record.line, LINE_MAX))

    def __repr__(self) -> str:
        return repr(tuple(self))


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
    left_out: set[str] = set()
    for log, lines, line_hosts in zip(logs, dated_logs, hosts, strict=True):
        nodes = _nodes_by_host(
            log, dict.fromkeys(line_hosts), members[log.default_node], outsiders, names.values()
        )
        left_out.update(host for host, node in nodes.items() if not node)
        for host, line in zip(line_hosts, lines, strict=True):
            if node := nodes[host]:
                node_lines[node][log.scan.origin].append(line)
                node_zones[node] = node_zones.get(node) or log.zones
    results = [
        _build_node_log(node, node_lines[node], node_zones[node], names)
        for node in sorted(node_lines)[:MAX_HOSTS]
    ]
    gaps = []
    if past_limit := sorted(node_lines)[MAX_HOSTS:]:
        gaps.append(
            f"only {MAX_HOSTS} of {len(node_lines)} hosts were read, which is the limit;"
            f" not read: {listed(past_limit)}"
        )
    if hosts_left_out := sorted(left_out - {"", *node_lines}):
        gaps.append(f"not read: {listed(hosts_left_out)}, where no program of a cluster has logged")
    if dated_logs != as_logged:
        gaps.append(
            "summer time began or ended; the times just after that are shown as if it had not"
        )
    return Logs(
        [log for log, _ in results],
        gaps,
        {log.node: skipped for log, skipped in results if skipped},
        incomplete=bool(past_limit),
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
    configured: Iterable[str],
) -> dict[str, str]:
    """Returns the node name for each host in a log, or an empty name for a host to leave out.

    `members` are the cluster's hosts in the logs of the same folder or running node. `outsiders` are hosts
    outside the cluster, as in a central syslog. `configured` are the names in corosync.conf."""
    spellings = {comparable_name(name): name for name in configured}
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
            record
            for record in records
            if not record.is_from_shared_log or is_from_cluster(record.line)
        )
        node_events += read_events(origin, records, zone or 0, history=True)
        marks = [(kind, record.time) for kind, record in records_by_kind if kind != CLUE_MARK]
        covered += _covered_ranges(origin, marks)
        skipped += _skipped_ranges(origin, marks)
    node_events.sort(key=lambda event: event.time)
    masked = _MaskedRecords(tuple(of_cluster))
    has_error = has_unrecognised_error(of_cluster, node_events)
    return NodeLog(
        node, tuple(node_events), tuple(covered), zone, names, masked, has_error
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
