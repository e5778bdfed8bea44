"""Writes the verdict at the top of the page. Bad news comes first, and good news only if it is certain."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.report.cluster_state import describe_state
from hadoctor.report.html.clusters import DrawnCluster
from hadoctor.report.html.findings import NOW, Sections, counts
from hadoctor.report.text import Piece
from hadoctor.thing import node

STYLE_ORDER = ("error", "warning", "good")


def statements(
    sections: Sections, clusters: Sequence[DrawnCluster], *, incomplete: bool, only_some_rules: bool
) -> list[Piece]:
    """Returns the styled statements for the top of the page. The first one is the headline."""
    pieces = [
        (style, f"{cluster.name}: {words}" if len(clusters) > 1 else words)
        for cluster in clusters
        for style, words in _survival_statements(cluster)
    ]
    if urgent := _urgent_statement(sections):
        # The good news about surviving the loss of a node assumes a cluster that works, so it is left out.
        return [urgent, *(piece for piece in pieces if piece[0] != "good")]
    problems = {level: words for level, words in counts(sections).items() if level > Severity.INFO}
    if incomplete:
        pieces.append(("warning", "Not everything could be checked"))
    if problems:
        words, worst = " and ".join(problems.values()), max(problems).word
        if [style for style, _ in pieces] == ["good"]:
            return [(worst, f"{pieces[0][1]}, but has {words}")]
        pieces.append((worst, words))
    elif only_some_rules:
        pieces.append(("good", "The selected rules found no problems"))
    elif not incomplete:
        observers = clusters[0].observed_nodes if len(clusters) == 1 else ()
        if observers:
            pieces.insert(0, ("good", f"Healthy: {describe_state(observers[0].facts)}"))
        else:
            pieces.append(("good", "No errors or warnings"))
    return sorted(pieces, key=lambda piece: STYLE_ORDER.index(piece[0]))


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
            if first.finding.blocks:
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
    fatal = [loss.node for loss in verdict.losses if loss.down]
    unknown = [loss.node for loss in verdict.losses if loss.unchecked]
    if never:
        yield "error", f"Down even with all nodes online: {listed(never)}"
    if fatal:
        which = "any node" if 1 < len(fatal) == len(verdict.nodes) else " or ".join(fatal)
        yield "error", f"Does not survive the loss of {which}"
    if unknown:
        yield "warning", f"The loss of {listed(unknown)} was not checked"
    if verdict.losses and not (never or fatal or unknown or cluster.degraded):
        yield "good", "Survives the loss of any one node"
