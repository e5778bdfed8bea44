"""Files that are new to a folder check are reported, and count only on request."""

import json

import pytest

import hadoctor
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


def check(folder, *arguments):
    return here.hadoctor("check", "--no-config", *arguments, cwd=folder)


@pytest.fixture
def folder(tmp_path):
    for name, text in (("corosync.conf", GOOD), *FURTHER.values()):
        (tmp_path / name).write_text(text)
    return tmp_path


def files(findings):
    return {one.finding.at.source.name.rpartition("/")[2] for one in findings if one.severity > 1}


@pytest.mark.parametrize("kind", FURTHER)
def test_a_setting_or_a_path_makes_a_kind_count(kind, folder):
    name, everything = FURTHER[kind][0], {name for name, _ in FURTHER.values()}
    for report in (
        hadoctor.check(str(folder), settings={"count": [kind]}),
        hadoctor.check([str(folder), str(folder / name)]),
    ):
        assert name in files(report.findings)
        assert files(report.uncounted_findings) == everything - {name}


@pytest.mark.parametrize("kind", FURTHER)
def test_what_counts_in_a_folder_with_nothing_else(kind, tmp_path):
    name, text = FURTHER[kind]
    (tmp_path / name).write_text(text)
    report = hadoctor.check(str(tmp_path))
    aside = kind in ("documents", "templates")
    assert (bool(report.findings), bool(report.uncounted_findings)) == (not aside, aside)
    assert not report.unreadable


def test_the_summary_agrees_with_the_findings_that_do_not_count(tmp_path):
    (tmp_path / "corosync.conf").write_text(GOOD)
    (tmp_path / "README.md").write_text("```sh\npcs constraint order a then\n```\n")
    out = check(tmp_path, ".").stdout
    assert ": warning PCM270" in out
    assert "blocking" not in out
    assert " in the other file (" in out


def test_no_format_fails_and_nothing_is_changed(folder, tmp_path_factory):
    out = tmp_path_factory.mktemp("reports")
    (folder / "broken.yml").write_text(f"- shell: {COMMAND}  x: [\n")
    formats = ("json", "sarif", "junit", "github", "gitlab", "nagios", "brief", "html")
    also = [f"--output={name}={out / name}" for name in formats]
    done = check(folder, ".", "-v", "--fix", "--unsafe-fixes", *also)
    assert done.returncode == 0
    assert "read 6 files: corosync.conf (3), pcs commands (3)" in done.stdout
    assert "mistakes that only fail the hook:" in done.stdout
    assert "not read: ./broken.yml" in done.stdout
    assert all((folder / name).read_text() == text for name, text in FURTHER.values())
    report = json.loads((out / "json").read_text())
    assert report["summary"]["errors"] == report["summary"]["warnings"] == 0
    assert "RES003" in [one["code"] for one in report["uncounted"]["findings"]]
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
        assert ("in other files" if name == "nagios" else "fails the hook") in text
    assert check(folder, ".", "--count", "all").returncode == 1


def test_reports_in_the_folder_can_be_written_again(folder):
    also = [f"--output={name}=report.{name}" for name in ("sarif", "html", "json", "junit")]
    assert [check(folder, ".", *also).returncode for _ in range(2)] == [0, 0]
    assert check(folder, ".", "--output=brief=README.md").returncode == 2


def test_a_script_counts_for_its_crm_commands_only(tmp_path):
    (tmp_path / "setup.sh").write_text(
        f"#!/bin/sh\nssh n1 {COMMAND}crm configure primitive ip IPaddr2 params ip=192.0.2.9 nicc=eth0\n"
    )
    report = hadoctor.check(str(tmp_path))
    assert [one.finding.at.line for one in report.findings if one.code == "RES003"] == [3]
    assert [one.finding.at.line for one in report.uncounted_findings if one.code == "RES003"] == [2]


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
        ("cib.sh", "#!/bin/sh\ncat <<EOF\n<cib><configuration><x/></configuration></cib>\nEOF\n"),
    ],
)
def test_files_that_the_first_release_skipped_do_not_fail_a_folder(name, text, tmp_path):
    (tmp_path / "corosync.conf").write_text(GOOD)
    (tmp_path / name).write_text(text)
    assert check(tmp_path, ".").returncode == 0
    assert check(tmp_path, name).returncode == 1


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("corosync-old.conf", GOOD),
        ("tests/corosync.conf", GOOD),
        ("corosync.conf", FURTHER["templates"][1]),
    ],
)
def test_any_file_that_the_first_release_read_keeps_scripts_from_counting(name, text, tmp_path):
    (tmp_path / "tests").mkdir()
    (tmp_path / name).write_text(text)
    (tmp_path / "setup.sh").write_text(FURTHER["scripts"][1])
    assert check(tmp_path, ".").returncode == 0
