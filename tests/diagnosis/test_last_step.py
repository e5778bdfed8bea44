"""The last line of a diagnosis is a step towards a working service, for every saved diagnosis and for the
example of every rule."""

import re

import pytest

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.command import commands_in, sh
from hadoctor.diagnosis.cures import Cure
from hadoctor.diagnosis.next_command import step_for_a_person
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import all_rules, selection_of
from hadoctor.finding import Severity
from hadoctor.phrase import FIX_COMMAND
from hadoctor.repair.next_steps import choose_next_steps
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.remainder import remainder_of
from hadoctor.repair.run_end import Invocation
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.decisions.fakes import repair
from tests.rules.cases import examples

from .recorded import with_causes
from .test_screen import SOURCES
from .test_screen import diagnosis as saved_diagnosis

ONLY_EXPLAINS = re.compile(r"hadoctor (rule|why) ")
PERSON = Invocation(
    Consent(),
    is_asked=True,
    same_command=lambda *words: sh("hadoctor diagnose {}", words),
    diagnose_command=lambda *words: sh("hadoctor diagnose {}", words),
)


def after_fix(diagnosis, outcome):
    """Returns the words and the commands of the last step of `diagnose --fix`."""
    remainder = remainder_of(outcome, diagnosis, Scope.CLUSTER, has_selection=False)
    step = choose_next_steps(outcome, diagnosis, remainder, PERSON).steps[-1]
    lines = (step.advice, *step.instructions)
    commands = [*(command for line in lines for command in commands_in(line)), *step.commands]
    return " ".join(lines).strip(), commands, step.label


def assert_leads_on(diagnosis):
    step = step_for_a_person(diagnosis)
    text = " ".join((step.advice, *step.steps)) if isinstance(step, Cure) else step.command
    assert text
    assert not ONLY_EXPLAINS.search(text)
    if not isinstance(step, Cure):
        assert step.label != "next" or step.command != "hadoctor diagnose", "it leads back here"


def assert_fix_leads_on(diagnosis):
    """`--fix` has had nothing to offer, or its repair of the first cause has failed."""
    job = repair(code=diagnosis.report.causes[0].finding.code)
    failure = JobResult(job, "id", Status.UNDONE, "it did not help")
    for outcome in (RepairOutcome(), RepairOutcome(results=(failure,), failed=True)):
        words, commands, label = after_fix(diagnosis, outcome)
        assert words or commands
        assert not ONLY_EXPLAINS.search(" ".join((words, *commands)))
        is_here = ", on " not in label
        assert words or not is_here or commands[0] not in (FIX_COMMAND, "hadoctor diagnose")
        if outcome.failed and is_here:
            assert FIX_COMMAND not in commands[:1] or "find out why" in words


@pytest.mark.parametrize("rule", all_rules(), ids=lambda rule: rule.code)
def test_the_example_of_a_rule(rule, tmp_path):
    report = run_example(examples(rule, "Bad")[0], selection_of((rule,)), tmp_path)
    findings = [
        item.with_severity(max(item.severity, Severity.WARNING)) for item in report.findings
    ]
    node = local_snapshots(NodeSnapshot("n1", 0.0, {}, {}), DEFAULT_TARGETS)
    diagnosis = Diagnosis(with_causes(*findings), node, has_looked_for_remedies=True)
    assert_leads_on(diagnosis)
    assert_fix_leads_on(diagnosis)


@pytest.mark.real
@pytest.mark.parametrize("kind", SOURCES)
def test_saved_diagnoses(kind):
    diagnoses = [saved_diagnosis(kind, name) for name in SOURCES[kind]]
    troubled = [diagnosis for diagnosis in diagnoses if diagnosis.report.causes]
    assert troubled
    for diagnosis in troubled:
        assert_leads_on(diagnosis)
        if kind in ("cluster", "node"):
            assert_fix_leads_on(diagnosis)
