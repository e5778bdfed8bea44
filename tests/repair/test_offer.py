"""What `diagnose` says about the repairs and procedures of `diagnose --fix`."""

from __future__ import annotations

import io

import pytest

from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.command import sh
from hadoctor.diagnosis.next_command import NextCommand, next_command, step_for_a_person
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Cause
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.gaps import ClusterPart, Unseen
from hadoctor.finding import Applicability, Fix, Reported, Severity, guided, guided_choice
from hadoctor.phrase import FIX_COMMAND
from hadoctor.repair.offer import known_remedies
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.step import Repair
from hadoctor.report.diagnosis import render_diagnosis
from hadoctor.report.next_step import with_next_step
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import node
from tests.diagnosis.recorded import diagnosed, recorded, with_causes
from tests.diagnosis.test_cause import found

from .decisions.fakes import RIGHT_CONF, node_result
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
    "plan",
    [
        Plan((repair(CAUSE),), ()),
        Plan((), ()),
        Plan((), (TOLD._replace(steps=(sh("systemctl start corosync"),)),)),
    ],
)
def test_a_current_problem_leads_to_the_repair_but_not_twice(plan: Plan) -> None:
    made = local(plan, CAUSE, OTHER)
    assert next_command(made) == NextCommand(FIX_COMMAND)
    assert next_command(made, after_fix=True) == NextCommand(ALL)


def test_a_denied_login_is_not_suggested_again() -> None:
    made = local(Plan((), ()), found("RUN029", node("n2")))
    assert next_command(made, after_fix=True, ssh_denied=True) == NextCommand(FIX_COMMAND, "n2")


def test_the_quorum_device_of_a_peer_is_repaired_there() -> None:
    made = local(Plan((), ()), found("RUN030", node("n2")))
    assert next_command(made, after_fix=True) == NextCommand(FIX_COMMAND, "n2")


def test_if_root_has_no_keys_the_user_logs_in_unless_this_node_has_a_repair() -> None:
    made = local(Plan((), ()), CAUSE)._replace(sudo_user="admin")
    step = NextCommand(
        f"{FIX_COMMAND} --on admin@n1", purpose="without sudo, so that your SSH key is used"
    )
    assert next_command(made) == next_command(made, after_fix=True, ssh_denied=True) == step
    made = local(Plan((repair(CAUSE),), ()), CAUSE)._replace(sudo_user="admin")
    assert next_command(made) == NextCommand(FIX_COMMAND)


def test_advice_without_a_repair_leads_to_its_page() -> None:
    assert next_command(local(Plan((), ()), OTHER)) == NextCommand("hadoctor rule SEC001")


def test_without_root_the_next_step_is_sudo() -> None:
    made = local(Plan((), ()), OTHER)
    denied = Unseen(ClusterPart.QUORUM, Unknown("permission denied", Missing.NO_PERMISSION))
    made = made._replace(report=made.report._replace(unseen=(denied,)))
    assert step_for_a_person(made).command == "sudo hadoctor diagnose"


def test_a_procedure_is_not_passed_off_as_a_repair() -> None:
    steps = procedure(OTHER)._replace(steps=("Stop the cluster.", sh("corosync-keygen")))
    render_diagnosis(local(Plan((), (steps,)), OTHER), stream := io.StringIO())
    assert stream.getvalue().endswith(
        f"\nnext, to see the steps:\n  $ {FIX_COMMAND} --select SEC001\n"
    )


def test_without_a_current_problem_the_last_line_offers_any_repair() -> None:
    made = local(Plan((repair(OTHER),), ()), OTHER)
    for repairing in (False, True):
        render_diagnosis(made, stream := io.StringIO(), repairing=repairing)
        assert stream.getvalue().endswith(f"\nnext:\n  $ {FIX_COMMAND}\n") is not repairing


@pytest.mark.parametrize(("on", "options"), [((), "--all"), (("a@n1", "n2"), "--on a@n1,n2")])
def test_the_repair_is_for_the_same_nodes_if_they_are_live(on, options: str) -> None:
    saved = diagnosed(recorded("firewall-one-peer"), origin="n2")
    assert "--fix" not in next_command(saved).command
    live = saved.snapshots._replace(ssh_results=[node_result("n2", RIGHT_CONF)])
    made = Collector(Options(no_config=True), on).diagnose(live)
    assert next_command(made) == NextCommand(f"{FIX_COMMAND} {options}")
    without_offer = made._replace(has_looked_for_remedies=True)
    assert "--fix" not in next_command(without_offer).command
    remedies = known_remedies(Plan((repair(made.report.causes[0].finding),), ()))
    assert next_command(without_offer._replace(remedies=remedies)) == next_command(made)


def test_a_finding_without_advice_names_the_procedure() -> None:
    remedies = known_remedies(Plan((), (TOLD,)))
    fix = with_next_step(remedies, CAUSE).finding.fix
    assert fix is not None
    assert fix.title == f"{TOLD.title}; to see the steps: {FIX_COMMAND} --select RUN029"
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
    (remedy,) = known_remedies(Plan((repair(cause),), ()))
    assert with_next_step([remedy._replace(is_cleanup=code == "RUN054")], advised) == advised


def test_without_a_plan_the_page_is_the_next_step() -> None:
    assert with_next_step((), reported("TIM005")).finding.fix.title.endswith("hadoctor rule TIM005")


def test_a_procedure_replaces_the_general_advice_of_a_rule() -> None:
    found = reported("SYS010")
    general = Fix(rule_of("SYS010").advice, (), Applicability.GUIDED)
    found = found._replace(finding=found.finding._replace(fix=general))
    assert with_next_step((), found) == found
    remedies = known_remedies(Plan((), (procedure(found),)))
    assert with_next_step(remedies, found).finding.fix.title.endswith("--fix --select SYS010")
