"""Finds in Pacemaker's log when it ran which action, and with which result. This module also runs under
Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts.logs.failed_actions import MAX_FAILURE_DELAY, SLACK_SECONDS, FailedAction
from hadoctor.facts.logs.records import Record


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
