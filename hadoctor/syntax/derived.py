"""A text that is put together from another one, and knows where each of its bytes came from.

The commands in a runbook, a template with values filled in, and the corosync.conf that `pcs cluster
setup` writes are such texts. Readers and rules treat them like any other source. The engine then moves
each finding to its place in the user's file.
"""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator
from functools import cached_property
from itertools import accumulate, compress
from typing import NamedTuple

from hadoctor.finding import Edit, Finding, guided
from hadoctor.source import Source, Span
from hadoctor.syntax.tree import Comment, Document, Section


class Piece(NamedTuple):
    """`text`, with one character per byte, replaces the bytes from `start` to `end` of the base."""

    text: str
    start: int
    end: int


def copy(source: Source, start: int, end: int) -> Piece:
    return Piece(source.data[start:end].decode("latin-1"), start, end)


def added(text: str, at: int) -> Piece:
    """Text that the base does not have."""
    return Piece(text, at, at)


class Derived(Source):
    """The pieces may be in any order, and may repeat parts of the base."""

    def __init__(self, base: Source, pieces: Iterable[Piece]) -> None:
        self.base = base
        self._pieces = [piece for piece in pieces if piece.text] or [added("", 0)]
        self._starts = [0, *accumulate(len(piece.text) for piece in self._pieces[:-1])]
        self._copied = [
            len(piece.text) == piece.end - piece.start
            and piece == copy(base, piece.start, piece.end)
            for piece in self._pieces
        ]
        super().__init__(base.name, "".join(piece.text for piece in self._pieces).encode("latin-1"))

    @property
    def file(self) -> Source:
        return self.base.file

    def renamed(self, name: str) -> Derived:
        return Derived(self.base.renamed(name), self._pieces)

    def in_base(self, start: int, end: int) -> Span:
        first = max(0, bisect_right(self._starts, start) - 1)
        last = max(first, bisect_left(self._starts, end) - 1)
        begins = self._moved(first, start, self._pieces[first].start)
        ends = self._moved(last, end, self._pieces[last].end)
        return Span(self.base, begins, ends if ends >= begins else self._pieces[first].end)

    def place_in_base(self, at: Span) -> Span | None:
        """For a place in this text, or in one that is derived from it; None for any other."""
        while isinstance(at.source, Derived):
            # The reader of crm commands works on a shallow copy, which has the same pieces.
            if at.source._pieces is self._pieces:
                return self.in_base(at.start, at.end)
            at = at.source.in_base(at.start, at.end)
        return None

    def _moved(self, number: int, offset: int, otherwise: int) -> int:
        piece = self._pieces[number]
        moved = piece.start + max(0, offset - self._starts[number])
        return min(moved, piece.end) if self._copied[number] else otherwise

    def edit_of_base(self, edit: Edit) -> Edit | None:
        """None unless the edit is within text that was copied."""
        _, start, end = edit.span
        # An insertion belongs to the word before it.
        first = max(0, bisect_right(self._starts, start if end > start else start - 1) - 1)
        last = max(first, bisect_left(self._starts, end) - 1)
        begins = self._moved(first, start, 0)
        span = Span(self.base, begins, begins + end - start)
        same = self.base.data[span.start : span.end] == self.data[start:end]
        return Edit(span, edit.text) if same and all(self._copied[first : last + 1]) else None

    @cached_property
    def _copies(self) -> tuple[list[int], list[int]]:
        copied = list(compress(self._pieces, self._copied))
        return sorted(one.start for one in copied), sorted(one.end for one in copied)

    def uses(self, at: Span) -> int:
        """How often this text has a word of the base. A loop or a function repeats its words."""
        starts, ends = self._copies
        byte = at.start if at.end > at.start else at.start - 1
        return bisect_right(starts, byte) - bisect_right(ends, byte)


def origin(span: Span) -> Span:
    """The same place in the user's file."""
    while isinstance(span.source, Derived):
        span = span.source.in_base(span.start, span.end)
    return span


def changes_words(edit: Edit) -> bool:
    """In a script or document, only plain words are changed or added: a new line would be run as a
    command, a command without its arguments does something else, and other characters need quoting."""
    return bool(edit.text and re.fullmatch(r"[\w .:=/-]+", edit.span.text + edit.text, re.ASCII))


def _edits_of_file(edits: Iterable[Edit]) -> tuple[Edit, ...]:
    """Empty if one is impossible. A word that is used several times must change in each place."""
    made: Counter[Edit] = Counter()
    needed: dict[Edit, int] = {}
    for edit in edits:
        uses = 1
        while isinstance(source := edit.span.source, Derived):
            moved = source.edit_of_base(edit) if changes_words(edit) else None
            if moved is None:
                return ()
            edit, uses = moved, uses * source.uses(moved.span)
        made[edit] += 1
        needed[edit] = uses
    return tuple(made) if all(made[edit] >= uses for edit, uses in needed.items()) else ()


def relocated(finding: Finding) -> Finding:
    """The finding at its places in the user's files. A fix that cannot be made there keeps its title."""
    fix = finding.fix
    if fix and fix.edits:
        edits = _edits_of_file(fix.edits)
        fix = fix._replace(edits=edits) if edits else guided(fix.title)
    return finding._replace(
        at=origin(finding.at),
        notes=tuple(note._replace(at=origin(note.at)) for note in finding.notes),
        fix=fix,
        mirror=finding.mirror and relocated(finding.mirror),
    )


def relocated_remark(remark: Remark) -> Remark:
    source = remark.at.source
    starts = source.line_starts
    first, last = (min(line, len(starts)) for line in (remark.first, remark.last))
    end = starts[last - 1] + len(source.line_bytes(last))
    lines = origin(Span(source, starts[first - 1], end))
    return Remark(remark.text, origin(remark.at), lines.line, lines.last.line)


# Comments for hadoctor, in any of the languages.

MARK = b"hadoctor:"


class Remark(NamedTuple):
    """A comment. `first` and `last` are the lines it applies to: those that follow it."""

    text: str
    at: Span
    first: int
    last: int


def of_document(document: Document) -> tuple[Remark, ...]:
    """The comments of a corosync.conf; each applies to the next line that is not a comment."""
    if MARK not in document.source.data:
        return ()
    found = []
    for comment in _comments(document.root):
        if MARK.decode() in comment.text:
            line = _next_line(comment)
            found.append(Remark(comment.text, comment.span, line, line))
    return tuple(found)


def _comments(root: Section) -> Iterator[Comment]:
    todo = list(reversed(root.children))
    while todo:
        node = todo.pop()
        if isinstance(node, Comment):
            yield node
        elif isinstance(node, Section):
            todo.extend(reversed(node.children))


def _next_line(comment: Comment) -> int:
    """The next line that is neither a comment nor blank."""
    source = comment.source
    line = source.line_number(comment.start) + 1
    while line <= len(source.line_starts):
        text = source.line_bytes(line).strip()
        if text and not text.startswith(b"#"):
            break
        line += 1
    return line
