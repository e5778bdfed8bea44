"""Turns the pasted log lines of a host into facts, and finds the lines that explain its failed actions."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache

from hadoctor.collect.pasted.headlines import with_headlines
from hadoctor.collect.pasted.readers.log import AGENT_LOG_TAG, CLUSTER_PROGRAMS
from hadoctor.facts.logs.actions_in_text import (
    failed_executions,
    read_action_in_text,
    with_action_logs,
)
from hadoctor.facts.logs.catalogue import clues
from hadoctor.facts.logs.complaints import (
    find_complaints,
    is_understood,
)
from hadoctor.facts.logs.events import NodeLog, read_events
from hadoctor.facts.logs.executions import FAILED_RESULT, Execution
from hadoctor.facts.logs.explanations import NODE_PLACEHOLDER
from hadoctor.facts.logs.failed_actions import MAX_FAILURE_DELAY, ActionLog
from hadoctor.facts.logs.records import Record, read_text_log
from hadoctor.facts.logs.service_logs import service_time
from hadoctor.facts.logs.trouble import TROUBLE_CLUES
from hadoctor.facts.node.action_failures import failed_action, with_action_log
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.facts.node.log import Log
from hadoctor.host_name import short_name

ORIGIN = "the pasted log"
MAX_EXPLAINED_FAILURES = 20
_RELEVANT_PROGRAM = re.compile(
    rf"/?(?:{CLUSTER_PROGRAMS})|chronyd|audit|httpd|apache|nginx|rpc\.idmapd|{AGENT_LOG_TAG}: "
    r"|haproxy: .{0,40}Server |\S+: SELinux is preventing "
    "|emerg:|crit:|error:|warning:|notice:|Error:|ERROR:|Warning: Agent '"
    "|.{1,450}: (?:bad interpreter|cannot execute): "
    r"|\S+: (?:(?:Failure|State change failed): \(|Parse error: )|drbd|modprobe: .{0,40}drbd"
    rf"|\S+: (?:(?:{CLUSTER_PROGRAMS})[\w-]*\.service: |Failed to start|Dependency failed)"
    "|systemd: Stopping (?:corosync-qdevice|Corosync Qdevice)"
)
"""The start of a line from a program that matters to the cluster. Other programs use some of the same
words."""


def pasted_log(text: str, now: float, node: str = "") -> Log:
    """Returns the `Log` fact for all lines of one host. Times stay as the lines state them, whatever their
    zone.

    `node` is the name that findings use for the host."""
    all_records = notable_records(text, now)
    records = [record for record in all_records if _is_relevant(record)]
    other_programs = [record for record in all_records if not _is_relevant(record)]
    log_events = tuple(read_events(ORIGIN, records, 0))
    end = max((record.time for record in records), default=0) or now
    log = Log(origins=(ORIGIN,), now=end, events=log_events, corosync_running=False, pasted=True)
    complaints = with_headlines(
        find_complaints(records, other_programs),
        _action_logs(text, now),
        lambda action: read_action_in_text(action, ORIGIN, _all_records(text, now)),
    )
    node_complaints = (
        complaint._replace(
            values={**complaint.values, NODE_PLACEHOLDER: _affected_node(complaint.line) or node}
        )
        for complaint in complaints
    )
    return log.summarized()._replace(complaints=tuple(node_complaints))


@lru_cache(maxsize=2)
def notable_records(text: str, now: float) -> list[Record]:
    """Returns the lines that may look like trouble, or be in the catalogue."""
    return pasted_records(text, {**dict.fromkeys(TROUBLE_CLUES, 0), **clues()}, now)


def _affected_node(line: str) -> str:
    """Returns the node on which the action in a line ran; empty if the line does not say. The scheduler and
    the controller also log the failures of other nodes."""
    named = re.search(
        r"\b(?:(?:start|stop|monitor|probe|promote|demote) of|operation for) [\w.:-]+ on (\w[\w.-]*)",
        line,
    )
    return named[1].rstrip(".") if named else ""


def _is_relevant(record: Record) -> bool:
    return not record.is_from_shared_log or bool(_RELEVANT_PROGRAM.match(record.line))


@lru_cache(maxsize=2)
def _all_records(text: str, now: float) -> list[Record]:
    """Returns a record for every line. A line that is copied from a service's own log file gets its time from
    the service's timestamp in it."""
    return [
        record._replace(time=service_time(record.line, now, 0) or record.time)
        for record in pasted_records(text, {" - ": 0}, now)
    ]


@lru_cache(maxsize=2)
def _action_logs(text: str, now: float) -> list[tuple[Execution, ActionLog]]:
    """Returns each failed resource action whose result is logged in `text`, with the lines that explain
    it."""
    records = _all_records(text, now) if FAILED_RESULT.search(text.encode(errors="replace")) else []
    return [
        (run, read_action_in_text(run.action(), ORIGIN, records))
        for run in failed_executions(records)
    ]


def with_logged_lines(state: ClusterState, node: str, text: str, now: float) -> ClusterState:
    """Returns the cluster's status `state`, with the log lines from `text` that explain each failure on
    `node`."""
    agents = {without_instance_number(resource.id): resource.agent for resource in state.resources}

    def explained(failure: Failure) -> Failure:
        if node and short_name(failure.node) != node:
            return failure
        action, records = failed_action(failure), _all_records(text, now)
        agent = agents.get(action.resource, "")
        log = read_action_in_text(action, ORIGIN, records, agent)
        is_near = any(abs(record.time - action.time) < MAX_FAILURE_DELAY for record in records)
        if not (is_near or log.by_service):
            # The status and the log may be in different zones or years.
            log = read_action_in_text(action._replace(time=0.0), ORIGIN, records, agent)
        return with_action_log(failure, log)

    first, others = state.failures[:MAX_EXPLAINED_FAILURES], state.failures[MAX_EXPLAINED_FAILURES:]
    return state._replace(failures=(*map(explained, first), *others))


def has_understood_line(text: str) -> bool:
    """Returns whether hadoctor knows the meaning of at least one line in the output of `read_log_lines`."""
    return any(is_understood(record.line) for record in pasted_records(text, {" - ": 0}, 0))


def pasted_node_log(node: str, text: str, now: float) -> NodeLog:
    """Returns the log of a node for `hadoctor history`.

    People paste selected lines, so the log covers no time range in which silence would mean anything."""
    records = [record._replace(number=0) for record in pasted_records(text, clues("history"), now)]
    timed_events = (event for event in read_events(ORIGIN, records, 0, history=True) if event.time)
    log = NodeLog(node, tuple(sorted(timed_events, key=lambda event: event.time)))
    return with_action_logs(log, (action for _, action in _action_logs(text, now)))


def pasted_records(text: str, wanted: Mapping[str, int], now: float) -> list[Record]:
    """Parses the lines that contain a text in `wanted`, from the output of `read_log_lines`. `wanted` maps
    each text to the number of lines before a match that are parsed too. The text ` - ` is in every line.

    A record that is not in the form of syslog holds its whole line, so the `TIME - ` that `read_log_lines`
    has added is removed from it."""
    return [
        record
        if record.is_from_shared_log
        else record._replace(line=record.line.partition(" - ")[2])
        for record in read_text_log(text, wanted, now, 0)
    ]
