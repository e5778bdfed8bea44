"""Writes a diagnosis to the terminal, in the layout for one node, a cluster, or pasted text."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple, TextIO

from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import commands_in
from hadoctor.diagnosis.advice import without_confirmation
from hadoctor.diagnosis.cures import Cure, before_repair, is_corrected, with_predicted_cleanups
from hadoctor.diagnosis.graph import compares_nodes
from hadoctor.diagnosis.next_command import NextCommand, needs_sudo
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.finding import guided
from hadoctor.hint import Hint
from hadoctor.report import board
from hadoctor.report.causes import FoldedCause, fold_causes, merge_repeats
from hadoctor.report.cluster_state import describe_state, unused_layers
from hadoctor.report.detail import Detail
from hadoctor.report.entry import has_lines, labelled_alternatives
from hadoctor.report.hints import hint_lines
from hadoctor.report.pasted import pasted_document
from hadoctor.report.services import services_line
from hadoctor.report.short_entry import (
    file_and_line,
    is_in_live_cib,
    severity_and_code,
    with_reason_once,
)
from hadoctor.report.short_report import ShortReport, causes_with_nodes, short_report
from hadoctor.report.summary import describe_targets
from hadoctor.report.terminal import columns_of, page_width, write_terminal
from hadoctor.report.text import HANG, Lines, Piece, printable
from hadoctor.thing import ThingKind

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.finding import Reported

MAX_REPEATED_COMMANDS = 4
"""A fix with more commands than this is printed only once."""


def render_diagnosis(
    diagnosis: Diagnosis,
    stream: TextIO,
    *,
    color: bool = False,
    verbose: bool = False,
    repairing: bool = False,
) -> None:
    """Writes the diagnosis. `repairing` says whether it is shown as part of a repair, and so needs no next
    command."""
    if not repairing:
        diagnosis = with_predicted_cleanups(diagnosis)
    report, snapshots, columns = (
        diagnosis.report,
        diagnosis.snapshots,
        columns_of(stream) or page_width(),
    )
    short = short_report(diagnosis, verbose=verbose)
    if repairing:
        short = short._replace(causes=list(map(_before_repair, short.causes)), last_line=None)
    elif isinstance(step := short.last_line, NextCommand) and needs_sudo(step, diagnosis):
        short = short._replace(last_line=step._replace(command=as_typed(step.command)))
    short = _with_procedure_once(short)
    if snapshots.pasted:
        lines = pasted_document(diagnosis, short, snapshots.pasted, columns, verbose=verbose)
    elif snapshots.is_local_only:
        name, seconds = snapshots.members[0].name, snapshots.seconds
        head = f"{name}: {describe_targets(report)} (checked in {seconds:.1f} s)"
        board_info = board.BoardInfo(
            head,
            short,
            describe_state(diagnosis.facts),
            unused_layers(diagnosis.facts),
            is_local_only=True,
        )
        lines = board.document(report, board_info, verbose, columns)
    else:
        from hadoctor.report.cluster_board import document

        lines = document(diagnosis, short, columns, verbose=verbose)
    write_terminal(lines, stream, color=color, pipe_width=page_width())


def _before_repair(cause: FoldedCause) -> FoldedCause:
    return cause._replace(
        shown=cause.shown._replace(reported=before_repair(cause.shown.reported)),
        consequences=tuple(map(before_repair, cause.consequences)),
    )


def _with_procedure_once(short: ShortReport) -> ShortReport:
    """Replaces a long fix with a reference if the report also ends with it."""
    cure = short.last_line
    if not isinstance(cure, Cure) or len(commands_in(cure.advice)) <= MAX_REPEATED_COMMANDS:
        return short
    first, *others = short.causes
    reported = first.shown.reported
    if reported.finding.fix is None or reported.finding.fix.title != cure.advice:
        return short
    finding = reported.finding._replace(fix=guided("follow the steps at the end of this report"))
    shown = first.shown._replace(reported=reported._replace(finding=finding))
    return short._replace(causes=[first._replace(shown=shown), *others])


class ShortCause(NamedTuple):
    reported: Reported
    line: list[Piece]
    elsewhere: tuple[Reported, ...] = ()
    """The findings of its rule about the same resource on other nodes. Each needs a fix of its own."""
    hints: tuple[Hint, ...] = ()

    def reason_lines(self, *, with_why: bool = True) -> Lines:
        """Yields what a plain diagnosis says about the cause besides its fix: why, and what has changed."""
        reported = with_reason_once(self.reported)
        if reported.finding.why and with_why:
            yield _detail_line("why", reported.finding.why)
        yield from hint_lines(reported, self.hints, Detail.SHORT)

    def elsewhere_lines(self) -> Lines:
        return (_detail_line("likewise", other.finding.message) for other in self.elsewhere)

    def fix_lines(self, *, with_cleanup: bool = True) -> Lines:
        """Yields the fix, for the output of a repair."""
        fix = before_repair(self.reported).finding.fix
        alternatives = labelled_alternatives(fix) if fix else []
        if is_corrected(self.reported) and not with_cleanup:
            alternatives = []
        elif fix and fix.before_cleanup and not with_cleanup:
            alternatives = [("fix", fix.before_cleanup)]
        return (_detail_line(word, text) for word, text in alternatives)


def _detail_line(label: str, text: str) -> list[Piece]:
    return [("plain", f"  {label}: "), HANG, ("plain", printable(text))]


def short_report_lines(diagnosis: Diagnosis, *, with_advice: bool = False) -> Lines:
    """Yields the services and the short causes, before or after a repair."""
    yield services_line(service_overview(diagnosis.snapshots))
    for cause in short_causes(diagnosis):
        yield cause.line
        if with_advice:
            yield from cause.reason_lines()
            yield from cause.fix_lines()
        yield from cause.elsewhere_lines()


def short_causes(diagnosis: Diagnosis, to_repair: Sequence[str] = ()) -> list[ShortCause]:
    """Returns the message of each current problem, and of its suspects. If there is none, one finding stands
    in: the first with a code in `to_repair`, or else the first cause."""
    # The confirmation that a node is off has a condition, and only the ending gives that in full.
    causes = list(map(without_confirmation, causes_with_nodes(diagnosis, repeats=False)))
    merged = merge_repeats(fold_causes(causes))
    current = [cause for cause in merged if is_current_problem(cause.findings)]
    if current:
        current += (cause for cause in merged if cause.is_suspect)
        return [
            _with_details("also" if number else "cause", cause)
            for number, cause in enumerate(current)
        ]
    roots = [cause.shown.reported for cause in merged]
    wanted = [
        reported
        for code in to_repair
        for reported in (*roots, *diagnosis.report.findings)
        if reported.code == code
    ]
    return [short_cause("found", reported) for reported in (wanted or roots)[:1]]


def _with_details(label: str, cause: FoldedCause) -> ShortCause:
    shown = short_cause(label, cause.shown.reported, _elsewhere(cause))
    return shown._replace(hints=cause.hints)


def _elsewhere(cause: FoldedCause) -> tuple[Reported, ...]:
    """A resource fails on each node by itself. A broken link is one defect, which both ends report."""
    about = set(cause.shown.reported.finding.about)
    if not any(thing.kind is ThingKind.RESOURCE for thing in about):
        return ()
    return tuple(other for other in cause.similar if set(other.finding.about) != about)


def short_cause(label: str, reported: Reported, elsewhere: tuple[Reported, ...] = ()) -> ShortCause:
    message = "plain", printable(reported.finding.message)
    line = [HANG, ("plain", f"{label}: "), *severity_and_code(reported), message]
    at = reported.finding.at
    if compares_nodes(reported.code) and has_lines(at) and not is_in_live_cib(at):
        # The message may name only the other of the two files.
        line.append(("dim", file_and_line(at)))
    return ShortCause(reported, line, elsewhere)
