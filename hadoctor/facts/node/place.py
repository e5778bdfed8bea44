"""Places in the output of commands."""

from __future__ import annotations

from hadoctor.source import Evidence, Span


def evidence(name: str, text: str = "") -> Span:
    """A place for a finding about the node: `name` is the command line or path that it comes from,
    `text` the relevant line."""
    source = Evidence(name, text.encode("utf-8", "replace"))
    return Span(source, 0, len(source.data))


said = evidence
"""The name that site rules may use."""
