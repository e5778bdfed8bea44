"""Draws code frames: the source lines of a finding, with marks below them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.quotations import quote_line
from hadoctor.report.text import HANG, Piece, printable, width
from hadoctor.source import Source, Span, decode_for_display
from hadoctor.util.secrets import mask_named_secrets

TAB = "    "
DEFAULT_LINE_WIDTH = 160
"""The default width of a source line. Longer lines are shown in part, around the mark."""
ELLIPSIS = "…"
MIN_LINE_WIDTH = 20


class FrameMark(NamedTuple):
    """A span to underline in a code frame, with its note. `main` is true for the finding's own location."""

    at: Span
    text: str
    main: bool


def gutter(marks: Sequence[FrameMark]) -> int:
    """Returns the width of the line numbers."""
    return max((len(str(mark.at.line)) for mark in marks), default=1)


def frame(marks: Sequence[FrameMark], columns: int = 0, fixed: str = "") -> Iterator[list[Piece]]:
    """Yields the lines of a code frame, with a part for each file and the main file first.

    `columns` is the maximum width, or 0 for the default. `fixed` is the line that the fix would write,
    which is shown below the main part."""
    sources: list[Source] = []
    for mark in sorted(marks, key=lambda mark: not mark.main):
        if mark.at.source not in sources:
            sources.append(mark.at.source)
    gutter_width = gutter(marks)
    room = (
        max(MIN_LINE_WIDTH, columns - gutter_width - len(" │ ")) if columns else DEFAULT_LINE_WIDTH
    )
    for number, source in enumerate(sources):
        file_marks = [mark for mark in marks if mark.at.source is source]
        if number or not any(mark.main for mark in file_marks):
            yield [("gutter", " " * gutter_width + " ┆ "), HANG, ("path", printable(source.name))]
        yield from _file_lines(file_marks, gutter_width, room)
        if fixed and not number and width(fixed) <= room:
            yield [("gutter", " " * gutter_width + " + "), ("fixed", fixed)]


def line_text(data: bytes) -> str:
    """Returns a line of a file for display: without secrets, and safe to print."""
    return _to_printable(mask_named_secrets(data))


def _file_lines(marks: list[FrameMark], gutter_width: int, room: int) -> Iterator[list[Piece]]:
    lines: dict[int, list[FrameMark]] = {}
    for mark in sorted(marks, key=lambda mark: (mark.at.start, not mark.main)):
        lines.setdefault(mark.at.line, []).append(mark)
    previous_line = 0
    for line, line_marks in lines.items():
        if previous_line and line > previous_line + 1:
            yield [("gutter", " " * gutter_width + " …")]
        previous_line = line
        yield from _marked_line(line, line_marks, gutter_width, room)


def _marked_line(
    line: int, marks: list[FrameMark], gutter_width: int, room: int
) -> Iterator[list[Piece]]:
    """Yields a source line, and below it the rows that underline its marks."""
    source = marks[0].at.source
    start = source.line_starts[line - 1]
    quotation = quote_line(source, line, (mark.at for mark in marks))
    data, length = quotation.text, len(quotation.data)
    places = [
        quotation.place(mark.at.start - start, min(mark.at.end - start, length)) for mark in marks
    ]
    begin, end = _visible_range(data, min(places)[0], max(end for _, end in places), room)
    cut_before, data, cut_after = data[:begin], data[begin:end], data[end:]
    text = (ELLIPSIS if cut_before else "") + _to_printable(data) + (ELLIPSIS if cut_after else "")
    yield [("gutter", f"{line:>{gutter_width}} │ "), ("source", text)]
    shift = len(ELLIPSIS) if cut_before else 0
    row: list[Piece] = []
    used = 0
    for number, (mark, place) in enumerate(zip(marks, places, strict=True)):
        if _is_redundant(mark, marks[:number], marks):
            continue
        first = max(0, place[0] - begin)
        last = max(first, min(place[1] - begin, len(data)))
        left = shift + width(_to_printable(data[:first]))
        # A mark needs a new row if it would touch the previous one, or if that one has a note after it.
        if row and (left <= used or HANG in row):
            yield row
            row = []
        if not row:
            row, used = [("gutter", " " * gutter_width + " │ ")], 0
        style, sign = ("mark", "^") if mark.main else ("note", "-")
        length = max(1, width(_to_printable(data[first:last])))
        row.append((style, " " * (left - used) + sign * length))
        used = left + length
        if mark.text:
            row += [("plain", " "), HANG, (style, printable(mark.text))]
    yield row


def _is_redundant(mark: FrameMark, before: Sequence[FrameMark], marks: Sequence[FrameMark]) -> bool:
    """Returns whether the other marks of the line show all that this one does."""
    if any(other.at == mark.at and mark.text in ("", other.text) for other in before):
        return True
    return not mark.text and any(other.main and _is_inside(mark.at, other.at) for other in marks)


def _is_inside(inner: Span, outer: Span) -> bool:
    """Returns whether `inner` is a proper part of `outer`."""
    return inner != outer and outer.start <= inner.start and inner.end <= outer.end


def _visible_range(data: bytes, first: int, last: int, room: int) -> tuple[int, int]:
    """Returns the byte range of a line to show: all of it if it fits, otherwise the part around the marks,
    which are between `first` and `last`."""
    if width(_to_printable(data)) <= room:
        return 0, len(data)
    # If the marks end beyond the width, the part begins a third of the width before the first one.
    begin = max(0, first - room // 3) if last > room - len(ELLIPSIS) else 0
    room -= len(ELLIPSIS) * (2 if begin else 1)
    end = begin + room
    while width(_to_printable(data[begin:end])) > room:
        end -= 1
    return begin, end


def _to_printable(data: bytes) -> str:
    return printable(decode_for_display(data).replace("\t", TAB))
