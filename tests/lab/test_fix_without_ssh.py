"""Without ssh, one plain `diagnose --fix` on each node repairs the cluster, in either order."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from .cluster import Cluster
from .everyday import KNET
from .faults import CONF, KEY
from .fixtures import lab
from .judge import observe
from .lab import Lab
from .layout import LIMIT, Layout, built, everywhere
from .mishaps import NEW_KEY, RELOAD, START, STOP, edit, starts_after
from .node import Node
from .terminal import Session, no_to, on_a_terminal
from .test_tutorial import assert_works
from .tutorial import tutorial_cluster

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.debian13(exhaustive=True)]
WITHOUT_SSH = no_to("SSH")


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


@pytest.mark.exhaustive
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


@pytest.fixture
def pair(lab: Lab) -> Iterator[Cluster]:
    """Yields a healthy cluster of two nodes, which each test must leave healthy."""
    cluster = lab.shared(**KNET)
    yield cluster
    cluster.wait_sound(LIMIT)


def assert_both_have_two_node(cluster: Cluster) -> None:
    everywhere(cluster, "corosync-quorumtool -s | grep -q 2Node")
    assert cluster["n1"].run("cat", CONF).out == cluster["n2"].run("cat", CONF).out


def test_members_get_two_node_one_by_one_and_undo_takes_it_back(pair: Cluster) -> None:
    remove_two_node(pair)
    faulty, daemons = pair["n1"].run("cat", CONF).out, pids(pair)
    fix(pair["n1"])
    assert run(pair["n1"], "undo").code == 0
    assert pair["n1"].run("cat", CONF).out == faulty
    for node in reversed(pair.nodes):
        assert RELOAD in fix(node).text
    assert "2Node" not in pair["n1"].run("corosync-quorumtool", "-s").out
    pair["n1"].sh(RELOAD, check=True)
    assert_both_have_two_node(pair)
    assert pids(pair) == daemons


def test_two_node_is_added_while_the_other_node_is_stopped(pair: Cluster) -> None:
    remove_two_node(pair)
    pair["n2"].sh(STOP, timeout=LIMIT, check=True)
    assert "next, on n2" in fix(pair["n1"]).text
    fix(pair["n2"])
    assert_both_have_two_node(pair)


@pytest.mark.exhaustive
def test_the_node_with_the_old_key_reloads_it(pair: Cluster) -> None:
    starts_after(f"{NEW_KEY}; scp -p {KEY} n1:{KEY}")(pair, pair["n2"])
    daemons = pids(pair)
    for node in reversed(pair.nodes):
        fix(node)
    pair.wait_sound(LIMIT)
    assert pids(pair) == daemons


@pytest.mark.exhaustive
def test_a_node_corrects_its_own_address(pair: Cluster) -> None:
    starts_after(edit("s/10.10.0.2$/10.10.0.22/"))(pair, pair["n2"])
    fix(pair["n2"])
    assert pair["n1"].run("cat", CONF).out == pair["n2"].run("cat", CONF).out


def test_the_first_node_to_start_waits_for_the_second(pair: Cluster) -> None:
    everywhere(pair, STOP)
    assert "next, on n2" in fix(pair["n1"]).text
    assert (is_active(pair["n1"], "corosync"), is_active(pair["n1"], "pacemaker")) == (True, False)
    fix(pair["n2"])


def test_the_last_node_is_not_restarted_while_the_other_is_away(pair: Cluster) -> None:
    """It would wait for the other node, with all services down."""
    node, sound = pair["n1"], pair["n1"].run("cat", CONF).out
    pair["n2"].sh(STOP, timeout=LIMIT, check=True)
    node.sh(edit("s/cluster_name: .*/cluster_name: renamed/"), check=True)
    daemons = pids(pair)
    policy = no_to("SSH|risk: n1 will stop .* until n2 is back")
    session = on_a_terminal(node, "diagnose", "--fix", policy=policy)
    asked = session.questions[-1]
    assert ("outage" in asked.text, asked.agreed) == (True, False), str(session)
    assert pids(pair) == daemons
    assert is_active(node, "pacemaker")
    node.write(CONF, sound)
    pair["n2"].sh(START, timeout=LIMIT, check=True)


@pytest.mark.exhaustive
def test_two_node_beside_a_quorum_device_is_removed(lab: Lab) -> None:
    with built(lab, Layout(quorum_device=True)) as cluster:
        cluster["n2"].sh(STOP, timeout=LIMIT, check=True)
        everywhere(cluster, edit(r"s/^quorum {/&\n    two_node: 1/"))
        for node in reversed(cluster.nodes):
            fix(node, "--select", "QUO,RUN")
        cluster.wait_sound(LIMIT)
        everywhere(cluster, f"if grep -q two_node {CONF}; then false; fi")
