"""Whether a person is offered a retry, which nodes it clears, and what a printed cleanup warns of."""

from types import SimpleNamespace

from hadoctor import thing
from hadoctor.command import instruction, sh
from hadoctor.repair import retry_planner
from hadoctor.repair.gate.cib_effects import cleanups_of
from hadoctor.repair.gate.jobs import RepairPlan
from hadoctor.repair.gate.prediction import Prediction, Risk, Unchecked
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.observe.last_primary import DataAges
from hadoctor.repair.plan.cib_prediction import CibPrediction
from hadoctor.repair.plan.failed_before import _retry_procedure
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.retry_offer import RetryOffer, retry_offer
from hadoctor.repair.typed_cleanups import with_typed_cleanups
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import EDITS_CIB, CuredSymptom, Disruption, Harm, Repair, Run
from tests.repair.fake_cluster import Resource
from tests.repair.tables import table

from .failed import SERVER, examined, failed_everywhere

UNKNOWN_AGENT = Resource("app", "")
WITH_UNIT = Resource("app", "", "ocf:heartbeat:asterisk")
REPLICA = Resource("app", "", promoted="")
RUNNING = SERVER._replace(on="1")
NOT_RUN = {"code": 4, "task": "stop", "reason": "unable to execute file"}
BOTH = ["n1 n2"]


def cleanup(nodes="12"):
    steps = (Run(forced_cleanup("app", f"n{digit}"), EDITS_CIB) for digit in nodes)
    return Repair("clear", (), (*steps, wait_step()), Disruption.FAILOVER, affected=("ip",))


def planned(resource, causes, *, nodes="12", copy_on="", plan=None, **fields):
    cluster = failed_everywhere(resource, nodes).on(copy_on, also="nginx")
    plan = plan or Plan((cleanup(nodes),), ())
    plan = retry_planner.with_retries(plan, examined(cluster, causes, **fields), cluster.access)
    assert plan.retries == plan.repairs
    return plan.retries


def cleared(*arguments, **options):
    repairs = planned(*arguments, **options)
    return [" ".join(item.node for item in cleanups_of(repair)) for repair in repairs]


@table("resource, causes, fields, interrupts, offer", {
    "nothing is known": (SERVER, "? ?", {}, False, RetryOffer.NOW),
    "the cause is in view on one node": (SERVER, "there ?", {}, False, RetryOffer.NOW),
    "on both": (SERVER, "there there", {}, False, RetryOffer.AFTER_CORRECTION),
    "a hard error": (RUNNING, "? ?", {"code": 5}, False, RetryOffer.NOW),
    "of a monitor": (SERVER, "? ?", {"code": 5, "task": "monitor"}, False, RetryOffer.BY_HAND),
    "a stop has timed out": (SERVER, "? ?", {"task": "stop"}, False, RetryOffer.NOW),
    "its agent could not be run": (SERVER, "? ?", NOT_RUN, False, RetryOffer.NOW),
    "it would move the service": (RUNNING, "? ?", {}, True, RetryOffer.ONLY_WITH_SELECT),
    "the cause is gone on one node": (RUNNING, "gone ?", {}, True, RetryOffer.ONLY_WITH_SELECT),
    "on each that is cleared": (RUNNING, "there gone", {}, True, RetryOffer.NOW),
    "only its address would move": (SERVER, "? ?", {}, True, RetryOffer.NOW),
    "a clone lacks an instance": (RUNNING._replace(clone=True), "? ?", {}, True, RetryOffer.NOW),
})  # fmt: skip
def test_when_a_retry_is_offered(resource, causes, fields, interrupts, offer):
    snapshots = examined(failed_everywhere(resource), causes, **fields)
    assert retry_offer("app", snapshots, interrupts=interrupts) is offer


