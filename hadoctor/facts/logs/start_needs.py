"""Finds what a daemon lacked when it failed to start, according to its last log lines."""

from __future__ import annotations

import re
from collections.abc import Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.logs.catalogue import match_line
from hadoctor.facts.logs.quoting import best_line, strip_log_prefix


class Lack(Enum):
    """What a start can fail for. The values are those of `retest` in `messages/README.txt`."""

    NAME = "name"
    """A name did not resolve."""
    ADDRESS = "address"
    """An address was on no interface."""
    OWN_NODE = "own-node"
    """Corosync did not find this host in its nodelist."""
    FILE = "file"
    """A file or folder did not exist."""
    WRITING = "writing"
    """A file could not be written, as its folder was missing, full or read-only."""
    ACCESS = "access"
    PORT = "port"
    CONF = "conf"
    """Corosync rejected its configuration or its key, as `corosync -t` does."""
    CONTENT = "content"
    """The daemon rejected the content of a file at a stage that no test reaches."""


class StartNeed(NamedTuple):
    lack: Lack
    subject: str
    """The name, address, path or port; empty if the line has none."""
    line: str


_PATH = r"(?<![\w.])(?P<subject>/[\w./+@-]{0,200}\w)['\"]?(?: failed| for reason)?[ :,.(-]{1,3}(?:\d+: )?"
_MISSING = "(?:cannot open shared object file: )?No such file"
_ADDRESS = r"(?<![\w.:])(?P<subject>\d{1,3}(?:\.\d{1,3}){3}|(?<=\[)[\da-f]{0,4}:[\da-f:]{2,40})"
_HOST = r"['\"](?P<subject>[a-z][\w.-]{0,200})['\"]"
_PATTERNS = (
    (Lack.ACCESS, f"{_PATH}Permission denied"),
    (Lack.WRITING, f"{_PATH}(?:No space left|Read-only file system)"),
    (Lack.WRITING, rf"\b(?:create|write|bind|log ?file|pid ?file)\b.{{0,60}}?{_PATH}{_MISSING}"),
    (Lack.FILE, _PATH + _MISSING),
    (Lack.PORT, r"(?:port |[\d*\]]:)(?P<subject>\d{2,5})\b.{0,60}(?:already|is) in use"),
    (Lack.PORT, r"(?:already|is) in use.{0,80}?(?:port |(?:\.\d+|[*\]]):)(?P<subject>\d{2,5})\b"),
    (Lack.PORT, r"(?P<subject>)Address (?:already|is) in use"),
    (Lack.ADDRESS, f"{_ADDRESS}.{{0,60}}Cannot assign requested address"),
    (Lack.NAME, f"{_HOST}.{{0,60}}(?:Name or service not known|failure in name resolution)"),
    (Lack.NAME, rf"(?:not|n't|to) resolve (?:\w+ ){{0,2}}{_HOST}"),
)
"""The errors of the C library, which read alike in the logs of all programs."""


def logged_need(lines: Sequence[str]) -> StartNeed | None:
    """Returns the need in the line that gives the reason of a failed start; None if it names none.

    Other lines are not considered, as daemons also log errors that they survive."""
    causes = (line for line in lines if any(kind.causes for kind, _ in match_line(line, "cause")))
    line = next(causes, None) or best_line(lines)
    for lack, pattern in _PATTERNS:
        if match := re.search(pattern, strip_log_prefix(line), re.I):
            return StartNeed(lack, match["subject"], line)
    kind, values = next(match_line(line, "cause"), (None, {}))
    if kind is None or not kind.retest:
        return None
    word, _, subject = kind.retest.partition(" ")
    try:
        return StartNeed(Lack(word), subject.format_map(values), line)
    except KeyError:
        return None  # The line was cut off before its subject.
