"""The terminal report of `diagnose --all`: the status of each node, then the causes as in `board`. Findings
that the nodes share are shown once."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.health import judge_health
from hadoctor.diagnosis.urgency import layer_of, shown_severity
from hadoctor.facts.node.gaps import Unseen
from hadoctor.finding import Severity
from hadoctor.report.board import COLUMNS, BoardInfo, body_lines, headline_lines
from hadoctor.report.bundles import bundle_lines, describe_collection_time
from hadoctor.report.cluster_state import describe_state, unused_layers
from hadoctor.report.gaps import unchecked_sentences
from hadoctor.report.grid import grid
from hadoctor.report.layer_status import (
    AFFECTED,
    BOARD_SIGNS,
    UNKNOWN_SIGN,
    broken_sign,
    status_line,
    why_broken,
    why_unverified,
)
from hadoctor.report.node_messages import describe_nodes, finding_with_nodes
from hadoctor.report.summary import describe_targets
from hadoctor.report.text import HANG, Lines, Piece, plural, printable, width
from hadoctor.rule import LAYERS

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Member
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.engine import Report
    from hadoctor.report.short_report import ShortReport


UNREACHABLE = ("error", "?")
LEGEND = {
    BOARD_SIGNS[Severity.ERROR]: "error",
    BOARD_SIGNS[Severity.WARNING]: "warning",
    AFFECTED: "consequence",
    UNKNOWN_SIGN: "not checked",
    UNREACHABLE: "unreachable",
}


def document(
    diagnosis: Diagnosis,
    short: ShortReport,
    columns: int,
    *,
    verbose: bool = False,
) -> Lines:
    report, snapshots = diagnosis.report, diagnosis.snapshots
    members, unreachable = snapshots.members, snapshots.unreachable
    names = [*(member.name for member in members), *(peer.name for peer in unreachable)]
    count = (f"{len(members)} of " if unreachable else "") + plural(len(names), "node")
    gaps = [*_unchecked_lines(diagnosis, names), *_unreachable_lines(diagnosis)]
    when = f"checked in {snapshots.seconds:.1f} s"
    if snapshots.bundle_origins:
        when = describe_collection_time(diagnosis)
    if report.coverage:
        gaps += [[HANG, ("warning", printable(caveat))] for caveat in report.coverage.caveats]
    rows = _signs_by_layer(diagnosis)
    layers = list(_layer_table(names, rows, columns) if verbose else _layer_summary(names, rows))
    # The body leaves out the nodes that could not be checked and their unknown state: `gaps` has the lines
    # about those.
    shown = report._replace(
        findings=tuple(finding_with_nodes(reported, names) for reported in report.findings),
        inputs=tuple(item for item in report.inputs if item.path not in names),
        unseen=(),
    )
    board_info = BoardInfo(
        f"{count}: {describe_targets(report)} ({when})",
        short,
        describe_state(*(member.facts for member in snapshots.members)),
    )
    yield from headline_lines(report)
    yield [HANG, ("path", board_info.title)]
    yield from layers
    background = bundle_lines(diagnosis, verbose=verbose) if snapshots.bundle_origins else ()
    yield from body_lines(
        shown, judge_health(report), board_info, verbose, columns, background, gaps
    )


def _signs_by_layer(diagnosis: Diagnosis) -> dict[str, list[Piece]]:
    """Returns the sign of each node in each layer that is in use. The unreachable nodes come last."""
    report, members = diagnosis.report, diagnosis.snapshots.members
    node_reports = {member.name: _report_for_node(report, member) for member in members}
    rows = {}
    for name in LAYERS:
        signs = [_sign(node_reports[member.name], member.name, name) for member in members]
        unreachable_signs = [
            _worst_sign(report, peer.name, name) or UNREACHABLE
            for peer in diagnosis.snapshots.unreachable
        ]
        used = [name not in unused_layers(member.facts) for member in members]
        # A node is not shown as healthy in a layer that it does not have.
        signs = [
            sign if in_use or sign != BOARD_SIGNS[None] else UNKNOWN_SIGN
            for sign, in_use in zip(signs, used, strict=True)
        ]
        if any(used) or set(signs) != {UNKNOWN_SIGN}:
            rows[name] = signs + unreachable_signs
    return rows


def _layer_summary(names: Sequence[str], rows: Mapping[str, Sequence[Piece]]) -> Lines:
    """Yields a line for each node with layers that are not fine. Nodes with the same signs share a line,
    and one line stands for all nodes if they are alike."""
    fine = BOARD_SIGNS[None]
    has_findings = any({*signs} - {fine, UNKNOWN_SIGN} for signs in rows.values())
    nodes: dict[tuple[Piece, ...], list[str]] = {}
    for name, *signs in zip(names, *rows.values(), strict=True):
        nodes.setdefault(tuple(signs), []).append(name)
    # A layer that was checked on no node is named once, below the nodes.
    unchecked = {
        layer: UNKNOWN_SIGN
        for layer, signs in rows.items()
        if len(nodes) > 1 and {*signs} - {UNREACHABLE} == {UNKNOWN_SIGN}
    }
    lines = {}
    for column, subset in nodes.items():
        shown = {
            layer: sign
            for layer, sign in zip(rows, column, strict=True)
            if layer not in unchecked and (sign != fine or not has_findings)
        }
        if shown:
            label = printable(describe_nodes(subset, names)) if len(nodes) > 1 else ""
            lines[label] = status_line(shown)
            if UNREACHABLE in column:
                lines[label] += [("plain", "  "), UNREACHABLE, ("plain", " unreachable")]
    widest = max(map(width, lines), default=0)
    for label, line in lines.items():
        yield [("path", f"  {label}{' ' * (widest - width(label))}" if label else ""), *line]
    if unchecked:
        yield status_line(unchecked)


def _layer_table(names: Sequence[str], rows: Mapping[str, Sequence[Piece]], columns: int) -> Lines:
    """Yields the status table, with a row for each layer and a column for each node, and its legend."""
    yield from grid(names, rows, columns or COLUMNS)
    legend = [
        f"{sign[1]} {word}"
        for sign, word in LEGEND.items()
        if any(sign in row for row in rows.values())
    ]
    if legend:
        yield [("plain", "  "), HANG, ("dim", "  ".join(legend))]


def _report_for_node(report: Report, member: Member) -> Report:
    """Returns the report with its skipped checks and unknown state limited to this node."""
    # The names of all inputs that come from this node begin with the prefix.
    prefix = member.subject.prefix
    skipped = tuple(skip for skip in report.skipped if skip.input.startswith(prefix))
    return report._replace(
        skipped=skipped,
        # A skip without a location concerns the whole rule, which then does not count as checked on this
        # node.
        checked=report.checked - {skip.code for skip in skipped if skip.at is None},
        unseen=_unseen_on(report, member),
        health=report.health and report.health.of_node(prefix),
    )


def _unseen_on(report: Report, member: Member) -> tuple[Unseen, ...]:
    return tuple(entry for entry in report.unseen if entry.node.startswith(member.subject.prefix))


def _sign(report: Report, node_name: str, layer_name: str) -> Piece:
    """Returns the sign for the node `node_name` in a layer."""
    findings = [
        reported
        for reported in report.findings
        if layer_of(reported) == layer_name and reported.severity > Severity.INFO
    ]
    if worst := _worst_sign(report, node_name, layer_name):
        return worst
    # The node has no cause in this layer, but may have a consequence. A finding that only affects it counts
    # if it is about the running cluster (the codes RUN...).
    if any(
        node_name in reported.on
        or (node_name in reported.affects and reported.code.startswith("RUN"))
        for reported in findings
    ):
        return AFFECTED
    if why_broken(report, layer_name):
        return broken_sign(report)
    return UNKNOWN_SIGN if why_unverified(report, layer_name) else BOARD_SIGNS[None]


def _worst_sign(report: Report, node_name: str, layer_name: str) -> Piece | None:
    """Returns the sign for the worst cause on a node in a layer, or None if there is no cause. A cause is as
    bad as its consequences in that layer."""
    severities = (
        shown_severity(reported, cause.findings)
        for cause in report.causes
        if node_name in cause.finding.on and layer_of(cause.finding) == layer_name
        for reported in cause.findings
        if layer_of(reported) == layer_name
    )
    # BOARD_SIGNS has no entry for INFO, so the default gives None.
    return BOARD_SIGNS.get(max(severities, default=Severity.INFO))


def _unchecked_lines(diagnosis: Diagnosis, names: Sequence[str]) -> Lines:
    nodes: dict[str, list[str]] = {}
    for member in diagnosis.snapshots.members:
        for sentence in unchecked_sentences(_unseen_on(diagnosis.report, member)):
            nodes.setdefault(sentence, []).append(member.name)
    for sentence, subset in nodes.items():
        yield [HANG, ("warning", f"{printable(describe_nodes(subset, names))}: {sentence}")]


def _unreachable_lines(diagnosis: Diagnosis) -> Lines:
    nodes: dict[tuple[str, str], list[str]] = {}
    for peer in diagnosis.snapshots.unreachable:
        nodes.setdefault((peer.why, peer.hint), []).append(peer.name)
    for (why, hint), names in nodes.items():
        yield [HANG, ("error", printable(f"{', '.join(names)}: not checked: {why}"))]
        if hint:
            yield [("gutter", "  = "), ("plain", "fix: "), HANG, ("plain", printable(hint))]
