"""When a job counts as verified, when it is rolled back, and when a rollback is withheld."""

from __future__ import annotations

import signal
from types import SimpleNamespace

import pytest

from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts import Unknown
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.finding import Severity
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.job_run import SETTLE_SECONDS, JobRun
from hadoctor.repair.observe.health import Approval, LiveLoss, LossKind
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.cib_aside import aside_repair
from hadoctor.repair.verify.client_requests import reports_refusal
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.work.actions import Execute
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import (
    NO_EVENT,
    CuredSymptom,
    Disruption,
    MakeFolder,
    Run,
)
from hadoctor.report.job_result import result_lines
from hadoctor.thing import resources
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import Cluster
from tests.repair.tables import table

from .fakes import (
    MOVE,
    OUTAGE,
    FakeCluster,
    FakeOperator,
    FakePlanner,
    FakeSession,
    FakeSessions,
    Fault,
    finding,
    repair,
    rollout,
    run_loop,
    stored_run,
    transfer,
)

KEPT, ROLLED_BACK = ["apply a", "keep a"], ["apply a", "roll back a"]
HARMFUL_ROLLBACK = Prediction(objections=("n2 would be fenced",))
EACH_CHANGE = pytest.mark.parametrize("job", [repair(), rollout()], ids=["repair", "rollout"])


def job_run(cluster, job, operator=None, scope=Scope.CLUSTER):
    planner = cluster.planner = FakePlanner(cluster, scope)
    here = cluster.access if scope is Scope.NODE else None
    sessions = FakeSessions(cluster, planner.diagnosis.snapshots.ssh_results, here)
    return JobRun(job, sessions, planner, operator or FakeOperator(), cluster.operations)


def carry_out(fault, *others, **state):
    cluster = FakeCluster([fault, *others], **state)
    result = job_run(cluster, fault.job).carry_out(ask=False)
    assert result.job == fault.job
    return cluster, result


def lose_n2(cluster):
    cluster.silent = ("n2",)


@pytest.mark.parametrize("state", [*Status, *RunState], ids=str)
@table(
    "fields, verified_states",
    {
        "nothing is wrong": ({}, {Status.KEPT, RunState.DONE}),
        "there is an objection": ({"why": "still found"}, set()),
        "the cluster is worse": ({"worse": ("db is down",)}, set()),
    },
)
def test_only_a_kept_job_without_objection_or_harm_is_verified(state, fields, verified_states):
    result = JobResult(repair(), "id", state, **fields)
    text = "\n".join(result_lines(result))
    assert result.verified == (state in verified_states)
    assert ("verified" in text) == result.verified
    assert all(value in text for value in (result.why, *result.worse))


@pytest.mark.parametrize("state", [*Status, *RunState], ids=str)
@pytest.mark.parametrize("worse", [(), ("db is down",)])
def test_only_a_rollback_that_leaves_no_harm_is_called_one(state, worse):
    text = next(result_lines(JobResult(repair(), "id", state, "no", worse)))
    assert ("rolled back" in text) == (state in (Status.UNDONE, RunState.UNDONE) and not worse)


@table(
    "undo, state, said, not_said",
    {
        "reversible and stuck": (("stop",), Status.STUCK, "rollback failed", "cannot be undone"),
        "irreversible and stuck": ((), Status.STUCK, "cannot be undone", "rollback failed"),
    },
)
def test_a_failure_says_whether_there_was_a_rollback(undo, state, said, not_said):
    job = repair()._replace(work=repair().work._replace(steps=(Run(("start",), NO_EVENT, undo),)))
    (line,) = result_lines(JobResult(job, "id", state))
    assert said in line
    assert not_said not in line


@pytest.mark.parametrize("job", [repair(), repair(node="n2"), rollout(), transfer("a")])
@pytest.mark.parametrize("helps", [True, False])
def test_a_job_is_kept_only_if_it_helps(job, helps):
    cluster, result = carry_out(Fault(job, helps))
    assert cluster.orders == (KEPT if helps else ROLLED_BACK)
    assert result.verified == helps
    assert ("still" in result.why) == (not helps)
    assert (result.identity, result.worse, result.interrupted) == ("id-a", (), False)
    assert set(cluster.planner.reports) == {job.node}
    # The node records the reason, so that the repair is not offered first again.
    assert cluster.reasons == ([result.why] if job.node else [])


