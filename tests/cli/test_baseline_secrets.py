"""A baseline never hides a secret that is about to be committed."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest

CONF = "totem {{\n    version: 2\n{}}}\n"
DEVICE = "primitive f{0} stonith:fence_ipmilan params ip=10.0.1.{0} username=ha password={1}\n"
XML = (
    '<cib><configuration><resources><primitive id="f" class="stonith" type="fence_ipmilan">'
    '<instance_attributes id="i"><nvpair id="p" name="password" value="SECRET"/>'
    "</instance_attributes></primitive></resources></configuration></cib>\n"
)
CASES = [
    ("SEC015", "cluster.crm", DEVICE.format(1, "SECRET")),
    ("SEC015", "cluster.xml", XML),
    ("SEC008", "corosync.conf", CONF.format("    key: SECRET\n")),
    ("SEC004", "authkey", "SECRET" * 20),
]
WRITE, CHECK = "check . --write-baseline known.json", "check . --baseline known.json"


def git(*arguments):
    identity = ("-c", "user.name=a", "-c", "user.email=a@example.org")
    subprocess.run(("git", *identity, *arguments), check=True, capture_output=True)


def commit():
    git("add", ".")
    git("commit", "--message", "Import")


def codes(cli, line):
    return {one["code"] for one in json.loads(cli(f"{line} --format json").out)["findings"]}


def recorded():
    return {one["code"] for one in json.loads(Path("known.json").read_text())["findings"]}


@pytest.fixture(autouse=True)
def repository(cli):
    git("init")
    Path("corosync.conf").write_text(CONF.format(""))


@pytest.mark.parametrize("is_staged", [False, True])
@pytest.mark.parametrize(("code", "name", "text"), CASES)
def test_a_new_secret_is_shown_and_not_recorded(cli, code, name, text, is_staged):
    Path(name).write_text(text.replace("SECRET", "Tz4kq9Lw"))
    if is_staged:
        git("add", ".")
    done = cli(WRITE)
    assert (done.code, code in done.out, code in done.err) == (1, True, True)
    assert recorded()
    assert code not in recorded()
    assert codes(cli, CHECK) == {code}
    git("add", ".")
    assert cli("check --pre-commit --baseline known.json").code == 1


@pytest.mark.parametrize(("code", "name", "text"), CASES)
def test_a_committed_secret_is_hidden_until_it_changes(cli, code, name, text):
    Path(name).write_text(text.replace("SECRET", "Tz4kq9Lw"))
    commit()
    assert cli(WRITE).code == 0
    assert code in recorded()
    Path(name).write_text(text.replace("SECRET", "Rb7mx2Qd"))
    assert codes(cli, CHECK) == {code}


def test_another_edit_does_not_bring_back_a_committed_secret(cli):
    Path("cluster.crm").write_text(DEVICE.format(1, "Tz4kq9Lw"))
    commit()
    Path("cluster.crm").write_text(DEVICE.format(1, "Tz4kq9Lw") + DEVICE.format(2, '"******"'))
    assert cli(WRITE).code == 0
    assert "SEC015" in recorded()


def test_a_file_that_git_ignores_may_have_a_key(cli):
    Path("corosync.conf").write_text(CONF.format("    key: Tz4kq9Lw\n"))
    Path(".gitignore").write_text("corosync.conf\n")
    assert cli("check corosync.conf --write-baseline known.json").code == 0
    assert "SEC008" in recorded()
