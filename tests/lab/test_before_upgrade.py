"""`diagnose --fix-cluster --target` makes the changes that can come before an upgrade."""

from __future__ import annotations

import pytest

from .fixtures import lab
from .from_outside import EVERYTHING_ALLOWED, PLAN, harmless, repair
from .lab import Lab

__all__ = ["lab"]
pytestmark = pytest.mark.lab
OLD = '<primitive id="vip" type="IPaddr"/>'
FOR_SLES_16 = ("--target", "sles16", "--select", "RES018", "--yes", "--allow")


@pytest.mark.exhaustive
def test_a_dropped_agent_is_replaced_only_if_it_may_restart(lab: Lab) -> None:
    with lab.cluster(pacemaker=True, desk=True) as cluster:
        n1 = cluster["n1"]
        n1.sh(f"cibadmin --modify --xml-text '{OLD}' && crm_resource --wait", timeout=90)

        refused = repair(cluster, *FOR_SLES_16, "restart")
        (step,) = refused.report["cluster_repair"]["steps"]
        assert (step["disruption"], "vip" in str(step["preview"])) == ("failover", True)
        assert refused.report["cluster_repair"]["results"] == []
        assert refused.report["upgrade"]["ready"] is False

        done = repair(cluster, *FOR_SLES_16, "failover")
        harmless(done)
        assert (done.states, done.report["upgrade"]["changes"]) == (["kept"], []), done.ran.err
        assert 'type="IPaddr2"' in n1.run("crm_resource", "-r", "vip", "--query-xml").out
        cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_the_transport_is_changed_on_all_nodes(lab: Lab) -> None:
    with lab.cluster(**{**PLAN, "transport": "udpu", "links": 1}) as cluster:
        done = repair(cluster, "--target", "debian13", *EVERYTHING_ALLOWED)
        harmless(done)
        assert (done.states[:1], done.report["upgrade"]["changes"]) == (["done"], [])
        cluster.wait_sound(60)
        for node in cluster.nodes:
            assert "transport knet" in node.run("corosync-cfgtool", "-s").out
