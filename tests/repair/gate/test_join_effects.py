"""What is predicted about a join, and who may accept it."""

import pytest

from hadoctor.collect.inputs.snapshot import ADDRESSES, NodeSnapshot, NodeText
from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.world import Mounts
from hadoctor.collect.snapshots import Snapshots, local_snapshots
from hadoctor.command import plain_lines
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.repair.gate.gate import NOTHING_MOVES, Gate
from hadoctor.repair.gate.handover import predict_takeover
from hadoctor.repair.gate.joining_attributes import with_attributes_of_peers
from hadoctor.repair.gate.local_rollout_gate import LocalRolloutGate
from hadoctor.repair.gate.prediction import Join, Prediction
from hadoctor.repair.gate.second_copies import copies_after_edit
from hadoctor.repair.observe.health import LossKind, resource_health, resource_losses
from hadoctor.repair.work.actions import COROSYNC, OnStandby
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler import cib_xml
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.changes import restart, rollout, start, tasks
from tests.repair.decisions import fakes
from tests.repair.fake_cluster import APP, DATABASE, POWER, TWO_NODE, Cluster, Node, Resource
from tests.repair.tables import assert_objects, table

from .test_joins import OPEN_FIREWALL, START, cib, set_aside, with_cibs

WEB = Resource("web", "", "ocf:heartbeat:nginx")
ADDRESS_OF_N2 = Resource("ip", "", "ocf:heartbeat:IPaddr2", parameters={"ip": "10.0.0.2"})
PREFERS_N2 = '<rsc_location id="prefer" rsc="web" node="n2" score="INFINITY"/>'
IGNORES_QUORUM = {"no-quorum-policy": "ignore"}
QUERY = "cibadmin --query"


def accepting(*ports):
    rules = "".join(f"-A INPUT -p tcp -m tcp --dport {port} -j ACCEPT\n" for port in ports)
    return Firewall(iptables=f"*filter\n:INPUT DROP [0:0]\n{rules}COMMIT\n")


def diagnosis_of(node, *facts):
    texts = {ADDRESSES: NodeText("ip -j addr", node.run("ip", "-j").out.encode())}
    snapshot = NodeSnapshot(node.uname, 0.0, texts, {type(fact): fact for fact in facts})
    return diagnose(
        local_snapshots(snapshot, DEFAULT_TARGETS), select_rules(["SEC003"]), Settings()
    )


def apart(*resources):
    """Neither node has quorum."""
    return Cluster("1|2").running(*resources)


def stopped_on(cluster, digits):
    stored = cluster.nodes["n1"].run(*QUERY.split()).out.encode()
    return cluster.on(digits, daemons="", files={CIB_PATH: stored})


def probed_at(cluster, time):
    text = cluster.nodes["n2"].run(*QUERY.split()).out
    return cluster.on(
        "2", answers={QUERY: text.replace("call-id", f'last-rc-change="{time}" call-id')}
    )


@table("cluster, objection, is_asked", {
    "nothing runs": (apart(WEB), "", False),
    "a process": (apart(WEB).on("2", also="nginx"), "n2 is running web outside", False),
    "an address": (apart(ADDRESS_OF_N2), "n2 is running ip outside", False),
    "the agent has looked since": (probed_at(apart(WEB).on("2", also="nginx"), 900), "", True),
    "it is another resource's process":
        (apart(WEB, WEB._replace(id="shop", on="2")).on("2", also="nginx"), "", False),
    "Pacemaker knows of it": (apart(ADDRESS_OF_N2._replace(on="2")), "", False),
    "it is a clone": (apart(WEB._replace(clone=True)).on("2", also="nginx"), "", False),
    "it is disabled": (apart(ADDRESS_OF_N2._replace(flags={"target_role": "Stopped"})), "", False),
    "maintenance mode": (apart(ADDRESS_OF_N2).having(properties={"maintenance-mode": "true"}), "", False),
    "its node has no Pacemaker":
        (apart(ADDRESS_OF_N2).on("2", daemons=COROSYNC), "n2 is running ip outside", False),
})  # fmt: skip
def test_a_service_that_was_started_by_hand(cluster, objection, is_asked):
    prediction = cluster.gate.preconditions_of_steps("n1", OPEN_FIREWALL.steps)
    assert_objects(prediction.objections, objection)
    assert ("may run twice" in prediction.risk) is is_asked


