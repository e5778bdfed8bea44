"""Formats findings in full for the terminal: with location, code frame, reason and fix."""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.defect import KeptFromRunning
from hadoctor.edit import apply
from hadoctor.finding import Applicability, Severity
from hadoctor.model.redaction import NearbySecrets, repeats_argument, without_arguments
from hadoctor.phrase import listed
from hadoctor.report.text import (
    HANG,
    FrameMark,
    Piece,
    frame,
    gutter,
    line_text,
    plural,
    printable,
    shortened,
    width,
)
from hadoctor.source import Evidence
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.finding import Finding, Fix, Reported
    from hadoctor.report.fold import ShownFinding
    from hadoctor.source import Span

MIN_FOLDED_NOTES = 2
"""If a finding repeats a note at this many further locations, only the first location is drawn."""
MAX_TITLE_WORDS = 4
"""A fix title of up to this many words is left out if the corrected line shows the same; see
`_shows_title`."""
MAX_FILES = 3
"""The maximum number of other files that are named for a finding."""
MAX_LINES = 30
"""The maximum number of line numbers in a list."""
MAX_EDIT_BYTES = 65536
"""The maximum number of bytes that edits may span if their result is to be shown as one line."""
FIX_OPTIONS = {Applicability.SAFE: "--fix", Applicability.UNSAFE: "--unsafe-fixes"}
"""The option that applies each kind of fix. A fix that is only advice has none."""
PATH_KINDS = (ThingKind.NODE, ThingKind.LINK, ThingKind.PORT, ThingKind.ADDRESS)
"""The kinds of `Thing` that tell one network path between nodes from another."""
LIVE_CIB = "cibadmin --query"
"""The suffix of `Source.name` for a CIB that was read from a running cluster."""


def full_entry_lines(
    findings: Sequence[ShownFinding], columns: int = 0, fixable: Container[str] = ()
) -> Iterator[list[Piece]]:
    """Yields the findings of one source line in full. The line is drawn once, below the first finding.

    `fixable` holds the files that `check --fix` can change."""
    marks = [mark for entry in findings for mark in marks_of(entry.reported) if has_lines(mark.at)]
    margin = " " * gutter(marks)
    for number, entry in enumerate(findings):
        finding = entry.reported.finding
        corrected = corrected_line(finding.fix) if finding.fix and len(findings) == 1 else ""
        yield _heading(entry.reported, fixable)
        if number == 0 and marks:
            yield from frame(marks, columns, corrected)
        title = (
            ""
            if finding.fix is None or _shows_title(corrected, finding.fix.title)
            else finding.fix.title
        )
        for word, text in (
            *(("seen", text) for text in cited_outputs(entry.reported)),
            ("why", finding.why),
            ("fix", title),
            ("also", format_covered(entry.covered)),
            ("also in", format_locations(entry.repeats)),
        ):
            if text:
                yield labelled(word, text, margin)


def labelled(label: str, text: str, margin: str = " ") -> list[Piece]:
    """Returns a line below a finding, such as `= fix: start corosync`."""
    return [("gutter", f"{margin} = "), ("plain", f"{label}: "), HANG, ("plain", printable(text))]


def finding_lines(reported: Reported, columns: int = 0) -> Iterator[list[Piece]]:
    from hadoctor.report.fold import ShownFinding

    return full_entry_lines([ShownFinding(reported)], columns)


def format_covered(covered: Iterable[Reported]) -> str:
    """Returns the codes and line numbers of findings that another finding covers."""
    lines: dict[str, list[int]] = {}
    for reported in covered:
        lines.setdefault(reported.code, []).append(reported.finding.at.line)
    return ", ".join(f"{code} {line_numbers(numbers)}" for code, numbers in lines.items())


def format_locations(spans: Iterable[Span]) -> str:
    names = [printable(at.source.name) + (f":{at.line}" if at.source.data else "") for at in spans]
    return listed(names, MAX_FILES) if names else ""


def line_numbers(numbers: Iterable[int]) -> str:
    """Returns text such as `line 6` or `lines 6, 12 and 20`."""
    words = [str(number) for number in sorted(set(numbers))]
    return f"line {words[0]}" if len(words) == 1 else f"lines {listed(words, MAX_LINES)}"


