"""Walks the syntax tree of a corosync.conf."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from hadoctor.model.options import Schema
from hadoctor.syntax.corosync_tree import Document, Junk, Node, Pair, Section, SyntaxProblemKind

PROCESS_SECTION_PREFIX = "resources.process."
"""The prefix of the sections that are named after a monitored process. Any name is valid after it."""


class TreePosition(NamedTuple):
    """A node of the syntax tree. `parent_section` is the section that contains it, `path` the path of that
    section (empty at the top level), and `index_in_parent` the index of the node in it."""

    node: Node
    path: str
    parent_section: Section
    index_in_parent: int

    @property
    def section_path(self) -> str:
        """Returns the path of the node itself, if it is a section."""
        name = self.node.name if isinstance(self.node, Section) else ""
        return f"{self.path}.{name}" if self.path else name

    @property
    def next_sibling(self) -> Node | None:
        """Returns the next node in the same section, if any."""
        siblings = self.parent_section.children
        return (
            siblings[self.index_in_parent + 1] if self.index_in_parent + 1 < len(siblings) else None
        )


def outline(document: Document) -> Iterator[TreePosition]:
    """Returns all nodes of the tree in the order of the file, each with its position."""
    return iter(_cached_walk(document.root))


@lru_cache(maxsize=1)
def _cached_walk(root: Section) -> tuple[TreePosition, ...]:
    """Returns the result of walking the tree. It is cached, because a dozen rules walk the same file one
    after the other."""
    return tuple(_walk(root))


def _walk(root: Section) -> Iterator[TreePosition]:
    stack = [("", root, 0)]
    while stack:
        path, parent, index = stack.pop()
        if index == len(parent.children):
            continue
        stack.append((path, parent, index + 1))
        position = TreePosition(parent.children[index], path, parent, index)
        yield position
        # Corosync's parser rejects paths of 255 characters (`cmap.PATH_MAX`), so deeper sections are
        # skipped.
        if isinstance(position.node, Section) and len(path) < 255:
            stack.append((position.section_path, position.node, 0))


def pairs(document: Document) -> Iterator[tuple[TreePosition, Pair]]:
    return iter(_cached_pairs(document.root))


@lru_cache(maxsize=1)
def _cached_pairs(root: Section) -> tuple[tuple[TreePosition, Pair], ...]:
    return tuple(
        (position, position.node)
        for position in _cached_walk(root)
        if isinstance(position.node, Pair)
    )


def junk_lines(document: Document) -> Iterator[tuple[TreePosition, Junk]]:
    for position in outline(document):
        if isinstance(position.node, Junk):
            yield position, position.node


def is_known_section(schema: Schema, path: str) -> bool:
    """Returns whether the release reads anything in a section with this path."""
    return path in schema.sections or path.startswith(PROCESS_SECTION_PREFIX)


def broken_head_lines(document: Document) -> frozenset[int]:
    """Returns the numbers of the lines that only look like the head of a section: they have text after the
    brace, or no name before it."""
    kinds = (SyntaxProblemKind.TEXT_AFTER_OPEN, SyntaxProblemKind.NO_SECTION_NAME)
    return frozenset(problem.at.line for problem in document.problems if problem.kind in kinds)
