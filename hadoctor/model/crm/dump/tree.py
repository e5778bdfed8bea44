"""The configuration as the crm shell sees it after reading a CIB.

The shell removes attributes that have their default values, moves the members of a group or clone
after its attribute lists, and collects comments. In most places it looks only at direct children, so a
tree node keeps its elements in `children` and its comments separately."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.crm.dialect import node_types
from hadoctor.model.crm.object_kinds import MEMBERS
from hadoctor.syntax.element import Element
from hadoctor.target import Target

CONTAINERS = frozenset({"group", "clone", "master", "bundle", "ms"})

DEFAULT_ATTRIBUTES = {
    "resource_set": {"sequential": "true", "require-all": "true"},
    "rule": {"boolean-op": "and"},
    "expression": {"type": "string"},
}
"""Attributes that the shell removes if they have this value."""

INDENT = "  "
"""Pacemaker's indentation per level when it outputs the CIB."""


class TreeComment(NamedTuple):
    """A comment before the child at `child_index`. `tail` is the white space that follows it in
    Pacemaker's output, which the shell keeps."""

    text: str
    child_index: int
    tail: str


class TreeNode:
    """An element of the sanitised tree. `parent_tag` is the tag of the enclosing element, and `comments`
    holds the XML comments between its children."""

    __slots__ = ("attributes", "children", "comments", "parent_tag", "tag")

    def __init__(self, tag: str, attributes: dict[str, str], parent_tag: str = "") -> None:
        self.tag = tag
        self.attributes = attributes
        self.parent_tag = parent_tag
        self.children: list[TreeNode] = []
        self.comments: list[TreeComment] | None = None

    def get(self, name: str) -> str | None:
        return self.attributes.get(name)

    def all(self, tag: str) -> Iterator[TreeNode]:
        return (child for child in self.children if child.tag == tag)

    def has(self, tag: str) -> bool:
        return any(child.tag == tag for child in self.children)

    def walk(self) -> Iterator[TreeNode]:
        """Yields this node and its descendants in document order."""
        todo = [self]
        while todo:
            node = todo.pop()
            yield node
            todo.extend(reversed(node.children))


def sanitised_tree(configuration: Element, crmsh: Target) -> TreeNode:
    """Returns the tree that the shell works with. The elements of `configuration` are not changed."""
    defaults = {**DEFAULT_ATTRIBUTES, "node": {"type": node_types(crmsh)[0]}}
    is_old_shell = crmsh.before("5")
    root = TreeNode(configuration.tag, {})
    todo: list[tuple[Element, TreeNode, int]] = [(configuration, root, 1)]
    while todo:
        element, node, depth = todo.pop()
        tag = element.tag
        if element.comments:
            node.comments = _convert_comments(element, depth)
        for child in element.children:
            name = child.tag
            attributes = {key: value.text for key, value in child.attributes.items()}
            if name in defaults:
                for key, value in defaults[name].items():
                    if attributes.get(key) == value:
                        del attributes[key]
            if is_old_shell:
                for key, value in attributes.items():
                    if not value.isprintable():
                        attributes[key] = escape_like_pacemaker(value)
            child_node = TreeNode(name, attributes, tag)
            node.children.append(child_node)
            if child.children or child.comments:
                todo.append((child, child_node, depth + 1))
        if tag in CONTAINERS:
            _move_members_last(node)
    return root


def _convert_comments(element: Element, depth: int) -> list[TreeComment]:
    """Returns the comments of an element. `depth` is the nesting level of the element, where `<cib>` has
    0."""
    converted = []
    child_count = len(element.children)
    comments = element.comments
    for number, comment in enumerate(comments):
        is_last = comment.next_child_index >= child_count and number == len(comments) - 1
        tail = "\n" + INDENT * (depth if is_last else depth + 1)
        converted.append(
            TreeComment(comment.text, min(comment.next_child_index, child_count), tail)
        )
    return converted


def _move_members_last(node: TreeNode) -> None:
    """Moves the members of a container after its other children. Comments keep their position among the
    other children."""
    children = node.children
    if node.comments is not None:
        # Entry n is the number of children that are not members among the first n children.
        lists_before = [0]
        for child in children:
            lists_before.append(lists_before[-1] + (child.tag not in MEMBERS))
        node.comments = [
            comment._replace(child_index=lists_before[comment.child_index])
            for comment in node.comments
        ]
    lists = [child for child in children if child.tag not in MEMBERS]
    node.children = [*lists, *(child for child in children if child.tag in MEMBERS)]


_CONTROL_CHARACTER = re.compile(r"[\t\n\r\x7f]")
_ESCAPES = {"\t": "    ", "\n": "\\n", "\r": "\\r", "\x7f": "\\177"}


def escape_like_pacemaker(value: str) -> str:
    """Returns a value as clients read it after Pacemaker 2.1.5 has printed it.

    Up to the first non-ASCII character, Pacemaker escapes control characters, and no client undoes these
    escapes. Later control characters are printed raw, so the XML parser turns tabs and line breaks into
    spaces."""
    ascii_end = next((i for i, char in enumerate(value) if char > "\x7f"), len(value))
    head = _CONTROL_CHARACTER.sub(lambda match: _ESCAPES[match.group()], value[:ascii_end])
    return head + re.sub(r"\r\n|[\t\n\r]", " ", value[ascii_end:])


def from_element(element: Element) -> TreeNode:
    """Converts an element from the statement parser into a tree node, without sanitising it."""
    root = TreeNode(element.tag, {key: value.text for key, value in element.attributes.items()})
    todo = [(element, root)]
    while todo:
        source, node = todo.pop()
        if source.comments:
            node.comments = [
                TreeComment(comment.text, comment.next_child_index, "")
                for comment in source.comments
            ]
        for child in source.children:
            attributes = {key: value.text for key, value in child.attributes.items()}
            child_node = TreeNode(child.tag, attributes, source.tag)
            node.children.append(child_node)
            if child.children or child.comments:
                todo.append((child, child_node))
    return root


def gather_comments(node: TreeNode) -> None:
    """Rearranges the comments of an object as the shell does: comments after its first child move before
    the children, and every comment starts with `#`."""
    comments = node.comments
    if not comments:
        return
    node.comments = [
        comment._replace(text=_with_hash_sign(comment.text))
        for comment in _move_comments(node, comments)
    ]


def _move_comments(node: TreeNode, comments: list[TreeComment]) -> list[TreeComment]:
    """Returns the comments with their new positions.

    The shell remembers the position of the first child element, but treats position 0 as "none yet". So if
    an element comes first, the comments move before the second element."""
    if not node.children:
        return comments
    kept, moved = [], []
    leading = [comment for comment in comments if comment.child_index == 0]
    position = 0 if leading else 1
    for comment in comments:
        if comment.child_index <= position:
            kept.append(comment)
        else:
            moved.append(comment._replace(child_index=position))
    return kept + moved


def _with_hash_sign(text: str) -> str:
    text = text.strip()
    return text if text.startswith("#") else f"# {text}"
