"""A cluster of Proxmox VE only works if /etc/pve accepts writes, and guests can be managed."""

from __future__ import annotations

import json

import pytest

from tests.tiers import exhaustive

from .administrator import sh
from .fixtures import lab
from .lab import Lab
from .node import Node
from .obedient import run_line
from .polling import until
from .proxmox import faults, judge, site
from .proxmox.user import FIX, commands, obey, type_in

__all__ = ["lab"]
pytestmark = pytest.mark.lab


def works(node: Node, *options: str) -> bool | None:
    done = node.run("hadoctor", "diagnose", "--format", "json-summary", *options, timeout=100)
    return json.loads(done.out)["works"]


def may_stop(node: Node, name: str, *options: str) -> str:
    done = node.run("hadoctor", "plan", "--stop", name, "--format", "json", *options, timeout=100)
    return json.loads(done.out)["stop"]["answer"]


@pytest.mark.parametrize(
    ("frozen", "unit", "here"),
    [("n3", "pve-cluster", "n1"), exhaustive("n1", "corosync", "n2")],
)
def test_hanging_writes_lead_to_the_frozen_node(lab: Lab, frozen, unit, here) -> None:
    with site.running(lab) as cluster:
        node = cluster[here]
        assert (works(node, "--all"), works(node)) == (True, None)
        assert (may_stop(node, "n2", "--all"), may_stop(node, "n2")) == ("yes", "unknown")

        faults.writes_hang(cluster, cluster[frozen], unit)
        # The real pmxcfs does not let a signal end a write.
        sh(node, "systemd-run --unit writer sh -c 'echo text > /etc/pve/notes.txt'")
        assert (works(node), may_stop(node, "n2")) == (False, "unsafe")
        sh(node, "systemctl is-active writer")

        steps = list(commands(cluster, node, run_line(node, FIX), "(?!)"))
        assert [(place.name, text) for place, text in steps] == [
            (frozen, "systemctl restart pve-cluster")
        ]
        type_in(cluster, *steps[0])
        judge.wait_sound(cluster)
        assert until(lambda: node.run("systemctl", "is-active", "writer").code != 0, bool)
        assert works(node, "--all") is True


def test_guests_need_a_node_that_can_manage_them(lab: Lab) -> None:
    with site.running(lab, ha=True) as cluster:
        n1, n2, _ = cluster.nodes
        for fault in (
            "systemctl stop pve-ha-lrm",
            "systemctl mask --now pvedaemon",
            "systemctl kill --signal STOP pvestatd",
            "cd /etc/pve/nodes; mkdir -p old/lxc; echo 'memory: 512' > old/lxc/200.conf",
        ):
            sh(n2, fault)
            assert works(n1, "--all") is False
            obey(cluster, n2, lambda: works(n1, "--all"), "no longer run")
        assert n2.read("/etc/pve/nodes/n2/lxc/200.conf")

        sh(n2, "iptables -I INPUT -p tcp --dport 8006 -j DROP")
        assert works(n1, "--all") is False
