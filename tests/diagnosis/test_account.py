"""`diagnose`, `why` and `history` name the same incident for the same input."""

import gzip
import json
from pathlib import Path

import pytest

from hadoctor.cli import main
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.diagnosis.incident_causes import with_incidents
from hadoctor.engine import Cause
from hadoctor.facts.logs.incidents import History, Incident, Trigger
from hadoctor.facts.node.services import Service, Services
from hadoctor.finding import guided
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import node as about_node

from .recorded import recorded
from .test_cause import found

FIXTURES = Path(__file__).parents[2] / "fixtures"
RECORDED = (
    *("power-loss", "failed-stop", "corosync-paused"),
    "network-cut",
    "firewall-reload",
    "fence-race",
    "monitor-timeout",
    "address-removed",
)


@pytest.fixture
def run(capsys):
    def output(*arguments, form="json"):
        with pytest.raises(SystemExit):
            main([*map(str, arguments), f"--format={form}"])
        text = capsys.readouterr().out
        return json.loads(text) if form == "json" else text

    return output


def identity(incident):
    return incident["trigger"], incident["node"], incident["fenced"], incident["start"][11:19]


@pytest.mark.sweep
@pytest.mark.parametrize("name", RECORDED)
def test_pasted_journals(run, tmp_path, name):
    journals = sorted((FIXTURES / "incidents" / name).glob("*/journal.log.gz"))
    paste = tmp_path / "paste.txt"
    paste.write_bytes(b"".join(gzip.decompress(path.read_bytes()) for path in journals))
    (logged,) = run("history", paste)["incidents"]
    assert identity(run("diagnose", paste)["findings"][0]["incident"]) == identity(logged)
    assert identity(run("why", logged["node"], paste)["incident"]) == identity(logged)


@pytest.mark.real
def test_all_formats_of_a_bundle(run, monkeypatch):
    monkeypatch.setattr("hadoctor.diagnosis.verdicts.verdicts", lambda files: ())
    bundle = FIXTURES / "bundles" / "fenced-crmsh4.tar.xz"
    logged = run("history", bundle)["incidents"][-1]
    first, *others = run("diagnose", bundle)["findings"]
    assert (
        identity(first["incident"])
        == identity(logged)
        == identity(run("why", "node2", bundle)["incident"])
    )
    # Each node misses the other, which is one fault.
    assert [one["follows_from"] for one in others if one["code"] == "RUN029"] == ["RUN029"]
    for form in "human", "nagios":
        assert f"RUN029 {logged['cause']}" in " ".join(run("diagnose", bundle, form=form).split())
    assert logged["cause"] in run("diagnose", bundle, form="html").partition("</header>")[0]
    assert 'first_cause{code="RUN029",trigger="cut-off"} 1' in run(
        "diagnose", bundle, form="prometheus"
    )


@pytest.mark.parametrize(("name", "survivor"), [("power-loss", "node3"), ("network-cut", "node1")])
def test_a_survivor_that_is_not_the_dc_knows_that_the_loss_came_first(run, name, survivor):
    journal = FIXTURES / "incidents" / name / survivor / "journal.log.gz"
    (incident,) = run("history", journal)["incidents"]
    assert "was fenced after it dropped out of the cluster" in incident["cause"]


def after_an_orderly_stop(*others, result="success"):
    """The causes on n3, where corosync is down. systemd reports `result` for its last start."""
    node = load_facts(json.dumps(recorded("stopped-with-cib")["n3"]).encode())
    services = Services((Service("corosync", result=result),))
    snapshots = local_snapshots(
        node._replace(facts={**node.facts, Services: services}), DEFAULT_TARGETS
    )
    stop = Incident(
        Trigger.SHUT_DOWN, "n3 was stopped", "n3", 0, 1, (), lost=("n3",), absent=("n3",)
    )
    causes = [Cause(found("RUN017")._replace(on=("n3",)), ()), *others]
    history = History((stop,), ("n3",), 0, 2)
    return with_incidents(causes, history, snapshots, Roster(snapshots.members))[0]


@pytest.mark.parametrize(("result", "blames_the_stop"), [("success", True), ("exit-code", False)])
def test_an_orderly_stop_is_not_why_a_start_failed_afterwards(result, blames_the_stop):
    (cause,) = after_an_orderly_stop(result=result)
    assert ("n3 was stopped" in cause.finding.finding.message) == blames_the_stop


def test_the_defect_that_made_an_outage_of_an_orderly_stop_comes_first():
    causes = after_an_orderly_stop(Cause(found("QUO001"), (found("RUN002"),)))
    assert [cause.finding.code for cause in causes] == ["QUO001", "RUN017"]


def test_the_start_of_a_fenced_node_comes_before_the_advice_for_later():
    node = load_facts(json.dumps(recorded("stopped-with-cib")["n3"]).encode())
    snapshots = local_snapshots(node, DEFAULT_TARGETS)
    loss = Incident(Trigger.CUT_OFF, "n3 was fenced", "n3", 0, 1, (), advice=("add a link",))
    history = History((loss._replace(fenced=("n3",), lost=("n3",), absent=("n3",)),), ("n3",), 0, 2)
    down = found("RUN017")._replace(on=("n3",))
    down = down._replace(finding=down.finding._replace(fix=guided("start it")))
    (cause,), _ = with_incidents([Cause(down, ())], history, snapshots, Roster(snapshots.members))
    assert cause.finding.finding.fix.title == "start it; then add a link"


@pytest.mark.parametrize(("code", "advises_a_start"), [("RUN029", True), ("RUN057", False)])
def test_a_node_that_is_fenced_again_and_again_is_not_to_be_started(code, advises_a_start):
    node = load_facts(json.dumps(recorded("healthy")["n1"]).encode())
    snapshots = local_snapshots(node, DEFAULT_TARGETS)
    loss = Incident(Trigger.FAILURE, "n2 was fenced", "n2", 0, 1, (), fenced=("n2",))
    history = History((loss._replace(lost=("n2",), absent=("n2",)),), ("n1",), 0, 2)
    root = found(code, about_node("n2"))._replace(on=("n1",))
    root = root._replace(finding=root.finding._replace(fix=guided("the rule's advice")))
    (cause,), _ = with_incidents([Cause(root, ())], history, snapshots, Roster(snapshots.members))
    finding = cause.finding.finding
    assert finding.message.startswith("n2 was fenced")
    assert ("run there: hadoctor diagnose --fix" in finding.fix.title) == advises_a_start
    assert (finding.fix == root.finding.fix) != advises_a_start
