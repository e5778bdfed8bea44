"""Picks the lines that tell why an action failed, from what its agent or its unit logged.

An exit reason is the agent's last word, and often only a symptom: "[findif] failed". The cause is in
the lines before it, whatever their wording.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.logs.events import quotable
from hadoctor.logs.gist import complaints_in
from hadoctor.logs.records import Record

MOST = 3
NEAR = 300.0
"""Seconds between the failure of a unit and the time that Pacemaker records: a start takes a while,
and a monitor notices it late."""
LAST_MOMENT = 5.0
"""Seconds before its end in which a service has logged why it gives up."""
_ERROR = re.compile(r"(?:ERROR|CRIT): *(.*)")
_UNIT_FAILS = re.compile(r"Failed with result|Failed to start|Dependency failed")
_UNIT_STARTS = re.compile(r"Start(?:ing|ed) ")
_EXIT_REASON = "ocf-exit-reason:"


class _Line(NamedTuple):
    pid: str
    text: str
    grave: bool


def of_agent(records: Iterable[Record], resource: str, task: str, reason: str) -> tuple[str, ...]:
    """Of the first run in `records` that went wrong: its errors before the exit reason, or else
    its last warning."""
    runs: dict[str, list[_Line]] = {}
    for line in _agent_lines(records, resource, task):
        runs.setdefault(line.pid, []).append(line)

    def is_reason(line: _Line) -> bool:
        # Pacemaker cuts a long reason off.
        return bool(reason) and line.text.startswith(reason.removesuffix("...").strip())

    failed = (run for run in runs.values() if any(is_reason(x) if reason else x.grave for x in run))
    said = [one for one in next(failed, []) if not is_reason(one)]
    grave = list(dict.fromkeys(one.text for one in said if one.grave))
    return tuple(map(quotable, grave[-MOST:] or [one.text for one in said[-1:]]))


def of_killed_agent(records: Sequence[Record], resource: str, task: str) -> tuple[str, ...]:
    """Of the first run in `records` that timed out, and so has no exit reason: its first errors, or
    else its first warnings. An agent that waits for its service repeats them."""
    action = rf"(?<![\w.-]){re.escape(resource)}(?::\d+)?_{re.escape(task)}_\d+"
    killed = re.compile(action + r"(?:\[|:| process \(PID )(\d+)\W{1,4}timed out")
    pid = next((found[1] for one in records if (found := killed.search(one.line))), None)
    run = [one for one in _agent_lines(records, resource, task) if one.pid == pid]
    said = [one.text for one in run if one.grave] or [one.text for one in run]
    return tuple(map(quotable, list(dict.fromkeys(said))[:MOST]))


def _agent_lines(records: Iterable[Record], resource: str, task: str) -> Iterator[_Line]:
    """An agent logs under its own name, and the executor logs its standard error."""
    name = re.escape(resource) + r"(?::\d+)?"
    own = re.compile(rf"\w\({name}\)\[(\d+)\]:\s+(?:2[\d/]{{9}}_[\d:]{{8}} )?(.*)")
    printed = re.compile(
        rf"(?<![\w.-]){name}_{re.escape(task)}_\d+(?:\[(\d+)\] error output|:(\d+):stderr) \[ (.*) \]"
    )
    for record in records:
        if found := printed.search(record.line):
            text = found[3].removeprefix(_EXIT_REASON).strip()
            if text and text != "-- empty --":
                yield _Line(found[1] or found[2], text, grave=True)
        elif found := own.search(record.line):
            if error := _ERROR.match(found[2]):
                yield _Line(found[1], error[1].strip(), grave=True)
            elif found[2].startswith("WARNING: "):
                yield _Line(found[1], found[2].partition(" ")[2].strip(), grave=False)


def of_unit(records: Sequence[Record], when: float, *, starting: bool) -> tuple[str, ...]:
    """The last lines of the unit's run that failed at about that time, or else what systemd says about
    its end. `starting`: whether its start failed; a service that ran may have logged old errors."""
    said = [(one.program == "systemd", one.line.partition(": ")[2].strip()) for one in records]
    failed = (n for n, (manager, text) in enumerate(said) if manager and _UNIT_FAILS.search(text))
    end = min(failed, key=lambda n: abs(records[n].time - when), default=None)
    if end is None or abs(records[end].time - when) > NEAR:
        return ()
    starts = (n for n in range(end) if said[n][0] and _UNIT_STARTS.match(said[n][1]))
    begin = max(starts, default=-1) + 1
    run = list(zip(records, said, strict=True))[begin : end + 1]
    recent = 0 if starting else records[end].time - LAST_MOMENT
    own = [text for one, (manager, text) in run if text and not manager and one.time >= recent]
    told = [text for _, (manager, text) in run if manager]
    found = complaints_in(own)[:MOST] or own[-MOST + 1 :] or told[-MOST:][:-1] or told
    return tuple(map(quotable, found))
