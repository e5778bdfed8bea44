"""Formats how a cluster differs from its files."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.command import prefixed, rewritten
from hadoctor.model.reload import CorosyncChange
from hadoctor.phrase import listed
from hadoctor.report.forecast import location_object
from hadoctor.report.forecast.corosync import (
    Quote,
    describe_difference,
    describe_edit,
    for_markdown,
    for_terminal,
)
from hadoctor.report.masking import masked
from hadoctor.report.text import HANG, Piece
from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.scheduler.plan.drift import Drift, DriftDifference, Layer, NotCompared
from hadoctor.scheduler.plan.pacemaker import PredictionNote
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span

MAX_SHOWN = 20
"""The maximum number of lines in each list without -v."""
_TITLES = {Layer.CIB: "the CIB", Layer.CONF: "corosync.conf", Layer.DAEMON: "the running corosync"}


class _Row(NamedTuple):
    layer: Layer
    nodes: tuple[str, ...]
    text: str
    at: Span | None


def _headline(drift: Drift) -> Piece:
    if drift.differences:
        return "error", "The cluster differs from the files."
    if drift.outcome is PlanOutcome.INCOMPLETE:
        return "error", "No difference was found, but not everything was compared."
    return "good", "The cluster matches the files."


def _rows(differences: Iterable[DriftDifference], quote: Quote) -> list[_Row]:
    """Returns a row for each difference. Nodes with the same difference share it."""
    groups: dict[tuple[Layer, str], tuple[CorosyncChange | PredictionNote, dict[str, None]]] = {}
    for layer, node, edit in differences:
        groups.setdefault((layer, _identity(edit)), (edit, {}))[1][node] = None
    rows = []
    for (layer, _), (edit, names) in groups.items():
        nodes = tuple(filter(None, names))
        if isinstance(edit, CorosyncChange):
            where = _on(nodes, quote) or "in the cluster"
            if layer is Layer.DAEMON:
                where = f"in {_title(layer, nodes, quote)}"
            text = describe_difference(edit, where, quote)
            rows.append(_Row(layer, nodes, text, original_span(edit.at) if edit.new else None))
        else:
            rows.append(_Row(layer, nodes, rewritten(edit.text, quote), edit.at))
    return rows


def _identity(edit: CorosyncChange | PredictionNote) -> str:
    return describe_edit(edit, masked) if isinstance(edit, CorosyncChange) else edit.text


def _sentences(drift: Drift, quote: Quote) -> Iterator[str]:
    """Yields each difference once. The running corosync is left out if it matches its own file."""
    in_files = {
        (node, _identity(edit)) for layer, node, edit in drift.differences if layer is Layer.CONF
    }
    differences = [
        entry
        for entry in drift.differences
        if entry.layer is not Layer.DAEMON or (entry.node, _identity(entry.edit)) not in in_files
    ]
    notes = [entry for entry in differences if isinstance(entry.edit, PredictionNote)]
    edits = (entry for entry in differences if isinstance(entry.edit, CorosyncChange))
    yield from (row.text for row in _rows(edits, quote))
    everywhere = Layer.CIB, tuple(_compared(drift).get(Layer.CIB, ()))
    for layer, nodes, text, _ in _rows(notes, quote):
        yield (
            text
            if (layer, nodes) == everywhere
            else prefixed(f"{_title(layer, nodes, quote)}: ", text)
        )


def _compared(drift: Drift) -> dict[Layer, list[str]]:
    return {
        layer: [entry.node for entry in drift.compared if entry.layer is layer and entry.node]
        for layer in dict.fromkeys(entry.layer for entry in drift.compared)
    }


def _on(nodes: Iterable[str], quote: Quote) -> str:
    names = list(map(quote, nodes))
    return f"on {listed(names, len(names))}" if names else ""


def _title(layer: Layer, nodes: Iterable[str], quote: Quote) -> str:
    return f"{_TITLES[layer]} {_on(nodes, quote)}".rstrip()


def _gaps(drift: Drift) -> list[NotCompared]:
    return sorted(drift.not_compared, key=lambda gap: not gap.is_required)


def _gap_text(gap: NotCompared) -> str:
    return f"{gap.node}: {gap.text}" if gap.node else gap.text


def lines(drift: Drift, verbose: bool) -> Iterator[list[Piece]]:
    def shortened(rows: list[list[Piece]]) -> list[list[Piece]]:
        if verbose or len(rows) <= MAX_SHOWN:
            return rows
        return [*rows[:MAX_SHOWN], [("dim", f"  and {len(rows) - MAX_SHOWN} more (-v shows them)")]]

    yield [HANG, _headline(drift)]
    yield from shortened([[("", "  "), HANG, ("", row)] for row in _sentences(drift, for_terminal)])
    # The evidence matters most if nothing was found.
    evidence = _compared(drift) if verbose or not drift.differences else {}
    if evidence or drift.not_compared:
        yield []
    for layer, names in evidence.items():
        yield [("dim", f"compared: {_title(layer, names, for_terminal)}")]
    yield from shortened(
        [
            [
                ("error" if gap.is_required else "dim", "not compared: "),
                HANG,
                ("", for_terminal(_gap_text(gap))),
            ]
            for gap in _gaps(drift)
        ]
    )


def markdown(drift: Drift) -> Iterator[str]:
    yield f"**{_headline(drift)[1]}**"
    if drift.differences:
        yield from ("", *(f"* {sentence}" for sentence in _sentences(drift, for_markdown)))
    yield from ("", "Notes:", "")
    for layer, names in _compared(drift).items():
        yield f"* compared: {_title(layer, names, for_markdown)}"
    yield from (f"* not compared: {for_markdown(_gap_text(gap))}" for gap in _gaps(drift))


def document(drift: Drift) -> dict[str, object]:
    return {
        "differences": [
            {"in": layer.value, "nodes": list(nodes), "message": text, **location_object(at)}
            for layer, nodes, text, at in _rows(drift.differences, masked)
        ],
        "compared": [
            {"in": layer.value, "nodes": nodes} for layer, nodes in _compared(drift).items()
        ],
        "not_compared": [
            {"message": masked(gap.text), "node": gap.node or None, "required": gap.is_required}
            for gap in _gaps(drift)
        ],
    }
