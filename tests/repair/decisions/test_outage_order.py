"""For a person, a cleanup is a trial: after the cure, before the end of a standby, and only once."""

from types import SimpleNamespace

import pytest

from hadoctor import thing
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine import Cause, Report
from hadoctor.facts.node.cluster import ClusterState, NodeState, Observation
from hadoctor.facts.node.redis_refusals import NO_CONNECTION, OUT_OF_MEMORY
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.finding import Severity
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.gate.prediction import Prediction, Risk, Unchecked
from hadoctor.repair.observe.down_services import down_services
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.permit import outage_order
from hadoctor.repair.permit.needs import Need, need_to_look
from hadoctor.repair.permit.outage_order import OutageOrder
from hadoctor.repair.verify.retries import Retry, RetryResult
from hadoctor.repair.verify.verification import why_unresolved
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.step import EDITS_CIB, CuredSymptom, Harm, Repair, Run
from hadoctor.scheduler.transition import ClusterAction
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.changes import patch
from tests.repair.fake_clock import fake_clock
from tests.repair.fake_cluster import APP, Cluster
from tests.repair.tables import table

from . import fakes

__all__ = ["fake_clock"]
ABOUT_APP = thing.resources("app")


def reported(code, severity=Severity.ERROR, about=()):
    found = fakes.finding(code, severity)
    return found._replace(finding=found.finding._replace(about=tuple(about)))


FAILED = reported("RUN044", about=ABOUT_APP)._replace(group="RUN006")
FINDINGS = (
    FAILED,
    reported("PCM005"),
    reported("RUN002"),
    reported("OPS005", Severity.WARNING),
    reported("SYS014", Severity.WARNING),
    reported("SEC003"),
)


def state(on="", failed="12", **fields) -> ClusterState:
    """`app` has failed on these nodes. `fields` are those of each failure."""
    failures = tuple(("app", "start", f"n{digit}") for digit in failed)
    cluster = Cluster("12").running(APP._replace(on=on)).having(failures=failures)
    polled = cluster.status.nodes["n1"].cluster
    return polled._replace(failures=tuple(item._replace(**fields) for item in polled.failures))


def diagnosis(*states: ClusterState) -> Diagnosis:
    """There is one state for each examined node."""
    members = [
        make_member(name, NodeSnapshot(name, 0.0, {}, {ClusterState: seen}), DEFAULT_TARGETS)
        for name, seen in zip(fakes.NODES, states, strict=False)
    ]
    found = [item for item in FINDINGS if item is not FAILED or states[0].failures]
    causes = [Cause(item, is_suspect=item.code == "OPS005") for item in found]
    report = SimpleNamespace(findings=found, causes=causes)
    return Diagnosis(report, Snapshots(tuple(members)))


DOWN, BACK = diagnosis(state()), diagnosis(state(on="1", failed="2"))
TIMED_OUT, SOUND = diagnosis(state(status="Timed Out")), diagnosis(state(on="1", failed=""))
GONE = state(on="1", failed="2", observed=(Observation("/srv exists now", is_gone=True),))
MENDED = diagnosis(state(on="1", failed="2"), GONE)
LASTING = state(failed="2", observed=(Observation("its unit is masked", is_lasting=True),))
KEPT_OUT = state(on="1", failed="2")._replace(nodes=(NodeState("n2", True, standby_on_fail=True),))


def cleanup(*nodes, starts_on="", losses=()) -> Job:
    steps = tuple(Run(forced_cleanup("app", node), EDITS_CIB) for node in nodes)
    cures = (CuredSymptom("RUN044", "", tuple(ABOUT_APP)),)
    reactions = (ClusterAction("start", "app", starts_on),) if starts_on else ()
    prediction = Prediction(reactions=reactions, losses=frozenset(losses))
    return Job("retry", Repair("retry", cures, (*steps, wait_step())), "n1", cures, prediction)


def edit(title, code, about=(), **fields) -> Job:
    cures = (CuredSymptom(code, "", tuple(about)),)
    return Job(title, Repair(title, cures, (Run(patch(), EDITS_CIB),)), "n1", cures, **fields)