def has_lines(at: Span) -> bool:
    """Returns whether the span is in a text file, rather than in the output of a command or in a file that
    is not shown."""
    return bool(at.source.data) and not isinstance(at.source, Evidence)


def cited_outputs(reported: Reported) -> Iterator[str]:
    """Yields the command output that a finding cites, once for each note on it. An output without any note
    is yielded bare."""
    marks = [mark for mark in marks_of(reported) if not has_lines(mark.at)]
    explained = {_output(mark) for mark in marks if mark.text}
    yield from (
        _format_output(mark) for mark in marks if mark.text or _output(mark) not in explained
    )


def _output(mark: FrameMark) -> tuple[str, bytes]:
    return mark.at.source.name, mark.at.source.data


def _format_output(mark: FrameMark) -> str:
    """Returns the output of a command with its note. A file without text is only named if it has a note."""
    source = mark.at.source
    if not source.data:
        return f"{source.name}: {mark.text}" if mark.text else ""
    return f"{source.name}: {line_text(source.data)}" + (f" ({mark.text})" if mark.text else "")


def is_blocking(reported: Reported) -> bool:
    """Returns whether the program fails because of a finding, without any assumption about the file."""
    return reported.finding.blocks is not None and not reported.guessed


def styled_severity(reported: Reported) -> Piece:
    """Returns the styled severity, with `blocking` if the program rejects the file or does not start with
    it."""
    blocking = "blocking " if is_blocking(reported) else ""
    return reported.severity.word, f"{blocking}{reported.severity.word}"


def marks_of(reported: Reported) -> Iterator[FrameMark]:
    """Yields marks for a finding and its notes. A note that is repeated often gets only one mark."""
    finding = reported.finding
    yield FrameMark(finding.at, "", True)
    alike: dict[tuple[str, str], list[Span]] = {}
    for note in finding.notes:
        alike.setdefault((note.at.source.name, note.text), []).append(note.at)
    for (_, text), (first, *others) in alike.items():
        if len(others) < MIN_FOLDED_NOTES:
            yield from (FrameMark(at, text, False) for at in (first, *others))
        else:
            lines = line_numbers(at.line for at in others)
            yield FrameMark(first, f"{text} (also {lines})".strip(), False)


def _heading(reported: Reported, fixable: Container[str]) -> list[Piece]:
    finding = reported.finding
    place = printable(finding.at.source.name)
    if has_lines(finding.at):
        place += ":{}:{}".format(*finding.at.first)
    kind = fix_applicability(reported, fixable)
    option = FIX_OPTIONS.get(kind) if kind else None
    return [
        HANG,
        *([] if isinstance(finding.at.source, Evidence) else [("path", place), ("plain", ": ")]),
        styled_severity(reported),
        ("plain", " "),
        ("code", reported.code),
        ("plain", f" {printable(finding.message)}"),
        ("dim", f" [{option}]" if option else ""),
    ]


def fix_applicability(reported: Reported, fixable: Container[str]) -> Applicability | None:
    """Returns the kind of fix that `check --fix` has for a finding, or None if it has none."""
    finding = reported.finding
    if finding.fix is None or not finding.fix.edits or finding.at.source.name not in fixable:
        return None
    return finding.fix.applicability


def corrected_line(fix: Fix) -> str:
    """Returns the line that the fix writes, or an empty string unless it writes exactly one."""
    if not fix.edits or repeats_argument(fix):
        return ""
    data = without_arguments(fix.edits[0].span.source)
    # Only the lines around the edits: the file can be very large.
    start = data.rfind(b"\n", 0, min(edit.span.start for edit in fix.edits)) + 1
    # Without a further newline, `find` gives -1 and the sum is 0: the part then ends with the file.
    end = data.find(b"\n", max(edit.span.end for edit in fix.edits)) + 1 or len(data)
    if end - start > MAX_EDIT_BYTES:
        return ""
    shifted_edits = [
        edit._replace(
            span=edit.span._replace(start=edit.span.start - start, end=edit.span.end - start)
        )
        for edit in fix.edits
    ]
    before, after = data[start:end].split(b"\n"), apply(data[start:end], shifted_edits).split(b"\n")
    equal_at_start = _count_equal_lines(before, after)
    equal_at_end = _count_equal_lines(before[equal_at_start:][::-1], after[equal_at_start:][::-1])
    new = after[equal_at_start : len(after) - equal_at_end]
    if len(new) != 1 or not new[0].strip():
        return ""
    # `line_text` recognises a secret by the name before it. That name may be in another line, or the fix
    # may have moved it away, so the secrets of the original text are masked too.
    near = NearbySecrets((fix.edits[0].span.source.span(start, end),))
    return near.mask_copied_text(line_text(new[0].rstrip(b"\r")))