def test_a_file_system_that_was_mounted_by_hand(monkeypatch):
    monkeypatch.setattr(Node, "measure", lambda node, _: Mounts({f"/srv/{node.uname}": "xfs"}))
    data = Resource("data", "", "ocf:heartbeat:Filesystem", parameters={"directory": "/srv/n2/"})
    assert_objects(
        apart(data).gate.repair("n1", OPEN_FIREWALL).objections, "n2 is running data outside"
    )


@table("daemons, command", {
    "with Pacemaker": ("corosync pacemaker", "  crm_resource --refresh --node n2"),
    "without": ("corosync", "  ip address del 10.0.0.2/24 dev eth0"),
})  # fmt: skip
def test_the_refusal_of_a_second_copy_has_its_command(daemons, command):
    gate = apart(ADDRESS_OF_N2).on("2", daemons=daemons).gate
    assert command in plain_lines(gate.repair("n1", OPEN_FIREWALL).way_forward)


@table("starts, is_refused", {
    "it starts elsewhere": ({("ip", "n1")}, True),
    "it starts on the same node": ({("ip", "n2")}, False),
    "another one starts": ({("app", "n1")}, False),
})  # fmt: skip
def test_an_edit_of_the_cib_starts_no_second_copy(starts, is_refused):
    cluster = Cluster().running(ADDRESS_OF_N2, APP)
    assert any(copies_after_edit(cluster.access, cluster.status, starts)) is is_refused


@table("partitions, promoted, objection", {
    "one primary": ("1|2", "1", ""),
    "one on each side": ("1|2", "12", "db is promoted on both sides"),
    "two in one partition": ("12|3", "12", ""),
})  # fmt: skip
def test_two_primaries_never_meet(partitions, promoted, objection):
    gate = Cluster(partitions).running(DATABASE._replace(promoted=promoted)).gate
    assert_objects(gate.repair("n2", OPEN_FIREWALL).objections, objection)
    assert_objects(gate.preconditions(restart("2")).objections, objection)


@table("epoch, aside", {"it would win": (10, "n2"), "it would lose": (8, "")})
def test_a_stored_cib_that_names_another_primary(epoch, aside):
    cluster = Cluster("1", down="2", quorum=TWO_NODE).running(DATABASE._replace(on="1"))
    with_cibs(cluster, [cib(9, "db")], [cib(epoch, "db", option="db_REPL_INFO")])
    assert set_aside(cluster.gate.preconditions(start("2"))) == aside


@table("properties, is_named", {
    "it needs no quorum": (IGNORES_QUORUM, True),
    "it waits for all nodes": ({}, False),
    "it would be fenced": (IGNORES_QUORUM | {"stonith-enabled": "true"}, False),
})  # fmt: skip
def test_an_unread_node_may_have_a_primary_too(properties, is_named):
    cluster = Cluster("1|2", quorum=TWO_NODE).running(DATABASE).having(properties=properties)
    risks = Gate(cluster.access, ["n1"]).repair("n1", OPEN_FIREWALL).risks
    assert any("promoted db too" in risk.text and risk.needs_person for risk in risks) is is_named


def unit(name):
    return Resource("app", "", f"systemd:{name}")


