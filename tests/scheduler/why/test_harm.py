"""A remedy names what must be true if it is to lose no writes and to start no second instance."""

from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.replication import Replications
from hadoctor.repair.observe.health import resource_health
from hadoctor.scheduler.outcome import TransitionOutcome
from hadoctor.scheduler.why.harm import conditions_against_harm
from tests.repair.fake_cluster import Cluster, Resource
from tests.repair.tables import table

WRITES, SECOND = "on n1 has the newest data", "no instance of 'app' is running on n2"


@table("now, after, is_n2_online, expected", {
    "one replica starts alone": ({}, {"db": {"n1": False}}, True, [WRITES]),
    "a running replica is promoted alone": ({"db": {"n1": False}}, {"db": {"n1": True}}, False, [WRITES]),
    "all replicas start": ({}, {"db": {"n1": True, "n2": False}}, True, []),
    "a replica joins its primary": ({"db": {"n2": True}}, {"db": {"n1": False, "n2": True}}, True, []),
    "a replica stays as it is": ({"db": {"n1": False}}, {"db": {"n1": False}}, True, []),
    "a service starts while a node is offline": ({}, {"app": {"n1": False}}, False, [SECOND]),
    "all nodes are online": ({}, {"app": {"n1": False}}, True, []),
    "it is already running": ({"app": {"n1": False}}, {"app": {"n1": False}}, False, []),
})  # fmt: skip
def test_the_conditions_of_a_remedy(now, after, is_n2_online, expected):
    cluster = Cluster("12").running(Resource("db", "", promoted=""), Resource("app", ""))
    pacemaker = resource_health(cluster.access, cluster.status).pacemaker
    state = ClusterState("")._replace(nodes=(NodeState("n1", True), NodeState("n2", is_n2_online)))
    outcome = TransitionOutcome(state, now, after, frozenset(), frozenset(), (), 1)
    conditions = list(conditions_against_harm(pacemaker, Replications({}), now, outcome))
    assert len(conditions) == len(expected)
    assert all(part in text for part, text in zip(expected, conditions, strict=True))
