"""What `diagnose` says about the repairs and procedures of `diagnose --fix`."""

from __future__ import annotations

import io

import pytest

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.diagnosis.next_command import NextCommand, next_command
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Cause
from hadoctor.engine.registry import rule_of
from hadoctor.finding import Applicability, Fix, Reported, Severity, guided, guided_choice
from hadoctor.phrase import FIX_COMMAND
from hadoctor.repair.node_plan import Plan
from hadoctor.repair.offer import known_remedies
from hadoctor.repair.planners.context import symptoms_of
from hadoctor.repair.step import Repair
from hadoctor.report.diagnosis import render_diagnosis
from hadoctor.report.next_step import with_next_step
from hadoctor.target import DEFAULT_TARGETS
from tests.diagnosis.recorded import diagnosed, recorded, with_causes

from .test_urgency import procedure, reported

CAUSE, OTHER = reported("RUN029"), reported("SEC001")
TOLD = procedure(CAUSE)
ALL = "hadoctor diagnose --all"


def repair(finding: Reported) -> Repair:
    return Repair(f"repair {finding.code}", symptoms_of((finding,)), ())


def local(plan: Plan, *findings: Reported) -> Diagnosis:
    report = with_causes(*findings)._replace(causes=tuple(map(Cause, findings)))
    snapshots = local_snapshots(NodeSnapshot("n1", 0.0, {}, {}), DEFAULT_TARGETS)
    return Diagnosis(report, snapshots, remedies=known_remedies(plan))


@pytest.mark.parametrize(
    ("plan", "command"),
    [
        (Plan((repair(CAUSE),), ()), FIX_COMMAND),
        (Plan((), (TOLD._replace(repair=repair(CAUSE)),)), FIX_COMMAND),
        (Plan((), ()), ALL),
        (Plan((repair(OTHER),), ()), ALL),
        (Plan((), (TOLD._replace(lines=("$ ip link set eth0 up",)),)), "ip link set eth0 up"),
        (Plan((), (TOLD._replace(lines=("If n2 is off:", "$ stonith_admin -C n2")),)), ALL),
        (Plan((), (TOLD._replace(lines=("  stonith_admin -C n2",)),)), ALL),
        (Plan((), (TOLD._replace(lines=("$ crm resource param f set password=abc",)),)), ALL),
    ],
)
def test_a_repair_is_offered_only_if_it_helps_with_the_current_problem(
    plan: Plan, command: str
) -> None:
    assert next_command(local(plan, CAUSE, OTHER)) == NextCommand(command)


def test_a_procedure_is_not_passed_off_as_a_repair() -> None:
    steps = procedure(OTHER)._replace(lines=("Stop the cluster.", "$ corosync-keygen"))
    render_diagnosis(local(Plan((), (steps,)), OTHER), stream := io.StringIO())
    assert stream.getvalue().endswith(f"\nnext, to see the steps: {FIX_COMMAND} --select SEC001\n")


def test_without_a_current_problem_the_last_line_offers_any_repair() -> None:
    made = local(Plan((repair(OTHER),), ()), OTHER)
    for repairing in (False, True):
        render_diagnosis(made, stream := io.StringIO(), repairing=repairing)
        assert stream.getvalue().endswith(f"\nnext: {FIX_COMMAND}\n") is not repairing


@pytest.mark.parametrize(("here", "options"), [("n2", ""), ("n1", " --all")])
def test_a_repair_on_another_node_needs_all(here: str, options: str) -> None:
    made = diagnosed(recorded("firewall-one-peer"), origin=here)
    plan = Plan((repair(made.report.causes[0].finding),), ())
    made = made._replace(remedies=known_remedies(plan))
    assert next_command(made) == NextCommand(FIX_COMMAND + options)


def test_a_finding_without_advice_names_the_procedure() -> None:
    remedies = known_remedies(Plan((), (TOLD,)))
    fix = with_next_step(remedies, CAUSE).finding.fix
    assert fix is not None
    assert fix.title == f"{TOLD.title}: {FIX_COMMAND}"
    own = Fix("start it", (), Applicability.GUIDED)
    advised = CAUSE._replace(finding=CAUSE.finding._replace(fix=own))
    assert with_next_step(remedies, advised) == advised


def test_a_repair_replaces_the_commands_to_do_it_by_hand() -> None:
    own = Fix("systemctl start corosync", (), Applicability.GUIDED)
    advised = CAUSE._replace(finding=CAUSE.finding._replace(fix=own))
    remedies = known_remedies(Plan((repair(CAUSE),), ()))
    assert with_next_step(remedies, advised).finding.fix.title == "repair RUN029"
    assert with_next_step(remedies, advised, verbose=True) == advised


@pytest.mark.parametrize(
    ("code", "own"),
    [("RUN054", guided("repair the device")), ("RUN056", guided_choice("confirm", "repair"))],
)
def test_a_cleanup_does_not_replace_what_a_person_must_do(code: str, own: Fix) -> None:
    cause = reported(code)._replace(severity=Severity.ERROR)
    advised = cause._replace(finding=cause.finding._replace(fix=own))
    assert with_next_step(known_remedies(Plan((repair(cause),), ())), advised) == advised


def test_without_a_plan_the_page_is_the_next_step() -> None:
    assert with_next_step((), reported("TIM005")).finding.fix.title.endswith("hadoctor rule TIM005")


def test_a_procedure_replaces_the_general_advice_of_a_rule() -> None:
    found = reported("SYS010")
    general = Fix(rule_of("SYS010").advice, (), Applicability.GUIDED)
    found = found._replace(finding=found.finding._replace(fix=general))
    assert with_next_step((), found) == found
    remedies = known_remedies(Plan((), (procedure(found),)))
    assert with_next_step(remedies, found).finding.fix.title.endswith(FIX_COMMAND)