@table("resource, needs_person", {
    "a promotable one": (Resource("app", "", "ocf:pacemaker:Stateful", promoted=""), True),
    "a file system": (Resource("app", "", "ocf:heartbeat:Filesystem"), True),
    "a volume": (Resource("app", "", "ocf:heartbeat:iscsi"), True),
    "a database": (Resource("app", "", "ocf:heartbeat:oracle"), True),
    "a database as a unit": (unit("mariadb"), True),
    "one with another's entry": (unit("valkey"), True),
    "an address": (ADDRESS_OF_N2._replace(parameters={"ip": "10.0.0.9"}), False),
    "nginx": (WEB, False),
    "nginx as a unit": (unit("nginx"), False),
    "an unknown unit": (unit("shop"), False),
    "a virtual machine": (Resource("app", "", "ocf:heartbeat:VirtualDomain"), False),
})  # fmt: skip
@table("is_stopped", {"Pacemaker runs": False, "it is stopped": True})
def test_a_join_with_an_unread_node_needs_a_person_if_data_is_at_stake(
    resource, needs_person, is_stopped
):
    def asked(*names):
        return Gate(cluster.access, names).preconditions_of_steps("n2", OPEN_FIREWALL.steps)

    cluster = apart(resource)
    if is_stopped:
        stopped_on(cluster, "2").on("2", daemons=COROSYNC)
    assert asked("n2").needs_person is needs_person
    assert not asked("n1", "n2").needs_person


def test_the_refusal_of_such_a_join_names_both_ways_for_a_script():
    gate = Gate(apart(unit("mariadb")).access, ["n2"])
    job = fakes.repair(prediction=gate.preconditions_of_steps("n2", OPEN_FIREWALL.steps))
    refusal = fakes.ALLOW_ALL.refusal(job, ssh_may_help=True)
    assert "approved plan" in refusal
    assert "SSH to all nodes (--fix-cluster)" in refusal


@table("partitions, needs_person", {"apart": ("1|2|34", True), "together": ("13|24", False)})
def test_something_else_may_keep_the_other_nodes_apart(partitions, needs_person):
    cluster = Cluster(partitions).running(POWER._replace(on="")).on("3", flags="unclean")
    assert (
        cluster.gate.preconditions_of_steps("n2", OPEN_FIREWALL.steps).needs_person is needs_person
    )


@table("cluster, asked, work, is_asked", {
    "three nodes with fencing": (Cluster().running(POWER), "n2", START, True),
    "the others were read": (Cluster().running(POWER), "n1 n2 n3", START, False),
    "no fencing": (Cluster().running(APP), "n2", START, False),
    "two nodes": (Cluster("12").running(POWER), "n2", START, False),
    "corosync stays down": (Cluster().running(POWER), "n2", OPEN_FIREWALL, False),
})  # fmt: skip
def test_the_vote_of_a_node_that_starts_may_get_another_one_fenced(cluster, asked, work, is_asked):
    gate = Gate(stopped_on(cluster, "2").access, asked.split())
    assert ("fence" in gate.preconditions_of_steps("n2", work.steps).risk) is is_asked


@table("cluster, asked, why", {
    "all nodes": (Cluster("13|2").running(APP), "n1 n2 n3", "cannot ask the scheduler"),
    "the node outside": (apart(WEB), "n2", "cannot ask the scheduler"),
    "the serving node": (Cluster("1|2", quorum=TWO_NODE).running(APP), "n2", "cannot ask the scheduler"),
    "Pacemaker hangs": (apart().on("2", hangs="crm_mon"), "n1 n2", "Pacemaker on n2 does not answer"),
    "there is no service": (apart(), "n2", ""),
})  # fmt: skip
def test_a_join_that_is_not_predicted_counts_as_a_failover(cluster, asked, why):
    prediction = Gate(cluster.access, asked.split()).repair("n2", OPEN_FIREWALL)
    assert_objects(prediction.unknown_effects, why)
    assert prediction.objections == ()
    assert prediction.disruption is (Disruption.FAILOVER if why else Disruption.NONE)
    assert NOTHING_MOVES not in prediction.lines


