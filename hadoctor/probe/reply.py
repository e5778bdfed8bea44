"""Reads the XML output of Pacemaker's tools (--output-as=xml)."""

from __future__ import annotations

from functools import lru_cache

from hadoctor.source import Source
from hadoctor.syntax.element import Element


# Most nodes give the same answers, and crm_mon is asked three times on each.
@lru_cache(maxsize=8)
def reply(command: str, text: str) -> Element | None:
    """The `<pacemaker-result>`; None if there is none (old release, broken tool)."""
    from hadoctor.syntax.xml import parse

    if not text.lstrip().startswith("<"):
        return None
    document = parse(Source(command, text.encode("utf-8", "replace")))
    root = document.root
    return root if root is not None and document.complete else None


def error(root: Element) -> str:
    """The error message of the tool."""
    for status in root.all("status"):
        message = status.get("message") or ""
        if message and message != "OK":
            return message.lower()
    return "Pacemaker's daemons do not answer"


def text(element: Element) -> str:
    """The text of an element that only contains text."""
    from html import unescape

    inside = element.source.data[element.head_end : element.end].partition(b"<")[0]
    return unescape(inside.decode("utf-8", "replace")).strip()
