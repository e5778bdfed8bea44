"""The report on a folder follows the release that was decided for each file."""

import json

from tests.cli.test_counting import GOOD, check

OLD = """primitive vip ocf:heartbeat:IPaddr params ip=192.0.2.5 cidr_netmaks=24 op monitor interval=9
property expected-quorum-votes=2 default-resource-stickiness=100
"""


def test_files_that_count_are_reported_as_if_they_were_named(tmp_path):
    for name in ("a.crm", "b.crm"):
        (tmp_path / name).write_text(OLD.replace("vip", name[0]))
    done = check(tmp_path, ".", "--output=json=report.json")
    assert done.returncode == 1
    assert done.stdout.startswith("the crm shell rejects ./a.crm")
    assert check(tmp_path, "./a.crm", "./b.crm").stdout.startswith("the crm shell rejects ./a.crm")
    assert "cidr_netmaks" in done.stdout
    findings = json.loads((tmp_path / "report.json").read_text())["findings"]
    assert [one["code"] for one in findings].count("PCM022") == 4
    for more in (["-v"], ["--target", "pacemaker=2.1"]):
        assert "would reject" not in check(tmp_path, ".", *more).stdout


def test_the_report_makes_no_guess_of_its_own(tmp_path):
    (tmp_path / "corosync.conf").write_text(GOOD)
    (tmp_path / "a.crm.j2").write_text(OLD)
    shown = check(tmp_path, ".").stdout
    assert ("PCM022" in shown, "default corosync 3.1, Pacemaker 2.1" in shown) == (True, True)
    assert "written for" not in shown
    (tmp_path / "a.crm.j2").write_text(OLD.replace("property", "property dc-version=1.1.24"))
    shown = check(tmp_path, ".").stdout
    assert ("PCM022" in shown, "the CIB's Pacemaker 1.1.24" in shown) == (False, True)
    assert "cidr_netmaks" in shown
    assert "PCM022" in check(tmp_path, ".", "-v").stdout


def test_the_report_says_which_file_has_which_release(write):
    versions = dict.fromkeys("abcdefg", "2.1.5") | dict.fromkeys("uvwxyz", "2.0.5")
    files = {
        f"{name}.crm": f"property dc-version={version}\n" for name, version in versions.items()
    }
    folder = write(files | {"new.crm.j2": OLD})
    assert "./y.crm and ./z.crm, 2.1.5 for 7 other files" in check(folder, ".", "-v").stdout
    shown = check(folder, ".").stdout
    assert "(target: the CIB's Pacemaker 2.1.5; default crmsh 4.4)" in shown


def test_the_release_is_named_if_no_file_counts(write):
    assert "target: default Pacemaker 2.1" in check(write({"a.crm.j2": OLD}), ".").stdout


def test_an_obsolete_agent_alone_proves_nothing(tmp_path):
    (tmp_path / "a.crm.j2").write_text(OLD.splitlines()[0])
    assert "RES018" in check(tmp_path, ".").stdout