@table(
    "ports, is_blocked", {"only ssh": ([22], True), "http": ([80], False), "https": ([443], False)}
)
def test_a_move_behind_a_firewall_is_a_risk(ports, is_blocked):
    clusters = [Cluster("12").running(WEB._replace(on=digit)) for digit in "12"]
    before, after = (resource_health(cluster.access, cluster.status) for cluster in clusters)
    diagnosis = diagnosis_of(clusters[0].nodes["n2"], accepting(*ports))
    assert ("n2 blocks tcp/80" in predict_takeover(before, after, diagnosis).risk) is is_blocked
    assert predict_takeover(before, after, None).unchecked
    assert predict_takeover(after, after, diagnosis) == Prediction()


@table("rule, is_doubted", {
    "it cannot be judged": ("-m unknown-match --x 1", True),
    "it accepts the port": ("-p tcp -m tcp --dport 80", False),
})  # fmt: skip
def test_a_doubt_about_the_firewall_of_the_new_node_is_a_risk(rule, is_doubted):
    clusters = [Cluster("12").running(WEB._replace(on=digit)) for digit in "12"]
    before, after = (resource_health(cluster.access, cluster.status) for cluster in clusters)
    web = RunningService("web", listeners=(Listener("tcp", "::", 80),), addresses=("10.0.0.9",))
    firewall = Firewall(iptables=f"*filter\n:INPUT DROP [0:0]\n-A INPUT {rule} -j ACCEPT\nCOMMIT\n")
    old = diagnosis_of(clusters[0].nodes["n1"], RunningServices((web,)))
    new = diagnosis_of(clusters[0].nodes["n2"], firewall)
    both = new._replace(snapshots=Snapshots(old.snapshots.members + new.snapshots.members))
    prediction = predict_takeover(before, after, both)
    assert ("n2 may block the clients of 'web'" in prediction.risk) is is_doubted
    assert (prediction.disruption is Disruption.FAILOVER) is is_doubted


def moved(prediction):
    return {loss.subject for loss in prediction.losses if loss.kind is LossKind.MOVE}


@pytest.mark.real
@table("constraints, expected", {"it prefers n2": (PREFERS_N2, {"web"}), "it stays": ("", set())})
def test_one_node_predicts_each_kind_of_join_from_its_own_cib(constraints, expected):
    cluster = apart(WEB).having(constraints=constraints)
    diagnosis = diagnosis_of(cluster.nodes["n2"], accepting(22))
    opening = Gate(cluster.access, ["n2"], None, diagnosis).repair("n2", OPEN_FIREWALL)
    stopped_on(cluster, "2")
    for prediction in (
        opening,
        Gate(cluster.access, ["n2"], None, diagnosis).repair("n2", START),
        LocalRolloutGate(cluster.access, "n2", ("n1",), None, diagnosis).tasks(tasks(start("2"))),
    ):
        assert (moved(prediction), prediction.objections) == (expected, ())
        assert ("tcp/80" in prediction.risk) is bool(expected)
        assert prediction.disruption is (Disruption.FAILOVER if expected else Disruption.NONE)


@pytest.mark.real
@table("constraints, expected", {"it prefers n2": (PREFERS_N2, {"web"}), "it stays": ("", set())})
def test_the_serving_node_predicts_the_join_of_an_unread_one(constraints, expected):
    cluster = Cluster("1|2", quorum=TWO_NODE).running(WEB._replace(on="1"))
    gate = Gate(cluster.having(constraints=constraints).access, ["n1"])
    assert moved(gate.repair("n1", OPEN_FIREWALL)) == expected


@pytest.mark.real
@table("also, expected", {"it runs by hand": ("nginx", {"web"}), "nothing runs": ("", set())})
def test_the_start_of_a_whole_cluster(also, expected):
    cluster = stopped_on(apart(WEB).having(constraints=PREFERS_N2), "12").on("1", also=also)
    prediction = cluster.gate.rollout(rollout(start("12"), nodes="12"))
    assert (moved(prediction), prediction.objections) == (expected, ())


