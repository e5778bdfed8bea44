"""Picks the log lines that say why a start, stop, monitor or promotion of a resource failed.

An exit reason is only the agent's last message, and often just a symptom. The cause is in the agent's other
output, in the journal of the unit, or in the service's own log. This module also runs under Python 3.6, so
that only the chosen lines leave a node."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts.logs.records import LINE_MAX, Record, line_time
from hadoctor.facts.logs.unread import Trouble, states_level, trouble_in

MAX_QUOTED_LINES = 3
MAX_FAILURE_DELAY = 300.0
"""The maximum seconds between the failure of a service and the time that Pacemaker records. A start takes a
while, and a monitor notices a failure late."""
FINAL_SECONDS = 5.0
"""A service logs why it gives up within this many seconds before it ends."""
SLACK_SECONDS = 1.0
"""Seconds by which the times of two logs may differ, as many have only whole seconds."""
_PERIOD_LINES_MAX = 300
"""How many lines of a service count from the beginning of an action, and how many before its end."""
_LASTING_SECONDS = 15.0
"""An action only counts as a success if no action of its resource fails within this many seconds."""
UNIT_STATES = ("failed", "inactive")
"""The exit reasons of a systemd resource, which are only the state of its unit."""
STOPPED, CRASHED = "stopped", "crashed"
"""How a service that a monitor found missing had ended: it was told to stop, or it died."""


class FailedAction(NamedTuple):
    """An action that has failed on the node whose logs are read."""

    resource: str
    task: str
    time: float = 0.0
    """When it began or ended, in seconds since the epoch; 0 for the last such action in the logs."""
    exit_reason: str = ""
    timed_out: bool = False
    unit: str = ""
    """The unit, if the resource is one."""
    processes: tuple[str, ...] = ()
    """The names under which its service logs to the journal."""
    has_result: bool = True
    """False if Pacemaker has no result yet: for an action that hangs, or a service that is down although no
    monitor has failed."""
    running_seconds: float = 0.0
    """For how long an action that hangs has been running at `time`."""
    is_overwritten: bool = False
    """True to look for a failed monitor before `time`, from which the resource has not recovered. The status
    no longer shows it once an action of the recovery has failed too."""


class LoggedLine(NamedTuple):
    """A message without its time and level, and the file or command that it comes from."""

    text: str
    origin: str
    time: float = 0.0


class ActionLog(NamedTuple):
    """What the logs of a node say about a failed action."""

    resource: str
    task: str
    time: float
    """When the action ended; 0 if the logs do not say."""
    lines: tuple[LoggedLine, ...] = ()
    """The lines that explain the failure. The first is the earliest error that is not just a consequence."""
    by_service: bool = False
    """Whether the first line comes from the service itself. It then outranks the exit code and the exit
    reason."""
    ending: str = ""
    """STOPPED or CRASHED, if the logs show it. With STOPPED, the first of `lines` is the request to stop."""
    node: str = ""
    """The node that Pacemaker names in its result."""


class LogRecords(NamedTuple):
    """Consecutive records of one log."""

    origin: str
    records: Sequence[Record]


def read_action(
    action: FailedAction, cluster: LogRecords, journal: LogRecords, files: Sequence[LogRecords] = ()
) -> ActionLog:
    """Returns why an action failed. `cluster` has the lines of Pacemaker and its agents, `journal` those of
    systemd and the service, and `files` are the service's own logs."""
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
    if severe and not ending and any(CRASH.search(line.text) for line in errors):
        ending = CRASHED
    distinct = {line.text: line for line in reversed(lines)}
    best = tuple(line for line in lines if distinct[line.text] is line)[:MAX_QUOTED_LINES]
    return ActionLog(action.resource, action.task, ended, best, bool(specific), ending, node)


