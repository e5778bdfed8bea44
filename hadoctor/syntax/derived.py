"""Texts that are put together from another text and know where each byte came from.

The commands in a runbook, a template with values filled in, and the corosync.conf that `pcs cluster
setup` writes are derived texts. Readers and rules treat them like any other source. The engine then
moves each finding to its place in the user's file."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from itertools import accumulate, compress
from typing import NamedTuple

from hadoctor.finding import Edit, Finding, guided
from hadoctor.source import Source, Span, VariablesFile


class Piece(NamedTuple):
    """A piece of a derived text. `text` is decoded as Latin-1, so it has one character per byte. It
    corresponds to the bytes from `start` to `end` of the base text."""

    text: str
    start: int
    end: int


class FilledPiece(Piece):
    """A piece of a variable's value. It corresponds to the whole tag that names the variable."""

    value: Span
    """Where its text is written, usually in another file."""

    @staticmethod
    def of(text: str, tag: Span | Piece, value: Span) -> FilledPiece:
        piece = FilledPiece(text, tag.start, tag.end)
        piece.value = value
        return piece


def _cut(piece: Piece, first: int, last: int) -> Piece:
    """Returns the part of a piece between two offsets in its text."""
    _, start, end = piece.value if isinstance(piece, FilledPiece) else piece
    # Only a piece that is as long as its place in the file can be cut at the same offsets there.
    if len(piece.text) == end - start:
        start, end = start + first, start + last
    if isinstance(piece, FilledPiece):
        return FilledPiece.of(piece.text[first:last], piece, piece.value.source.span(start, end))
    return Piece(piece.text[first:last], start, end)


def moved_piece(piece: Piece, text: str, distance: int) -> Piece:
    """Returns a piece with another text, for a base in which its place is `distance` bytes later."""
    moved = Piece(text, piece.start + distance, piece.end + distance)
    return FilledPiece.of(text, moved, piece.value) if isinstance(piece, FilledPiece) else moved


def copied_piece(source: Source, start: int, end: int) -> Piece:
    """Returns a piece that is copied unchanged from the source."""
    return Piece(source.data[start:end].decode("latin-1"), start, end)


def added_piece(text: str, at: int) -> Piece:
    """Returns a piece that the base text does not have, placed at the offset `at`."""
    return Piece(text, at, at)


Change = tuple[int, int, str | list[Piece]]
"""A range of a text, and what replaces it."""


def joined_text(pieces: Iterable[Piece]) -> str:
    return "".join(piece.text for piece in pieces)


def piece_cutter(pieces: list[Piece]) -> Callable[[int, int], Iterator[Piece]]:
    """Returns a function that yields the pieces of a range of the text."""
    starts = list(accumulate((len(piece.text) for piece in pieces), initial=0))

    def between(start: int, end: int) -> Iterator[Piece]:
        for number in range(bisect_right(starts, start) - 1, bisect_left(starts, end)):
            piece, offset = pieces[number], starts[number]
            yield _cut(piece, max(0, start - offset), min(len(piece.text), end - offset))

    return between


def replace_ranges(pieces: list[Piece], changes: Iterable[Change]) -> list[Piece]:
    """Returns the pieces with the changes applied. The changes must be in order, and must not overlap."""
    if not pieces:
        return []
    between = piece_cutter(pieces)
    edited: list[Piece] = []
    position = 0
    for start, end, new in changes:
        edited += between(position, start)
        at = edited[-1].end if edited else pieces[0].start
        edited += [added_piece(new, at)] if isinstance(new, str) else new
        position = end
    return [*edited, *between(position, sum(len(piece.text) for piece in pieces))]