def test_the_sum_of_two_predictions_keeps_every_field():
    examples = {tuple: ("x",), frozenset: frozenset("x"), str: "x"}
    full = Prediction(*(examples.get(type(default), not default) for default in Prediction()))
    assert Prediction().plus(full) == full.plus(Prediction()) == full


@table("cluster, asked, joins", {
    "without ssh": (apart(WEB), "n2", [Join(True, ("n1",), unchecked_starts=("web",))]),
    "with it": (apart(WEB), "n1 n2", [Join(True)]),
    "with quorum": (Cluster("1|23").running(WEB._replace(on="2")), "n2 n3", [Join(True, ("n1",))]),
    "only its agent finds it": (apart(APP), "n1 n2", [Join(True, (), ("app",))]),
    "a query fails, and Pacemaker waits to start it":
        (apart(ADDRESS_OF_N2).on("2", hangs="ip"), "n1 n2", [Join(True, (), ("ip",), ("ip",))]),
    "it waits, but no node has a copy": (apart(WEB), "n1 n2", [Join(True)]),
    "no service": (apart(), "n1 n2", [Join()]),
    "the nodes are together": (Cluster("12").running(APP), "n1 n2", []),
    "only one node says so": (Cluster("12").running(APP), "n2", [Join(True, ("n1",), ("app",))]),
})  # fmt: skip
def test_a_join_names_what_was_not_searched(cluster, asked, joins):
    gate = Gate(cluster.access, asked.split())
    assert list(gate.preconditions_of_steps("n2", OPEN_FIREWALL.steps).joins) == joins


@table("also, expected", {"beside a stray": ("nginx", {"web", "app"}), "without one": ("", set())})
def test_the_other_services_of_a_starting_cluster_may_be_placed_twice(also, expected):
    gate = stopped_on(apart(WEB, APP), "12").on("1", also=also).gate
    assert gate.rollout(rollout(start("12"), nodes="12")).affected == expected


def test_a_node_that_cannot_be_searched_is_named():
    gate = apart(ADDRESS_OF_N2).on("2", hangs="ip").gate
    (note,) = gate.preconditions_of_steps("n1", OPEN_FIREWALL.steps).unchecked
    assert note.text.startswith("hadoctor could not search n2")


NEEDS_UPLINK = (
    '<rsc_location id="needs" rsc="web"><rule id="ban" score="-INFINITY">'
    '<expression id="down" attribute="uplink" operation="not_defined"/></rule></rsc_location>'
)
PRIMARY_ON_N2 = '<rsc_location id="p" rsc="db-clone" role="Master" node="n2" score="INFINITY"/>'
EACH_VIEW = table("asked", {"with ssh": "n1 n2 n3", "from inside": "n1", "from outside": "n2"})


def joined_by_n2(cluster, asked):
    return Gate(cluster.access, asked.split()).repair(asked[:2], OPEN_FIREWALL)


@pytest.mark.real
@EACH_VIEW
@table("constraints, expected", {"it prefers n2": (PREFERS_N2, {"web"}), "it stays": ("", set())})
def test_a_joining_node_gets_the_attributes_of_its_peers(asked, constraints, expected):
    cluster = Cluster("13|2").running(WEB._replace(on="1")).on("13", attributes={"uplink": "1"})
    cluster.having(constraints=NEEDS_UPLINK + constraints)
    assert moved(joined_by_n2(cluster, asked)) == expected


def test_only_the_attributes_that_place_services_are_assumed():
    cluster = Cluster("12").running(WEB, DATABASE).having(constraints=NEEDS_UPLINK)
    assumed = {"uplink": "1", "master-db": "1000"}
    cluster.on("1", attributes=assumed | {"standby": "on", "fail-count-web#start_0": "1"})
    state = resource_health(cluster.access, cluster.status)
    assert cib_xml.attributes(with_attributes_of_peers(state, ["n2"]), "n2") == assumed


