"""Picks the log lines that say why a start, stop, monitor or promotion of a resource failed.

An exit reason is only the agent's last message, and often just a symptom. The cause is in the agent's other
output, in the journal of the unit, or in the service's own log. This module also runs under Python 3.6, so
that only the chosen lines leave a node."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.facts.logs.agent_output import last_agent_line, telling_agent_lines
from hadoctor.facts.logs.denials import blocking_denials
from hadoctor.facts.logs.executions import Execution, executions, find_execution
from hadoctor.facts.logs.failed_actions import (
    CRASHED,
    FINAL_SECONDS,
    MAX_FAILURE_DELAY,
    MAX_QUOTED_LINES,
    SLACK_SECONDS,
    STOPPED,
    ActionLog,
    FailedAction,
    LoggedLine,
    LogRecords,
)
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.service_errors import CONSEQUENCE, CRASH, SERVICE_LINE, errors_in
from hadoctor.facts.logs.service_logs import message_of, message_shape, without_program
from hadoctor.facts.logs.trouble import trouble_in
from hadoctor.facts.logs.unit_runs import last_words, unit_run

_PERIOD_LINES_MAX = 300
"""How many lines of a service count from the beginning of an action, and how many before its end."""
_LASTING_SECONDS = 15.0
"""An action only counts as a success if no action of its resource fails within this many seconds."""


def read_action(
    action: FailedAction,
    cluster: LogRecords,
    journal: LogRecords,
    files: Sequence[LogRecords] = (),
    audit: Sequence[LogRecords] = (),
) -> ActionLog:
    """Returns why an action failed. `cluster` has the lines of Pacemaker and its agents, `journal` those of
    systemd and the service, and `files` are the service's own logs. `audit` may have denials of SELinux."""
    runs = list(executions(cluster.records, action.resource))
    run = find_execution(action, runs)
    if action.is_overwritten and not run:
        return ActionLog(action.resource, action.task, 0.0)
    # The status calls a probe a monitor.
    action = action._replace(task=run.task) if run else action
    ended, node = (run.ended, run.node) if run else (action.time, "")
    has_agent = (action.has_result or action.running_seconds) and not action.unit
    by_agent = telling_agent_lines(action, cluster.records, runs, run) if has_agent else []
    by_unit, ending = unit_run(action, journal.records, ended) if action.unit else ([], "")
    sources = [LogRecords(journal.origin, by_unit)] if action.unit else []
    if run or ended:
        began, until = _period(action, runs, run, ended)
        own = [record for record in journal.records if record.program in action.processes]
        for log in files if action.unit else (LogRecords(journal.origin, own), *files):
            # What a service also logs when it works is not why it failed.
            usual = _shapes(_usual_records(log.records, action.task, runs, began))
            during = [record for record in log.records if began <= record.time <= until]
            # Of a long period, only the beginning and the end are kept.
            during[_PERIOD_LINES_MAX:-_PERIOD_LINES_MAX] = []
            fresh = [record for record in during if message_shape(record.line) not in usual]
            sources.append(LogRecords(log.origin, fresh))
    # The lines of the service itself that the agent has passed on in its output.
    relayed = [Record(line.time, line.text) for line in by_agent if SERVICE_LINE.search(line.text)]
    if action.task == "monitor" and not (action.timed_out or relayed):
        stop = _stop_request(action, sources, runs)
        if stop and ending != CRASHED:
            return ActionLog(action.resource, action.task, ended, (stop,), True, STOPPED, node)
    # A running service logs the errors of its clients, too, so only severe errors explain a failed monitor.
    # The exception is the first source of a unit, which has only the last moments of its run.
    severe = action.task == "monitor"
    errors = [
        line
        for number, log in enumerate(sources)
        for line in errors_in(log, severe=severe and not (action.unit and not number))
    ]
    if severe and not errors and not action.timed_out:
        errors = [line for log in sources for line in errors_in(_local_requests(log, ended))]
    errors = errors_in(LogRecords(cluster.origin, relayed)) + errors
    specific = [line for line in errors if not CONSEQUENCE.search(line.text)]
    others = [
        LoggedLine(line.text, cluster.origin, line.time)
        for line in by_agent
        if not SERVICE_LINE.search(line.text)
    ]
    lines = (
        specific or last_words(by_unit, journal.origin, crashed=bool(ending)) or [*others, *errors]
    )
    if not lines:
        # What the agent logs as its error counts, even if the service has called it a warning.
        lines = [
            LoggedLine(message_of(line.text), cluster.origin, line.time)
            for line in by_agent
            if line.is_error and not line.is_stderr
        ]
    if run or ended:
        # A running service survives many denials, so only the last ones explain a failed monitor.
        period = max(began, ended - FINAL_SECONDS) if severe else began, until
        denied = [
            line
            for log in audit
            for line in blocking_denials(action, log, period, by_unit, specific)
        ]
        specific, lines = denied[:1] + specific, denied[:1] + lines
    if severe and not ending and any(CRASH.search(line.text) for line in errors):
        ending = CRASHED
    distinct = {line.text: line for line in reversed(lines)}
    best = tuple(line for line in lines if distinct[line.text] is line)[:MAX_QUOTED_LINES]
    last = last_agent_line(run, cluster.records, runs) if run and has_agent and not best else ""
    return ActionLog(action.resource, action.task, ended, best, bool(specific), ending, node, last)


