"""The urgent step comes first, and what can wait takes one line."""

from __future__ import annotations

import pytest

from hadoctor.command import commands_in, sh
from hadoctor.engine import Change, Upgrade
from hadoctor.finding import Applicability, Edit, Finding, Fix, Reported, Severity
from hadoctor.repair.gate.jobs import RepairPlan
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.urgency import sort_by_urgency
from hadoctor.repair.remainder import remainder_of
from hadoctor.repair.work.actions import Rollout, Start
from hadoctor.repair.work.procedure import Procedure, Urgency
from hadoctor.repair.work.step import Disruption, Repair
from hadoctor.source import Source
from hadoctor.thing import Thing
from tests.diagnosis.recorded import with_causes
from tests.repair.decisions.fakes import FakeCluster

DOWN, BLOCKED, WEAK = "RUN017", "FW001", "SEC012"


def reported(code: str, severity: Severity = Severity.ERROR, *about: Thing) -> Reported:
    at = Source("test", b"").span(0, 0)
    return Reported(code, code, severity, Finding(code, at, about=about))


def procedure(found: Reported) -> Procedure:
    return Procedure(f"correct {found.code}", symptoms_of((found,)), "all nodes", (sh("true"),))


def by_urgency(plan, findings, **options):
    return sort_by_urgency(plan, with_causes(*findings), **options)


def text(plan: Plan) -> str:
    """The steps that the dry run of a script shows, and the codes that it names for later."""
    outcome, diagnosis = (
        RepairOutcome(last_plan=RepairPlan(by_node={"n1": plan})),
        FakeCluster().diagnosis(Scope.NODE),
    )
    left = remainder_of(outcome, diagnosis, Scope.NODE, has_selection=False, with_all_steps=True)
    return str(([work.procedure.lines for work in left.to_follow], left.later_codes))


@pytest.mark.parametrize(
    ("nodes", "ssh_failed", "is_offered"),
    [(("n1", "n2"), False, True), (("n1", "n2"), True, False), (("n1",), False, False)],
)
def test_steps_that_ssh_would_spare_begin_with_that_command(nodes, ssh_failed, is_offered) -> None:
    rollout = Rollout(("n1", "n2"), (Start(nodes, ("corosync",)),), Disruption.RESTART)
    plan = Plan((), (procedure(reported(DOWN))._replace(rollouts=(rollout,)),))
    outcome = RepairOutcome(last_plan=RepairPlan(by_node={"n1": plan}), ssh_failed=ssh_failed)
    diagnosis = FakeCluster().diagnosis(Scope.NODE)
    (work,) = remainder_of(outcome, diagnosis, Scope.NODE, has_selection=True).to_follow
    first = f"hadoctor diagnose --fix-cluster --select {DOWN}" if is_offered else "true"
    assert commands_in(work.procedure.steps[0]) == [first]


def test_procedures_have_the_order_of_the_causes() -> None:
    first, second = reported(BLOCKED), reported(DOWN)
    made = Plan((), (procedure(second), procedure(first)))
    assert [one.title for one in by_urgency(made, (first, second)).procedures] == [
        f"correct {BLOCKED}",
        f"correct {DOWN}",
    ]


@pytest.mark.parametrize(("repaired", "turn"), [(0, Urgency.AFTER), (1, Urgency.FIRST)])
def test_a_repair_of_something_else_does_not_come_first(repaired: int, turn: Urgency) -> None:
    found = reported(BLOCKED), reported(DOWN)
    repair = Repair("repair", symptoms_of((found[repaired],)), ())
    made = by_urgency(Plan((repair,), (procedure(found[1 - repaired]),)), found)
    assert made.procedures[0].urgency is turn


@pytest.mark.parametrize("severity", [Severity.WARNING, Severity.ERROR])
def test_advice_takes_a_line_while_something_is_broken(severity: Severity) -> None:
    weak = reported(WEAK, severity)
    made = Plan((), (procedure(weak),))
    alone, late = (text(by_urgency(made, found)) for found in ((weak,), (reported(DOWN), weak)))
    assert ("$ true" in alone, WEAK in alone) == (True, False)
    assert ("$ true" in late, WEAK in late) == (False, True)
    assert "$ true" in text(by_urgency(made, (reported(DOWN), weak), selected=True))


def test_too_many_expected_votes_are_why_there_is_no_quorum() -> None:
    (cause,) = with_causes(reported("RUN002"), reported("QUO008")).causes
    assert cause.finding.code == "QUO008"


def test_a_choice_comes_after_an_oversight() -> None:
    choice, oversight = reported("QUO005"), reported("SYS024", Severity.WARNING)
    assert [one.finding for one in with_causes(choice, oversight).causes] == [oversight, choice]
    made = Plan((), (procedure(choice),))
    assert "$ true" not in text(by_urgency(made, (oversight, choice)))
    assert "$ true" in text(by_urgency(made, (choice,)))


def test_a_choice_does_not_wait_if_it_must_change_for_an_upgrade() -> None:
    old = reported("TOT001", Severity.WARNING)
    fix = Fix("switch", (Edit(old.finding.at, "knet"),), Applicability.UNSAFE)
    change = Change(old._replace(finding=old.finding._replace(fix=fix)), can_precede_upgrade=True)
    made, today = Plan((), (procedure(old),)), with_causes(old)
    target = today._replace(upgrade=Upgrade("debian13", (change,), (), (), False, 0))
    turns = [sort_by_urgency(made, one).procedures[0].urgency for one in (today, target)]
    assert turns == [Urgency.LATER, Urgency.AFTER]


def test_a_cluster_without_encryption_gets_no_steps() -> None:
    plain = reported("SEC001", Severity.WARNING)
    assert "$ true" not in text(by_urgency(Plan((), (procedure(plain),)), (plain,)))