def _local_requests(log: LogRecords, ended: float) -> LogRecords:
    """Returns what a web server logged about requests from loopback, such as its monitor's, while that
    monitor ran."""
    recent = (record for record in log.records if record.time >= ended - FINAL_SECONDS)
    local = re.compile(r"\bclient:? (?:127\.0\.0\.1|::1)\b")
    return LogRecords(log.origin, [record for record in recent if local.search(record.line)])


def informative_reason(exit_reason: str) -> str:
    """Returns the exit reason, or an empty string if it does not explain the failure."""
    return "" if exit_reason in UNIT_STATES or HARMLESS.search(exit_reason) else exit_reason


def result_time(action: FailedAction, records: Sequence[Record]) -> float:
    """Returns when Pacemaker logged the result of an action; 0 if the records do not have it."""
    run = find_execution(action, list(executions(records, action.resource)))
    return run.ended if run else 0.0


REQUEST_LINE = re.compile(
    r"Requesting local execution of (\w+) operation for ([\w.-]{1,200})(?::\d+)? on "
    r"|Initiating (?:action \d+: )?(\w+) (?:operation )?([\w.-]{1,200})_\w{1,20}_\d+"
    r" (?:locally|on \S+ \(local)"
)
RESULT_LINE = re.compile(
    r"Result of (\w+) operation for ([\w.-]{1,200})(?::\d+)? on (\S+): (?:\d+ \()?([A-Za-z][^|]*)"
)
_SUCCESS = re.compile(r"(?i)(?:ok|cancelled|pending|master|promoted|ocf_degraded)\b(?! \(failed)")
_PROBE_SUCCESS = re.compile(r"(?i)not running")
_EXIT_REASON_IN_RESULT = re.compile(r"[^(]*\((?:failed\) \()?(.*)\)\s*$")
FAILED_RESULT = re.compile(
    rb"Result of (?!probe)\w+ operation for \S+ on \S+: (?!0 |8 |(?i:ok|cancelled|master|promoted)\b(?! \(f))"
)
"""Finds the failed actions in the raw text of a log."""


class Execution(NamedTuple):
    """An action whose result Pacemaker has logged. `position` is the index of that record."""

    resource: str
    task: str
    node: str
    began: float
    """0 if its start was not logged, as for a recurring monitor."""
    ended: float
    position: int
    failed: bool
    timed_out: bool
    reason: str

    def action(self) -> FailedAction:
        return FailedAction(self.resource, self.task, self.ended, self.reason, self.timed_out)


def executions(records: Sequence[Record], resource: str = "") -> Iterator[Execution]:
    """Yields the actions of one resource or of all, in the order of their results."""
    requested: dict[tuple[str, str], float] = {}
    for position, record in enumerate(records):
        if resource not in record.line or " operation " not in record.line:
            continue
        request, result = REQUEST_LINE.search(record.line), RESULT_LINE.search(record.line)
        if request:
            requested[request[2] or request[4], request[1] or request[3]] = record.time
        elif result and resource in ("", result[2]):
            task, name, node, outcome = result.groups()
            succeeded = _SUCCESS.match(outcome) or (
                task == "probe" and _PROBE_SUCCESS.match(outcome)
            )
            began, reason = requested.pop((name, task), 0.0), _EXIT_REASON_IN_RESULT.match(outcome)
            timed_out = outcome.lower().startswith("timed out")
            yield Execution(
                name,
                task,
                node,
                began,
                record.time,
                position,
                not succeeded,
                timed_out,
                reason[1] if reason and not timed_out else "",
            )


def find_execution(action: FailedAction, runs: Sequence[Execution]) -> Execution | None:
    """Returns the failed execution that is nearest in time. The cluster status shows when an agent's action
    began, but when a systemd unit's action ended, so both times are compared."""

    def distance(run: Execution) -> float:
        if not (action.time and run.ended):
            return 0
        return max((run.began or run.ended) - action.time, action.time - run.ended, 0)

    if action.is_overwritten:
        earlier = [run for run in runs if run.ended <= action.time + SLACK_SECONDS]
        starts = [n for n, run in enumerate(earlier) if run.task == "start" and not run.failed]
        runs = [run for run in earlier[max(starts, default=0) :] if run.task == "monitor"]
    tasks = ("probe", "monitor") if action.task in ("probe", "monitor") else (action.task,)
    failed = [
        run for run in reversed(runs) if run.failed and run.task in tasks and action.has_result
    ]
    nearest = min(failed, key=distance, default=None)
    return nearest if nearest and distance(nearest) <= MAX_FAILURE_DELAY else None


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


