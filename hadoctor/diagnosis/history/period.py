"""Selects the incidents of the period that the user asks about."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.logs.by_node import Logs
from hadoctor.collect.logs.period import Period
from hadoctor.diagnosis.history.run import build_history
from hadoctor.facts.logs.complaints import (
    MAX_UNRECOGNISED_LINES,
    explain_complaint_line,
    find_complaints,
)
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.logs.incidents import History, Incident, SuspiciousLine
from hadoctor.facts.logs.trouble import trouble_in

_CAUSE_WINDOW = 120
"""Seconds before an incident in which its cause may have been logged."""


class PeriodNotCoveredError(Exception):
    """The logs do not overlap the requested period. `full_history` is the history of all that they cover."""

    def __init__(self, full_history: History) -> None:
        self.full_history = full_history


def history_of_period(logs: Logs, period: Period, current_time: float) -> History:
    """Returns the incidents that overlap `period`, each from its beginning. If there are none, the history
    has "leads" instead: the log lines of the period that look like trouble.

    Incidents whose evidence was partly skipped are left out. Raises PeriodNotCoveredError if the logs do
    not overlap the period."""
    # An error that hadoctor does not understand may stand for any event, so the logs then do not count as
    # complete.
    is_incomplete = logs.has_lost_text or any(log.has_unrecognised_error for log in logs.nodes)
    full_history = build_history(logs.nodes, not is_incomplete)
    # A period that is given as a length counts back from now. Any other one is taken relative to the end of
    # the logs.
    ends_now = bool(period.length)
    since, until = period.limits(
        current_time,
        full_history.zone or 0,
        current_time if ends_now else full_history.last or current_time,
    )
    until = until or float("inf")
    first, last = (
        max(full_history.first, since),
        min(current_time if ends_now else full_history.last, until),
    )
    if first > last:
        raise PeriodNotCoveredError(full_history)
    within = (
        incident
        for incident in full_history.incidents
        if incident.end >= since and incident.start <= until
    )
    incidents = tuple(incident for incident in within if _has_complete_logs(incident, logs))
    leads = () if incidents else _find_leads(logs.nodes, since, until)
    # A period without incidents is judged by itself: lines outside it that were not understood do not make it
    # incomplete.
    complete = full_history.complete if incidents else not (leads or logs.has_lost_text)
    return full_history._replace(
        incidents=incidents, first=first, last=last, complete=complete, suspicious_lines=leads
    )


def _find_leads(logs: Sequence[NodeLog], since: float, until: float) -> tuple[SuspiciousLine, ...]:
    """Returns the lines of a period that `hadoctor diagnose` would report if they were pasted: those that
    give a reason, and then the earliest of the most severe."""
    leads = [
        SuspiciousLine(complaint.last, log.node, complaint.line)
        for log in logs
        for complaint in find_complaints([record for record in log.records if record.time >= since])
        if complaint.first <= until
    ]
    leads.sort(
        key=lambda lead: (
            not explain_complaint_line(lead.text, lead.node),
            -trouble_in(lead.text),
            lead,
        )
    )
    return tuple(dict.fromkeys(leads))[:MAX_UNRECOGNISED_LINES]


def _has_complete_logs(incident: Incident, logs: Logs) -> bool:
    """Returns whether the relevant logs of the incident's node were read in full. A skipped part of a log
    must not be mistaken for a silent node."""
    skipped_periods = logs.skipped_periods.get(incident.node or "", ())
    incomplete = {
        part.origin
        for part in skipped_periods
        if part.first <= incident.end and incident.start - _CAUSE_WINDOW <= part.last
    }
    quoted = {
        line.origin for step in incident.steps for line in step.lines if line.node == incident.node
    }
    # A gap in one log does no harm if the incident quotes only other logs of that node.
    return not incomplete or (bool(quoted) and incomplete.isdisjoint(quoted))
