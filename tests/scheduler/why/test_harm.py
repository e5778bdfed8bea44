"""A remedy names what must be true if it is to lose no writes and to start no second instance."""

from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.replication import Replications
from hadoctor.repair.observe.health import resource_health
from hadoctor.scheduler.outcome import TransitionOutcome
from hadoctor.scheduler.why.answer import Aim, Goal
from hadoctor.scheduler.why.harm import check_before_move, conditions_against_harm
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


ON_N1, ON_N2, PLAN = {"app": {"n1": False}}, {"app": {"n2": False}}, "hadoctor plan --stop n1 --all"
TO_N2 = Goal(Aim.RUNS, "app", "n2")


@table("goal, now, after, count, command", {
    "a move in a pair": (TO_N2, ON_N1, ON_N2, 2, PLAN),
    "the scheduler may prefer a third node": (TO_N2, ON_N1, ON_N2, 3, "hadoctor diagnose --all"),
    "a switchover": (
        Goal(Aim.PROMOTED, "db", "n2"),
        {"db": {"n1": True, "n2": False}}, {"db": {"n1": False, "n2": True}}, 2, PLAN,
    ),
    "the service is down": (TO_N2, {}, ON_N2, 2, None),
    "a further replica": (
        Goal(Aim.RUNS, "db", "n2"), {"db": {"n1": True}}, {"db": {"n1": True, "n2": False}}, 2, None,
    ),
})  # fmt: skip
def test_a_move_begins_with_a_check(goal, now, after, count, command):
    cluster = Cluster("12").running(Resource("db", "", promoted=""), Resource("app", ""))
    pacemaker = resource_health(cluster.access, cluster.status).pacemaker
    nodes = tuple(NodeState(f"n{number + 1}", True) for number in range(count))
    outcome = TransitionOutcome(
        ClusterState("")._replace(nodes=nodes), now, after, frozenset(), frozenset(), (), 1
    )
    check = check_before_move(goal, pacemaker, now, outcome)
    assert (check and check.commands) == (command and (command,))
