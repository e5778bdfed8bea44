"""The scheduler's answer is a finding, unless it is intended or depends on the running cluster."""

import json
import re
import subprocess

import pytest

from hadoctor.engine.registry import rule_of
from hadoctor.scheduler import simulate
from tests.cli.here import hadoctor
from tests.report.html.pages import FIXTURES
from tests.rules.cases import examples
from tests.scheduler.verdict.available import require
from tests.scheduler.verdict.clusters import FENCED, THREE

CODES = ("PCM280", "PCM281", "PCM282", "PCM283")
APP = "primitive app Dummy op monitor interval=10s\n"
DB = APP.replace("app", "db")
CLUSTER = THREE + FENCED + "rsc_defaults resource-stickiness=100\n"
ONLY_ON_ALICE = "location home app rule -inf: #uname ne alice\n"
TORN = f"{APP}{DB}colocation with-db inf: app db\n{ONLY_ON_ALICE}location away db -inf: alice\n"
SCRIPT = """\
#!/bin/sh
pcs cluster setup c a addr=192.0.2.1 b addr=192.0.2.2
pcs property set stonith-enabled=false
pcs resource create queue ocf:heartbeat:Dummy
pcs resource create cache ocf:heartbeat:Dummy
pcs resource create app ocf:heartbeat:Dummy
pcs constraint location queue prefers a
pcs constraint location cache prefers b
pcs constraint colocation add app with queue
pcs constraint colocation add app with cache
"""


def with_property(setting):
    return CLUSTER.replace("property ", f"property {setting} ")


@pytest.fixture
def check(tmp_path):
    def run(text, *options):
        (tmp_path / "a.crm").write_text(text)
        return hadoctor("check", "--no-config", "a.crm", *options, cwd=tmp_path)

    return run


def simulated(check, text):
    """Returns the findings of the simulation, and the reasons for what it has left open."""
    require()
    report = json.loads(check(text, "--verdict", "--format=json").stdout)
    assert not report["verdict"]["clusters"][0]["unchecked"]
    return tuple(
        [entry for entry in report[key] if entry["code"] in CODES]
        for key in ("findings", "skipped")
    )


@pytest.mark.real
@pytest.mark.parametrize("code", CODES)
@pytest.mark.parametrize("heading", ["Bad", "Good"])
def test_the_scheduler_agrees_with_the_pages(check, code, heading):
    (example,) = examples(rule_of(code), heading)
    findings, _ = simulated(check, example.text)
    assert (code in {finding["code"] for finding in findings}) == (heading == "Bad")


@pytest.mark.real
@pytest.mark.parametrize(
    ("text", "messages"),
    [
        (
            CLUSTER + TORN + "primitive web Dummy\norder later Mandatory: app web\n",
            ["'app' never starts"],
        ),
        (
            CLUSTER + APP + DB + "clone dbs db meta clone-min=4\norder o Mandatory: dbs app\n",
            ["'app' never starts"],
        ),
        (
            CLUSTER + "primitive db ocf:pacemaker:Stateful\nclone dbs db meta promotable=true\n"
            "location never dbs rule role=Promoted -inf: defined #uname\n",
            ["'db' is never promoted"],
        ),
        (CLUSTER + TORN.replace("app Dummy", "app Dummy meta target-role=Stopped"), []),
        (CLUSTER + TORN.replace("db Dummy", "db Dummy meta target-role=Stopped"), []),
        (CLUSTER + TORN.replace("db Dummy", "db Dummy meta is-managed=false"), []),
        (with_property("maintenance-mode=true") + APP, []),
        (with_property("stop-all-resources=true") + APP, []),
        (CLUSTER + APP + "clone apps app meta clone-max=0\n", []),
        (CLUSTER + APP + "rsc_ticket needs site: app\n", []),
        (CLUSTER.replace("alice", "alice attributes standby=on") + APP + ONLY_ON_ALICE, []),
    ],
    ids=range(11),
)
def test_only_what_is_not_switched_off_is_a_mistake(check, text, messages):
    findings, open_points = simulated(check, text)
    errors = [
        entry["message"].partition(":")[0] for entry in findings if entry["severity"] == "error"
    ]
    assert (errors, open_points) == (messages, [])


