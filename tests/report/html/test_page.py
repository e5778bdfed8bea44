"""What the page says, without a browser."""

import json
import os
import subprocess
import sys

import pytest

from bench.verdict import cluster
from hadoctor.scheduler import simulate
from tests.diagnosis.recorded import recorded
from tests.report.html.pages import FIXTURES, SHOP, html, parsed, views, words
from tests.scheduler.verdict import available
from tests.scheduler.verdict.clusters import FENCED, TWO, corosync


@pytest.fixture
def checked(tmp_path):
    available.require()

    def check(text, *more):
        (tmp_path / "a.crm").write_text(text)
        return html("check", tmp_path, *more)

    return check


def headline(page):
    return words(parsed(page).find(".//h1"))


@pytest.mark.real
def test_files(checked, tmp_path):
    (tmp_path / "corosync.conf").write_text(corosync(3))
    page = checked(SHOP, "--verdict", f"--output=json={tmp_path / 'out'}")
    assert headline(page) == "Does not survive the loss of alice"
    lost = views(page)["without-alice"]
    assert list(lost) == ["billing", "db", "site", "ip", "web", "fence"]
    assert lost["billing"] == {"status": "down", "alice": "was here"}
    for said in ("after promote of dbs", "quorum: 2 of 3", "10.0.0.3", "primitive billing"):
        assert said in page
    assert "hunter2" not in page
    (verdict,) = json.loads((tmp_path / "out").read_text())["verdict"]["clusters"]
    assert {"resource": "ip", "nodes": ["alice"], "promoted": []} in verdict["placement"]
    assert {"resource": "ip", "nodes": ["carol"], "promoted": []} in verdict["losses"][0][
        "placement"
    ]


@pytest.mark.real
def test_without_the_scheduler_nothing_is_promised(checked, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    page = checked(SHOP)
    assert "urvive" not in page
    assert "not simulated: crm_simulate" in page


@pytest.mark.real
def test_a_disabled_resource_is_not_down(checked):
    page = checked(TWO + FENCED + "primitive a Dummy\nprimitive b Dummy meta target-role=Stopped\n")
    assert views(page)["online"]["b"] == {"status": "stopped"}
    assert headline(page).startswith("Survives the loss of any one node")


def test_unreadable_input(tmp_path):
    assert headline(html("check", tmp_path / "missing")) == "Not everything could be checked"


@pytest.mark.real
def test_a_large_cluster_has_a_small_page(checked):
    page = checked(cluster(300, 8))
    assert len(views(page)) == 9
    assert len(page) < 200_000


@pytest.mark.real
@pytest.mark.parametrize("command", ["check", "diagnose"])
def test_current_problems_come_first(command):
    body = parsed(html(command, FIXTURES / "bundles" / "fenced-live2.json"))
    assert words(body.find("main")[0].find(".//h3")) == "Current problems"
    assert words(body.find(".//h4")) in words(body.find(".//h1"))
    assert "no quorum" in words(body.find(".//table"))
    assert "Survives" not in words(body.find("header"))


def test_all_nodes_share_one_table(tmp_path):
    for name, facts in recorded("cut-off").items():
        (tmp_path / f"{name}.json").write_text(json.dumps(facts))
    (table,) = parsed(html("diagnose", *sorted(tmp_path.iterdir()))).iter("table")
    assert words(table).count("offline, no quorum") == 1
    assert "down to" in words(table)


@pytest.mark.real
@pytest.mark.parametrize("state", ["healthy", "fenced"])
def test_the_last_node_is_not_called_dispensable(state):
    available.require()
    body = parsed(html("diagnose", FIXTURES / "bundles" / f"{state}-crmsh4.tar.xz"))
    assert ("survives" in words(body.find(".//thead"))) == (state == "healthy")
    assert ("may not hold now" in words(body.find(".//*[@class='captions']"))) == (
        state == "fenced"
    )


@pytest.mark.real
def test_repeats_of_a_rule_are_folded(checked):
    text = "".join(f"primitive r{n} Dummy params wrong{n}=1\n" for n in range(100))
    body = parsed(checked(text, "--select=RES003"))
    assert len(body.findall(".//details/article")) == 99
    assert len(body.findall(".//pre")) == 10


@pytest.mark.real
def test_a_bundle():
    page = html("diagnose", FIXTURES / "bundles" / "fenced-crmsh4.tar.xz")
    assert "What happened, according to the logs" in page
    assert any("runs" in row.values() for row in views(page)["now"].values())


@pytest.mark.real
def test_the_time_of_collection_is_written_for_people():
    header = parsed(html("diagnose", FIXTURES / "cut-off")).find(".//header")
    assert "collected 2026-12-26 16:31:52 UTC" in words(header)


@pytest.mark.real
@pytest.mark.parametrize(
    ("command", "browser"), [("check", "echo"), ("diagnose", "echo"), ("check", "false")]
)
def test_open(command, browser, tmp_path):
    facts = FIXTURES / "bundles" / "fenced-live2.json"
    done = subprocess.run(
        [sys.executable, "-m", "hadoctor", command, facts, "--open"],
        env={"PATH": os.defpath, "TMPDIR": str(tmp_path), "BROWSER": browser},
        capture_output=True,
        text=True,
    )
    (page,) = tmp_path.iterdir()
    assert done.returncode == 1
    assert page.stat().st_mode & 0o777 == 0o600
    assert headline(page.read_text())
    assert str(page) in done.stderr
    assert (page.as_uri() in done.stdout) == (browser == "echo")
    assert ("cannot open a browser" in done.stderr) == (browser == "false")
