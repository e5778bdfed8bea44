"""`diagnose`, the verdict and the HTML report give the same reason for a stopped resource, and never
guess. The states come from the real scheduler."""

import subprocess
import sys

import pytest

from hadoctor.command import commands_in
from hadoctor.diagnosis import pasted, pasted_nodes
from hadoctor.diagnosis.input_files import read_inputs
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.scheduler import simulate
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from tests.collect.remote.standin import hadoctor
from tests.repair.drill.test_preview import cluster
from tests.report.html.pages import html, parsed, words
from tests.scheduler.verdict import available
from tests.scheduler.verdict.clusters import DATABASE, judged

pytestmark = pytest.mark.real

BASE = """node 1: alice utilization cpu=2 attributes site=east
node 2: bob utilization cpu=1 attributes site=west
property stonith-enabled=false cluster-infrastructure=corosync {}
primitive web Dummy utilization cpu=2
"""
NOWHERE = "location a web -inf: alice; location b web -inf: bob"
OFF = "primitive off Dummy meta target-role=Stopped"


@pytest.fixture(autouse=True)
def scheduler(monkeypatch):
    available.require()
    monkeypatch.setattr(pasted_nodes, "_run_scheduler", pasted_nodes._run_scheduler.__wrapped__)


def written(statements, properties=""):
    return BASE.format(properties) + statements.replace("; ", "\n") + "\n"


def settled(text, *event):
    with Scheduler(60) as scheduler:
        cib = settle(scheduler, cluster(text)[1], *event).cib
    return cib if b"dc-uuid" in cib else cib.replace(b"<cib ", b'<cib dc-uuid="1" ', 1)


def diagnosed(cib):
    """The findings on resources, by their first resource."""
    rules = select_rules(["RUN006", "RUN104", "RUN108", "RES022"])
    found = pasted.diagnose(
        read_inputs(["-"], cib).parts, (), lambda t: t, rules, Settings()
    ).report
    assert not found.broken
    return {(one.code, one.finding.about[0].name): one for one in found.findings}


@pytest.mark.parametrize(
    ("statements", "properties", "said"),
    [
        ("", "symmetric-cluster=false", "symmetric-cluster=false"),
        (
            "primitive big Dummy utilization cpu=2 meta priority=9",
            "placement-strategy=utilization",
            "big",
        ),
        ("primitive a Dummy; clone c a meta clone-min=3; order o c web", "", "clone-min=3"),
        ("location l /^w/ rule -inf: defined site", "", "location 'l'"),
        ("primitive a Dummy; clone c a; colocation x -inf: web c", "", "colocation 'x'"),
    ],
)
def test_the_same_reason_everywhere(statements, properties, said):
    text = written(statements, properties)
    why = diagnosed(settled(text))["RUN048", "web"].finding.why
    assert said in why
    assert dict(judged(text).always_down)["web"] == why


def test_the_html_report(tmp_path):
    (tmp_path / "a.crm").write_text(written(NOWHERE))
    why = diagnosed(settled(written(NOWHERE)))["RUN048", "web"].finding.why
    assert why in words(parsed(html("check", tmp_path / "a.crm")))


def test_the_terminal_shows_every_reason(tmp_path):
    """Also of a finding that is only info, or is not the first."""
    rules = "location a web rule -inf: defined site; location b db rule -inf: defined site"
    text = written(f"primitive db Dummy; primitive ip Dummy; {rules}; rsc_ticket t site-east: ip")
    (tmp_path / "cib.xml").write_bytes(settled(text, "--ticket-revoke=site-east"))
    out = hadoctor("diagnose", tmp_path / "cib.xml").stdout
    for said in ("location 'a' bans", "location 'b' bans", "'site-east' is not granted"):
        assert said in out


