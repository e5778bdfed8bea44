"""Reads the XML output of Pacemaker's tools (--output-as=xml)."""

from __future__ import annotations

from functools import lru_cache

from hadoctor.source import Source
from hadoctor.syntax.element import Element


# The cache pays off because most nodes give the same answers, and crm_mon is asked three times on each.
@lru_cache(maxsize=8)
def parse_xml_output(command: str, text: str) -> Element | None:
    """Returns the root element, usually `<pacemaker-result>`, or None if the text is not complete XML (old
    release, broken tool)."""
    from hadoctor.syntax.xml import parse

    if not text.lstrip().startswith("<"):
        return None
    document = parse(Source(command, text.encode("utf-8", "replace")))
    root = document.root
    return root if root is not None and document.complete else None


def xml_error_message(root: Element) -> str:
    """Returns the error message in a `<pacemaker-result>`."""
    for status in root.all("status"):
        message = status.get("message") or ""
        if message and message != "OK":
            return message.lower()
    return "Pacemaker's daemons do not answer"


def element_text(element: Element) -> str:
    """Returns the text of an element that only contains text."""
    from html import unescape

    inside = element.source.data[element.head_end : element.end].partition(b"<")[0]
    return unescape(inside.decode("utf-8", "replace")).strip()