@table("resource, causes, copy_on, expected", {
    "no cause is in view": (SERVER, "? ?", "", BOTH),
    "one node was not examined": (SERVER, "?", "", BOTH),
    "the cause is in view on n1": (SERVER, "there ?", "", ["n2"]),
    "n2 has a copy, which it takes over": (SERVER, "there ?", "2", ["n2"]),
    "n1 has a copy": (SERVER, "there ?", "1", BOTH),
    "only its agent finds a copy": (UNKNOWN_AGENT, "there ?", "", BOTH),
    "its agent would not start its unit": (WITH_UNIT, "there ?", "", BOTH),
    "it is in view on both": (UNKNOWN_AGENT, "there there", "", []),
    "no outage": (UNKNOWN_AGENT._replace(on="1"), "? ?", "", BOTH),
    "no outage, and the cause is in view": (UNKNOWN_AGENT._replace(on="1"), "there ?", "", ["n2"]),
})  # fmt: skip
def test_which_nodes_a_cleanup_tries(resource, causes, copy_on, expected):
    assert cleared(resource, causes, copy_on=copy_on) == expected


@table("copy_on, expected, affected", {
    "the node that starts it comes first": ("", ["n3 n2"], ("disk",)),
    "that start could come before the probe of a copy": ("2", ["n1 n2 n3"], ("ip",)),
})  # fmt: skip
def test_two_of_three_nodes_get_one_retry(copy_on, expected, affected, monkeypatch):
    nodes, moved = frozenset({"n3"}), frozenset({"disk"})
    after = CibPrediction((), Disruption.FAILOVER, affected=moved, start_nodes=nodes)
    monkeypatch.setattr(retry_planner, "predict_cleanup", lambda *_: after)
    assert cleared(SERVER, "there ? ?", nodes="123", copy_on=copy_on) == expected
    assert planned(SERVER, "there ? ?", nodes="123", copy_on=copy_on)[0].affected == affected


@table("causes, options, affected", {
    "all nodes": ("? ?", ["--resource=app"], ("ip",)),
    "one of them": ("there ?", ["--resource=app", "--node=n2"], ()),
})  # fmt: skip
def test_a_retry_is_one_command_with_a_prediction_for_its_own_nodes(causes, options, affected):
    (trial,) = planned(SERVER, causes)
    assert [list(step.do[3:]) for step in trial.steps] == [options]
    assert trial.affected == affected


@table("resource, code, start, expected", {
    "it keeps the resource off a sound node too": (SERVER, 6, ("app", "n3"), BOTH),
    "but it would start where the cause is": (SERVER, 6, ("app", "n1"), []),
    "only another resource would start": (SERVER, 6, ("ip", "n3"), []),
    "it only keeps it off its own node": (SERVER, 1, ("app", "n3"), []),
    "it runs": (RUNNING, 6, ("app", "n3"), []),
})  # fmt: skip
def test_a_failure_whose_cause_is_in_view(resource, code, start, expected, monkeypatch):
    after = CibPrediction((), Disruption.RESTART, starts=frozenset({start}))
    monkeypatch.setattr(retry_planner, "predict_cleanup", lambda *_: after)
    assert cleared(resource, "there there", code=code) == expected


@table("resource, newest, causes, expected", {
    "n1 was promoted last": (REPLICA, {"n1"}, "? ?", ["n1", "n2"]),
    "n2 was": (REPLICA, {"n2"}, "? ?", ["n2", "n1"]),
    "but cannot start": (REPLICA, {"n2"}, "? there", ["n1"]),
    "it is not known, so the agent chooses": (REPLICA, set(), "? ?", BOTH),
    "one runs, but is not promoted": (REPLICA._replace(on="1"), {"n2"}, "? ?", ["n2", "n1"]),
    "there is a primary": (REPLICA._replace(on="1", promoted="1"), {"n2"}, "? ?", BOTH),
})  # fmt: skip
def test_the_last_primary_is_tried_first(resource, newest, causes, expected, monkeypatch):
    monkeypatch.setattr(retry_planner, "data_ages", lambda *_: DataAges(frozenset(newest)))
    assert cleared(resource, causes) == expected