@pytest.mark.real
@EACH_VIEW
@table("constraints", {"it prefers n2": PRIMARY_ON_N2, "it stays": ""})
def test_a_join_that_promotes_needs_a_person(asked, constraints):
    cluster = Cluster("13|2").running(DATABASE._replace(on="13")).having(constraints=constraints)
    prediction = joined_by_n2(cluster.on("1", attributes={"master-db": "1000"}), asked)
    assert ("writes may be lost" in prediction.risk) is bool(constraints)
    assert prediction.needs_person is (bool(constraints) or asked != "n1 n2 n3")
    assert bool(moved(prediction)) is bool(constraints)


@pytest.mark.real
@table("constraints", {"it prefers n2": PRIMARY_ON_N2, "only by its score": ""})
def test_a_primary_that_returns_from_a_standby(constraints):
    database = Resource("db", "12", "ocf:pacemaker:Stateful", promoted="2")
    cluster = Cluster("12").running(database).having(constraints=constraints)
    cluster.on("1", attributes={"master-db": "5"}).on("2", attributes={"master-db": "10"})
    assert cluster.gate.tasks(tasks(OnStandby("n2", ()))).needs_person is bool(constraints)


@table("running, score, promoted, needs_person", {
    "it was stopped": ("1", "100", "2", True),
    "its agent objects": ("12", "-1", "2", True),
    "it has followed": ("12", "100", "2", False),
    "it stays a replica": ("1", "100", "1", False),
    "it becomes a further primary": ("1", "100", "12", False),
})  # fmt: skip
def test_who_may_promote_a_replica(running, score, promoted, needs_person):
    old = (
        Cluster("12")
        .running(DATABASE._replace(on=running))
        .on("2", attributes={"master-db": score})
    )
    new = Cluster("12").running(DATABASE._replace(promoted=promoted))
    before, after = (resource_health(cluster.access, cluster.status) for cluster in (old, new))
    assert predict_takeover(before, after, None).needs_person is needs_person
    kinds = {loss.kind for loss in resource_losses(before, after)}
    assert (LossKind.MOVE in kinds) is (promoted == "2")


def test_a_replica_that_was_examined_but_shows_no_state_needs_a_person():
    old = Cluster("12").running(DATABASE).on("2", attributes={"master-db": "100"})
    new = Cluster("12").running(DATABASE._replace(promoted="2"))
    before, after = (resource_health(cluster.access, cluster.status) for cluster in (old, new))
    assert predict_takeover(before, after, diagnosis_of(old.nodes["n2"])).needs_person


@table("constraint, is_named", {
    "it prefers the node": (PRIMARY_ON_N2, True),
    "it bans the other": (PRIMARY_ON_N2.replace("n2", "n1").replace('"INF', '"-INF'), True),
    "it prefers the other": (PRIMARY_ON_N2.replace("n2", "n1"), False),
    "it has no score": (PRIMARY_ON_N2.replace("n2", "n1").replace("INFINITY", "0"), False),
    "it is for another resource": (PRIMARY_ON_N2.replace("db-clone", "app"), False),
})  # fmt: skip
def test_a_person_is_told_which_constraint_promotes_the_replica(constraint, is_named):
    old = Cluster("12").running(DATABASE._replace(on="1"), APP).having(constraints=constraint)
    new = Cluster("12").running(DATABASE._replace(promoted="2"), APP)
    before, after = (resource_health(cluster.access, cluster.status) for cluster in (old, new))
    (risk,) = predict_takeover(before, after, None).risks
    assert risk.sentence.endswith("first remove the constraint p") is is_named


def test_the_outage_of_a_program_covers_the_id_that_it_has_after_the_join():
    new_node = Gate(apart().on("2", also="nginx").access, ["n2"])
    approval = new_node.repair("n2", OPEN_FIREWALL).final_approval(Disruption.FAILOVER)
    joined = Cluster("12").running(WEB, APP)
    affected = approval.with_ids_from(
        resource_health(joined.access, joined.status).pacemaker
    ).affected
    assert ("web" in affected, "app" in affected) == (True, False)
