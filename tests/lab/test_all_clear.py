"""`hadoctor diagnose` calls a node healthy only if it has seen all that matters there."""

from __future__ import annotations

import re

import pytest

from .cluster import Cluster
from .fixtures import cluster, lab
from .lab import Lab
from .node import Node
from .polling import until

__all__ = ["cluster", "lab"]
pytestmark = pytest.mark.lab
CIB = "/var/lib/pacemaker/cib"


def last(node: Node) -> tuple[str, int]:
    """The last line of the board, apart from the next command, and the exit code."""
    done = node.hadoctor("diagnose", "--color", "never")
    board = done.out.partition("\nnext")[0] if done.code == 1 else done.out
    return board.splitlines()[-1], done.code


def quiet(cluster: Cluster) -> Node:
    """A node of the cluster, whose log no longer tells of what earlier tests have done."""
    cluster.wait_sound(60)
    node = cluster["n1"]
    node.sh(": > /var/log/corosync/corosync.log", check=True)
    return node


def test_a_healthy_cluster(cluster: Cluster) -> None:
    node = quiet(cluster)
    said = "healthy: 2 of 2 nodes online, quorate, 4 resources running"
    if node.sh("crm_resource --locate --quiet -r app", check=True).out.strip() == "n2":
        said = f"this node is {said}; not checked: app on n2 (use --all)"
    assert until(lambda: last(node), lambda found: found == (said, 0)) == (said, 0)


@pytest.mark.exhaustive
def test_without_crm_mon_nobody_sees_the_resources(cluster: Cluster) -> None:
    node = quiet(cluster)
    node.sh("mv /usr/sbin/crm_mon /usr/sbin/crm_mon.kept", check=True)
    try:
        said = "not checked: nodes and resources (crm_mon is not installed)"
        assert last(node) == (said, 3)
    finally:
        node.sh("mv /usr/sbin/crm_mon.kept /usr/sbin/crm_mon", check=True)


@pytest.mark.exhaustive
def test_daemons_that_hang_are_not_healthy(cluster: Cluster) -> None:
    node = quiet(cluster)
    for name in ("pacemaker-based", "pacemaker-fenced"):
        node.sh(f"kill -STOP $(pidof {name})", check=True)
        try:
            line, code = last(node)
        finally:
            node.sh(f"kill -CONT $(pidof {name})", check=True)
        assert (line.startswith(("healthy", "no problems")), code) == (False, 1), line


def test_a_host_without_a_cluster(lab: Lab) -> None:
    with lab.cluster(blank=True, wait=False) as empty:
        node = empty["n1"]
        node.sh("rm -f /etc/corosync/corosync.conf /var/lib/pacemaker/cib/*", check=True)
        done = node.hadoctor("diagnose", "--ignore", "SYS,TIM,NET,FW,SEC")
        assert done.out.splitlines()[-1] == "not a cluster node: no /etc/corosync/corosync.conf"
        assert done.code == 3


@pytest.mark.exhaustive
def test_a_discarded_configuration_is_found_and_brought_back(lab: Lab) -> None:
    """Somebody has edited cib.xml on all nodes, and deleted the backups."""
    with lab.cluster(pacemaker=True) as spoilt:
        for node in spoilt.nodes:
            node.stop("pacemaker")
        for node in spoilt.nodes:
            node.sh(f"sed -i s/10.10.0.100/10.10.0.101/ {CIB}/cib.xml; rm {CIB}/*.raw*", check=True)
        for node in spoilt.nodes:
            node.start("pacemaker")
        one = spoilt["n1"]
        first = re.compile(r"^(found|probable cause):\nerror RUN090 ", re.M)
        board = until(
            lambda: one.hadoctor("diagnose", "--color", "never"),
            lambda done: first.search(done.out),
        )
        assert board.code == 1
        assert first.search(board.out), board.out
        command = re.search(r"= fix: .* (cibadmin .*)", board.out)
        assert command, board.out
        one.sh(command[1], check=True)
        until(lambda: one.sh("ip addr").out, lambda out: "10.10.0.101" in out)
        assert "RUN090" not in one.hadoctor("diagnose").out