@table("newest, followers, causes, expected", {
    "the primary is known": ({"n3"}, {"n2"}, "? ? ?", ["n3", "n2", "n1"]),
    "it is not, so the agent chooses": (set(), {"n2"}, "? ? ?", ["n1 n2 n3"]),
    "only the follower can start": (set(), {"n2"}, "there ? there", ["n2"]),
})  # fmt: skip
def test_a_follower_is_tried_after_the_last_primary(
    newest, followers, causes, expected, monkeypatch
):
    monkeypatch.setattr(
        retry_planner, "data_ages", lambda *_: DataAges(newest, followers=followers)
    )
    assert cleared(REPLICA, causes, nodes="123") == expected


@table("resource, causes, fields, expected", {
    "during the outage": (SERVER, "? ?", {}, BOTH),
    "while it runs": (RUNNING, "? ?", {}, BOTH),
    "not where the cause is in view": (RUNNING, "there gone", {}, ["n2"]),
    "nor if a copy may be left": (SERVER, "? ?", {"code": 5, "task": "monitor"}, []),
})  # fmt: skip
def test_a_cleanup_that_a_script_does_not_get_is_offered(resource, causes, fields, expected):
    procedure = _retry_procedure(cleanup(), SimpleNamespace(why="it failed again"))
    assert cleared(resource, causes, plan=Plan((), (procedure,)), **fields) == expected


MOVES = Prediction(losses=frozenset({LiveLoss(LossKind.MOVE, "ip", "")}))
RESTARTS = Prediction(losses=frozenset({LiveLoss(LossKind.INTERRUPTION, "site", "")}))
PROBES = Prediction(unchecked=(Unchecked("", harm=Harm.RESTART, subjects=("app",)),))


def typed(causes, prediction, procedures=(), **fields):
    snapshots = examined(failed_everywhere(SERVER), causes, **fields)
    gate = SimpleNamespace(repair=lambda *_: prediction)
    plan = RepairPlan(by_node={"n1": Plan((), procedures)})
    return with_typed_cleanups(plan, snapshots, gate)


@table("prediction, warning, is_suggested", {
    "nothing happens": (Prediction(), "", True),
    "a move and a restart":
        (MOVES.plus(RESTARTS), "it will move ip, with a short outage; it will interrupt site", True),
    "a probe may fail": (PROBES, "it may restart app", True),
    "that adds nothing to a move": (PROBES.plus(MOVES), "it will move ip, with a short outage", True),
    "the start may fail": (Prediction(risks=(Risk("an outage", harm=Harm.OUTAGE),)), "", True),
    "writes may be lost": (Prediction(risks=(Risk("old data", harm=Harm.WRITES),)), "old data", False),
    "or that is unknown":
        (Prediction(unchecked=(Unchecked("its age", harm=Harm.WRITES),)), "its age", False),
    "a remark has no stake": (Prediction(unchecked=(Unchecked("a remark"),)), "", True),
    "the gate objects": (Prediction(objections=("a second copy",)), "a second copy", False),
})  # fmt: skip
def test_a_printed_cleanup_passes_the_gate(prediction, warning, is_suggested):
    (printed,) = typed("there there", prediction).typed_cleanups
    assert printed == ("app", (forced_cleanup("app", ""),), warning, is_suggested)


@table("causes, options", {
    "a retry is offered": ("there ?", {}),
    "a copy may be left": ("there there", {"task": "stop"}),
})  # fmt: skip
def test_no_cleanup_is_suggested(causes, options):
    assert typed(causes, Prediction(), **options).typed_cleanups == ()


@table("resource, is_cleanup, prediction, is_warned", {
    "its cleanup moves a service": ("app", True, MOVES, True),
    "it does not": ("app", True, Prediction(), False),
    "the cleanup of another resource": ("db", True, MOVES, False),
    "another procedure": ("app", False, MOVES, False),
})  # fmt: skip
def test_the_steps_for_a_cleanup_begin_with_its_prediction(
    resource, is_cleanup, prediction, is_warned
):
    cures = (CuredSymptom("RUN044", "", thing.resources(resource)),)
    procedure = Procedure(
        "clear", cures, "", (instruction("", sh("clear")),), is_cleanup=is_cleanup
    )
    plan = typed("? ?", prediction, (procedure,))
    assert ("will move ip" in plan.by_node["n1"].procedures[0].lines[0]) is is_warned
    assert not any(item.is_suggested for item in plan.typed_cleanups)
