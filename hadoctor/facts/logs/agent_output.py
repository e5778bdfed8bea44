"""Finds what a resource's agent has logged and printed during an action. This module also runs under
Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts.logs.executions import REQUEST_LINE, RESULT_LINE, Execution, executions
from hadoctor.facts.logs.failed_actions import (
    FINAL_SECONDS,
    MAX_QUOTED_LINES,
    SLACK_SECONDS,
    UNIT_STATES,
    FailedAction,
)
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.service_errors import HARMLESS, SERVICE_LINE, SYSTEM_ERROR, has_error_words
from hadoctor.facts.logs.service_logs import message_of, message_shape


def informative_reason(exit_reason: str) -> str:
    """Returns the exit reason, or an empty string if it does not explain the failure."""
    return "" if exit_reason in UNIT_STATES or HARMLESS.search(exit_reason) else exit_reason


EXIT_REASON = "ocf-exit-reason:"
_AGENT_LOG = re.compile(
    r"\w\(([\w.-]{1,200})(?::\d+)?\)(?:\[(\d+)\])?:\s+(?:2[\d/]{9}_[\d:]{8} )?"
    r"(ERROR|CRIT|WARNING): *([\s\S]*)"
)
_ANY_AGENT_LOG = re.compile(_AGENT_LOG.pattern.replace("ERROR|", "INFO|NOTICE|ERROR|"))
_STDERR_LOG = re.compile(
    r"(?<![\w.-])([\w.-]{1,200})(?::\d+)?_([a-z]+|migrate_\w{2,4})_\d+"
    r"(?:\[(\w+)\] error output|:(\w+):stderr) \[ (.*) \]"
)
_REPEATED_REASON = re.compile(
    r"(?<![\w.-])([\w.-]{1,200})_[a-z]+_\d+@\S+ output \[ ocf-exit-reason:(.*) \]"
    r"|^Operation \S{1,40} for ([\w.-]{1,200})\S{0,4} \(\S{1,200}\)"
    r" returned [1-79]\d? \([^:()]{1,60}: (\S.*)\)"
)
"""Matches a resource and its exit reason, as the controller logs them or as crm_resource prints them."""
_WHOLE_OUTPUT = re.compile(
    r"(?<![\w.-])([\w.-]{1,200})_([a-z]+|migrate_\w{2,4})_\d+(?:@\S+ output|:\d+) \[ (.*?)( ?\])?$"
)
"""Matches all output of a failed action in one line of the controller, which may be cut off."""
_FENCE_AGENT_LOG = re.compile(r"\bfence_\w+\[\d+\] (?:stderr:|error output) \[ *(.*?) *\]$")


class AgentLine(NamedTuple):
    """A line from an agent. `is_error` is false for a warning."""

    resource: str
    pid: str
    text: str
    is_error: bool = True
    is_stderr: bool = False
    is_reason: bool = False
    task: str = ""
    """The action; empty if the line does not say."""
    time: float = 0.0


def parse_agent_line(record: Record) -> AgentLine | None:
    """Parses an error or warning of an agent. An agent logs under its own name, and the executor logs its
    standard error."""
    match = _STDERR_LOG.search(record.line)
    if match:
        text, is_reason = match[5].replace(EXIT_REASON, "", 1).strip(), EXIT_REASON in match[5]
        parsed = AgentLine(match[1], match[3] or match[4], text, True, True, is_reason, match[2])
        return parsed if text not in ("", "-- empty --") else None
    match = _REPEATED_REASON.search(record.line)
    if match:
        return AgentLine(match[1] or match[3], "", match[2] or match[4], is_reason=True)
    match = _AGENT_LOG.search(record.line)
    if match:
        return AgentLine(match[1], match[2] or record.pid, match[4].strip(), match[3] != "WARNING")
    return None


def relayed_output(record: Record) -> Iterator[AgentLine]:
    """Yields the lines of an agent's output that the controller has logged in one record."""
    whole = _WHOLE_OUTPUT.search(record.line)
    if whole:
        # The last piece of a line that was cut off is incomplete.
        pieces = whole[3].split("\\n")
        for text in pieces if whole[4] or not pieces[1:] else pieces[:-1]:
            plain = text.replace(EXIT_REASON, "", 1).strip()
            is_reason = EXIT_REASON in text
            yield AgentLine(whole[1], "", plain, True, True, is_reason, whole[2], record.time)


