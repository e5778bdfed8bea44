"""The first Pacemaker takes over what runs on its own node, and does not see a node that stays out."""

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.command import plain_lines
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.repair.work.step import ClusterEvent, Harm, Repair, Run
from tests.repair.changes import start
from tests.repair.fake_cluster import TWO_NODE, Cluster, Resource
from tests.repair.tables import table

ADDRESS = Resource("ip", "", "ocf:heartbeat:IPaddr2", parameters={"ip": "10.0.0.2"})
"""n2 has this address."""
WEB, REPLICAS = Resource("web", "", "ocf:heartbeat:nginx"), Resource("db", "", promoted="")
DISABLED = (
    '<meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes>'
)


def judged(resource, nodes, *, nginx_on="", meta="", units=(PACEMAKER,), **properties):
    cluster = Cluster("12", quorum=TWO_NODE).running(resource).having(properties=properties)
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out
    # A stored CIB has no status.
    cib = (
        cib.replace("</primitive>", f"{meta}</primitive>").partition("<status>")[0]
        + "<status/></cib>"
    )
    cluster.on("12", daemons="corosync", files={CIB_PATH: cib.encode()}).on(nginx_on, also="nginx")
    return cluster.gate.preconditions(start(nodes, units))


@table("nodes, options, is_refused", {
    "the node with the copy stays out": ("1", {}, True),
    "it starts alone": ("2", {}, False),
    "both start": ("12", {}, False),
    "the resource is disabled": ("1", {"meta": DISABLED}, False),
    "the cluster is in maintenance mode": ("1", {"maintenance-mode": "true"}, False),
    "only corosync starts": ("1", {"units": ("corosync",)}, False),
})  # fmt: skip
def test_an_address_that_was_added_by_hand(nodes, options, is_refused):
    prediction = judged(ADDRESS, nodes, **options)
    assert bool(prediction.objections) is is_refused
    assert (
        "  ip address del 10.0.0.2/24 dev eth0" in plain_lines(prediction.way_forward)
    ) is is_refused


@table("resource, nodes, options, harms", {
    "a process on the other node may be a copy": (WEB, "1", {"nginx_on": "2"}, {Harm.SECOND_INSTANCE}),
    "this node has one too, so none starts": (WEB, "1", {"nginx_on": "12"}, set()),
    "one replica starts without the other": (REPLICAS, "1", {}, {Harm.WRITES}),
    "both start": (REPLICAS, "12", {}, set()),
    "they are disabled": (REPLICAS, "1", {"meta": DISABLED}, set()),
})  # fmt: skip
def test_what_is_at_stake(resource, nodes, options, harms):
    prediction = judged(resource, nodes, **options)
    assert (prediction.objections, prediction.harms) == ((), harms)
    assert not prediction.needs_person


@table("nodes, timeout, fencing, is_fenced", {
    "one node stays pending": ("1", "5min", "true", True),
    "both start": ("12", "5min", "true", False),
    "the timeout is disabled": ("1", "0", "true", False),
    "fencing is disabled": ("1", "5min", "false", False),
})  # fmt: skip
def test_a_node_that_stays_pending(nodes, timeout, fencing, is_fenced):
    prediction = judged(WEB, nodes, **{"node-pending-timeout": timeout, "stonith-enabled": fencing})
    assert (Harm.FENCING in prediction.harms) is is_fenced


@table("daemons, is_fenced", {
    "Pacemaker is stopped there": ("corosync", True),
    "it is running": ("corosync pacemaker", False),
})  # fmt: skip
def test_a_node_that_joins_a_running_cluster_and_stays_pending(daemons, is_fenced):
    properties = {"node-pending-timeout": "5min", "stonith-enabled": "true"}
    cluster = Cluster("12|3").running(WEB._replace(on="1")).having(properties=properties)
    opening = Run(("ufw", "allow", "5405"), (ClusterEvent.JOIN,))
    gate = cluster.on("3", daemons=daemons).gate
    prediction = gate.repair("n3", Repair("open the port", (), (opening,)))
    assert any("node-pending-timeout" in risk.text for risk in prediction.all_risks) is is_fenced
