"""Without SSH, ARP probes show whether a node that stays out has a virtual IP."""

import pytest

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.world import PacketReplies
from hadoctor.facts.node.pings import ArpAnswer
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.changes import start
from tests.repair.fake_cluster import TWO_NODE, Cluster, Node, Resource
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


def first_start_on_n1(resource=ADDRESS, groups="", **properties):
    cluster = Cluster("12", quorum=TWO_NODE).running(resource).having(properties=properties)
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out.partition("<status>")[0]
    cluster.on(
        "12",
        daemons="corosync",
        files={CIB_PATH: f"{cib}<status/></cib>".encode()},
        answers={"corosync-cpgtool -n": groups},
    )
    access = NodeAccess(cluster.nodes.__getitem__, {"n1": None}, {"n1": DEFAULT_TARGETS})
    return Gate(access, ["n1"]).preconditions(start("1", (PACEMAKER,)))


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