def output_of_successes(records: Sequence[Record]) -> Iterator[int]:
    """Yields the positions of the records that belong to successful actions, and so show no problem: all that
    an agent says in a probe, which finds files missing on a standby, and the standard error of other actions.
    A resource that has ever failed in the log keeps all its lines."""
    runs = list(executions(records))
    failed = {run.resource for run in runs if run.failed}
    successes = {run.position: run for run in runs if run.resource not in failed}
    if not successes:
        return
    since_result: dict[str, list[tuple[int, AgentLine]]] = {}
    last_task: dict[str, str] = {}
    # A recurring monitor prints the same again, but only its first result is logged.
    usual: set[tuple[str, str]] = set()
    for position, record in enumerate(records):
        run = successes.get(position)
        if run:
            last_task[run.resource] = run.task
            began = (run.began or run.ended - FINAL_SECONDS) // 1
            for earlier, line in since_result.pop(run.resource, ()):
                is_output = line.is_stderr and not line.is_reason
                if records[earlier].time >= began and (is_output or run.task == "probe"):
                    yield earlier
                    if is_output:
                        usual.add((line.resource, line.text))
            if run.task == "probe":
                yield position
        elif any(mark in record.line for mark in ("output [", "stderr [", "ERROR", "WARNING")):
            whole, parsed = _WHOLE_OUTPUT.search(record.line), parse_agent_line(record)
            if whole:
                # The controller repeats the output of a probe after its result.
                if last_task.get(whole[1]) == "probe" and "_monitor_0" in record.line:
                    yield position
            elif parsed and (parsed.resource, parsed.text) in usual:
                yield position
            elif parsed:
                since_result.setdefault(parsed.resource, []).append((position, parsed))


def rank_agent_lines(run: Sequence[AgentLine]) -> list[AgentLine]:
    """Returns the most telling lines of one run of an agent: its exit reason, then its own messages from
    the first on, and standard error last. Later messages tend to be consequences."""
    ranked = sorted(run, key=lambda line: (not line.is_reason, line.is_stderr))
    by_text = {line.text: line for line in reversed(ranked)}
    telling = [line for line in ranked if by_text[line.text] is line]
    return ([line for line in telling if not HARMLESS.search(line.text)] or telling)[
        :MAX_QUOTED_LINES
    ]


def _agent_lines(records: Iterable[Record], resource: str) -> Iterator[AgentLine]:
    """Yields the errors, warnings and output of a resource's agent, one for each line of its text."""
    for record in records:
        if resource not in record.line:
            continue
        relayed = [line for line in relayed_output(record) if line.resource == resource]
        parsed = parse_agent_line(record)
        if relayed:
            yield from relayed
        elif parsed and parsed.resource == resource:
            for text in _EMBEDDED_LINE.split(parsed.text):
                yield parsed._replace(text=text.strip(), time=record.time)


