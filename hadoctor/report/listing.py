"""Formats findings as a compact list: an aligned line for each, grouped by file."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.finding import Severity
from hadoctor.report.entry import format_covered, format_repeats, is_blocking, line_numbers
from hadoctor.report.text import HANG, Piece, plural, printable, shortened

if TYPE_CHECKING:
    from hadoctor.finding import Finding
    from hadoctor.report.fold import ShownFinding


MIN_SHARED_ROW = 3
"""The number of findings of one rule in one file from which they share a row."""
MAX_FILES = 3
"""The maximum number of other files that are named in a row."""
LONG_LIST = 20
"""The number of rows above which messages are cut to one line, and two findings of a rule share a row.
Neither applies to errors."""


class ListRow(NamedTuple):
    """A line of the list: a finding, and others of the same rule in the same file."""

    first: ShownFinding
    others: Sequence[ShownFinding]

    @property
    def finding(self) -> Finding:
        return self.first.reported.finding

    def render(self, gutter: int, max_width: int) -> list[Piece]:
        """Returns the row. `gutter` is the width of the line number, and `max_width` that of the message
        (0 for no limit)."""
        reported = self.first.reported
        message, more = printable(self.finding.message), self._more(bool(max_width))
        if max_width:
            message = shortened(message, max_width - len(more))
        word = "blocks" if is_blocking(reported) else reported.severity.word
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
        """Returns a suffix that mentions the other findings of this row."""
        more = f"{len(self.others)} more" if self.others else ""
        if not short and self.others:
            more += f": {line_numbers(entry.reported.finding.at.line for entry in self.others)}"
        covered = [reported for entry in (self.first, *self.others) for reported in entry.covered]
        also = "" if short else format_covered(covered, self.finding)
        parts = [more, also and f"also: {also}"]
        entries = self.first, *self.others
        if paths := {
            repeat.finding.at.source.name for entry in entries for repeat in entry.repeats
        }:
            files = plural(len(paths), "other file")
            parts.append(f"also in {files if short else format_repeats(entries, MAX_FILES)}")
        return "".join(f" ({part})" for part in parts if part)


def listing(findings: Sequence[ShownFinding], columns: int) -> Iterator[list[Piece]]:
    """Yields the compact list, with a heading for each file. `findings` must already be sorted."""
    files: dict[str, dict[str, list[ShownFinding]]] = {}
    for entry in findings:
        by_code = files.setdefault(entry.reported.finding.at.source.name, {})
        by_code.setdefault(entry.reported.code, []).append(entry)
    tables = {name: list(_rows(by_code)) for name, by_code in files.items()}
    is_long = columns and sum(map(len, tables.values())) > LONG_LIST
    if is_long:
        tables = {name: list(_rows(by_code, is_long=True)) for name, by_code in files.items()}
    gutter = max(len(str(row.finding.at.line)) for rows in tables.values() for row in rows)
    room = columns - gutter - len("    warning  COR001  ") if is_long else 0
    for name, rows in tables.items():
        yield [("path", printable(name))]
        for row in rows:
            yield row.render(
                gutter, 0 if row.first.reported.severity is Severity.ERROR else max(room, 0)
            )
        yield []


def count_before_shared_row(findings: Sequence[ShownFinding]) -> int:
    """Returns the number of findings before the first one that would share a row of the compact list with
    others."""
    rows = [(entry.reported.finding.at.source.name, entry.reported.code) for entry in findings]
    numbers = Counter(rows)
    return next((at for at, row in enumerate(rows) if numbers[row] >= MIN_SHARED_ROW), len(rows))


def _rows(by_code: dict[str, list[ShownFinding]], *, is_long: bool = False) -> Iterator[ListRow]:
    for same in by_code.values():
        has_error = any(entry.reported.severity is Severity.ERROR for entry in same)
        if len(same) >= MIN_SHARED_ROW or (is_long and not has_error):
            yield ListRow(same[0], same[1:])
        else:
            yield from (ListRow(entry, ()) for entry in same)