@EACH_CHANGE
def test_a_new_error_causes_a_rollback_but_an_old_one_does_not(job):
    cluster, result = carry_out(Fault(job, new_error="RUN002"))
    assert cluster.orders == ROLLED_BACK
    assert "RUN002" in result.why
    assert carry_out(Fault(job), repair("c", code="RUN002"))[0].orders == KEPT


@table(
    "code, resource, expected",
    {
        "the refusal itself": ("RUN435", "db", True),
        "its cause": ("RUN434", "db", True),
        "the same about another service": ("RUN434", "web", False),
        "another error about it": ("RUN002", "db", False),
    },
)
def test_a_refusal_is_left_to_the_comparison_with_before(code, resource, expected):
    reported = finding(code)
    reported = reported._replace(finding=reported.finding._replace(about=resources(resource)))
    assert reports_refusal(reported, Requests((RequestResult("db", Outcome.REFUSED),))) is expected


@EACH_CHANGE
def test_a_refusal_that_only_shows_now_causes_no_rollback(job, monkeypatch):
    monkeypatch.setattr("hadoctor.repair.job_run.reports_refusal", lambda *_: True)
    cluster, result = carry_out(Fault(job, new_error="RUN435"))
    assert (cluster.orders, result.verified) == (KEPT, True)


@table(
    "cured, helps, new_error, expected",
    {
        "a fault behind the firewall": ("FW001", True, "RUN002", KEPT),
        "a new fault of the firewall": ("FW001", True, "FW002", ROLLED_BACK),
        "the same error after another repair": ("SEC003", True, "RUN002", ROLLED_BACK),
        "the firewall is still closed": ("FW001", False, "RUN002", ROLLED_BACK),
    },
)
def test_an_open_firewall_may_reveal_errors(cured, helps, new_error, expected):
    assert carry_out(Fault(repair(code=cured), helps, new_error=new_error))[0].orders == expected


@table(
    "joining, new_error, expected",
    {
        "a joining node brings a faulty CIB": (["n2"], "RES001", KEPT),
        "a joining node shows that the members use an old port": (["n2"], "CLU025", KEPT),
        "the ports differ although nobody joins": ([], "CLU025", ROLLED_BACK),
        "a joining node breaks the running cluster": (["n2"], "RUN002", ROLLED_BACK),
        "the CIB is faulty although nobody joins": ([], "RES001", ROLLED_BACK),
    },
)
def test_a_joining_node_may_reveal_errors(joining, new_error, expected):
    job = rollout(prediction=Prediction(joining=frozenset(joining)))
    assert carry_out(Fault(job, new_error=new_error))[0].orders == expected


@EACH_CHANGE
@pytest.mark.parametrize("kind", LossKind)
def test_a_loss_is_rolled_back_unless_that_would_not_end_it(job, kind):
    cluster, result = carry_out(Fault(job, losses=(LiveLoss(kind, "db", "OUTAGE of db"),)))
    assert not result.verified
    kept = "MOVE REPLICA INTERRUPTION FENCED UNIT REQUEST_AFTER_MOVE CONFIGURATION UNCHECKED"
    if kind.name in kept.split():
        assert (cluster.orders, result.why, result.worse) == (KEPT, "", ("OUTAGE of db",))
    else:
        assert (cluster.orders, result.why, result.worse) == (ROLLED_BACK, "OUTAGE of db", ())


@pytest.mark.parametrize("make_job", [repair, rollout])
@table(
    "disruption, prediction, loss, verified",
    {
        "a move in a failover": (Disruption.FAILOVER, Prediction(), MOVE, True),
        "a move in a restart": (Disruption.RESTART, Prediction(), MOVE, False),
        "an outage in a failover": (Disruption.FAILOVER, Prediction(), OUTAGE, False),
        "an outage that was shown to last": (
            Disruption.FAILOVER,
            Prediction(losses=frozenset([OUTAGE]), lasting_losses=(OUTAGE,)),
            OUTAGE,
            True,
        ),
        "an outage that was shown to end": (
            Disruption.FAILOVER,
            Prediction(losses=frozenset([OUTAGE])),
            OUTAGE,
            False,
        ),
    },
)
def test_only_the_losses_of_the_plan_are_accepted(make_job, disruption, prediction, loss, verified):
    job = make_job("a", disruption, prediction=prediction)
    cluster, result = carry_out(Fault(job, losses=(loss,)))
    assert result.verified == verified
    assert cluster.approvals == ([] if job.node else [Approval(disruption, prediction.losses)])


