"""A finding in full: its place, the lines, why it matters, and the fix."""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.edit import apply
from hadoctor.finding import Applicability, Severity
from hadoctor.model.redaction import Nearby
from hadoctor.phrase import listed
from hadoctor.report.text import (
    HANG,
    Mark,
    Piece,
    frame,
    gutter,
    line_text,
    plural,
    printable,
    shortened,
)
from hadoctor.source import Evidence

if TYPE_CHECKING:
    from hadoctor.finding import Finding, Fix, Reported
    from hadoctor.report.fold import Shown
    from hadoctor.source import Span

MANY = 2
"""So many repetitions of a note are too many to draw."""
SIMPLE = 4
"""A title with more words says more than a corrected line can show."""
MOST_FILES = 3
MOST_LINES = 30
NEAR = 65536
"""Edits that span more bytes do not give one line that could be shown."""
OPTIONS = {Applicability.SAFE: "--fix", Applicability.UNSAFE: "--unsafe-fixes"}
"""The option that applies each kind of fix. Guided fixes have none."""


def on_a_line(
    findings: Sequence[Shown], columns: int = 0, fixable: Container[str] = ()
) -> Iterator[list[Piece]]:
    """The findings of one line, which is drawn once, below the first of them. `fixable`: the files that
    `check --fix` can change."""
    marks = [mark for one in findings for mark in marks_of(one.reported) if has_lines(mark.at)]
    margin = " " * gutter(marks)
    for number, one in enumerate(findings):
        found = one.reported.finding
        fixed = corrected(found.fix) if found.fix and len(findings) == 1 else ""
        yield _head(one.reported, fixable)
        if number == 0 and marks:
            yield from frame(marks, columns, fixed)
        title = "" if found.fix is None or _says_all(fixed, found.fix.title) else found.fix.title
        for word, text in (
            *(("seen", text) for text in all_seen(one.reported)),
            ("why", found.why),
            ("fix", title),
            ("also", also(one.covered)),
            ("also in", places(one.repeats)),
        ):
            if text:
                said = ("plain", printable(text))
                yield [("gutter", f"{margin} = "), ("plain", f"{word}: "), HANG, said]


def finding(reported: Reported, columns: int = 0) -> Iterator[list[Piece]]:
    from hadoctor.report.fold import Shown

    return on_a_line([Shown(reported)], columns)


def also(covered: Iterable[Reported]) -> str:
    """The codes and lines of the findings that are a part of another one."""
    lines: dict[str, list[int]] = {}
    for one in covered:
        lines.setdefault(one.code, []).append(one.finding.at.line)
    return ", ".join(f"{code} {line_numbers(numbers)}" for code, numbers in lines.items())


def places(spans: Iterable[Span]) -> str:
    names = [f"{printable(at.source.name)}:{at.line}" for at in spans]
    return listed(names, MOST_FILES) if names else ""


def line_numbers(numbers: Iterable[int]) -> str:
    """`line 6`; `lines 6, 12 and 20`."""
    words = [str(number) for number in sorted(set(numbers))]
    return f"line {words[0]}" if len(words) == 1 else f"lines {listed(words, MOST_LINES)}"


def has_lines(at: Span) -> bool:
    """Returns whether it is a place in a text file, not in the output of a command or in a file that is not
    shown."""
    return bool(at.source.data) and not isinstance(at.source, Evidence)


def all_seen(reported: Reported) -> Iterator[str]:
    """What commands have shown, each output once: with its notes, if it has any."""
    marks = [mark for mark in marks_of(reported) if not has_lines(mark.at)]
    explained = {_output(mark) for mark in marks if mark.text}
    yield from (_seen(mark) for mark in marks if mark.text or _output(mark) not in explained)


def _output(mark: Mark) -> tuple[str, bytes]:
    return mark.at.source.name, mark.at.source.data


def _seen(mark: Mark) -> str:
    """The output of a command, with its note; nothing for the file that the finding is about."""
    source = mark.at.source
    if not source.data:
        return f"{source.name}: {mark.text}" if mark.text else ""
    return f"{source.name}: {line_text(source.data)}" + (f" ({mark.text})" if mark.text else "")


def severity(reported: Reported) -> Piece:
    """The word for how bad it is; `blocking` if the program rejects the file or does not start with it."""
    blocking = "blocking " if reported.finding.blocks else ""
    return reported.severity.word, f"{blocking}{reported.severity.word}"


def marks_of(reported: Reported) -> Iterator[Mark]:
    """The place of a finding and those of its notes. If a note is repeated, only one place is shown."""
    found = reported.finding
    yield Mark(found.at, "", True)
    alike: dict[tuple[str, str], list[Span]] = {}
    for note in found.notes:
        alike.setdefault((note.at.source.name, note.text), []).append(note.at)
    for (_, text), (first, *others) in alike.items():
        if len(others) < MANY:
            yield from (Mark(at, text, False) for at in (first, *others))
        else:
            lines = line_numbers(at.line for at in others)
            yield Mark(first, f"{text} (also {lines})".strip(), False)


def _head(reported: Reported, fixable: Container[str]) -> list[Piece]:
    found = reported.finding
    place = printable(found.at.source.name)
    if has_lines(found.at):
        place += ":{}:{}".format(*found.at.first)
    kind = applicable(reported, fixable)
    option = OPTIONS.get(kind) if kind else None
    return [
        HANG,
        *([] if isinstance(found.at.source, Evidence) else [("path", place), ("plain", ": ")]),
        severity(reported),
        ("plain", " "),
        ("code", reported.code),
        ("plain", f" {printable(found.message)}"),
        ("dim", f" [{option}]" if option else ""),
    ]


