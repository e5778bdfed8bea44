"""Finds the error that another program has logged during an action, if the agent and the service only say
that it failed. The kernel knows why a mount fails, and a fence agent why its device does not start."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.facts.logs.catalogue import match_line
from hadoctor.facts.logs.failed_actions import (
    FINAL_SECONDS,
    MAX_QUOTED_LINES,
    ActionLog,
    FailedAction,
    LoggedLine,
    LogRecords,
)
from hadoctor.facts.logs.headline import choose_headline, is_general
from hadoctor.facts.logs.quoting import strip_log_prefix
from hadoctor.facts.logs.records import HOST_PROGRAM, Record
from hadoctor.facts.logs.service_errors import errors_in
from hadoctor.facts.logs.service_logs import message_shape
from hadoctor.facts.logs.trouble import Trouble, trouble_in

_CONTROLLER = re.compile(r"pacemaker-controld|crmd")
_NOT_ABOUT_THE_ACTION = re.compile(
    r"\b(?:pacemaker(?!-controld)|corosync|pengine|lrmd|cib\b|attrd|stonith|sbd\b|pmxcfs)|\w\([\w.:-]{1,200}\)"
)
"""Matches the daemons that report on the cluster as a whole, and the agents, which name their resources."""
_USUAL_SECONDS = 60.0
"""A message that was also logged this long before an action has nothing to do with it."""
_MAX_LINES = 300


def with_bystanders(log: ActionLog, action: FailedAction, cluster: LogRecords) -> ActionLog:
    """Returns the log of an action with the errors of other programs first, unless it has a specific line.
    A monitor is left alone, as it only notices a failure long afterwards."""
    ended = log.time or max((line.time for line in log.lines), default=0.0)
    if action.task == "monitor" or log.by_service or not ended:
        return log
    texts = [line.text for line in log.lines]
    headline = choose_headline(texts, action.exit_reason, action.resource, "")
    if headline and headline.is_specific:
        return log
    during = [
        record
        for record in cluster.records
        if ended - FINAL_SECONDS <= record.time <= ended and _may_know(record)
    ]
    lines = _unusual_errors(during[-_MAX_LINES:], cluster, ended - _USUAL_SECONDS)
    if not lines:
        return log
    return log._replace(lines=(*lines, *log.lines)[:MAX_QUOTED_LINES], by_service=True)


def _may_know(record: Record) -> bool:
    """Returns whether a line comes from a program that may take part in the action."""
    if HOST_PROGRAM.match(record.program) or _NOT_ABOUT_THE_ACTION.search(record.program):
        return False
    if _CONTROLLER.match(record.program):
        # The controller itself runs the actions of connections to remote nodes.
        return trouble_in(record.line) >= Trouble.ERROR and "remote" in record.line.lower()
    return not any(match_line(record.line, "history"))


def _unusual_errors(during: Sequence[Record], log: LogRecords, before: float) -> list[LoggedLine]:
    """Returns the specific errors among these lines, without those that `log` already has `before`."""
    errors = [
        (record, line)
        for record in during
        for line in errors_in(LogRecords(log.origin, [record]))
        if not is_general(line.text)
    ]
    programs = {record.program for record, _ in errors}
    usual = {
        message_shape(record.line)
        for record in log.records
        if record.program in programs and 0 < record.time < before
    }
    return [
        line._replace(
            text=("kernel: " if record.program == "kernel" else "") + strip_log_prefix(line.text)
        )
        for record, line in errors
        if message_shape(record.line) not in usual
    ]
