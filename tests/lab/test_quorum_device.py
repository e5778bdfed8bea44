"""A cluster with a quorum device, made from a description alone, with the server on a separate
host: it has the planned votes, diagnose finds nothing, and faults of the device are found and
repaired."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.required import require

from . import qnetd
from .by_hand import follow
from .cluster import Cluster
from .faults import CONF
from .fixtures import lab
from .inside import OF_THE_LAB
from .lab import Lab
from .mending import Fixed, left_alone, mended
from .node import Node
from .polling import until
from .procedures import devices
from .procedures.case import Case, followed
from .repairs import Mend
from .test_generate import described, files, installed, nothing_found, put

__all__ = ["lab"]
pytestmark = pytest.mark.lab
MENDS = (
    Mend(
        "device-is-down",
        "systemctl stop corosync-qdevice",
        "systemctl start corosync-qdevice",
        "RUN001",
        "restart",
        ("processes", "list-units"),
    ),
    Mend(
        "server-shut-out",
        "nft 'table inet lab { chain o { type filter hook output priority 0; tcp dport 5403 drop; }; }'",
        "nft delete table inet lab",
        "FW007",
    ),
)


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Iterator[Cluster]:
    """The two nodes of the cluster; n3 is the server."""
    require(qnetd.why_not())
    plan = {"nodes": 3, "blank": True, "pacemaker": True, "full": True, "chrony": True}
    with lab.cluster(wait=False, ssh=True, **plan) as every:
        server = every["n3"]
        qnetd.serve(server)
        made = Cluster(every.plan._replace(nodes=2), every.name)
        data = described(made, "knet", "nftables")
        data["quorum"] = {"device": every.plan.ring("n3", 0)}
        texts = files(data)
        for node in made.nodes:
            put(node, texts)
        qnetd.certify(server, data["cluster"]["name"], made.nodes)
        installed(made, texts)
        yield made


def with_all_votes(cluster: Cluster) -> None:
    for node in cluster.nodes:
        quorum = until(
            lambda node=node: node.run("corosync-quorumtool", "-s").out,
            lambda said: "Total votes:      3" in said,
        )
        assert "Expected votes:   3" in quorum
        assert "Total votes:      3" in quorum
        assert "Quorate Qdevice" in quorum


def test_votes_as_planned(cluster: Cluster) -> None:
    with_all_votes(cluster)
    nothing_found(cluster)


def test_fix_changes_nothing(cluster: Cluster) -> None:
    left_alone(cluster)


def test_without_the_other_node_it_goes_on(cluster: Cluster) -> None:
    one, two = cluster.nodes
    two.stop("pacemaker")
    two.stop("corosync")
    said = until(
        lambda: one.run("corosync-quorumtool", "-s").out,
        lambda said: "Total votes:      2" in said,
    )
    assert "Total votes:      2" in said
    assert "Quorate:          Yes" in said
    for name in ("corosync", "corosync-qdevice", "pacemaker"):
        two.start(name)
    cluster.wait_sound(60)


@pytest.mark.exhaustive
@pytest.mark.parametrize("mend", MENDS, ids=lambda m: m.name)
def test_mended(cluster: Cluster, mend: Mend) -> None:
    mended(cluster, mend)
    nothing_found(cluster)


def _by_hand(node: Node) -> str:
    """The manual steps; nothing else is planned or done."""
    said = Fixed(node, "--yes", "--allow", "failover")
    assert (said.states, said.planned) == ([], set())
    return str(said.report["plan"]["protocols"])


@pytest.mark.exhaustive
def test_without_certificates_it_is_for_a_human(cluster: Cluster) -> None:
    one = cluster.nodes[0]
    base = f"{qnetd.NET}/nssdb"
    one.sh(f"mv {base} /root/nssdb; systemctl restart corosync-qdevice", timeout=30)
    try:
        # systemd tries it five times; in the meantime, the daemon may seem to run.
        wanted = "certutil -Q -n made 10.10.0.3 n1 n2"
        assert wanted in until(lambda: _by_hand(one), lambda said: wanted in said)
    finally:
        one.sh(f"mv /root/nssdb {base}; systemctl reset-failed corosync-qdevice")
        one.sh("systemctl start corosync-qdevice", check=True)


@pytest.mark.exhaustive
@pytest.mark.parametrize("case", devices.QUORUM, ids=lambda case: case.source)
def test_followed(cluster: Cluster, case: Case) -> None:
    followed(cluster, case)
    with_all_votes(cluster)


@pytest.mark.exhaustive
def test_encryption_to_the_server_keeps_the_vote(cluster: Cluster) -> None:
    """Its procedure, run as printed: first the certificates, which no node has yet."""
    for node in cluster.nodes:
        node.sh(f"cp -a {CONF} /root/conf; rm -rf {qnetd.NET}/nssdb", check=True)
        node.sh(f"sed -i '/ net /a tls: off' {CONF}; systemctl stop pacemaker corosync", timeout=60)
    for node in cluster.nodes:
        node.sh("systemctl start corosync corosync-qdevice pacemaker", check=True, timeout=60)
    cluster.wait_sound(60)
    with_all_votes(cluster)
    assert follow(cluster, cluster.nodes[0], "--select", "SEC019")
    cluster.wait_sound(60)
    with_all_votes(cluster)
    for node in cluster.nodes:
        assert "tls: required" in node.read(CONF)


@pytest.mark.exhaustive
def test_another_transport_keeps_the_vote(cluster: Cluster) -> None:
    """Corosync stops on all nodes for it, and the quorum device with it."""
    for node in cluster.nodes:
        node.sh(f"sed -i 's/transport: knet/transport: udpu/; /crypto/d' {CONF}", check=True)
        node.sh("systemctl stop pacemaker corosync", timeout=60)
    for node in cluster.nodes:
        node.sh("systemctl start corosync corosync-qdevice pacemaker", check=True, timeout=60)
    cluster.wait_sound(60)
    with_all_votes(cluster)
    # An improvement is only offered while nothing else is found.
    nothing_found(cluster, frozenset(("TOT001", "SEC001", "SEC002")))
    assert follow(cluster, cluster.nodes[0], "--select", "TOT001", "--ignore", ",".join(OF_THE_LAB))
    cluster.wait_sound(90)
    with_all_votes(cluster)
    for node in cluster.nodes:
        assert "transport: knet" in node.read(CONF)
