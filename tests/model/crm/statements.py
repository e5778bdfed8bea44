"""Reads one statement and shows it as XML, with attributes in their original order."""

from __future__ import annotations

from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.reading import read_statement
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.source import Source
from hadoctor.syntax.crm import parse
from hadoctor.syntax.element import Element
from hadoctor.target import CRMSH_TARGETS

FOUR = Dialect(CRMSH_TARGETS["4.4"])
FIVE = Dialect(CRMSH_TARGETS["5"])


def taken(text: str, dialect: Dialect = FOUR) -> Element | ConfigRefusal:
    statements = parse(Source("x", text.encode())).statements
    assert len(statements) == 1
    return read_statement(statements[0], dialect)


def made(text: str, dialect: Dialect = FOUR) -> Element:
    found = taken(text, dialect)
    assert isinstance(found, Element), found
    return found


def refused(text: str, dialect: Dialect = FOUR) -> ConfigRefusal:
    found = taken(text, dialect)
    assert isinstance(found, ConfigRefusal), found
    return found


def shown(element: Element) -> str:
    attributes = "".join(f" {name}='{value.text}'" for name, value in element.attributes.items())
    inside = [shown(child) for child in element.children]
    for comment in reversed(element.comments):
        inside.insert(comment.next_child_index, f"<!--{comment.text}-->")
    if not inside:
        return f"<{element.tag}{attributes}/>"
    return f"<{element.tag}{attributes}>{''.join(inside)}</{element.tag}>"
