"""Formats numbers for findings about a node, and creates the places that such findings point to."""

from __future__ import annotations

from hadoctor.source import Evidence, Span


def format_bytes(number: float) -> str:
    """Formats a number of bytes, such as `1.5 GiB`."""
    for unit in ("bytes", "KiB", "MiB", "GiB"):
        if number < 1024 or unit == "GiB":
            break
        number /= 1024
    return f"{number:.0f} {unit}" if number >= 10 or unit == "bytes" else f"{number:.1f} {unit}"


def percent(part: float, total: float) -> str:
    return f"{100 * part / total:.0f} %" if total else "0 %"


def ago(seconds: float) -> str:
    minutes = max(0, round(seconds / 60))
    if minutes >= 180:
        return f"{round(minutes / 60)} h ago"
    return "less than a minute ago" if minutes == 0 else f"{minutes} min ago"


def evidence(name: str, text: str = "") -> Span:
    """Returns a place for a finding about the node. `name` is the command line or path that the evidence
    comes from, and `text` is the relevant line."""
    source = Evidence(name, text.encode("utf-8", "replace"))
    return Span(source, 0, len(source.data))
