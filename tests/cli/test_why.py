"""`hadoctor why` as a command: sources, names, exit codes and JSON."""

import json
import re
import shutil

import pytest

from hadoctor.cli.completion import complete_nodes, complete_resources_and_nodes
from hadoctor.collect import sudo_user
from hadoctor.collect.probe import configuration
from hadoctor.facts import Unknown
from hadoctor.scheduler import simulate
from tests.scheduler.verdict import available
from tests.scheduler.why.clusters import FIXTURES, NODES, PROPERTIES, WEB

pytestmark = pytest.mark.real
CIB = FIXTURES / "ban-and-standby.xml"
INCIDENTS = FIXTURES.parent / "incidents"


@pytest.fixture(autouse=True)
def _scheduler():
    available.require()


@pytest.mark.parametrize(
    ("line", "code", "said"),
    [
        ("web {}", 1, "$ crm resource clear web"),
        ("fence {}", 0, "'fence' is running on alpha"),
        ("fence {} --not-on alpha", 0, "'fence' is running on alpha"),
        ("fence {} --not-on BETA.example.com", 1, "beta is in standby"),
        ("beta {}", 1, "$ crm_standby --node beta --delete"),
        ("wbe {}", 2, "unknown resource or node 'wbe'; did you mean 'web'?"),
        ("web {} --not-on alfa", 2, "unknown node 'alfa'"),
        ("beta {} --not-on alpha", 2, "unknown resource 'beta'"),
        ("web {} --all", 2, "cannot be combined"),
        ("web missing.xml", 3, "no such file"),
    ],
)
def test_exit_codes(cli, line, code, said):
    done = cli(f"why {line.format(CIB)}")
    assert done.code == code
    assert said in done.out + done.err


def test_json(cli):
    found = json.loads(cli(f"why web {CIB} --format json").out)
    assert (found["format"], found["state"], found["incident"]) == (
        "hadoctor-why-1",
        "stopped",
        None,
    )
    ((ban, standby),) = (one["facts"] for one in found["topics"][0]["reasons"])
    assert (ban["at"], standby["node"]) == ({"path": str(CIB), "line": 39}, "beta")
    assert found["topics"][0]["remedies"][1]["steps"][0]["commands"] == [
        "crm_standby --node beta --delete"
    ]


def test_a_path_in_place_of_the_name_shows_the_order_of_the_arguments(cli, tmp_path, monkeypatch):
    monkeypatch.setattr("hadoctor.cli.why.read_cluster", lambda *_: Unknown("no cluster"))
    monkeypatch.setattr("hadoctor.cli.why._read_history", lambda _: None)
    (tmp_path / "a.crm").write_text(NODES)
    assert "hadoctor why NAME a.crm" in cli("why a.crm").err
    assert "hadoctor why NAME" not in cli("why web").err


def test_a_configuration_without_a_status(cli, tmp_path):
    (tmp_path / "a.crm").write_text(f"{NODES}{WEB} meta target-role=Stopped\n{PROPERTIES}\n")
    said = cli("why web a.crm").out
    assert said.startswith("assumed: a healthy, idle cluster")
    assert "because it has target-role=Stopped  (a.crm:3)" in said


def test_without_the_scheduler(cli, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    done = cli(f"why web {CIB}")
    assert done.code == 1
    assert "'cli-ban-web-on-alpha' bans it from alpha; beta is in standby" in done.out
    assert "no simulation was run" in done.out
    assert "checked with" not in done.out


@pytest.mark.parametrize(
    ("line", "code", "said"),
    [
        ("node3 {}/corosync-paused", 1, "node3 was fenced because corosync on node3 stalled"),
        ("db {}/parameter-change", 1, "pcs resource update vip nic=eth0"),
        ("node1 {}/corosync-paused", 0, "no related incident"),
        ("dbb {}/parameter-change", 2, "did you mean 'db'?"),
    ],
)
def test_only_logs(cli, line, code, said):
    done = cli(f"why {line.format(INCIDENTS)}")
    assert done.code == code
    assert said in done.out + done.err


def test_the_answer_has_the_services_the_cause_and_the_command(cli):
    said = cli(f"why web {CIB}").out
    assert said.startswith("services: web is down\n\n'web' is stopped because ")
    assert said.index("beta is in standby") < said.index("$ crm resource clear web")


def test_without_a_remedy_the_answer_ends_with_a_diagnosis(cli, monkeypatch):
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    assert cli(f"why web {CIB}").out.endswith(f"\nnext: hadoctor diagnose {CIB}\n")
    assert "next: " not in cli(f"why fence {CIB}").out


def test_an_incident_that_is_over_needs_verbose(cli, tmp_path):
    shutil.copy(FIXTURES / "pulled-away.xml", tmp_path / "cib.xml")
    line = f"why db cib.xml {INCIDENTS}/parameter-change"
    assert "last related incident" not in cli(line).out
    present, past = cli(f"{line} -v").out.split("last related incident")
    assert "cli-prefer-backup" in present
    assert "alice ran" in past


def test_the_incident_of_an_outage_has_a_time_line_only_with_verbose(cli):
    line = f"why nginx {FIXTURES.parent}/demo/facts {FIXTURES.parent}/demo/logs"
    said = cli(line).out
    assert said.count("worker_conections") == 1
    assert said.index("last related incident") < said.index("to change that")
    assert ("13:44:24" in said, "13:44:24" in cli(f"{line} -v").out) == (False, True)


def test_names_are_completed(monkeypatch):
    monkeypatch.setattr(configuration, "CIB_PATH", str(CIB))
    assert complete_resources_and_nodes("") == ["fence", "web", "alpha", "beta"]
    assert complete_nodes("b") == ["beta"]


def test_an_id_from_a_file_stays_in_its_sentence(cli, write):
    cib = CIB.read_text()
    write({"cib.xml": re.sub(r'(<rsc_location id=")[^"]*', r"\1keep': ls /tmp/mark; y", cib)})
    rows = [row.strip() for row in cli("diagnose cib.xml").out.splitlines()]
    assert any("ls /tmp/mark" in row for row in rows)
    assert not any(row.startswith(("ls ", "$ ls ")) for row in rows)


@pytest.mark.parametrize("line", ["why web", "diagnose", "plan --stop beta --against"])
def test_each_report_prints_its_commands_with_sudo(line, cli, monkeypatch):
    monkeypatch.setattr(sudo_user, "sudo_account", lambda: "admin")
    out = cli(f"{line} {CIB}").out
    assert re.search(r"(?m)^ +(\$ )?sudo ", out)
    assert not re.search(r"(?m)^ +(\$ )?crm", out)
