"""Which share a node has, and for whom it waits afterwards."""

from __future__ import annotations

import json
from functools import cache

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.inputs.snapshot import ADDRESSES, NodeSnapshot, NodeText
from hadoctor.collect.inputs.snapshot import CONF as CONF_TEXT
from hadoctor.collect.probe.corosync import quorum_state, running_map
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import AUTHKEY, Authkey, FileState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.next_boot import NextBoot, UnappliedAddress
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.routing import Route
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.traffic import Flow
from hadoctor.finding import Severity
from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.plan.context import Context, symptoms_of
from hadoctor.repair.plan.local_rollout import absent_nodes, with_local_rollouts
from hadoctor.repair.plan.node_plan import Plan, plan_node
from hadoctor.repair.verify.waiting_nodes import awaited_nodes, is_due_to_waiting
from hadoctor.repair.work.actions import (
    CONF,
    DEVICE,
    UNITS,
    Install,
    Need,
    Reload,
    Require,
    flatten,
)
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import WriteFile
from hadoctor.repair.work.step_events import started_units
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import daemon
from tests.diagnosis.recorded import alone
from tests.diagnosis.test_network_faults import saved
from tests.repair.changes import edit, repair, restart, rollout, start
from tests.repair.decisions.fakes import finding
from tests.repair.fake_cluster import ENCRYPTED, KEY, QDEVICE, TWO_NODE, Cluster, conf
from tests.repair.states.model import Model
from tests.repair.states.state import RUNS, STOPS, State
from tests.repair.tables import table

from .nodes import (
    OTHER_TRANSPORT,
    SOUND,
    WITHOUT_TWO_NODE,
    members,
    serving_alone,
    share,
    stopped,
    with_file,
    with_new_key,
    without_quorum,
)

RULES = select_rules("QUO001 QUO003 NET006 NET031 RUN003 RUN294 SEC001".split())
REJECTED_PACKETS, FIREWALL = finding("RUN010"), finding("FW001")._replace(severity=Severity.ERROR)
WRONG_ADDRESS = SOUND.replace(b"10.0.0.1", b"10.0.0.77")
KEY_FILE = FileState(AUTHKEY, "file", 0o400, "root", "root", 256)
NO_STORED_ADDRESS = NextBoot()
NO_PLAN = Plan((), ())
START = repair(("systemctl", "start", "corosync"), ("systemctl", "start", "pacemaker"))
START_WITHOUT_DROP_IN = START._replace(steps=(WriteFile("/etc/a.conf", b"", None), *START.steps))


@cache
def tutorial():
    return load_facts(json.dumps(saved("package-sample")["primary"]).encode())


def diagnosed(cluster, boot=NO_STORED_ADDRESS, *, more=(), rules=()):
    node = cluster.nodes["n1"]
    processes = tuple(Process(name, 1) for name in node.daemons.split())
    facts = [
        tutorial().facts[Identity]._replace(hostname="n1", stored_hostname="n1"),
        Names(()),
        boot,
        *more,
        Authkey(KEY_FILE, written_since_start=0.0 if node.files[AUTHKEY] == KEY else 900.0),
        Stack(processes, pacemaker_installed=True, pacemaker_used=True),
    ]
    if not isinstance(running := running_map(node), Unknown):
        joined = {f"runtime.members.{member.nodeid}.status": "joined" for member in node.members}
        own = {"nodelist.local_node_pos": "0"}
        facts += [RunningMap(running.keys | joined | own), quorum_state(node)]
    texts = {
        CONF_TEXT: NodeText(CONF, node.files[CONF]),
        ADDRESSES: NodeText("ip -j addr", node.run("ip", "-j").out.encode()),
    }
    snapshot = NodeSnapshot("n1", 0.0, texts, {type(fact): fact for fact in facts})
    return alone(snapshot, select_rules(rules) if rules else RULES)