@pytest.mark.parametrize("make_job", [repair, rollout])
def test_after_a_rollback_even_an_accepted_move_is_harm(make_job):
    _, result = carry_out(Fault(make_job("a", Disruption.FAILOVER), helps=False, scars=(MOVE,)))
    assert result.worse == (MOVE.text,)


@pytest.mark.parametrize("job", [repair(), rollout(), transfer("a")])
def test_a_node_that_stops_answering_causes_a_rollback(job):
    cluster, result = carry_out(Fault(job, meanwhile=lose_n2))
    assert cluster.orders == ROLLED_BACK
    assert (result.why, *result.worse) == ("n2 no longer answers",) * 2


@table(
    "fault, expected",
    {
        "a step is refused": (Fault(repair(), answers={"apply": Status.UNCHANGED}), ["apply a"]),
        "a step fails": (Fault(repair(), answers={"apply": Status.UNDONE}), ["apply a"]),
        "the node is lost": (Fault(repair(), answers={"apply": Status.LOST}), ["apply a"]),
        "no key": (Fault(transfer("a"), answers={"apply": Status.UNCHANGED}), ["apply a"]),
        "the confirmation is lost": (Fault(repair(), answers={"keep": Status.LOST}), KEPT),
        "the rollback fails": (Fault(repair(), False, {"roll back": Status.STUCK}), ROLLED_BACK),
        "the rollback is lost": (Fault(repair(), False, {"roll back": Status.LOST}), ROLLED_BACK),
        "a rollout is refused": (
            Fault(rollout(), answers={"apply": RunState.REFUSED}),
            ["apply a"],
        ),
        "a rollout stays open": (
            Fault(rollout(), answers={"apply": RunState.RUNNING}),
            ["apply a"],
        ),
    },
)
def test_a_failure_on_the_node_is_the_result(fault, expected):
    cluster, result = carry_out(fault)
    ((verb, state),) = fault.answers.items()
    assert cluster.orders == expected
    assert (result.state, result.why, result.verified) == (state, f"cannot {verb}", False)


def test_a_repair_that_the_timer_has_rolled_back_is_not_verified():
    _, result = carry_out(Fault(repair(), answers={"keep": Status.UNDONE}))
    assert (result.state, result.verified) == (Status.UNDONE, False)
    assert result.why == "cannot keep"


def test_a_failed_rollback_reports_all_that_remains():
    answers = {"roll back": Status.STUCK}
    _, result = carry_out(Fault(repair(), False, answers, (OUTAGE,), new_error="RUN002"))
    assert result.worse == (OUTAGE.text, "new error: RUN002 RUN002 is wrong")


@table(
    "job, state, is_blamed",
    {
        "a refused repair": (repair(), Status.UNCHANGED, False),
        "a key that has not arrived": (transfer(), Status.UNCHANGED, False),
        "a refused rollout": (rollout(), RunState.REFUSED, False),
        "a repair that was begun": (repair(), Status.UNDONE, True),
    },
)
def test_a_job_that_changed_nothing_is_not_blamed(job, state, is_blamed):
    cluster = FakeCluster([Fault(job, answers={"apply": state})])
    run = job_run(cluster, job)
    lose_n2(cluster)
    assert bool(run.carry_out(ask=False).worse) == is_blamed


@table(
    "fault, expected, is_withheld",
    {
        "a repair that does not help": (Fault(repair(), helps=False), KEPT, True),
        "a repair that helps": (Fault(repair()), KEPT, False),
        "a copy, which no daemon uses yet": (Fault(transfer("a"), helps=False), ROLLED_BACK, False),
    },
)
def test_a_harmful_rollback_is_withheld(fault, expected, is_withheld):
    cluster, result = carry_out(fault, prediction=HARMFUL_ROLLBACK)
    assert cluster.orders == expected
    assert result.verified == fault.helps
    assert ("not rolled back, as n2 would be fenced" in result.why) == is_withheld


