"""Writes a diagnosis to the terminal, in the layout for one node, a cluster, or pasted text."""

from __future__ import annotations

from typing import TYPE_CHECKING, TextIO

from hadoctor.diagnosis.next_command import next_command
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.report import board
from hadoctor.report.causes import fold_causes, merge_repeats
from hadoctor.report.cluster_state import describe_state, unused_layers
from hadoctor.report.node_messages import with_nodes
from hadoctor.report.pasted import pasted_document
from hadoctor.report.services import services_line
from hadoctor.report.short_entry import severity_and_code
from hadoctor.report.summary import describe_targets
from hadoctor.report.terminal import columns_of, page_width, write_terminal
from hadoctor.report.text import HANG, Lines, printable

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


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
    report, snapshots, columns = (
        diagnosis.report,
        diagnosis.snapshots,
        columns_of(stream) or page_width(),
    )
    step = None if repairing else next_command(diagnosis)
    if snapshots.pasted:
        lines = pasted_document(diagnosis, snapshots.pasted, columns, verbose=verbose)
    elif snapshots.is_local_only:
        name, seconds = snapshots.members[0].name, snapshots.seconds
        head = f"{name}: {describe_targets(report)} (checked in {seconds:.1f} s)"
        board_info = board.BoardInfo(
            head,
            describe_state(diagnosis.facts),
            unused_layers(diagnosis.facts),
            diagnosis.remedies,
            service_overview(snapshots),
            step,
            is_local_only=True,
        )
        lines = board.document(report, board_info, verbose, columns)
    else:
        from hadoctor.report.cluster_board import document

        lines = document(diagnosis, columns, verbose=verbose, step=step)
    write_terminal(lines, stream, color=color, pipe_width=page_width())


def short_report_lines(diagnosis: Diagnosis) -> Lines:
    """Yields the services and the message of each current problem, as the introduction to a repair. If there
    is no such problem, the first cause stands in."""
    snapshots = diagnosis.snapshots
    yield services_line(service_overview(snapshots))
    causes = diagnosis.report.causes
    if not snapshots.is_local_only:
        names = [member.name for member in snapshots.members]
        names += (peer.name for peer in snapshots.unreachable)
        causes = tuple(with_nodes(cause, names, repeats=False) for cause in causes)
    merged = merge_repeats(fold_causes(causes))
    current = [cause for cause in merged if is_current_problem(cause.findings)]
    for number, cause in enumerate(current or merged[:1]):
        label = "also: " if number else "cause: " if current else "found: "
        reported = cause.shown.reported
        message = "plain", printable(reported.finding.message)
        yield [HANG, ("plain", label), *severity_and_code(reported), message]
