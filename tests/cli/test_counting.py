"""One rule decides the exit code of `check DIRECTORY`, whatever else the directory contains."""

import json
from pathlib import Path

import pytest

import hadoctor
from hadoctor.collect.inputs import folder_search
from tests.cli import here
from tests.rules.fleets import conf

GOOD = conf("db", "10.0.0.1", "10.0.0.2", "10.0.0.3", totem="secauth: on")
COMMAND = "pcs resource create vip IPaddr2 ip=192.0.2.50 cidr_netmaks=24\n"
FURTHER = {
    "scripts": ("setup.sh", f"#!/bin/sh\n{COMMAND}"),
    "playbooks": ("site.yml", f"- command: {COMMAND}"),
    "configurations": ("other.cfg", GOOD.replace("secauth", "tokn: 1\n    secauth")),
    "documents": ("README.md", f"Run:\n\n```sh\n{COMMAND}```\n"),
    "templates": ("corosync.conf.j2", "totem {\n    version: 2\n    tokn: {{ token }}\n}\n"),
}
NO_MONITOR = "crm configure primitive app ocf:example:app\n"
NO_FENCING = "pcs property set stonith-enabled=false\n"
WITH_ADVICE = [
    ("scripts", "setup.sh", f"#!/bin/sh\n{NO_FENCING}"),
    ("scripts", "crm.sh", f"#!/bin/sh\n{NO_MONITOR}"),
    ("scripts", "ports.sh", "#!/bin/sh\nufw allow 5405/tcp\npcs resource cleanup\n"),
    ("playbooks", "site.yml", f"- command: {NO_FENCING}"),
    ("configurations", "other.cfg", GOOD.replace("secauth: on", "secauth: off")),
    ("documents", "README.md", f"Run:\n\n```sh\n{NO_FENCING}```\n"),
    ("documents", "notes.txt", NO_MONITOR),
    ("templates", "cluster.crm.j2", "property stonith-enabled=false cluster-name={{ name }}\n"),
]
NEIGHBOURS = [
    {},
    {"db/corosync.conf": GOOD},
    {"corosync-old.conf": GOOD},
    {"tests/corosync.conf": "totem {\n"},
]
FIXTURES = Path(__file__).parents[2] / "fixtures"


def check(folder, *arguments):
    return here.hadoctor("check", "--no-config", *arguments, cwd=folder)


@pytest.fixture
def folder(tmp_path):
    for name, text in (("corosync.conf", GOOD), *FURTHER.values()):
        (tmp_path / name).write_text(text)
    return tmp_path


def files(findings):
    return {one.finding.at.source.name.rpartition("/")[2] for one in findings if one.severity > 1}


@pytest.fixture
def _every_file_is_tracked(monkeypatch):
    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)


@pytest.mark.usefixtures("_every_file_is_tracked")
@pytest.mark.parametrize("neighbours", NEIGHBOURS)
@pytest.mark.parametrize("kind", FURTHER)
def test_a_mistake_fails_check_and_the_hook_in_any_file(cli, write, kind, neighbours):
    write(dict([FURTHER[kind]]) | neighbours)
    assert (cli("check .").code, cli("check --pre-commit").code) == (1, 1)


@pytest.mark.usefixtures("_every_file_is_tracked")
@pytest.mark.parametrize("neighbours", NEIGHBOURS[:2])
@pytest.mark.parametrize(("kind", "name", "text"), WITH_ADVICE)
def test_advice_counts_by_the_kind_of_file(cli, write, kind, name, text, neighbours):
    write({name: text} | neighbours)
    assert cli("check .").code == (kind not in ("documents", "templates"))
    assert cli("check --pre-commit").code == 0
    for line in (
        f"check . {name}",
        f"check . --count {kind}",
        f"check --pre-commit --count {kind}",
    ):
        assert cli(line).code == 1


def test_a_blocking_error_in_a_script_beside_a_corosync_conf():
    done = check(FIXTURES / "broken-files/script-beside-a-conf", "site")
    assert (done.returncode, "blocking error PCM270" in done.stdout) == (1, True)


@pytest.mark.usefixtures("_every_file_is_tracked")
def test_the_baseline_of_the_hook_also_serves_check(cli, write):
    write({name: text for _, name, text in WITH_ADVICE} | {"corosync.conf": GOOD})
    cli("check --pre-commit --write-baseline known.json")
    done = cli("check . --baseline known.json")
    assert (done.code, "gone" in done.out) == (0, False)


def test_the_advice_about_notes_is_not_streamed_as_a_finding(cli, write):
    write({"notes.txt": NO_MONITOR})
    (summary,) = map(json.loads, cli("check . --format json-lines").out.splitlines())
    assert summary["uncounted"]["findings"]


def test_the_summary_agrees_with_the_findings_that_do_not_count(tmp_path):
    (tmp_path / "corosync.conf").write_text(GOOD)
    (tmp_path / "README.md").write_text("```sh\npcs constraint order a then\n```\n")
    out = check(tmp_path, ".").stdout
    assert ": warning PCM270" in out
    assert "blocking" not in out
    assert " in the other file (" in out


