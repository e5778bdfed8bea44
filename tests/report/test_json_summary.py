"""The short report has the same answer as JSON and on a terminal."""

import json

import pytest
from jsonschema import validate

from hadoctor.diagnosis.run import KnownRemedy
from hadoctor.report.json import document
from hadoctor.report.json_summary import summary_object
from tests.diagnosis.recorded import diagnosed, recorded
from tests.diagnosis.test_screen import CLUSTERS, FIXTURES, rows, squeezed
from tests.repair.decisions.fakes import node_result, run_command

SCHEMA = json.loads((FIXTURES.parent / "hadoctor/report/report-v1.schema.json").read_bytes())


@pytest.mark.real
def test_the_demo_is_short_and_has_its_evidence(monkeypatch):
    monkeypatch.chdir(FIXTURES.parent)
    text = run_command("diagnose fixtures/demo/facts --format json-summary").stdout
    assert len(text) < 4000
    summary = json.loads(text)
    assert summary["works"] is False
    assert summary["services"][0] == {"name": "nginx", "state": "down", "nodes": []}
    assert "udp dport 5405 drop" in summary["causes"][0]["evidence"][0]


@pytest.mark.sweep
@pytest.mark.parametrize("name", CLUSTERS)
def test_the_terminal_prints_the_same(name):
    made = diagnosed(recorded(name))
    full = json.loads(json.dumps(document(made.report, made)))
    validate(full, SCHEMA)
    summary, text = full["short_report"], squeezed("".join(rows(made)))
    first = summary["causes"][0]
    for part in (first["message"], *first["consequences"], summary["next"]["command"]):
        assert squeezed(part) in text


def test_what_is_not_known_is_null():
    made = diagnosed(recorded("healthy"))
    summary = summary_object(made._replace(report=made.report._replace(only_some_rules=True)))
    assert (summary["works"], bool(summary["not_checked"])) == (None, True)


def test_whether_a_cause_is_repairable():
    made = diagnosed(recorded("other-key"))
    root = made.report.causes[0].finding
    live = made.snapshots._replace(ssh_results=[node_result("n1")])
    planned = made._replace(snapshots=live, has_looked_for_remedies=True)
    remedy = KnownRemedy("copy", frozenset([(root.code, root.finding.about)]), is_automatic=True)
    cases = made, planned, planned._replace(remedies=(remedy,))
    assert [summary_object(case)["causes"][0]["repairable"] for case in cases] == [
        None,
        False,
        True,
    ]
