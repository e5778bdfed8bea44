"""The verdict on a running cluster agrees with the gauges. These tests ask the real crm_simulate."""

import json
import re

import pytest

from hadoctor.diagnosis.running_verdicts import STATUS_IGNORED
from tests.repair.drill.examined import settled
from tests.repair.fake_cluster import APP, TWO_NODE, Cluster, nvset
from tests.report.html.pages import FIXTURES, html, parsed, words
from tests.scheduler.verdict.available import require

pytestmark = pytest.mark.real

BROKEN_STANDBY = FIXTURES / "demo" / "before"


@pytest.fixture(autouse=True)
def _scheduler():
    require()


def verdict_on(path, tmp_path):
    """Returns the header of the page of `check --verdict`, and the verdict in its JSON."""
    output = tmp_path / "report.json"
    page = html("check", path, "--verdict", f"--output=json={output}")
    (verdict,) = json.loads(output.read_text())["verdict"]["clusters"]
    return words(parsed(page).find(".//header")), verdict


@pytest.fixture
def cib(tmp_path):
    """Returns a function that saves the CIB of a cluster in which n1 runs 'app', with an edit."""
    cluster = Cluster("12", quorum=TWO_NODE).running(APP)
    cluster.constraints = '<rsc_location id="first" rsc="app" node="n1" score="100"/>'
    text = settled(cluster).nodes["n1"].answers["cibadmin --query"]

    def save(pattern="^", replacement=""):
        edited, count = re.subn(pattern, replacement, text, count=1, flags=re.DOTALL)
        assert count
        (tmp_path / "cib.xml").write_text(edited)
        return tmp_path / "cib.xml"

    return save


def on_n2(attributes):
    """Returns the edit that gives n2 these transient attributes."""
    pairs = nvset("instance_attributes", "now", attributes)
    return (
        r'(<node_state [^>]*uname="n2"[^>]*>)(\s*<transient_attributes.*?</transient_attributes>)?',
        rf'\1<transient_attributes id="2">{pairs}</transient_attributes>',
    )


def test_a_node_that_cannot_take_over(tmp_path):
    header, verdict = verdict_on(BROKEN_STANDBY, tmp_path)
    active, standby = verdict["losses"]
    assert (active["survived"], standby["survived"]) == (False, True)
    assert "n2 cannot take over" in active["down"][0]["why"]
    assert {"resource": "nginx", "nodes": [], "promoted": []} in active["placement"]
    assert "Does not survive the loss of n1" in header


def test_the_page_of_a_diagnosis():
    header = words(parsed(html("diagnose", BROKEN_STANDBY)).find(".//header"))
    assert "Does not survive the loss of n1" in header
    assert "Survives" not in header


def test_a_node_that_was_not_examined():
    page = html("diagnose", BROKEN_STANDBY / "n1.json")
    assert "Survives the loss of any one node, as far as checked" in page
    assert "would move to n2, which was not checked" in page


@pytest.mark.parametrize(
    ("edit", "reason"),
    [
        (on_n2({"standby": "on"}), "standby"),
        (on_n2({"fail-count-app#start_0": "INFINITY"}), "failed on n2"),
        (
            (
                '(?=<instance_attributes id="app-parameters")',
                nvset("meta_attributes", "app-meta", {"is-managed": "false"}),
            ),
            "managed",
        ),
    ],
)
def test_the_status_of_a_cib_counts(cib, tmp_path, edit, reason):
    active, standby = verdict_on(cib(*edit), tmp_path)[1]["losses"]
    assert (active["survived"], standby["survived"]) == (False, True)
    assert reason in active["down"][0]["why"]
    assert not active["moves"]


def test_a_healthy_status_is_survived_as_far_as_checked(cib, tmp_path):
    active, _ = verdict_on(cib(), tmp_path)[1]["losses"]
    assert active["survived"]
    assert "'app' would move to n2, which was not checked" in active["unverified"]


def test_a_plain_configuration_has_no_caveat(cib, tmp_path):
    verdict = verdict_on(cib("<status>.*</status>", "<status/>"), tmp_path)[1]
    assert [(loss["survived"], loss["unverified"]) for loss in verdict["losses"]] == [
        (True, [])
    ] * 2
    assert STATUS_IGNORED not in verdict["assumed"]


def test_a_status_without_an_online_node_is_said_to_be_ignored(cib, tmp_path):
    offline = '<status><node_state id="1" uname="n1" in_ccm="false" crmd="offline"/></status>'
    assert STATUS_IGNORED in verdict_on(cib("<status>.*</status>", offline), tmp_path)[1]["assumed"]