def telling_agent_lines(
    action: FailedAction,
    records: Sequence[Record],
    runs: Sequence[Execution],
    run: Execution | None,
) -> list[AgentLine]:
    """Returns what the agent said besides its exit reason, the most telling line first."""
    task = action.task.replace("probe", "monitor")
    reason = re.sub(r"\.\.\.$", "", action.exit_reason).strip()

    def is_reason(line: AgentLine) -> bool:
        # Pacemaker cuts a long reason off.
        return bool(reason) and line.text.startswith(reason)

    def agent_lines_in(part: Iterable[Record]) -> list[AgentLine]:
        lines = _agent_lines(part, action.resource)
        return [line for line in lines if line.text and line.task in ("", task)]

    later = [record for record in records if not 0 < record.time < action.time - 2 * SLACK_SECONDS]
    if action.running_seconds:
        began = action.time - action.running_seconds - SLACK_SECONDS
        lines = agent_lines_in(record for record in records if record.time >= began)
    elif run and not (action.timed_out and not run.began):
        part = _records_of(run, records, runs)
        # What the agent also prints when it succeeds is not why it failed.
        successes = [other for other in runs if other.task == run.task and not other.failed][-3:]
        usual = {
            message_shape(line.text)
            for other in successes
            for line in agent_lines_in(_records_of(other, records, runs))
        }
        lines = [line for line in agent_lines_in(part) if message_shape(line.text) not in usual]
        if not lines and not informative_reason(reason):
            fenced = filter(None, (_FENCE_AGENT_LOG.search(record.line) for record in part))
            lines = [AgentLine(action.resource, "", message_of(match[1])) for match in fenced]
    elif action.timed_out:
        operation = rf"(?<![\w.-]){re.escape(action.resource)}(?::\d+)?_{re.escape(task)}_\d+"
        killed = re.compile(operation + r"(?:\[|:| process \(PID )(\d+)\W{1,4}timed out")
        matches = filter(None, (killed.search(record.line) for record in later))
        pid = next((match[1] for match in matches), None)
        lines = [line for line in agent_lines_in(records) if line.pid == pid]
    else:
        # Without Pacemaker's lines, the action is the first process that logged its exit reason.
        by_pid: dict[str, list[AgentLine]] = {}
        for line in agent_lines_in(later):
            by_pid.setdefault(line.pid, []).append(line)
        failed = (
            lines
            for lines in by_pid.values()
            if any(is_reason(line) if reason else line.is_error for line in lines)
        )
        lines = next(failed, [])
    lines = [line for line in lines if line.text and not HARMLESS.search(line.text)]
    relayed = [line for line in lines if SERVICE_LINE.search(line.text)]
    lines = [line for line in lines if not is_reason(line) and line not in relayed]
    own = [line for line in lines if not line.is_stderr]
    if action.timed_out:
        # An agent that waits for its service warns again and again.
        own = [line for line in own if line.is_error] or own
    # A program ends its output with the error, after any usage text or traceback.
    stderr = list({line.text: line for line in lines if line.is_stderr}.values())
    stderr = [line for line in stderr if has_error_words(line.text)] or stderr
    best = sorted(stderr[-MAX_QUOTED_LINES:], key=lambda line: not SYSTEM_ERROR.search(line.text))
    return [*relayed, *rank_agent_lines([*own, *best])]


def last_agent_line(run: Execution, records: Sequence[Record], runs: Sequence[Execution]) -> str:
    """Returns what the agent logged last during a run. Many agents report their reason as information."""
    own = [*_records_of(run, records, runs)]
    matches = filter(None, (_ANY_AGENT_LOG.search(record.line) for record in reversed(own)))
    return next((match[4].strip() for match in matches if match[1] == run.resource), "")


def _records_of(
    run: Execution, records: Sequence[Record], runs: Sequence[Execution]
) -> Iterable[Record]:
    """Returns the records since the previous result of the resource, and those that follow the result of
    `run` until its next action begins."""
    first = max((other.position + 1 for other in runs if other.position < run.position), default=0)
    last = run.position
    for record in records[run.position + 1 : run.position + 200]:
        is_next = run.resource in record.line and (
            REQUEST_LINE.search(record.line) or RESULT_LINE.search(record.line)
        )
        if is_next or record.time > run.ended + SLACK_SECONDS:
            break
        last += 1
    began = (run.began or run.ended - FINAL_SECONDS) // 1
    during = (record for record in records[first : run.position] if not 0 < record.time < began)
    # Pacemaker logs the output of this action after its result. But lines that the agent itself logs at that
    # point belong to the next action.
    after = records[run.position : last + 1]
    return [*during, *(record for record in after if not _ANY_AGENT_LOG.search(record.line))]


_EMBEDDED_LINE = re.compile(
    r"\n(?<!:\n)| (?=nginx: (?:\[|configuration file)|\(\d{1,3}\)[A-Z][a-z]|Action '\w+' failed"
    r"|AH00526: |(?:httpd|apache2): Syntax error|2\d{3}[-/]\d\d[-/]\d\d \d\d:\d\d:\d\d)"
)
"""Matches where a line began in output that an agent has joined into one."""
