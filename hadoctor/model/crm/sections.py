"""Builds the configuration as one tree, with the objects in their sections."""

from __future__ import annotations

import re

from hadoctor.model.crm.kinds import KINDS, SECTIONS
from hadoctor.model.crm.objects import Objects
from hadoctor.source import Source
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_CHANGED = str.maketrans({"\t": "    ", "\n": "\\n", "\r": "\\r", "\x7f": "\\177"})
"""What Pacemaker before 2.1.10 writes for certain characters in a value."""
_TAB = re.compile(rb"\t(?<=\S\t)")
"""A tab that does not indent a line, in a text without spaces. The search is fast as the tab comes first."""


def configuration(objects: Objects, source: Source, pacemaker: Target) -> Element:
    """Moves top-level objects into their sections, which are created in the order in which they are
    needed."""
    whole = Element("configuration", source, 0, len(source.data), 0)
    sections = {tag: _section(tag, whole) for tag in SECTIONS}
    for each in objects:
        if each.parent is not None:
            continue
        tag = KINDS[each.tag].section
        if not tag:
            whole.children.append(each.element)
            continue
        if tag not in sections:
            sections[tag] = _section(tag, whole)
        sections[tag].children.append(each.element)
    if pacemaker.before("2.1.8") and _suspicious(source.data):
        _spoil(whole)
    return whole


def _section(tag: str, whole: Element) -> Element:
    made = Element(tag, whole.source, whole.start, whole.end, whole.start)
    whole.children.append(made)
    return made


def _suspicious(text: bytes) -> bool:
    """Whether a value may have one of the characters that Pacemaker changes."""
    return b"&#" in text or b"\x7f" in text or _TAB.search(text.translate(None, b" ")) is not None


def _spoil(whole: Element) -> None:
    for element in whole.walk():
        attributes = element.attributes
        for name, value in list(attributes.items()):
            if value.text.isascii() and not value.text.isprintable():
                attributes[name] = value.with_text(value.text.translate(_CHANGED))
