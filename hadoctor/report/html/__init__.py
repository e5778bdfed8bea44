"""`--format html` writes one self-contained page, with a picture of each cluster and the findings.

* This module assembles the page, and `headline` writes the statements at its top.
* `clusters` finds the clusters of a run. `table` draws one, from its `rows`, `views`, `membership` and
  `captions`.
* `findings` writes the findings, and `incidents` the events in the logs, with a `timeline`.
* `markup` escapes all text and provides the frame of every page.
* `page.js` only switches between views and filters: it computes nothing."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from typing import TextIO

from hadoctor.command import plain_lines
from hadoctor.diagnosis.cures import Cure
from hadoctor.diagnosis.current_transition import headline_without_results
from hadoctor.diagnosis.health import judge_health
from hadoctor.diagnosis.next_command import NextCommand, step_for_a_person
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.report.bundles import describe_collection_time, format_date, used_origins
from hadoctor.report.gaps import dropped_sentences, skipped_lines, unchecked_by_node, unread_lines
from hadoctor.report.html import findings
from hadoctor.report.html.clusters import DrawnCluster, clusters_of
from hadoctor.report.html.headline import as_sentence, statements
from hadoctor.report.html.incidents import incident_section
from hadoctor.report.html.markup import (
    Html,
    bullets,
    code,
    collapsible,
    join,
    page,
    prose,
    styled,
    tag,
)
from hadoctor.report.html.table import picture
from hadoctor.report.next_step import next_line
from hadoctor.report.pasted import (
    describe_lines,
    describe_pasted_verdict,
    describe_recognised,
    requests_for_output,
)
from hadoctor.report.services import describe_services
from hadoctor.report.summary import baseline_lines, describe_targets
from hadoctor.report.text import plural, printable
from hadoctor.report.uncounted import uncounted_lines, uncounted_total


def render(report: Report, stream: TextIO, diagnosis: Diagnosis | None = None) -> None:
    verdicts = {verdict.path: verdict for verdict in report.verdicts or ()}
    clusters = [
        cluster._replace(verdict=verdicts.get(cluster.path))
        for cluster in clusters_of(report.subjects)
    ]
    written_at = time.strftime("%Y-%m-%d %H:%M %Z")
    stream.write(document(report, clusters, written_at, diagnosis))


def document(
    report: Report,
    clusters: Sequence[DrawnCluster],
    written_at: str,
    diagnosis: Diagnosis | None = None,
) -> str:
    """Returns the whole page."""
    sections = findings.sections(report, live=any(cluster.observed_nodes for cluster in clusters))
    verdict = judge_health(report)
    # Without a finding, it is not known which cluster has the fault.
    has_problem = bool(sections.get(findings.NOW) or (verdict.faults and not verdict.has_findings))
    clusters = [cluster._replace(has_problem=has_problem) for cluster in clusters]
    gaps = list(_gaps(report))
    totals = findings.counts(report, sections, is_diagnosis=diagnosis is not None)
    (tone, headline), *others = statements(report, sections, clusters, totals)
    pasted = diagnosis.snapshots.pasted if diagnosis else None
    if diagnosis and pasted:
        if not verdict.has_findings and tone != "error":
            tone, headline = as_sentence(describe_pasted_verdict(diagnosis))
        others = [
            ("plain", describe_recognised(pasted)),
            *(("plain", f"In the text: {line}") for line in describe_lines(pasted, verbose=False)),
            *(as_sentence(("warning", text)) for text in requests_for_output(diagnosis)),
        ]
    if report.account.headline:
        # What the cluster is doing comes first, but a healthy cluster may be moving resources too.
        others.insert(0, (tone, headline))
        tone, headline = tone if tone == "error" else "warning", report.account.headline
        if diagnosis and not pasted:
            headline = headline_without_results(report.account, diagnosis.snapshots)
    when = (
        describe_collection_time(diagnosis)
        if diagnosis and used_origins(diagnosis)
        else f"page written {written_at}"
    )
    about = (f"hadoctor {report.version}", describe_targets(report), when)
    recent = report.related_incident
    step = step_for_a_person(diagnosis) if diagnosis else None
    header = tag(
        "header",
        _services(diagnosis),
        tag("h1", headline, class_=tone),
        *(tag("p", styled([piece])) for piece in others),
        bullets([*gaps, prose(recent)] if recent else gaps, "warning"),
        _next_step(step) if step else "",
        bullets(filter(None, [uncounted_total(report)])),
        bullets(baseline_lines(report.baseline, verbose=False) if report.baseline else ()),
        tag("p", " · ".join(filter(None, about)), class_="dim"),
        tag("a", "Skip to the findings", href="#findings", class_="skip"),
    )
    pictures = [picture(cluster, _severity_by_resource(report, cluster)) for cluster in clusters]
    drawn = tag("div", *pictures, id="pictures") if any(pictures) else ""
    history = diagnosis.history if diagnosis and pasted else report.account.history
    incident = incident_section(history, report.account.incident) if history else ""
    cards, infos = findings.cards(sections, totals)
    appendix = join(infos, *_background(report, diagnosis))
    main: list[str]
    if sections.get(findings.NOW) or incident:
        problems = tag("section", cards, id="findings")
        main = [problems, drawn] if sections.get(findings.NOW) else [drawn, problems]
        # The incident goes below the findings and the pictures if the findings have a cause, else above
        # them.
        main.insert(2 if report.causes else 0, incident)
        main.append(tag("section", appendix, class_="wide"))
    else:
        main = [drawn, tag("section", cards, appendix, id="findings")]
    name = clusters[0].name if len(clusters) == 1 else "hadoctor"
    return page(f"{name}: {headline}", header, *main)


def _next_step(step: NextCommand | Cure) -> Html:
    if isinstance(step, Cure):
        advice = tag("p", styled(next_line(step)[1:]))
        steps = "\n".join(map(printable, plain_lines(step.steps)))
        return tag("div", advice, tag("pre", steps)) if steps else advice
    return tag("p", styled(next_line(step)[:-1]), code(step.command))


def _services(diagnosis: Diagnosis | None) -> Html:
    """Returns the line with the services, for the diagnosis of nodes."""
    if diagnosis is None or diagnosis.snapshots.pasted:
        return Html()
    return tag("p", f"Services: {describe_services(service_overview(diagnosis.snapshots))}")


def _severity_by_resource(report: Report, cluster: DrawnCluster) -> dict[str, Severity]:
    """Returns the worst severity among the findings about each resource of this cluster."""
    places = (cluster.path, *(observer.prefix for observer in cluster.observed_nodes))
    return {
        name: reported.severity
        for reported in sorted(report.findings, key=lambda reported: reported.severity)
        if reported.finding.at.source.name.startswith(places)
        for name in findings.resources(reported)
    }


def _gaps(report: Report) -> Iterator[str]:
    yield from (f"{item.path}: not checked: {item.error}" for item in report.unreadable)
    yield from unchecked_by_node(report.unseen)
    yield from dropped_sentences(report.dropped, verbose=True)
    if report.coverage:
        yield from report.coverage.caveats
    for broken in report.broken:
        yield f"{broken.code} failed on {broken.input}, which is a bug in hadoctor: {broken.error}"


def _background(report: Report, diagnosis: Diagnosis | None) -> Iterator[Html]:
    """Yields the appendix: uncounted findings, inputs, skipped checks and suppressions."""
    inputs = [item.path for item in report.inputs if not item.error]
    if diagnosis and used_origins(diagnosis):
        inputs = [
            (
                f"{origin.path}: {origin.tool} of {origin.node}, collected"
                f" {format_date(origin.collected_at, origin.zone)}"
            )
            for origin in used_origins(diagnosis)
        ]
    if uncounted_total(report):
        yield collapsible(uncounted_total(report), bullets(uncounted_lines(report)))
    yield collapsible("Inputs", bullets([*inputs, *unread_lines(report.unread, verbose=True)]))
    # The first line of `skipped_lines` is its title, which is dropped.
    _, *reasons = [styled(line) for line in skipped_lines(report) if line] or [Html()]
    yield collapsible(plural(len(report.skipped), "unchecked item"), bullets(reasons))
    notes = [
        f"{comment.at.source.name}:{comment.at.line}: {comment.why}" for comment in report.unused
    ]
    if report.suppressed:
        notes.append(f"{plural(report.suppressed, 'finding')} suppressed by comments")
    yield bullets(notes, "dim")
