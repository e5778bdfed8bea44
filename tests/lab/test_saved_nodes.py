"""Saved facts of real nodes, checked together: healthy nodes give no findings, and the right rule
reports each difference."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from hadoctor.cli.exit import Exit
from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.probe.routes.ip_route import read_networks
from hadoctor.engine import Report
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts.interfaces import Interfaces, read_interfaces
from hadoctor.facts.node.routing import NetworkRoutes
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Source
from hadoctor.syntax.xml import parse
from hadoctor.target import DEFAULT_TARGETS
from rules.resources._vip_network import find_vip_fault

from .cluster import Cluster
from .faults import KEY
from .fixtures import cluster, lab
from .inside import OF_THE_LAB
from .lab import Lab
from .node import Node
from .polling import until

__all__ = ["cluster", "lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
CONF = "/etc/corosync/corosync.conf"
AGENT = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"


def saved(node: Node) -> str:
    shown = node.hadoctor("show", "facts")
    assert shown.code == Exit.CLEAN, shown
    return shown.out


@pytest.fixture(scope="module")
def healthy(lab: Lab) -> list[str]:
    """The facts of both nodes of the shared cluster."""
    return [saved(node) for node in lab.shared(links=2, pacemaker=True).nodes]


def together(folder: Path, *texts: str) -> Report:
    files = []
    for number, text in enumerate(texts, 1):
        file = folder / f"n{number}.json"
        file.write_text(text)
        files.append(str(file))
    report = run(subjects_at_paths(files, DEFAULT_TARGETS), select_rules())
    assert not report.broken
    assert not report.unreadable
    return report


def wait(node: Node, script: str, limit: float = 40) -> None:
    """Wait until a shell command succeeds."""
    assert until(lambda: node.sh(script), lambda ran: ran.code == 0, limit).code == 0, script


def codes(report: Report) -> set[str]:
    return {r.code for r in report.findings if r.code.startswith("CLU")}


def test_sound_nodes(healthy: list[str], tmp_path: Path) -> None:
    """Findings about a node name its file."""
    report = together(tmp_path, *healthy)
    assert {found.code for found in report.findings} <= OF_THE_LAB
    assert [len(c.files) for c in report.clusters] == [2]
    assert not [s for s in report.skipped if s.code.startswith("CLU")]


def test_no_key_is_in_it(cluster: Cluster, healthy: list[str]) -> None:
    one = cluster["n1"]
    key = one.run("base64", "-w0", KEY, check=True).out
    whole = one.run("sha256sum", KEY, check=True).out.split()[0]
    text = healthy[0]
    assert key[:24] not in text
    assert whole not in text
    assert load_facts(text.encode()).name == "n1"


class Fault(NamedTuple):
    """Commands to run on n2."""

    make: str
    undo: str
    codes: set[str]


FAULTS = {
    "another key": Fault(
        f"cp -p {KEY} /tmp/k; dd if=/dev/urandom of={KEY} bs=256 count=1 2>&1",
        f"cp -p /tmp/k {KEY}",
        {"CLU002"},
    ),
    "no key": Fault(f"mv {KEY} /tmp/k", f"mv /tmp/k {KEY}", {"CLU002"}),
    "another file": Fault(
        f"cp -p {CONF} /tmp/kept; sed -i 's/token: 1000/token: 2000/' {CONF}",
        f"cp /tmp/kept {CONF}",
        {"CLU001"},
    ),
    "another daemon": Fault(
        "corosync-cmapctl -s totem.token u32 1500",
        "corosync-cmapctl -s totem.token u32 1000",
        {"CLU004"},
    ),
    "other hosts": Fault(
        r"cp /etc/hosts /tmp/h; sed -i 's/^10\.10\.0\.1\b/10.10.7.1/' /etc/hosts",
        "cat /tmp/h > /etc/hosts",
        {"CLU010"},
    ),
    "another MTU": Fault("ip link set eth1 mtu 1400", "ip link set eth1 mtu 1500", {"CLU012"}),
    "the name of another": Fault("hostname n1", "hostname n2", {"CLU009"}),
}


@pytest.mark.parametrize("name", FAULTS)
def test_what_differs(cluster: Cluster, healthy: list[str], name: str, tmp_path: Path) -> None:
    two = cluster["n2"]
    two.sh(FAULTS[name].make, check=True)
    try:
        report = together(tmp_path, healthy[0], saved(two))
    finally:
        two.sh(FAULTS[name].undo, check=True)
    assert codes(report) == FAULTS[name].codes
    # Findings about a single node name its file.
    assert all(r.finding.at.source.name.startswith(str(tmp_path)) for r in report.findings)


@pytest.mark.parametrize(
    ("change", "code"),
    [
        ({"corosync": "2.4.5"}, "CLU007"),
        ({"pacemaker": "2.1.6"}, "CLU007"),
        ({"packages": {"resource-agents": "4.1.0"}}, "CLU007"),
        ({"initiator": "iqn.1993-08.org.debian:01:5ca"}, "CLU009"),
    ],
    ids=str,
)
def test_what_is_altered(
    healthy: list[str], change: dict[str, Any], code: str, tmp_path: Path
) -> None:
    one, two = map(json.loads, healthy)
    if code == "CLU009":
        one["facts"]["Identity"] |= change
    two["facts"]["Identity"] |= change
    assert code in codes(together(tmp_path, json.dumps(one), json.dumps(two)))


def test_another_cluster_is_not_mixed(healthy: list[str], tmp_path: Path) -> None:
    """Two nodes of two clusters, with different keys."""
    one, two = healthy
    other = json.loads(two)
    text = other["texts"]["corosync.conf"]["text"]
    assert "cluster_name: lab" in text
    renamed = text.replace("cluster_name: lab", "cluster_name: web")
    other["facts"]["Authkey"]["file"]["digest"] = "0" * 16
    other["texts"]["corosync.conf"]["text"] = renamed.replace("10.10.0.1\n", "10.10.0.9\n")
    assert codes(together(tmp_path, one, json.dumps(other))) <= {"CLU014"}
    # With the same nodelist, they are one cluster whose files disagree.
    other["texts"]["corosync.conf"]["text"] = renamed
    assert codes(together(tmp_path, one, json.dumps(other))) == {"CLU001", "CLU002"}


def test_the_same_node_twice(cluster: Cluster, tmp_path: Path) -> None:
    """Facts saved later do not count as another node."""
    one = cluster["n1"]
    files = [tmp_path / name for name in ("a.json", "b.json")]
    for file in files:
        file.write_text(saved(one))
    report = run(subjects_at_paths([str(f) for f in files], DEFAULT_TARGETS), select_rules())
    assert [i.path for i in report.unreadable] == [str(files[1])]
    assert not codes(report)


def test_a_release_that_a_node_has_not_said(cluster: Cluster) -> None:
    """When partitions of a cluster have merged, a node may lack the attribute with its release, and
    crm_mon then calls the cluster mixed."""
    one = cluster["n1"]
    one.run("attrd_updater", "-n", "#feature-set", "-D", "-N", "n2", check=True)
    try:
        wait(one, "crm_mon -1 --output-as=xml | grep -q 'mixed_version=\"true\"'")
        assert "different versions" not in one.hadoctor("diagnose").out
    finally:
        one.sh("attrd_updater -n '#feature-set' -U 3.16.1 -N n2", check=True)


def test_changed_apart(lab: Lab, tmp_path: Path) -> None:
    """Both halves of a cluster without fencing increase the version in the same way."""
    with lab.cluster(pacemaker=True, fencing=False) as cluster:
        cluster.switch.cut("n1")
        for node, value in zip(cluster.nodes, ("50%", "60%"), strict=True):
            wait(node, 'crm_mon -1 | grep -q "Current DC: $(hostname) "')
            set_ = ("crm_attribute", "-n", "load-threshold", "-v", value)
            node.run(*set_, timeout=20, check=True)
        report = together(tmp_path, *map(saved, cluster.nodes))
        numbers = [n.run("cibadmin", "-Q").out.partition(" epoch=")[2][:5] for n in cluster.nodes]
        assert numbers[0] == numbers[1]
        assert "CLU013" in codes(report)


VIPS: tuple[dict[str, str], ...] = (
    {"ip": "10.10.0.77"},
    {"ip": "10.9.0.77"},
    {"ip": "10.10.0.77", "cidr_netmask": "16"},
    {"ip": "10.10.0.77", "cidr_netmask": "24"},
    {"ip": "10.10.0.77", "cidr_netmask": "32"},
    {"ip": "10.10.0.77", "cidr_netmask": "255.255.255.0"},
    {"ip": "10.9.0.77", "cidr_netmask": "24"},
    {"ip": "10.9.0.77", "cidr_netmask": "24", "nic": "eth0"},
    {"ip": "10.10.0.77", "nic": "eth1"},
    {"ip": "10.10.1.77", "nic": "eth1"},
    {"ip": "10.10.1.77", "nic": "eth1:3"},
    {"ip": "10.10.1.77", "nic": "eth9", "cidr_netmask": "24"},
    {"ip": "fd00::7"},
    {"ip": "fd00::7", "nic": "eth0", "cidr_netmask": "64"},
)


def test_the_agent_finds_its_interface_or_not(cluster: Cluster) -> None:
    """RES014 agrees with the agent."""
    one = cluster["n1"]
    interfaces = read_interfaces(Source("ip", one.run("ip", "-j", "addr", check=True).out.encode()))
    assert isinstance(interfaces, Interfaces)
    shown = [
        one.run("ip", "-j", *words.split()).out
        for words in ("-4 route show scope link", "-6 route show")
    ]
    routes = NetworkRoutes(tuple(route for text in shown for route in read_networks(text)))
    assert routes.routes
    for parameters in VIPS:
        pairs = "".join(f'<nvpair id="{k}" name="{k}" value="{v}"/>' for k, v in parameters.items())
        text = (
            "<configuration><crm_config/><nodes/><resources>"
            '<primitive id="v" class="ocf" provider="heartbeat" type="IPaddr2">'
            f'<instance_attributes id="i">{pairs}</instance_attributes></primitive>'
            "</resources><constraints/></configuration>"
        )
        document = parse(Source("cib.xml", text.encode()))
        assert document.root is not None
        (vip,) = floating_addresses(
            Pacemaker(document.root, DEFAULT_TARGETS.pacemaker, notation="cib")
        )
        environment = {f"OCF_RESKEY_{name}": value for name, value in parameters.items()}
        environment |= {"OCF_ROOT": "/usr/lib/ocf", "OCF_RESOURCE_INSTANCE": "v"}
        real = one.run(AGENT, "validate-all", env=environment)
        assert (find_vip_fault(vip, interfaces, routes) is None) == (real.code == 0), (
            parameters,
            real,
        )