def message_shape(line: str) -> str:
    """Returns the message of a line without digits and blanks, so that repeated messages compare equal."""
    return re.sub(r"[\d\s]+", "", message_of(line))


def _shapes(records: Iterable[Record]) -> set[str]:
    return {message_shape(record.line) for record in records if trouble_in(record.line)}


EXIT_REASON = "ocf-exit-reason:"
_AGENT_LOG = re.compile(
    r"\w\(([\w.-]{1,200})(?::\d+)?\)(?:\[(\d+)\])?:\s+(?:2[\d/]{9}_[\d:]{8} )?"
    r"(ERROR|CRIT|WARNING): *([\s\S]*)"
)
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
        whole = _WHOLE_OUTPUT.search(record.line)
        parsed = parse_agent_line(record)
        if whole and whole[1] == resource:
            # The last piece of a line that was cut off is incomplete.
            pieces = whole[3].split("\\n")
            for text in pieces if whole[4] or not pieces[1:] else pieces[:-1]:
                plain = text.replace(EXIT_REASON, "", 1).strip()
                is_reason = EXIT_REASON in text
                yield AgentLine(resource, "", plain, True, True, is_reason, whole[2], record.time)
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
    stderr = [line for line in stderr if trouble_in(line.text)] or stderr
    best = sorted(stderr[-MAX_QUOTED_LINES:], key=lambda line: not SYSTEM_ERROR.search(line.text))
    return [*relayed, *rank_agent_lines([*own, *best])]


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
    return [*during, *(record for record in after if not _AGENT_LOG.search(record.line))]


_UNIT_FAILS = re.compile(r"Failed with result|Failed to start|Dependency failed")
_UNIT_STARTS = re.compile(r"Start(?:ing|ed) (?!request)")
_UNIT_ENDS = re.compile(r"Stopped |Deactivated successfully|Succeeded\.")
_UNIT_STOPS = re.compile(r"Stopping ")


def _is_from_systemd(record: Record, pattern: re.Pattern[str]) -> bool:
    return record.program == "systemd" and bool(pattern.search(record.line))


def unit_run(
    action: FailedAction, records: Sequence[Record], when: float
) -> tuple[list[Record], str]:
    """Returns the records of the unit's run that ended at about `when`, and CRASHED if it died."""
    monitor = action.task == "monitor"
    ends = [
        number
        for number, record in enumerate(records)
        if _is_from_systemd(record, _UNIT_FAILS)
        or (monitor and _is_from_systemd(record, _UNIT_ENDS))
    ]
    if action.timed_out or not ends:
        # The unit was still starting or stopping.
        ends = [number for number, record in enumerate(records) if not when or record.time <= when]
        ends = ends[-1:] if action.timed_out else []
    # An end after the result belongs to the recovery.
    before = [number for number in ends if not when or records[number].time <= when + SLACK_SECONDS]
    end = min(reversed(before or ends), key=lambda n: abs(records[n].time - when), default=None)
    if not when and ends:
        end = ends[-1]
    if end is None or (when and abs(records[end].time - when) > MAX_FAILURE_DELAY):
        return [], ""
    starts = [n for n in range(end) if _is_from_systemd(records[n], _UNIT_STARTS)]
    # A unit that systemd considers started at once logs "Starting", its first lines, and "Started".
    begin = starts[-1] if starts else 0
    if action.task == "start" and starts[1:] and "Starting " in records[starts[-2]].line:
        begin = starts[-2] if "Started " in records[begin].line else begin
    run = list(records[begin : end + 1])
    if action.task != "start":
        # A service that was running may have logged old errors.
        stops = [record.time for record in run if _is_from_systemd(record, _UNIT_STOPS)]
        earliest = min([records[end].time - FINAL_SECONDS, *stops])
        run = [record for record in run if record.time >= earliest]
    died = any(_is_from_systemd(record, _UNIT_FAILS) for record in run)
    stopped = any(_is_from_systemd(record, _UNIT_STOPS) for record in run)
    return run, CRASHED if monitor and died and not stopped else ""


