"""The Proxmox site itself: each fault breaks its judge, and the known manual steps heal the site."""

from __future__ import annotations

import json

import pytest

from .administrator import sh
from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, everywhere
from .node import Node
from .proxmox import faults, judge, site
from .proxmox.judge import MEMBERS, SHARED

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
START_AGAIN = ("systemctl reset-failed pve-cluster", "systemctl start pve-cluster")


def copy(path: str, source: Node, target: Node) -> None:
    content = source.run("base64", "-w0", path, check=True).out
    sh(target, f"echo {content} | base64 -d > {path}")


def switch_on(_: Cluster, node: Node) -> None:
    node.power("on")
    node.wait_booted()


def join_again(cluster: Cluster, node: Node) -> None:
    sh(cluster["n1"], f"pvecm delnode {node.name}")
    sh(node, f"pvecm add {cluster['n1'].address()}")


def enter_new_address(cluster: Cluster, node: Node) -> None:
    site.edit_shared(cluster["n1"], f"s/{node.address()}$/{faults.new_address(node)}/")
    judge.wait_same_files(cluster, without=[node.name])
    copy(CONF, cluster["n1"], node)
    everywhere(cluster, "systemctl stop corosync")
    everywhere(cluster, "systemctl start corosync")


def copy_conf(cluster: Cluster, node: Node) -> None:
    copy(CONF, cluster["n1"], node)
    sh(node, "systemctl start corosync")


def correct_both_copies(cluster: Cluster, node: Node) -> None:
    good = site.corosync_conf(cluster.plan.names).replace("config_version: 3", "config_version: 5")
    for one in cluster.nodes:
        one.write(CONF, good)
    everywhere(cluster, "systemctl start corosync")
    sh(node, "until test -w /etc/pve; do sleep 0.2; done")
    assert f"{node.name}: the two copies of corosync.conf differ" in judge.problems(cluster)
    sh(node, f"cp {CONF} {SHARED}.new", f"mv {SHARED}.new {SHARED}")


def copy_key(cluster: Cluster, node: Node) -> None:
    copy(KEY, cluster["n1"], node)
    sh(node, "systemctl restart corosync")


def correct_hosts(_: Cluster, node: Node) -> None:
    assert "Unable to resolve node name 'n3'" in node.sh("journalctl -u pve-cluster").out
    node.write("/etc/hosts", site.hosts(node.name, node.address()))
    sh(node, *START_AGAIN)


def end_local_mode(_: Cluster, node: Node) -> None:
    sh(node, "kill $(pidof pmxcfs)", "systemctl start pve-cluster")


def restart_pmxcfs(_: Cluster, node: Node) -> None:
    sh(node, "systemctl restart pve-cluster")


def remove_database(_: Cluster, node: Node) -> None:
    sh(node, "rm /var/lib/pve-cluster/config.db", *START_AGAIN)


def remove_stray_files(_: Cluster, node: Node) -> None:
    sh(node, "rm -r /etc/pve/*", *START_AGAIN)


CASES = {
    faults.off: ("off", switch_on),
    faults.reinstalled: ("/etc/pve has no corosync.conf", join_again),
    faults.changed_address: ("/etc/pve is read-only", enter_new_address),
    faults.missed_edit: ("corosync is down", copy_conf),
    faults.broken_edit: ("corosync is down", correct_both_copies),
    faults.wrong_key: ("no quorum", copy_key),
    faults.name_on_loopback: ("/etc/pve is down", correct_hosts),
    faults.separate: ("/etc/pve is separate", end_local_mode),
    faults.pmxcfs_down: ("/etc/pve is down", restart_pmxcfs),
    faults.pmxcfs_frozen: ("/etc/pve is frozen", restart_pmxcfs),
    faults.damaged_database: ("/etc/pve is down", remove_database),
    faults.stray_files: ("/etc/pve is down", remove_stray_files),
    faults.disk_was_full: ("/etc/pve is stale", restart_pmxcfs),
}


