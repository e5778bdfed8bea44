"""A lost node that cannot be fenced blocks everything, and `diagnose` and `why` give the way out.

In the saved facts, n1 has lost power, its fence device fails, and a leftover ban keeps 'vip' from n2."""

import json
import re

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.diagnosis.next_command import next_command
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.target import DEFAULT_TARGETS
from tests.scheduler.why.clusters import ask, commands, facts

from .test_network_faults import on_node, saved

RULES = select_rules("RUN004 RUN006 RUN008 FEN002".split())
CONFIRM = "stonith_admin --confirm n1"


@pytest.fixture
def node():
    return saved("fencing-failed")["n2"]


def with_pending_fencing(node):
    for event in node["facts"]["FenceHistory"]["events"]:
        event["status"] = "pending"
    return node


def without(node, pattern):
    cib = node["texts"]["cib.xml"]
    cib["text"] = re.sub(pattern, "", cib["text"], flags=re.S)
    return node


def without_ban(node):
    return without(node, r"<rsc_location [^>]*/>")


def without_devices(node):
    """The scheduler would still count on a device that is only left in the status."""
    return without(with_pending_fencing(node), r'<(primitive|lrm_resource) id="fence-.*?</\1>')


def first_finding(node):
    return on_node({"n2": node}, RULES)[0].finding.finding


def test_the_cause_gives_the_way_out_after_its_warning(node):
    finding = first_finding(node)
    assert finding.why.startswith("this blocks everything")
    assert re.search(f"switch n1 off by hand .* destroy shared data.*{CONFIRM}", finding.fix.title)


def test_the_cause_is_not_confirmed_away_if_there_is_no_device(node):
    assert first_finding(without_devices(node)).fix.title == "add a fence device for every node"


def test_a_fencing_in_progress_needs_no_confirmation(node):
    finding = first_finding(with_pending_fencing(node))
    assert "--confirm" not in finding.why + finding.fix.title


def test_the_next_command_is_not_for_the_lost_node(node):
    member = make_member("n2", load_facts(json.dumps(node).encode()), DEFAULT_TARGETS)
    lost = Unreachable("n1", ConnectionFailure.OFF, "no answer")
    diagnosis = diagnose(Snapshots((member,), (lost,)), RULES, Settings())
    assert diagnosis.report.causes[0].finding.on == ("n1",)
    assert next_command(diagnosis).node == ""


def answer(node, folder, name):
    (folder / "n2.json").write_text(json.dumps(node))
    return ask(folder / "n2.json", name)


@pytest.mark.real
def test_no_remedy_works_without_the_confirmation(node, tmp_path):
    vip = answer(node, tmp_path, "vip")
    assert facts(vip)[0] == ["fencing_failed n1"]
    assert commands(vip) == [CONFIRM, "crm resource clear vip"]
    remedies = vip.topics[0].explanation.remedies
    assert {remedy.steps[0].commands for remedy in remedies} == {(CONFIRM,)}
    assert vip.notes == ()


@pytest.mark.real
def test_nothing_is_about_to_start_or_to_be_fenced(node, tmp_path):
    vip, lost = (answer(without_ban(node), tmp_path, name) for name in ("vip", "n1"))
    assert (vip.state, lost.state) == ("unclean", "unclean")
    assert commands(vip) == [CONFIRM]
    assert vip.topics[0].explanation.remedies[0].result == "'vip' runs on n2"


@pytest.mark.real
def test_a_resource_is_about_to_start_while_fencing_is_in_progress(node, tmp_path):
    assert answer(without_ban(with_pending_fencing(node)), tmp_path, "vip").state == "starting"


@pytest.mark.real
def test_without_any_device_only_a_new_one_helps(node, tmp_path):
    """The scheduler starts nothing then, even if the lost node is known to be off."""
    vip = answer(without_ban(without_devices(node)), tmp_path, "vip")
    (remedy,) = vip.topics[0].explanation.remedies
    (step,) = remedy.steps
    assert step.text.startswith("add a fence device")
    assert remedy.result.startswith("'vip' runs on n2")


@pytest.mark.real
def test_a_node_that_is_being_fenced_is_not_confirmed_by_hand(node, tmp_path):
    remedies = answer(with_pending_fencing(node), tmp_path, "vip").topics[0].explanation.remedies
    assert remedies
    assert all(CONFIRM not in step.commands for remedy in remedies for step in remedy.steps)


@pytest.mark.real
def test_the_stopped_device_of_the_lost_node_is_named(node, tmp_path):
    role = '<meta_attributes id="\\2-m"><nvpair id="\\2-r" name="target-role" value="Stopped"/>'
    cib = node["texts"]["cib.xml"]
    cib["text"] = re.sub(
        r'(<primitive id="(fence-n.)".*?>)', rf"\1{role}</meta_attributes>", cib["text"]
    )
    (factor,) = answer(node, tmp_path, "vip").topics[0].explanation.reasons[0].factors
    assert factor.details[:-1] == ("fence device 'fence-n1' is stopped (target-role)",)