class DerivedSource(Source):
    """A source that consists of pieces of a `base` source. The pieces may be in any order, and may repeat
    parts of the base."""

    def __init__(self, base: Source, pieces: Iterable[Piece]) -> None:
        self.base = base
        self._pieces = [piece for piece in pieces if piece.text] or [added_piece("", 0)]
        self._starts = [0, *accumulate(len(piece.text) for piece in self._pieces[:-1])]
        """The offset of each piece in this text."""
        self._copied = [
            len(piece.text) == piece.end - piece.start
            and piece == copied_piece(base, piece.start, piece.end)
            for piece in self._pieces
        ]
        """For each piece, whether it is an unchanged copy of its bytes in the base."""
        super().__init__(base.name, "".join(piece.text for piece in self._pieces).encode("latin-1"))

    @property
    def file(self) -> Source:
        return self.base.file

    def renamed(self, name: str) -> DerivedSource:
        return DerivedSource(self.base.renamed(name), self._pieces)

    def in_base(self, start: int, end: int) -> Span:
        """Returns the span of the base that corresponds to these offsets."""
        first = max(0, bisect_right(self._starts, start) - 1)
        last = max(first, bisect_left(self._starts, end) - 1)
        base_start = self._base_offset(first, start, self._pieces[first].start)
        base_end = self._base_offset(last, end, self._pieces[last].end)
        return Span(
            self.base, base_start, base_end if base_end >= base_start else self._pieces[first].end
        )

    def copies_in_base(self, start: int, end: int) -> Iterator[Span]:
        """Yields the spans of the base for these offsets, piece by piece. A piece that is not a copy counts
        only if it stands for one word, such as a variable."""
        first = max(0, bisect_right(self._starts, start) - 1)
        for number in range(first, bisect_left(self._starts, end)):
            _, piece_start, piece_end = self._pieces[number]
            if (
                self._copied[number]
                or isinstance(self._pieces[number], FilledPiece)
                or len(self.base.data[piece_start:piece_end].split(None, 1)) == 1
            ):
                yield self.base.span(
                    self._base_offset(number, start, piece_start),
                    self._base_offset(number, end, piece_end),
                )

    @cached_property
    def has_values(self) -> bool:
        """Returns whether the values of variables are filled into this text or its base."""
        if isinstance(self.base, DerivedSource) and self.base.has_values:
            return True
        return any(isinstance(piece, FilledPiece) for piece in self._pieces)

    def origins(self, start: int, end: int) -> Iterator[Span]:
        """Yields the spans of the base for these offsets, or those of the values that are filled in."""
        first = max(0, bisect_right(self._starts, start) - 1)
        for number in range(first, bisect_left(self._starts, end)):
            piece, offset = self._pieces[number], self._starts[number]
            piece = _cut(piece, max(0, start - offset), min(len(piece.text), end - offset))
            if isinstance(piece, FilledPiece):
                yield piece.value
            elif piece.end > piece.start:
                yield self.base.span(piece.start, piece.end)

    def place_in_base(self, at: Span) -> Span | None:
        """Returns the span of the base for a place in this text or in a text derived from it; None for any
        other place."""
        while isinstance(at.source, DerivedSource):
            # The pieces are compared, not the sources: `model/crm/session.py` parses a shallow copy of a
            # source, which is another object with the same pieces.
            if at.source._pieces is self._pieces:
                return self.in_base(at.start, at.end)
            at = at.source.in_base(at.start, at.end)
        return None

    def _base_offset(self, number: int, offset: int, fallback: int) -> int:
        """Returns the offset in the base for an offset in the piece `number`; `fallback` if that piece is
        not a copy."""
        piece = self._pieces[number]
        base_offset = piece.start + max(0, offset - self._starts[number])
        return min(base_offset, piece.end) if self._copied[number] else fallback

    def edit_of_base(self, edit: Edit) -> Edit | None:
        """Returns the same edit for the base; None unless the edit is within copied text."""
        _, start, end = edit.span
        # An insertion has an empty span. It counts as part of the piece that has the byte before it.
        first = max(0, bisect_right(self._starts, start if end > start else start - 1) - 1)
        last = max(first, bisect_left(self._starts, end) - 1)
        base_start = self._base_offset(first, start, 0)
        span = Span(self.base, base_start, base_start + end - start)
        is_same_text = self.base.data[span.start : span.end] == self.data[start:end]
        return (
            Edit(span, edit.text) if is_same_text and all(self._copied[first : last + 1]) else None
        )

    @cached_property
    def _copies(self) -> tuple[list[int], list[int]]:
        """Returns the sorted starts and the sorted ends of the copied pieces."""
        copied = list(compress(self._pieces, self._copied))
        return sorted(piece.start for piece in copied), sorted(piece.end for piece in copied)

    def uses(self, at: Span) -> int:
        """Returns how often a word of the base occurs in this text. A shell loop or function repeats its
        words."""
        starts, ends = self._copies
        byte = at.start if at.end > at.start else at.start - 1
        # The pieces that contain the byte are those that have started, minus those that have ended.
        return bisect_right(starts, byte) - bisect_right(ends, byte)