RETRY = cleanup("n2", starts_on="n2")
STANDBY = edit("standby", "PCM005", who="root set it")
MOVE_BACK = cleanup("n2", starts_on="n2", losses=[LiveLoss(LossKind.MOVE, "app", "")])
TO_N2 = STANDBY._replace(prediction=Prediction(reactions=(ClusterAction("start", "app", "n2"),)))
OLD_DATA = Prediction(risks=(Risk("it may lose writes", harm=Harm.WRITES),))
RETRY_OF_OLD_REPLICA = RETRY._replace(prediction=RETRY.prediction.plus(OLD_DATA))
UNKNOWN_DATA = Prediction(unchecked=(Unchecked("it may lose writes", harm=Harm.WRITES),))
RETRY_OF_UNKNOWN_REPLICA = RETRY._replace(prediction=RETRY.prediction.plus(UNKNOWN_DATA))
RISKY_STANDBY = STANDBY._replace(prediction=UNKNOWN_DATA)
START = edit("start", "RES022", ABOUT_APP, who="root set it")
TIMEOUT = edit("timeout", "OPS005", ABOUT_APP)
CURE = fakes.repair("cure", code="RUN002")
WARNING = fakes.repair("warning", code="SYS014")
ERROR = fakes.repair("error", code="SEC003")
OWN_ERROR = edit("own", "SEC003", ABOUT_APP)
STARTING_WARNING = WARNING._replace(prediction=TO_N2.prediction)
ROLLOUT = ERROR._replace(title="rollout", work=Rollout("", (), ()), node="")
BLOCKED = SOUND._replace(
    report=SimpleNamespace(findings=[reported("RUN432")], causes=SOUND.report.causes)
)
PARTLY_BLOCKED = SOUND._replace(
    report=SimpleNamespace(
        findings=[reported("RUN432", Severity.WARNING)], causes=SOUND.report.causes
    )
)


def offered(jobs, *diagnoses, has_selection=False):
    order = OutageOrder()
    for latest in diagnoses:
        choice = order.choose(jobs, latest, has_selection=has_selection)
    return [job.title for job in order.in_order(choice.jobs, latest)]


@table("jobs, diagnoses, titles", {
    "the cure comes first": ([STANDBY, RETRY, CURE], [DOWN], ["cure", "retry", "standby"]),
    "so does a longer timeout": ([RETRY, TIMEOUT], [TIMED_OUT], ["timeout", "retry"]),
    "unless no timeout has run out": ([RETRY, TIMEOUT], [DOWN], ["retry"]),
    "a retry of older data comes last": ([RETRY_OF_OLD_REPLICA, STANDBY], [DOWN], ["standby", "retry"]),
    "so does one of unknown data": ([RETRY_OF_UNKNOWN_REPLICA, STANDBY], [DOWN], ["standby", "retry"]),
    "and the end of a standby": ([RISKY_STANDBY, START], [DOWN], ["start", "standby"]),
    "both are risky": ([RISKY_STANDBY, RETRY_OF_OLD_REPLICA], [DOWN], ["retry", "standby"]),
    "an unrelated error waits": ([ERROR, STANDBY, RETRY], [DOWN], ["retry", "standby"]),
    "also while a firewall keeps the clients out": ([ERROR, WARNING], [BLOCKED], []),
    "but not if it only may": ([ERROR], [PARTLY_BLOCKED], ["error"]),
    "a standby is then no obstacle": ([STANDBY], [BLOCKED], []),
    "unless its end moves the service": ([TO_N2], [BLOCKED], ["standby"]),
    "an error that names the service is offered": ([OWN_ERROR], [DOWN], ["own"]),
    "so is any change that starts it": ([STARTING_WARNING], [DOWN], ["warning"]),
    "a rollout waits": ([ROLLOUT], [DOWN], []),
    "until the service is back": ([ROLLOUT], [DOWN, BACK], ["rollout"]),
    "an unrelated warning waits": ([WARNING, RETRY], [DOWN], ["retry"]),
    "also once the service is back": ([WARNING, ERROR], [DOWN, BACK], ["error"]),
    "or has only moved": ([WARNING, ERROR], [BACK], ["error"]),
    "but not without a failure": ([WARNING], [SOUND], ["warning"]),
    "the standby stays once it is back": ([STANDBY], [DOWN, BACK], []),
    "without an outage, it is offered": ([STANDBY], [BACK], ["standby"]),
    "nothing would retry it": ([cleanup("n2"), STANDBY], [DOWN], ["standby"]),
    "nor once the service is back": ([cleanup("n2")], [DOWN, BACK], []),
    "a later run clears it": ([cleanup("n2")], [BACK], ["retry"]),
    "nothing else can end the outage": ([cleanup("n2")], [DOWN], ["retry"]),
    "a clone gets its instance back": ([RETRY], [DOWN, BACK], ["retry"]),
    "a retry would move the service again": ([MOVE_BACK], [DOWN, BACK], []),
    "so would one in a later run": ([MOVE_BACK], [BACK], []),
    "unless the cause is seen to be gone": ([MOVE_BACK], [MENDED], ["retry"]),
    "that also clears the other node in the same run": ([cleanup("n2")], [DOWN, MENDED], ["retry"]),
    "the failure keeps its node on standby": ([cleanup("n2")], [DOWN, diagnosis(KEPT_OUT)], ["retry"]),
    "the start after a standby may work": ([TO_N2], [DOWN], ["standby"]),
    "it must fail": ([TO_N2], [diagnosis(LASTING, LASTING)], []),
    "a resource was stopped on purpose": ([START], [DOWN], ["start"]),
    "but that stop has failed": ([START], [diagnosis(state(task="stop"))], []),
})  # fmt: skip
def test_what_a_person_is_offered_and_in_which_order(jobs, diagnoses, titles):
    assert offered(jobs, *diagnoses) == titles