def last_words(run: Sequence[Record], origin: str, *, crashed: bool) -> list[LoggedLine]:
    """Returns the last two lines of a service that logged no error, or else what systemd said about its
    end. If a running service was killed, only systemd's lines about the kill are returned."""
    own = [record for record in run if record.program != "systemd"]
    ends = [record for record in run if record.program == "systemd"]
    ends = [record for record in ends if not _UNIT_STARTS.search(record.line)]
    killed = [record for record in ends if crashed and CRASH.search(record.line)]
    # `[:-3:-1]` is the last two lines, the last one first.
    chosen = killed or own[:-3:-1] or ends[:MAX_QUOTED_LINES]
    lines = (
        LoggedLine(message_of(without_program(record)), origin, record.time) for record in chosen
    )
    return [line for line in lines if line.text]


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


SYSTEM_ERROR = re.compile(
    r"\w(?:Error|Exception): |no such (?:file|device)|permission denied|not permitted|already in use"
    r"|no space left|read-only file|too many open|connection refused|no route to|is unreachable"
    r"|cannot assign|cannot allocate|resource busy|is busy|input/output error|not found",
    re.I,
)
"""Matches an exception or the text of an errno, which is closer to the cause than a program's own
message."""
HARMLESS = re.compile(
    r"Could not (?:set SCHED_RR|set priority|lock memory|increase RLIMIT_MEMLOCK)|Please use '-h'"
    r"|^tput: |^Error performing operation: No such device or address"
    r"|^ls: cannot access '[^']*\*|could not change directory to|AH00558|AH00557|io_uring|[Oo]vercommit"
    r"|the database system is (?:starting up|shutting down|not yet accepting)"
    r"|terminating \w+ (?:process )?due to administrator command|invalid record length at"
    r"|^(?:raise |File \"|Traceback |at |\^+$)|\b(?:STATEMENT|QUERY|CONTEXT|statement): "
)
"""Messages that explain nothing. Healthy services log most of them; fence agents end every error with
"Please use '-h'"; and an SQL statement may contain any data."""
CONSEQUENCE = re.compile(
    r"(?i)^aborting$|errors?(?:\(s\))? found in configuration"
    r"|configuration file \S+ (?:test failed|contains err)"
    r"|main process exited|control process exited|failed with result|^failed to start \S+(?: - |\.$)"
    r"|exited with code|exit-on-failure|repeated too quickly|action '[\w-]+' failed|may have more information"
    r"|has no server available|could not start server|examine the log output|startup process.* exit"
)
"""Messages that only report the consequence of an earlier one."""
_ERROR_WORDS = re.compile(
    r"(?i)\b(?:unknown|unrecognized|syntax error|bad directive|wrong|illegal|not allowed|unexpected)\b"
)
CRASH = re.compile(
    r"(?i)code=(?:killed|dumped)|(?:got|by|on) signal|oom.kill|out of memory|segfault|segmentation fault"
)
SERVICE_LINE = re.compile(
    r"\[(?:emerg|alert|crit|ALERT|ERROR)\]|\b(?:LOG|FATAL|PANIC):  |\bAH\d{5}: |Syntax error on line"
)
"""Matches a line of a service in the output of its agent."""
_EMBEDDED_LINE = re.compile(
    r"\n(?<!:\n)| (?=nginx: (?:\[|configuration file)|\(\d{1,3}\)[A-Z][a-z]|Action '\w+' failed"
    r"|AH00526: |2\d{3}[-/]\d\d[-/]\d\d \d\d:\d\d:\d\d)"
)
"""Matches where a line began in output that an agent has joined into one."""
SERVICE_STAMP = (
    r"(?P<iso>2\d{3}[-/]\d\d[-/]\d\d)[ T] ?(?P<clock>\d\d?:\d\d:\d\d)[.,\d]{0,10}"
    r"(?P<zone>Z| ?[+-]\d\d(?::?\d\d)?(?= )| [A-Z]{3,4}(?= \[))?"
    r"|(?P<short>\d{6}) {1,2}(?P<clock2>\d\d?:\d\d:\d\d)"
    r"|\[\w{3} (?P<month>\w{3}) (?P<day>[ \d]\d) (?P<clock3>[\d:]{8})[.\d]{0,8} \d{4}\]"
    r"|\d{1,9}:[a-zA-Z-]{1,15} "
    r"(?:(?P<day2>\d\d) (?P<month2>\w{3})(?: \d{4})? (?P<clock4>[\d:]{8})\.\d+ [#*.-])"
)
"""The timestamps of PostgreSQL, nginx and MySQL; of mysqld_safe; of Apache; and of Redis."""
_STAMPED = re.compile(SERVICE_STAMP)
_LINE_PREFIX = re.compile(
    rf"(?:{SERVICE_STAMP}|\d{{1,9}}(?= \[)|\[(?:\d+|pid [^]]*"
    r"|\w*:?(?i:emerg|alert|crit|error|warn|warning|notice|note))\]"
    r"|\d+#\d+:|\(\d+\) :|nginx:(?= \[)|(?:\S+@\S* )?(?:LOG|FATAL|PANIC|ERROR|WARNING):)\s*"
)
_SECRET_VALUE = re.compile(
    r"(?i)(?:>>> '\S+ +|unknown (?:variable|option) '[^'=]{1,100}=)"
    r"(?!(?:\d{1,5}[kmg]?b?|yes|no|on|off|/\S*)(?:'|$))"
    r"(.+?)(?='(?: |$)|$)"
    r"|'\S{0,40}(?:pass|auth|secret)\S{0,20}[ =]+([^']+)'"
    r"|\b(?:password|identified (?:with \S+ )?by) +'([^']*)|\b(?:auth|insecure-password) +(\S+:\S+|\S+$)"
)
"""Matches where a service repeats a line of its configuration, or a statement with a password. The name of a
setting may be misspelt, so its value is shown only if it is plainly harmless."""