@pytest.mark.parametrize(
    ("statements", "properties", "severity"),
    [
        ("location l web rule -inf: defined site", "", "error"),
        (
            "primitive big Dummy utilization cpu=2 meta priority=9",
            "placement-strategy=balanced",
            "error",
        ),
        ("location l web rule -inf: date gt 2020-01-01", "", "warning"),
    ],
)
def test_a_stop_by_a_rule_or_by_capacity_is_an_error_unless_a_date_decides(
    statements, properties, severity
):
    assert (
        diagnosed(settled(written(statements, properties)))["RUN048", "web"].severity.word
        == severity
    )


def test_the_terminal_shows_a_reason_once_and_names_an_attribute_in_another_case(tmp_path):
    (tmp_path / "cib.xml").write_bytes(
        settled(written("location l web rule -inf: not_defined Site"))
    )
    out = " ".join(hadoctor("diagnose", "--select=RUN048", tmp_path / "cib.xml").stdout.split())
    assert out.count("location 'l' bans") == 1
    assert "'site' on alice and bob does not match, because its case differs" in out


def test_a_consequence_does_not_repeat_the_reason_of_its_cause(tmp_path):
    text = "location l dbs rule role=Master -inf: defined site; colocation c inf: web dbs:Master"
    (tmp_path / "cib.xml").write_bytes(settled(written(DATABASE + text)))
    out = " ".join(hadoctor("diagnose", "--select=RUN", tmp_path / "cib.xml").stdout.split())
    assert (out.count("location 'l' bans"), out.count("colocation 'c'")) == (1, 1), out


def test_a_rule_that_is_false_is_not_blamed():
    rules = "location false web rule -inf: site eq north; location true web rule -inf: defined site"
    found = diagnosed(settled(written(rules)))["RUN048", "web"].finding
    assert "'true'" in found.why
    assert "'false'" not in found.why
    assert commands_in(found.fix.title) == ["crm node attribute alice delete site"]


def test_a_constraint_that_is_the_cause_gets_the_commands_of_the_scheduler(tmp_path):
    (tmp_path / "cib.xml").write_bytes(
        settled(written("location no web rule -inf: #uname ne carol"))
    )
    out = hadoctor("diagnose", "--select=RUN,CON", tmp_path / "cib.xml").stdout
    assert "CON004" in out
    assert out.split()[-4:] == ["crm", "configure", "delete", "no"]


def test_the_error_of_an_agent_comes_before_a_manual_attribute():
    text = written(
        "primitive health Dummy; clone all health; location l web rule -inf: not_defined ok"
    )
    log = "Jan  5 10:00:00 alice pacemaker-execd[7]: notice: health_monitor_10000[9] error output [ no UUID ]"
    parts = [*read_inputs(["-"], settled(text)).parts, *read_inputs(["-"], log.encode()).parts]
    report = pasted.diagnose(parts, (), lambda t: t, select_rules(["RUN048"]), Settings()).report
    (finding,) = (reported.finding for reported in report.findings)
    assert finding.message.endswith("the monitor of 'health' logged \"no UUID\"")
    by_agent, manual = finding.fix.alternatives
    assert "'health'" in by_agent
    assert "no agent should set this" in manual


def test_a_rule_is_not_blamed_on_a_node_that_satisfies_it():
    text = written("location east web rule -inf: site ne east; location b web -inf: alice")
    why = diagnosed(settled(text))["RUN048", "web"].finding.why
    assert "location 'b' bans 'web' from alice" in why
    assert "'east' bans 'web' from alice" not in why


def test_only_a_ticket_that_is_missing_may_be_on_purpose():
    text = written("rsc_ticket t site-east: web")
    missing = diagnosed(settled(text, "--ticket-revoke=site-east"))["RUN048", "web"]
    assert missing.severity.word == "info"
    assert "'site-east' is not granted" in missing.finding.message
    cib = settled(text + NOWHERE.replace("; ", "\n"))
    granted = diagnosed(cib)["RUN048", "web"]
    assert granted.severity.word == "error"
    assert "ticket" not in granted.finding.message + granted.finding.why