def planned(cluster, *more, plan=NO_PLAN, diagnosis=None, down=()):
    diagnosis = diagnosis or diagnosed(cluster)
    findings = (*diagnosis.report.findings, *more)
    context = Context(findings, findings, cluster.nodes["n1"], DEFAULT_TARGETS)
    return with_local_rollouts(
        plan, LiveHost("n1", diagnosis.facts, DEFAULT_TARGETS.corosync), context, down=down
    )


def steps_of(plan):
    return [
        type(action).__name__
        for procedure in plan.procedures
        for change in procedure.rollouts
        for action in flatten(change.actions)
    ]


def started_with(text):
    return with_file(Cluster("1|2", quorum=TWO_NODE), text).on("1", loaded=text)


def waiting():
    return Cluster("1|2")


@table("cluster, more, expected", {
    "all is well": (members(), (), ""),
    "an improvement can wait": (Cluster("12", quorum=TWO_NODE, totem=""), (), ""),
    "members lack two_node": (members(""), (), "Install"),
    "only the daemon lacks it": (with_file(members(""), SOUND), (), "Reload"),
    "only the file lacks it": (with_file(members(), WITHOUT_TWO_NODE), (), "Install"),
    "a stopped node lacks it": (stopped(""), (), "Install"),
    "the other node was shut down": (without_quorum(n2_is_lost=False), (), "WhileStopped Install"),
    "the other node is lost": (without_quorum(n2_is_lost=True), (), "WhileStopped Install"),
    "a firewall keeps it out": (without_quorum(n2_is_lost=True), (FIREWALL,), ""),
    "two_node beside a device": (stopped(f"{TWO_NODE}, {QDEVICE}"), (), "Install"),
    "a member's file has a typo": (with_file(members(), WRONG_ADDRESS), (), "Install"),
    "a member's file has a new transport": (with_file(members(), OTHER_TRANSPORT), (), ""),
    "the last node's file has one, and packets are rejected":
        (with_file(serving_alone(), OTHER_TRANSPORT), (REJECTED_PACKETS,), "WhileStopped"),
    "a node without quorum has an old file": (with_file(waiting(), OTHER_TRANSPORT), (), "WhileStopped"),
    "it also has SBD": (with_file(waiting().on("1", also="sbd"), OTHER_TRANSPORT), (), ""),
    "it runs with a dead address": (Cluster("1|23"), (finding("RUN016"),), "WhileStopped"),
    "the key is newer": (with_new_key(serving_alone()), (), ""),
    "and it rejects packets": (with_new_key(serving_alone()), (REJECTED_PACKETS,), "Reload"),
    "a member's reload would read a new key": (with_new_key(members("")), (), "Install"),
    "the other node has the old key": (serving_alone(), (REJECTED_PACKETS,), ""),
})  # fmt: skip
def test_the_local_rollout_of_a_node(cluster, more, expected):
    plan = planned(cluster, *more)
    assert steps_of(plan) == expected.split()
    assert not any(procedure.doubts for procedure in plan.procedures)


def written(plan):
    (procedure,) = plan.procedures
    actions = flatten(procedure.rollouts[0].actions)
    return next(action.content.after for action in actions if isinstance(action, Install))


def test_every_node_writes_the_same_text_and_keeps_the_version():
    settings = {"totem": f"{ENCRYPTED}, config_version: 7"}
    states = (Cluster("12", **settings), Cluster("2", down="1", **settings))
    (text,) = {written(planned(cluster)) for cluster in states}
    assert b"two_node: 1" in text
    assert b"config_version: 7" in text


def test_an_address_is_only_corrected_if_the_host_has_one_that_can_be_meant():
    assert written(planned(with_file(stopped(), WRONG_ADDRESS))) == SOUND
    assert written(planned(with_file(stopped(), SOUND.replace(b"10.0.0.1", b"10.9.0.1")))) == SOUND
    two_networks = stopped().on("1", loaded=conf(2, links=2))
    assert planned(with_file(two_networks, SOUND.replace(b"10.0.0.", b"10.9.0."))) == NO_PLAN