def message_of(line: str) -> str:
    """Returns a line of a service without its time, process and level, and without the secrets that it
    repeats."""
    text = " ".join(line[:LINE_MAX].split())
    prefix = _LINE_PREFIX.match(text)
    while prefix:
        text = text[prefix.end() :]
        prefix = _LINE_PREFIX.match(text)
    for match in _SECRET_VALUE.finditer(text):
        start, end = match.span(match.lastindex or 0)
        text = text[:start] + "*" * (end - start) + text[end:]
    return text


def without_program(record: Record) -> str:
    # A line from a shared log (the journal or syslog) begins with its program.
    return record.line.partition(": ")[2] if record.is_from_shared_log else record.line


def first_errors(lines: Iterable[str]) -> tuple[str, ...]:
    """Returns the errors in the output of a service, cleaned by `message_of`. Those that only report the
    consequence of another error come last."""
    errors = errors_in(LogRecords("", [Record(0, line) for line in lines]))
    ranked = sorted(errors, key=lambda line: bool(CONSEQUENCE.search(line.text)))
    return tuple(dict.fromkeys(line.text for line in ranked))[:MAX_QUOTED_LINES]


def errors_in(log: LogRecords, *, severe: bool = False) -> list[LoggedLine]:
    """Returns the errors of a log in their order. With `severe`, only those that can end a service."""
    texts = [without_program(record).strip() for record in log.records]
    errors, position = [], 0
    while position < len(texts):
        record, text, taken = log.records[position], texts[position], 1
        # Redis and Apache continue an error in configuration on the next lines.
        if "FATAL CONFIG FILE ERROR" in text:
            taken = 4
        elif text.endswith(":") and trouble_in(text):
            taken = 2
        message = " ".join(map(message_of, texts[position : position + taken]))
        position += taken
        trouble = trouble_in(text)
        is_error: object
        if severe:
            # In PostgreSQL, FATAL ends only one session.
            is_critical = trouble is Trouble.CRITICAL and "FATAL:  " not in text
            is_error = is_critical or CRASH.search(text) or _EXHAUSTED.search(text)
        elif states_level(text):
            is_error = trouble >= Trouble.ERROR or (
                trouble is Trouble.WARNING and SYSTEM_ERROR.search(text)
            )
        else:
            is_error = trouble or _ERROR_WORDS.search(text) or SYSTEM_ERROR.search(text)
        is_progress = record.program == "systemd" and not trouble
        if is_error and not is_progress and not HARMLESS.search(text):
            errors.append(LoggedLine(message, log.origin, record.time))
    return errors


