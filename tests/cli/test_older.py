"""In a folder, what only newer releases object to is combined for people."""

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


def test_one_line_for_files_that_do_not_count(tmp_path):
    (tmp_path / "corosync.conf").write_text(GOOD)
    (tmp_path / "a.crm.j2").write_text(OLD)
    shown = check(tmp_path, ".").stdout
    assert "written for Pacemaker 1: ./a.crm.j2; -v shows 3 findings for newer releases" in shown
    assert "PCM022" not in shown
    assert "cidr_netmaks" in shown
    assert "PCM022" in check(tmp_path, ".", "-v").stdout


def test_an_obsolete_agent_alone_proves_nothing(tmp_path):
    (tmp_path / "a.crm.j2").write_text(OLD.splitlines()[0])
    assert "RES018" in check(tmp_path, ".").stdout
