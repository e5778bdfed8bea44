"""Walks the syntax tree of a corosync.conf."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Note, Occurrence, Severity
from hadoctor.model.options import Schema
from hadoctor.source import Span
from hadoctor.syntax.tree import Document, Junk, Node, Pair, Section, SyntaxProblemKind
from hadoctor.thing import Thing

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
    for position in outline(document):
        if isinstance(position.node, Pair):
            yield position, position.node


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


NOTES_MAX = 8
"""The maximum number of notes for the further places of one fault."""


def repetition_notes(spans: Sequence[Span], text: str) -> tuple[Note, ...]:
    """Returns notes for the further places of a repeated fault. The first span is left out, as it is the
    place of the finding."""
    omitted = len(spans) - 1 - NOTES_MAX
    notes = [Occurrence(span, text) for span in spans[1 : NOTES_MAX + 1]]
    if omitted > 0:
        notes[-1] = Occurrence(notes[-1].at, f"{text}, and {omitted} more")
    return tuple(notes)


class LineFault(NamedTuple):
    """A fault on one line. `edit` fixes it, and `title` describes the edit. Faults of the same `kind`
    become one finding, with the message of the first fault. The fields after `title` are passed on to the
    `Fix` and the `Finding`."""

    kind: str
    message: str
    at: Span
    edit: Edit | tuple[Edit, ...] | None = None
    title: str = ""
    applicability: Applicability = Applicability.SAFE
    blocks: Blocks | None = None
    """The stage at which corosync fails because of the fault; None if it does not fail."""
    severity: Severity | None = None
    why: str = ""
    about: tuple[Thing, ...] = ()
    """The nodes, links or other things that the fault concerns."""

    @property
    def edits(self) -> tuple[Edit, ...]:
        if isinstance(self.edit, Edit):
            return (self.edit,)
        return self.edit or ()


def merge_faults(faults: Iterable[LineFault]) -> Iterator[Finding]:
    """Yields one finding for each kind of fault, with a note for each further line."""
    by_kind: dict[str, list[LineFault]] = {}
    for fault in faults:
        by_kind.setdefault(fault.kind, []).append(fault)
    for group in by_kind.values():
        first_fault = group[0]
        edits = tuple(edit for fault in group for edit in fault.edits)
        title = next((fault.title for fault in group if fault.edits), "")
        # If the edits are not all of the same applicability, the combined fix counts as unsafe.
        other_applicabilities = [
            fault.applicability
            for fault in group
            if fault.edits and fault.applicability is not first_fault.applicability
        ]
        yield Finding(
            first_fault.message,
            at=first_fault.at,
            notes=repetition_notes([fault.at for fault in group], "here too"),
            why=first_fault.why,
            blocks=next((fault.blocks for fault in group if fault.blocks), None),
            severity=first_fault.severity,
            about=first_fault.about,
            fix=Fix(
                title,
                edits,
                Applicability.UNSAFE if other_applicabilities else first_fault.applicability,
            )
            if edits
            else None,
        )
