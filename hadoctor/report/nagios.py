"""The line and the exit code of a monitoring plugin, for Nagios, Icinga and the like."""

from __future__ import annotations

from enum import IntEnum
from typing import TextIO

from hadoctor.engine.outcome import Report
from hadoctor.finding import Severity
from hadoctor.report.gaps import gaps
from hadoctor.report.text import plural, printable
from hadoctor.report.uncounted import total
from hadoctor.report.unseen import by_node

LONGEST = 300
"""Old agents cut the line off at 1024 bytes, and the performance data is at its end."""


class State(IntEnum):
    OK = 0
    WARNING = 1
    CRITICAL = 2
    UNKNOWN = 3


def state(report: Report) -> State:
    """A warning must not hide that the cluster could not be checked."""
    if report.count(Severity.ERROR):
        return State.CRITICAL
    if _gaps(report):
        return State.UNKNOWN
    return State.WARNING if report.count(Severity.WARNING) else State.OK


def render(report: Report, stream: TextIO) -> None:
    found = state(report)
    data = " ".join(f"{one.word}s={report.count(one)};;;0" for one in reversed(Severity))
    stream.write(f"{line(found, _text(report, found))} | {data}\n")


def line(found: State, text: str) -> str:
    return f"HADOCTOR {found.name} - {printable(text).replace('|', '/')[:LONGEST]}"


def _text(report: Report, found: State) -> str:
    if found is State.OK:
        return "; ".join(filter(None, ("no errors or warnings", total(report))))
    if found is State.UNKNOWN:
        return _gaps(report)[0]
    levels = (Severity.ERROR, Severity.WARNING)
    counts = ", ".join(plural(report.count(one), one.word) for one in levels if report.count(one))
    worst = max(report.findings, key=lambda one: (one.severity, one.finding.blocks is not None))
    return f"{counts}: {worst}"


def _gaps(report: Report) -> list[str]:
    return [*(f"{gap.path}: {gap.text}" for gap in gaps(report)), *by_node(report.unseen)]
