"""Chooses the next step for a finding that has no fix of its own."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from hadoctor.engine.registry import rule_of
from hadoctor.finding import Reported, guided

if TYPE_CHECKING:
    from hadoctor.repair.node_plan import Plan
    from hadoctor.repair.procedure import Procedure
    from hadoctor.repair.step import Repair


FIX_COMMAND = "hadoctor diagnose --fix"


def with_next_step(plan: Plan | None, reported: Reported) -> Reported:
    """Returns the finding with the most specific advice available: its own fix, a repair or procedure, the
    advice of its rule, or the rule's page."""
    fix, rule = reported.finding.fix, rule_of(reported.code)
    # A fix whose title is the rule's general advice is not specific to this finding.
    if fix is not None and (rule is None or fix.title != rule.advice):
        return reported
    offered: list[Repair | Procedure] = [*plan.repairs, *plan.procedures] if plan else []
    planned = (
        f"{remedy.title}: {FIX_COMMAND}" for remedy in offered if cures_any(remedy, (reported,))
    )
    general = fix.title if fix else f"see the corrected example: hadoctor rule {reported.code}"
    step = guided(next(planned, general))
    return reported._replace(finding=reported.finding._replace(fix=step))


def cures_any(remedy: Repair | Procedure, findings: Iterable[Reported]) -> bool:
    keys = {symptom.key for symptom in remedy.cures}
    return any((reported.code, reported.finding.about) in keys for reported in findings)