@pytest.mark.parametrize("fault", faults.ALL, ids=lambda fault: fault.__name__)
def test_the_manual_steps_end_a_fault(lab: Lab, fault) -> None:
    problem, heal = CASES[fault]
    with site.running(lab) as cluster:
        guest = site.add_guest(cluster["n1"], 100)
        judge.wait_same_files(cluster)
        fault(cluster, cluster["n3"])
        assert f"n3: {problem}" in judge.problems(cluster)
        heal(cluster, cluster["n3"])
        judge.wait_sound_after_restart(cluster)
        assert cluster["n3"].read(guest)


def test_a_pair_needs_expected_votes_before_it_can_lose_a_node(lab: Lab) -> None:
    with site.running(lab, nodes=2) as cluster:
        n1, n2 = cluster.nodes
        faults.reinstalled(cluster, n2)
        assert n1.run("stat", "-c", "%a", "/etc/pve", SHARED).out.split() == ["755", "440"]
        assert n1.run("touch", "/etc/pve/new").code != 0
        assert "no quorum?" in n1.run("pvecm", "delnode", "n2").err
        assert "no quorum?" in n2.run("pvecm", "add", n1.address()).err
        sh(n1, "pvecm expected 1")
        assert "can't add existing node 'n2'" in n2.run("pvecm", "add", n1.address()).err
        sh(n1, "pvecm delnode n2")
        judge.wait_sound_after_restart(cluster, without=["n2"])
        n2.run("pvecm", "add", n1.address(), timeout=LIMIT, check=True)
        judge.wait_sound_after_restart(cluster)


def test_a_pair_has_no_quorum_after_a_missed_edit(lab: Lab) -> None:
    with site.running(lab, nodes=2) as cluster:
        faults.missed_edit(cluster, cluster["n2"])
        assert {"n1: no quorum", "n2: corosync is down"} <= set(judge.problems(cluster))
        copy_conf(cluster, cluster["n2"])
        judge.wait_sound_after_restart(cluster)


def test_expected_votes_do_not_survive_a_restart(lab: Lab) -> None:
    with site.running(lab, nodes=4, ha=True) as cluster:
        n1, _, n3, n4 = cluster.nodes
        faults.off(cluster, n4)
        faults.off(cluster, n3)
        status = n1.run("ha-manager", "status").out
        assert status.startswith("quorum No quorum on node 'n1'!\nmaster n1 (active, ")
        assert n1.run("pvecm", "expected", "1").code != 0
        sh(n1, "pvecm expected 2")
        judge.wait_sound(cluster, without=["n3", "n4"])
        judge.restart(cluster, without=["n3", "n4"])
        assert "n1: no quorum" in judge.problems(cluster, without=["n3", "n4"])


def test_the_newest_database_replaces_the_others_at_a_join(lab: Lab) -> None:
    with site.running(lab) as cluster:
        n1, _, n3 = cluster.nodes
        faults.separate(cluster, n3)
        assert json.loads(n3.read(MEMBERS)) == {"nodename": "n3", "version": 0}
        lost = site.add_guest(n1, 100)
        judge.wait_same_files(cluster, without=["n3"])
        kept = site.add_guest(n3, 101)
        end_local_mode(cluster, n3)
        judge.wait_sound(cluster)
        judge.wait_same_files(cluster)
        assert n1.read(kept)
        assert n1.run("test", "-e", lost).code != 0


def test_a_login_needs_the_keys_in_the_file_system(lab: Lab) -> None:
    with site.running(lab, nodes=2) as cluster:
        n1, n2 = cluster.nodes
        ssh = f"ssh -o BatchMode=yes {n2.address()}"
        known = "-o HostKeyAlias=n2 -o UserKnownHostsFile=/etc/pve/nodes/n2/ssh_known_hosts"
        assert "Host key verification failed" in n1.sh(f"{ssh} true").err
        assert n1.sh(f"{ssh} {known} true").code == 0
        faults.pmxcfs_down(cluster, n2)
        assert "Permission denied" in n1.sh(f"{ssh} {known} true").err