@table("cluster, expected", {
    "the nodelist overrides it": (members(), "Install"),
    "the node is stopped": (stopped(), "Install"),
})  # fmt: skip
def test_bindnetaddr_gets_the_network_of_the_node_s_address(cluster, expected):
    text = conf(2, TWO_NODE, totem=f"{ENCRYPTED}, interface {{, bindnetaddr: 10.5.0.0, }}")
    plan = planned(with_file(cluster, text).on("1", loaded=text))
    assert steps_of(plan) == expected.split()
    assert written(plan) == text.replace(b"10.5.0.0", b"10.0.0.0")


def sending(totem, size=2):
    """Returns a cluster without quorum, in which n1 is alone and runs only corosync."""
    return Cluster("|".join("123"[:size]), totem=totem, daemons="corosync")


def multicast(settings="mcastaddr: 239.1.1.9"):
    return f"transport: udp, interface {{, {settings}, }}"


def packets(target, port=5405, source_port=5404):
    return Flow("10.0.0.2", source_port, target, port, packets=3)


GROUP, TO_KNET = packets("239.1.1.1"), packets("10.0.0.1", 5415, 5415)


@table("cluster, flows, expected", {
    "another group": (sending(multicast()), [GROUP], "mcastaddr: 239.1.1.1"),
    "another port": (sending(multicast()), [packets("239.1.1.9", 5415, 5414)], "mcastport: 5415"),
    "another port of knet": (sending(ENCRYPTED), [TO_KNET], "mcastport: 5415"),
    "two nodes agree": (sending(multicast(), 3), [GROUP, GROUP], "mcastaddr: 239.1.1.1"),
    "two nodes disagree": (sending(multicast(), 3), [GROUP, packets("239.1.1.2")], ""),
    "one node sends to this one": (sending(multicast(), 3), [GROUP, None], ""),
    "this node has quorum":
        (Cluster("1|2", totem=multicast(), quorum=TWO_NODE, daemons="corosync"), [GROUP], ""),
    "it is not known what Pacemaker runs": (sending(multicast()).on("1", also="pacemakerd"), [GROUP], ""),
    "the group comes from cluster_name": (sending("transport: udp"), [GROUP], ""),
    "the other node uses multicast": (sending(ENCRYPTED), [GROUP], ""),
    "the other node uses knet": (sending(multicast()), [TO_KNET], ""),
    "another program": (sending(multicast()), [packets("239.1.1.1", source_port=40000)], ""),
})  # fmt: skip
def test_a_node_that_serves_nothing_listens_where_the_others_send(cluster, flows, expected):
    route = Route(0, "10.0.0.1", "10.0.0.2")
    paths = tuple(
        PacketPath(f"n{nodeid}", nodeid, route, 5405, arrived=0 if flow else 3, misdirected=flow)
        for nodeid, flow in enumerate(flows, 2)
    )
    diagnosis = diagnosed(cluster, more=[PacketPaths(paths)], rules=("RUN350",))
    plan = planned(cluster, diagnosis=diagnosis)
    assert steps_of(plan) == (["WhileStopped", "Install"] if expected else [])
    if expected:
        assert expected.encode() in written(plan)


def test_an_address_that_the_host_should_have_stays():
    cluster = with_file(stopped(), WRONG_ADDRESS)
    stored = NextBoot(
        unapplied_addresses=(UnappliedAddress("10.0.0.77", "/etc/network/interfaces"),)
    )
    assert planned(cluster, diagnosis=diagnosed(cluster, stored)) == NO_PLAN


