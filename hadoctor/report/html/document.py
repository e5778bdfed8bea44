"""The page of `check` and `diagnose`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine.outcome import Report
from hadoctor.finding import Severity
from hadoctor.report.baseline import baseline_lines
from hadoctor.report.bundles import caveats, collected, date, used
from hadoctor.report.html import findings
from hadoctor.report.html.clusters import Cluster
from hadoctor.report.html.headline import statements
from hadoctor.report.html.incidents import diagnosed
from hadoctor.report.html.markup import Html, bullets, folded, join, styled, tag
from hadoctor.report.html.shell import page
from hadoctor.report.html.table import picture
from hadoctor.report.pasted import NORMAL, ONLY_PAST, recognised, wanted
from hadoctor.report.summary import judged_for, skipped
from hadoctor.report.text import plural
from hadoctor.report.uncounted import lines as uncounted
from hadoctor.report.uncounted import total
from hadoctor.report.unread import unread
from hadoctor.report.unseen import by_node


def document(
    report: Report,
    clusters: Sequence[Cluster],
    written: str,
    diagnosis: Diagnosis | None = None,
    *,
    selected: bool,
) -> str:
    """`selected`: whether only some rules ran."""
    parts = findings.sections(report, live=any(one.witnesses for one in clusters))
    clusters = [one._replace(troubled=bool(parts.get(findings.NOW))) for one in clusters]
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
    pictures = [picture(one, _flagged(report, one)) for one in clusters]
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
    places = (cluster.path, *(one.prefix for one in cluster.witnesses))
    return {
        name: one.severity
        for one in sorted(report.findings, key=lambda one: one.severity)
        if one.finding.at.source.name.startswith(places)
        for name in findings.resources(one)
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
