"""Resources: `primitive`, `rsc_template`, `group`, `clone`, and `ms` or `master`.

Members are references, `<crmsh-ref id>`: the resources stand in their own statements.
"""

from __future__ import annotations

import re

from hadoctor.model.crm.reading.agent import read_agent
from hadoctor.model.crm.reading.attribute_lists import PARAMS, RESOURCE
from hadoctor.model.crm.reading.cursor import Cursor
from hadoctor.model.crm.reading.sections import read_sections
from hadoctor.syntax.element import Element, Value

REFERENCE = "crmsh-ref"
_TEMPLATE = re.compile(r"@(.+)")


def read_primitive(cursor: Cursor) -> Element:
    return _basic(cursor, "primitive")


def read_template(cursor: Cursor) -> Element:
    return _basic(cursor, "template")


def _basic(cursor: Cursor, tag: str) -> Element:
    made = cursor.begin_object(tag)
    if tag == "primitive" and (found := cursor.match(_TEMPLATE)):
        made.attributes["template"] = cursor.part(found)
    else:
        read_agent(cursor, made)
    cursor.end_head(made)
    cursor.describe(made)
    read_sections(cursor, made, RESOURCE, "params", operations=True)
    return made


def read_group(cursor: Cursor) -> Element:
    made = cursor.begin_object("group")
    members: dict[str, Element] = {}
    while (text := cursor.text) and "=" not in text and text.lower() not in PARAMS:
        if text in members:
            group = made.id
            cursor.fail(f"duplicate member '{text}' in group '{group}'")
        cursor.at += 1
        members[text] = reference(cursor, cursor.whole())
    cursor.end_head(made)
    cursor.describe(made)
    read_sections(cursor, made, PARAMS, "params")
    made.children.extend(members.values())
    return made


def read_clone(cursor: Cursor) -> Element:
    return _container(cursor, "clone")


def read_master(cursor: Cursor) -> Element:
    return _container(cursor, "master")


def _container(cursor: Cursor, tag: str) -> Element:
    made = cursor.begin_object(tag)
    child = reference(cursor, cursor.resource())
    cursor.end_head(made)
    cursor.describe(made)
    read_sections(cursor, made, PARAMS, "params")
    made.children.append(child)
    return made


def reference(cursor: Cursor, value: Value) -> Element:
    made = Element(REFERENCE, cursor.source, value.start, value.end)
    made.attributes["id"] = value
    return made
