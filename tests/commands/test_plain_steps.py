"""hadoctor prints no shell program, and no command that stops or fences a node without its condition."""

from __future__ import annotations

import json
import re

import pytest

from hadoctor.collect import sudo_user
from hadoctor.command import Choice, Command, commands_in, in_order, instruction, sh
from hadoctor.diagnosis.bundles import snapshots_of_captures
from hadoctor.diagnosis.input_files import read_inputs
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import all_rules, select_rules, selection_of
from hadoctor.engine.settings import Settings
from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.explanations import explain_kind
from hadoctor.facts.node.proxmox_ve import SET_DATABASE_ASIDE
from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker.services import read_catalogue, set_site_services
from hadoctor.model.reload import Requires
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import Need, Require
from hadoctor.report.forecast.stop import document
from hadoctor.target import DEFAULT_TARGETS
from tests.diagnosis import recorded
from tests.diagnosis.test_stop_answer import DATABASE, PROMOTION, ask
from tests.diagnosis.test_stop_commands import PRIMARY
from tests.distributions import FIXTURES
from tests.repair import planning
from tests.repair.changes import conf_change
from tests.repair.tables import table
from tests.repair.test_procedures import PAIR, TEXTS
from tests.rules.cases import examples
from tests.scheduler.plan.votes import cluster

__all__ = ["ask"]
_QUOTED = re.compile(r"'[^']*'|\\.")
_PROGRAM = re.compile(
    r"(?:^|[;&|] ?)(?:for|while|until|if|case|xargs|eval) |[(`]|\b(?:ba)?sh -\w*c\b"
)
_STOPS_A_NODE = re.compile(
    r"systemctl (?:stop|restart)\b[^;&|]* (?:corosync|pacemaker)(?![\w-])"
    r"|(?:pcs|crm) cluster (?:stop|restart)"
    r"|corosync-cfgtool -H|stonith_admin --(?:reboot|fence|confirm)|pcs stonith (?:fence|confirm)"
    r"|crm node fence|node standby|crm_standby [^;&|]* on\b|(?:^|[;&] |systemctl )(?:reboot|poweroff)\b"
)
_CONDITION = re.compile(r"(?i)\b(?:if|only|when|once|after|make sure)\b")
_CHECKS = ("hadoctor plan ", "hadoctor drill ")


def is_program(command):
    return bool(_PROGRAM.search(_QUOTED.sub("Q", command.partition("    # ")[0])))


def without_condition(steps, has_condition=False):
    """Yields the commands that stop or fence a node, unless a condition or a check of hadoctor precedes them.
    A command that stands by itself gets a `$`, which says that it has none."""
    for text in steps:
        if isinstance(text, Command) and len(steps) > 1 and _STOPS_A_NODE.search(text):
            yield text
        for step in in_order(text).steps:
            if isinstance(step, Choice):
                for way in step.ways:
                    yield from without_condition([way], has_condition)
                continue
            has_condition |= bool(step.condition or _CONDITION.search(step.text))
            for command in step.commands:
                has_condition |= command.startswith(_CHECKS)
                if not has_condition and _STOPS_A_NODE.search(command):
                    yield command


@pytest.fixture
def faults(monkeypatch):
    """Returns what is wrong with some steps, for root and for a user who needs sudo."""

    def find(*steps):
        commands = [command for step in steps for command in commands_in(step)]
        with monkeypatch.context() as patch:
            patch.setattr(sudo_user, "sudo_account", lambda: "admin")
            # Only root can expand the pattern in this one. Proxmox VE is installed without sudo.
            typed = [sudo_user.as_typed(one) for one in commands if one != SET_DATABASE_ASIDE]
        return [*filter(is_program, (*commands, *typed)), *without_condition(steps)]

    return find


@table("steps, is_faulty", {
    "a loop": ([sh("for node in a b; do ssh $node true; done")], True),
    "a subshell": ([sh("(set -e; true)")], True),
    "a shell": ([sh("timeout 5 sh -c 'true'")], True),
    "a shell for sudo": ([sh("rm /root/*")], True),
    "a stop": ([instruction("stop it", sh("systemctl stop pacemaker"))], True),
    "a fencing with a prompt": (["Only if it is idle:", sh("stonith_admin --reboot n1")], True),
    "a stop with its condition": ([instruction("", sh("systemctl stop pacemaker"), condition="if x")], False),
    "a pipe": ([sh("crm_mon -1 | grep -E '(a|b)' && echo a > /etc/a    # (why)")], False),
})  # fmt: skip
def test_the_search_finds_each_kind(steps, is_faulty, faults):
    assert bool(faults(*steps)) is is_faulty


