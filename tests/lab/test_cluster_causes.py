"""`diagnose --all` on real clusters, run on a node without the fault: the right node is blamed first."""

from __future__ import annotations

import json
from contextlib import ExitStack

import jsonschema
import pytest

from tests.disks import disks, sbd, show

from . import persistent, repairs, repairs_network
from .codes import group
from .faults import CLUSTER, DAEMONS, FILES, HOSTS, KEY, NETWORK
from .fixtures import lab
from .mending import SCHEMA
from .polling import until
from .repairs_cluster import LEFTOVERS

__all__ = ["lab"]
pytestmark = pytest.mark.lab


def diagnosis(node, hint=None):
    """The causes as (code, nodes), and the board. `hint`: a code that counts at any severity."""
    verbose = ["-v"] if hint else []
    ran = node.hadoctor("diagnose", "--all", *verbose, "--output", "json=/tmp/report", timeout=120)
    report = json.loads(node.read("/tmp/report"))
    jsonschema.validate(report, SCHEMA)
    assert not report["broken"]
    causes = [
        f
        for f in report["findings"]
        if (f["severity"] != "info" or group(f["code"]) == hint) and not f["follows_from"]
    ]
    return [(group(f["code"]), " ".join(f["on"])) for f in causes], ran.out


def expect(node, *first):
    causes, board = until(lambda: diagnosis(node), lambda said: said[0][: len(first)] == [*first])
    assert causes[: len(first)] == [*first], board
    return board


def forget_outages(cluster):
    """Those of earlier tests would count as a flapping link."""
    for node in cluster.nodes:
        node.sh(": > /var/log/corosync/corosync.log", check=True)


@pytest.fixture
def cluster(lab):
    found = lab.shared(nodes=3, links=2, ssh=True)
    forget_outages(found)
    yield found
    found.switch.heal()


@pytest.mark.exhaustive
def test_sixteen_nodes(lab):
    with lab.cluster(nodes=16, ssh=True) as cluster:
        causes, board = diagnosis(cluster["n1"])
        # The lab gives an even number of nodes no tie breaker.
        assert [code for code, _ in causes] == ["QUO010"], board
        cluster.switch.drop('oifname "n12e0" ip protocol icmp meta length > 1200')
        expect(cluster["n1"], ("CLU023", "n12"))


def test_healthy(cluster):
    causes, board = diagnosis(cluster["n1"])
    assert causes == [], board
    assert board.endswith("healthy: 3 of 3 nodes online, quorate\n")


@pytest.mark.exhaustive
def test_filtered_pings_and_a_known_path_mtu_are_no_loss(cluster):
    one, route = cluster["n1"], "10.10.1.2/32 dev eth1 mtu 1200"
    cluster.switch.drop('oifname "n3e1" ip protocol icmp')
    one.sh(f"ip route add {route}", check=True)
    try:
        board = diagnosis(one)[1]
    finally:
        one.sh(f"ip route del {route}")
    assert "CLU023" not in board


def test_large_packets_to_one_node_are_lost(cluster):
    cluster.switch.drop('oifname "n2e1" meta length > 1200')
    assert "packets of 1500 bytes are lost" in expect(cluster["n1"], ("CLU023", "n2"))


def test_one_direction_is_lost(cluster):
    cluster.switch.one_way("n3", "n2", 1)
    expect(cluster["n1"], ("CLU022", "n2 n3"))


@pytest.mark.exhaustive
def test_another_host_has_an_address_of_the_cluster(lab):
    with lab.cluster(links=2, ssh=True, pacemaker=True) as cluster:
        one, switch = cluster["n1"], cluster.switch
        holder = one.sh("crm_resource -Q -W -r vip", check=True).out.strip()
        switch.run(*"ip address add 10.10.0.100/24 dev br0".split(), check=True)
        assert "the address of 'vip'" in expect(one, ("CLU030", holder))
        switch.run(*"ip address del 10.10.0.100/24 dev br0".split(), check=True)
        switch.run(*"ip address add 10.10.1.2/24 dev br1".split(), check=True)
        switch.run(*"arping -U -c 2 -I br1 10.10.1.2".split())
        expect(one, ("CLU026", "n2"))


@pytest.mark.exhaustive
def test_two_faults_on_two_nodes(cluster):
    one, two, three = cluster.nodes
    with ExitStack() as undo:
        undo.callback(two.sh, "iptables -F")
        undo.callback(three.start, "corosync")
        two.sh("iptables -I INPUT -s 10.10.0.1 -p udp --dport 5405 -j DROP", check=True)
        three.stop("corosync")
        # A defect comes before an orderly stop.
        expect(one, ("FW001", "n2"), ("RUN001", "n3"))


