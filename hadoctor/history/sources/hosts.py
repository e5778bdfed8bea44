"""Sorts the lines of all logs by node, and turns them into events."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from hadoctor.history.logged import Covered, NodeLog
from hadoctor.history.sources.dating import Line, Zones, dated, in_utc, zones
from hadoctor.logs.events import Event, events
from hadoctor.logs.records import known_host
from hadoctor.logs.scan import FIRST, FOUND, JOURNAL, LAST, SILENCE, SKIPPED, Scan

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
    every = dated([one.scan for one in logs], now)
    hosts = [_hosts(lines) for lines in every]
    members: dict[str, set[str]] = defaultdict(set)
    for log, lines, own in zip(logs, every, hosts, strict=True):
        members[log.place] |= {
            h for h, one in zip(own, lines, strict=True) if h and _of_cluster(one)
        }
    others = set().union(*hosts).difference(*members.values()) if any(members.values()) else set()
    if others:
        said = " ".join(one.record.line for lines in every for one in lines if _of_cluster(one))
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
    found = [_short(known_host(one.record.host))[:64] for one in lines]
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
    known = zones([one for lines in logs.values() for one in lines], known)
    zone = known[-1][1] if known else None
    found: list[Event] = []
    covered: list[Covered] = []
    skipped: list[Covered] = []
    for origin, lines in logs.items():
        timed = [(one.what, one.record._replace(time=in_utc(one, known))) for one in lines]
        records = (one for what, one in timed if what == FOUND)
        if origin == JOURNAL:
            records = (one._replace(number=0) for one in records)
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
