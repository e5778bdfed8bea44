"""No advice says to stop an instance that may be a primary with the only copy of recent writes."""

from hadoctor.command import commands_in
from hadoctor.repair.gate.second_copies import Copy, objections_to
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.observe.strays import examine
from hadoctor.repair.work.step import Harm
from tests.repair.fake_cluster import Cluster, Resource
from tests.repair.tables import table

from .test_actions import OPEN_FIREWALL, new_node
from .test_end_of_maintenance import UNMANAGED, commands, judge

__all__ = ["judge"]
WARNING = "the only copy of recent writes"
SINGLE = Resource("db", "1", "ocf:heartbeat:redis")
REPLICATED = SINGLE._replace(on="12", promoted="1")
for_both = table(
    "resource, is_replicated", {"one instance": (SINGLE, False), "replicas": (REPLICATED, True)}
)


@table("cluster, is_replicated", {
    "one instance": (new_node(SINGLE).on("3", also="redis-server"), False),
    "replicas": (Cluster("12|3").running(REPLICATED._replace(on="123")), True),
})  # fmt: skip
def test_before_a_join(cluster, is_replicated):
    prediction = cluster.gate.repair("n2", OPEN_FIREWALL)
    assert (Harm.WRITES in prediction.harms) is is_replicated
    lines = " ".join(prediction.lines)
    assert ("stop it there" in lines, WARNING in lines) == (not is_replicated, is_replicated)


@table("program, is_replicated", {"nginx": ("nginx", False), "Redis": ("redis-server", True)})
def test_before_the_join_of_a_node_without_a_cib(program, is_replicated):
    cluster = Cluster("1", down="23").on("1", also=program)
    prediction = cluster.gate.repair("n1", OPEN_FIREWALL)
    assert (Harm.WRITES in prediction.harms) is is_replicated
    lines = " ".join(prediction.lines)
    assert ("stop it there" in lines, WARNING in lines) == (not is_replicated, is_replicated)


@for_both
@table("daemons", {"Pacemaker runs there": "corosync pacemaker", "it does not": ""})
def test_an_instance_outside_the_cluster(resource, is_replicated, daemons):
    cluster = Cluster("123").running(resource).on("3", daemons=daemons, also="redis-server")
    pacemaker = resource_health(cluster.access, cluster.status).pacemaker
    copies = [Copy(sighting, True) for sighting in examine(cluster.nodes["n3"], pacemaker)]
    (unmet,) = objections_to("n3", copies, cluster.status)
    has_command = any(map(commands_in, unmet.way_forward))
    assert (has_command, WARNING in unmet.way_forward[0]) == (not is_replicated, is_replicated)


@for_both
def test_a_second_instance_at_the_end_of_maintenance(resource, is_replicated, judge):
    cluster = Cluster("12").running(resource._replace(on="1", flags=UNMANAGED))
    prediction = judge(cluster.on("12", also="redis-server"))
    assert ("kill 1    # on n2" in commands(prediction)) is not is_replicated
    assert (WARNING in prediction.unmet[0].way_forward[0]) is is_replicated
