"""What `diagnose --fix` could do about the findings: the last line of the board, and the next step
of a finding that has none of its own."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from hadoctor.engine.registry import rule_of
from hadoctor.finding import Reported, guided
from hadoctor.report.text import plural

if TYPE_CHECKING:
    from hadoctor.repair.plan import Plan
    from hadoctor.repair.procedure import Procedure
    from hadoctor.repair.step import Repair

COMMAND = "hadoctor diagnose --fix"


def offer(plan: Plan, first: Iterable[Reported]) -> str:
    """`first`: the most likely cause, with its consequences."""
    from hadoctor.repair.procedure import Turn

    cause = tuple(first)
    repairs = plural(len(plan.repairs), "repair") if plan.repairs else ""
    if any(_cures(one, cause) for one in plan.repairs):
        return f"{COMMAND} has {repairs} for this"
    codes = ", ".join(dict.fromkeys(one.cures[0].code for one in plan.repairs if one.cures))
    told = any(one.turn is not Turn.LATER for one in plan.procedures)
    parts = ("shows what to do" if told else "", f"has {repairs} for {codes}" if repairs else "")
    said = " and ".join(part for part in parts if part)
    return f"{COMMAND} {said}" if said else ""


def with_next_step(plan: Plan | None, reported: Reported) -> Reported:
    """The finding with the most specific advice there is: its own fix, a repair or procedure, the
    advice of its rule, or the rule's page."""
    fix, rule = reported.finding.fix, rule_of(reported.code)
    if fix is not None and (rule is None or fix.title != rule.advice):
        return reported
    offered: list[Repair | Procedure] = [*plan.repairs, *plan.procedures] if plan else []
    planned = (f"{one.title}: {COMMAND}" for one in offered if _cures(one, (reported,)))
    general = fix.title if fix else f"see the corrected example: hadoctor rule {reported.code}"
    step = guided(next(planned, general))
    return reported._replace(finding=reported.finding._replace(fix=step))


def _cures(one: Repair | Procedure, found: Iterable[Reported]) -> bool:
    keys = {symptom.key for symptom in one.cures}
    return any((reported.code, reported.finding.about) in keys for reported in found)
