"""In a folder, a finding is only as certain as the reading of its files."""

import pytest

import hadoctor
from hadoctor.finding import Severity
from hadoctor.report.fold import fold, merge_across_files
from tests.cli.test_counting import GOOD, check
from tests.rules.fleets import conf

NODES = "10.0.0.1", "10.0.0.2", "10.0.0.3"
FILLED = """totem {
    version: 2
    tokn: 3000
}
quorum {
    provider: corosync_votequorum
    two_node: IS_PAIR
}
nodelist {
ALL_NODES
}
"""
SED = 'sed -i "s/IS_PAIR/$pair/; s|ALL_NODES|$nodes|" corosync.conf\n'
GUIDE = """```
pcs resource create Web ocf:heartbeat:apache
pcs resource create Address ocf:heartbeat:IPadrr2 ip=192.0.2.5
pcs constraint order Address then web
pcs resource create Disk ocf:heartbeat:Filesystem fstype=xfs
```
"""


def found(*paths, **options):
    report = hadoctor.check([str(path) for path in paths], **options)
    return [*report.findings, *report.uncounted_findings]


def errors(*paths, **options):
    return {one.code for one in found(*paths, **options) if one.severity is Severity.ERROR}


def test_words_that_a_script_fills_in(write):
    folder = write({"etc/corosync.conf": FILLED, "scripts/install.sh": SED})
    report = hadoctor.check(str(folder))
    assert {one.code for one in report.findings} == {"COR005"}
    assert "what depends on 'IS_PAIR', 'ALL_NODES'" in {skipped.why for skipped in report.skipped}
    assert {"COR003", "COR006"} <= errors(folder / "etc/corosync.conf")
    check(folder, ".", "-v", "--fix", "--unsafe-fixes")
    assert (folder / "etc/corosync.conf").read_text() == FILLED.replace("tokn", "token")


def test_a_script_for_another_file_changes_nothing(write):
    folder = write({"corosync.conf": FILLED, "install.sh": SED.replace("corosync", "drbd")})
    assert {"COR003", "COR006"} <= errors(folder)


def test_an_excerpt_gets_one_warning_and_still_fails(write):
    folder = write({"corosync.conf": "...\nquorum {\n    provider: corosync_votequorum\n}\n"})
    (gap,) = found(folder)
    assert gap.severity is Severity.WARNING
    assert gap.guessed
    done = check(folder, ".")
    assert done.returncode == 1
    assert "rejects this file" not in done.stdout
    assert {"COR003", "COR021"} <= errors(folder / "corosync.conf")


@pytest.mark.parametrize(("heading", "certain"), [("", True), ("Create the disk\n", False)])
def test_notes_are_weighed_like_a_guide(heading, certain, write):
    folder = write({"cluster.txt": f"{heading}pcs resource create fs Filesystem fstype=xfs\n"})
    (missing,) = (one for one in found(folder) if one.code == "RES002")
    assert (missing.severity is Severity.ERROR) == certain


def test_a_guide_need_not_be_complete(write):
    folder = write({"README.md": GUIDE})
    assert errors(folder) == errors(folder / "README.md") == {"RES001", "CON001"}
    assert [one.code for one in found(folder) if one.guessed] == ["RES002"]
    assert "RES002" in errors(folder, settings={"severity": {"RES002": "error"}})


@pytest.mark.parametrize(
    ("other", "certain"),
    [
        ("backup2/corosync.conf", False),
        ("corosync-udpu.conf", False),
        ("corosync.conf.node2", True),
        ("node2/corosync.conf", True),
    ],
)
def test_files_that_may_not_be_in_use_together(other, certain, write):
    folder = write({"corosync.conf": GOOD, other: conf("db", *NODES, totem="secauth: off")})
    between = [one for one in found(folder) if one.code.startswith("CLU") and one.severity > 1]
    assert between
    assert any(one.severity is Severity.ERROR for one in between) == certain
    assert errors(folder / "corosync.conf", folder / other)


@pytest.mark.parametrize("end", [".conf.backup", ".conf_bak2", ".old.conf", ".conf.example.udpu"])
def test_copies_are_not_read(end, write):
    report = hadoctor.check(str(write({"corosync.conf": GOOD, f"corosync{end}": FILLED})))
    assert [one.why for one in report.unread] == ["a copy or an example"]


def test_one_authkey_is_shown_once(write):
    files = {f"corosync.conf.node{number}": conf("db", *NODES) for number in (1, 2, 3)}
    findings = found(write({**files, "authkey": "x" * 256}))
    shown = [one.reported.code for one in merge_across_files(fold(findings))]
    assert ([one.code for one in findings].count("SEC002"), shown.count("SEC002")) == (3, 1)


def test_control_tags_within_a_continued_command(write):
    task = """- shell: |
    {% if first %}
    pcs resource create one ocf:heartbeat:Dummy && \\
    {% endif %}
    pcs resource create vip ocf:heartbeat:IPaddr2 \\
      {% if six %}
      ip=2001:db8::5 \\
      {% else %}
      ip=192.0.2.5 \\
      {% endif %}
      cidr_netmaks=24
"""
    findings = found(write({"site.yml": task}))
    assert [(one.code, one.finding.at.line) for one in findings if one.severity > 1] == [
        ("RES003", 11)
    ]


@pytest.mark.parametrize(
    "other",
    [
        "echo y | crm configure primitive one ocf:heartbeat:Dummy op monitor interval=10s",
        "echo yes | crm configure commit",
        "cat <<END>> /etc/haproxy/haproxy.cfg\nuser haproxy\ngroup haproxy\nEND",
    ],
)
def test_input_that_is_no_crm_text(other, write):
    command = (
        "crm configure primitive vip IPaddr2 ip=192.0.2.5 cidr_netmaks=24 op monitor interval=9"
    )
    findings = found(write({"README.md": f"```\n{other}\n{command}\n```\n"}))
    assert [one.code for one in findings if one.severity > 1] == ["RES003"]


def test_a_long_erb_tag_is_code(write):
    program = "<%-\n" + "  options['key'] = value ? 'on' : 'off'\n" * 100 + "-%>\n"
    findings = found(write({"corosync.conf.erb": program + GOOD.replace("secauth", "secuath")}))
    assert {one.code for one in findings if one.code.startswith("COR") and one.severity > 1} == {
        "COR005"
    }


def test_a_template_of_something_else_with_crm_text(write):
    text = """---
- version: 2.2
  category: {{ category }}
  actions:
    - cib: |
        primitive vip ocf:heartbeat:IPaddr2
          params ip={{ address }}
"""
    folder = write({"script.yml.j2": text, "web.crm.j2": text, "corosync.conf": GOOD})
    report = hadoctor.check(str(folder))
    assert [one.path for one in report.unread] == [str(folder / "script.yml.j2")]


@pytest.mark.parametrize(("between", "duplicate"), [("", True), ("END\ncat >b.crm <<END\n", False)])
def test_a_loaded_file_replaces_earlier_definitions(between, duplicate, write):
    script = f"""#!/bin/sh
cat >a.crm <<END
primitive one ocf:heartbeat:Dummy
group both one
{between}primitive two ocf:heartbeat:Dummy
group both one two
END
for file in *.crm; do crm configure load update $file; done
"""
    assert ("PCM011" in errors(write({"setup.sh": script}))) == duplicate
