"""When `check` looks at its host, and which findings about it count. The lab has a real node."""

from __future__ import annotations

import json
import os
import re
import socket

import pytest

import hadoctor
from hadoctor.collect import own_host
from hadoctor.collect.inputs import local_files
from hadoctor.engine.registry import HOST_TOPICS, KEY_MODE, TIME_SYNC
from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.files import Authkey, FileState
from hadoctor.source import Source

from .test_host_setup import CONF, KEY


@pytest.fixture
def node(write, monkeypatch):
    """Makes corosync.conf the file of a host that has a readable key."""

    def prepare(address="192.168.0.1", text=CONF):
        folder = write({"corosync.conf": text, "copy/corosync.conf": text})
        info = {"family": "inet", "local": address, "prefixlen": 24}
        output = json.dumps([{"ifname": "eth0", "flags": ["UP", "LOWER_UP"], "addr_info": [info]}])
        interfaces = read_interfaces(Source("ip -j addr", output.encode()))
        key = FileState(path=KEY, kind="file", mode=0o644, owner="root", group="root", size=256)
        monkeypatch.setattr(local_files, "LOCAL_CONFS", (str(folder / "corosync.conf"),))
        monkeypatch.setattr(own_host, "own_interfaces", lambda _: interfaces)
        monkeypatch.setattr(own_host, "_probed_facts", lambda _: {Authkey: Authkey(key)})

    return prepare


def test_only_a_plain_check_of_the_own_file_sees_the_host(cli, node):
    node()
    done = cli("check corosync.conf")
    assert (done.code, "SEC003" in done.out, "not checked: firewall" in done.out) == (1, True, True)
    for option in ("--fix", "--diff", "--target corosync=3.1"):
        assert cli(f"check corosync.conf {option}").code == 0
    assert cli("check copy/corosync.conf").code == 0
    assert "SEC003" not in {item.code for item in hadoctor.check("corosync.conf").findings}


def test_a_finding_about_the_host_does_not_quote_the_nodelist(cli, node):
    node()
    assert "one of these nodes" not in cli("check corosync.conf").out


@pytest.mark.parametrize(
    ("address", "uid", "arguments", "command"),
    [
        ("192.168.0.1", 1000, "corosync.conf", "hadoctor check"),
        ("192.168.0.1", 0, "corosync.conf --fix", "hadoctor check"),
        ("192.168.0.1", 0, "corosync.conf", "hadoctor diagnose"),
        ("192.168.0.1", 0, "copy/corosync.conf --fix", "hadoctor diagnose"),
        ("192.168.0.9", 1000, "corosync.conf", "hadoctor diagnose"),
    ],
)
def test_on_a_node_a_plain_check_as_root_is_enough(
    cli, node, monkeypatch, address, uid, arguments, command
):
    monkeypatch.setattr(os, "geteuid", lambda: uid)
    node(address)
    line = re.search(r"(?:as root|on a node):\s+(hadoctor \w+)", cli(f"check {arguments}").out)
    assert line[1] == command


@pytest.mark.parametrize("address", ["192.168.0.9", "127.0.0.1"])
def test_a_host_outside_the_nodelist(cli, node, address):
    node(address, CONF.replace("192.168.0.1", "127.0.0.1"))
    assert "SEC003" not in cli("check corosync.conf").out


def test_a_host_is_also_recognised_by_its_name(cli, node):
    name = re.search(r"(?m)^\s*name: (\S+)", CONF)[0]
    node("192.168.0.9", CONF.replace(name, f"name: {socket.gethostname()}"))
    assert "SEC003" in cli("check corosync.conf").out


@pytest.mark.parametrize(("topic", "code"), [(KEY_MODE, 1), (TIME_SYNC, 0)])
def test_an_error_about_the_time_does_not_count(cli, node, monkeypatch, topic, code):
    node()
    monkeypatch.setitem(HOST_TOPICS, "SEC003", topic)
    assert cli("check corosync.conf").code == code


def test_a_suppression_and_a_baseline(cli, node):
    node()
    cli("check corosync.conf --write-baseline known.json")
    assert cli("check corosync.conf --baseline known.json").code == 0
    node(text=f"# hadoctor: ignore-file[SEC003]\n{CONF}")
    assert cli("check corosync.conf").code == 0
    assert "unused" not in cli("check copy/corosync.conf").out


def test_a_warning_about_the_host_does_not_count(cli, node, write):
    node()
    write({"hadoctor.toml": '[severity]\nSEC003 = "warning"\n'})
    done = cli("check corosync.conf")
    assert (done.code, "warning SEC003" in done.out) == (0, True)


def test_what_the_file_alone_shows_still_counts(cli, node):
    node(text=CONF.replace("totem {", "totem {\ninterface {\nbindnetaddr: 10.9.9.0\n}"))
    done = cli("check corosync.conf --select NET006 --pedantic")
    assert (done.code, "any network of this host" in done.out) == (1, True)


def test_on_a_node_the_unchecked_items_name_diagnose(cli, node):
    node(text=CONF + "logging {\nto_logfile: yes\nlogfile: /var/log/cluster/corosync.log\n}\n")
    lines = cli("check corosync.conf -v").out.splitlines()
    for code in ("COR029", "NET013", "NET015", "NET017", "NET101"):
        (line,) = (line for line in lines if code in line)
        assert "needs 'hadoctor diagnose'" in line
    assert "ip-addr.json" in cli("check copy/corosync.conf -v").out