def test_no_format_fails_for_the_advice_in_a_document(write, tmp_path_factory):
    folder = write({"corosync.conf": GOOD, "README.md": f"```sh\n{NO_FENCING}```\n"})
    out = tmp_path_factory.mktemp("reports")
    formats = ("json", "sarif", "junit", "github", "gitlab", "nagios", "brief", "html")
    also = [f"--output={name}={out / name}" for name in formats]
    done = check(folder, ".", "-v", *also)
    assert (done.returncode, "advice:" in done.stdout) == (0, True)
    report = json.loads((out / "json").read_text())
    assert report["summary"]["errors"] == report["summary"]["warnings"] == 0
    assert "FEN001" in [one["code"] for one in report["uncounted"]["findings"]]
    for name, failure in (
        ("sarif", '"level": "warning",\n          "message"'),
        ("junit", '<failure type="warning"'),
        ("github", "::warning"),
        ("gitlab", '"major"'),
        ("nagios", "WARNING"),
        ("brief", ": warning"),
    ):
        text = (out / name).read_text()
        assert failure not in text
        assert ("in other files" if name == "nagios" else "(advice)") in text
    assert check(folder, ".", "--count", "all").returncode == 1


def test_fix_changes_only_the_plain_configurations_beside_one(folder):
    done = check(folder, ".", "--fix", "--unsafe-fixes")
    assert all((folder / name).read_text() == text for name, text in FURTHER.values())
    assert not check(folder, ".", "--diff", "--unsafe-fixes").stdout.count("\n+")
    kinds = done.stdout.partition("can be fixed with --fix --count ")[2].split()[0]
    check(folder, ".", "--fix", "--unsafe-fixes", "--count", kinds)
    assert "cidr_netmask=24" in (folder / "setup.sh").read_text()


@pytest.mark.parametrize("kind", FURTHER)
def test_what_fix_changes_without_a_plain_configuration(write, kind):
    name, text = FURTHER[kind]
    folder = write({name: text})
    check(folder, ".", "--fix", "--unsafe-fixes")
    assert ((folder / name).read_text() == text) == (kind in ("documents", "templates"))


def test_reports_in_the_folder_can_be_written_again(folder):
    also = [f"--output={name}=report.{name}" for name in ("sarif", "html", "json", "junit")]
    assert [check(folder, ".", *also).returncode for _ in range(2)] == [1, 1]
    assert check(folder, ".", "--output=brief=README.md").returncode == 2


def test_fix_changes_only_the_crm_commands_of_a_crm_script(tmp_path):
    (tmp_path / "setup.sh").write_text(
        f"#!/bin/sh\nssh n1 {COMMAND}crm configure primitive ip IPaddr2 params ip=192.0.2.9 nicc=eth0\n"
    )
    done = check(tmp_path, ".", "--fix", "--unsafe-fixes")
    text = (tmp_path / "setup.sh").read_text()
    assert (done.returncode, COMMAND in text, "nic=eth0" in text) == (1, True, True)


def test_commands_that_do_not_count_get_no_corosync_conf_of_another_file(tmp_path):
    (tmp_path / "corosync.conf").write_text(f"pcs cluster setup shop a b\n\n{GOOD}")
    (tmp_path / "setup.sh").write_text("pcs cluster setup shop a c\n")
    report = hadoctor.check(str(tmp_path))
    assert "PCM032" not in {one.code for one in report.uncounted_findings}


def test_notes_around_a_corosync_conf_are_not_judged_as_one(tmp_path):
    (tmp_path / "corosync.conf").write_text(GOOD)
    (tmp_path / "notes.txt").write_text(f"Installation\nSet the time\n{GOOD}Look at the log\n")
    (tmp_path / "node2.txt").write_text(GOOD.replace("secauth", "stray\n    secauth"))
    assert files(hadoctor.check(str(tmp_path)).findings) == {"node2.txt"}


BAD_CRM = "crm configure primitive ip IPaddr2 params ip=192.0.2.900\n"
BAD_CONF = GOOD.replace("version: 2", "version: 7")


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("both.sh", f"#!/bin/sh\n{COMMAND}{BAD_CRM}"),
        ("writes.sh", f"#!/bin/sh\ncat >corosync.conf <<EOF\n{GOOD}EOF\n{BAD_CRM}"),
        ("plain.sh", BAD_CONF),
        ("notes.txt", f"{BAD_CONF}pcs cluster start --all\n"),
    ],
)
def test_a_file_with_several_notations_fails_a_directory(name, text, tmp_path):
    (tmp_path / "corosync.conf").write_text(GOOD)
    (tmp_path / name).write_text(text)
    assert check(tmp_path, ".").returncode == 1
    assert check(tmp_path, name).returncode == 1


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("corosync-old.conf", GOOD),
        ("tests/corosync.conf", GOOD),
        ("corosync.conf", FURTHER["templates"][1]),
    ],
)
def test_any_plain_configuration_keeps_fix_away_from_scripts(name, text, tmp_path):
    (tmp_path / "tests").mkdir()
    (tmp_path / name).write_text(text)
    (tmp_path / "setup.sh").write_text(FURTHER["scripts"][1])
    assert check(tmp_path, ".", "--fix", "--unsafe-fixes").returncode == 1
    assert (tmp_path / "setup.sh").read_text() == FURTHER["scripts"][1]
