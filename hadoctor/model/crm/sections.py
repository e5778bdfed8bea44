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
_TAB = re.compile(rb"\S *\t")
"""A text that does not match has none of them in a value; tabs that indent a line do not count."""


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
    return b"&#" in text or b"\x7f" in text or (b"\t" in text and _TAB.search(text) is not None)


def _spoil(whole: Element) -> None:
    for element in whole.walk():
        attributes = element.attributes
        for name, value in list(attributes.items()):
            if value.text.isascii() and not value.text.isprintable():
                attributes[name] = value.with_text(value.text.translate(_CHANGED))