def test_quorum_that_is_ignored_explains_nothing():
    cib = settled(written(NOWHERE, "no-quorum-policy=ignore"), "--quorum=false")
    why = diagnosed(cib)["RUN048", "web"].finding.why
    assert "location 'a'" in why
    assert "quorum" not in why


@pytest.mark.parametrize(
    ("statements", "name"),
    [
        pytest.param(f"{NOWHERE}; {OFF}; order o Optional: off web", "web", id="related"),
        pytest.param(f"{NOWHERE}; {OFF}; order o Mandatory: web off", "web", id="needed by it"),
        pytest.param(
            "bundle box docker image=web; location a box -inf: alice; location b box -inf: bob",
            "box",
            id="bundle",
        ),
    ],
)
def test_no_stopped_resource_is_left_out(statements, name):
    assert "location 'a'" in diagnosed(settled(written(statements)))["RUN048", name].finding.why


def test_what_waits_for_a_failed_resource_is_named_with_it():
    text = written(
        "primitive db Dummy meta migration-threshold=1; order o db web; location l db -inf: bob"
    )
    cib = settled(text, "--op-inject=db_start_0@alice=1")
    found = diagnosed(cib)
    notes = " ".join(one.text for one in found["RUN044", "db"].finding.notes)
    assert "location 'l'" in notes
    assert "'web' waits for it: 'o' starts it after 'db'" in notes
    assert ("RUN048", "web") not in found


def test_nothing_is_promoted():
    text = written(DATABASE + "location l dbs rule role=Master -inf: defined site")
    why = diagnosed(settled(text))["RUN104", "db"].finding.why
    assert "location 'l' bans the promoted role" in why
    assert dict(judged(text).always_down)["db"] == f"nothing is promoted: {why}"


def test_a_resource_that_is_stopped_on_purpose():
    bans = "location a off -inf: alice; location b off -inf: bob"
    found = diagnosed(settled(written(f"{OFF}; order o off web; {bans}")))
    assert "order 'o'" in found["RUN108", "off"].finding.why
    assert "would not start without that either: location" in found["RES022", "off"].finding.why


def test_without_the_scheduler_only_what_is_certain(monkeypatch):
    rule = "primitive db Dummy; location l db rule -inf: defined site"
    cib = settled(written(f"{NOWHERE}; {rule}"))
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    found = {name: one.finding.why for (_, name), one in diagnosed(cib).items()}
    assert found["web"] == "location 'a' bans it from alice; location 'b' bans it from bob"
    assert found["db"].startswith("no reason found (crm_simulate (of Pacemaker's")


def test_the_scheduler_is_not_even_loaded_while_all_resources_run():
    code = """import sys
from hadoctor.engine.registry import select_rules
from hadoctor.engine.pipeline import run
from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.target import DEFAULT_TARGETS
web = ResourceState("web", "", *eval(sys.argv[1]))
state = ClusterState("alice", nodes=(NodeState("alice", True),), resources=(web,))
node = NodeSnapshot("alice", 0, {CIB: NodeText("cib", sys.stdin.buffer.read())}, {ClusterState: state})
run(node_subjects(node, DEFAULT_TARGETS), select_rules(["RUN", "RES"]))
print("hadoctor.scheduler" in sys.modules)"""
    cib = settled(written(NOWHERE))
    for state, loaded in (("'Started', ('alice',)", b"False"), ("'Stopped', ()", b"True")):
        out = subprocess.check_output([sys.executable, "-c", code, state], input=cib)
        assert out.strip() == loaded


def test_it_says_what_it_left_out(monkeypatch):
    monkeypatch.setattr("hadoctor.scheduler.why.down_reasons.RUN_LIMIT_RANGE", range(8, 9))
    more = "".join(f"primitive p{n} Dummy; " for n in range(9))
    found = diagnosed(settled(written(more + "location l /./ rule -inf: defined site")))
    assert len(found) == 10
    assert "location 'l'" in found["RUN048", "web"].finding.why
    limit = "no reason found (the limit of 8 simulations was reached)"
    assert found["RUN048", "p8"].finding.why == limit
