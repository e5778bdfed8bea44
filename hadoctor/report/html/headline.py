"""Writes the verdict at the top of the page. Bad news comes first, and good news only if it is certain."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hadoctor.diagnosis.health import judge_health
from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.report.cluster_state import describe_state
from hadoctor.report.entry import may_block
from hadoctor.report.health import describe_unexamined, describe_verdict
from hadoctor.report.html.clusters import DrawnCluster
from hadoctor.report.html.findings import NOW, Sections
from hadoctor.report.text import Piece
from hadoctor.thing import node

STYLE_ORDER = ("error", "warning", "good")
INCOMPLETE = "warning", "Not everything could be checked"


def statements(
    report: Report,
    sections: Sections,
    clusters: Sequence[DrawnCluster],
    totals: Mapping[Severity, str],
) -> list[Piece]:
    """Returns the styled statements for the top of the page. The first one is the headline. `totals` has the
    number of findings of each severity, in words."""
    pieces = [
        (style, f"{cluster.name}: {words}" if len(clusters) > 1 else words)
        for cluster in clusters
        for style, words in _survival_statements(cluster)
    ]
    verdict = judge_health(report)
    problems = {level: words for level, words in totals.items() if level > Severity.INFO}
    if problems:
        style, words = max(problems).word, " and ".join(problems.values())
    elif report.coverage:
        observed = [cluster.observed_nodes[0] for cluster in clusters if cluster.observed_nodes]
        state = describe_state(observed[0].facts) if len(observed) == 1 else ""
        style, words = as_sentence(describe_verdict(verdict, state))
    elif verdict.has_gaps or report.dropped or not report.inputs:
        style, words = INCOMPLETE
    elif report.only_some_rules:
        style, words = as_sentence(describe_verdict(verdict))
    else:
        style, words = "good", "No errors or warnings"
    summary = style, "; ".join(filter(None, (words, describe_unexamined(verdict))))
    if urgent := _urgent_statement(sections):
        # The good news about surviving the loss of a node assumes a cluster that works, so it is left out.
        return [urgent, summary, *(piece for piece in pieces if piece[0] != "good")]
    if problems and (verdict.has_gaps or (report.coverage and report.coverage.caveats)):
        pieces.append(INCOMPLETE)
    if problems and [style for style, _ in pieces] == ["good"]:
        return [(summary[0], f"{pieces[0][1]}, but has {summary[1]}")]
    # Of the statements with the same style, the verdict on live nodes comes first.
    pieces.insert(0 if report.coverage and not problems else len(pieces), summary)
    return sorted(pieces, key=lambda piece: STYLE_ORDER.index(piece[0]))


def as_sentence(piece: Piece) -> Piece:
    style, words = piece
    return style, words[:1].upper() + words[1:]


def _urgent_statement(sections: Sections) -> Piece | None:
    """Returns the statement about the first current problem or blocking finding, or None if there is
    neither."""
    for title, causes in sections.items():
        for cause in causes:
            first = cause.shown.reported
            if title == NOW:
                label = "Probable cause" if cause.consequences else "Problem"
                # The nodes are named unless the finding is about them anyway.
                where = (
                    f" on {listed(first.on)}"
                    if set(map(node, first.on)) - set(first.finding.about)
                    else ""
                )
                worst = max(reported.severity for reported in cause.findings)
                return worst.word, f"{label}{where}: {first.finding.message}"
            if may_block(first):
                return (
                    "error",
                    f"{first.finding.at.source.name} does not work: {first.finding.message}",
                )
    return None


def _survival_statements(cluster: DrawnCluster) -> Iterator[Piece]:
    verdict, pacemaker = cluster.verdict, cluster.pacemaker
    if verdict is None or verdict.unchecked or pacemaker is None:
        return
    never = [
        down.resource
        for down in verdict.always_down
        if not pacemaker.resources[down.resource].is_left_inactive
    ]
    fatal = [loss.node for loss in verdict.losses if loss.has_outage]
    unknown = [loss.node for loss in verdict.losses if loss.unchecked]
    if never:
        yield "error", f"Down even with all nodes online: {listed(never)}"
    if fatal:
        which = "any node" if 1 < len(fatal) == len(verdict.nodes) else " or ".join(fatal)
        yield "error", f"Does not survive the loss of {which}"
    if unknown:
        yield "warning", f"The loss of {listed(unknown)} was not checked"
    if verdict.losses and not (never or fatal or unknown or cluster.degraded):
        caveat = ", as far as checked" if any(loss.unverified for loss in verdict.losses) else ""
        yield "good", f"Survives the loss of any one node{caveat}"