def applicable(reported: Reported, fixable: Container[str]) -> Applicability | None:
    """What kind of fix `check --fix` has for a finding; None if it has none."""
    found = reported.finding
    if found.fix is None or not found.fix.edits or found.at.source.name not in fixable:
        return None
    return found.fix.applicability


def corrected(fix: Fix) -> str:
    """The line that the fix writes, if it is a single one, otherwise nothing."""
    if not fix.edits:
        return ""
    data = fix.edits[0].span.source.data
    # Only the lines around the edits: the file can be very large.
    start = data.rfind(b"\n", 0, min(edit.span.start for edit in fix.edits)) + 1
    end = data.find(b"\n", max(edit.span.end for edit in fix.edits)) + 1 or len(data)
    if end - start > NEAR:
        return ""
    moved = [
        edit._replace(
            span=edit.span._replace(start=edit.span.start - start, end=edit.span.end - start)
        )
        for edit in fix.edits
    ]
    before, after = data[start:end].split(b"\n"), apply(data[start:end], moved).split(b"\n")
    first = _alike(before, after)
    last = _alike(before[first:][::-1], after[first:][::-1])
    new = after[first : len(after) - last]
    if len(new) != 1 or not new[0].strip():
        return ""
    # The name of a secret may be in another line, or the fix may have moved it away.
    near = Nearby((fix.edits[0].span.source.span(start, end),))
    return near.copied(line_text(new[0].rstrip(b"\r")))


def _alike(one: Sequence[bytes], other: Sequence[bytes]) -> int:
    """How many lines at the beginning are the same."""
    pairs = zip(one, other, strict=False)
    return next((n for n, (a, b) in enumerate(pairs) if a != b), min(len(one), len(other)))


def _says_all(line: str, title: str) -> bool:
    """Returns whether a corrected line shows all that a title says, such as `change to 5000`."""
    words = title.split()
    return bool(line) and len(words) <= SIMPLE and words[-1] in line.replace('"', "")


# Many findings: a line for each, aligned, file by file.

REPEATED = 3
"""If a rule has so many findings in a file, they share one line."""
LONG = 20
"""In a longer list only errors have more than one line."""


class Row(NamedTuple):
    """A line of the list: a finding, and others of the same rule in the same file."""

    first: Shown
    others: Sequence[Shown]

    @property
    def finding(self) -> Finding:
        return self.first.reported.finding

    def render(self, gutter: int, room: int) -> list[Piece]:
        """`room`: the length of the text; 0 for no limit."""
        reported = self.first.reported
        message, more = printable(self.finding.message), self._more(bool(room))
        if room:
            message = shortened(message, room - len(more))
        word = "blocks" if self.finding.blocks else reported.severity.word
        return [
            ("gutter", f"  {self.finding.at.line:>{gutter}}  "),
            (reported.severity.word, f"{word:7}"),
            ("plain", "  "),
            ("code", reported.code),
            ("plain", "  "),
            HANG,
            ("plain", message),
            ("dim", more),
        ]

    def _more(self, short: bool) -> str:
        """The other findings that share the row."""
        more = f"{len(self.others)} more" if self.others else ""
        if not short and self.others:
            more += f": {line_numbers(one.reported.finding.at.line for one in self.others)}"
        covered = [c for one in (self.first, *self.others) for c in one.covered]
        parts = [more, f"also {also(covered)}" if covered and not short else ""]
        if repeats := [at for one in (self.first, *self.others) for at in one.repeats]:
            files = plural(len({at.source.name for at in repeats}), "other file")
            parts.append(f"also in {files if short else places(repeats)}")
        return "".join(f" ({part})" for part in parts if part)


def listing(findings: Sequence[Shown], columns: int) -> Iterator[list[Piece]]:
    """The findings, each file with a heading. They are in the order in which they are to be read."""
    files: dict[str, dict[str, list[Shown]]] = {}
    for one in findings:
        by_code = files.setdefault(one.reported.finding.at.source.name, {})
        by_code.setdefault(one.reported.code, []).append(one)
    tables = {name: list(_rows(by_code)) for name, by_code in files.items()}
    gutter = max(len(str(row.finding.at.line)) for rows in tables.values() for row in rows)
    long = columns and sum(map(len, tables.values())) > LONG
    room = columns - gutter - len("    warning  COR001  ") if long else 0
    for name, rows in tables.items():
        yield [("path", printable(name))]
        for row in rows:
            yield row.render(
                gutter, 0 if row.first.reported.severity is Severity.ERROR else max(room, 0)
            )
        yield []


def alone(findings: Sequence[Shown]) -> int:
    """How many findings come before the first one that has a common line with others."""
    rows = [(one.reported.finding.at.source.name, one.reported.code) for one in findings]
    numbers = Counter(rows)
    return next((at for at, row in enumerate(rows) if numbers[row] >= REPEATED), len(rows))


def _rows(by_code: dict[str, list[Shown]]) -> Iterator[Row]:
    for same in by_code.values():
        if len(same) >= REPEATED:
            yield Row(same[0], same[1:])
        else:
            yield from (Row(one, ()) for one in same)