class JoinedSource(DerivedSource):
    """A file followed by others that it needs in order to be understood. Only the first can be edited."""

    def __init__(self, first: Source, others: Iterable[Source]) -> None:
        self._others = list(others)
        end = len(first.data)
        added = (added_piece(f"\n{other.text}", end) for other in self._others)
        super().__init__(first, [copied_piece(first, 0, end), *added])
        sizes = (len(other.data) + 1 for other in self._others)
        self.offsets = dict(zip(self._others, accumulate(sizes, initial=end + 1), strict=False))
        """Where each of the other files begins in this text."""

    def in_base(self, start: int, end: int) -> Span:
        for other, offset in reversed(self.offsets.items()):
            if start >= offset:
                return other.span(start - offset, min(end - offset, len(other.data)))
        return super().in_base(start, end)


def original_span(span: Span) -> Span:
    """Returns the corresponding place in the user's file."""
    while isinstance(span.source, DerivedSource):
        span = span.source.in_base(span.start, span.end)
    return span


def copied_spans(span: Span) -> Iterator[Span]:
    """Yields the places in the user's file that a span was made of, without what is between them."""
    if isinstance(span.source, DerivedSource):
        for in_base in span.source.copies_in_base(span.start, span.end):
            yield from copied_spans(in_base)
    else:
        yield span


def _origins(span: Span) -> Iterator[Span]:
    if isinstance(span.source, DerivedSource) and span.source.has_values:
        for origin in span.source.origins(span.start, span.end):
            yield from _origins(origin)
    else:
        yield span


def value_spans(span: Span) -> Iterator[Span]:
    """Yields the places in the values of variables that a span was made of."""
    return (at for at in _origins(span) if isinstance(at.source, VariablesFile))


def value_span(span: Span) -> Span | None:
    """Returns the place in a variable's value at which a span begins, or that fills its `name=`."""
    if not (isinstance(span.source, DerivedSource) and span.source.has_values):
        return None
    name = re.compile(r"[\w-]+(?:=|: )[\"']?(?=\S*\Z)").match(
        span.source.text, span.start, span.end
    )
    for start in (span.start, name.end()) if name else (span.start,):
        first, *others = [*_origins(span.source.span(start, max(span.end, start + 1)))] or [span]
        if isinstance(first.source, VariablesFile):
            for following in others:
                if following.source is not first.source or following.start != first.end:
                    break
                first = first._replace(end=following.end)
            return first
    return None


def changes_only_words(edit: Edit) -> bool:
    """Returns whether an edit only changes or adds plain words.

    Other edits are not safe in a script or document: a new line would be run as a command, a command
    without its arguments does something else, and other characters need quoting."""
    return bool(edit.text and re.fullmatch(r"[\w .:=/-]+", edit.span.text + edit.text, re.ASCII))


def _relocate_edits(edits: Iterable[Edit]) -> tuple[Edit, ...]:
    """Returns the edits moved to the user's file; none if any of them is impossible there. A word that is
    used several times must change in each use."""
    # For each edit of the user's file: how many uses of its word the fix changes, and how many there are.
    counts: Counter[Edit] = Counter()
    needed: dict[Edit, int] = {}
    for edit in edits:
        uses = 1
        while isinstance(source := edit.span.source, DerivedSource):
            moved = source.edit_of_base(edit) if changes_only_words(edit) else None
            if moved is None:
                return ()
            edit, uses = moved, uses * source.uses(moved.span)
        counts[edit] += 1
        needed[edit] = uses
    return tuple(counts) if all(counts[edit] >= uses for edit, uses in needed.items()) else ()


def relocate_finding(finding: Finding) -> Finding:
    """Returns the finding with its places in the user's files. A fix that cannot be made there keeps only
    its title."""
    fix = finding.fix
    if fix and fix.edits:
        edits = _relocate_edits(fix.edits)
        fix = fix._replace(edits=edits) if edits else guided(fix.title)
    notes = tuple(note._replace(at=original_span(note.at)) for note in finding.notes)
    at = original_span(finding.at)
    # Two rounds of a loop have the same place, so only their first values tell them apart.
    compares_rounds = any(
        moved.at == at and note.at != finding.at
        for note, moved in zip(finding.notes, notes, strict=True)
    )

    def value_of(span: Span) -> Span | None:
        return value_span(span) or (next(value_spans(span), None) if compares_rounds else None)

    values = zip(notes, (value_of(note.at) for note in finding.notes), strict=True)
    return finding._replace(
        at=at,
        notes=notes,
        value_at=finding.value_at or value_of(finding.at),
        noted_values=finding.noted_values
        or tuple((note, value) for note, value in values if value),
        fix=fix,
        mirror=finding.mirror and relocate_finding(finding.mirror),
    )
