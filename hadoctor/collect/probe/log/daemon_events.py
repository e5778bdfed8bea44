"""Finds the events in the logs of the cluster's daemons."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.identity.daemons import running_daemons
from hadoctor.collect.probe.identity.host import runs_systemd
from hadoctor.collect.probe.tasks.action_logs import PACEMAKER_LOG
from hadoctor.collect.probe.tasks.recent_logs import (
    LogExcerpt,
    read_audit_log,
    read_journal,
    read_log_file,
)
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.catalogue import clues, message_kinds
from hadoctor.facts.logs.denials import AUDIT_LOG
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, Event, read_events
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.processes import COROSYNC_CONF
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import CHRONY_UNITS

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
            for search in _earlier_searches(world, wanted):
                earlier = world.on_node(read_journal, begin, since, *search)
                if isinstance(earlier, LogExcerpt):
                    recent = recent._replace(records=earlier.records + recent.records)
        yield "journalctl", recent
    yield from (
        (path, world.on_node(read_log_file, path, begin, wanted))
        for path in daemon_log_paths(world)
    )
    # With auditd, the journal of RHEL lacks the denials of SELinux.
    denials = world.on_node(read_audit_log, since)
    if isinstance(denials, LogExcerpt) and denials.records:
        yield AUDIT_LOG, denials


def _earlier_searches(
    world: World, wanted: dict[str, int]
) -> Iterator[tuple[list[str], int, dict[str, int]]]:
    """DRBD's messages need the kernel's lines of all levels, as only those show that a refusal is over."""
    kinds = (kind for kind in message_kinds("node").values() if kind.event.startswith("drbd-"))
    of_drbd = {wording.clue: 0 for kind in kinds for wording in kind.wordings}
    yield EARLIER_MATCHES, EARLIER_LINES, {key: wanted[key] for key in wanted if key not in of_drbd}
    if not isinstance(world.stat("/proc/drbd"), Unknown):
        yield ["_TRANSPORT=kernel"], LOG_LINES, of_drbd


def _latest_events(all_events: Sequence[Event]) -> tuple[Event, ...]:
    remaining = Counter((event.kind, event.origin) for event in all_events)
    kept = []
    for event in all_events:
        remaining[event.kind, event.origin] -= 1
        if remaining[event.kind, event.origin] < EVENTS_PER_KIND_MAX:
            kept.append(event)
    return tuple(kept)


def daemon_log_paths(world: World) -> list[str]:
    from hadoctor.model.log_settings import logfiles, logs_to

    conf = read_corosync_conf(world)
    paths = [PACEMAKER_LOG]
    if not isinstance(conf, Unknown) and logs_to(conf, "to_logfile"):
        paths += [entry.text for entry in logfiles(conf) if entry.text.startswith("/")]
    return list(dict.fromkeys(paths))[:8]
