"""`diagnose --wait`, the gauges and the sample alerts, on variations of a healthy node of the lab: n1 is the
primary of three nodes with PostgreSQL and PAF, whose monitor runs every 5 s."""

import io
import json
import re
from itertools import chain, repeat
from pathlib import Path
from types import SimpleNamespace

import pytest
from jsonschema import Draft202012Validator

from hadoctor.cli import main
from hadoctor.cli.all_nodes import NoNodeAnswers
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.diagnosis.survival import survival
from hadoctor.engine import PlannedState
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import Attribute, ClusterState
from hadoctor.facts.node.fencing import FenceDevices, FenceHistory
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.replication import (
    CopyState,
    ReplicaReport,
    ReplicaReports,
    RequiredReplicas,
)
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.report import FORMATS
from hadoctor.report.prometheus import render_prometheus
from hadoctor.scheduler import simulate
from tests.cli.here import hadoctor
from tests.diagnosis.recorded import alone
from tests.scheduler.verdict import available

from .promtool import ALERTS, promtool, samples
from .test_json import SCHEMA

NODE = load_facts((Path(__file__).parents[2] / "fixtures/monitoring/postgresql.json").read_bytes())
STATE = NODE.facts[ClusterState]
BOOTING = NoNodeAnswers([Unreachable("n1", ConnectionFailure.REFUSED, "ssh is refused")])


def diagnosis(*facts, unknown=None):
    changed = {type(fact): fact for fact in facts} | ({unknown: Unknown("?")} if unknown else {})
    return alone(NODE._replace(facts={**NODE.facts, **changed}))


def scored(score):
    """The state in which n3 has this promotion score."""
    return STATE._replace(attributes=(*STATE.attributes, Attribute("n3", "master-pgsqld", score)))


def answered(state=CopyState.FOLLOWS):
    """The primary says that n2 follows it, and n3 is in this state."""
    states = {"n2": CopyState.FOLLOWS, "n3": state}
    return ReplicaReports(
        tuple(ReplicaReport("pgsqld", *item) for item in states.items()), (), "n1"
    )


def with_n3(**fields):
    return STATE._replace(nodes=(*STATE.nodes[:2], STATE.nodes[2]._replace(**fields)))


@pytest.fixture
def wait(monkeypatch, capsys):
    """Waits for 30 s of a simulated clock. The checks have these results, and the last one stays."""

    def run(*results, form="json"):
        pauses, coming = [], chain(results, repeat(results[-1]))

        def poll(collector, progress):
            if isinstance(result := next(coming), BaseException):
                raise result
            return result

        clock = SimpleNamespace(monotonic=lambda: sum(pauses), sleep=pauses.append)
        monkeypatch.setattr("hadoctor.cli.diagnose_wait.time", clock)
        monkeypatch.setattr("hadoctor.cli.diagnose_wait.Collector.poll", poll)
        with pytest.raises(SystemExit) as ended:
            main(["diagnose", "--no-config", "--wait=30", f"--format={form}"])
        out, err = capsys.readouterr()
        if form != "json":
            return ended.value.code, out + err
        Draft202012Validator(SCHEMA).validate(document := json.loads(out))
        missing = [item["condition"] for item in document["wait"]["missing"]]
        return ended.value.code, sum(pauses), missing

    return run


def test_it_returns_as_soon_as_the_primary_confirms_the_replicas(wait):
    assert wait(BOOTING, BOOTING, diagnosis(answered())) == (0, 4, [])


@pytest.mark.parametrize(("other_port", "missing"), [(22, ["resources"]), (443, [])])
def test_a_web_server_on_loopback_is_only_ready_behind_a_proxy(wait, other_port, missing):
    own, other = Listener("tcp", "127.0.0.1", 8080), Listener("tcp", "0.0.0.0", other_port)
    web = RunningService(
        "web", processes=1, is_server=True, listeners=(own,), addresses=("10.10.0.100",)
    )
    assert wait(diagnosis(answered(), RunningServices((web,), (own, other))))[2] == missing


def test_a_score_counts_only_after_a_whole_monitor_interval(wait):
    good, bad = diagnosis(), diagnosis(scored("-1000"))
    assert wait(good) == (0, 10, [])
    assert wait(good, good, good, bad) == (1, 30, ["replicas"])
    assert wait(good, bad, good) == wait(good, BOOTING, good) == (0, 14, [])
    assert "not checked: the lag of 'pgsqld' on n2 and n3" in wait(good, form="human")[1]


