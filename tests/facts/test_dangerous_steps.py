"""A dangerous command is written in one module, and is never printed without its warning."""

import ast
import re
from unittest.mock import Mock

import pytest

from hadoctor.command import Instruction, commands_in, plain_lines
from hadoctor.facts.logs.explanations import explain_kind
from hadoctor.facts.node import dangerous_steps
from hadoctor.facts.node.dangerous_steps import confirmation, ha_pause
from hadoctor.scheduler.why import failed_fencing
from hadoctor.scheduler.why.answer import Aim, Goal, GoalExplanation, Remedy
from tests.diagnosis.history.constructed import told
from tests.diagnosis.history.scenarios import LOST, decide, result
from tests.test_architecture import FILES, PACKAGE, RULE_FILES, nodes_of, tree_of

DANGEROUS = re.compile(
    r"stonith_admin (?:--confirm|-C)|stonith confirm|disarm-ha|[sS]top pve-ha-(?:lrm|crm)"
)


def literals(path):
    """Yields the strings of a module, except for docstrings and the page of a rule."""
    nodes = nodes_of(tree_of(path))
    prose = {node.value for node in nodes if isinstance(node, ast.Expr)}
    constants = (node for node in nodes if isinstance(node, ast.Constant) and node not in prose)
    return (node.value for node in constants if isinstance(node.value, str))


def test_only_one_module_has_the_commands():
    modules = [path for path in FILES + RULE_FILES if any(map(DANGEROUS.search, literals(path)))]
    assert list(map(str, modules)) == [dangerous_steps.__file__]


def test_no_advice_of_the_catalogue_has_them():
    files = (PACKAGE / "facts/logs/messages").iterdir()
    lines = (line for path in files for line in path.read_text(encoding="utf-8").splitlines())
    advice = (line for line in lines if line.startswith(("do:", "replica:", "alone:")))
    assert list(filter(DANGEROUS.search, advice)) == []


@pytest.mark.parametrize("nodes", [["n1"], ["n1", "n2"], list("abcdefgh")])
def test_a_confirmation_is_one_step_that_names_each_node(nodes):
    steps = confirmation(nodes, condition="if it waits")
    (step,) = steps.steps
    assert list(step.commands) == [f"stonith_admin --confirm {node}" for node in nodes]
    assert {*nodes} <= {*re.findall(r"\w+", step.text)}
    assert step.condition == "if it waits"
    assert not any(row.startswith("$") for row in plain_lines([steps]))


def has_confirmation(advice, node):
    (wanted,) = confirmation([node]).steps
    return wanted in [step._replace(condition="") for step in getattr(advice, "steps", ())]


def test_the_history_warns_as_the_diagnosis_does(tmp_path):
    failure = decide(8, "ash", "oak") + result(9, "ash elm", "oak", "No such device")
    (incident,) = told(tmp_path, LOST, failure).incidents
    assert any(has_confirmation(advice, "oak") for advice in incident.advice)


def test_the_catalogue_warns_as_the_diagnosis_does():
    assert has_confirmation(explain_kind("fence-abandoned", {"target": "n3"}).next_step, "n3")
    advice = explain_kind("fence-abandoned", {}).next_step
    assert commands_in(advice) == ["stonith_admin --confirm TARGET"]


def test_why_does_not_mark_a_confirmation_as_safe_to_paste(monkeypatch):
    monkeypatch.setattr(failed_fencing, "fence_devices", lambda _: ())
    remedy = Remedy((Instruction("start it"),), "n1 will be online")
    before = GoalExplanation(Goal(Aim.AVAILABLE, "", node="n1"), False, remedies=(remedy,))
    (remedy,) = failed_fencing.with_failed_fencing(before, Mock(), ["n1"]).remedies
    assert remedy.steps[0] == confirmation(["n1"]).steps[0]
    assert remedy.conditions


@pytest.mark.parametrize("where", ["", "n1", "n1 and n2"])
def test_ha_is_only_disarmed_for_the_whole_cluster(where):
    pause = ha_pause(where, is_several=where != "n1")
    begin, end = commands_in(pause.begin), commands_in(pause.end)
    assert begin[:2] == ["systemctl stop pve-ha-lrm", "systemctl stop pve-ha-crm"]
    assert end[0] == "systemctl start pve-ha-crm pve-ha-lrm"
    assert begin[2:] == ([] if where else ["ha-manager crm-command disarm-ha freeze"])
    assert end[1:] == ([] if where else ["ha-manager crm-command arm-ha"])
    assert pause.warning.lower() in pause.begin.steps[0].text.lower()
    assert not any(row.startswith("$") for row in plain_lines([pause.begin, pause.end]))
