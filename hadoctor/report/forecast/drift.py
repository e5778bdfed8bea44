"""Formats how a cluster differs from its files."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.model.reload import CorosyncChange
from hadoctor.phrase import listed
from hadoctor.report.forecast import format_location, location_object
from hadoctor.report.forecast.corosync import Quote, describe_edit, for_markdown, for_terminal
from hadoctor.report.forecast.markdown import code_span
from hadoctor.report.masking import masked
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.scheduler.plan.drift import Drift, Layer, NotCompared
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span

MAX_SHOWN = 20
"""The maximum number of lines in each list without -v."""
_TITLES = {Layer.CIB: "the CIB", Layer.CONF: "corosync.conf", Layer.DAEMON: "the running corosync"}
_Row = tuple[str, Span | None]


def _headline(drift: Drift) -> Piece:
    if drift.differences:
        return (
            "error",
            "The cluster differs from the files. To match the files, it needs these edits.",
        )
    if drift.outcome is PlanOutcome.INCOMPLETE:
        return "error", "No difference was found, but not everything was compared."
    return "good", "The cluster matches the files."


def _groups(drift: Drift, quote: Quote) -> dict[tuple[Layer, tuple[str, ...]], list[_Row]]:
    """Returns the differences by where they are. Nodes with the same difference share a row."""
    by_text: dict[tuple[Layer, str], tuple[Span | None, dict[str, None]]] = {}
    for layer, node, edit in drift.differences:
        if isinstance(edit, CorosyncChange):
            text, at = describe_edit(edit, quote), original_span(edit.at) if edit.new else None
        else:
            text, at = quote(edit.text), edit.at
        by_text.setdefault((layer, text), (at, {}))[1][node] = None
    groups: dict[tuple[Layer, tuple[str, ...]], list[_Row]] = {}
    for (layer, text), (at, nodes) in by_text.items():
        groups.setdefault((layer, tuple(filter(None, nodes))), []).append((text, at))
    return groups


def _compared(drift: Drift) -> dict[Layer, list[str]]:
    return {
        layer: [entry.node for entry in drift.compared if entry.layer is layer and entry.node]
        for layer in dict.fromkeys(entry.layer for entry in drift.compared)
    }


def _title(layer: Layer, nodes: Iterable[str], quote: Quote) -> str:
    names = list(map(quote, nodes))
    return _TITLES[layer] + (f" on {listed(names, len(names))}" if names else "")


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
    for (layer, nodes), rows in _groups(drift, for_terminal).items():
        yield from ([], [("path", f"{_title(layer, nodes, for_terminal)}:")])
        yield from shortened(
            [
                [
                    ("", "  "),
                    HANG,
                    ("", text),
                    ("dim", printable(f"  {format_location(at)}" if at else "")),
                ]
                for text, at in rows
            ]
        )
    yield []
    for layer, names in _compared(drift).items():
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
    for (layer, nodes), rows in _groups(drift, for_markdown).items():
        yield from ("", f"In {_title(layer, nodes, for_markdown)}:", "")
        for text, at in rows:
            yield f"* {code_span(format_location(at))} {text}" if at else f"* {text}"
    yield from ("", "Notes:", "")
    for layer, names in _compared(drift).items():
        yield f"* compared: {_title(layer, names, for_markdown)}"
    yield from (f"* not compared: {for_markdown(_gap_text(gap))}" for gap in _gaps(drift))


def document(drift: Drift) -> dict[str, object]:
    return {
        "differences": [
            {"in": layer.value, "nodes": list(nodes), "message": text, **location_object(at)}
            for (layer, nodes), rows in _groups(drift, masked).items()
            for text, at in rows
        ],
        "compared": [
            {"in": layer.value, "nodes": nodes} for layer, nodes in _compared(drift).items()
        ],
        "not_compared": [
            {"message": masked(gap.text), "node": gap.node or None, "required": gap.is_required}
            for gap in _gaps(drift)
        ],
    }
