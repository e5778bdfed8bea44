"""Helpers for the words and places of findings about a node."""

from __future__ import annotations

from hadoctor.phrase import listed as listed
from hadoctor.source import Evidence, Span

# Helpers for wording.


def amount(number: float) -> str:
    """A number of bytes for people."""
    for unit in ("bytes", "KiB", "MiB", "GiB"):
        if number < 1024 or unit == "GiB":
            break
        number /= 1024
    return f"{number:.0f} {unit}" if number >= 10 or unit == "bytes" else f"{number:.1f} {unit}"


def percent(part: float, whole: float) -> str:
    return f"{100 * part / whole:.0f} %" if whole else "0 %"


def ago(seconds: float) -> str:
    minutes = max(0, round(seconds / 60))
    if minutes >= 180:
        return f"{round(minutes / 60)} h ago"
    return "less than a minute ago" if minutes == 0 else f"{minutes} min ago"


# Places in the output of commands.


def evidence(name: str, text: str = "") -> Span:
    """A place for a finding about the node: `name` is the command line or path that it comes from,
    `text` the relevant line."""
    source = Evidence(name, text.encode("utf-8", "replace"))
    return Span(source, 0, len(source.data))


said = evidence
"""The name that site rules may use."""