def _count_equal_lines(before: Sequence[bytes], after: Sequence[bytes]) -> int:
    """Returns the number of equal lines at the beginning."""
    pairs = zip(before, after, strict=False)
    return next(
        (n for n, (old, new) in enumerate(pairs) if old != new), min(len(before), len(after))
    )


def _shows_title(line: str, title: str) -> bool:
    """Returns whether a corrected line makes the title of its fix redundant. That is assumed if the title
    is short and its last word, the new value in `change to 5000`, is in the line."""
    words = title.split()
    return bool(line) and len(words) <= MAX_TITLE_WORDS and words[-1] in line.replace('"', "")


def group_by_defect(findings: Sequence[Reported]) -> list[list[int]]:
    """Returns the indexes of the findings in groups. The findings of a group are the same but for the node,
    peer, link or direction."""
    groups: dict[object, list[int]] = {}
    repeats: Counter[object] = Counter()
    for number, reported in enumerate(findings):
        about = reported.finding.about
        subject = frozenset(thing for thing in about if thing.kind not in PATH_KINDS)
        defect = reported.code, reported.severity, subject
        # Two findings on one node that name no path are different defects, such as two lines of a file.
        if not any(thing.kind in PATH_KINDS for thing in about):
            # They are numbered for each node (`on`), so that each gets a group of its own.
            repeats[defect, reported.on] += 1
        groups.setdefault((defect, repeats[defect, reported.on]), []).append(number)
    return list(groups.values())


def with_best_evidence(reported: Reported, limit: int | None) -> Reported:
    """Returns the finding with at most `limit` pieces of evidence; None means all.

    Rules give their best evidence first, but a second piece from the same command or file adds less than
    one from another. Lines of a live CIB are left out: nobody has typed that XML, and no editor opens it."""
    if limit is None:
        return reported
    finding = reported.finding
    at = finding.at
    if is_in_live_cib(at) or _only_names_an_element(finding):
        at = Evidence(at.source.name, b"").span(0, 0)
    notes = [note for note in finding.notes if not is_in_live_cib(note.at)]
    # Notes on the finding's own place share its line.
    is_own = [_place(note.at) == _place(at) for note in notes]
    uses = Counter([at.source.name] if at.source.data else [])
    room = limit - bool(uses or any(is_own))
    # The first note on the finding's own place is always kept. The others are ranked by how often their
    # source was used before, and then by their order.
    ranks = []
    for number, note in enumerate(notes):
        if not (is_own[number] and is_own.index(True) == number):
            ranks.append((uses[note.at.source.name], number))
            uses[note.at.source.name] += 1
    omitted = {number for _, number in sorted(ranks)[room:]}
    kept = tuple(note for number, note in enumerate(notes) if number not in omitted)
    return reported._replace(finding=finding._replace(at=at, notes=kept))


def _only_names_an_element(finding: Finding) -> bool:
    """Returns whether a finding's own evidence is a bare ID from XML output, which its message has too."""
    at = finding.at
    is_id = not has_lines(at) and any(at.text == f'id="{thing.name}"' for thing in finding.about)
    return is_id and not any(_place(note.at) == _place(at) for note in finding.notes)


def _place(at: Span) -> tuple[str, object]:
    return at.source.name, at.line if has_lines(at) else at.source.data


def is_in_live_cib(at: Span) -> bool:
    """Returns whether a place is in the XML of a running cluster, where a line number helps nobody."""
    return has_lines(at) and at.source.name.endswith(LIVE_CIB)


