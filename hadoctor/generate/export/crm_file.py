"""Writes a configuration as crm text, or updates the statements of an existing file.

Unlike `crm configure show`, this keeps `password_script`, `${NAME}`, the order of the CIB and each ID that is
referred to, and names the node of each fencing level."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection
from typing import NamedTuple

from hadoctor.generate.export.layout import arranged, line_end_of, matched, object_key
from hadoctor.model.crm.dump import LINE_CONTINUATION
from hadoctor.model.crm.dump.objects import ordered_objects
from hadoctor.model.crm.dump.printing import PrintContext
from hadoctor.model.crm.dump.round_trip import find_printable
from hadoctor.model.crm.dump.tree import TreeNode, gather_comments, sanitised_tree
from hadoctor.model.crm.dump.xml_blocks import format_xml_statement
from hadoctor.model.crm.object_kinds import DEFAULTS, KINDS
from hadoctor.model.versions.parts import SETTINGS_SECTIONS, ObjectKey
from hadoctor.syntax.crm import parse
from hadoctor.syntax.element import Element
from hadoctor.syntax.suppression_comments import SUPPRESSION_PREFIX
from hadoctor.target import Target

_OWN_COMMENTS = re.compile(rb"(?m)(?:^[ \t]*#.*\n)*[ \t]*\Z")
"""Matches the comment lines directly above a statement."""


class CrmStatement(NamedTuple):
    key: ObjectKey | None
    """None for a statement of a file that defines no object by itself."""
    set_id: str
    """Tells the statements of one key apart, such as two sets of properties."""
    comments: bytes
    """The text between the previous statement and this one."""
    text: bytes


def crm_statements(configuration: Element, crmsh: Target, schema: str) -> list[CrmStatement]:
    objects = ordered_objects(sanitised_tree(configuration, crmsh))
    for item in objects:
        gather_comments(item.node)
    printable, _ = find_printable(objects, PrintContext(crmsh), schema)
    references = {part.get("id-ref") or "": part.tag for part in configuration.walk()}
    context = PrintContext(crmsh, references=references)
    statements = []
    for item, is_printable in zip(objects, printable, strict=True):
        node, comments = item.node, ""
        if is_printable:
            text = LINE_CONTINUATION.join(item.write(node, context))
            comments = "".join(f"{comment.text}\n" for comment in node.comments or ())
        else:
            text = format_xml_statement(_with_its_section(node))
        tag = node.parent_tag if node.parent_tag in DEFAULTS else node.tag
        key = object_key(KINDS[tag].section or tag, tag, node.get("uname") or item.identity)
        set_id = item.identity if key.section in SETTINGS_SECTIONS else ""
        statements.append(CrmStatement(key, set_id, comments.encode(), f"{text}\n".encode()))
    return statements


def _with_its_section(node: TreeNode) -> TreeNode:
    """The XML of a set does not say whether it has the defaults of resources or of operations."""
    if node.parent_tag not in DEFAULTS:
        return node
    section = TreeNode(node.parent_tag, {})
    section.children = [node]
    return section


def crm_text(statements: list[CrmStatement]) -> bytes:
    return b"".join(statement.comments + statement.text for statement in statements)


def updated_crm_text(
    previous: Element, statements: list[CrmStatement], changed: Collection[ObjectKey]
) -> bytes:
    """Returns the text of `previous` in which the `changed` objects are as in `statements`."""
    olds, rest = _statements_of(previous)
    line_end = line_end_of(previous.source.data)
    matches = matched(olds, statements, (lambda item: item[:2], lambda item: item.key))
    pieces = []
    if olds:
        # The comment at the top is about the file, unless it suppresses a finding of the first statement.
        header = olds[0].comments
        if SUPPRESSION_PREFIX in header:
            header = _OWN_COMMENTS.sub(b"", header)
        pieces.append(header)
        olds[0] = olds[0]._replace(comments=olds[0].comments[len(header) :])
    for old_index, new_index in arranged(matches, len(olds), len(statements)):
        old = None if old_index is None else olds[old_index]
        new = None if new_index is None else statements[new_index]
        if old and old.key not in changed:
            pieces += [old.comments, old.text]
        elif old and new:
            pieces += [old.comments, new.text.replace(b"\n", line_end)]
        elif old:
            pieces.append(_OWN_COMMENTS.sub(b"", old.comments))
        elif new and new.key in changed:
            pieces.append((new.comments + new.text).replace(b"\n", line_end))
    return b"".join((*pieces, rest))


def _statements_of(configuration: Element) -> tuple[list[CrmStatement], bytes]:
    """Returns the statements of a file as they are written, and the text after the last one."""
    data = configuration.source.data
    parsed = list(parse(configuration.source).statements)
    starts = [statement.start for statement in parsed]
    identities: dict[int, tuple[ObjectKey | None, str]] = defaultdict(lambda: (None, ""))
    for section in configuration.children:
        if section.tag == "fencing-topology":
            elements = [section]
        elif section.tag == "resources":
            # A `monitor` statement adds an operation to a primitive.
            elements = [element for element in section.walk() if element.tag in KINDS]
        else:
            elements = section.children
        owner = None
        for element in elements:
            if element.tag != "op":
                owner = object_key(section.tag, element.tag, element.get("uname") or element.id)
            set_id = element.id if section.tag in SETTINGS_SECTIONS else ""
            identities.setdefault(bisect_right(starts, element.start) - 1, (owner, set_id))
    statements, position = [], 0
    for index, statement in enumerate(parsed):
        end = data.find(b"\n", statement.end - 1) + 1 or len(data)
        text = data[statement.start : end]
        text += b"" if text.endswith(b"\n") else line_end_of(data)
        statements.append(CrmStatement(*identities[index], data[position : statement.start], text))
        position = end
    return statements, data[position:]