def _local_requests(log: LogRecords, ended: float) -> LogRecords:
    """Returns what a web server logged about requests from loopback, such as its monitor's, while that
    monitor ran."""
    recent = (record for record in log.records if record.time >= ended - FINAL_SECONDS)
    local = re.compile(r"\bclient:? (?:127\.0\.0\.1|::1)\b")
    return LogRecords(log.origin, [record for record in recent if local.search(record.line)])


def _period(
    action: FailedAction, runs: Sequence[Execution], run: Execution | None, ended: float
) -> tuple[float, float]:
    """Returns the period in which a service may have logged why the action failed."""
    if action.task == "monitor":
        # A monitor finds what has happened since the service was started.
        starts = [
            earlier.ended
            for earlier in runs
            if earlier.task in ("start", "promote", "demote")
            and (earlier.position < run.position if run else earlier.ended <= ended)
        ]
        began = max([ended - MAX_FAILURE_DELAY, *starts])
    elif action.running_seconds:
        began = ended - action.running_seconds - SLACK_SECONDS
    elif run:
        began = run.began or ended - FINAL_SECONDS
    else:
        # The time may be that of the start or of the end.
        return ended - FINAL_SECONDS, ended + 2 * FINAL_SECONDS
    # `// 1` rounds down, as many logs have only whole seconds.
    return began // 1, ended // 1 + SLACK_SECONDS - 0.001


def _usual_records(
    records: Sequence[Record], task: str, runs: Sequence[Execution], began: float
) -> Iterator[Record]:
    """Yields what a service logged during earlier actions of this kind that succeeded and lasted."""
    failures = [run.ended for run in runs if run.failed]
    earlier = [run for run in runs if run.task == task and run.began and run.ended < began]
    for run in [run for run in earlier if not run.failed][-3:]:
        # A unit counts as started before its program has read the configuration.
        if not any(0 <= time - run.began <= _LASTING_SECONDS for time in failures):
            during = [record for record in records if run.began // 1 <= record.time <= run.ended]
            yield from during[:_PERIOD_LINES_MAX]


def _shapes(records: Iterable[Record]) -> set[str]:
    return {message_shape(record.line) for record in records if trouble_in(record.line)}


_STOP_REQUEST = re.compile(
    r"^systemd: Stopping |Normal shutdown|received (?:fast|smart|immediate) shutdown request"
    r"|User requested shutdown|Received SIG(?:TERM|INT) scheduling shutdown"
    r"|caught SIG(?:TERM|WINCH), shutting down|\(SIG(?:TERM|QUIT|INT)\) received|signal process started"
)


def _stop_request(
    action: FailedAction, logs: Sequence[LogRecords], runs: Sequence[Execution]
) -> LoggedLine | None:
    """Returns the line that shows that somebody other than Pacemaker told the service to stop."""
    asked = [(run.began or run.ended, run.ended) for run in runs if run.task != "monitor"]
    for log in logs:
        for record in log.records:
            # With whole seconds, the stop that recovers the resource may seem to precede the failure.
            is_exact = record.time % 1 > 0
            if _STOP_REQUEST.search(record.line) and not any(
                (began if is_exact else began // 1) <= record.time <= ended
                for began, ended in asked
            ):
                return LoggedLine(message_of(without_program(record)), log.origin, record.time)
    return None
