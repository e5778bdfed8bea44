"""Formats findings in full for the terminal: with location, code frame, reason and fix."""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.inputs.quotations import (
    ELLIPSIS,
    Quotation,
    quote_line,
    repeats_withheld_text,
)
from hadoctor.collect.inputs.withheld_parts import withhold
from hadoctor.defect import MisplacedMeta
from hadoctor.edit import apply
from hadoctor.engine.registry import has_trait
from hadoctor.finding import Anchor, Applicability, FindingKind, Severity
from hadoctor.model.redaction import NearbySecrets, repeats_argument, without_arguments
from hadoctor.phrase import listed
from hadoctor.report.frame import FrameMark, frame, gutter, line_text
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.rule import Trait
from hadoctor.source import Evidence
from hadoctor.util.edit_distance import count_equal_at_start

if TYPE_CHECKING:
    from hadoctor.finding import Finding, Fix, Reported
    from hadoctor.report.fold import ShownFinding
    from hadoctor.source import Span


MIN_FOLDED_NOTES = 2
"""If a finding repeats a note at this many further locations, only the first location is drawn."""
MAX_TITLE_WORDS = 4
"""A fix title of up to this many words is left out if the corrected line shows the same; see
`_shows_title`."""
MAX_LINES = 30
"""The maximum number of line numbers in a list."""
MAX_EDIT_BYTES = 65536
"""The maximum number of bytes that edits may span if their result is to be shown as one line."""
FIX_OPTIONS = {Applicability.SAFE: "--fix", Applicability.UNSAFE: "--unsafe-fixes"}
"""The option that applies each kind of fix. A fix that is only advice has none."""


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
        fix = None if finding.fix and _shows_title(corrected, finding.fix.title) else finding.fix
        for word, text in (
            *(("seen", text) for text in cited_outputs(entry.reported)),
            ("why", finding.why),
            *(labelled_alternatives(fix) if fix else ()),
            ("also", format_covered(entry.covered, finding)),
            ("also in", format_repeats([entry], MAX_LINES)),
        ):
            if text:
                yield labelled(word, text, margin)


def labelled_alternatives(fix: Fix) -> list[tuple[str, str]]:
    """Returns the label and the text of the line for each alternative of a fix."""
    first, *others = fix.alternatives
    return [("fix", first), *(("or", other) for other in others)]


def labelled(label: str, text: str, margin: str = " ") -> list[Piece]:
    """Returns a line below a finding, such as `= fix: start corosync`."""
    return [("gutter", f"{margin} = "), ("plain", f"{label}: "), HANG, ("plain", printable(text))]


def finding_lines(reported: Reported, columns: int = 0) -> Iterator[list[Piece]]:
    from hadoctor.report.fold import ShownFinding

    return full_entry_lines([ShownFinding(reported)], columns)


def is_ignored_value(reported: Reported) -> bool:
    """Returns whether a finding is about a wrong value that has no effect."""
    return (
        reported.severity is Severity.INFO
        and has_trait(reported, Trait.WRONG_BUT_IGNORED)
        and not (reported.upgrade or reported.finding.blocks)
        # The rule itself has found the value harmless, and not the user's settings.
        and reported.finding.severity is Severity.INFO
    )


def ignored_value_lines(findings: Iterable[Reported]) -> Iterator[list[Piece]]:
    """Yields a line for each wrong value that has no effect, for reports that hide info findings."""
    ignored = {
        (reported.code, reported.finding.at.line, reported.finding.message): reported
        for reported in findings
        if is_ignored_value(reported)
    }
    for reported in ignored.values():
        yield [*_heading(reported, ()), ("plain", "; it has no effect")]


