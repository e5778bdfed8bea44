"""The interface of a floating IP is only corrected if all nodes show the same one."""

from __future__ import annotations

import json

import pytest

from hadoctor.facts import Facts
from hadoctor.facts.interfaces import Interfaces, read_interfaces
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.routing import NetworkRoutes
from hadoctor.repair.cib_patch import patch_diff
from hadoctor.repair.cib_prediction import CibPrediction
from hadoctor.repair.planners import cib
from hadoctor.repair.planners.sound_peers import Peer, SoundPeers
from hadoctor.repair.step import Disruption
from hadoctor.source import Source
from tests.collect.probe.worlds import world

from .fake_cluster import TWO_NODE, conf
from .planned import planned
from .tables import table

CIB = (
    b'<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">'
    b"<configuration><crm_config/><nodes/><resources>"
    b'<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">'
    b'<instance_attributes id="p"><nvpair id="p-ip" name="ip" value="10.0.0.100"/>'
    b'<nvpair id="p-nic" name="nic" value="eth7"/></instance_attributes></primitive>'
    b"</resources><constraints/></configuration><status/></cib>"
)


@pytest.fixture(autouse=True)
def idle_cluster(monkeypatch):
    monkeypatch.setattr(cib, "why_busy", lambda *_: "")
    monkeypatch.setattr(cib, "predict_cib", lambda *_: CibPrediction((), Disruption.NONE))


def addresses(**by_interface):
    return json.dumps(
        [
            {"ifname": name, "addr_info": [{"family": "inet", "local": address, "prefixlen": 24}]}
            for name, address in by_interface.items()
        ]
    )


def n2_with(**by_interface):
    interfaces = read_interfaces(Source("ip -j addr", addresses(**by_interface).encode()))
    return SoundPeers((Peer("n2", Facts({Interfaces: interfaces}), world),))


@table("peers, runs_on, is_corrected", {
    "both nodes have the network on eth0": (n2_with(eth0="10.0.0.2"), (), True),
    "the other node has eth7": (n2_with(eth0="10.0.0.2", eth7="10.9.0.2"), (), False),
    "it has the network on another interface": (n2_with(eth1="10.0.0.2"), (), False),
    "it has it on two": (n2_with(eth0="10.0.0.2", eth1="10.0.0.3"), (), False),
    "it was not examined": (SoundPeers(), (), False),
    "the address runs on a remote node": (n2_with(eth0="10.0.0.2"), ("remote",), False),
})  # fmt: skip
def test_an_interface_that_no_node_has(peers, runs_on, is_corrected):
    vip = ResourceState("vip", "ocf:heartbeat:IPaddr2", "Stopped")._replace(nodes=runs_on)
    state = ClusterState(
        "n1", quorate=True, nodes=(NodeState("n1", online=True),), resources=(vip,)
    )
    plan = planned(
        world(),
        state,
        Identity("n1"),
        NetworkRoutes(()),
        conf=conf(2, TWO_NODE).decode(),
        cib=CIB,
        addresses=addresses(eth0="10.0.0.1"),
        peers=peers,
    )
    repairs = [repair for repair in plan.repairs if repair.cures[0].code == "RES014"]
    assert len(repairs) == is_corrected
    for repair in repairs:
        assert repair.needs_terminal
        assert patch_diff(repair.steps[0])[-1] == '+<nvpair id="p-nic" name="nic" value="eth0" />'