_EXHAUSTED = re.compile(
    r"(?i)no space left|read-only file|too many open|input/output error|disk is full"
    r"|out of disk space|system error (?:number )?28\b"
)


def advice_for_service_error(line: str, ending: str, node: str, usual: str = "") -> str:
    """Returns what to do about a line that a service has logged on a node.

    `ending` is STOPPED or CRASHED if it is known how the service ended. `usual` is the advice from the
    catalogue of log messages, which is used unless the line names the file and line of the error."""
    if ending == STOPPED:
        return "put a resource into maintenance before you stop or restart its service by hand"
    path = r"(?P<path>/[\w./+-]{1,200})"
    forms = rf"{path}(?::|\"? line )(?P<line>\d{{1,6}})\b", rf"line (?P<line>\d{{1,6}}) of {path}"
    for place in filter(None, (re.search(form, line) for form in forms)):
        if not place["path"].endswith((".c", ".cc", ".py")):
            setting = f"line {place['line']} of {place['path']}"
            # If the error names a second file, such as a key, the setting itself may be right.
            if set(re.findall(rf"[\"']{path}", line)) - {place["path"]}:
                return f"on {node}, check the file that {setting} refers to, or correct that line"
            return f"on {node}, correct {setting}"
    if usual:
        return usual
    if ending == CRASHED:
        return f"find out why the service died on {node}"
    return f"on {node}, correct the error that the service has logged"


def service_time(line: str, now: float, zone: int | None) -> float:
    """Returns the time at the start of a line in a service's own log; 0 if it has none. See `line_time` for
    `now` and `zone`."""
    match = _STAMPED.match(line)
    if not match:
        return line_time(line, now, zone)
    clock = (match["clock"] or match["clock2"] or match["clock3"] or match["clock4"]).zfill(8)
    if match["iso"]:
        stated = (match["zone"] or "").strip()
        offset = "Z" if stated in ("UTC", "GMT") else "" if stated[1:].isalpha() else stated
        return line_time(f"{match['iso']}T{clock}{offset} ", now, zone)
    if match["short"]:
        day = match["short"]
        return line_time(f"20{day[:2]}-{day[2:4]}-{day[4:]}T{clock} ", now, zone)
    month, day = match["month"] or match["month2"], match["day"] or match["day2"]
    return line_time(f"{month} {day.strip()} {clock} ", now, zone)


def service_records(text: str, now: float, zone: int | None) -> list[Record]:
    """Parses a service's own log. A line without a time has that of the line before it. Lines before the
    first time are left out, so a file that is not a log gives nothing."""
    records, when = [], 0.0
    for line in text.split("\n"):
        when = service_time(line, now, zone) or when
        if when and line.strip():
            records.append(Record(when, line[:LINE_MAX]))
    return records