@table("cluster, more", {
    "another transport": (with_file(serving_alone(), OTHER_TRANSPORT), ()),
    "a dead address": (serving_alone(), (finding("RUN016"),)),
})  # fmt: skip
def test_only_a_person_restarts_the_last_node(cluster, more):
    plans = {"n1": planned(cluster, *more)}
    (job,) = repair_plan((), (), plans, {}, cluster.gate, lambda _: Prediction()).jobs
    assert job.prediction.needs_person
    assert "would be down until n2 is back" in job.intent


def test_the_steps_of_a_restart_with_sbd_end_with_it():
    (refused,) = planned(with_file(waiting().on("1", also="sbd"), OTHER_TRANSPORT)).procedures
    assert "  systemctl stop pacemaker corosync" in refused.lines
    assert refused.lines[-1] == "  systemctl start pacemaker"


def test_a_restart_that_the_gate_refuses_has_no_steps():
    plans = {"n1": planned(with_file(waiting(), OTHER_TRANSPORT))}
    objection = Prediction(objections=("no",))
    plan = repair_plan((), (), plans, {}, waiting().gate, lambda _: objection)
    (refused,) = plan.by_node["n1"].procedures
    assert refused.steps == refused.way_forward
    assert not any("systemctl" in line for line in refused.lines)


def test_the_last_node_may_restart_if_its_services_are_down_anyway():
    cluster = with_file(serving_alone(), OTHER_TRANSPORT)
    diagnosis = diagnosed(cluster, more=[cluster.status.nodes["n1"].cluster])
    assert steps_of(planned(cluster, diagnosis=diagnosis, down={"app"})) == ["WhileStopped"]
    for down, is_asked in (("app", False), ("another", True)):
        (share,) = planned(cluster, diagnosis=diagnosis, down={down}).procedures
        assert bool(share.doubts) is is_asked


def test_the_package_s_sample_cluster_restarts_although_it_serves():
    diagnosis = alone(tutorial(), RULES)
    cluster = with_file(members(), tutorial().texts[CONF_TEXT].data)
    plan = planned(cluster, diagnosis=diagnosis)
    assert steps_of(plan) == ["WhileStopped"]
    assert plan.procedures[0].rollouts[0].peers == absent_nodes(diagnosis.facts) == ("secondary",)


def start_procedure(*actions):
    change = rollout(Require(Need.MEMBERS, ("n2",)), *actions, nodes="12")
    return Procedure("start", symptoms_of((finding("RUN017"),)), "", (), rollouts=(change,))


@table("cluster, plan, is_local_rollout", {
    "a repair": (stopped(), Plan((START,), ()), True),
    "one that first removes a drop-in": (stopped(), Plan((START_WITHOUT_DROP_IN,), ()), False),
    "a repair among three nodes": (Cluster("23", down="1"), Plan((START,), ()), False),
    "a procedure": (stopped(), Plan((), (start_procedure(start("1")),)), True),
    "one for all nodes": (stopped(), Plan((), (start_procedure(start("12")),)), False),
    "one with SBD": (stopped().on("1", also="sbd"), Plan((), (start_procedure(start("1")),)), False),
})  # fmt: skip
def test_a_start_becomes_a_local_rollout(cluster, plan, is_local_rollout):
    result = planned(cluster, plan=plan)
    if is_local_rollout:
        assert not result.repairs
        assert [item.rollouts[0].actions for item in result.procedures] == [(start("1"),)]
    else:
        assert result == plan


DEVICE_UNIT = Service(DEVICE, True, "enabled", "inactive")
CERTIFIED, UNCERTIFIED = Stack(), Stack(has_qdevice_certificates=False)


