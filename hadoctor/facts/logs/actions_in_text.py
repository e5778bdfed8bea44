"""Finds the failed actions in a log that is given as text, and attaches what `failures.read_action` finds
out about them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from hadoctor.facts.logs.bystanders import with_bystanders
from hadoctor.facts.logs.denials import parse_denial
from hadoctor.facts.logs.events import Event, NodeLog, shorten_and_mask
from hadoctor.facts.logs.executions import Execution, executions
from hadoctor.facts.logs.failed_actions import (
    FINAL_SECONDS,
    UNIT_STATES,
    ActionLog,
    FailedAction,
    LogRecords,
)
from hadoctor.facts.logs.failures import read_action
from hadoctor.facts.logs.records import HOST_PROGRAM, Record
from hadoctor.facts.logs.service_logs import service_time
from hadoctor.facts.logs.timestamps import DAY, QUARTER_HOUR
from hadoctor.facts.logs.unit_runs import UNIT_FAILS, UNIT_STARTS, first_line_of_run
from hadoctor.host_name import short_name

MAX_EXPLAINED_ACTIONS = 20
_UNIT_OF_CLUSTER = re.compile(
    r"^systemd: (?:Start|Stopp)(?:ing|ed) (?:\S+ - )?Cluster Controlled ([\w@.-]*\w)"
)
_TAG_OF_AGENT = re.compile(r"(?:^|\s)([\w-]{1,40})\(([\w.-]{1,200})(?::\d+)?\)(?:\[\d+\])?:\s")


def with_service(action: FailedAction, agent: str) -> FailedAction:
    """Returns an action with the unit and the processes of its resource, which has this agent."""
    from hadoctor.model.pacemaker.services import catalogue_entry, unit_name

    entry, (class_, _, name) = catalogue_entry(agent), agent.partition(":")
    unit = unit_name(name) if class_ in ("systemd", "service") else ""
    # Most agents are named after their program.
    default = () if unit or not name else (name.rpartition(":")[2].lower(),)
    return action._replace(agent=agent, unit=unit, processes=(entry and entry.processes) or default)


def masked_log(log: ActionLog) -> ActionLog:
    return log._replace(
        lines=tuple(line._replace(text=shorten_and_mask(line.text)) for line in log.lines),
        last_line=shorten_and_mask(log.last_line),
    )


def failed_executions(records: Sequence[Record], node: str = "") -> list[Execution]:
    """Returns the latest actions that failed on a node, or on any."""
    failed = (run for run in executions(records) if run.failed)
    own = [run for run in failed if node in ("", short_name(run.node))]
    return own[-MAX_EXPLAINED_ACTIONS:]


def read_action_in_text(
    action: FailedAction, origin: str, records: Sequence[Record], agent: str = ""
) -> ActionLog:
    """Returns why an action failed, from records in which the logs of one node are mixed. Without `agent`,
    the records tell which agent the resource has."""
    action = with_service(action, agent or _agent_in_log(action, records))._replace(
        is_zone_known=False
    )
    denials = [record for record in records if parse_denial(record.line)]
    stem = action.unit.removesuffix(".service")
    names = {stem.partition("@")[0], f"({stem})", action.resource, *action.processes}
    unit = re.compile(
        rf"(?<![\w@.-])(?:{re.escape(action.unit)}|Controlled {re.escape(stem)})(?![\w@-])"
    )
    processes = _processes_of_unit(records, unit) if stem else set()
    journal = [
        record
        for record in records
        if record.is_from_shared_log
        and (
            record.program in names
            or (record.program, record.pid) in processes
            or (stem and record.program == "systemd" and unit.search(record.line))
        )
    ]
    files = [
        record._replace(
            time=service_time(record.line, record.time or action.time, 0) or record.time
        )
        for record in records
        if not (
            record.is_from_shared_log or _is_cluster_record(record) or parse_denial(record.line)
        )
    ]
    logs = LogRecords(origin, records), LogRecords(origin, journal)
    log = read_action(action, *logs, [LogRecords(origin, files)], [LogRecords(origin, denials)])
    named = [record for record in records if record.is_from_shared_log]
    return masked_log(with_bystanders(log, action, LogRecords(origin, [*files, *named])))


def _processes_of_unit(records: Sequence[Record], unit: re.Pattern[str]) -> set[tuple[str, str]]:
    """Returns the program and process ID of each process that probably belongs to a unit, which `unit`
    matches. The text of a journal names the program, such as python3, and not its unit.

    Such a process logs last just before the unit fails, and not before it was started."""
    first_line: dict[tuple[str, str], int] = {}
    last_line: dict[tuple[str, str], int] = {}
    runs: list[tuple[int, int]] = []
    other_units, began = set(), -1
    for number, record in enumerate(records):
        if record.program != "systemd":
            if record.is_from_shared_log and not (
                _is_cluster_record(record) or HOST_PROGRAM.match(record.program)
            ):
                first_line.setdefault((record.program, record.pid), number)
                last_line[record.program, record.pid] = number
        elif not unit.search(record.line):
            other_units.update(_UNIT_NAME.findall(record.line))
        elif UNIT_FAILS.search(record.line):
            has_start = began >= 0 and UNIT_STARTS.search(records[began].line)
            runs.append((first_line_of_run(records, began) if has_start else began, number))
            began = number
        elif UNIT_STARTS.search(record.line) and (
            began < 0 or "Starting " not in records[began].line
        ):
            began = number
    return {
        process
        for process, last in last_line.items()
        for began, ended in runs[-MAX_EXPLAINED_ACTIONS:]
        if began <= first_line[process] <= last < ended
        and records[ended].time - records[last].time <= FINAL_SECONDS
        and process[0] not in other_units
    }


_UNIT_NAME = re.compile(r"(?<![\w.-])([\w.-]{1,100})(?:@[\w.-]{0,100})?\.service")


def _is_cluster_record(record: Record) -> bool:
    head = record.line[:120]
    return bool(_TAG_OF_AGENT.search(head) or _CLUSTER_DAEMON.search(head))


_CLUSTER_DAEMON = re.compile(
    r"\b(?:pacemaker|corosync|crmd|pengine|lrmd|cib|attrd|stonith|sbd|kernel|fence_)"
    r"|\[(?:TOTEM|KNET|MAIN|QUORUM|VOTEQ|SERV|CMAP|CPG|CFG|QB|WD) *\]"
    r"|^(?:\(\w+\)\s+)?(?:error|crit|warning|notice|info): "
)


def _agent_in_log(action: FailedAction, records: Sequence[Record]) -> str:
    """Returns the agent of a resource, as far as its log lines show it."""
    units = {}
    for record in records:
        tag = _TAG_OF_AGENT.search(record.line[:300]) if action.resource in record.line else None
        if tag and tag[2] == action.resource:
            return f"ocf:heartbeat:{tag[1]}"
        if record.program == "systemd" and (named := _UNIT_OF_CLUSTER.match(record.line)):
            units[named[1]] = record.time
        elif record.line.startswith(f"systemd: {action.resource}.service: Failed with result"):
            units[action.resource] = record.time
    # The logs do not say which unit a resource manages: it has a similar name, or is the only one.
    name = action.resource.lower()
    alike = [unit for unit in units if unit.partition("@")[0].lower() in name]
    alike += (unit for unit in units if name in re.split("[-_@.]", unit.lower()))
    # Without a similar name, a unit is only guessed if the exit reason is the state of a unit.
    guesses = alike
    if not alike and action.exit_reason in UNIT_STATES:
        guesses = [*units] if len(units) == 1 else [action.resource]
    return f"systemd:{guesses[0]}" if guesses else ""


def logged_values(log: ActionLog) -> dict[str, str]:
    """Returns the lines about an action as values for an event. `logged` is the text of the first, `log` its
    origin, and `logged_before` the seconds until the result. `logged_later` has the further lines.
    `by_service` is "yes" if the service itself wrote the first. `ending` is "stopped" or "crashed" if the
    logs show how the service ended."""
    line = log.lines[0]
    return {
        "logged": line.text,
        "logged_later": "\n".join(later.text for later in log.lines[1:]),
        "log": line.origin,
        "logged_before": f"{max(log.time - line.time, 0) if line.time else 0:.3f}",
        "by_service": "yes" if log.by_service else "",
        "ending": log.ending,
    }


def with_action_logs(node: NodeLog, logs: Iterable[ActionLog]) -> NodeLog:
    """Returns the log of a node with `logged_values` added to the results of these actions."""
    by_action: dict[tuple[str, str], list[ActionLog]] = {}
    for log in (log for log in logs if log.lines and log.time):
        by_action.setdefault((log.resource, log.task), []).append(log)

    def explained(event: Event) -> Event:
        if event.kind != "result":
            return event
        key = event.values.get("resource", ""), event.values.get("task", "")
        for log in by_action.get(key, ()):
            # The two times may have been read in different zones, which differ by quarter hours.
            offset = (event.time - log.time + QUARTER_HOUR / 2) % QUARTER_HOUR - QUARTER_HOUR / 2
            is_same = abs(offset) <= 1 and abs(event.time - log.time) < DAY
            if is_same and event.values.get("where") == log.node:
                return event._replace(values={**event.values, **logged_values(log)})
        return event

    return node._replace(events=tuple(map(explained, node.events))) if by_action else node
