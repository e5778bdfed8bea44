"""The configuration after the shell has read a CIB, including what it drops and moves.

The shell removes attributes with their default values, moves the members of a group or clone after
its attribute lists, and collects comments. In most places it looks only at direct children, so a
node keeps its elements in `children` and its comments separately.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.crm.dialect import node_types
from hadoctor.model.crm.kinds import MEMBERS
from hadoctor.syntax.element import Element
from hadoctor.target import Target

CONTAINERS = frozenset({"group", "clone", "master", "bundle", "ms"})

DEFAULTS = {
    "resource_set": {"sequential": "true", "require-all": "true"},
    "rule": {"boolean-op": "and"},
    "expression": {"type": "string"},
}
"""Attributes that the shell removes if they have this value."""

INDENT = "  "
"""Pacemaker's indentation per level when it outputs the CIB."""


class Remark(NamedTuple):
    """A comment before the child with index `place`. `tail` is the white space that follows it in
    Pacemaker's output, which the shell keeps."""

    text: str
    place: int
    tail: str


class Node:
    """An element of the sanitised tree. `parent` is the tag of the enclosing element."""

    __slots__ = ("attributes", "children", "parent", "remarks", "tag")

    def __init__(self, tag: str, attributes: dict[str, str], parent: str = "") -> None:
        self.tag = tag
        self.attributes = attributes
        self.parent = parent
        self.children: list[Node] = []
        self.remarks: list[Remark] | None = None

    def get(self, name: str) -> str | None:
        return self.attributes.get(name)

    def all(self, tag: str) -> Iterator[Node]:
        return (child for child in self.children if child.tag == tag)

    def has(self, tag: str) -> bool:
        return any(child.tag == tag for child in self.children)

    def walk(self) -> Iterator[Node]:
        """The node and its descendants, in text order."""
        todo = [self]
        while todo:
            node = todo.pop()
            yield node
            todo.extend(reversed(node.children))


def sanitised(configuration: Element, crmsh: Target) -> Node:
    """The tree that the shell works with. The elements themselves are not changed."""
    defaults = {**DEFAULTS, "node": {"type": node_types(crmsh)[0]}}
    old = crmsh.before("5")
    root = Node(configuration.tag, {})
    todo: list[tuple[Element, Node, int]] = [(configuration, root, 1)]
    while todo:
        element, node, depth = todo.pop()
        tag = element.tag
        if element.comments:
            node.remarks = _remarks(element, depth)
        for child in element.children:
            name = child.tag
            attributes = {key: value.text for key, value in child.attributes.items()}
            if name in defaults:
                for key, value in defaults[name].items():
                    if attributes.get(key) == value:
                        del attributes[key]
            if old:
                for key, value in attributes.items():
                    if not value.isprintable():
                        attributes[key] = handed_out(value)
            made = Node(name, attributes, tag)
            node.children.append(made)
            if child.children or child.comments:
                todo.append((child, made, depth + 1))
        if tag in CONTAINERS:
            _members_last(node)
    return root


def _remarks(element: Element, depth: int) -> list[Remark]:
    """`depth` is that of the element itself: the CIB has 0."""
    remarks = []
    last = len(element.children)
    comments = element.comments
    for number, comment in enumerate(comments):
        closing = comment.before >= last and number == len(comments) - 1
        tail = "\n" + INDENT * (depth if closing else depth + 1)
        remarks.append(Remark(comment.text, min(comment.before, last), tail))
    return remarks


def _members_last(node: Node) -> None:
    """Moves the members of a container after its other children; comments keep their place among
    those."""
    children = node.children
    if node.remarks is not None:
        lists_before = [0]
        for child in children:
            lists_before.append(lists_before[-1] + (child.tag not in MEMBERS))
        node.remarks = [r._replace(place=lists_before[r.place]) for r in node.remarks]
    lists = [child for child in children if child.tag not in MEMBERS]
    node.children = [*lists, *(child for child in children if child.tag in MEMBERS)]


_SPECIAL = re.compile(r"[\t\n\r\x7f]")
_ESCAPES = {"\t": "    ", "\n": "\\n", "\r": "\\r", "\x7f": "\\177"}


def handed_out(value: str) -> str:
    """A value as Pacemaker 2.1.5 prints it and clients read it. Up to the first character that is
    not ASCII, control characters are escaped, and nothing reverses that. From there on they are
    raw, so white space becomes blanks."""
    border = next((i for i, char in enumerate(value) if char > "\x7f"), len(value))
    head = _SPECIAL.sub(lambda match: _ESCAPES[match.group()], value[:border])
    return head + re.sub(r"\r\n|[\t\n\r]", " ", value[border:])


def from_element(element: Element) -> Node:
    """What the shell's parser made of a statement, unchanged."""
    root = Node(element.tag, {key: value.text for key, value in element.attributes.items()})
    todo = [(element, root)]
    while todo:
        source, node = todo.pop()
        if source.comments:
            node.remarks = [Remark(c.text, c.before, "") for c in source.comments]
        for child in source.children:
            attributes = {key: value.text for key, value in child.attributes.items()}
            made = Node(child.tag, attributes, source.tag)
            node.children.append(made)
            if child.children or child.comments:
                todo.append((child, made))
    return root


def gather_comments(node: Node) -> None:
    """What the shell does with the comments of an object: those after its first element move before
    the elements, and all begin with `#`."""
    remarks = node.remarks
    if not remarks:
        return
    node.remarks = [r._replace(text=_marked(r.text)) for r in _moved(node, remarks)]


def _moved(node: Node, remarks: list[Remark]) -> list[Remark]:
    """The shell remembers the position of the first element, but treats position 0 as "none yet".
    So if an element comes first, comments move before the second element."""
    if not node.children:
        return remarks
    stay, move = [], []
    lead = [r for r in remarks if r.place == 0]
    border = 0 if lead else 1
    for remark in remarks:
        if remark.place <= border:
            stay.append(remark)
        else:
            move.append(remark._replace(place=border))
    return stay + move


def _marked(text: str) -> str:
    text = text.strip()
    return text if text.startswith("#") else f"# {text}"