def test_what_was_selected_is_offered_after_the_outage_too():
    jobs = [STANDBY, cleanup("n2"), WARNING]
    assert offered(jobs, DOWN, BACK, has_selection=True) == ["standby", "retry", "warning"]


@pytest.mark.parametrize("was_retry", [True, False])
def test_a_stopped_node_stays_off_only_if_a_retry_has_ended_the_outage(was_retry):
    start, order = fakes.repair("start", code="RUN002", who="root stopped it"), OutageOrder()
    order.choose([start], DOWN, has_selection=False)
    order.note_done(RETRY if was_retry else CURE)
    assert order.choose([start], BACK, has_selection=False).left_alone == (start,) * was_retry


@table("has_replicas", {"each replica has its own turn": True, "any other resource has one": False})
def test_a_run_tries_a_resource_once(has_replicas, monkeypatch):
    monkeypatch.setattr(outage_order, "has_replicas", lambda *_: has_replicas)
    order = OutageOrder()
    order.note_done(RETRY)
    other = cleanup("n1", starts_on="n1")
    assert order.choose([RETRY, other], DOWN, has_selection=False).jobs == (other,) * has_replicas


FAILED_AS_BEFORE = RetryResult("app", state().failures, is_same_error=True)


@table("result, job, has_selection, is_offered", {
    "the next replica has older data": (FAILED_AS_BEFORE, RETRY_OF_OLD_REPLICA, False, False),
    "the age of its data is unknown": (FAILED_AS_BEFORE, RETRY_OF_UNKNOWN_REPLICA, False, False),
    "it has every write": (FAILED_AS_BEFORE, RETRY, False, True),
    "the user has selected it": (FAILED_AS_BEFORE, RETRY_OF_OLD_REPLICA, True, True),
    "another error": (FAILED_AS_BEFORE._replace(is_same_error=False), RETRY_OF_OLD_REPLICA, False, True),
    "nothing has failed": (FAILED_AS_BEFORE._replace(failures=()), RETRY_OF_OLD_REPLICA, False, True),
    "another resource has": (FAILED_AS_BEFORE._replace(resource="db"), RETRY_OF_OLD_REPLICA, False, True),
})  # fmt: skip
def test_the_same_error_stops_retries_that_may_lose_writes(
    result, job, has_selection, is_offered, monkeypatch
):
    monkeypatch.setattr(outage_order, "has_replicas", lambda *_: True)
    order = OutageOrder()
    order.note_done(cleanup("n1", starts_on="n1"), result)
    choice = order.choose([job], DOWN, has_selection=has_selection)
    assert (choice.jobs, choice.after_same_error) == (((job,), ()) if is_offered else ((), (job,)))


@table("node, need", {"here": ("n1", None), "on the other node": ("n2", Need.CAUSE)})
def test_a_person_is_offered_ssh_to_the_node_that_knows_the_cause(node, need):
    assert need_to_look(RepairPlan(jobs=(cleanup(node),)), DOWN) is need


def retry_after(before: ClusterState, *nodes) -> Retry:
    return Retry(cleanup(*nodes), diagnosis(before).snapshots)


