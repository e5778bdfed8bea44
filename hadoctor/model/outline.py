"""All nodes of the tree in the order of the file, each with the path of its section."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Note, Severity
from hadoctor.model.schema import Schema
from hadoctor.source import Span
from hadoctor.syntax.tree import Document, Junk, Kind, Node, Pair, Section
from hadoctor.thing import Thing

RESOURCE = "resources.process."
"""In this section every name is the name of a process."""


class Place(NamedTuple):
    """A node, the path of its section (empty at the top level), and its position in it."""

    node: Node
    path: str
    around: Section
    place: int

    @property
    def own_path(self) -> str:
        """The path of the node itself, if it is a section."""
        name = self.node.name if isinstance(self.node, Section) else ""
        return f"{self.path}.{name}" if self.path else name

    @property
    def after(self) -> Node | None:
        inside = self.around.children
        return inside[self.place + 1] if self.place + 1 < len(inside) else None


def outline(document: Document) -> Iterator[Place]:
    return iter(_kept(document.root))


@lru_cache(maxsize=1)
def _kept(root: Section) -> tuple[Place, ...]:
    """A dozen rules go through the same file, one after the other."""
    return tuple(_places(root))


def _places(root: Section) -> Iterator[Place]:
    stack = [("", root, 0)]
    while stack:
        path, around, index = stack.pop()
        if index == len(around.children):
            continue
        stack.append((path, around, index + 1))
        place = Place(around.children[index], path, around, index)
        yield place
        # No key inside fits such a long path; the parser stops there, too.
        if isinstance(place.node, Section) and len(path) < 255:
            stack.append((place.own_path, place.node, 0))


def pairs(document: Document) -> Iterator[tuple[Place, Pair]]:
    for place in outline(document):
        if isinstance(place.node, Pair):
            yield place, place.node


def junk(document: Document) -> Iterator[tuple[Place, Junk]]:
    for place in outline(document):
        if isinstance(place.node, Junk):
            yield place, place.node


def is_section(schema: Schema, path: str) -> bool:
    """Returns whether the release reads anything in a section with this path."""
    return path in schema.sections or path.startswith(RESOURCE)


def broken_heads(document: Document) -> frozenset[int]:
    """The lines that only look like the head of a section: with text after the brace, or without a name
    before it."""
    kinds = (Kind.TEXT_AFTER_OPEN, Kind.NO_SECTION_NAME)
    return frozenset(problem.at.line for problem in document.problems if problem.kind in kinds)


NOTES_MAX = 8


def also(spans: Sequence[Span], text: str) -> tuple[Note, ...]:
    """Notes for the further places of a repeated defect. The finding has the first one."""
    rest = len(spans) - 1 - NOTES_MAX
    notes = [Note(span, text) for span in spans[1 : NOTES_MAX + 1]]
    if rest > 0:
        notes[-1] = Note(notes[-1].at, f"{text}, and {rest} more")
    return tuple(notes)


# Merges the same fault on many lines into one finding, with a note for each further line.


class LineFault(NamedTuple):
    """A fault of one line. `edit` fixes it; `title` describes the edit. Faults of the same `kind` make one
    finding, with the message of the first one."""

    kind: str
    message: str
    at: Span
    edit: Edit | tuple[Edit, ...] | None = None
    title: str = ""
    applicability: Applicability = Applicability.SAFE
    blocks: Blocks | None = None
    severity: Severity | None = None
    why: str = ""
    about: tuple[Thing, ...] = ()

    @property
    def edits(self) -> tuple[Edit, ...]:
        if isinstance(self.edit, Edit):
            return (self.edit,)
        return self.edit or ()


def findings(faults: Iterable[LineFault]) -> Iterator[Finding]:
    kinds: dict[str, list[LineFault]] = {}
    for fault in faults:
        kinds.setdefault(fault.kind, []).append(fault)
    for same in kinds.values():
        first = same[0]
        edits = tuple(edit for fault in same for edit in fault.edits)
        title = next((c.title for c in same if c.edits), "")
        unsafe = [
            c.applicability for c in same if c.edits and c.applicability is not first.applicability
        ]
        yield Finding(
            first.message,
            at=first.at,
            notes=also([c.at for c in same], "here too"),
            why=first.why,
            blocks=next((c.blocks for c in same if c.blocks), None),
            severity=first.severity,
            about=first.about,
            fix=Fix(title, edits, Applicability.UNSAFE if unsafe else first.applicability)
            if edits
            else None,
        )
