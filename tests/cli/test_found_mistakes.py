"""The steps for doubtful input do not take away a mistake that a rule has found."""

from pathlib import Path

import pytest

from hadoctor.collect.probe import local_releases
from hadoctor.util.masks import Masks
from hadoctor.util.secrets import mask_line, mask_named_secrets

FOUND = Path(__file__).parents[2] / "fixtures/found"
CONF = (FOUND / "ignored-values.txt").read_text()
MODERN = (FOUND / "mixed-releases.txt").read_text().replace("web vip INF", "web with vip INF")
OLD_LINES = (
    "pcs constraint colocation add web vip INFINITY",
    "pcs resource create a ocf:heartbeat:Dummy fake=$VALUE --clone",
    "pcs resource create a ocf:pacemaker:Stateful --master",
    "pcs resource master web-master web",
    "pcs cluster setup --name shop elm1 elm2",
)


@pytest.mark.parametrize("line", OLD_LINES)
def test_an_old_command_needs_an_old_pcs(cli, write, monkeypatch, line):
    write({"setup.sh": f"{MODERN}{line}\n"})
    assert "error PCM271" in cli("check . --count all --format brief").out
    write({"setup.sh": f"#!/bin/sh\n{line}\n"})
    assert "error PCM271" not in cli("check . --count all --format brief").out
    monkeypatch.delenv(local_releases.IGNORE_INSTALLED)
    monkeypatch.setattr(local_releases, "_installed", lambda: {"pcs": "0.11.5"})
    assert "error PCM271" in cli("check . --count all --format brief").out


def test_a_script_may_have_a_branch_for_each_release(cli, write):
    branches = f"if $OLD; then\n{OLD_LINES[-1]}\nelse\npcs cluster setup shop elm1 elm2\nfi\n"
    write({"setup.sh": f"#!/bin/sh\n{branches}"})
    assert "error PCM271" not in cli("check setup.sh --format brief").out


def test_a_word_after_a_hash_is_a_placeholder_in_a_template(cli, write):
    write({"setup.sh.template": "#!/bin/sh\npcs cluster setup --name #NAME #NODES\n"})
    assert cli("check setup.sh.template").code == 0


def test_a_described_address_is_an_error_only_in_a_finished_file(cli, write):
    write(dict.fromkeys(("corosync.conf", "a.conf.j2"), (FOUND / "placeholders.txt").read_text()))
    assert "error COR270" in cli("check corosync.conf").out.splitlines()[0]
    assert "COR270" not in cli("check a.conf.j2").out


@pytest.mark.parametrize("name", ["ip-10-0-0-1", "db_1", "server-a.example.com", "web_IP"])
def test_a_host_name_is_no_placeholder(cli, write, name):
    write({"corosync.conf": CONF.replace("192.168.7.2", name), "hosts": "192.168.7.2 web_IP\n"})
    assert "COR270" not in cli("check corosync.conf").out


@pytest.mark.parametrize("command", ["check", "diagnose"])
def test_a_wrong_value_without_effect_gets_a_line(cli, write, command):
    write({"corosync.conf": CONF})
    out = cli(f"{command} corosync.conf").out
    assert "does not match the network of any node; it has no effect" in out
    assert "is not a multicast address; it has no effect" in out


@pytest.mark.parametrize("gap", [" ", "=", " = "])
def test_a_missing_colon_before_a_variable(cli, write, gap):
    write({"corosync.conf.j2": CONF.replace(": 192.168.7.2", gap + "{{ address }}")})
    assert "error COR003" in cli("check corosync.conf.j2").out


def test_a_template_that_never_parses(cli, write):
    write({"corosync.conf.j2": CONF.replace("cluster_name: shop", "clustr {{ name }}")})
    assert "has a syntax error" in cli("check corosync.conf.j2").out


@pytest.mark.parametrize("command", ["history", "diagnose"])
@pytest.mark.parametrize("count", [1, 2])
def test_a_pause_is_not_blamed_on_the_cables(cli, write, command, count):
    lines = (
        "20+0000 n1 corosync[9]:   [MAIN  ] Corosync main process was not scheduled for 3100.5 ms",
        "21+0000 n1 corosync[9]:   [KNET  ] link: host: 2 link: 0 is down",
    )
    write({"n1.log": "".join(f"2026-03-10T07:02:{line}\n" for line in lines[:count])})
    out = cli(f"{command} n1.log").out
    assert ("stalled" in out, "cable" in out) == (True, False)


@pytest.mark.parametrize("name", ["passwd_script", "run_opts"])
def test_secrets_within_values(name):
    value = "echo made01up" if name == "passwd_script" else "-e DB_PW=made01up -e key=made01up"
    for text in (f'params {name}="{value}"', f'<nvpair id="a" name="{name}" value="{value}"/>'):
        assert b"made01up" not in mask_named_secrets(text.encode()) + Masks(()).text(text.encode())


def test_what_the_mask_leaves():
    assert mask_line('passwd_script="/root/pw.sh"') == 'passwd_script="/root/pw.sh"'
    assert mask_line("password=abc rejected: locked") == "password=*** rejected: locked"