def in_report(report, faults):
    findings = (*report.findings, *(cause.finding for cause in report.causes))
    fixes = filter(None, (reported.finding.fix for reported in findings))
    texts = (text for fix in fixes for text in (fix.title, fix.with_all_nodes) if text)
    in_steps = (fault for cause in report.causes for fault in faults(in_order(*cause.steps)))
    return sorted({*(fault for text in texts for fault in faults(text)), *in_steps})


@pytest.mark.parametrize("rule", all_rules(), ids=lambda rule: rule.code)
def test_the_examples_of_a_rule(rule, faults, tmp_path):
    for example in examples(rule, "Bad"):
        assert in_report(run_example(example, selection_of((rule,)), tmp_path), faults) == []


def test_the_catalogue_of_log_messages(faults):
    meanings = filter(None, (explain_kind(name, {}) for name in message_kinds()))
    steps = (
        text
        for one in meanings
        for text in (one.next_step, one.step_if_promoted, one.step_if_alone)
    )
    assert [fault for text in steps for fault in faults(text)] == []


@pytest.mark.parametrize(
    "path", sorted(recorded.FOLDER.rglob("*.json")), ids=lambda path: path.stem
)
def test_a_saved_cluster(path, faults):
    is_whole = path.parent != recorded.FOLDER
    nodes = json.loads(path.read_text()) if is_whole else recorded.recorded(path.stem)
    assert in_report(recorded.diagnosed(nodes).report, faults) == []


_FOLDERS = [
    *FIXTURES.glob("proxmox-outages/*/"),
    FIXTURES / "planned-stop",
    FIXTURES / "released/facts",
]
_CAPTURES = [*filter(lambda path: path.is_dir(), _FOLDERS), *FIXTURES.glob("bundles/*.tar.xz")]


@pytest.mark.real
@pytest.mark.parametrize("path", sorted(_CAPTURES), ids=lambda path: path.name)
def test_saved_facts_and_bundles(path, faults):
    captures = read_inputs([str(path)], b"").captures
    snapshots = snapshots_of_captures(captures, (), lambda *_: DEFAULT_TARGETS)
    assert in_report(diagnose(snapshots, select_rules(), Settings()).report, faults) == []


@pytest.mark.real
@pytest.mark.parametrize("has_ssh", [True, False])
@pytest.mark.parametrize(
    "path", sorted(planning.FOLDER.glob("cluster-*.json")), ids=lambda path: path.stem
)
def test_the_procedures_of_a_saved_node(path, has_ssh, faults):
    for procedure in planning.planned(
        path.stem.removeprefix("cluster-"), has_ssh=has_ssh
    ).procedures:
        assert faults(*procedure.steps) == []


@pytest.mark.parametrize("shell", Shell)
@pytest.mark.parametrize("needs_standby", [True, False])
@pytest.mark.parametrize("needs", Requires)
def test_a_change_on_all_nodes(needs, needs_standby, shell, faults):
    site = PAIR._replace(shell=shell, needs_running_corosync=needs_standby)
    steps = script(site, Require(Need.MEMBERS, site.nodes), *conf_change(site, needs, *TEXTS)).steps
    assert faults(*steps) == faults(shell.edit) == []


def test_the_json_of_a_planned_stop(ask):
    request = '["redis-cli", "-h", "{address}", "ping"]'
    set_site_services(read_catalogue(f'[db]\nresources = ["db"]\nrequest = {request}\n'))
    plan = ask(cluster(3)._replace(resources=PRIMARY), "n1", crm=DATABASE, handover=PROMOTION)
    said = document(plan)
    steps = (*said["commands"]["stop"], *said["commands"]["return"], *said["if_refused"])
    assert any("redis-cli" in step["command"] for step in steps)
    assert [step for step in steps if is_program(step["command"])] == []
