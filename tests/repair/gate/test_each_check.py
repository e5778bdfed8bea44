"""A row for each check that needs no scheduler, and that no other table decides."""

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.command import sh
from hadoctor.defect import STOP_INTENTS
from hadoctor.diagnosis.stop import ResourceChange
from hadoctor.diagnosis.stop.takeover import TakeoverJudge
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.repair.gate import preconditions
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.handover import predict_takeover
from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.local_rollout_gate import LocalRolloutGate
from hadoctor.repair.gate.prediction import Prediction, Risk, not_predicted
from hadoctor.repair.gate.second_copies import copies_after_edit, copies_after_join
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.permit.permissions import without_fallbacks, without_guesses
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.quorum_device import RESTART_DEVICE
from hadoctor.repair.work.actions import CONF, COROSYNC, PACEMAKER, Need, Reload, Require, Start
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.refusal import Unmet
from hadoctor.repair.work.step import ClusterEvent, CuredSymptom, Disruption, Run
from hadoctor.report.repairs import plan_object
from hadoctor.scheduler.objection import Objection
from hadoctor.scheduler.objection import Risk as StopRisk
from tests.repair.changes import edit, repair, restart, rollout, start, tasks
from tests.repair.drill.examined import snapshots_of, with_findings
from tests.repair.fake_cluster import (
    APP,
    DATABASE,
    POWER,
    QDEVICE,
    SYSTEMD,
    TWO_NODE,
    Cluster,
    Resource,
    conf,
    corosync_only,
    names,
)
from tests.repair.tables import assert_objects, table

from .answers import assert_answer
from .scripted_scheduler import back, react, script, without

WEB = Resource("web", "", "ocf:heartbeat:nginx")
ADDRESS_OF_N2 = Resource("ip", "", "ocf:heartbeat:IPaddr2", parameters={"ip": "10.0.0.2"})
OPEN_FIREWALL = repair(cures="FW001")
START = repair(("systemctl", "start", "corosync"), ("systemctl", "start", "pacemaker"))
SECRET = conf() + b"password: ***\n"


@table("cluster, action, objection", {
    "a file is unreadable":
        (corosync_only().on("2", unreadable=(CONF,)), edit("2", conf(4)), "cannot be read on n2"),
    "an edit would overwrite a secret":
        (corosync_only().on("2", files={CONF: SECRET}), edit("2", conf(4), SECRET), "may contain a secret"),
    "a plain edit": (corosync_only(), edit("2", conf(4)), ""),
    "systemd is not known":
        (corosync_only("12", down="3").on("3", unreadable=(SYSTEMD,)), start("3", (COROSYNC,)),
         "cannot check whether n3 runs systemd"),
    "corosync does not answer":
        (corosync_only().on("2", hangs="corosync-quorumtool"), Require(Need.MEMBERS, names("123")),
         "cannot check the membership of n2"),
})  # fmt: skip
def test_what_cannot_be_read_refuses_a_rollout(cluster, action, objection):
    assert_objects(cluster.gate.rollout(rollout(action)).objections, objection)


@table(
    "daemons, objection",
    {"none runs": ({}, ""), "unknown": (Unknown("no /proc"), "is not known: no /proc")},
)
def test_a_new_time_source_needs_to_know_the_time_service(daemons, objection, monkeypatch):
    monkeypatch.setattr(preconditions, "running_programs", lambda *_: daemons)
    step = Run(("chronyc", "reload", "sources"), (ClusterEvent.TIME_SOURCE,))
    assert_objects(corosync_only().gate.preconditions_of_steps("n1", (step,)).objections, objection)


@table("search", {
    "before a join": lambda cluster: copies_after_join(cluster.access, cluster.status, ()),
    "before an edit": lambda cluster: copies_after_edit(cluster.access, cluster.status, None),
})  # fmt: skip
def test_a_search_for_copies_that_is_impossible_is_named(search):
    gaps = search(Cluster("12").running(WEB).on("12", hangs="cibadmin"))
    assert_objects((gap.text for gap in gaps), "could not search n1")


