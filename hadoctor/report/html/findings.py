"""The findings as cards, with current problems first. Repeats of a rule are folded."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from hadoctor.engine import Cause, Report
from hadoctor.finding import Reported, Severity
from hadoctor.hint import Hint
from hadoctor.report import entry
from hadoctor.report.causes import FoldedCause, causes_by_section, fold_causes
from hadoctor.report.fold import fold
from hadoctor.report.frame import frame
from hadoctor.report.hints import (
    HINT_TITLES,
    format_hint,
    is_unexplained,
    redact_hint,
    style_detail,
)
from hadoctor.report.html.markup import Html, bullets, collapsible, join, prose, styled, tag
from hadoctor.report.text import plural
from hadoctor.rule import When
from hadoctor.thing import ThingKind

NOW, CONFIGURATION, LOGS = "Current problems", "In the configuration", "In the logs"
TITLES = {
    When.NOW: NOW,
    When.NOW_WITHOUT_OUTAGE: "In the current state",
    When.SETUP: CONFIGURATION,
    When.PAST: LOGS,
}
INFO = "For information"
COLUMNS = 64
"""The width of a code frame, in characters."""
MAX_FRAMES = 10
"""The number of findings of one rule that get a code frame, to keep the page small. Also limits the marks
in a frame."""
Sections = dict[str, list[FoldedCause]]


def sections(report: Report, *, live: bool) -> Sections:
    """Returns the findings by section title. `live` says whether the state of a node is known, and not only
    files."""
    if not live:
        causes = [FoldedCause(shown, ()) for shown in fold(report.findings)]
        # Findings that make a program reject the file come first, and then the most severe.
        causes.sort(
            key=lambda cause: (not entry.may_block(cause.findings[0]), -cause.findings[0].severity)
        )
        return {"": causes}
    known = {id(reported) for cause in report.causes for reported in cause.findings}
    # Only the findings of nodes are in `report.causes`. If `check` was also given files, each of their
    # errors and warnings becomes a cause of its own.
    file_causes = [
        Cause(reported)
        for reported in report.findings
        if reported.severity > Severity.INFO and id(reported) not in known
    ]
    infos = fold(reported for reported in report.findings if reported.severity is Severity.INFO)
    by_section = causes_by_section(fold_causes((*report.causes, *file_causes)))
    parts = {TITLES[when]: causes for when, causes in by_section.items()}
    return parts | {INFO: [FoldedCause(info, ()) for info in infos]}


def resources(*findings: Reported) -> list[str]:
    topics = (topic for reported in findings for topic in reported.finding.about)
    return list(dict.fromkeys(topic.name for topic in topics if topic.kind is ThingKind.RESOURCE))


def counts(report: Report, parts: Sections, *, is_diagnosis: bool) -> dict[Severity, str]:
    """Returns a phrase such as `2 errors` for each severity, the worst first. As on the terminal, a diagnosis
    counts every finding, and `check` those that it shows."""
    shown = (reported for part in parts.values() for cause in part for reported in cause.findings)
    totals = Counter(reported.severity for reported in (report.findings if is_diagnosis else shown))
    return {
        level: plural(totals[level], "info finding" if level is Severity.INFO else level.word)
        for level in sorted(totals, reverse=True)
    }


def cards(parts: Sections, totals: dict[Severity, str]) -> tuple[Html, Html]:
    """Returns the cards of the problems and those of a node's info findings. They are separate so that the
    pictures can go between them."""
    heading = tag("h2", "Findings")
    if not any(parts.values()):
        return join(heading, tag("p", "No findings.")), Html()
    buttons = (
        tag("button", words, data_severity=level.word, class_=level.word)
        for level, words in totals.items()
    )
    search = tag("input", type="search", placeholder="Search", aria_label="Search findings")
    reset = tag("button", "Show all", id="reset", hidden=True)
    numbers: Counter[str] = Counter()
    shown = {
        title: tag(
            "div", tag("h3", title) if title else "", *_cards_by_rule(part, numbers), class_="part"
        )
        for title, part in parts.items()
        if part
    }
    infos = shown.pop(INFO, Html())
    controls = tag("div", *buttons, search, reset, class_="controls", role="search", hidden=True)
    status = tag("p", id="shown", role="status", class_="dim")
    return join(heading, controls, status, *shown.values()), infos


def _cards_by_rule(causes: Sequence[FoldedCause], numbers: Counter[str]) -> Iterator[Html]:
    """Yields the cards, grouped by rule. Of more than three cards of a rule, all but the first are
    collapsed. `numbers` counts the cards of each rule across all sections, so that each gets a unique
    anchor."""
    rules: dict[tuple[str, Severity], list[Html]] = {}
    for cause in causes:
        reported = cause.shown.reported
        numbers[reported.code] += 1
        rules.setdefault((reported.code, reported.severity), []).append(
            _card(cause, numbers[reported.code])
        )
    for (code, _), rule_cards in rules.items():
        shown = 1 if len(rule_cards) > 3 else len(rule_cards)
        yield from rule_cards[:shown]
        yield collapsible(f"{len(rule_cards) - shown} more of {code}", *rule_cards[shown:])


def _card(cause: FoldedCause, number: int) -> Html:
    reported, finding = cause.shown.reported, cause.shown.reported.finding
    anchor = f"{reported.code}-{number}"
    place = finding.at.source.name + (f":{finding.at.line}" if entry.has_lines(finding.at) else "")
    seen = list(entry.cited_outputs(reported))
    paragraphs = (
        *(("Seen", text) for text in seen),
        ("Why", finding.why),
        ("Fix", prose(finding.fix.title) if finding.fix else ""),
        ("Also", entry.format_covered(cause.shown.covered, cause.shown.reported.finding)),
    )
    follows = (
        join(_label(other), f"{_node_suffix(other)}: {other.finding.message}")
        for other in cause.consequences
    )
    link = tag("a", f"{reported.code} {reported.name}", href=f"#{anchor}")
    return tag(
        "article",
        tag(
            "p",
            styled([entry.styled_severity(reported)]),
            " ",
            link,
            _node_suffix(reported),
            class_="label",
        ),
        tag("h4", finding.message),
        tag("p", place, class_="dim") if entry.has_lines(finding.at) or not seen else "",
        _frame(reported) if number <= MAX_FRAMES else "",
        *(tag("p", tag("b", f"{word}: "), text) for word, text in paragraphs if text),
        *_hints(cause),
        join(tag("p", tag("b", "Consequences:")), bullets(follows)) if cause.consequences else "",
        id=anchor,
        data_severity=" ".join(
            dict.fromkeys(other.severity.word for other in (*cause.findings, *cause.shown.covered))
        ),
        data_about=" ".join(resources(*cause.findings, *cause.shown.covered)),
    )


def _hints(cause: FoldedCause) -> Iterator[Html]:
    """Yields the hints of a cause, such as what changed before the problem. They are expanded if
    they are the only explanation, otherwise collapsed."""
    for kind in dict.fromkeys(hint.kind for hint in cause.hints):
        items = bullets(_hint(redact_hint(hint)) for hint in cause.hints if hint.kind is kind)
        title = tag("summary", tag("b", HINT_TITLES[kind].capitalize()))
        is_related = any(hint.is_related for hint in cause.hints if hint.kind is kind)
        yield tag("details", title, items, open=is_related and is_unexplained(cause.shown.reported))


def _hint(hint: Hint) -> Html:
    lines = Html("\n".join(styled([style_detail(line)]) for line in hint.details))
    return join(format_hint(hint), tag("pre", lines, tabindex=0) if lines else "")


def _label(reported: Reported) -> Html:
    return join(styled([entry.styled_severity(reported)]), f" {reported.code}")


def _node_suffix(reported: Reported) -> str:
    return f" on {', '.join(reported.on)}" if reported.on else ""


def _frame(reported: Reported) -> Html:
    marks = [mark for mark in entry.marks_of(reported) if entry.has_lines(mark.at)]
    if not marks:
        return Html()
    # A finding may list hundreds of places.
    lines = frame(
        marks[:MAX_FRAMES],
        COLUMNS,
        entry.corrected_line(reported.finding.fix) if reported.finding.fix else "",
    )
    more = tag("p", "Further places are not shown.") if marks[MAX_FRAMES:] else ""
    return join(tag("pre", Html("\n".join(map(styled, lines))), tabindex=0), more)
