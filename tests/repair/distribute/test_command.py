"""The whole command, on stopped nodes that have no network between them."""

import json
import sys

import pexpect
import pytest

from tests.collect.remote.standin import ROOT, StandIn, conf, hadoctor

from .hosts import KEY

pytestmark = pytest.mark.real
CONF, AUTHKEY = "etc/corosync/corosync.conf", "etc/corosync/authkey"
FIX = ("diagnose", "--on", "n1", "--fix", "--select", "CLU")
GOOD = conf(2)


@pytest.fixture
def nodes(tmp_path, monkeypatch):
    def create(*each):
        ssh = StandIn(tmp_path, monkeypatch)
        for number, files in enumerate(each, 1):
            ssh.node(number, files, folders="/var/lib")
            (tmp_path / f"n{number}/var/lib/corosync").mkdir(parents=True)

    return create


@pytest.mark.parametrize("edited", [False, True])
def test_a_question_on_the_terminal(nodes, tmp_path, edited):
    nodes({CONF: GOOD}, {})
    file, other = tmp_path / "n2" / CONF, conf(2, "token: 5000\n")
    words = ["-m", "hadoctor", *FIX]
    with pexpect.spawn(sys.executable, words, cwd=ROOT, timeout=120) as terminal:
        terminal.expect_exact("[y/N]")
        assert not file.exists()
        if edited:
            file.write_text(other)
        terminal.sendline("y")
        if edited:
            terminal.expect_exact("Change 1 has different steps now:")
        while terminal.expect_exact([pexpect.EOF, "[y/N]"]):
            terminal.sendline("n")
    assert terminal.exitstatus == int(edited)
    assert file.read_text() == (other if edited else GOOD)


def test_a_masked_file_is_not_installed(nodes, tmp_path):
    nodes({CONF: conf(2, f"key: {KEY[:100].hex()}\n")}, {})
    found = json.loads(hadoctor(*FIX, "--yes", "--format", "json").stdout)["distribution"]
    assert "may contain a secret" in found["files"][0]["by_hand"][0]["why"]
    assert not (tmp_path / "n2" / CONF).exists()


def test_a_key_needs_no_login_between_the_nodes(nodes, tmp_path):
    nodes({CONF: GOOD, AUTHKEY: KEY}, {})
    assert hadoctor(*FIX, "--yes").returncode == 0
    assert (tmp_path / "n2" / AUTHKEY).read_bytes() == KEY
    # The source is locked like every node, but nothing is recorded there.
    assert not list(tmp_path.glob("n1/var/lib/hadoctor/repairs/*"))