@pytest.mark.parametrize(
    ("fact", "code", "condition"),
    [
        (answered(CopyState.CATCHING_UP), 1, "replicas"),
        (scored("-1000"), 1, "replicas"),
        (scored("1"), 3, "replicas"),
        (STATE._replace(in_transition=True), 1, "idle"),
        (STATE._replace(maintenance=True), 1, "resources"),
        (with_n3(pending=True), 1, "members"),
    ],
)
def test_what_is_missing(wait, fact, code, condition):
    assert wait(diagnosis(answered(), fact)) == (code, 30, [condition])


def test_what_was_not_seen_is_missing(wait):
    assert wait(diagnosis(answered(), unknown=FenceHistory)) == (3, 30, ["fencing"])
    assert wait(BOOTING) == (3, 30, ["reachable"])


@pytest.mark.parametrize("form", sorted(FORMATS.keys() - {"json"}))
def test_every_format_says_that_no_node_answers(wait, form):
    code, text = wait(BOOTING, form=form)
    assert code == 3
    assert "n1 cannot be checked: ssh is refused" in text


@pytest.mark.parametrize("more", ["--fix", "--watch", "--compare=good", "bundle.tar", "--wait=-1"])
def test_what_cannot_be_waited_for(more):
    with pytest.raises(SystemExit, match="2"):
        main(["diagnose", "--wait=0", more])


@pytest.mark.parametrize(
    ("reason", "planned"), [({}, 1), ({"pending": True}, 0), ({"standby_on_fail": True}, 0)]
)
def test_a_standby_that_pacemaker_imposes_is_not_planned(reason, planned):
    assert len(diagnosis(with_n3(standby=True, **reason)).report.planned) == planned


@pytest.mark.real
def test_survival_needs_evidence():
    available.require()
    # The address would move to a node that was not examined.
    asked = NODE.facts[ReplicaReports]._replace(required=(RequiredReplicas("pgsqld"),))
    assert survival(diagnosis(asked)) == {"n1": None, "n2": True, "n3": True}
    # The primary has not said whether its writes need a replica.
    assert set(survival(diagnosis()).values()) == {None}
    assert survival(diagnosis(unknown=ReplicaReports))["n2"] is None
    needs_both = asked._replace(required=(RequiredReplicas("pgsqld", 2),))
    assert survival(diagnosis(needs_both))["n2"] is False
    assert set(survival(diagnosis(asked, unknown=FenceHistory)).values()) == {None}
    assert set(survival(diagnosis(asked, STATE._replace(in_transition=True))).values()) == {None}
    without_device = NODE.facts[QuorumState]._replace(expected=5, quorum=3)
    assert set(survival(diagnosis(without_device)).values()) == {False}
    fencer = NODE.facts[FenceDevices]
    unlisted = tuple(entry._replace(devices=()) for entry in fencer.coverage if entry.node == "n3")
    fencer = fencer._replace(registered=("fence-n3",), coverage=unlisted)
    assert survival(diagnosis(fencer))["n3"] is False


@pytest.mark.real
def test_the_metrics_have_all_that_the_alerts_use():
    name, stream = 'a"} 1\n\\', io.StringIO()
    report = diagnosis(with_n3(pending=True), unknown=FenceHistory).report
    report = report._replace(planned=(PlannedState(name, "standby", 1000),))
    render_prometheus(report, stream, {name: True, "n2": None})
    values = samples(stream.getvalue())
    for invariant, expected in {"quorum": [1, 0], "members": [0, 1], "fencing": [0, 0]}.items():
        series = (f'invariant_{word}{{invariant="{invariant}"}}' for word in ("holds", "broken"))
        assert [values[key] for key in series] == expected
    assert values['survives_node_loss{node="n2"}'] == values['outage_on_node_loss{node="n2"}'] == 0
    used = set(re.findall(r"hadoctor_(\w+)", ALERTS.read_text()))
    assert used <= {series.partition("{")[0] for series in values}


@pytest.mark.parametrize(
    ("saved", "missing"), [("", ["n1"]), ("n1.json", ["n2"]), ("n2.json", ["n1"])]
)
def test_the_side_with_quorum_decides_which_node_is_missing(saved, missing, monkeypatch):
    """In the demo, n1 is cut off and has no quorum."""
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    facts = Path(__file__).parents[2] / "fixtures/demo/facts" / saved
    metrics = hadoctor("diagnose", "--format", "prometheus", str(facts), cwd=facts.parent).stdout
    assert re.findall(r'hadoctor_node_missing\{node="(\w+)"', metrics) == missing


@pytest.mark.real
def test_the_sample_alerts():
    promtool("check", "rules", "--lint-fatal", ALERTS)
    promtool("test", "rules", Path(__file__).with_name("alerts_test.yml"))
