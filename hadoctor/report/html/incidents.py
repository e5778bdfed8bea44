"""The page of `hadoctor history`, and the incident on the page of a diagnosis."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor import __version__
from hadoctor.command import prefixed
from hadoctor.diagnosis.recent_incidents import main_incident
from hadoctor.facts.logs.incidents import History, Incident, Line
from hadoctor.phrase import listed
from hadoctor.report.history import words
from hadoctor.report.history.report import HistoryReport
from hadoctor.report.history.series import find_series
from hadoctor.report.history.words import TITLE
from hadoctor.report.html.markup import Html, bullets, collapsible, join, page, prose, tag
from hadoctor.report.html.timeline import Bar, EventMark, Lane, timeline_picture

MAX_FULL_INCIDENTS, MAX_RESOURCES = 100, 12
"""The maximum numbers of incidents shown in full, and of resources in a picture."""
MAX_TITLE = 100
"""The length of the longest cause that can serve as a title."""
CLUSTER_LANE = Lane("(cluster)")
"""The lane for incidents that are not about a particular node."""
LEGEND = {
    "decisive": "shows the cause",
    "runs": "runs the resources",
    "maybe": "possibly down",
    "out": "down",
}


def document(report: HistoryReport) -> str:
    history, incidents = report.history, report.history.incidents
    chosen = report.chosen_number or len(incidents)
    overview_text = (
        f"{words.incident_count(history).capitalize()} in {words.describe_logs(history)}"
    )
    is_single = len(incidents) == 1
    headline, cause = _title(incidents[0], history) if is_single else (overview_text, Html())
    tone = "" if incidents else "warning" if report.gaps or history.suspicious_lines else "good"
    about = (
        overview_text if is_single else "",
        words.describe_clock(history),
        f"hadoctor {__version__}",
    )
    header = tag(
        "header",
        tag("h1", headline, class_=tone),
        cause,
        bullets(
            [
                *report.gaps,
                *(
                    prose(prefixed(f"{label}: ", text))
                    for label, text in words.explain_leads(history)
                ),
                *words.describe_leads(history),
                *map(words.describe_skew, history.skews),
            ],
            "warning",
        ),
        tag("p", " · ".join(filter(None, about)), class_="dim"),
    )
    parts = [_full_incident(chosen, history)] if is_single else []
    if incidents[1:]:
        parts = [
            _overview(history, _shown_numbers(chosen, history)),
            _chosen_and_others(chosen, history),
        ]
    logs = (f"{node}: {', '.join(origins)}" for node, origins in report.origins.items() if origins)
    clocks = (_quote_line(line) for skew in history.skews for line in skew.lines)
    parts += (
        collapsible("Inputs", bullets(logs)),
        collapsible("How the clocks were compared", *clocks),
    )
    return page(f"hadoctor: {headline}", header, tag("section", *parts, class_="wide"))


def incident_section(history: History, incident: Incident | None) -> Html:
    """Returns the section about incidents for the page of a diagnosis, with `incident` in front."""
    chosen = incident if incident and incident in history.incidents else main_incident(history)
    return tag(
        "section",
        tag("h3", TITLE.capitalize(), class_="dim"),
        bullets(map(words.describe_skew, history.skews), "warning"),
        _chosen_and_others(history.incidents.index(chosen) + 1, history),
        tag("p", words.describe_clock(history), class_="dim"),
        class_="wide",
    )


def _title(incident: Incident, history: History) -> tuple[str, Html]:
    """Returns the title of an incident, and a paragraph with its cause if that is too long for the title."""
    if len(incident.cause) <= MAX_TITLE:
        return words.headline(incident, history), Html()
    what = f"incident on {incident.node}" if incident.node else "incident in the cluster"
    if incident.fenced:
        what = f"fencing of {listed(incident.fenced)}"
    return f"{words.format_time(incident.start, history)}: {what}", tag("p", incident.cause)


def _shown_numbers(chosen: int, history: History) -> list[int]:
    """Returns the numbers of the incidents that appear in full."""
    return sorted({chosen, *range(1, len(history.incidents) + 1)[-MAX_FULL_INCIDENTS:]})


def _chosen_and_others(chosen: int, history: History) -> Html:
    title, cause = _title(history.incidents[chosen - 1], history)
    others = [
        _collapsed_incident(n, history)
        for n in reversed(_shown_numbers(chosen, history))
        if n != chosen
    ]
    return join(
        tag(
            "div", tag("h2", title), cause, _full_incident(chosen, history), id=f"incident-{chosen}"
        ),
        tag("h2", "Other incidents") if others else "",
        *others,
    )


def _collapsed_incident(number: int, history: History) -> Html:
    title = tag("summary", _badge(number), words.headline(history.incidents[number - 1], history))
    return tag("details", title, _full_incident(number, history), id=f"incident-{number}")


def _overview(history: History, shown: Sequence[int]) -> Html:
    marks = [
        EventMark(
            lane=Lane(incident.node) if incident.node else CLUSTER_LANE,
            time=incident.start,
            number=number,
            title=words.headline(incident, history),
            target=f"incident-{number}",
            style="decisive" if incident.fenced or incident.outages else "",
        )
        for number, incident in enumerate(history.incidents, 1)
        if number in shown
    ]
    rows = []
    # Every incident is listed below the picture, so only a series needs a row of its own.
    for group in (group for group in reversed(find_series(history)) if group.recurrence):
        last = group.numbers[-1]
        text = words.headline(history.incidents[last - 1], history)
        link = tag("a", text, href=f"#incident-{last}") if last in shown else text
        repeats = tag("b", f" ({group.recurrence})", class_="warning")
        rows.append(join(_badge(last), tag("span", link, repeats)))
    cut = f"Only the latest {MAX_FULL_INCIDENTS} are shown in full; --incident N adds another one."
    lanes = _lanes(history, marks, ())
    return join(
        bullets(rows, "list"),
        # `[:-3]` drops the seconds from the time.
        timeline_picture(
            lanes, marks, (), lambda time: words.format_time(time, history)[:-3], chained=False
        ),
        _legend(
            {"decisive": "with an outage or fencing"} if any(mark.style for mark in marks) else {}
        ),
        tag("p", cut, class_="dim") if len(shown) < len(history.incidents) else "",
    )


def _full_incident(number: int, history: History) -> Html:
    incident = history.incidents[number - 1]

    def clock(time: float) -> str:
        return words.clock_time(time, incident, history)

    marks, steps = [], []
    for n, step in enumerate(incident.steps, 1):
        target, style = f"incident-{number}-{n}", "decisive" if step.shows_cause else ""
        title = f"{clock(step.time)} {step.node}: {step.text}"
        marks.append(
            EventMark(
                lane=Lane(step.node),
                time=step.time,
                number=n,
                title=title,
                target=target,
                style=style,
            )
        )
        what = tag("span", tag("time", clock(step.time)), " ", tag("b", step.node), " ", step.text)
        lines = [*map(_quote_line, step.lines)] or [tag("p", "Concluded from the other steps.")]
        summary = tag("summary", _badge(n, style), what)
        steps.append(tag("details", summary, *lines, id=target, open=step.shows_cause))
    bars = list(_outage_bars(incident))
    used = {mark.style for mark in marks} | {bar.style for bar in bars}
    drawn = marks and timeline_picture(
        _lanes(history, marks, bars), marks, bars, clock, chained=True
    )
    notes = (
        _titled_list("Outage", words.describe_outages(incident, history)),
        _titled_list("What the logs cannot show", incident.open_questions),
        _titled_list("Next steps", map(prose, words.next_steps(incident))),
    )
    return join(
        join(drawn, _legend({key: text for key, text in LEGEND.items() if key in used}))
        if drawn
        else "",
        tag(
            "div",
            tag("div", tag("h3", "What happened"), *steps, class_="steps"),
            tag("div", *notes),
            class_="story",
        ),
    )


def _lanes(history: History, marks: Sequence[EventMark], bars: Sequence[Bar]) -> list[Lane]:
    used = dict.fromkeys([*(mark.lane for mark in marks), *(bar.lane for bar in bars)])
    return sorted(
        {**dict.fromkeys(map(Lane, history.nodes)), **used}, key=lambda lane: lane.of_resource
    )


def _outage_bars(incident: Incident) -> Iterator[Bar]:
    """Yields a bar for each outage in the lane of its resource, and bars in the lanes of the nodes on which
    the resource ran before and after."""
    for name, outages in list(words.outages_by_resource(incident).items())[:MAX_RESOURCES]:
        lane = Lane(name, of_resource=True)
        if outages[0].node_before:
            yield Bar(Lane(outages[0].node_before), None, outages[0].earliest_start, "runs")
        for outage, until in zip(
            outages, [*(later.earliest_start for later in outages[1:]), None], strict=True
        ):
            # If the start of the outage is uncertain by a second or more, the bar for the certain downtime is
            # drawn over a longer one for the possible downtime.
            unsure, label = (
                outage.latest_start - outage.earliest_start >= 1,
                words.format_downtime(outage),
            )
            if unsure:
                yield Bar(lane, outage.earliest_start, outage.end, "maybe", label)
                yield Bar(lane, outage.latest_start, outage.end, "out")
            else:
                yield Bar(lane, outage.earliest_start, outage.end, "out", label)
            if outage.node_after and outage.end is not None:
                yield Bar(Lane(outage.node_after), outage.end, until, "runs")


def _legend(styles: dict[str, str]) -> Html:
    keys = (tag("span", text, class_=style) for style, text in styles.items())
    return bullets([*keys, tag("small", "Times are not exactly to scale.")], "legend")


def _badge(number: int, style: str = "") -> Html:
    return join(tag("span", str(number), class_=f"badge {style}".strip()), " ")


def _titled_list(title: str, texts: Iterable[str]) -> Html:
    items = bullets(texts)
    return join(tag("h3", title), items) if items else Html()


def _quote_line(line: Line) -> Html:
    return tag(
        "pre",
        tag("small", words.log_location(line)),
        Html("\n"),
        words.log_text(line),
        class_="line",
    )