@table("now, failed_on, is_same, untried", {
    "it runs": (state(on="1", failed=""), [], True, ("n2",)),
    "the old failures are not cleared yet": (state(when="old"), [], True, ("n1", "n2")),
    "it fails in the same way": (state(when="new"), ["n1", "n2"], True, ()),
    "in another way": (state(failed="1", when="new", reason="other"), ["n1"], False, ("n2",)),
})  # fmt: skip
def test_what_a_cleanup_has_shown(now, failed_on, is_same, untried):
    retry = retry_after(state(when="old"), "n1", "n2")
    result = retry.result(diagnosis(now).snapshots)
    assert [failure.node for failure in result.failures] == failed_on
    assert (result.is_same_error, result.untried_nodes) == (is_same, untried)


@table("finding, now, is_excused", {
    "it runs on the tried node": (FAILED, state("1", "2", when="old"), True),
    "it is still down": (FAILED, state("", "2", when="old"), False),
    "the tried node has its failure": (FAILED, state("1", when="old"), False),
    "it has failed anew elsewhere": (FAILED, state("1", "2", when="new"), False),
    "another resource has failed": (reported("RUN006"), state("1", "2", when="old"), False),
    "another kind of error": (reported("SEC003", about=ABOUT_APP), state("1", "2", when="old"), False),
})  # fmt: skip
def test_a_retry_is_not_blamed_for_the_failures_that_it_keeps(finding, now, is_excused):
    retry = retry_after(state(when="old"), "n1")
    assert retry.excuses(finding, diagnosis(now).snapshots) is is_excused


def test_a_retry_is_blamed_for_a_failure_on_any_node_that_it_has_cleared():
    retry = retry_after(state(when="old"), "n1", "n2")
    assert not retry.excuses(FAILED, diagnosis(state("1", "2", when="old")).snapshots)


@table("at_the_end, untried", {
    "nothing has happened": (state(on="1", failed=""), ["n2"]),
    "a later job has started it there": (state(on="2", failed=""), []),
    "or has let it fail there": (state(on="1", failed="2"), []),
})  # fmt: skip
def test_which_cleared_nodes_the_ending_names(at_the_end, untried):
    result = RetryResult("app", untried_nodes=("n2",))
    assert result.still_untried(diagnosis(at_the_end).snapshots) == untried


@pytest.mark.parametrize(
    ("options", "reacts_for", "seconds"),
    [
        ({}, 0, 25),
        ({"is_hopeless": lambda: True}, 0, 0),
        ({"is_hopeless": lambda: True}, 10, 10),
        ({}, 60, 25),
        ({"is_patient": True}, 60, 80),
    ],
)
def test_how_long_a_failure_is_waited_for(options, reacts_for, seconds, clock):
    report = Report("", DEFAULT_TARGETS, (), (FAILED,), (), (), 0, 0, ())
    why = why_unresolved(
        RETRY.cures, report, lambda: report, 25, lambda: clock.elapsed < reacts_for, **options
    )
    assert (why.partition(":")[0], clock.elapsed) == ("still found", seconds)


REFUSED = RequestResult("app", Outcome.REFUSED, "timed out", "n1", sender="n1", port=80)


@table("results, is_down", {
    "its own node is refused": ([REFUSED], True),
    "only another node is": ([REFUSED._replace(sender="n2")], False),
    "both are": ([REFUSED._replace(sender="n2"), REFUSED], True),
    "another port answers": ([REFUSED, REFUSED._replace(outcome=Outcome.ANSWERED, port=443)], False),
})  # fmt: skip
def test_which_refusal_ends_the_protection_of_a_service(results, is_down):
    facts = {ClusterState: state(on="1", failed=""), Requests: Requests(tuple(results))}
    member = make_member("n1", NodeSnapshot("n1", 0.0, {}, facts), DEFAULT_TARGETS)
    assert ("app" in down_services(SOUND._replace(snapshots=Snapshots((member,))))) is is_down


@table(
    "refusal, is_down",
    {"it is full": (OUT_OF_MEMORY, False), "it takes no client": (NO_CONNECTION, True)},
)
def test_a_redis_that_still_answers_reads_stays_protected(refusal, is_down, monkeypatch):
    monkeypatch.setattr("hadoctor.diagnosis.services.pacemaker_name", lambda *_: "n1")
    running = RunningServices((RunningService("app", processes=1, refusal=refusal),))
    facts = {ClusterState: state(on="1", failed=""), RunningServices: running}
    member = make_member("n1", NodeSnapshot("n1", 0.0, {}, facts), DEFAULT_TARGETS)
    assert ("app" in down_services(SOUND._replace(snapshots=Snapshots((member,))))) is is_down
