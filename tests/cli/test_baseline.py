"""A repository with old findings: only new ones fail the build."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import jsonschema
import pytest

import hadoctor
from hadoctor.engine.baseline import entries_of, without_known
from tests.daemon.fixtures import CORPUS

CHECK = "check . --baseline known.json"
FILE = Path("a/site.crm")


def resource(number):
    return f"primitive ip{number} IPaddr2 params ip=10.0.0.{number} cidr_netmsk=24 op monitor interval=10s\n"


def edit(old, new):
    assert old in FILE.read_text()
    FILE.write_text(FILE.read_text().replace(old, new, 1))


def report(cli, line=CHECK):
    return json.loads(cli(f"{line} --format json").out)


@pytest.fixture
def repository(cli):
    FILE.parent.mkdir()
    FILE.write_text("".join(map(resource, range(1, 41))) + "property stonith-enabled=false\n")
    assert cli("check . --write-baseline known.json").code == 0


def test_only_the_new_mistake_fails(cli, repository):
    assert len(report(cli, "check .")["findings"]) >= 40
    assert cli(CHECK).code == 0
    edit("property ", "property no-quorum-policy=stopp ")
    done = cli(f"{CHECK} --format brief")
    assert done.code == 1
    assert [line.split()[2] for line in done.out.splitlines()] == ["PCM003"]


def test_an_old_mistake_in_a_new_place(cli, repository):
    edit(resource(7), resource(7) + resource(77))
    assert 8 in [one["line"] for one in report(cli)["findings"]]


def test_moved_and_renamed_but_not_copied(cli, repository, monkeypatch):
    edit(resource(7), "")
    edit(resource(20), "\n# moved\n" + resource(7) + resource(20))
    FILE.rename("a/shop.crm")
    monkeypatch.chdir("a")
    found = report(cli, "check .. --baseline ../known.json")
    assert (found["findings"], found["baseline"]["gone"]) == ([], [])
    shutil.copy("shop.crm", "site.crm")
    assert cli("check shop.crm --baseline ../known.json").code == 1


def test_gone(cli, repository):
    edit("netmsk", "netmask")
    done = cli(CHECK)
    assert done.code == 0
    assert "1 known finding gone" in done.out
    schema = Path(hadoctor.__file__).parent / "report/report-v1.schema.json"
    jsonschema.validate(report(cli), json.loads(schema.read_text()))
    assert report(cli, f"{CHECK} --select FEN")["baseline"]["gone"] == []
    Path("other.crm").write_text(resource(1))
    assert report(cli, "check other.crm --baseline known.json")["baseline"]["gone"] == []


def test_from_the_settings(cli, repository):
    Path("hadoctor.toml").write_text('baseline = "known.json"')
    assert (cli("check a").code, cli("check a --no-baseline").code) == (0, 1)
    assert hadoctor.check("a", settings={"baseline": "known.json"}).findings == ()


def test_an_incomplete_run_keeps_the_baseline(cli, repository):
    before = Path("known.json").read_bytes()
    assert cli("check typo --write-baseline known.json").code == 3
    assert Path("known.json").read_bytes() == before


@pytest.mark.parametrize(
    "text",
    ["totem {", "[]", "[" * 2000, '{"format": "hadoctor-facts-1", "findings": []}'],
    ids=len,
)
def test_other_files_are_rejected_and_kept(cli, text):
    Path("known.json").write_text(text)
    assert cli(CHECK).code == cli("check . --write-baseline known.json").code == 2
    assert Path("known.json").read_text() == text


def test_passwords_leave_no_trace():
    def recorded(word):
        text = f"primitive f stonith:fence_ipmilan params passwrd={word} password={word}\n"
        return entries_of(hadoctor.check(text=text), "known.json")

    assert recorded("hunter2") == recorded("swordfish") != []


@pytest.mark.sweep
@pytest.mark.parametrize("path", sorted(CORPUS.glob("*.conf")), ids=lambda path: path.name)
def test_comments_bring_nothing_back(path):
    data = path.read_bytes()
    before = hadoctor.check(text=data, name="a/corosync.conf")
    after = hadoctor.check(text=b"# new\n\n" + data, name="b/corosync.conf")
    if [one.code for one in before.findings] == [one.code for one in after.findings]:
        assert without_known(after, entries_of(before, "x"), "x", []).findings == (), path
