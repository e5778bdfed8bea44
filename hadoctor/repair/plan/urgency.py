"""Sorts the procedures of a plan by urgency, and postpones those that can wait."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.diagnosis.urgency import is_current_problem, may_be_deliberate
from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.procedure import Procedure, Urgency
from hadoctor.repair.work.step import Repair


class _Rank(NamedTuple):
    can_wait: bool
    """Whether the finding can wait, as it is only about the configuration or the past."""
    place: int  # the position of its cause in the report
    deliberate: bool = False
    """Whether the setting is probably intentional, and not the most urgent error either."""


def sort_by_urgency(planned: Plan, report: Report, *, selected: bool = False) -> Plan:
    """Sorts the procedures by urgency. Repairs keep their order, as later ones may depend on earlier ones.
    `selected` means that the user asked for these rules, so nothing is postponed."""
    groups = [cause.findings for cause in report.causes]
    groups += ((reported,) for reported in report.findings if reported.severity is Severity.INFO)
    # The user has asked for an upgrade, and so no longer wants the settings that it makes obsolete.
    outdated = {prep.code for prep in report.upgrade.preparations} if report.upgrade else set()
    ranks: dict[object, _Rank] = {}
    for place, group in enumerate(groups):
        can_wait = group[0].severity is Severity.INFO or not is_current_problem(group)
        top_error = place == 0 and group[0].severity >= Severity.ERROR
        deliberate = may_be_deliberate(group[0]) and not top_error and group[0].code not in outdated
        for finding in group:
            ranks.setdefault(
                (finding.code, finding.finding.about), _Rank(can_wait, place, deliberate)
            )
    has_current_problem = any(not urgency.can_wait for urgency in ranks.values())

    def rank(item: Repair | Procedure) -> _Rank:
        last = _Rank(False, len(ranks))
        return min((ranks.get(symptom.key, last) for symptom in item.cures), default=last)

    repaired = min(map(rank, planned.repairs), default=_Rank(False, -1))

    def urgency_of(procedure: Procedure) -> Urgency:
        urgency = rank(procedure)
        if urgency.can_wait and (has_current_problem or urgency.deliberate) and not selected:
            return Urgency.LATER
        return Urgency.FIRST if urgency < repaired else Urgency.AFTER

    ordered = sorted(planned.procedures, key=rank)
    return planned._replace(
        procedures=tuple(item._replace(urgency=urgency_of(item)) for item in ordered)
    )
