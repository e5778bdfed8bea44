"""A floating address loses its `nic` only if no node has that interface, and each has its network."""

from __future__ import annotations

import json

from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.routing import NetworkRoutes
from hadoctor.repair.plan.cib_prediction import CibPrediction
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.planners import cib, floating_addresses
from hadoctor.repair.work.step import Disruption
from hadoctor.source import Source
from tests.collect.probe.worlds import ADDRESSES, CONF, world

from .planned import planned
from .tables import table
from .test_healthy_peers import peer

CIB = b"""<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes/><resources>
<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="p">
<nvpair id="p-ip" name="ip" value="10.0.0.100"/><nvpair id="p-nic" name="nic" value="eth7"/>
</instance_attributes></primitive></resources><constraints/></configuration></cib>"""


def other_node(addresses):
    shown = [
        {"ifname": name, "addr_info": [{"family": "inet", "local": address, "prefixlen": 24}]}
        for name, address in addresses.items()
    ]
    return peer(read_interfaces(Source("ip", json.dumps(shown).encode())))


@table("addresses, disruption, is_repaired", {
    "both have the network": ({"ens3": "10.0.0.2"}, Disruption.RESTART, True),
    "the other node has the interface": ({"eth7": "10.0.0.2"}, Disruption.RESTART, False),
    "it lacks the network": ({"ens3": "10.0.1.2"}, Disruption.RESTART, False),
    "it has the network twice": ({"a": "10.0.0.2", "b": "10.0.0.3"}, Disruption.RESTART, False),
    "it was not examined": (None, Disruption.RESTART, False),
    "a node would be fenced": ({"ens3": "10.0.0.2"}, Disruption.FENCE_RISK, False),
})  # fmt: skip
def test_the_interface_is_removed(monkeypatch, addresses, disruption, is_repaired):
    prediction = CibPrediction(("start vip on alpha",), disruption)
    for planner in (cib, floating_addresses):
        monkeypatch.setattr(planner, "predict_cib", lambda *_: prediction)
        monkeypatch.setattr(planner, "why_busy", lambda *_: "")
    peers = HealthyPeers((other_node(addresses),) if addresses else ())
    facts = ClusterState("alpha"), Identity("alpha"), NetworkRoutes(())
    plan = planned(world(), *facts, conf=CONF, cib=CIB, addresses=ADDRESSES, peers=peers)
    offered = [repair for repair in plan.repairs if repair.cures[0].code == "RES014"]
    assert len(offered) == is_repaired
    for repair in offered:
        assert repair.is_proposed
        assert "nvpair[@id='p-nic']" in repair.steps[0].do[-1]