@pytest.mark.real
@pytest.mark.parametrize(
    ("text", "doubt"),
    [
        (CLUSTER + "location l app rule -inf: not_defined ready\n", "the node attribute 'ready'"),
        (CLUSTER + "location l app rule -inf: date gt 2001-01-01\n", "the date"),
        (
            with_property("symmetric-cluster=false") + "location l app rule 100: ready eq 1\n",
            "the node attribute 'ready'",
        ),
    ],
)
def test_what_the_running_cluster_decides_is_not_checked(check, text, doubt):
    findings, (open_point,) = simulated(check, APP + text)
    assert findings == []
    assert open_point["why"].endswith(f"'l' depends on {doubt}")


@pytest.mark.real
def test_the_reason_is_given_once(check):
    require()
    done = check(CLUSTER + TORN, "--verdict", "--select=PCM28")
    assert done.returncode == 1
    assert done.stdout.count("colocation 'with-db'") == 1
    assert "never starts: app: see PCM280 above" in done.stdout


@pytest.mark.real
@pytest.mark.parametrize("group", ["", DB + "group both app db\n"], ids=["alone", "in a group"])
def test_a_finding_that_explains_it_comes_first(check, group):
    require()
    bans = "".join(f"location no-{node} app -inf: {node}\n" for node in ("alice", "bob", "carol"))
    shown = check(CLUSTER + APP + group + bans, "--verdict", "--select=PCM28,CON004").stdout
    assert "error CON004" in shown
    assert re.search(r"also: [^()]*never start[^()]*\(PCM280", shown), shown
    assert "error PCM280" not in shown


@pytest.mark.real
def test_a_circle_within_a_group_never_settles(check):
    findings, _ = simulated(
        check, f"{CLUSTER}{APP}{DB}group both app db\norder o Mandatory: db app\n"
    )
    assert [finding["code"] for finding in findings] == ["PCM281"]


@pytest.mark.real
def test_an_outage_after_a_loss_does_not_fail(check):
    require()
    done = check(CLUSTER + APP + ONLY_ON_ALICE, "--verdict", "--select=PCM28", "-v")
    assert done.returncode == 0
    assert "info PCM282 'app' will be down after the loss of 'alice'" in done.stdout


@pytest.mark.real
def test_it_can_be_accepted(check):
    require()
    options = "--verdict", "--select=PCM28"
    comment = "# hadoctor: ignore[PCM280] a spare\n"
    check(CLUSTER + TORN, *options, "--write-baseline=known.json")
    for done in (
        check(CLUSTER + comment + TORN, *options),
        check(CLUSTER + TORN, *options, "--ignore=PCM280"),
        check(CLUSTER + TORN, *options, "--baseline=known.json"),
    ):
        assert done.returncode == 0
        assert "never starts: app: colocation" in done.stdout
        assert "problems found" not in done.stdout
    assert "gone" not in check(CLUSTER + TORN, "--baseline=known.json").stdout


@pytest.mark.real
@pytest.mark.parametrize("name", ["pcs-config/shop.xml", "upgrade/sles15/cib.xml"])
def test_the_limits_of_the_simulator_are_not_mistakes(name):
    """crm_simulate keeps fencing the guest of a bundle, and cannot start a nagios resource."""
    require()
    done = hadoctor("check", name, "--verdict", "--select=PCM280,PCM281", cwd=FIXTURES)
    assert "verdict of crm_simulate" in done.stdout
    assert done.returncode == 0


@pytest.mark.real
@pytest.mark.parametrize("name", ["a.crm", "cluster.txt", "setup.sh"])
def test_it_stops_a_commit(tmp_path, name):
    require()
    (tmp_path / name).write_text(SCRIPT if name == "setup.sh" else CLUSTER + TORN)
    subprocess.run("git init --quiet && git add .", shell=True, check=True, cwd=tmp_path)
    done = hadoctor("check", "--pre-commit", "--verdict", "--select=PCM28", cwd=tmp_path)
    assert (done.returncode, "PCM280 'app' never starts" in done.stdout) == (1, True), done.stdout


def test_without_the_option_nothing_is_skipped_or_unused(check):
    shown = check(f"{CLUSTER}# hadoctor: ignore[PCM280] a spare\n{TORN}", "-v").stdout
    assert "PCM28" not in shown
    assert "unused" not in shown


def test_without_the_scheduler_it_is_not_checked(check, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ("/nonexistent",))
    done = check(CLUSTER + TORN, "--verdict", "--select=PCM280", "--format=json")
    (skipped,) = json.loads(done.stdout)["skipped"]
    assert (done.returncode, skipped["code"]) == (0, "PCM280")
    assert "not installed" in skipped["why"]