def test_the_gate_judges_the_commands_of_the_rollback_in_their_order():
    steps = (
        Run(("open",), NO_EVENT, ("close",)),
        MakeFolder("/x"),
        Run(("start",), NO_EVENT, ("stop",)),
    )
    job = repair(node="n2")._replace(work=repair().work._replace(steps=steps))
    cluster, _ = carry_out(Fault(job, helps=False))
    assert cluster.judged == [("n2", job.cures, [("stop",), ("close",)])]


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
@pytest.mark.parametrize("job", [repair(), transfer("a")])
def test_a_signal_rolls_a_job_back_without_marking_it_as_failed(job, number):
    cluster, result = carry_out(Fault(job, meanwhile=lambda _: signal.raise_signal(number)))
    assert (cluster.orders, cluster.reasons) == (ROLLED_BACK, [None])
    assert (result.interrupted, result.verified) == (True, False)
    assert number.name in result.why


def test_the_node_is_told_why_a_repair_is_withdrawn(monkeypatch):
    monkeypatch.setattr(FakeSession, "withdraw", FakeSession.decide)
    fault = Fault(repair(), meanwhile=lambda _: signal.raise_signal(signal.SIGTERM))
    cluster, result = carry_out(fault)
    assert cluster.reasons == [result.why]


def test_a_signal_does_not_force_a_harmful_rollback():
    fault = Fault(repair(), meanwhile=lambda _: signal.raise_signal(signal.SIGTERM))
    cluster, result = carry_out(fault, prediction=HARMFUL_ROLLBACK)
    assert (cluster.orders, result.verified) == (KEPT, False)


def test_a_signal_does_not_interrupt_a_rollback():
    cluster = FakeCluster([Fault(repair(), helps=False)])
    order = cluster.order

    def with_signal(verb, *arguments):
        if verb == "roll back":
            signal.raise_signal(signal.SIGTERM)
        return order(verb, *arguments)

    cluster.order = with_signal
    assert job_run(cluster, repair()).carry_out(ask=False).state is Status.UNDONE


RISKY = repair(may_disconnect=True)


@table(
    "fault, scope, ask, answers, expected",
    {
        "confirmed": (Fault(RISKY), Scope.NODE, True, [True], KEPT),
        "not confirmed": (Fault(RISKY), Scope.NODE, True, [False], ROLLED_BACK),
        "with --yes": (Fault(RISKY), Scope.NODE, False, [], KEPT),
        "over ssh, which proves the connection": (Fault(RISKY), Scope.CLUSTER, True, [], KEPT),
        "without that risk": (Fault(repair()), Scope.NODE, True, [], KEPT),
        "it does not help": (Fault(RISKY, helps=False), Scope.NODE, True, [], ROLLED_BACK),
        "it was not applied": (
            Fault(RISKY, answers={"apply": Status.UNCHANGED}),
            Scope.NODE,
            True,
            [],
            ["apply a"],
        ),
    },
)
def test_a_repair_that_could_cut_the_connection(fault, scope, ask, answers, expected):
    cluster, operator = FakeCluster([fault]), FakeOperator(*answers)
    result = job_run(cluster, fault.job, operator, scope).carry_out(ask=ask)
    assert (cluster.orders, operator.answers) == (expected, [])
    assert result.verified == (expected == KEPT)
    assert bool(result.why) == (expected != KEPT)
    assert (None in cluster.reasons) == (answers == [False])


def test_a_repair_with_a_timer_is_confirmed_before_the_losses_are_measured():
    cluster, result = carry_out(Fault(RISKY, losses=(OUTAGE,)))
    assert (cluster.orders, result.worse, result.verified) == (KEPT, (OUTAGE.text,), False)


@table(
    "job, limit",
    {
        "a repair": (repair(), repair().work.settle_seconds),
        "a rollout": (rollout(), SETTLE_SECONDS),
    },
)
@pytest.mark.parametrize("is_reacting", [True, False])
def test_the_verification_waits_while_the_cluster_reacts(job, limit, is_reacting, clock):
    _, result = carry_out(Fault(job), is_reacting=is_reacting)
    assert result.verified
    assert (clock.elapsed >= limit) == is_reacting
    assert clock.elapsed < limit + 15