@pytest.mark.exhaustive
@pytest.mark.parametrize("seen", ["n1", "n3"])
def test_a_node_is_cut_off_from_ssh_too(cluster, seen):
    cluster.switch.cut("n3", 0)
    cluster.switch.cut("n3", 1)
    expect(cluster[seen], ("RUN004", "n3"))


@pytest.mark.exhaustive
def test_multicast_is_filtered(lab):
    with lab.cluster(transport="udp", ssh=True) as cluster:
        cluster.switch.no_multicast()
        cluster["n2"].kill("corosync")
        cluster["n2"].start("corosync")
        expect(cluster["n1"], ("CLU024", "n1 n2"))


@pytest.mark.exhaustive
@pytest.mark.parametrize("replaced", [False, True], ids=["on-disk", "only-running"])
def test_an_old_key_is_no_broken_path(cluster, replaced):
    three, restore = cluster["n3"], f"cp -a /tmp/key {KEY}"
    three.stop("corosync")
    three.sh(f"cp -a {KEY} /tmp/key; head -c 256 /dev/urandom > {KEY}", check=True)
    try:
        three.start("corosync")
        if replaced:
            three.sh(f"sleep 3; cat /tmp/key > {KEY}", check=True)
        expect(cluster["n1"], ("CLU029" if replaced else "CLU002", "n3"))
    finally:
        three.stop("corosync")
        three.sh(restore)
        three.start("corosync")


PACEMAKER = {"links": 2, "pacemaker": True}
SYSTEMD = {"full": True, "chrony": True}
TABLES = {
    "faults": (PACEMAKER, FILES + HOSTS + CLUSTER + DAEMONS + NETWORK),
    "files": (PACEMAKER, repairs.FILES + repairs.CONFIGURATION),
    "leftovers": (PACEMAKER, LEFTOVERS),
    "host": (
        {**SYSTEMD, "pacemaker": True},
        (*repairs.FULL, *repairs.HOST, repairs.POWER_KEY, repairs.SBD_DELAY),
    ),
    # Without Pacemaker, which would fence a disconnected node.
    "network": ({"links": 2}, repairs_network.FIREWALL + repairs_network.HOSTS),
    "udpu": ({"nodes": 3, "transport": "udpu"}, repairs_network.TRANSPORTS),
    "managers": (SYSTEMD, repairs_network.FULL_FIREWALL),
}
"""Mostly on two nodes, so that no majority helps."""
BLAMED = {
    "standby": "n2",
    "standby-until-the-next-start": "n2",
    "node-maintenance": "n2",
    "maintenance-until-the-next-start": "n1",
    "could-not-start": "n1",
    "standby-after-a-failure": "n1",
    "device-has-failed": "n2",
    "fencing-has-failed": "n2",
    "address-holds-another": "n1",
    "agent-not-executable": "n1",
    # The device is in the CIB, and sbd is enabled on neither node.
    "sbd-not-at-boot": "n1 n2",
}
"""Other faults belong to n1, or to all nodes if they are in the CIB."""
SHUT_OUT_SSH = (
    "nft-policy",
    "nft-set-and-chain",
    "firewalld-policies-and-priorities",
    "nftables-by-its-service",
)
"""Only n1 itself can see these firewalls."""


def blames_first(cluster, fault):
    one = cluster["n1"]
    asking = one if fault.name in SHUT_OUT_SSH else cluster["n2"]
    blamed = BLAMED.get(fault.name, "n1 n2" if fault in CLUSTER + LEFTOVERS else "n1")
    if fault.name in ("closed-to-a-node", "has-failed"):
        blamed = one.sh(f"{repairs.WAIT}; crm_resource -W -r app", timeout=60).out.split()[-1]
    code = group(fault.code)
    hint = code if getattr(fault, "hidden", False) else None

    def right(said):
        causes = said[0]
        return (code, blamed) in causes and causes[0][1] == blamed

    if getattr(fault, "persistent", False):
        persistent.unpack(one)
    forget_outages(cluster)
    try:
        one.sh(fault.inject, timeout=60)
        said = until(lambda: diagnosis(asking, hint), right)
    finally:
        one.sh(fault.clear, timeout=60)
    assert right(said), said[1]


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("plan", "fault"),
    [
        pytest.param(plan, fault, id=f"{table}-{fault.name}")
        for table, (plan, faults) in TABLES.items()
        for fault in faults
    ],
)
def test_faults_of_the_tables(lab, plan, fault):
    blames_first(lab.shared(ssh=True, **plan), fault)


@pytest.mark.exhaustive
def test_sbd_is_not_started_at_boot(lab):
    with disks(1) as (disk,), lab.cluster(ssh=True, pacemaker=True, **SYSTEMD) as cluster:
        sbd(disk, "-20", "create")
        for node in cluster.nodes:
            show((node.pid,), disk, repairs.SBD_DISK)
        blames_first(cluster, repairs.SBD)
