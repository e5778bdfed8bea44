"""Probes for the logs of the daemons, for what failed actions logged, and for discarded CIBs."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.configuration import corosync, lines
from hadoctor.collect.probe.corosync import running as corosync_running
from hadoctor.collect.probe.gather import Probe, expecting, optional
from hadoctor.collect.probe.identity import daemons, runs_systemd
from hadoctor.collect.probe.pacemaker import cluster
from hadoctor.collect.probe.query import running
from hadoctor.collect.probe.tasks import Excerpt, journal, log_file
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.catalogue import clues
from hadoctor.facts.logs.events import PERIOD, Event, events
from hadoctor.facts.logs.records import wall_time
from hadoctor.facts.node.cluster import (
    FOLDER,
    ClusterState,
    DiscardedCib,
    DiscardedCibs,
    Failure,
    plain,
)
from hadoctor.facts.node.log import Log, LogStorage
from hadoctor.facts.node.services import CONF
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import CHRONY_UNITS
from hadoctor.source import Source

# The events in the logs of the cluster's daemons, and where the journal is stored.

HOUR = 3600.0
LOG_LINES, EARLIER_LINES = 5000, 500
"""Maximum numbers of lines to read from the journal: of the current period, and before it."""
KEPT = 100
"""Maximum number of events of one kind to keep from one log. Symptoms count all of them."""
DAEMONS = ("corosync", "pacemaker", "sbd")
_OWN = [f"_SYSTEMD_UNIT={name}.service" for name in DAEMONS]
# What systemd logs about the daemons. Any user can log with UNIT=, but not with _PID=1.
_OWN += [f"_PID=1 UNIT={name}.service" for name in DAEMONS]
MATCHES = [*_OWN, *(f"_SYSTEMD_UNIT={n}.service" for n in ("corosync-qdevice", *CHRONY_UNITS))]
MATCHES += ["_TRANSPORT=kernel", "_TRANSPORT=audit"]
EARLIER_MATCHES = [*_OWN, "_TRANSPORT=kernel PRIORITY=3"]
"""The matches for the time before the current period. They select only the kernel's errors, as its other
lines can be countless."""
PACEMAKER_LOG = "/var/log/pacemaker/pacemaker.log"


def log(world: World) -> Log | Unknown:
    world = optional(world)
    fact = period(world)
    sources = list(_sources(world, fact))
    excerpts = [(origin, excerpt) for origin, excerpt in sources if isinstance(excerpt, Excerpt)]
    if not excerpts:
        return next(result for _, result in reversed(sources) if isinstance(result, Unknown))
    all_events = [
        event
        for origin, excerpt in excerpts
        for event in events(origin, excerpt.records, excerpt.zone)
    ]
    fact = logged(world, fact, all_events, [origin for origin, _ in excerpts])
    return fact._replace(
        events=_latest(fact.events), cut=any(excerpt.cut for _, excerpt in excerpts)
    )


def logged(world: World, period: Log, all_events: Sequence[Event], read: Sequence[str]) -> Log:
    """Returns `period`, a result of `empty_log`, with these events. `read` names the logs that they come
    from."""
    return period._replace(
        events=tuple(event for event in all_events if not 0 < event.time < period.now - PERIOD),
        read=tuple(read),
        names=node_names(corosync(world)),
    ).summarized()


def node_names(conf: Corosync | Unknown) -> dict[str, str]:
    """Returns the names of the nodes in corosync.conf, by node ID."""
    nodes = () if isinstance(conf, Unknown) else conf.nodes
    return {str(node.nodeid): node.label[:64] for node in nodes if node.nodeid and node.nameable}


def period(world: World) -> Log:
    """Returns a Log without events, for the current period: the last hour, or the time since corosync
    started if that is shorter."""
    now, processes = world.now(), daemons(world)
    candidates = () if isinstance(processes, Unknown) else processes
    if start := [process.started or 0.0 for process in candidates if process.name == "corosync"]:
        return Log(since=max(now - HOUR, start[0] - 1), now=now)
    conf = world.stat(CONF)
    # A bundle that has lost the file's time reports the time of its collection instead.
    written = 0.0 if isinstance(conf, Unknown) or conf.modified >= now else conf.modified
    return Log(since=now - HOUR, now=now, conf_written=written, running=False)


def _sources(world: World, period: Log) -> Iterator[tuple[str, Excerpt | Unknown]]:
    # The times are rounded, so that a recorded answer is found again.
    """Yields the name of each log, with an excerpt from it or the reason why it cannot be read."""
    begin, since, wanted = int(period.now - PERIOD), int(period.since), clues()
    if runs_systemd(world):
        recent = world.on_node(journal, since, 0, MATCHES, LOG_LINES, wanted)
        if isinstance(recent, Excerpt):
            earlier = world.on_node(journal, begin, since, EARLIER_MATCHES, EARLIER_LINES, wanted)
            if isinstance(earlier, Excerpt):
                recent = recent._replace(records=earlier.records + recent.records)
        yield "journalctl", recent
    yield from ((path, world.on_node(log_file, path, begin, wanted)) for path in _files(world))


def _latest(all_events: Sequence[Event]) -> tuple[Event, ...]:
    remaining = Counter((event.kind, event.origin) for event in all_events)
    kept = []
    for event in all_events:
        remaining[event.kind, event.origin] -= 1
        kept += [event] if remaining[event.kind, event.origin] < KEPT else []
    return tuple(kept)


def _files(world: World) -> list[str]:
    from hadoctor.model.corosync import logfiles, on

    conf = corosync(world)
    paths = [PACEMAKER_LOG]
    if not isinstance(conf, Unknown) and on(conf, "to_logfile"):
        paths += [entry.text for entry in logfiles(conf) if entry.text.startswith("/")]
    return list(dict.fromkeys(paths))[:8]


JOURNALD = "/etc/systemd/journald.conf"


def log_storage(world: World) -> LogStorage | Unknown:
    if not runs_systemd(world):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    storage = LogStorage()
    folder = f"{JOURNALD}.d"
    names = world.names(folder)
    paths = [
        JOURNALD,
        *(f"{folder}/{name}" for name in (() if isinstance(names, Unknown) else names)),
    ]
    for path in paths:
        for line in lines(world.read(path, 65536)):
            setting = re.match(r"\s*Storage\s*=\s*(\w+)", line)
            if setting and path.endswith(".conf"):
                storage = storage._replace(
                    storage=setting[1].lower(), origin=path, line=line.strip()
                )
    others = running(world, ("rsyslogd", "syslog-ng"))
    return storage._replace(
        folder=not isinstance(world.stat("/var/log/journal"), Unknown),
        other=(
            *(() if isinstance(others, Unknown) else sorted(others)),
            *(path for path in _files(world) if not isinstance(world.stat(path), Unknown)),
        ),
    )


# The state of the cluster, with what the agents and units of failed actions logged on this node.

MOST_UNITS = 5
"""Maximum number of failed units whose journal is read. Each needs a call of journalctl."""
FAILED_ACTIONS_LINES = 200
SLACK = 2
"""Seconds by which a line may seem older than its action."""


def cluster_state(world: World) -> ClusterState | Unknown:
    state = cluster(world)
    if isinstance(state, Unknown) or not (state.failures or state.unfit):
        return state
    return _with_logged(world, state)


def _with_logged(world: World, state: ClusterState) -> ClusterState:
    """Adds the log lines about each action that failed on this node. They are only details, so a log that
    cannot be read leaves no gap."""
    for kind in Missing:
        world = expecting(world, kind)
    ring = corosync_running(world)
    own_id = str(ring.own_id) if not isinstance(ring, Unknown) else ""
    name = next((node.name for node in state.nodes if node.id == own_id), None)
    failures = [failure for failure in (*state.failures, *state.unfit) if failure.node == name]
    agents = {plain(resource.id): resource.agent for resource in state.resources}
    kinds = {failure: agents.get(plain(failure.resource), "") for failure in failures}
    units = [failure for failure in failures if kinds[failure].startswith(("systemd:", "service:"))]
    logged = _of_agents(world, [failure for failure in failures if failure not in units])
    for failure in units[:MOST_UNITS] if units and runs_systemd(world) else ():
        logged[failure] = _of_unit(world, failure, kinds[failure].partition(":")[2])
    return state._replace(
        failures=tuple(logged.get(failure, failure) for failure in state.failures),
        unfit=tuple(logged.get(failure, failure) for failure in state.unfit),
    )


def _of_agents(world: World, failures: list[Failure]) -> dict[Failure, Failure]:
    """Returns a copy of each failure with the lines that its agent logged, by the original failure."""
    from hadoctor.facts.logs.events import of_agent, of_killed_agent

    names = {plain(failure.resource).lower() for failure in failures}
    clues = {clue: 0 for name in sorted(names) for clue in (f"({name}", f" {name}_", f" {name}:")}
    log = world.on_node(log_file, PACEMAKER_LOG, 0, clues) if failures else None
    if not isinstance(log, Excerpt):
        return {}
    completed = {}
    for failure in failures:
        name, task = plain(failure.resource), failure.task.replace("probe", "monitor")
        if (local_time := wall_time(failure.when)) is not None:
            since = local_time - log.zone
        else:
            # The status has no time for a probe that found something missing.
            probes = (line.time for line in log.records if f" {name}_{task}_0" in line.line)
            since = max(probes, default=float("inf"))
        later = [line for line in log.records if line.time >= since - SLACK]
        if failure.status.lower() == "timed out":
            lines = of_killed_agent(later, name, task)
        else:
            lines = of_agent(later, name, task, failure.reason)
        completed[failure] = failure._replace(logged=lines, log=PACEMAKER_LOG if lines else "")
    return completed


def _of_unit(world: World, failure: Failure, name: str) -> Failure:
    from hadoctor.facts.logs.events import of_unit

    unit = name if name.endswith((".service", ".mount", ".socket")) else f"{name}.service"
    if unit.split() != [unit]:
        return failure
    matches = [f"_SYSTEMD_UNIT={unit}", f"_PID=1 UNIT={unit}"]
    log = world.on_node(journal, 0, 0, matches, FAILED_ACTIONS_LINES, {"": 0})
    if not isinstance(log, Excerpt) or (local_time := wall_time(failure.when)) is None:
        return failure
    lines = of_unit(log.records, local_time - log.zone, starting=failure.task == "start")
    return failure._replace(logged=lines, log="journalctl" if lines else "")


# Looks for configurations that Pacemaker has discarded.

PREFIX = "cib.auto."
"""The start of the names that Pacemaker gives to discarded files. Six random characters follow."""
MOST = 4
"""Maximum number of files. Each discarded configuration has two, as its checksum is a separate file."""


def discarded(world: World) -> DiscardedCibs | Unknown:
    names = world.names(FOLDER)
    if isinstance(names, Unknown):
        return DiscardedCibs() if names.kind is Missing.NO_FILE else names
    dated = []
    for name in names:
        path = f"{FOLDER}/{name}"
        state = world.stat(path) if name.startswith(PREFIX) else None
        if state is not None and not isinstance(state, Unknown) and state.kind == "file":
            dated.append((state.modified, path))
    files = []
    for modified, path in sorted(dated, reverse=True)[:MOST]:
        data = world.read(path)
        if isinstance(data, Unknown):
            return data
        # Without resources, nothing was lost.
        if b"<primitive" in data:
            files.append(_read(path, modified, data))
    return DiscardedCibs(tuple(files))


def _read(path: str, modified: float, data: bytes) -> DiscardedCib:
    from hadoctor.syntax.xml import parse

    document = parse(Source(path, data))
    resources = (
        sum(element.tag == "primitive" for element in document.root.walk()) if document.root else 0
    )
    return DiscardedCib(path, modified, resources, document.complete)


PROBES = (
    Probe(Log, "log", log),
    Probe(LogStorage, "journal", log_storage),
    Probe(ClusterState, "state of the cluster", cluster_state),
    Probe(DiscardedCibs, "discarded configurations", discarded),
)


READS = (
    r"journalctl -o json --output-fields=\S+ --no-pager -q -r -n \d+( --(since|until)=@\d+)+( \w+=\S+| \+)+",
)