@table("event", {"a join": ClusterEvent.JOIN, "a gain of quorum": ClusterEvent.QUORUM_GAIN})
def test_each_event_looks_for_a_second_copy(event):
    prediction = Cluster("1|2").running(ADDRESS_OF_N2).gate.preconditions(start("1"), (event,))
    assert_objects(prediction.objections, "n2 is running ip outside")


@table(
    "read, has_services", {"all nodes were read": ("123", False), "others were not": ("3", True)}
)
def test_a_vote_is_a_join_even_without_pacemaker(read, has_services):
    gate = Gate(corosync_only("12", down="3").access, names(read))
    (join,) = gate.preconditions(start("3", (COROSYNC,))).joins
    assert join.has_services is has_services


@table("units, objection", {
    "with its Pacemaker": ((COROSYNC, PACEMAKER), ""),
    "without it": ((COROSYNC,), "with quorum, n1 would fence n2"),
})  # fmt: skip
def test_a_node_that_is_still_expected_joins(units, objection):
    cluster = (
        Cluster("1|2").running(POWER._replace(on="")).on("2", daemons=COROSYNC, flags="unclean")
    )
    prediction = cluster.gate.preconditions(restart("2", units=units), (ClusterEvent.QUORUM_GAIN,))
    assert_objects(prediction.objections, objection)


def two_primaries():
    return Cluster("1|2").running(DATABASE._replace(promoted="12"))


def before_quorum():
    return Cluster("1|2", quorum=QDEVICE).running(ADDRESS_OF_N2).on("12", device="A,NV,NMW")


@table("cluster, cures, actions, objection", {
    "they open a firewall": (two_primaries(), "FW001", (), "db is promoted on both sides"),
    "they do something else": (two_primaries(), "SEC003", (), ""),
    "they start the device on whichever node":
        (before_quorum(), "RUN004", (Start((), (RESTART_DEVICE.do[-1],)),), "n2 is running ip outside"),
})  # fmt: skip
def test_printed_steps(cluster, cures, actions, objection):
    procedure = Procedure("steps", (CuredSymptom(cures, ""),), "", ("$ true",), actions=actions)
    assert_objects(cluster.gate.procedure("n1", procedure).objections, objection)


@table("finding, expected", {
    "an obstacle":
        ({"obstacles": (Objection(StopRisk.TAKEOVER, "app", "no file"),)}, ["risk of OUTAGE: no file"]),
    "a doubt": ({"doubts": ("no network",)}, ["risk of OUTAGE: no network"]),
    "an unexamined node": ({"unknown": ("its files",)}, ["unchecked: not checked: its files"]),
    "an untried test": ({"unchecked": ("its test",)}, ["unchecked: not checked: its test"]),
    "nothing": ({}, ["no risk", "no unchecked"]),
})  # fmt: skip
def test_what_is_found_about_a_takeover_is_told(finding, expected, monkeypatch):
    change = ResourceChange("app", "move", ("n2",), **finding)
    monkeypatch.setattr(TakeoverJudge, "change", lambda *_: change)
    old, new = (Cluster("12").running(APP._replace(on=digit)) for digit in "12")
    states = (resource_health(cluster.access, cluster.status) for cluster in (old, new))
    assert_answer(predict_takeover(*states, with_findings(snapshots_of(old, "n1"))), expected)


def all_stopped(*resources):
    cluster = Cluster("12", quorum=TWO_NODE).running(*resources)
    stored = cluster.nodes["n1"].run("cibadmin", "--query").out.encode()
    return cluster.on("12", daemons="", files={CIB_PATH: stored})


def by_repair(cluster):
    return Gate(cluster.access, ["n2"]).repair("n2", START)


def by_share(cluster):
    return LocalRolloutGate(cluster.access, "n2", ("n1",)).tasks(tasks(start("2")))


@table("judge", {"a repair": by_repair, "a share": by_share})
def test_a_join_is_predicted_from_the_stored_cib(judge, monkeypatch):
    cluster = all_stopped(APP)
    script(monkeypatch, cluster, react(without("n2")), react(back("n2"), APP._replace(on="2")))
    expected = [
        "effect: if the services run on n1: app moves to n2",
        "unchecked: not checked: a service that was started manually on n1",
        "unchecked: not checked: whether n2 can take over",
    ]
    assert_answer(judge(cluster), expected)


