"""What would keep a node from taking a service over is also reported on the node that has the service."""

from hadoctor.engine.registry import rule_of
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure, NodeState, ResourceState
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.instances import INFINITY
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness
from hadoctor.facts.node.replication import (
    DataCopy,
    ReplicaReport,
    ReplicaReports,
    Replication,
    Replications,
    RequiredReplicas,
)
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.start_obstacles import present_obstacles
from hadoctor.facts.reasons import Reasons
from tests.repair.tables import table

from .test_runtime import codes, found

CERTIFICATE = Need(NeedKind.CERTIFICATE, "/etc/app/site.pem")
OTHER_CERTIFICATE = Need(NeedKind.CERTIFICATE, "/etc/app/ca.pem")
SERVER, SOCKET = Need(NeedKind.SERVER, "10.0.0.7:5432"), Need(NeedKind.SERVER, "/run/php.sock")
HOST, FILE = Need(NeedKind.HOST, "db"), Need(NeedKind.FILE, "/etc/app/unused")


def unmet(need):
    return need._replace(problem="is broken")


@table("own, other, expected", {
    "all is met": ([CERTIFICATE, SERVER, HOST], None, []),
    "its only certificate has expired": ([unmet(CERTIFICATE)], None, [CERTIFICATE]),
    "on both nodes": ([unmet(CERTIFICATE)], [unmet(CERTIFICATE)], [CERTIFICATE]),
    "it has a valid one too": ([unmet(CERTIFICATE), OTHER_CERTIFICATE], None, []),
    "but the other node has renewed both": (
        [unmet(CERTIFICATE), OTHER_CERTIFICATE], [CERTIFICATE, OTHER_CERTIFICATE], [CERTIFICATE]),
    "no node reaches its server": ([unmet(SERVER)], [unmet(SERVER)], [SERVER]),
    "only this node does not": ([unmet(SERVER)], [SERVER], [SERVER]),
    "a name does not resolve": ([unmet(HOST)], None, [HOST]),
    "a socket is unused on both nodes": ([unmet(SOCKET)], [unmet(SOCKET)], []),
    "the other node has its server": ([unmet(SOCKET)], [SOCKET], [SOCKET]),
    "a file only matters at the start": ([unmet(FILE)], [FILE], []),
})  # fmt: skip
def test_which_needs_keep_a_running_service_from_serving(own, other, expected):
    others = [Readiness("n2", {"app": tuple(other)})] if other else []
    obstacles = present_obstacles("app", Readiness("n1", {"app": tuple(own)}), others)
    assert [obstacle.need for obstacle in obstacles] == [*map(unmet, expected)]


ONE = RequiredReplicas("db", 1, "synchronous_standby_names", ("n2",), connected=())


def promoted_on(node):
    return Replication(
        "db", "pgsqlms", (DataCopy(node, True, True, 1001, ReplicaReport("db", node)),)
    )


PRIMARY = promoted_on("n1")


@table("required, replication, is_reported", {
    "the replica is missing": (ONE, PRIMARY, True),
    "another one does not count": (ONE._replace(connected=("n3",)), PRIMARY, True),
    "it is connected": (ONE._replace(connected=("n2",)), PRIMARY, False),
    "none is required": (ONE._replace(number=0), PRIMARY, False),
    "the connections are not known": (ONE._replace(connected=None), PRIMARY, False),
    "this node has the replica": (ONE, promoted_on("n2"), False),
    "it has just been promoted": (ONE, PRIMARY._replace(roles_just_changed=True), False),
})  # fmt: skip
def test_a_primary_with_too_few_replicas_refuses_writes(required, replication, is_reported):
    reports = ReplicaReports(node="n1", required=(required,))
    reported = codes(
        ClusterState("n1"), RunningServices(), reports, Replications({"db": replication})
    )
    assert ("RUN434" in reported) is is_reported


@table(
    "count, has_limit",
    {"the threshold is reached": (2, True), "a start has failed": (INFINITY, False)},
)
def test_a_failure_is_reported_with_the_limit_that_keeps_it_down(count, has_limit):
    cluster = ClusterState(
        "n1",
        nodes=(NodeState("n1", True),),
        resources=(ResourceState("web", "ocf:heartbeat:nginx", "Stopped"),),
        failures=(Failure("web", "monitor", "n1", 7, interval=10_000),),
        fail_counts=(FailCount("web", "n1", count, 2),),
    )
    (reported,) = (item for item in found(cluster, Reasons()) if item.code == "RUN044")
    assert ("migration-threshold of 2" in reported.finding.why) is has_limit


PRIVATE = Need(NeedKind.FILE, "/srv/www", problem="cannot be read by www-data", lines=("mode 700",))


@table("need, outcome, status, is_reported", {
    "the page is forbidden": (PRIVATE, Outcome.ANSWERED, 403, True),
    "the check fails": (PRIVATE, Outcome.REFUSED, 500, True),
    "the page is served": (PRIVATE, Outcome.ANSWERED, 200, False),
    "the server has no start page": (unmet(FILE), Outcome.ANSWERED, 403, False),
})  # fmt: skip
def test_a_private_file_counts_if_the_health_check_shows_it(need, outcome, status, is_reported):
    requests = Requests((RequestResult("web", outcome, node="n1", sender="n1", status=status),))
    facts = Takeovers("n1"), Unknown("no CIB"), requests, Readiness("n1", {"web": (need,)})
    assert bool([*rule_of("RUN436").check(*facts)]) is is_reported
