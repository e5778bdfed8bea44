"""Finds what systemd and the program of a unit have logged during the run that failed. This module also
runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.facts.logs.failed_actions import (
    CRASHED,
    FINAL_SECONDS,
    MAX_FAILURE_DELAY,
    MAX_QUOTED_LINES,
    SLACK_SECONDS,
    FailedAction,
    LoggedLine,
)
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.service_errors import CRASH
from hadoctor.facts.logs.service_logs import message_of, without_program

UNIT_FAILS = re.compile(r"Failed with result|Failed to start|Dependency failed")
UNIT_STARTS = re.compile(r"Start(?:ing|ed) (?!request)")
_UNIT_ENDS = re.compile(r"Stopped |Deactivated successfully|Succeeded\.")
_UNIT_STOPS = re.compile(r"Stopping ")
_MAX_START_MESSAGE_DELAY = 0.5
"""The maximum seconds between the first output of a unit and systemd's message about its start."""


def _is_from_systemd(record: Record, pattern: re.Pattern[str]) -> bool:
    return record.program == "systemd" and bool(pattern.search(record.line))


def first_line_of_run(records: Sequence[Record], start: int) -> int:
    """Returns the index of the first record of the run whose start systemd logs in `records[start]`.

    systemd spawns the process before it logs that, so the first output can precede its message. A line that
    is at least as near in time to systemd's previous message may be late output of an earlier run."""
    first, started = start, records[start].time
    while first and records[first - 1].program != "systemd":
        first -= 1
    previous = records[first - 1].time if first else 0.0
    earliest = max(started - _MAX_START_MESSAGE_DELAY, (previous + started) / 2)
    return next((n for n in range(first, start) if earliest < records[n].time <= started), start)


def unit_run(
    action: FailedAction, records: Sequence[Record], when: float
) -> tuple[list[Record], str]:
    """Returns the records of the unit's run that ended at about `when`, and CRASHED if it died."""
    monitor = action.task == "monitor"
    ends = [
        number
        for number, record in enumerate(records)
        if _is_from_systemd(record, UNIT_FAILS)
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
    starts = [n for n in range(end + 1) if _is_from_systemd(records[n], UNIT_STARTS)]
    # A unit that systemd considers started at once logs "Starting", its first lines, and "Started".
    begin = starts[-1] if starts else 0
    if starts[1:] and "Starting " in records[starts[-2]].line and "Started " in records[begin].line:
        if action.task == "start":
            begin = first_line_of_run(records, starts[-2])
    else:
        begin = first_line_of_run(records, begin)
    run = list(records[begin : end + 1])
    if action.task != "start":
        # A service that was running may have logged old errors.
        stops = [record.time for record in run if _is_from_systemd(record, _UNIT_STOPS)]
        earliest = min([records[end].time - FINAL_SECONDS, *stops])
        run = [record for record in run if record.time >= earliest]
    died = any(_is_from_systemd(record, UNIT_FAILS) for record in run)
    stopped = any(_is_from_systemd(record, _UNIT_STOPS) for record in run)
    return run, CRASHED if monitor and died and not stopped else ""


def last_words(run: Sequence[Record], origin: str, *, crashed: bool) -> list[LoggedLine]:
    """Returns the last two lines of a service that logged no error, or else what systemd said about its
    end. If a running service was killed, only systemd's lines about the kill are returned."""
    own = [record for record in run if record.program != "systemd"]
    ends = [record for record in run if record.program == "systemd"]
    ends = [record for record in ends if not UNIT_STARTS.search(record.line)]
    killed = [record for record in ends if crashed and CRASH.search(record.line)]
    # `[:-3:-1]` is the last two lines, the last one first.
    chosen = killed or own[:-3:-1] or ends[:MAX_QUOTED_LINES]
    lines = (
        LoggedLine(message_of(without_program(record)), origin, record.time) for record in chosen
    )
    return [line for line in lines if line.text]
