"""Many findings: a line for each, aligned, file by file."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.finding import Severity
from hadoctor.report.entry import also, line_numbers, places
from hadoctor.report.frame import HANG, Piece
from hadoctor.report.text import plural, printable, shortened

if TYPE_CHECKING:
    from hadoctor.finding import Finding
    from hadoctor.report.fold import Shown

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
