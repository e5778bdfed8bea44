"""Each stage at which corosync's packets can get stuck, with the right cause first."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

import pytest

from tests.tiers import by_tier, typical

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab

CONF = "/etc/corosync/corosync.conf"
UDP = {"transport": "udp", "ssh": True}
DROP_UDP = "bpf da bytecode '4,48 0 0 23,21 0 1 17,6 0 0 4,6 0 0 0'"
"""Silently (TC_ACT_STOLEN): if sending fails with an error, corosync stops answering."""
FIRST = re.compile(
    r"^(?:\S+ )?(?:error|warning) [A-Z]+\d{3} .*?(?=\n\n|\n  consequences|\n[a-z]|\Z)", re.M | re.S
)


def first(node: Node, *options: str) -> str:
    """The first finding, in one line."""
    text = node.hadoctor("diagnose", "-v", "--color", "never", *options).out
    found = FIRST.search(text)
    return " ".join(found[0].split()) if found else text


def expect(node: Node, pattern: str, *options: str) -> str:
    said = until(lambda: first(node, *options), re.compile(pattern).search, 90)
    assert re.search(pattern, said), said
    return said


def edit(node: Node, *scripts: str) -> None:
    for script in scripts:
        node.run("sed", "-i", script, CONF, check=True)
    node.restart("corosync")


def nft(node: Node, hook: str, rule: str) -> None:
    table = f"table inet t {{ chain c {{ type filter hook {hook} priority 0; {rule}; }}; }}"
    node.run("nft", table, check=True)


class Fault(NamedTuple):
    name: str
    make: Callable[[Cluster], object]
    pattern: str
    plan: Mapping[str, Any] = {}
    typical: bool = False


def tc(node: Node, direction: str) -> None:
    """Drops UDP with a BPF program, which no firewall tool shows."""
    node.run("tc", "qdisc", "add", "dev", "eth0", "clsact", check=True)
    node.sh(f"tc filter add dev eth0 {direction} {DROP_UDP}", check=True)


FAULTS = (
    typical(
        Fault(
            "dropped-here",
            lambda c: tc(c["n1"], "ingress"),
            "^error NET350 .*from n2 arrive on eth0",
        )
    ),
    Fault(
        "refused",
        lambda c: nft(c["n2"], "input", "udp dport 5405 reject with icmpx admin-prohibited"),
        "^error NET352 a firewall on n2 rejects",
    ),
    Fault(
        "down",
        lambda c: c["n2"].stop("corosync"),
        "^error RUN029 n2 left the cluster in an orderly way.* run there: hadoctor diagnose --fix",
    ),
    Fault("never-leave", lambda c: tc(c["n1"], "egress"), "^error NET351 .*to n2 never leave"),
    Fault(
        "refused-as-closed",
        lambda c: nft(c["n2"], "input", "udp dport 5405 reject"),
        "^error NET352 a firewall on n2 rejects.*port unreachable",
        {"ip": 6},
    ),
    Fault(
        "known-rule",
        lambda c: nft(c["n1"], "input", "udp dport 5405 drop"),
        "^error FW001 ",
    ),
    Fault(
        "other-port",
        lambda c: edit(c["n2"], r"s/version: 2/&\ninterface {\nmcastport: 5415\n}/"),
        "^error RUN350 corosync on n2 sends to port 5415, but this node uses 5405",
    ),
    Fault(
        "other-transport",
        lambda c: [edit(c["n1"], "/crypto/d"), edit(c["n2"], "/crypto/d", "s/knet/udpu/")],
        "^error RUN351 .*udpu",
    ),
    Fault(
        "one-way",
        lambda c: c.switch.drop('iifname "n1e0" udp dport 5405'),
        "^error RUN029 .*ruled out: power or cable.*one direction only.*a firewall on n2 or the network",
    ),
)


@pytest.mark.parametrize("fault", by_tier(FAULTS), ids=lambda one: one.name)
def test_the_stage_is_named(lab: Lab, fault: Fault) -> None:
    with lab.cluster(**fault.plan) as cluster:
        fault.make(cluster)
        assert "check the power" not in expect(cluster["n1"], fault.pattern)


@pytest.mark.exhaustive
def test_two_clusters_on_one_multicast_address(lab: Lab) -> None:
    """With different node IDs: if they collide, corosync may exit."""
    with lab.cluster(nodes=4, **UDP) as cluster:
        text = cluster["n1"].read(CONF)
        for node, others in zip(cluster.nodes, ("34", "34", "12", "12"), strict=True):
            own = re.sub(rf"    node {{\n +name: n[{others}]\n.*?}}\n", "", text, flags=re.S)
            node.stop("corosync")
            node.write(CONF, own)
        for node in cluster.nodes:
            node.start("corosync")
        for options in ((), ("--all",)):
            expect(cluster["n1"], r"NET353 .*another cluster uses .*: 10\.10\.0\.[34]", *options)


@pytest.mark.exhaustive
def test_different_names_lead_to_different_multicast_addresses(lab: Lab) -> None:
    with lab.cluster(**UDP) as cluster:
        edit(cluster["n1"], "/mcastaddr/d")
        edit(cluster["n2"], "/mcastaddr/d", "s/cluster_name: lab/cluster_name: shop/")
        expect(cluster["n1"], "^error RUN350 .*cluster_name differs")
        expect(cluster["n1"], "cluster_name", "--all")
        assert "CLU024" not in cluster["n1"].hadoctor("diagnose", "--all").out


@pytest.mark.exhaustive
def test_a_bindnetaddr_outside_the_networks_of_the_node(lab: Lab) -> None:
    with lab.cluster(ssh=True) as cluster:
        for node, network in zip(cluster.nodes, ("10.10.5.0", "10.10.0.0"), strict=True):
            script = rf"s/version: 2/&\ninterface {{\nbindnetaddr: {network}\n}}/"
            node.run("sed", "-i", script, CONF, check=True)
        one = cluster["n1"]
        words = "bindnetaddr '10.10.5.0' is not in any network of this host (10.10.0.0/24)"
        assert words in one.hadoctor("diagnose", "-v").out
        assert "NET354" in one.hadoctor("diagnose", "--all", "-v").out
