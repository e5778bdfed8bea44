"""Nodes that run nothing."""

from __future__ import annotations

from hadoctor.facts.node.cluster import ClusterState, NodeState
from tests.collect.probe.worlds import world

from .planned import planned

CIB = b"""<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1"><configuration><crm_config>
<cluster_property_set id="p"><nvpair id="h" name="node-health-strategy" value="only-green"/>
</cluster_property_set></crm_config><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
<resources/><constraints/></configuration><status/></cib>"""


def test_whether_a_node_is_well_again_is_for_an_administrator_to_say() -> None:
    nodes = (NodeState("a", True, health="green"), NodeState("b", True, health="yellow"))
    made = planned(world(), ClusterState("a", nodes=nodes), cib=CIB)
    assert made.repairs == ()
    # The finding's own fix names the attribute, so no general steps may replace it.
    assert "RUN065" not in {cure.code for procedure in made.procedures for cure in procedure.cures}
