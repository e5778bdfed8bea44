"""Formats the times, outages and evidence of incidents. All times are shown in the time zone of the
history."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from math import ceil, floor
from typing import TYPE_CHECKING

from hadoctor.facts.logs.complaints import explain_complaint_line
from hadoctor.phrase import listed
from hadoctor.report.text import plural

if TYPE_CHECKING:
    from hadoctor.facts.logs.incidents import History, Incident, Line, Outage, Skew


TITLE = "what happened, according to the logs"
MAX_EVIDENCE_LINES = 4
"""Maximum number of lines that are quoted for a cause."""


def to_datetime(seconds: float, zone: int | None) -> datetime:
    """Returns a Unix time as a datetime. `zone` is the UTC offset in seconds. Values out of range count as
    0."""
    utc_offset = timedelta(seconds=zone if zone and abs(zone) < 86400 else 0)
    return datetime.fromtimestamp(seconds if 0 < seconds < 2**36 else 0, timezone(utc_offset))


def format_time(seconds: float, history: History) -> str:
    return f"{to_datetime(seconds, history.zone):%b %d %H:%M:%S}"


def clock_time(seconds: float, incident: Incident, history: History) -> str:
    """Returns the time of day, with the date if the incident spans several days."""
    times = (incident.start, incident.end, seconds)
    days = {to_datetime(time, history.zone).date() for time in times}
    # The date, such as `Jan 02 `, takes the first 7 characters.
    return format_time(seconds, history)[7 if len(days) == 1 else 0 :]


def headline(incident: Incident, history: History) -> str:
    return f"{format_time(incident.start, history)}: {incident.cause}"


def period(history: History) -> str:
    first, last = (to_datetime(time, history.zone) for time in (history.first, history.last))
    day = "" if first.date() == last.date() else f"{last:%Y-%m-%d} "
    return f"from {first:%Y-%m-%d %H:%M:%S} to {day}{last:%H:%M:%S}"


def describe_logs(history: History) -> str:
    nodes = listed(history.nodes, 6)
    return f"the logs of {nodes} {period(history)}" if history.last else f"the logs of {nodes}"


def describe_clock(history: History) -> str:
    zone = f"in {to_datetime(0, history.zone):%Z}"
    if history.zone is None:
        zone = "as logged (the logs have no time zone)"
    several = history.clock_node and history.nodes[1:]
    return f"times are {zone}" + (f", according to {history.clock_node}'s clock" if several else "")


def describe_skew(clock_skew: Skew) -> str:
    side = "ahead" if clock_skew.seconds > 0 else "behind"
    return (
        f"{clock_skew.node}'s clock was {format_duration(abs(clock_skew.seconds))} {side}. Its times are"
        " corrected here, except in quoted lines. Check its time synchronisation"
    )


def format_duration(seconds: float) -> str:
    rounded = round(seconds)
    if rounded < 120:
        return f"{rounded} s" if seconds >= 1 else "less than 1 s"
    for size, unit, minor_size, minor_unit in ((86400, "d", 3600, "h"), (3600, "h", 60, "min")):
        if rounded >= size:
            return f"{rounded // size} {unit} {rounded % size // minor_size} {minor_unit}"
    return f"{rounded // 60} min {rounded % 60} s"


def outages_by_resource(incident: Incident) -> dict[str, list[Outage]]:
    """Returns the outages of each resource, oldest first."""
    grouped: dict[str, list[Outage]] = {outage.resource: [] for outage in incident.outages}
    for outage in sorted(incident.outages, key=lambda outage: outage.earliest_start):
        grouped[outage.resource].append(outage)
    return grouped


def format_downtime(*periods: Outage) -> str:
    """Returns the total duration of the outages, as a range if the logs don't show exactly when they
    began."""
    shortest = longest = 0.0
    for outage in periods:
        if outage.end is None:
            return "not started again in these logs"
        shortest, longest = (
            shortest + max(0, outage.end - outage.latest_start),
            longest + outage.end - outage.earliest_start,
        )
    if longest - shortest < 1 or format_duration(shortest) == format_duration(longest):
        return format_duration(longest)
    if shortest < 1:
        return f"up to {format_duration(ceil(longest))}"
    # Both ends are below two minutes even after rounding up, so the unit is written once.
    if longest < 119:
        return f"{floor(shortest)} to {ceil(longest)} s"
    return f"{format_duration(floor(shortest))} to {format_duration(ceil(longest))}"


def describe_outages(incident: Incident, history: History) -> Iterator[str]:
    """Returns a sentence for each outage. Resources with the same outage share a sentence."""
    alike: dict[str, list[str]] = {}
    for name, periods in outages_by_resource(incident).items():
        ended = [outage for outage in periods if outage.end is not None]
        parts = [f"{len(ended)} times," if ended[1:] else ""]
        if ended:
            before, after = ended[0].node_before, ended[-1].node_after
            parts.append(f"for {format_downtime(*ended)}{' in total' if ended[1:] else ''}")
            parts.append(f"({before} → {after})" if before and after and before != after else "")
        if periods[-1].end is None:
            since = clock_time(periods[-1].latest_start, incident, history)
            parts.append(f"{'and ' if ended else ''}since {since}, {format_downtime(periods[-1])}")
        alike.setdefault(" ".join(filter(None, parts)), []).append(f"'{name}'")
    return (f"{listed(names, 8)} {words}" for words, names in alike.items())


def evidence(incident: Incident) -> list[Line]:
    """Returns the log lines to quote for the cause. They come from the steps that show the cause. The first
    line of each such step has priority over the other lines."""
    lines = [
        (rank, order, line)
        for order, step in enumerate(incident.steps)
        if step.shows_cause
        for rank, line in enumerate(step.lines)
    ]
    # The inner sort puts the first lines of all steps before their second lines. The outer one restores the
    # order of the steps.
    chosen = sorted(sorted(lines)[:MAX_EVIDENCE_LINES], key=lambda entry: entry[1])
    return list(dict.fromkeys(line for *_, line in chosen))


def log_location(line: Line) -> str:
    where = f"{line.origin}:{line.number}" if line.number else line.origin
    return where if line.node in line.origin else f"{where} ({line.node})"


def log_text(line: Line) -> str:
    """Returns the text of a log line with spaces for tabs, which Pacemaker's own log contains."""
    return line.text.replace("\t", " ")


def next_steps(incident: Incident) -> Iterator[str]:
    if incident.logs_wanted_from:
        yield f"add the complete logs of {listed(incident.logs_wanted_from)}, which may show the cause"
    yield from incident.advice


def incident_count(history: History) -> str:
    count = len(history.incidents)
    if count:
        return plural(count, "incident")
    if any(explain_complaint_line(text, node) for _, node, text in history.suspicious_lines):
        return "a known error"
    if history.suspicious_lines:
        return "signs of trouble that hadoctor cannot explain"
    return "no incident" if history.complete else "cannot tell whether there was an incident"


def explain_leads(history: History) -> Iterator[tuple[str, str]]:
    """Yields the cause and the next step for each lead that gives a reason, with their labels."""
    meanings = (explain_complaint_line(text, node) for _, node, text in history.suspicious_lines)
    for meaning in dict.fromkeys(filter(None, meanings)):
        yield "cause", meaning.sentence
        yield "next", meaning.next_step


def describe_leads(history: History) -> list[str]:
    return [
        f"{format_time(time, history)} {node}: {text}"
        for time, node, text in history.suspicious_lines
    ]
