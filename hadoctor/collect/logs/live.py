"""Fetches the logs of running nodes."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.inputs.snapshot_secrets import configuration_masks, without_passwords
from hadoctor.collect.logs.by_node import Logs, ScannedLog, node_names, sort_by_node
from hadoctor.collect.logs.passwords import MAX_CONFIGURATION_SIZE, masked_scan, texts_of
from hadoctor.collect.logs.period import Period
from hadoctor.collect.probe.configuration import CIB_PATH, CONF_PATH, stored_configurations
from hadoctor.collect.probe.tasks.old_logs import OldLogs, read_old_logs
from hadoctor.collect.probe.world import DirectWorld, World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.actions_in_text import failed_executions, with_action_logs
from hadoctor.facts.logs.catalogue import search_keys
from hadoctor.facts.logs.executions import FAILED_RESULT
from hadoctor.facts.logs.failed_actions import ActionLog, FailedAction
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.timestamps import line_time
from hadoctor.facts.node.log import RecentLog
from hadoctor.host_name import short_name
from hadoctor.model.distributions import settings_files
from hadoctor.source import Source


class LiveLogs(NamedTuple):
    """The logs of a running node, and the node names in its corosync.conf by node ID."""

    logs: OldLogs | Unknown
    names: Mapping[str, str]
    actions: tuple[ActionLog, ...] = ()
    """What the node and its services have logged about the latest failed actions."""
    configurations: tuple[Source, ...] = ()
    """The node's configurations, whose values its logs may repeat."""


def fetch_logs(period: Period, world: World) -> NodeSnapshot:
    """Fetches the logs of a running node, as a snapshot with `LiveLogs` as its only fact. No probe runs."""
    node = _fetch_logs(world, *period.to_read(time.time(), live=True))
    answer = node.facts[LiveLogs]._replace(configurations=stored_configurations(world))
    return node._replace(facts={LiveLogs: answer})


def _fetch_logs(world: World, since: float, until: float) -> NodeSnapshot:
    settings = [CONF_PATH, *settings_files("pacemaker")]
    logs = world.on_node(read_old_logs, search_keys(), settings, since, until)
    conf, host = world.reads([CONF_PATH, "/proc/sys/kernel/hostname"], 1024 * 1024)
    name = "unnamed" if isinstance(host, Unknown) else host.decode("utf-8", "replace").strip()
    names = {} if isinstance(conf, Unknown) else node_names(conf)
    answer = LiveLogs(logs, names)
    if not isinstance(logs, Unknown):
        # Another node has masked its answers already.
        cib = (
            world.read(CIB_PATH, MAX_CONFIGURATION_SIZE) if isinstance(world, DirectWorld) else b""
        )
        cib = b"" if isinstance(cib, Unknown) else cib
        masks = configuration_masks([cib], texts_of(logs.scans))
        logs = logs._replace(scans=tuple(masked_scan(scan, masks) for scan in logs.scans))
        answer = LiveLogs(logs, names, without_passwords(_read_actions(world, logs), masks))
    return NodeSnapshot(short_name(name), world.now(), {}, {LiveLogs: answer})


def _read_actions(world: World, logs: OldLogs) -> tuple[ActionLog, ...]:
    """Asks a node about the latest actions that its logs show to have failed."""
    zone, now = logs.zones[-1][1] if logs.zones else 0, world.now()
    failed: dict[tuple[int, str, str], tuple[FailedAction, str]] = {}
    for scan in logs.scans:
        results = [line for line in scan.text.split(b"\n") if FAILED_RESULT.search(line)]
        # Each line of a scan begins with its line number and one character that says why it was kept. Both
        # are removed.
        for line in (
            line.decode("utf-8", "replace").lstrip("0123456789")[1:] for line in results[-50:]
        ):
            for run in failed_executions([Record(line_time(line, now, zone), line)]):
                failed[int(run.ended), run.resource, run.task] = run.action(), line[:40]
    if not failed:
        return ()
    from hadoctor.collect.probe.log.failed_actions import read_actions

    return read_actions(world, [failed[key] for key in sorted(failed, reverse=True)])


def join_live_logs(nodes: Mapping[str, NodeSnapshot]) -> Logs:
    """Joins the logs of running nodes. `nodes` maps node names to the results of `fetch_logs`."""
    logs: list[ScannedLog] = []
    failures: list[str] = []
    notes: list[str] = []
    names: dict[str, str] = {}
    for name, node in nodes.items():
        answer: LiveLogs = node.facts[LiveLogs]
        names.update(answer.names)
        if isinstance(answer.logs, Unknown):
            failures.append(f"{name}: not read: {answer.logs.why}")
            continue
        logs += (ScannedLog(scan, name, answer.logs.zones, live=True) for scan in answer.logs.scans)
        failures += (f"{name}: {gap}" for gap in answer.logs.gaps)
        if answer.logs.volatile:
            notes.append(f"{name}: the journal is not persistent, so it begins with the last boot")
        if not any(scan.text for scan in answer.logs.scans):
            failures.append(f"{name}: found no log line in this period")
    node_logs = sort_by_node(logs, names, time.time())
    actions = [action for node in nodes.values() for action in node.facts[LiveLogs].actions]
    return node_logs._replace(
        nodes=[with_action_logs(log, actions) for log in node_logs.nodes],
        gaps=[*failures, *notes, *node_logs.gaps],
        incomplete=bool(failures),
        configurations=[
            source for node in nodes.values() for source in node.facts[LiveLogs].configurations
        ],
    )


MAX_RECENT_EVENTS = 5000


def read_recent_log(since: float, world: World) -> RecentLog | Unknown:
    """Returns the events in the logs of a running node from the time `since` on."""
    node = _fetch_logs(world, since, 0)
    logs = join_live_logs({node.name: node})
    # A central syslog may have the lines of other nodes, too.
    log = max(logs.nodes, key=lambda log: (log.node == node.name, len(log.events)), default=None)
    if log is None:
        return Unknown("; ".join(logs.gaps))
    events = log.events[-MAX_RECENT_EVENTS:]
    has_gaps = logs.incomplete or logs.skipped_periods or events != log.events
    # The events may also be incomplete if the log has an error message that the catalogue does not know.
    complete = not has_gaps and not log.has_unrecognised_error
    return RecentLog(events, log.covered_periods, log.zone, log.names, complete)
