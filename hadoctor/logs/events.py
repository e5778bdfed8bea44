"""Turns records into events."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from hadoctor.logs.catalogue import Kind, kinds, signs
from hadoctor.logs.records import Record, showing
from hadoctor.logs.times import wall_time
from hadoctor.util.secret import masked

PERIOD = 72 * 3600
"""Seconds that hadoctor looks back."""
ECHO = 3.0
"""Seconds within which several daemons, logs or nodes report the same event."""
SHOWN = 300
"""Maximum length of a line that is kept."""
LAST_WORDS = 2
"""The last line is often only a consequence: "Can't initialize TOTEM layer"."""
STARTS_AND_EXITS = ("corosync", "stopped", "exited")
_DIGITS = b"0123456789"
_OF_COROSYNC = re.compile(r"\[[A-Z]+ *\] (.*)")


class Event(NamedTuple):
    kind: str
    """From `messages.txt`."""
    time: float
    """Seconds since the epoch; 0 if the log has no times."""
    line: str
    origin: str
    """The command or file that it comes from. Another log may have the same event."""
    values: Mapping[str, str] = {}
    """The named parts of the message."""
    before: tuple[str, ...] = ()
    """What corosync logged last, if the kind has a `context`."""
    number: int = 0
    """Of the line in its file; 0 if it is not known."""
    program: str = ""
    """As the log names it: pacemaker-controld or crmd, corosync, kernel, pgsql(db)."""
    pid: str = ""


def events(
    origin: str, records: Iterable[Record], zone: int, *, history: bool = False
) -> Iterator[Event]:
    """`zone`: that of the node, in seconds east of UTC. For `history`, an event has the time of
    its line, and keeps the value `at`."""
    said: deque[str] = deque(maxlen=LAST_WORDS)
    for when, line, program, pid, number, _ in records:
        before = tuple(said)
        if own := _OF_COROSYNC.search(line):
            said.append(own[1].strip())
        for kind, safe, matched in _matches(line, history):
            values = dict(matched)
            # The scheduler repeats old failures whenever it runs.
            wall = wall_time(values.pop("at")) if "at" in values and not history else None
            yield Event(
                kind.event,
                wall - zone if wall and when - (wall - zone) > ECHO else when,
                safe.strip()[:SHOWN],
                origin,
                {key: value[:SHOWN] for key, value in values.items()},
                tuple(map(quotable, before)) if kind.context else (),
                number,
                program,
                pid,
            )
            if kind.event in STARTS_AND_EXITS:
                said.clear()


@lru_cache(maxsize=2048)
def _matches(line: str, history: bool) -> list[tuple[Kind, str, Mapping[str, str]]]:
    """The kinds of a line, each with the masked line and its values. In the journal and in syslog,
    a repeated message is the same `line` each time."""
    found: list[tuple[Kind, str, Mapping[str, str]]] = []
    safe = ""
    for kind in _possible(line.encode("utf-8", "replace").translate(None, _DIGITS), history):
        # Masking takes longer than matching twice, and most lines with a clue do not match.
        if (values := kind.values(line)) is not None and (safe := safe or _masked(line)) != line:
            values = kind.values(safe)
        if values is not None:
            found.append((kind, safe, values))
            if kind.quotes:
                break
    return found


@lru_cache(maxsize=2048)
def _possible(line: bytes, history: bool) -> list[Kind]:
    """The kinds with a clue in a line without its digits. Logs repeat themselves."""
    found = showing(signs(history=history), line.decode().lower())
    return [kinds(history=history)[name] for name in dict.fromkeys(one[2] for one in found)]


def quotable(line: str, most: int = SHOWN) -> str:
    """Text of an unknown program, short and without passwords."""
    return _masked(line)[:most]


def _masked(line: str) -> str:
    return masked(line.encode("utf-8", "replace")).decode("utf-8", "replace")