def format_covered(covered: Iterable[Reported], cover: Finding) -> str:
    """Names the findings that `cover` stands for, as in `fencing is disabled (FEN001, line 1)`. The
    first clause of a rule's first message stands for all its findings."""
    by_code: dict[str, list[Finding]] = {}
    for reported in covered:
        by_code.setdefault(reported.code, []).append(reported.finding)
    phrases = []
    marked = {cover.at, *(note.at for note in cover.notes)}
    for code, findings in by_code.items():
        if cover.kind is FindingKind.ADVICE and all(_is_part_of(item, marked) for item in findings):
            phrases.append(code)
            continue
        message = findings[0].message
        clause = "the same" if message == cover.message else re.split(r"; |, so ", message)[0]
        if names := [item.data.name for item in findings if isinstance(item.data, MisplacedMeta)]:
            clause = f"the same for {listed(names, len(names))}"
        lines = line_numbers(finding.at.line for finding in findings)
        phrases.append(f"{printable(clause)} ({code}, {lines})")
    return "; ".join(phrases)


def _is_part_of(finding: Finding, marked: set[Span]) -> bool:
    """Returns whether advice is about one of several settings that another finding names together."""
    return len(marked) > 1 and finding.kind is FindingKind.ADVICE and finding.at in marked


def format_repeats(entries: Iterable[ShownFinding], limit: int) -> str:
    """Returns the places of the repeats, with the code of each that comes from another rule."""
    places = []
    for entry in entries:
        for repeat in entry.repeats:
            at = repeat.finding.at
            line = f":{at.line}" if at.source.data else ""
            code = "" if repeat.code == entry.reported.code else f" ({repeat.code})"
            places.append(f"{printable(at.source.name)}{line}{code}")
    # A loop repeats a finding in the same line.
    return listed(list(dict.fromkeys(places)), limit) if places else ""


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


def may_block(reported: Reported) -> bool:
    """Returns whether a finding blocks the program, unless only in a release that the file is not for."""
    is_for_newer_release = reported.upgrade and reported.severity is Severity.INFO
    return reported.finding.blocks is not None and not is_for_newer_release


def is_blocking(reported: Reported) -> bool:
    """Returns whether the program fails because of a finding, without any assumption about the file."""
    return may_block(reported) and not reported.guessed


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
        if not isinstance(note, Anchor):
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
    if not fix.edits or repeats_argument(fix) or repeats_withheld_text(fix):
        return ""
    spans = [edit.span for edit in fix.edits]
    source = spans[0].source
    data = without_arguments(source)
    # Only the lines around the edits: the file can be very large.
    start = data.rfind(b"\n", 0, min(at.start for at in spans)) + 1
    # Without a further newline, `find` gives -1 and the sum is 0: the part then ends with the file.
    end = data.find(b"\n", max(at.end for at in spans)) + 1 or len(data)
    if end - start > MAX_EDIT_BYTES:
        return ""
    lines = range(source.line_number(start), source.line_number(max(start, end - 1)) + 1)
    quotations = (quote_line(source, number, spans) for number in lines)
    shortened = next((quotation for quotation in quotations if quotation.omitted), None)
    if shortened and len(lines) > 1:
        return ""
    old = shortened or Quotation(withhold(source, start, data[start:end]))
    shifted_edits = [
        edit._replace(span=source.span(*old.place(at.start - start, at.end - start)))
        for edit, at in zip(fix.edits, spans, strict=True)
    ]
    before, after = old.text.split(b"\n"), apply(old.text, shifted_edits).split(b"\n")
    equal_at_start = count_equal_at_start(before, after)
    equal_at_end = count_equal_at_start(before[equal_at_start:][::-1], after[equal_at_start:][::-1])
    new = after[equal_at_start : len(after) - equal_at_end]
    if len(new) != 1 or new[0].strip() in (b"", ELLIPSIS):
        return ""
    # `line_text` recognises a secret by the name before it. That name may be in another line, or the fix
    # may have moved it away, so the secrets of the original text are masked too.
    near = NearbySecrets((source.span(start, end),))
    return near.mask_copied_text(line_text(new[0].rstrip(b"\r")))


def _shows_title(line: str, title: str) -> bool:
    """Returns whether a corrected line makes the title of its fix redundant. That is assumed if the title
    is short and its last word, the new value in `change to 5000`, is in the line."""
    words = title.split()
    return bool(line) and len(words) <= MAX_TITLE_WORDS and words[-1] in line.replace('"', "")
