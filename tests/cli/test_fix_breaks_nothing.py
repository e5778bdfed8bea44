"""`check --fix` leaves a working file working, and claims only what it has done."""

from pathlib import Path

import pytest

from hadoctor.collect.probe import local_releases

OLD_SCRIPT = """#!/bin/sh
set -e
pcs cluster auth n1 n2 -u hacluster
pcs cluster setup --name shop n1 n2
pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.80 cidr_netmask=24
pcs resource create proxy systemd:haproxy
pcs constraint colocation add proxy vip
"""
PAIR = "node 1: n1\nnode 2: n2\nproperty stonith-enabled=false no-quorum-policy=ignore\n"
CONF = (Path(__file__).parents[2] / "hadoctor/engine/examples/bases/n1-n2.conf").read_text()


@pytest.fixture
def installed_pcs(monkeypatch):
    monkeypatch.delenv(local_releases.IGNORE_INSTALLED)
    monkeypatch.setattr(local_releases, "_installed", lambda: {"pcs": "0.11.5"})


@pytest.mark.usefixtures("installed_pcs")
@pytest.mark.parametrize("options", ["setup.sh", "--unsafe-fixes setup.sh", "--count all ."])
def test_the_installed_pcs_does_not_rewrite_a_script_for_an_older_one(cli, write, options):
    write({"setup.sh": OLD_SCRIPT})
    done = cli(f"check --fix {options}")
    assert Path("setup.sh").read_text() == OLD_SCRIPT
    assert done.code == 1
    assert "pcs=0.9" in done.out


@pytest.mark.usefixtures("installed_pcs")
def test_a_script_that_no_release_runs_is_fixed(cli, write):
    write({"setup.sh": OLD_SCRIPT.replace("cluster auth", "host auth")})
    cli("check --fix setup.sh")
    assert "setup shop n1 n2" in Path("setup.sh").read_text()


def test_with_a_target_the_whole_script_is_converted(cli, write):
    write({"setup.sh": OLD_SCRIPT})
    cli("check --fix --target pcs=0.11 setup.sh")
    assert (
        "pcs host auth n1 n2 -u hacluster\npcs cluster setup shop" in Path("setup.sh").read_text()
    )


@pytest.mark.parametrize(
    ("line", "is_old"),
    [
        ("pcs cluster auth n1 n2 --force", True),
        ("pcs cluster auth -u hacluster -p word", False),
        ("pcs cluster auth --help n1", False),
        ("pcs cluster auth n1 || pcs host auth n1", False),
    ],
)
def test_cluster_auth_is_old_only_with_nodes(cli, write, line, is_old):
    write({"setup.sh": f"#!/bin/sh\n{line}\npcs resource create a ocf:heartbeat:Dummy\n"})
    assert (
        "error PCM271" in cli("check --fix --target pcs=0.11 --format brief setup.sh").out
    ) == is_old


@pytest.mark.parametrize(
    ("files", "is_removed"),
    [
        ({"a.crm": PAIR}, False),
        ({"a.crm": PAIR, "corosync.conf": CONF.replace("two_node: 1", "two_node: 0")}, False),
        ({"a.crm": f"node 3: n3\n{PAIR}"}, True),
    ],
)
def test_quorum_stays_ignored_if_the_survivor_may_need_that(cli, write, files, is_removed):
    write(files)
    cli(f"check --fix --unsafe-fixes --select PCM010 {' '.join(files)}")
    assert ("ignore" not in Path("a.crm").read_text()) == is_removed


def test_a_step_outside_the_file_is_not_called_fixed(cli, write):
    write({"corosync.conf": "totem {\nversion: 2\ncluster_name: a\nsecauth: off\n}\n"})
    done = cli("check --fix --unsafe-fixes --select SEC001 corosync.conf")
    assert "aes256" in Path("corosync.conf").read_text()
    assert "SEC001: only this file was edited" in done.out + done.err
