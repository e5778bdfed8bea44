"""A lost node that cannot be fenced blocks everything, and `diagnose` and `why` give the way out.

In the saved facts, n1 has lost power, its fence device fails, and a leftover ban keeps 'vip' from n2."""

import json
import re

import pytest
from hadoctor.rules.runtime.run008_fencing_unhealthy import with_agent_message

from hadoctor.cli import main
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.coverage import coverage_of
from hadoctor.diagnosis.next_command import next_command
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.logs.events import Event
from hadoctor.facts.node.gaps import AWAITS_FENCING, IN_TRANSITION
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.unexamined import unexamined_parts
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.finding import Finding, Note
from hadoctor.target import DEFAULT_TARGETS
from tests.scheduler.why.clusters import ask, commands, facts

from .recorded import alone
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
    assert re.search(f"power off n1 manually .* destroy shared data.*{CONFIRM}", finding.fix.title)


def test_the_cause_is_not_confirmed_away_if_there_is_no_device(node):
    advice = first_finding(without_devices(node)).fix.title
    assert advice.startswith("add a fence device for every node")
    assert "--confirm" not in advice


def test_a_fencing_in_progress_needs_no_confirmation(node):
    finding = first_finding(with_pending_fencing(node))
    assert "--confirm" not in finding.why + finding.fix.title


def test_the_next_command_is_not_for_the_lost_node(node):
    member = make_member("n2", load_facts(json.dumps(node).encode()), DEFAULT_TARGETS)
    lost = Unreachable("n1", ConnectionFailure.OFF, "no answer")
    diagnosis = diagnose(Snapshots((member,), (lost,)), RULES, Settings())
    assert diagnosis.report.causes[0].finding.on == ("n1",)
    assert next_command(diagnosis).node == ""


def test_no_repair_replaces_the_confirmation(node):
    diagnosis = alone(load_facts(json.dumps(node).encode()), RULES)
    assert "--fix" not in next_command(diagnosis).command


def printed(node, folder, capsys):
    (folder / "n2.json").write_text(json.dumps(node))
    with pytest.raises(SystemExit):
        main(["diagnose", f"{folder}/n2.json"])
    return capsys.readouterr().out


@pytest.mark.real
def test_the_report_does_not_ask_for_patience(node, tmp_path, capsys):
    report = printed(node, tmp_path, capsys)
    assert report.startswith("n1 was lost; fencing has failed, so nothing will start or move")
    assert re.search(f"(?s)= fix: correct its fence device.*\nnext.*{CONFIRM}\n$", report)


@pytest.mark.real
def test_a_fencing_in_progress_is_worth_waiting_for(node, tmp_path, capsys):
    report = printed(with_pending_fencing(node), tmp_path, capsys)
    assert report.startswith("n1 was lost and is not fenced yet")


def test_the_resources_are_only_said_to_be_moving_until_fencing_fails(node):
    def gaps(node):
        node["facts"]["ClusterState"]["at_work"] = True
        member = make_member("n2", load_facts(json.dumps(node).encode()), DEFAULT_TARGETS)
        return [unseen.why for unseen in unexamined_parts("n2", member.facts)]

    assert gaps(node) == [AWAITS_FENCING]
    assert gaps(with_pending_fencing(node)) == [IN_TRANSITION]


@pytest.mark.parametrize("online", [False, True])
def test_all_is_not_suggested_for_a_lost_node(node, online):
    for state in node["facts"]["ClusterState"]["nodes"]:
        state["online"] |= online
    snapshots = local_snapshots(load_facts(json.dumps(node).encode()), DEFAULT_TARGETS)
    assert coverage_of(snapshots, ()).unexamined == (("n1", ("app",), online),)


@pytest.mark.parametrize(("earlier", "times"), [("Unable to connect", 1), ("Timed out", 2)])
def test_a_message_of_the_agent_is_quoted_once(earlier, times):
    line = "pacemaker-fenced: warning: fence_lab[7] stderr: [ Unable to connect ]"
    log = Log(
        events=(
            Event(
                kind="fence-agent", time=1, line=line, origin="log", values={"agent": "fence_lab"}
            ),
        )
    )
    seen = Note(evidence("log", earlier), "logged when its monitor failed")
    finding = Finding(f'it failed ("{earlier}")', evidence("crm_mon", ""), notes=(seen,))
    finding = with_agent_message(finding, log, ["stonith:fence_lab"])
    assert (finding.message.count("Unable to connect"), len(finding.notes)) == (1, times)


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
    assert vip.topics[0].explanation.remedies[0].result == "'vip' will run on n2"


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
    assert remedy.result.startswith("'vip' will run on n2")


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


@pytest.mark.real
def test_the_report_fits_a_small_screen(node, tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("hadoctor.report.diagnosis.page_width", lambda: 80)
    rows = printed(node, tmp_path, capsys).splitlines()
    # A real agent's error and the hint for ssh need the other rows.
    assert len(rows) <= 19, "\n".join(rows)
    assert max(map(len, rows)) <= 80
    assert rows[-4].startswith("next, manually: if fencing cannot work, power off n1 manually")
