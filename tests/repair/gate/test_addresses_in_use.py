"""Without SSH, ARP probes show whether a node that stays out has a virtual IP."""

import pytest

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.world import PacketReplies
from hadoctor.facts.node.pings import ArpAnswer
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.repair.work.step import ClusterEvent, Harm, Repair, Run
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.changes import start
from tests.repair.fake_cluster import QDEVICE, TWO_NODE, Cluster, Node, Resource
from tests.repair.tables import table

VIRTUAL_IP, OWN_IP = "10.0.0.100", "10.0.0.1"
ADDRESS = Resource("ip", "", "ocf:heartbeat:IPaddr2", parameters={"ip": VIRTUAL_IP})
MAC = "02:00:00:00:00:02"


@pytest.fixture
def answering(monkeypatch):
    """Returns the set of addresses for which another host answers. A test fills it."""
    addresses = set()

    def send(node, paths, probes):
        answers = [ArpAnswer(ip, interface, MAC) for interface, ip in probes if ip in addresses]
        return PacketReplies((), tuple(answers), ("eth0",))

    monkeypatch.setattr(Node, "send", send)
    return addresses


def gate_of_n1(cluster):
    access = NodeAccess(cluster.nodes.__getitem__, {"n1": None}, {"n1": DEFAULT_TARGETS})
    return Gate(access, ["n1"])


def first_start_on_n1(resource=ADDRESS, groups="", **properties):
    cluster = Cluster("12", quorum=TWO_NODE).running(resource).having(properties=properties)
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out.partition("<status>")[0]
    cluster.on(
        "12",
        daemons="corosync",
        files={CIB_PATH: f"{cib}<status/></cib>".encode()},
        answers={"corosync-cpgtool -n": groups},
    )
    return gate_of_n1(cluster).preconditions(start("1", (PACEMAKER,)))


@table("in_use, options, is_refused", {
    "another host has the address": ({VIRTUAL_IP}, {}, True),
    "nobody answers": (set(), {}, False),
    "a router answers for every address": ({VIRTUAL_IP, OWN_IP}, {}, False),
    "the other node's Pacemaker runs it": ({VIRTUAL_IP}, {"groups": "crmd\n"}, False),
    "it is cloned": ({VIRTUAL_IP}, {"resource": ADDRESS._replace(clone=True)}, False),
    "nothing starts in maintenance mode": ({VIRTUAL_IP}, {"maintenance-mode": "true"}, False),
})  # fmt: skip
def test_the_first_start(answering, in_use, options, is_refused):
    answering.update(in_use)
    prediction = first_start_on_n1(**options)
    assert bool(prediction.objections) is is_refused
    assert any(MAC in objection for objection in prediction.objections) is is_refused


@table("in_use, is_refused", {"it answers": ({VIRTUAL_IP}, True), "it does not": (set(), False)})
def test_the_vote_of_a_quorum_device_starts_the_address(answering, in_use, is_refused):
    answering.update(in_use)
    cluster = Cluster("1|2", quorum=QDEVICE).running(ADDRESS).on("12", device="A,NV,NMW")
    opening = Run(("ufw", "allow", "out", "5403"), (ClusterEvent.QUORUM_GAIN,))
    prediction = gate_of_n1(cluster).repair("n1", Repair("open the port", (), (opening,)))
    assert bool(prediction.objections) is is_refused
    assert Harm.SECOND_INSTANCE in prediction.harms
    assert not any("remove" in line for line in prediction.way_forward)
