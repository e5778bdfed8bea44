"""Known symptoms in the latest log messages of the cluster's daemons."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import pairwise

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.log import (
    AgentError,
    FailedExit,
    LinkDowns,
    Log,
    LogStorage,
    Stuck,
    Symptom,
)
from hadoctor.facts.node.stack import CONF
from hadoctor.model.distributions import CHRONY_UNITS
from hadoctor.model.symptoms import KNOWN
from hadoctor.probe.configuration import corosync, lines
from hadoctor.probe.gather import Probe
from hadoctor.probe.identity import runs_systemd
from hadoctor.probe.log_exit import agent_errors, failed_exit
from hadoctor.probe.log_links import SHOWN, downs, most, stuck
from hadoctor.probe.logtimes import Line, in_file, in_journal
from hadoctor.probe.processes import running
from hadoctor.probe.stack import daemons
from hadoctor.probe.tasks import utc_offset
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

HOUR = 3600.0
LINES = 5000
"""Maximum number of lines to read from the end of the journal."""
TAIL = 1024 * 1024
"""Maximum number of bytes to read from the end of a log file."""
ECHO = 5.0
"""Seconds within which all daemons have logged the same event."""
UNITS = ("corosync", "pacemaker", "sbd", "corosync-qdevice", *CHRONY_UNITS)
TRANSPORTS = ("kernel", "audit")
PACEMAKER_LOG = "/var/log/pacemaker/pacemaker.log"


def log(world: World) -> Log | Unknown:
    now = world.now()
    start = corosync_start(optional(world))
    since = now - HOUR if start is None else max(now - HOUR, start - 1)
    found: list[Symptom] = []
    down: list[LinkDowns] = []
    again: list[Stuck] = []
    exits: list[FailedExit] = []
    errors: list[AgentError] = []
    read: list[str] = []
    why = "no journal and no log file found"
    cut = False
    for origin, text in _sources(optional(world), since):
        if isinstance(text, Unknown):
            why = text.why
            continue
        read.append(origin)
        cut |= len(text) >= LINES
        recent = [(when, line) for when, line in text if when is None or when >= since]
        found += symptoms(origin, recent, running=start is not None)
        down += downs(origin, recent)
        errors += agent_errors(origin, recent)
        one = stuck(origin, recent)
        again += [one] if one else []
        last = failed_exit(origin, recent) if start is None else None
        exits += [last] if last else []
    if not read:
        return Unknown(why)
    longest = max(again, key=lambda one: one.times, default=None)
    last = next(iter(exits), None)
    written = _conf_written(world, now) if start is None else 0.0
    return Log(
        tuple(_best(found)),
        tuple(read),
        since,
        now,
        cut,
        most(down),
        longest,
        last,
        tuple(errors),
        written,
    )


def _conf_written(world: World, now: float) -> float:
    """A bundle that has lost the time gives that of its collection."""
    found = world.stat(CONF)
    return 0.0 if isinstance(found, Unknown) or found.modified >= now else found.modified


def symptoms(origin: str, text: Iterable[Line], *, running: bool) -> Iterator[Symptom]:
    patterns = [(k, re.compile(k.pattern, re.I)) for k in KNOWN if not (k.stopped and running)]
    if not patterns:
        return
    either = re.compile("|".join(f"(?:{k.pattern})" for k, _ in patterns), re.I)
    hits: dict[str, list[Line]] = {}
    alike: dict[str, Counter[tuple[str, ...]]] = {}
    for when, line in text:
        line = line[:2000]
        if either.search(line):
            for kind, pattern in patterns:
                match = pattern.search(line)
                if match:
                    alike.setdefault(kind.name, Counter())[match.groups()] += 1
                    hits.setdefault(kind.name, []).append((when, line))
                    break
    best = {k.name: re.compile(k.best) for k, _ in patterns if k.best}
    echoed = {k.name for k, _ in patterns if k.echoed}
    for name, those in hits.items():
        telling = (line for _, line in reversed(those) if name in best and best[name].search(line))
        times = [when for when, _ in those if when is not None]
        yield Symptom(
            name,
            _events(times) if times and name in echoed else max(alike[name].values()),
            next(telling, those[-1][1]).strip()[:SHOWN],
            origin,
            min(times, default=None),
            max(times, default=None),
        )


def _events(times: list[float]) -> int:
    return 1 + sum(later - earlier > ECHO for earlier, later in pairwise(sorted(times)))


def _best(found: Iterable[Symptom]) -> Iterator[Symptom]:
    """Each symptom once, even if the journal and a file both have it."""
    best: dict[str, Symptom] = {}
    for one in found:
        other = best.get(one.kind)
        if other is None or one.times > other.times:
            best[one.kind] = one
    yield from best.values()


def _sources(world: World, since: float) -> Iterator[tuple[str, list[Line] | Unknown]]:
    if runs_systemd(world):
        matches = [f"_SYSTEMD_UNIT={name}.service" for name in UNITS]
        matches += [f"_TRANSPORT={name}" for name in TRANSPORTS]
        yield "journalctl", journal(world, since, matches, LINES)
    zone = world.on_node(utc_offset)
    for path in _files(world):
        data = world.tail(path, TAIL)
        if isinstance(data, Unknown):
            yield path, data
        else:
            yield (
                path,
                list(in_file(lines(data), world.now(), zone if isinstance(zone, int) else None)),
            )


def journal(world: World, since: float, matches: list[str], most: int) -> list[Line] | Unknown:
    """The latest lines with any of the matches."""
    terms = " + ".join(matches).split()
    options = ("-o", "json", "--output-fields=MESSAGE,SYSLOG_IDENTIFIER", "--no-pager", "-q")
    # The time is rounded, so that a recorded answer is found again.
    begin = f"--since=@{int(since)}"
    ran = world.run("journalctl", *options, "-n", str(most), begin, *terms, limit=15.0)
    if isinstance(ran, Unknown):
        return ran
    if not ran.ok:
        return Unknown(f"journalctl: {ran.err.strip() or ran.code}")
    return list(in_journal(ran.out.splitlines()))


def _files(world: World) -> list[str]:
    from hadoctor.model.logging import logfiles, on

    conf = corosync(world)
    found = [PACEMAKER_LOG]
    if not isinstance(conf, Unknown) and on(conf, "to_logfile"):
        found += [e.text for e in logfiles(conf) if e.text.startswith("/")]
    return list(dict.fromkeys(found))[:8]


def corosync_start(world: World) -> float | None:
    """The start time of the daemon, from the kernel; None if it is not running."""
    processes = daemons(world)
    if isinstance(processes, Unknown):
        return None
    return next((one.started or 0.0 for one in processes if one.name == "corosync"), None)


JOURNALD = "/etc/systemd/journald.conf"


def log_storage(world: World) -> LogStorage | Unknown:
    if not runs_systemd(world):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    found = LogStorage()
    folder = f"{JOURNALD}.d"
    names = world.names(folder)
    paths = [JOURNALD, *(f"{folder}/{n}" for n in (() if isinstance(names, Unknown) else names))]
    for path in paths:
        for line in lines(world.read(path, 65536)):
            setting = re.match(r"\s*Storage\s*=\s*(\w+)", line)
            if setting and path.endswith(".conf"):
                found = found._replace(storage=setting[1].lower(), origin=path, line=line.strip())
    others = running(world, ("rsyslogd", "syslog-ng"))
    return found._replace(
        folder=not isinstance(world.stat("/var/log/journal"), Unknown),
        other=(
            *(() if isinstance(others, Unknown) else sorted(others)),
            *(p for p in _files(world) if not isinstance(world.stat(p), Unknown)),
        ),
    )


READS = (
    r"journalctl -o json --output-fields=\S+ --no-pager -q -n \d+ --since=@\d+( \w+=\S+| \+)+",
)
PROBES = (Probe(Log, "log", log, in_bundle=True), Probe(LogStorage, "journal", log_storage))
