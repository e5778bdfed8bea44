"""`xml <element ...>`: a part of the CIB as it is."""

from __future__ import annotations

from hadoctor.model.crm.kinds import KINDS
from hadoctor.model.crm.reading.cursor import Cursor, StatementError
from hadoctor.model.refusal import Refusal, Stage
from hadoctor.source import suggest
from hadoctor.syntax.element import Element

ELEMENTS = tuple(tag for tag in KINDS if tag != "op")


def read_xml(cursor: Cursor) -> Element:
    from hadoctor.syntax.xml import parse_text

    statement = cursor.statement
    document = parse_text(statement.raw or "", cursor.source, statement.raw_offsets())
    for problem in document.problems:
        if problem.fatal:
            raise StatementError(Refusal(Stage.SYNTAX, problem.message, problem.at))
    root = document.root
    if root is None:
        cursor.fail("no element", "xml <ELEMENT .../>", cursor.count - 1)
    if root.tag not in ELEMENTS or root.get("xmlns"):
        near = suggest(root.tag, ELEMENTS) or ""
        message = f"<{root.tag}> is not allowed in an xml statement"
        raise StatementError(Refusal(Stage.SYNTAX, message, root.span, near=near))
    if not root.children and root.tag in ("rsc_defaults", "op_defaults"):
        message = f"the crm shell crashes on <{root.tag}> without a list"
        raise StatementError(Refusal(Stage.CRASH, message, root.span, "<meta_attributes ...>"))
    _check_prefixes(root)
    cursor.at = cursor.count
    return root


def _check_prefixes(root: Element) -> None:
    """A name with a colon needs a namespace, and nothing in a CIB has one."""
    declared = {"xml", "xmlns"}
    for element in root.walk():
        declared |= {name[6:] for name in element.attributes if name.startswith("xmlns:")}
        for name in (element.tag, *element.attributes):
            prefix, colon, rest = name.partition(":")
            if colon and (prefix not in declared or not rest or ":" in rest):
                at = element.span if name == element.tag else element.place(name)
                message = f"undeclared prefix in '{name}'"
                raise StatementError(Refusal(Stage.SYNTAX, message, at))
