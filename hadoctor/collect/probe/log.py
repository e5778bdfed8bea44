"""Declares the probes that read logs, and what else shows earlier failures.

* `daemon_events` finds the events in the logs of the cluster's daemons, and `journald` where the journal
  is stored.
* `failed_actions` adds to the state of the cluster what the logs say about the actions that failed here.
* `discarded` looks for configurations that Pacemaker has discarded."""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.probe.configuration import decode_lines, read_cib, read_corosync_conf
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.gather import Probe, best_effort, ignoring_failures
from hadoctor.collect.probe.identity import running_daemons, runs_systemd
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.query import running_programs
from hadoctor.collect.probe.service_tasks import PACEMAKER_LOG, ServiceLogs, read_failed_actions
from hadoctor.collect.probe.tasks import LogExcerpt, read_journal, read_log_file
from hadoctor.collect.probe.world import Mounts, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.catalogue import clues
from hadoctor.facts.logs.events import (
    LOOKBACK_SECONDS,
    Event,
    masked_log,
    read_events,
    with_service,
)
from hadoctor.facts.logs.failures import ActionLog, FailedAction
from hadoctor.facts.logs.records import wall_time
from hadoctor.facts.node.cluster import (
    CIB_FOLDER,
    ClusterState,
    DiscardedCib,
    DiscardedCibs,
    Failure,
    Operation,
    failed_action,
    with_action_log,
    without_instance_number,
)
from hadoctor.facts.node.log import Log, LogStorage
from hadoctor.facts.node.services import COROSYNC_CONF
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import CHRONY_UNITS
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

if TYPE_CHECKING:
    from hadoctor.model.pacemaker.services import ServiceEntry


HOUR = 3600.0
LOG_LINES, EARLIER_LINES = 5000, 500
"""Maximum numbers of lines to read from the journal: of the current period, and before it."""
EVENTS_PER_KIND_MAX = 100
"""Maximum number of events of one kind to keep from one log. The counts in `Log.symptoms` still include the
dropped ones."""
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


def read_log(world: World) -> Log | Unknown:
    world = best_effort(world)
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
        events=_latest_events(fact.events),
        is_truncated=any(excerpt.is_truncated for _, excerpt in excerpts),
    )


def build_log(world: World, period: Log, all_events: Sequence[Event], read: Sequence[str]) -> Log:
    """Returns `period`, a result of `empty_log`, with these events. `read` names the logs that they come
    from."""
    return period._replace(
        events=tuple(
            event for event in all_events if not 0 < event.time < period.now - LOOKBACK_SECONDS
        ),
        origins=tuple(read),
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
    conf = world.stat(COROSYNC_CONF)
    # A time that is not in the past is ignored: `BundleWorld.stat` reports the time of collection if the
    # bundle has lost the file's own.
    written = 0.0 if isinstance(conf, Unknown) or conf.modified >= now else conf.modified
    return Log(since=now - HOUR, now=now, conf_written=written, corosync_running=False)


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
        (path, world.on_node(read_log_file, path, begin, wanted))
        for path in daemon_log_paths(world)
    )


def _latest_events(all_events: Sequence[Event]) -> tuple[Event, ...]:
    remaining = Counter((event.kind, event.origin) for event in all_events)
    kept = []
    for event in all_events:
        remaining[event.kind, event.origin] -= 1
        if remaining[event.kind, event.origin] < EVENTS_PER_KIND_MAX:
            kept.append(event)
    return tuple(kept)


def daemon_log_paths(world: World) -> list[str]:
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
    paths = [JOURNALD]
    if not isinstance(names, Unknown):
        paths += [f"{folder}/{name}" for name in names]
    for path in paths:
        for line in decode_lines(world.read(path, 65536)):
            setting = re.match(r"\s*Storage\s*=\s*(\w+)", line)
            if setting and path.endswith(".conf"):
                storage = storage._replace(
                    storage=setting[1].lower(), origin=path, line=line.strip()
                )
    syslog_daemons = running_programs(world, ("rsyslogd", "syslog-ng"))
    return storage._replace(
        has_folder=not isinstance(world.stat("/var/log/journal"), Unknown),
        other_logs=(
            *(() if isinstance(syslog_daemons, Unknown) else sorted(syslog_daemons)),
            *(
                path
                for path in daemon_log_paths(world)
                if not isinstance(world.stat(path), Unknown)
            ),
        ),
    )


SLOW_SECONDS = 10
"""The logs about a pending action are read once it has run for this long."""
ACTIONS_MAX = 8
"""Maximum number of failed actions whose logs are read. Each may need a call of journalctl."""


