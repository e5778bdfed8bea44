"""`--format html`: one self-contained page, with a picture of each cluster and the findings.

* `clusters` finds the clusters of a run; `rows` orders their resources; `views` says what is in each
  cell now, with all nodes online, and without each node.
* `headline`, `table`, `losses` and `findings` write the parts of the page, and `document` joins them.
* `incidents` writes what happened according to the logs, and `lanes` draws it.
* `shell` surrounds every page, and `markup` escapes all text.
  `page.js` only switches between views and filters: it computes nothing.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from typing import TextIO

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.report.cluster_board import caveats, collected, date, state, used
from hadoctor.report.diagnosis import NORMAL, ONLY_PAST, recognised, wanted
from hadoctor.report.gaps import baseline_lines, by_node, total, unread
from hadoctor.report.gaps import lines as uncounted
from hadoctor.report.html import findings
from hadoctor.report.html.clusters import Cluster, clusters_of
from hadoctor.report.html.findings import NOW, Sections, counts
from hadoctor.report.html.incidents import diagnosed
from hadoctor.report.html.markup import Html, bullets, folded, join, page, styled, tag
from hadoctor.report.html.table import picture
from hadoctor.report.summary import judged_for, skipped
from hadoctor.report.text import Piece, plural
from hadoctor.thing import node


def render(
    report: Report, stream: TextIO, diagnosis: Diagnosis | None = None, *, selected: bool = False
) -> None:
    verdicts = {one.path: one for one in report.verdicts or ()}
    found = [one._replace(verdict=verdicts.get(one.path)) for one in clusters_of(report.subjects)]
    written = time.strftime("%Y-%m-%d %H:%M %Z")
    stream.write(document(report, found, written, diagnosis, selected=selected))


# The page of `check` and `diagnose`.


def document(
    report: Report,
    clusters: Sequence[Cluster],
    written: str,
    diagnosis: Diagnosis | None = None,
    *,
    selected: bool,
) -> str:
    """`selected`: whether only some rules ran."""
    parts = findings.sections(report, live=any(cluster.witnesses for cluster in clusters))
    clusters = [cluster._replace(troubled=bool(parts.get(findings.NOW))) for cluster in clusters]
    gaps = list(_gaps(report, diagnosis))
    incomplete = bool(gaps) or not report.inputs
    (tone, headline), *others = statements(
        parts, clusters, incomplete=incomplete, selected=selected
    )
    pasted = diagnosis.snapshots.pasted if diagnosis else None
    if pasted:
        if tone == "good" and not selected:
            past = diagnosis and diagnosis.history
            tone, headline = (
                ("warning", ONLY_PAST.capitalize()) if past else (tone, NORMAL.capitalize())
            )
        others = [("plain", recognised(pasted)), *(("warning", one) for one in wanted(pasted))]
    when = collected(diagnosis) if diagnosis and used(diagnosis) else f"page written {written}"
    about = (f"hadoctor {report.version}", judged_for(report), when)
    header = tag(
        "header",
        tag("h1", headline, class_=tone),
        *(tag("p", styled([one])) for one in others),
        bullets([*gaps, diagnosis.recent] if diagnosis and diagnosis.recent else gaps, "warning"),
        bullets(filter(None, [total(report)])),
        bullets(baseline_lines(report.baseline, verbose=False) if report.baseline else ()),
        tag("p", " · ".join(filter(None, about)), class_="dim"),
        tag("a", "Skip to the findings", href="#findings", class_="skip"),
    )
    pictures = [picture(cluster, _flagged(report, cluster)) for cluster in clusters]
    drawn = tag("div", *pictures, id="pictures") if any(pictures) else ""
    incident = diagnosed(diagnosis.history) if diagnosis and diagnosis.history else ""
    cards, infos = findings.cards(parts)
    rest = join(infos, *_background(report, diagnosis))
    main: list[str]
    if parts.get(findings.NOW) or incident:
        problems = tag("section", cards, id="findings")
        main = [problems, drawn] if parts.get(findings.NOW) else [drawn, problems]
        main.insert(2 if report.causes else 0, incident)
        main.append(tag("section", rest, class_="wide"))
    else:
        main = [drawn, tag("section", cards, rest, id="findings")]
    name = clusters[0].name if len(clusters) == 1 else "hadoctor"
    return page(f"{name}: {headline}", header, *main)


def _flagged(report: Report, cluster: Cluster) -> dict[str, Severity]:
    """The worst finding about each resource of this cluster."""
    places = (cluster.path, *(witness.prefix for witness in cluster.witnesses))
    return {
        name: reported.severity
        for reported in sorted(report.findings, key=lambda one: one.severity)
        if reported.finding.at.source.name.startswith(places)
        for name in findings.resources(reported)
    }


def _gaps(report: Report, diagnosis: Diagnosis | None) -> Iterator[str]:
    yield from (f"{one.path}: not checked: {one.error}" for one in report.unreadable)
    yield from by_node(report.unseen)
    yield from caveats(diagnosis) if diagnosis else ()
    for one in report.broken:
        yield f"{one.code} failed on {one.input}, which is a bug in hadoctor: {one.error}"


def _background(report: Report, diagnosis: Diagnosis | None) -> Iterator[Html]:
    inputs = [one.path for one in report.inputs if not one.error]
    if diagnosis and used(diagnosis):
        inputs = [
            f"{one.path}: {one.tool} of {one.node}, collected {date(one.taken, one.zone)}"
            for one in used(diagnosis)
        ]
    if total(report):
        yield folded(total(report), bullets(uncounted(report)))
    yield folded("Inputs", bullets([*inputs, *unread(report.unread, verbose=True)]))
    _, *reasons = [styled(line) for line in skipped(report) if line] or [Html()]
    yield folded(plural(len(report.skipped), "skipped check"), bullets(reasons))
    notes = [f"{one.at.source.name}:{one.at.line}: {one.why}" for one in report.unused]
    if report.suppressed:
        notes.append(f"{plural(report.suppressed, 'finding')} suppressed by comments")
    yield bullets(notes, "dim")


# The verdict at the top of the page. Bad news comes first, and good news only if it is certain.

RANKS = ("error", "warning", "good")


def statements(
    parts: Sections, clusters: Sequence[Cluster], *, incomplete: bool, selected: bool
) -> list[Piece]:
    """The first one is the headline."""
    found = [
        (style, f"{cluster.name}: {words}" if len(clusters) > 1 else words)
        for cluster in clusters
        for style, words in _survival(cluster)
    ]
    if urgent := _urgent(parts):
        # Predictions assume a cluster that works.
        return [urgent, *(one for one in found if one[0] != "good")]
    problems = {one: words for one, words in counts(parts).items() if one > Severity.INFO}
    if incomplete:
        found.append(("warning", "Not everything could be checked"))
    if problems:
        words, worst = " and ".join(problems.values()), max(problems).word
        if [style for style, _ in found] == ["good"]:
            return [(worst, f"{found[0][1]}, but has {words}")]
        found.append((worst, words))
    elif selected:
        found.append(("good", "The selected rules found no problems"))
    elif not incomplete:
        witnesses = clusters[0].witnesses if len(clusters) == 1 else ()
        if witnesses:
            found.insert(0, ("good", f"Healthy: {state(witnesses[0].facts)}"))
        else:
            found.append(("good", "No errors or warnings"))
    return sorted(found, key=lambda one: RANKS.index(one[0]))


def _urgent(parts: Sections) -> Piece | None:
    for title, causes in parts.items():
        for cause in causes:
            one = cause.shown.reported
            if title == NOW:
                label = "Probable cause" if cause.follows else "Problem"
                where = (
                    f" on {listed(one.on)}"
                    if set(map(node, one.on)) - set(one.finding.about)
                    else ""
                )
                worst = max(reported.severity for reported in cause.findings)
                return worst.word, f"{label}{where}: {one.finding.message}"
            if one.finding.blocks:
                return "error", f"{one.finding.at.source.name} does not work: {one.finding.message}"
    return None


def _survival(cluster: Cluster) -> Iterator[Piece]:
    verdict, pacemaker = cluster.verdict, cluster.pacemaker
    if verdict is None or verdict.unchecked or pacemaker is None:
        return
    never = [one.resource for one in verdict.never if not pacemaker.resources[one.resource].passive]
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
