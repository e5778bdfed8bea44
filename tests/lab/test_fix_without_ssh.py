"""Without ssh, one plain `diagnose --fix` on each node repairs the cluster, in either order."""

from __future__ import annotations

import pytest

from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .judge import observe
from .lab import Lab
from .layout import LIMIT, Layout, built, everywhere
from .mishaps import NEW_KEY, RELOAD, STOP, edit, starts_after
from .node import Node
from .polling import until
from .terminal import Session, no_to, on_a_terminal
from .test_tutorial import assert_works, tutorial_cluster

__all__ = ["lab"]
pytestmark = pytest.mark.lab
WITHOUT_SSH = no_to("ssh")


def run(node: Node, *arguments: str) -> Session:
    session = on_a_terminal(node, *arguments, policy=WITHOUT_SSH)
    print(f"{node.name}$ hadoctor {' '.join(arguments)}\n{session}", flush=True)
    assert "FAILED" not in session.text
    return session


def fix(node: Node, *options: str) -> Session:
    return run(node, "diagnose", "--fix", *options)


def is_active(node: Node, unit: str) -> bool:
    return node.run("systemctl", "is-active", "--quiet", unit).code == 0


def pids(cluster: Cluster) -> list[str]:
    return [
        node.run("systemctl", "show", "-p", "MainPID", "corosync").out for node in cluster.nodes
    ]


def remove_two_node(cluster: Cluster) -> None:
    """A reload does not notice that the option is gone, so it is switched off first."""
    for change in ("s/two_node: 1/two_node: 0/", "/two_node/d"):
        everywhere(cluster, edit(change))
        cluster["n1"].sh(RELOAD, check=True)


@pytest.mark.parametrize(
    ("first", "second", "name"), [("n1", "n2", "secondary"), ("n2", "n1", "primary")]
)
def test_the_tutorial_works_after_one_run_on_each_node(
    lab: Lab, first: str, second: str, name: str
) -> None:
    with tutorial_cluster(lab) as cluster:
        connections = cluster.switch.ssh_connections()
        ending = " ".join(fix(cluster[first]).lines[-3:])
        assert name in ending
        assert "hadoctor diagnose --fix" in ending
        assert not is_active(cluster[first], "pacemaker")
        assert_works(observe(cluster, cluster[second], "diagnose", "--fix", policy=WITHOUT_SSH))
        assert cluster.switch.ssh_connections() == connections


def test_members_get_two_node_one_by_one_and_undo_takes_it_back(lab: Lab) -> None:
    with built(lab, Layout()) as cluster:
        remove_two_node(cluster)
        faulty, daemons = cluster["n2"].run("cat", CONF).out, pids(cluster)
        for node in cluster.nodes:
            fix(node, "--select", "QUO001")
        everywhere(cluster, "corosync-quorumtool -s | grep -q 2Node")
        assert cluster["n1"].run("cat", CONF).out == cluster["n2"].run("cat", CONF).out
        assert run(cluster["n2"], "undo").code == 0
        assert cluster["n2"].run("cat", CONF).out == faulty
        assert pids(cluster) == daemons


def test_the_node_with_the_old_key_reloads_it(lab: Lab) -> None:
    with built(lab, Layout()) as cluster:
        starts_after(f"{NEW_KEY}; scp -p {KEY} n1:{KEY}")(cluster, cluster["n2"])
        daemons = pids(cluster)
        fix(cluster["n2"])
        fix(cluster["n1"])
        cluster.wait_sound(LIMIT)
        assert pids(cluster) == daemons


def test_the_last_node_is_not_restarted_while_the_other_is_away(lab: Lab) -> None:
    """It would wait for the other node, with all services down."""
    with built(lab, Layout()) as cluster:
        node = cluster["n1"]
        cluster["n2"].sh(STOP, timeout=LIMIT, check=True)
        until(lambda: node.run("crm_resource", "--wait").code, lambda code: code == 0)
        node.sh(edit("s/cluster_name: .*/cluster_name: renamed/"), check=True)
        daemons = pids(cluster)
        assert "would be down until n2 is back" in fix(node).text
        assert pids(cluster) == daemons
        assert is_active(node, "pacemaker")
