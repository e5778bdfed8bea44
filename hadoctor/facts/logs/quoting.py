"""Finds the reason among the last lines of a program that failed, whatever their wording, and quotes it."""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.facts.logs.denial_advice import describe_denial
from hadoctor.facts.logs.denials import parse_denial
from hadoctor.facts.logs.service_errors import HARMLESS, SYSTEM_ERROR

MAX_HEADLINE_QUOTE = 160
"""The maximum number of characters that a headline quotes."""
_ERROR_WORD = re.compile(
    r"error|crit|emerg|fatal|fail|unable|cannot|can't|could not|couldn't|denied|invalid", re.I
)
_ERROR_LEVEL = re.compile(r"\b(?:error|crit|emerg|fatal|panic): ", re.I)
_RELAYED_STDERR = re.compile(r"\] (?:stderr:|error output) \[ (.*?) ?\]?$")
_PREFIX = re.compile(
    r"(?:^|\s)\[[A-Z]{2,6} *\] |^(?:corosync|pacemaker|sbd)[\w-]*(?:\[\d+\])?:\s"
    r"|^(?:[\d :,-]{23} )?\s*(?:error|crit|emerg|warning|notice|ERROR|WARNING): "
)


def error_lines(lines: Iterable[str]) -> list[str]:
    """Returns the lines that report an error: those with an error level first, otherwise in their order.
    Later errors tend to be consequences of the first."""
    relevant = [line for line in dict.fromkeys(lines) if not HARMLESS.search(line)]
    errors = [line for line in relevant if _ERROR_WORD.search(line) or SYSTEM_ERROR.search(line)]
    return sorted(errors, key=lambda line: not _ERROR_LEVEL.search(line))


def best_line(lines: Iterable[str]) -> str:
    """Returns the most informative line; empty if there is none."""
    relevant = [line for line in lines if not HARMLESS.search(line)]
    best = [*filter(SYSTEM_ERROR.search, relevant), *error_lines(relevant), *relevant[-1:]]
    return best[0] if best else ""


def quote_best_line(lines: Iterable[str]) -> str:
    """Returns the most informative line, in quotation marks; empty if there is none."""
    return quote_line(best_line(lines))


def quote_line(line: str) -> str:
    """Returns the message of a line for a headline: shortened, and in quotation marks. A denial of SELinux is
    put into words instead."""
    if denial := parse_denial(line):
        return describe_denial(denial)
    text = strip_log_prefix(line)
    if len(text) > MAX_HEADLINE_QUOTE:
        text = text[:MAX_HEADLINE_QUOTE].rsplit(" ", 1)[0] + " …"
    return f'"{text}"' if text else ""


def strip_log_prefix(line: str) -> str:
    """Returns the message of a line without the time, program, subsystem and level before it."""
    if relayed := _RELAYED_STDERR.search(line):
        line = relayed[1]
    while prefix := _PREFIX.search(line):
        line = line[prefix.end() :]
    return line.strip()
