"""The manual steps that `hadoctor diagnose --fix` prints are run exactly as printed, in the state
in which they were printed. Then the whole cluster is checked: its members, votes, files and
services."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from hadoctor.repair.work.file_copy import fetch, send

from .by_hand import follow
from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .node import Node

__all__ = ["lab"]
pytestmark = pytest.mark.lab
ADDRESS = "ip -brief address show eth0"


@pytest.fixture
def cluster(lab: Lab) -> Iterator[Cluster]:
    """Afterwards its files are restored, whatever the steps did."""
    made = lab.shared(full=True, pacemaker=True, ssh=True)
    for node in made.nodes:
        node.sh("rm -rf /root/kept; cp -a /etc/corosync /root/kept", check=True)
    yield made
    same = "diff -r /root/kept /etc/corosync"
    if all(node.sh(same).code == 0 for node in made.nodes) and not made.sound():
        return
    together(made.nodes, "systemctl stop pacemaker corosync")
    for node in made.nodes:
        node.sh("rm -r /etc/corosync; cp -a /root/kept /etc/corosync", check=True)
    together(made.nodes, "systemctl reset-failed; systemctl start corosync pacemaker")
    made.wait_sound(90)


def together(nodes: Iterable[Node], command: str) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: node.sh(command, timeout=60), nodes))


def conf(node: Node, change: str) -> None:
    """Change corosync.conf as an administrator does."""
    node.sh(f"sed -i '{change}' {CONF}", check=True)


def restart(*nodes: Node) -> None:
    together(nodes, "systemctl stop pacemaker corosync")
    together(nodes, "systemctl start corosync; systemctl start pacemaker")


def one_cluster(cluster: Cluster) -> None:
    """All nodes are members, with the same files and all their services."""
    cluster.wait_sound(90)
    for path in (CONF, KEY):
        assert len({node.run("sha256sum", path, check=True).out for node in cluster.nodes}) == 1
    for node in cluster.nodes:
        assert (
            node.sh("crm_attribute --name maintenance-mode --query --quiet --default false").out
            == "false\n"
        )


@pytest.mark.exhaustive
def test_wrong_votes(cluster: Cluster) -> None:
    """All nodes are members but without quorum; none of them is down."""
    for node in cluster.nodes:
        conf(node, "s/two_node: 1/expected_votes: 5/")
    cluster.nodes[0].sh("corosync-cfgtool -R", check=True)
    assert follow(cluster, cluster.nodes[0])
    one_cluster(cluster)


@pytest.mark.exhaustive
def test_a_key_that_is_cut_off(cluster: Cluster) -> None:
    """The other node has the right key and keeps running."""
    one, two = cluster.nodes
    two.sh(f"head -c 64 {KEY} > /root/k; cat /root/k > {KEY}")
    restart(two)
    before = one.fingerprint()
    assert follow(cluster, two)
    one_cluster(cluster)
    assert before["processes"] == one.fingerprint()["processes"]


@pytest.mark.exhaustive
def test_another_cipher_on_one_node(cluster: Cluster) -> None:
    """Neither node knows which file is right, so nothing is copied."""
    two = cluster.nodes[1]
    conf(two, "s/aes256/aes128/; s/sha256/sha1/")
    restart(two)
    files = [node.read(CONF) for node in cluster.nodes]
    for node in cluster.nodes:
        assert follow(cluster, node)
    assert files == [node.read(CONF) for node in cluster.nodes]


@pytest.mark.exhaustive
def test_no_node_starts_with_the_file(cluster: Cluster) -> None:
    for node in cluster.nodes:
        conf(node, "s/transport: knet/transport: udpu/")
    restart(*cluster.nodes)
    assert follow(cluster, cluster.nodes[0])
    one_cluster(cluster)


@pytest.mark.exhaustive
def test_one_node_does_not_start_with_its_file(cluster: Cluster) -> None:
    two = cluster.nodes[1]
    conf(two, "s/aes256/rot13/")
    restart(two)
    assert follow(cluster, two)
    one_cluster(cluster)


@pytest.mark.exhaustive
@pytest.mark.parametrize("number", [1, 2])
def test_a_mistake_in_the_file_while_it_runs(cluster: Cluster, number: int) -> None:
    """If only one node has it, the others have the right file. If all have it, the running settings
    show what is right."""
    for node in cluster.nodes[:number]:
        conf(node, "s/two_node:/two_nodes:/")
    assert follow(cluster, cluster.nodes[0])
    one_cluster(cluster)
    assert "two_node: 1" in cluster.nodes[1].read(CONF)


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("change", "wanted"),
    [
        ("s/aes256/none/; s/sha256/none/", "crypto_cipher: aes256"),
        ("s/transport: knet/transport: udpu/; /crypto/d", "transport: knet"),
    ],
)
def test_improvements(cluster: Cluster, change: str, wanted: str) -> None:
    """They are printed on request. Services keep running."""
    one, two = cluster.nodes
    for node in cluster.nodes:
        conf(node, change)
    restart(*cluster.nodes)
    cluster.wait_sound(60)
    before = [node.sh(ADDRESS).out for node in cluster.nodes]
    assert not follow(cluster, one)
    assert follow(cluster, one, "--select", "SEC001,TOT001")
    one_cluster(cluster)
    assert wanted in two.read(CONF)
    assert before == [node.sh(ADDRESS).out for node in cluster.nodes]


@pytest.mark.exhaustive
def test_a_weak_key(cluster: Cluster) -> None:
    """A reload makes all nodes read their keys. If those differ, the nodes fence each other."""
    for node in cluster.nodes:
        node.sh(f"head -c 256 /dev/zero > {KEY}", check=True)
    booted = [node.pid for node in cluster.nodes]
    cluster.nodes[0].sh("corosync-cfgtool -R", check=True)
    cluster.wait_sound(60)
    assert follow(cluster, cluster.nodes[0])
    one_cluster(cluster)
    assert booted == [node.pid for node in cluster.nodes]
    assert cluster.nodes[1].sh(f"cmp -n 256 /dev/zero {KEY}").code == 1


@pytest.mark.exhaustive
def test_a_port_that_a_reload_has_not_changed(cluster: Cluster) -> None:
    """The daemon shows the new port, but listens on the old one."""
    for node in cluster.nodes:
        conf(node, "s/^totem {/&\\n interface {\\n  linknumber: 0\\n  mcastport: 5600\\n }/")
    one = cluster.nodes[0]
    one.sh("corosync-cfgtool -R", check=True)
    said = " ".join(one.hadoctor("diagnose", "-v").out.split())
    assert "mcastport is '5405', but '5600'" in said
    assert "systemctl stop corosync" in follow(cluster, one)
    one_cluster(cluster)
    assert ":5600 " in one.sh("ss -H -l -u -n").out


@pytest.mark.parametrize("path", ["/run/a key'$(touch hit)"])
def test_a_file_with_an_unusual_path_is_copied(cluster: Cluster, path: str) -> None:
    one, two = cluster.nodes
    one.write(path, "secret")
    back = f"{path}.new"
    for command in (send(two.name, path), fetch(two.name, path, back)):
        one.run("bash", "-c", command, check=True)
    for node, copy in ((two, path), (one, back)):
        assert node.run("stat", "-c", "%a %s", copy).out == "600 6\n"
        assert node.sh("test -e hit -o -e /root/hit").code == 1


@pytest.mark.exhaustive
def test_a_hosts_file_that_is_right(cluster: Cluster) -> None:
    """The nodelist is wrong."""
    for node in cluster.nodes:
        conf(node, "s/10.10.0.2$/10.10.0.22/")
    restart(*cluster.nodes)
    hosts = [node.read("/etc/hosts") for node in cluster.nodes]
    for node in cluster.nodes:
        assert follow(cluster, node)
    assert hosts == [node.read("/etc/hosts") for node in cluster.nodes]


@pytest.mark.exhaustive
def test_a_rule_for_more_than_the_cluster(cluster: Cluster) -> None:
    rules = (
        "table inet filter { chain input { type filter hook input priority 0; policy drop;"
        " iif lo accept; ct state established,related accept; tcp dport 22 accept; icmp type echo-request"
        " accept; udp dport { 123, 5404-5406 } accept; }; }"
    )
    for node in cluster.nodes:
        node.sh(f"nft '{rules}'", check=True)
    try:
        # The rule only counts without encryption. The running corosync does not read the file again.
        conf(cluster.nodes[0], "s/aes256\\|sha256/none/")
        assert follow(cluster, cluster.nodes[0], "--select", "FW002", chosen=["replace rule"])
        cluster.nodes[0].sh(f"cp -a /root/kept/corosync.conf {CONF}", check=True)
        one_cluster(cluster)
        left = cluster.nodes[0].run("nft", "list", "chain", "inet", "filter", "input").out
        assert "udp dport { 123, 5404, 5406 } accept" in left
        assert "ip saddr 10.10.0.2" in left
    finally:
        for node in cluster.nodes:
            node.sh("nft delete table inet filter", check=True)
