"""What `diagnose` says about the repairs and procedures of `diagnose --fix`."""

from __future__ import annotations

import pytest

from hadoctor.engine.registry import rule_of
from hadoctor.finding import Applicability, Fix
from hadoctor.repair.node_plan import Plan
from hadoctor.repair.planners.context import symptoms_of
from hadoctor.repair.step import Repair
from hadoctor.report.next_step import FIX_COMMAND, with_next_step
from hadoctor.report.repairs import describe_repairs

from .test_urgency import procedure, reported

CAUSE, OTHER = reported("RUN029"), reported("TIM005")
TOLD = procedure(CAUSE)


def repair(code: str) -> Repair:
    return Repair(f"repair {code}", symptoms_of((reported(code),)), ())


@pytest.mark.parametrize(
    ("plan", "said"),
    [
        (Plan((repair("RUN029"),), ()), "has 1 repair for this"),
        (Plan((repair("TIM005"),), ()), "has 1 repair for TIM005"),
        (Plan((), (TOLD,)), "shows what to do"),
        (Plan((repair("TIM005"),), (TOLD,)), "shows what to do and has 1 repair for TIM005"),
    ],
)
def test_a_repair_of_something_else_is_not_promised_for_the_cause(plan: Plan, said: str) -> None:
    assert describe_repairs(plan, (CAUSE,)) == f"{FIX_COMMAND} {said}"


def test_a_finding_without_advice_names_the_procedure() -> None:
    plan = Plan((), (TOLD,))
    fix = with_next_step(plan, CAUSE).finding.fix
    assert fix is not None
    assert fix.title == f"{TOLD.title}: {FIX_COMMAND}"
    own = Fix("start it", (), Applicability.GUIDED)
    advised = CAUSE._replace(finding=CAUSE.finding._replace(fix=own))
    assert with_next_step(plan, advised) == advised


def test_without_a_plan_the_page_is_the_next_step() -> None:
    assert with_next_step(None, OTHER).finding.fix.title.endswith("hadoctor rule TIM005")


def test_a_procedure_replaces_the_general_advice_of_a_rule() -> None:
    found = reported("SYS010")
    general = Fix(rule_of("SYS010").advice, (), Applicability.GUIDED)
    found = found._replace(finding=found.finding._replace(fix=general))
    assert with_next_step(None, found) == found
    assert with_next_step(Plan((), (procedure(found),)), found).finding.fix.title.endswith(
        FIX_COMMAND
    )