def short_lines(shown: ShownFinding) -> Iterator[list[Piece]]:
    """Yields the message and the fix of a finding, without its evidence."""
    reported = with_reason_once(shown.reported)
    finding = reported.finding
    yield [
        HANG,
        *severity_and_code(reported),
        ("plain", printable(finding.message)),
        ("dim", _file_and_line(finding.at)),
    ]
    yield from scheduler_reason(reported, " ")
    if finding.fix:
        yield labelled("fix", finding.fix.title)


def severity_and_code(reported: Reported) -> list[Piece]:
    word = reported.severity.word
    return [(word, word), ("plain", " "), ("code", reported.code), ("plain", " ")]


def single_line(start: list[Piece], message: str, end: str, columns: int) -> list[Piece]:
    """Returns a line whose message is cut so that it fits in `columns`. With 0, it is wrapped instead."""
    message = printable(message)
    if columns:
        message = shortened(message, columns - sum(width(text) for _, text in start) - width(end))
    return [*start, HANG, ("plain", message), ("dim", end)]


def scheduler_reason(reported: Reported, margin: str) -> Iterator[list[Piece]]:
    """Yields the scheduler's reason for a stopped resource, which even the short forms show."""
    finding = reported.finding
    if isinstance(finding.data, KeptFromRunning) and finding.data.explained and finding.why:
        yield labelled("why", finding.why, margin)


def with_reason_once(reported: Reported) -> Reported:
    """Returns the finding with the scheduler's whole reason in its message, if the message ends with the
    words with which the reason begins."""
    finding = reported.finding
    summary = finding.data.summary if isinstance(finding.data, KeptFromRunning) else ""
    if not (summary and finding.message.endswith(summary) and finding.why.startswith(summary)):
        return reported
    message = finding.message.removesuffix(summary) + finding.why
    return reported._replace(finding=finding._replace(message=message, why=""))


def _file_and_line(at: Span) -> str:
    """Returns the location of a finding. A command's output or a single line needs none."""
    in_file = at.source.name.startswith("/") and len(at.source.line_starts) > 2
    return f" ({printable(at.source.name)}:{at.line})" if in_file else ""


def repeated_lines(reported: Reported, columns: int) -> Iterator[list[Piece]]:
    """Yields the cause once more, with its best evidence and its fix, for the end of a long report."""
    best = with_best_evidence(with_reason_once(reported), 1)
    finding = best.finding
    yield [
        (reported.severity.word, "in short: "),
        HANG,
        ("code", reported.code),
        ("plain", f" {printable(finding.message)}"),
    ]
    if has_lines(finding.at):
        yield [("gutter", "  ┆ "), HANG, ("path", printable(finding.at.source.name))]
        yield from frame([FrameMark(finding.at, "", True)], columns)
    yield from (labelled("seen", text) for text in cited_outputs(best) if text)
    yield from scheduler_reason(best, " ")
    if finding.fix:
        yield labelled("fix", finding.fix.title)


MIN_SHARED_ROW = 3
"""The number of findings of one rule in one file from which they share a row."""
LONG_LIST = 20
"""The number of rows above which messages are cut to one line, except for errors."""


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
        parts = [more, f"also {format_covered(covered)}" if covered and not short else ""]
        if repeats := [at for entry in (self.first, *self.others) for at in entry.repeats]:
            files = plural(len({at.source.name for at in repeats}), "other file")
            parts.append(f"also in {files if short else format_locations(repeats)}")
        return "".join(f" ({part})" for part in parts if part)


def listing(findings: Sequence[ShownFinding], columns: int) -> Iterator[list[Piece]]:
    """Yields the compact list, with a heading for each file. `findings` must already be sorted."""
    files: dict[str, dict[str, list[ShownFinding]]] = {}
    for entry in findings:
        by_code = files.setdefault(entry.reported.finding.at.source.name, {})
        by_code.setdefault(entry.reported.code, []).append(entry)
    tables = {name: list(_rows(by_code)) for name, by_code in files.items()}
    gutter = max(len(str(row.finding.at.line)) for rows in tables.values() for row in rows)
    is_long = columns and sum(map(len, tables.values())) > LONG_LIST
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


def _rows(by_code: dict[str, list[ShownFinding]]) -> Iterator[ListRow]:
    for same in by_code.values():
        if len(same) >= MIN_SHARED_ROW:
            yield ListRow(same[0], same[1:])
        else:
            yield from (ListRow(entry, ()) for entry in same)