@table(
    "direction, answer, losses, verified",
    {
        "finished": (RunState.RUNNING, RunState.DONE, (), True),
        "finished with an outage": (RunState.RUNNING, RunState.DONE, (OUTAGE,), False),
        "rolled back instead": (RunState.RUNNING, RunState.UNDONE, (), False),
        "interrupted again": (RunState.RUNNING, RunState.RUNNING, (), False),
        "refused": (RunState.RUNNING, RunState.REFUSED, (), False),
        "undone": (RunState.UNDOING, RunState.UNDONE, (), True),
        "undone with an outage": (RunState.UNDOING, RunState.UNDONE, (OUTAGE,), False),
        "stuck in its undo": (RunState.UNDOING, RunState.STUCK, (), False),
    },
)
def test_a_resumed_run_must_reach_its_own_goal(direction, answer, losses, verified):
    cluster, run = FakeCluster(answer=answer, losses=losses), stored_run(direction)
    result = job_run(cluster, rollout()).resume(run)
    assert (cluster.orders, cluster.approvals) == (
        [f"resume {run.identity}"],
        [Approval(Disruption.RELOAD)],
    )
    assert (result.job, result.state, result.verified) == (rollout(), answer, verified)
    assert result.worse == tuple(loss.text for loss in losses)
    # Its findings were not checked.
    assert "verified" not in next(result_lines(result))


@table("answer, verified", {
    "it runs again": (CommandResult(0, "ActiveState=active\n", ""), True),
    "it stays down": (CommandResult(0, "ActiveState=inactive\n", ""), False),
    "systemd does not answer": (Unknown("systemctl timed out"), False),
})  # fmt: skip
def test_a_resumed_run_must_bring_back_a_unit_that_it_had_stopped(answer, verified):
    cluster, nodes = FakeCluster(), Cluster("12").on("1", run=lambda *_, **__: answer)
    cluster.locked_access = nodes.access
    run = stored_run(dependents={"n1": ("corosync-notifyd.service",)})
    assert job_run(cluster, rollout()).resume(run).verified is verified


def with_work(job, **fields):
    return job._replace(work=job.work._replace(**fields))


@table("job, logouts", {
    "a small repair": (repair(), 0),
    "a firewall": (with_work(repair(), may_disconnect=True), 1),
    "a repair of the network": (with_work(repair(), steps=(Run(("nmcli",), NO_EVENT),)), 1),
    "a harmless command": (with_work(rollout(), actions=(Execute(("n1",), ("mkdir",)),)), 0),
    "a command": (with_work(rollout(), actions=(Execute(("n1",), ("ip",)),)), 1),
    "a restart": (rollout(), 0),
    "a copy": (transfer("a"), 0),
})  # fmt: skip
def test_what_is_verified_with_new_logins(job, logouts):
    cluster, _ = carry_out(Fault(job))
    assert cluster.logouts == logouts


def test_a_lock_out_is_rolled_back_although_the_node_still_answers():
    job = with_work(repair(), may_disconnect=True)
    cluster = FakeCluster([Fault(job)])
    cluster.lock_out = "refused"
    result = job_run(cluster, job).carry_out(ask=False)
    assert result.state is Status.UNDONE
    assert result.why == "n1 no longer answers a new connection: refused"


@pytest.mark.parametrize("is_accepted", [True, False])
def test_two_node_without_fencing_is_only_kept_if_that_was_accepted(is_accepted):
    risk = Risk("fencing is off", excuses="QUO005" if is_accepted else "")
    job = repair(code="QUO001", prediction=Prediction(risks=(risk,)))
    cluster = FakeCluster([Fault(job, new_error="QUO005")])
    assert job_run(cluster, job).carry_out(ask=True).verified == is_accepted


@table("command, affected, is_worse", {
    "a cleanup whose plan has named the move": (forced_cleanup("web", "n1"), "db", False),
    "its plan has named another": (forced_cleanup("web", "n1"), "ip", True),
    "any other repair": (("do", "a"), "db", True),
})  # fmt: skip
def test_a_move_after_a_failure(command, affected, is_worse):
    job = repair("a", Disruption.FAILOVER, prediction=Prediction(affected=frozenset([affected])))
    job = with_work(job, steps=(Run(command, NO_EVENT),))
    _, result = carry_out(Fault(job, helps=False, scars=(MOVE,)))
    assert bool(result.worse) == is_worse


