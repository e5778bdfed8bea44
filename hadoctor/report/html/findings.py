"""The findings as cards, with current problems first. Repeats of a rule are folded."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.graph import section
from hadoctor.engine import Cause, Report
from hadoctor.finding import Lead, Reported, Severity
from hadoctor.report import board, entry
from hadoctor.report.board import Folded
from hadoctor.report.fold import fold
from hadoctor.report.html.markup import Html, bullets, folded, join, styled, tag
from hadoctor.report.text import frame, plural
from hadoctor.rule import When
from hadoctor.thing import Kind

NOW, CONFIGURATION, LOGS = "Current problems", "In the configuration", "In the logs"
TITLES = {
    When.NOW: NOW,
    When.STATE: "In the current state",
    When.SETUP: CONFIGURATION,
    When.PAST: LOGS,
}
INFO = "For information"
COLUMNS = 64
FRAMED = 10
"""Later findings of the same rule have no code frame, to keep the page small."""
Sections = dict[str, list[Folded]]


def sections(report: Report, *, live: bool) -> Sections:
    """`live`: whether the state of a node is known, and not only files."""
    if not live:
        found = [Folded(one, ()) for one in fold(report.findings)]
        found.sort(key=lambda c: (not c.findings[0].finding.blocks, -c.findings[0].severity))
        return {"": found}
    known = {id(reported) for cause in report.causes for reported in cause.findings}
    # `check` may have been given files besides the saved nodes.
    files = [
        Cause(reported)
        for reported in report.findings
        if reported.severity > Severity.INFO and id(reported) not in known
    ]
    infos = fold(reported for reported in report.findings if reported.severity is Severity.INFO)
    parts: Sections = {title: [] for title in TITLES.values()}
    for cause in board.folded((*report.causes, *files)):
        parts[TITLES[section(cause.findings)]].append(cause)
    return parts | {INFO: [Folded(info, ()) for info in infos]}


def resources(*findings: Reported) -> list[str]:
    things = (thing for one in findings for thing in one.finding.about)
    return list(dict.fromkeys(thing.name for thing in things if thing.kind is Kind.RESOURCE))


def counts(parts: Sections) -> dict[Severity, str]:
    """`2 errors`, the worst first."""
    found = Counter(cause.shown.reported.severity for part in parts.values() for cause in part)
    return {
        one: plural(found[one], "info finding" if one is Severity.INFO else one.word)
        for one in sorted(found, reverse=True)
    }


def cards(parts: Sections) -> tuple[Html, Html]:
    """The info findings of a node are separate, so that the pictures can come before them."""
    heading = tag("h2", "Findings")
    if not any(parts.values()):
        return join(heading, tag("p", "No findings.")), Html()
    buttons = (
        tag("button", words, data_severity=one.word, class_=one.word)
        for one, words in counts(parts).items()
    )
    search = tag("input", type="search", placeholder="Search", aria_label="Search findings")
    reset = tag("button", "Show all", id="reset", hidden=True)
    numbers: Counter[str] = Counter()
    shown = {
        title: tag(
            "div", tag("h3", title) if title else "", *_by_rule(part, numbers), class_="part"
        )
        for title, part in parts.items()
        if part
    }
    infos = shown.pop(INFO, Html())
    controls = tag("div", *buttons, search, reset, class_="controls", role="search", hidden=True)
    status = tag("p", id="shown", role="status", class_="dim")
    return join(heading, controls, status, *shown.values()), infos


def _by_rule(causes: Sequence[Folded], numbers: Counter[str]) -> Iterator[Html]:
    rules: dict[tuple[str, Severity], list[Html]] = {}
    for cause in causes:
        one = cause.shown.reported
        numbers[one.code] += 1
        rules.setdefault((one.code, one.severity), []).append(_card(cause, numbers[one.code]))
    for (code, _), found in rules.items():
        shown = 1 if len(found) > 3 else len(found)
        yield from found[:shown]
        yield folded(f"{len(found) - shown} more of {code}", *found[shown:])


def _card(cause: Folded, number: int) -> Html:
    one, found = cause.shown.reported, cause.shown.reported.finding
    anchor = f"{one.code}-{number}"
    place = found.at.source.name + (f":{found.at.line}" if entry.has_lines(found.at) else "")
    seen = list(entry.all_seen(one))
    facts = (
        *(("Seen", text) for text in seen),
        ("Why", found.why),
        ("Fix", found.fix.title if found.fix else ""),
        ("Also", entry.also(cause.shown.covered)),
    )
    follows = (
        join(_label(other), f"{_on(other)}: {other.finding.message}") for other in cause.follows
    )
    link = tag("a", f"{one.code} {one.name}", href=f"#{anchor}")
    return tag(
        "article",
        tag("p", styled([entry.severity(one)]), " ", link, _on(one), class_="label"),
        tag("h4", found.message),
        tag("p", place, class_="dim") if entry.has_lines(found.at) or not seen else "",
        _frame(one) if number <= FRAMED else "",
        *(tag("p", tag("b", f"{word}: "), text) for word, text in facts if text),
        *_leads(cause),
        join(tag("p", tag("b", "Consequences:")), bullets(follows)) if cause.follows else "",
        id=anchor,
        data_severity=one.severity.word,
        data_about=" ".join(resources(*cause.findings, *cause.shown.covered)),
    )


def _leads(cause: Folded) -> Iterator[Html]:
    """Open if they are all that there is, otherwise folded."""
    for kind in dict.fromkeys(lead.kind for lead in cause.leads):
        items = bullets(_lead(board.discreet(lead)) for lead in cause.leads if lead.kind is kind)
        title = tag("summary", tag("b", board.TITLES[kind].capitalize()))
        yield tag("details", title, items, open=board.unexplained(cause.shown.reported))


def _lead(lead: Lead) -> Html:
    lines = Html("\n".join(styled([board.detail(line)]) for line in lead.details))
    return join(board.sentence(lead), tag("pre", lines, tabindex=0) if lines else "")


def _label(one: Reported) -> Html:
    return join(styled([entry.severity(one)]), f" {one.code}")


def _on(one: Reported) -> str:
    return f" on {', '.join(one.on)}" if one.on else ""


def _frame(one: Reported) -> Html:
    marks = [mark for mark in entry.marks_of(one) if entry.has_lines(mark.at)]
    if not marks:
        return Html()
    # A finding may list hundreds of places.
    lines = frame(
        marks[:FRAMED], COLUMNS, entry.corrected(one.finding.fix) if one.finding.fix else ""
    )
    more = tag("p", "Further places are not shown.") if marks[FRAMED:] else ""
    return join(tag("pre", Html("\n".join(map(styled, lines))), tabindex=0), more)
