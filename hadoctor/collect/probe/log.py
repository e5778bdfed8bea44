"""Probes for the logs of the daemons, for what failed actions logged, and for discarded CIBs."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.configuration import decode_lines, read_corosync_conf
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.gather import Probe, expecting, optional
from hadoctor.collect.probe.identity import running_daemons, runs_systemd
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.query import running_programs
from hadoctor.collect.probe.tasks import LogExcerpt, read_journal, read_log_file
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.catalogue import clues
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, Event, read_events
from hadoctor.facts.logs.records import wall_time
from hadoctor.facts.node.cluster import (
    CIB_FOLDER,
    ClusterState,
    DiscardedCib,
    DiscardedCibs,
    Failure,
    without_instance_number,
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
EVENTS_PER_KIND_MAX = 100
"""Maximum number of events of one kind to keep from one log. Symptoms count all of them."""
DAEMONS = ("corosync", "pacemaker", "sbd")
_DAEMON_MATCHES = [f"_SYSTEMD_UNIT={name}.service" for name in DAEMONS]
# What systemd logs about the daemons. Any user can log with UNIT=, but not with _PID=1.
_DAEMON_MATCHES += [f"_PID=1 UNIT={name}.service" for name in DAEMONS]
MATCHES = [
    *_DAEMON_MATCHES,
    *(f"_SYSTEMD_UNIT={n}.service" for n in ("corosync-qdevice", *CHRONY_UNITS)),
]
MATCHES += ["_TRANSPORT=kernel", "_TRANSPORT=audit"]
EARLIER_MATCHES = [*_DAEMON_MATCHES, "_TRANSPORT=kernel PRIORITY=3"]
"""The matches for the time before the current period. They select only the kernel's errors, as its other
lines can be countless."""
PACEMAKER_LOG = "/var/log/pacemaker/pacemaker.log"


def read_log(world: World) -> Log | Unknown:
    world = optional(world)
    fact = empty_log(world)
    sources = list(_read_sources(world, fact))
    excerpts = [(origin, excerpt) for origin, excerpt in sources if isinstance(excerpt, LogExcerpt)]
    if not excerpts:
        return next(result for _, result in reversed(sources) if isinstance(result, Unknown))
    all_events = [
        event
        for origin, excerpt in excerpts
        for event in read_events(origin, excerpt.records, excerpt.zone)
    ]
    fact = build_log(world, fact, all_events, [origin for origin, _ in excerpts])
    return fact._replace(
        events=_latest_events(fact.events), cut=any(excerpt.cut for _, excerpt in excerpts)
    )


def build_log(world: World, period: Log, all_events: Sequence[Event], read: Sequence[str]) -> Log:
    """Returns `period`, a result of `empty_log`, with these events. `read` names the logs that they come
    from."""
    return period._replace(
        events=tuple(
            event for event in all_events if not 0 < event.time < period.now - LOOKBACK_SECONDS
        ),
        read=tuple(read),
        names=node_names(read_corosync_conf(world)),
    ).summarized()


def node_names(conf: Corosync | Unknown) -> dict[str, str]:
    """Returns the names of the nodes in corosync.conf, by node ID."""
    nodes = () if isinstance(conf, Unknown) else conf.nodes
    return {
        str(node.nodeid): node.label[:64] for node in nodes if node.nodeid and node.is_identifiable
    }


def empty_log(world: World) -> Log:
    """Returns a Log without events, for the current period: the last hour, or the time since corosync
    started if that is shorter."""
    now, processes = world.now(), running_daemons(world)
    candidates = () if isinstance(processes, Unknown) else processes
    if start := [process.started or 0.0 for process in candidates if process.name == "corosync"]:
        return Log(since=max(now - HOUR, start[0] - 1), now=now)
    conf = world.stat(CONF)
    # A time that is not in the past is ignored: `BundleWorld.stat` reports the time of collection if the
    # bundle has lost the file's own.
    written = 0.0 if isinstance(conf, Unknown) or conf.modified >= now else conf.modified
    return Log(since=now - HOUR, now=now, conf_written=written, running=False)


def _read_sources(world: World, period: Log) -> Iterator[tuple[str, LogExcerpt | Unknown]]:
    """Yields the name of each log, with an excerpt from it or the reason why it cannot be read."""
    # The times are whole seconds because they become part of a command line, by which a recorded answer is
    # looked up.
    begin, since, wanted = int(period.now - LOOKBACK_SECONDS), int(period.since), clues("node")
    if runs_systemd(world):
        recent = world.on_node(read_journal, since, 0, MATCHES, LOG_LINES, wanted)
        if isinstance(recent, LogExcerpt):
            earlier = world.on_node(
                read_journal, begin, since, EARLIER_MATCHES, EARLIER_LINES, wanted
            )
            if isinstance(earlier, LogExcerpt):
                recent = recent._replace(records=earlier.records + recent.records)
        yield "journalctl", recent
    yield from (
        (path, world.on_node(read_log_file, path, begin, wanted)) for path in _log_paths(world)
    )


def _latest_events(all_events: Sequence[Event]) -> tuple[Event, ...]:
    remaining = Counter((event.kind, event.origin) for event in all_events)
    kept = []
    for event in all_events:
        remaining[event.kind, event.origin] -= 1
        kept += [event] if remaining[event.kind, event.origin] < EVENTS_PER_KIND_MAX else []
    return tuple(kept)


def _log_paths(world: World) -> list[str]:
    from hadoctor.model.corosync import logfiles, logs_to

    conf = read_corosync_conf(world)
    paths = [PACEMAKER_LOG]
    if not isinstance(conf, Unknown) and logs_to(conf, "to_logfile"):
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
        for line in decode_lines(world.read(path, 65536)):
            setting = re.match(r"\s*Storage\s*=\s*(\w+)", line)
            if setting and path.endswith(".conf"):
                storage = storage._replace(
                    storage=setting[1].lower(), origin=path, line=line.strip()
                )
    syslog_daemons = running_programs(world, ("rsyslogd", "syslog-ng"))
    return storage._replace(
        folder=not isinstance(world.stat("/var/log/journal"), Unknown),
        other=(
            *(() if isinstance(syslog_daemons, Unknown) else sorted(syslog_daemons)),
            *(path for path in _log_paths(world) if not isinstance(world.stat(path), Unknown)),
        ),
    )


# The state of the cluster, with what the agents and units of failed actions logged on this node.

UNITS_MAX = 5
"""Maximum number of failed units whose journal is read. Each needs a call of journalctl."""
UNIT_LINES_MAX = 200
SLACK_SECONDS = 2
"""Seconds by which a line may seem older than its action."""


def cluster_state(world: World) -> ClusterState | Unknown:
    state = query_cluster(world)
    if isinstance(state, Unknown) or not (state.failures or state.unfit):
        return state
    return _add_failure_logs(world, state)


def _add_failure_logs(world: World, state: ClusterState) -> ClusterState:
    """Adds the log lines about each action that failed on this node. They are only details, so a log that
    cannot be read leaves no gap."""
    # With every kind of failure expected, none is recorded as a gap.
    for kind in Missing:
        world = expecting(world, kind)
    cmap = running_map(world)
    own_id = str(cmap.local_nodeid) if not isinstance(cmap, Unknown) else ""
    name = next((node.name for node in state.nodes if node.id == own_id), None)
    failures = [failure for failure in (*state.failures, *state.unfit) if failure.node == name]
    agents = {without_instance_number(resource.id): resource.agent for resource in state.resources}
    agent_by_failure = {
        failure: agents.get(without_instance_number(failure.resource), "") for failure in failures
    }
    units = [
        failure
        for failure in failures
        if agent_by_failure[failure].startswith(("systemd:", "service:"))
    ]
    logged = _add_agent_logs(world, [failure for failure in failures if failure not in units])
    for failure in units[:UNITS_MAX] if units and runs_systemd(world) else ():
        logged[failure] = _add_unit_log(world, failure, agent_by_failure[failure].partition(":")[2])
    return state._replace(
        failures=tuple(logged.get(failure, failure) for failure in state.failures),
        unfit=tuple(logged.get(failure, failure) for failure in state.unfit),
    )


def _add_agent_logs(world: World, failures: list[Failure]) -> dict[Failure, Failure]:
    """Returns a copy of each failure with the lines that its agent logged, by the original failure."""
    from hadoctor.facts.logs.events import agent_failure_lines, agent_timeout_lines

    names = {without_instance_number(failure.resource).lower() for failure in failures}
    # Selects the lines that name one of the resources, as in `IPaddr2(vip)` or `vip_start_0`, with 0 lines
    # of context.
    resource_clues = {
        clue: 0 for name in sorted(names) for clue in (f"({name}", f" {name}_", f" {name}:")
    }
    log = world.on_node(read_log_file, PACEMAKER_LOG, 0, resource_clues) if failures else None
    if not isinstance(log, LogExcerpt):
        return {}
    completed = {}
    for failure in failures:
        name, task = (
            without_instance_number(failure.resource),
            failure.task.replace("probe", "monitor"),
        )
        if (local_time := wall_time(failure.when)) is not None:
            since = local_time - log.zone
        else:
            # The status has no time for a probe with one of the UNFIT_CODES, so the last log line about
            # that probe is used.
            probes = (line.time for line in log.records if f" {name}_{task}_0" in line.line)
            since = max(probes, default=float("inf"))
        later = [line for line in log.records if line.time >= since - SLACK_SECONDS]
        if failure.status.lower() == "timed out":
            lines = agent_timeout_lines(later, name, task)
        else:
            lines = agent_failure_lines(later, name, task, failure.reason)
        completed[failure] = failure._replace(logged=lines, log=PACEMAKER_LOG if lines else "")
    return completed


def _add_unit_log(world: World, failure: Failure, name: str) -> Failure:
    from hadoctor.facts.logs.events import unit_failure_lines

    unit = name if name.endswith((".service", ".mount", ".socket")) else f"{name}.service"
    # `read_journal` splits its command line at white space, so a name with any would become several
    # arguments.
    if unit.split() != [unit]:
        return failure
    matches = [f"_SYSTEMD_UNIT={unit}", f"_PID=1 UNIT={unit}"]
    # The period has no limits (0, 0), and the empty clue selects every line.
    log = world.on_node(read_journal, 0, 0, matches, UNIT_LINES_MAX, {"": 0})
    if not isinstance(log, LogExcerpt) or (local_time := wall_time(failure.when)) is None:
        return failure
    lines = unit_failure_lines(log.records, local_time - log.zone, starting=failure.task == "start")
    return failure._replace(logged=lines, log="journalctl" if lines else "")


# Looks for configurations that Pacemaker has discarded.

DISCARDED_PREFIX = "cib.auto."
"""The start of the names that Pacemaker gives to discarded files. Six random characters follow."""
DISCARDED_MAX = 4
"""Maximum number of files. Each discarded configuration has two, as its checksum is a separate file."""


def discarded_cibs(world: World) -> DiscardedCibs | Unknown:
    names = world.names(CIB_FOLDER)
    if isinstance(names, Unknown):
        return DiscardedCibs() if names.kind is Missing.NO_FILE else names
    dated = []
    for name in names:
        path = f"{CIB_FOLDER}/{name}"
        state = world.stat(path) if name.startswith(DISCARDED_PREFIX) else None
        if state is not None and not isinstance(state, Unknown) and state.kind == "file":
            dated.append((state.modified, path))
    files = []
    for modified, path in sorted(dated, reverse=True)[:DISCARDED_MAX]:
        data = world.read(path)
        if isinstance(data, Unknown):
            return data
        # Without resources, nothing was lost.
        if b"<primitive" in data:
            files.append(_read_discarded(path, modified, data))
    return DiscardedCibs(tuple(files))


def _read_discarded(path: str, modified: float, data: bytes) -> DiscardedCib:
    from hadoctor.syntax.xml import parse

    document = parse(Source(path, data))
    resources = (
        sum(element.tag == "primitive" for element in document.root.walk()) if document.root else 0
    )
    return DiscardedCib(path, modified, resources, document.complete)


PROBES = (
    Probe(Log, "log", read_log),
    Probe(LogStorage, "journal", log_storage),
    Probe(ClusterState, "state of the cluster", cluster_state),
    Probe(DiscardedCibs, "discarded configurations", discarded_cibs),
)


READS = (
    r"journalctl -o json --output-fields=\S+ --no-pager -q -r -n \d+( --(since|until)=@\d+)+( \w+=\S+| \+)+",
)