def test_a_move_after_a_cleanup_is_harm_unless_a_failover_was_allowed():
    job = repair("a", Disruption.RESTART, prediction=Prediction(affected=frozenset(["db"])))
    job = with_work(job, steps=(Run(forced_cleanup("web", "n1"), NO_EVENT),))
    assert carry_out(Fault(job, helps=False, scars=(MOVE,)))[1].worse == (MOVE.text,)


def test_a_key_that_does_not_arrive_changes_nothing():
    key = with_work(transfer("a"), old=None, new=None)
    cluster, result = carry_out(Fault(key), silent=("n1",))
    assert (result.state, cluster.orders) == (Status.UNCHANGED, [])


def test_the_copy_of_a_text_needs_no_connection_to_its_origin():
    cluster = FakeCluster([transfer("a")])
    cluster.relay_key = lambda *_: pytest.fail("only a key is relayed")
    assert job_run(cluster, transfer("a")).carry_out(ask=False).verified


def test_a_cib_is_not_set_aside_unless_the_empty_one_is_ready(monkeypatch):
    def refuse(_sessions, node, call):
        raise RefusedError(f"{node}: {call} has failed")

    monkeypatch.setattr(FakeSessions, "ask", refuse)
    cluster = FakeCluster([repair()._replace(work=aside_repair("n1", is_running=False))])
    with pytest.raises(RefusedError, match="n1: prepare_empty_cib"):
        run_loop(cluster, Scope.NODE)
    assert cluster.orders == []


WARNING, ERROR = Severity.WARNING, Severity.ERROR


@table("severities, members, ssh, is_kept", {
    "corosync has passed before": ([WARNING], (2, 2), "refused", False),
    "and the node no longer answers at all": ([WARNING], (2, 2), "silent", False),
    "it was blocked": ([ERROR], (2, 2), "refused", True),
    "one of two ports was blocked": ([WARNING, ERROR], (2, 2), "refused", True),
    "a node has joined": ([WARNING], (2, 3), "refused", True),
    "the members are not known": ([WARNING], (0, 0), "refused", True),
    "ssh still works": ([WARNING], (2, 2), "works", True),
})  # fmt: skip
def test_the_rollback_of_an_opened_firewall(severities, members, ssh, is_kept):
    findings = tuple(map(finding, ("FW001", "FW003"), severities))
    cures = tuple(CuredSymptom(item.code, "") for item in findings)
    job = with_work(repair(), cures=cures, members_before=members[0])._replace(cures=cures)
    cluster = FakeCluster([Fault(job)])
    run = job_run(cluster, job)
    gate = SimpleNamespace(
        members_before=lambda *_: members[1],
        undo=lambda _node, cures, _commands: HARMFUL_ROLLBACK if cures else Prediction(),
    )
    run._operations = run._operations._replace(gate=lambda *_: gate)
    run._before = run._before._replace(findings=findings)
    run._lock_out = "refused" if ssh == "refused" else ""
    cluster.silent = ("n1",) if ssh == "silent" else ()
    cluster.planner.diagnose_again()
    assert bool(run._rollback_harm(job.work)) is is_kept


@table("job, losses, outages", {
    "the cluster is worse": (repair(), (MOVE,), ()),
    "an outage was accepted": (rollout(), (), (Outage("db", "db is down"),)),
    "the repair has moved a service":
        (repair("a", Disruption.FAILOVER, prediction=Prediction(losses=frozenset([MOVE]))), (), ()),
})  # fmt: skip
def test_a_job_that_disturbs_a_service_ends_with_a_diagnosis_of_the_settled_cluster(
    job, losses, outages
):
    cluster = FakeCluster([job])

    def settle(_accepted):
        cluster.faults.append(Fault(repair("c")))
        return losses

    cluster._baseline = lambda *_: SimpleNamespace(
        losses=settle, outages=outages, save_cibs=lambda _: None
    )
    job_run(cluster, job).carry_out(ask=False)
    assert [found.code for found in cluster.planner.diagnosis.report.findings] == ["RUN002"]


def test_a_yes_to_one_job_does_not_cover_a_risk_that_appears_meanwhile():
    cluster = FakeCluster([repair()])

    def slow_yes():
        cluster.faults = [Fault(repair(who="the clock may jump"))]
        return True

    run_loop(cluster, Scope.NODE, Consent(), FakeOperator(slow_yes, False))
    assert cluster.orders == []