def test_a_node_that_the_stored_cib_does_not_name_is_not_predicted(monkeypatch):
    cluster = all_stopped(APP)
    renamed = cluster.nodes["n2"].files[CIB_PATH].replace(b'uname="n2"', b'uname="other"')
    script(monkeypatch, cluster.on("2", files={CIB_PATH: renamed}))
    assert_answer(
        by_repair(cluster), ["not predicted: it is not known which node of the CIB n2 is"]
    )


@table("promoted, expected", {
    "it has the primary": ("2", ["risk of WRITES: db is promoted here"]),
    "it has a replica": ("", ["no risk of WRITES: db is promoted here"]),
})  # fmt: skip
def test_a_local_rollout_restarts_a_node_that_is_alone(promoted, expected):
    cluster = Cluster("1|2", quorum=TWO_NODE).running(DATABASE._replace(on="2", promoted=promoted))
    assert_answer(
        LocalRolloutGate(cluster.access, "n2", ("n1",)).tasks(tasks(restart("2"))), expected
    )


def test_a_repair_of_a_node_that_does_not_answer_is_refused():
    gate = corosync_only().on("2", reachable=False).gate
    assert_objects(gate.repair("n2", OPEN_FIREWALL).objections, "no route to host")


def test_the_services_are_expected_beside_a_copy_that_was_started_by_hand(monkeypatch):
    cluster = all_stopped(WEB._replace(on="1"), APP).on("1", also="nginx")
    script(monkeypatch, cluster, react(without("n2")), react(back("n2"), APP._replace(on="2")))
    prediction = cluster.gate.tasks(tasks(start("12")))
    assert_answer(prediction, ["effect: if the services run on n1: app moves to n2"])


def alone():
    return corosync_only("1", down="2", quorum=TWO_NODE)


@table("cluster, actions, objection", {
    "a reload": (alone(), [Reload("n1")], ""),
    "a member reloads": (corosync_only("12"), [Reload("n1")], "not all of them could be read"),
    "its settings cannot be read":
        (alone().on("1", hangs="corosync-cmapctl"), [Reload("n1")], "cannot compare"),
    "a restart": (alone(), [restart("1", units=(COROSYNC,))], ""),
    "DLM needs corosync": (alone().on("1", also="dlm_controld"), [restart("1", units=(COROSYNC,))], "DLM"),
})  # fmt: skip
def test_a_local_rollout(cluster, actions, objection):
    gate = LocalRolloutGate(cluster.access, "n1", ("n2",))
    assert_objects(gate.tasks(iter(tasks(*actions))).objections, objection)


HARMLESS = Prediction()
CURES = (CuredSymptom("TOT004", ""),)
RELOAD = rollout(edit("123", conf(4)), Reload("n1"))._replace(disruption=Disruption.RELOAD)
CHANGE = Procedure("change", CURES, "it needs all nodes", ("$ true",), rollouts=(RELOAD,))
STOPPED_IN_ORDER = Changes(origins=(Origin(STOP_INTENTS["corosync"].key, 0.0),), now=600.0)


def planned(for_cluster=(), plans=None, prediction=HARMLESS, facts=None):
    gate = corosync_only().gate
    return repair_plan((), for_cluster, plans or {}, facts or {}, gate, lambda _: prediction)


def test_a_rollout_that_only_lacks_a_fact_is_a_guess():
    doubt = Unmet("n2 was not read", (), risk="n2 may run it")
    prediction = Prediction(objections=(doubt.why,), unmet=(doubt,))
    (job,) = planned([CHANGE], prediction=prediction).jobs
    assert job.is_guess


@table("cluster, is_refused", {
    "two primaries would meet": (two_primaries(), True),
    "there is one": (Cluster("1|2").running(DATABASE), False),
})  # fmt: skip
def test_steps_that_the_gate_refuses_are_not_printed(cluster, is_refused):
    steps = Procedure(
        "open the port", (CuredSymptom("FW001", ""),), "by hand", (sh("ufw allow 5405"),)
    )
    gate = cluster.gate
    plan = repair_plan((), (), {"n1": Plan((), (steps,))}, {}, gate, gate.rollout)
    (printed,) = plan.by_node["n1"].procedures
    assert ("promoted on both sides" in printed.why) is is_refused
    (in_json,) = plan_object(plan.by_node["n1"])["protocols"]
    assert any("ufw" in line for line in in_json["lines"]) is not is_refused
    assert printed.steps == (printed.way_forward if is_refused else steps.steps)


