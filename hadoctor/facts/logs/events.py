"""Turns the records of a log into events: the lines that match a known message, with their secrets masked."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.logs.catalogue import (
    MessageKind,
    Use,
    match_line,
)
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.service_errors import HARMLESS, SYSTEM_ERROR
from hadoctor.facts.logs.timestamps import wall_time
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.public.log_lines import withheld_line
from hadoctor.util.secrets import mask_line

LOOKBACK_SECONDS = 72 * 3600
"""How far back the logs are read, in seconds."""
SAME_EVENT_SECONDS = 3.0
"""Seconds within which several daemons, logs or nodes report the same event."""
MAX_KEPT_LENGTH = 300
"""The maximum length of a line that is kept."""
CONTEXT_LINES = 2
"""How many of corosync's lines are kept from before an event. The last one alone is often only a
consequence, such as "Can't initialize TOTEM layer"."""
SEARCHED_LINES = 6
"""How many of corosync's lines before an event are searched for an error of the system. Each layer of the
program repeats such an error in its own, vaguer words."""
STARTS_AND_EXITS = ("corosync", "stopped", "exited")
"""The kinds of events for a start, a normal stop and a failure of corosync."""
_COROSYNC_MESSAGE = re.compile(r"\[[A-Z]+ *\] (.*)")


@stored_as(lines_before="before", line_number="number")
class Event(NamedTuple):
    """A log line that matches a known message."""

    kind: str
    """The name of its entry in the catalogue."""
    time: float
    """Seconds since the epoch; 0 if the log has no times."""
    line: str
    origin: str
    """The command or file that the line comes from. Another log may have the same event."""
    values: Mapping[str, str] = {}
    """The named parts of the message."""
    lines_before: tuple[str, ...] = ()
    """The lines that corosync logged just before this one, if the catalogue asks for them."""
    line_number: int = 0
    """The line number in the file; 0 if it is not known."""
    program: str = ""
    """The program as the log names it: pacemaker-controld or crmd, corosync, kernel, pgsql(db)."""
    pid: str = ""


def read_events(
    origin: str, records: Iterable[Record], zone: int, *, history: bool = False
) -> Iterator[Event]:
    """Yields an event for each known message in the records.

    `zone` is the node's time zone in seconds east of UTC. If a message states an earlier time (the value
    `at`), its event gets that time. With `history`, an event has the time of its line and keeps the value
    `at`."""
    last_lines: deque[str] = deque(maxlen=SEARCHED_LINES)
    for when, line, program, pid, number, _ in records:
        before = tuple(last_lines)
        if corosync_line := _COROSYNC_MESSAGE.search(line):
            last_lines.append(corosync_line[1].strip())
        for kind, masked_line, matched in masked_matches(line, "history" if history else "node"):
            values = dict(matched)
            # The scheduler logs old failures again whenever it runs. Such a line states when the failure
            # happened, and that time is used, so that the failure does not look new.
            wall = wall_time(values.pop("at")) if "at" in values and not history else None
            yield Event(
                kind.event,
                wall - zone if wall and when - (wall - zone) > SAME_EVENT_SECONDS else when,
                masked_line.strip()[:MAX_KEPT_LENGTH],
                origin,
                {key: value[:MAX_KEPT_LENGTH] for key, value in values.items()},
                tuple(map(shorten_and_mask, _context(before))) if kind.context_lines else (),
                number,
                program,
                pid,
            )
            if kind.event in STARTS_AND_EXITS:
                last_lines.clear()


def _context(lines: tuple[str, ...]) -> tuple[str, ...]:
    """Returns the last lines, preceded by the last error of the system if that came earlier."""
    errors = [line for line in lines if SYSTEM_ERROR.search(line) and not HARMLESS.search(line)]
    last = lines[-CONTEXT_LINES:]
    return (*(line for line in errors[-1:] if line not in last), *last)


@lru_cache(maxsize=2048)
def masked_matches(line: str, use: Use) -> list[tuple[MessageKind, str, Mapping[str, str]]]:
    """Returns the kinds that match a line, each with the masked line and its values.

    The cache helps because, in the journal and in syslog, a repeated message is the same `line` each
    time."""
    # The values must come from the masked line. Masking is slow, and most lines do not match, so a line is
    # matched first, and matched again only if masking has changed it.
    matches = list(match_line(line, use))
    masked_line = _masked(line) if matches else line
    if masked_line != line:
        matches = list(match_line(masked_line, use))
    return [(kind, masked_line, values) for kind, values in matches]


def shorten_and_mask(line: str, limit: int = MAX_KEPT_LENGTH) -> str:
    """Returns text from an unknown program, shortened and with passwords masked."""
    return _masked(line)[:limit]


def _masked(line: str) -> str:
    return mask_line(withheld_line(line))


class CoveredPeriod(NamedTuple):
    """A period in which a log has lines of any kind. Between two such periods, the log is silent."""

    origin: str
    """The command or file that the log comes from."""
    first: float
    last: float


class NodeLog(NamedTuple):
    """The events in the logs of one node."""

    node: str
    events: tuple[Event, ...]
    """The events in order of time, by the node's own clock. Several logs may have the same event."""
    covered_periods: tuple[CoveredPeriod, ...] = ()
    zone: int | None = None
    """The time zone in seconds east of UTC. If it is unknown, times without a zone were read as UTC."""
    names: Mapping[str, str] = {}
    """The names of the nodes by ID, if a corosync.conf is at hand."""
    records: Iterable[Record] = ()
    """The lines of the cluster that were kept, from which `find_complaints` tells what else went wrong."""
    has_unrecognised_error: bool = False
    """Whether one of them is an error that the catalogue does not know."""
