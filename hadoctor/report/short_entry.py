"""Formats a finding in a line or two, or with only its best evidence."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.defect import KeptFromRunning
from hadoctor.phrase import LIVE_CIB
from hadoctor.report.entry import has_lines, labelled, labelled_alternatives
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.source import Evidence
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.finding import Finding, Reported
    from hadoctor.report.fold import ShownFinding
    from hadoctor.source import Span

PATH_KINDS = (ThingKind.NODE, ThingKind.LINK, ThingKind.PORT, ThingKind.ADDRESS)
"""The kinds of `Thing` that tell one network path between nodes from another."""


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
            # They are numbered for each node, so that each gets a group of its own.
            repeats[defect, reported.on] += 1
        groups.setdefault((defect, repeats[defect, reported.on]), []).append(number)
    return list(groups.values())


def with_best_evidence(reported: Reported, limit: int) -> Reported:
    """Returns the finding with at most `limit` pieces of evidence.

    Rules give their best evidence first, but a second piece from the same command or file adds less than
    one from another. Lines of a live CIB are left out: nobody has typed that XML, and no editor opens it."""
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


def short_lines(shown: ShownFinding, *, with_fix: bool = True) -> Iterator[list[Piece]]:
    """Yields the message and the fix of a finding, without its evidence."""
    reported = with_reason_once(shown.reported)
    finding = reported.finding
    yield [
        HANG,
        *severity_and_code(reported),
        ("plain", printable(finding.message)),
        ("dim", file_and_line(finding.at) if _is_in_a_file(finding.at) else ""),
    ]
    yield from scheduler_reason(reported, " ")
    if finding.fix and with_fix:
        yield from (labelled(word, text) for word, text in labelled_alternatives(finding.fix))


def severity_and_code(reported: Reported) -> list[Piece]:
    word = reported.severity.word
    return [(word, word), ("plain", " "), ("code", reported.code), ("plain", " ")]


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


def _is_in_a_file(at: Span) -> bool:
    """Returns False for a command's output or a single line, which need no location."""
    return at.source.name.startswith("/") and len(at.source.line_starts) > 2


def file_and_line(at: Span) -> str:
    """Returns the location that follows a message."""
    return f" ({printable(at.source.name)}:{at.line})"