def cluster_state(world: World) -> ClusterState | Unknown:
    state = query_cluster(world)
    if isinstance(state, Unknown):
        return state
    slow = [
        operation for operation in state.pending_operations if operation.seconds >= SLOW_SECONDS
    ]
    if not (state.failures or state.failed_probes or slow):
        return state
    node = own_name(ignoring_failures(world), state)
    explained = _with_errors_so_far(
        world, [operation for operation in slow if operation.node == node]
    )
    operations = tuple(
        explained.get(operation, operation) for operation in state.pending_operations
    )
    return with_failure_logs(world, state._replace(pending_operations=operations), node)


def _with_errors_so_far(
    world: World, operations: Sequence[Operation]
) -> dict[Operation, Operation]:
    """Maps each pending action whose service has logged an error to a copy with those log lines. Some agents
    keep waiting until their timeout although the service has already given up."""
    actions = [
        FailedAction(
            without_instance_number(operation.resource),
            operation.task,
            timed_out=True,
            has_result=False,
            running_seconds=operation.seconds,
        )
        for operation in operations
    ]
    logs = read_actions(world, [(action, present_stamp(world)) for action in actions])
    return {
        operation: operation._replace(
            logged=tuple(line.text for line in log.lines), log=log.lines[0].origin
        )
        for operation, log in zip(operations, logs, strict=False)
        if log.by_service
    }


def present_stamp(world: World) -> str:
    """Returns the node's current time, rounded up to the next second, as a timestamp for `read_actions`."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ ", time.gmtime(world.now() + 1))


def own_name(world: World, state: ClusterState) -> str:
    """Returns Pacemaker's name for this node; empty if it is not known."""
    cmap = running_map(world)
    return "" if isinstance(cmap, Unknown) else state.name_of(cmap.local_nodeid) or ""


def with_failure_logs(world: World, state: ClusterState, node: str) -> ClusterState:
    """Adds the log lines about each action that failed on `node`, which must be that of `world`."""
    here = [failure for failure in (*state.failures, *state.failed_probes) if failure.node == node]
    # The status states the time in the node's zone, which only the node can apply.
    actions = [(failed_action(failure), _local_stamp(failure.when)) for failure in here]
    logs = dict(zip(here, read_actions(world, actions), strict=False))

    monitors = {
        failure: (FailedAction(action.resource, "monitor", is_overwritten=True), stamp)
        for failure, (action, stamp) in zip(here, actions, strict=True)
        if action.task not in ("monitor", "probe")
        if failure in logs and not logs[failure].by_service
    }
    before = {
        failure: tuple(line.text for line in log.lines)
        for failure, log in zip(monitors, read_actions(world, [*monitors.values()]), strict=False)
    }

    def explained(failures: tuple[Failure, ...]) -> tuple[Failure, ...]:
        return tuple(
            with_action_log(failure, logs[failure])._replace(logged_before=before.get(failure, ()))
            if failure in logs
            else failure
            for failure in failures
        )

    return state._replace(
        failures=explained(state.failures), failed_probes=explained(state.failed_probes)
    )


def _local_stamp(when: str) -> str:
    wall = wall_time(when)
    return time.strftime("%Y-%m-%dT%H:%M:%S ", time.gmtime(wall)) if wall else ""


def read_actions(
    world: World, actions: Sequence[tuple[FailedAction, str]]
) -> tuple[ActionLog, ...]:
    """Returns what a running node has logged about the first ACTIONS_MAX of these actions. Each action is
    paired with a text that begins with its time, as a log line does. A log that cannot be read is skipped
    silently."""
    from hadoctor.collect.inputs.snapshot import NodeText, pacemaker_of
    from hadoctor.model.pacemaker.services import ServiceEntry, service_of

    if not actions:
        return ()
    world = ignoring_failures(world)
    cib, mounts = read_cib(world), world.measure(Mounts)
    pacemaker = pacemaker_of(cib, DEFAULT_TARGETS) if isinstance(cib, NodeText) else None
    requests = []
    for action, stamp in actions[:ACTIONS_MAX]:
        resource = pacemaker.resources.get(action.resource) if pacemaker else None
        service = service_of(resource) if resource else ServiceEntry(action.resource)
        places = service_logs(service, mounts)
        agent = resource.agent.name if resource and resource.agent else ""
        requests.append((with_service(action, agent)._asdict(), stamp, places._asdict()))
    logs = world.on_node(read_failed_actions, requests)
    return () if isinstance(logs, Unknown) else tuple(map(masked_log, logs))


def service_logs(service: ServiceEntry, mounts: Mounts | Unknown) -> ServiceLogs:
    return ServiceLogs(
        tuple(path for path in service.logs if path not in service.from_cib),
        tuple(path for path in service.logs if path in service.from_cib),
        service.config,
        service.log_setting,
        service.user,
        () if isinstance(mounts, Unknown) else tuple(mounts.shared_mount_points),
    )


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
"""The commands and files that these probes may read: see `declarations`."""