def test_a_job_is_as_disruptive_as_its_prediction():
    (job,) = planned([CHANGE], prediction=not_predicted("no scheduler")).jobs
    assert job.work.disruption is Disruption.FAILOVER


def test_a_later_effect_of_a_rollout_is_a_risk():
    (job,) = planned([CHANGE._replace(later_effect="it may not start")]).jobs
    assert job.prediction.risks == (Risk("it may not start", subjects=("TOT004",)),)


def test_printed_steps_say_what_is_not_predicted():
    plan = planned(plans={"n1": Plan((), (CHANGE,))}, prediction=not_predicted("no scheduler"))
    assert plan.by_node["n1"].procedures[0].why.endswith("not predicted: no scheduler")


@table("changes, intent", {
    "it was stopped in order": (STOPPED_IN_ORDER, "on n3, corosync was stopped in an orderly way 10 min ago"),
    "it has crashed": (Changes(), ""),
})  # fmt: skip
def test_a_start_may_undo_planned_work(changes, intent):
    procedure = CHANGE._replace(rollouts=(rollout(start("3")),))
    (job,) = planned([procedure], facts={"n3": Facts({Changes: changes})}).jobs
    assert job.intent == intent


def test_a_job_keeps_the_resources_that_its_planner_expects_to_stop():
    work = repair(("true",))._replace(affected=frozenset({"app"}))
    (job,) = planned(plans={"n1": Plan((work,), ())}).jobs
    assert job.prediction.affected == {"app"}


RESTART = repair(("true",), cures="TOT004")._replace(disruption=Disruption.RESTART)
OTHER_CHANGE = CHANGE._replace(title="other", rollouts=(rollout(Reload("n2")),))


@table("for_cluster, plans", {
    "a repair of the same finding": ([CHANGE], {"n1": Plan((RESTART,), ())}),
    "another change, after a proposed correction": ([CHANGE._replace(is_proposed=True), OTHER_CHANGE], {}),
})  # fmt: skip
def test_what_a_change_of_the_cluster_cures_needs_no_further_job(for_cluster, plans):
    assert [job.title for job in without_fallbacks(planned(for_cluster, plans)).jobs] == ["change"]


@table("for_cluster, plans, for_script", {
    "a repair of the same finding": ([], {"n1": Plan((RESTART,), ())}, [RESTART.title]),
    "another change of the cluster": ([OTHER_CHANGE], {}, ["other"]),
    "the same change, planned by a node": ([], {"n1": Plan((), (CHANGE._replace(cures=()),))}, ["change"]),
    "another guess": ([OTHER_CHANGE._replace(is_proposed=True)], {}, []),
})  # fmt: skip
def test_a_guess_hides_no_certain_job_from_a_script(for_cluster, plans, for_script):
    plan = planned([CHANGE._replace(is_proposed=True), *for_cluster], plans)
    assert [job.is_proposed for job in without_fallbacks(plan).jobs] == [True]
    assert [job.title for job in without_guesses(plan).jobs] == for_script


def test_a_script_gets_no_job_whose_objections_wait_for_a_guess():
    opening = repair(("ufw", "allow", "5405"), cures="FW001")._replace(is_proposed=True)
    refused = Prediction(objections=("the CIB of n2 would replace the one on n1",))
    plan = planned([CHANGE], {"n1": Plan((opening,), ())}, refused)
    assert [job.title for job in plan.jobs] == [opening.title, "change"]
    assert without_guesses(plan).jobs == ()


def test_a_change_that_two_nodes_have_planned_is_printed_once():
    plan = planned(plans=dict.fromkeys(("n1", "n2"), Plan((), (CHANGE,))))
    assert [len(own.procedures) for own in plan.by_node.values()] == [1, 0]