@table("quorum, unit, stack, starts", {
    "it can start": (QDEVICE, DEVICE_UNIT, CERTIFIED, True),
    "it needs no certificates":
        (QDEVICE.replace("net {,", "net {, tls: off,"), DEVICE_UNIT, UNCERTIFIED, True),
    "it lacks them": (QDEVICE, DEVICE_UNIT, UNCERTIFIED, False),
    "it is masked": (QDEVICE, DEVICE_UNIT._replace(unit_file_state="masked"), CERTIFIED, False),
    "the cluster has none": (TWO_NODE, DEVICE_UNIT, CERTIFIED, False),
})  # fmt: skip
def test_the_quorum_device_starts_with_corosync(quorum, unit, stack, starts):
    cluster = stopped(quorum)
    diagnosis = diagnosed(cluster)
    units = (Service(name, True, "enabled", "inactive") for name in ("corosync", "pacemaker"))
    stack = stack._replace(pacemaker_installed=True, pacemaker_used=True)
    facts = diagnosis.facts.with_({Services: Services((unit, *units)), Stack: stack})
    report = diagnosed(cluster, rules=["RUN017"]).report
    world = Model(State(2, (), False, RUNS, STOPS)).nodes["n2"]
    plan = plan_node(report, facts, world, DEFAULT_TARGETS)
    expected = start("1", UNITS) if starts else start("1")
    assert started_units(plan.repairs[0]) == expected.units
    shares = planned(cluster, plan=plan, diagnosis=diagnosis).procedures
    assert [item.rollouts[0].actions for item in shares] == [(expected,)]


@table("cluster, work, awaited, absent", {
    "a restart": (serving_alone(), share(restart("1")), "n2", "n2"),
    "it has joined": (members(), share(restart("1")), "", ""),
    "a reload": (serving_alone(), share(Reload("n1")), "", "n2"),
    "an edit": (stopped(), share(edit("1", conf())), "", "n2"),
    "corosync has not come up": (stopped(), share(start("1")), "", "n2"),
    "a repair without quorum": (Cluster("1", down="23"), START, "n2 n3", "n2 n3"),
    "a repair with quorum": (Cluster("12", down="3", daemons="corosync"), START, "n3", "n3"),
    "Pacemaker has started": (Cluster("12", down="3", daemons="corosync pacemakerd"), START, "", "n3"),
})  # fmt: skip
def test_the_nodes_that_are_missing_afterwards(cluster, work, awaited, absent):
    facts = diagnosed(cluster).facts
    assert awaited_nodes(work, facts, is_local_rollout=True) == tuple(awaited.split())
    assert absent_nodes(facts) == tuple(absent.split())


START_COROSYNC = repair(("systemctl", "start", "corosync"))
WITH_QUORUM = Cluster("12", down="3", daemons="corosync")
WITHOUT_QUORUM = Cluster("1", down="23", daemons="corosync")


@table("cluster, work, is_local_rollout, waits", {
    "corosync has started, and lacks quorum": (WITHOUT_QUORUM, START_COROSYNC, True, True),
    "it has quorum": (WITH_QUORUM, START_COROSYNC, True, False),
    "nobody will go on to the other nodes": (WITHOUT_QUORUM, START_COROSYNC, False, False),
    "a restart of the whole cluster": (WITHOUT_QUORUM, rollout(restart("1")), False, False),
    "the repair starts no daemon": (WITHOUT_QUORUM, repair(("true",)), True, False),
})  # fmt: skip
def test_only_a_start_excuses_a_node_for_waiting(cluster, work, is_local_rollout, waits):
    assert (
        bool(awaited_nodes(work, diagnosed(cluster).facts, is_local_rollout=is_local_rollout))
        is waits
    )


@table("code, subject, is_new, expected", {
    "no quorum": ("RUN002", "corosync", True, True),
    "Pacemaker is still down": ("RUN018", "pacemaker", False, True),
    "the settings are still old": ("RUN061", "corosync", False, False),
    "a new error in the file": ("QUO003", "corosync", True, False),
})  # fmt: skip
def test_what_does_not_count_against_a_node_that_waits(code, subject, is_new, expected):
    reported = finding(code)
    reported = reported._replace(finding=reported.finding._replace(about=(daemon(subject),)))
    assert is_due_to_waiting(reported, is_new=is_new) == expected
