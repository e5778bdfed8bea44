"""Writes a diagnosis to the terminal, in the layout for one node, a cluster, or pasted text."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any, TextIO

from hadoctor.defect import KeptFromRunning
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.report import board
from hadoctor.report.board import fit_screen, last_cause_lines, remaining_lines
from hadoctor.report.causes import (
    Detail,
    FoldedCause,
    fold_causes,
    full_cause_lines,
    select_causes,
)
from hadoctor.report.cluster_board import describe_state, unused_layers, with_nodes
from hadoctor.report.entry import full_entry_lines, short_lines
from hadoctor.report.fold import fold
from hadoctor.report.summary import describe_targets
from hadoctor.report.terminal import columns_of, page_width, write_terminal
from hadoctor.report.text import HANG, Lines, Piece, plural, printable

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Pasted
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.finding import Comparison
    from hadoctor.repair.plan import Plan


def render_diagnosis(
    diagnosis: Diagnosis,
    stream: TextIO,
    *,
    color: bool = False,
    verbose: bool = False,
    only_some_rules: bool = False,
    plan: Plan | None = None,
    repairing: bool = False,
) -> None:
    """Writes the diagnosis. `only_some_rules` says whether only some rules were run, `plan` is what --fix could
    do, and `repairing` whether the diagnosis is shown as part of a repair."""
    report, snapshots, columns = (
        diagnosis.report,
        diagnosis.snapshots,
        columns_of(stream) or page_width(),
    )
    if snapshots.pasted:
        lines = pasted_document(
            diagnosis, snapshots.pasted, columns, verbose=verbose, only_some_rules=only_some_rules
        )
    elif snapshots.is_local_only:
        name, seconds = snapshots.members[0].name, snapshots.seconds
        head = f"{name}: {describe_targets(report)} (checked in {seconds:.1f} s)"
        board_info = board.BoardInfo(
            head,
            describe_state(diagnosis.facts),
            unused_layers(diagnosis.facts),
            only_some_rules,
            plan,
            is_local_only=True,
        )
        lines = board.document(report, board_info, verbose, columns)
    else:
        from hadoctor.report.cluster_board import document

        lines = document(
            diagnosis,
            columns,
            verbose=verbose,
            only_some_rules=only_some_rules,
            repairing=repairing,
        )
    write_terminal(lines, stream, color=color, pipe_width=page_width())


LOOKS_NORMAL = "this looks normal: it shows none of the problems that hadoctor knows"
ONLY_PAST_INCIDENT = "the logs show an incident; the rules found no other problem"


def describe_recognised(pasted: Pasted) -> str:
    """Returns a line that names the kinds of output in the pasted text, grouped by the nodes they come
    from."""
    nodes: dict[str, list[str]] = {}
    for what, node in pasted.recognised:
        nodes.setdefault(what, []).extend(filter(None, [node]))
    kinds: dict[str, list[str]] = {}
    for what, names in nodes.items():
        kinds.setdefault(f" from {listed(names)}" if names else "", []).append(what)
    return "Recognised: " + "; ".join(
        listed(outputs, len(outputs)) + suffix for suffix, outputs in kinds.items()
    )


def requests_for_output(pasted: Pasted) -> Iterator[str]:
    for command, node in pasted.wanted_outputs:
        yield f"To find the cause, add the output of this, from {node or 'the same node'}: {command}"


def pasted_document(
    diagnosis: Diagnosis, pasted: Pasted, columns: int, *, verbose: bool, only_some_rules: bool
) -> Lines:
    report, names = diagnosis.report, [member.name for member in diagnosis.snapshots.members]
    causes = fold_causes([with_nodes(cause, names, repeats=True) for cause in report.causes])

    def render(detail: Detail) -> Lines:
        yield [HANG, ("path", printable(describe_recognised(pasted)))]
        yield []
        yield from _pasted_causes(causes, detail, columns)
        yield from _pasted_conclusion(
            diagnosis, causes, detail, columns, only_some_rules=only_some_rules
        )
        if pasted.wanted_outputs:
            where = printable(pasted.wanted_outputs[0].node) or "the same node"
            yield [HANG, ("plain", f"to find the cause, run this on {where} and add the output:")]
            yield from ([("plain", f"  {request.command}")] for request in pasted.wanted_outputs)

    ending: Lines = iter(())
    if diagnosis.history and not causes:
        from hadoctor.report.history import repeat_incident

        ending = repeat_incident(diagnosis.history)
    return fit_screen(report, causes, render, columns, verbose=verbose, ending=ending)


def _pasted_causes(causes: Sequence[FoldedCause], detail: Detail, columns: int) -> Lines:
    causes, unlisted = select_causes(causes, detail)
    # Even if there is room, further warnings without consequences get no evidence.
    full = [
        cause
        for number, cause in enumerate(causes)
        if detail.verbose
        or detail.short
        or not number
        or cause.shown.reported.severity is Severity.ERROR
        or cause.consequences
        or cause.similar
    ]
    yield from full_cause_lines(full, columns, detail)
    if others := [cause for cause in causes if cause not in full]:
        if len(full) == 1:
            yield [("plain", "also found:")]
        yield from (line for cause in others for line in short_lines(cause.shown))
        yield []
    yield from unlisted


def _pasted_conclusion(
    diagnosis: Diagnosis,
    causes: Sequence[FoldedCause],
    detail: Detail,
    columns: int,
    *,
    only_some_rules: bool,
) -> Lines:
    """Yields the lines below the causes: the incident in the logs, and the verdict."""
    report, verbose = diagnosis.report, detail.verbose
    infos = (reported for reported in report.findings if reported.severity is Severity.INFO)
    # An info finding about a stopped resource is shown even without -v, as it says why the resource does
    # not run.
    stopped = [info for info in infos if isinstance(info.finding.data, KeptFromRunning)]
    if stopped and not verbose:
        yield from full_entry_lines(list(fold(stopped)), columns)
        yield []
    if diagnosis.history:
        from hadoctor.report.history import excerpt_lines

        # Without a finding, the incident is the whole answer.
        brief = detail.short and bool(causes)
        yield from excerpt_lines(diagnosis.history, diagnosis, verbose=verbose, brief=brief)
    yield from remaining_lines(report, verbose, columns)
    if detail.cause_last:
        yield from last_cause_lines(report, causes, columns)
    shown = [reported.severity for cause in causes for reported in cause.findings]
    if shown:
        details = "" if verbose else ", -v (details)"
        yield [("dim", f"more: hadoctor rule {causes[0].shown.reported.code}{details}")]
        counts = (
            plural(shown.count(level), level.word) for level in sorted(set(shown), reverse=True)
        )
        yield [(max(shown).word, ", ".join(counts))]
    elif report.broken or report.unreadable:
        yield [("warning", "no problems found, but not everything could be checked")]
    elif diagnosis.history:
        yield [("warning", ONLY_PAST_INCIDENT)]
    elif stopped:
        yield [("good", "no problems found, if that is on purpose")]
    else:
        yield [
            ("good", "the selected rules found no problems" if only_some_rules else LOOKS_NORMAL)
        ]


MAX_DIFFERENCES = 15
"""The maximum number of differences shown for each node and kind without -v."""


def render_comparison(
    comparisons: Sequence[Comparison], stream: TextIO, *, color: bool, verbose: bool
) -> None:
    write_terminal(_comparison_lines(comparisons, verbose), stream, color=color)


def _comparison_lines(comparisons: Sequence[Comparison], verbose: bool) -> Iterator[list[Piece]]:
    for comparison in comparisons:
        yield []
        yield [("path", printable(_comparison_heading(comparison)))]
        # `difference.state` is true for a difference in the running state, and false for one in a setting.
        settings = [
            difference.text for difference in comparison.differences if not difference.state
        ]
        yield from _difference_lines(settings, verbose)
        if states := [difference.text for difference in comparison.differences if difference.state]:
            yield [("dim", "  in the state of the cluster:")]
            yield from _difference_lines(states, verbose)
        if comparison.not_compared:
            parts = listed(comparison.not_compared, len(comparison.not_compared) if verbose else 4)
            yield [
                ("dim", "  not compared, as only one side has them: "),
                HANG,
                ("dim", printable(parts)),
            ]


def _comparison_heading(comparison: Comparison) -> str:
    if not comparison.path:
        return f"{comparison.node} was not compared: it has no saved facts"
    count = (
        plural(len(comparison.differences), "difference")
        if comparison.differences
        else "no differences"
    )
    when = f" (saved {saved_at:%Y-%m-%d %H:%M} UTC)" if (saved_at := _saved_at(comparison)) else ""
    return f"{comparison.node} compared with {comparison.path}{when}: {count}"


def _saved_at(comparison: Comparison) -> datetime | None:
    """Returns when the facts were saved, or None if that is unknown (0) or absurd: 2**34 is in the year
    2514."""
    return (
        datetime.fromtimestamp(comparison.taken, timezone.utc)
        if 0 < comparison.taken < 2**34
        else None
    )


def _difference_lines(texts: Sequence[str], verbose: bool) -> Iterator[list[Piece]]:
    shown = texts if verbose else texts[:MAX_DIFFERENCES]
    yield from ([("plain", "    "), HANG, ("plain", printable(text))] for text in shown)
    if omitted := len(texts) - len(shown):
        yield [("dim", f"    (+{omitted} more with -v)")]


def comparison_objects(comparisons: Sequence[Comparison]) -> list[dict[str, Any]]:
    return [
        {
            "node": comparison.node,
            "path": comparison.path or None,
            "saved": saved_at.isoformat(timespec="seconds")
            if (saved_at := _saved_at(comparison))
            else None,
            "differences": [difference._asdict() for difference in comparison.differences],
            "not_compared": list(comparison.not_compared),
        }
        for comparison in comparisons
    ]
