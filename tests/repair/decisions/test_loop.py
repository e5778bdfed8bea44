"""Which jobs a run of repairs starts, in which order, and when it ends."""

from __future__ import annotations

import signal

import pytest

from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.run_record import RunOutcome, RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.journal import EntryState
from hadoctor.repair.permit import events
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.actions import InMaintenance
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import (
    NO_EVENT,
    Disruption,
    Run,
)
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import (
    ALLOW_ALL,
    MOVE,
    NODES,
    OUTAGE,
    FakeCluster,
    FakeOperator,
    Fault,
    journal_entry,
    repair,
    rollout,
    run_loop,
    stored_run,
    transfer,
)

A, B, C = repair("a"), repair("b"), repair("c")


def applied(cluster):
    return [order.removeprefix("apply ") for order in cluster.orders if order.startswith("apply")]


@table(
    "scope, expected, locks",
    {
        "--fix": (Scope.NODE, ["a"], ["n1"]),
        "--all --fix": (Scope.FILES, ["copy"], ["n1", "n2"]),
        "--fix-cluster": (Scope.CLUSTER, ["copy", "a", "b", "c"], ["n1", "n2"]),
    },
)
def test_a_scope_does_no_more_than_its_jobs(scope, expected, locks):
    cluster = FakeCluster([transfer(), A, repair("b", node="n2"), rollout("c")])
    outcome = run_loop(cluster, scope)
    assert cluster.orders == [f"{verb} {title}" for title in expected for verb in ("apply", "keep")]
    assert cluster.locks == locks
    assert [result.job.title for result in outcome.results if result.verified] == expected
    assert [job.title for job in outcome.first_plan.jobs] == expected
    assert (outcome.last_plan.jobs, outcome.failed) == ((), False)


@pytest.mark.parametrize("scope", Scope)
def test_a_healthy_cluster_is_left_alone(scope):
    cluster = FakeCluster()
    outcome = run_loop(cluster, scope)
    assert (cluster.orders, outcome.shown, outcome.failed) == ([], (), False)
    assert outcome.first_plan is not None


@table("scope", {"the cluster": Scope.CLUSTER, "files": Scope.FILES})
def test_the_next_plan_is_made_through_the_locked_connections(scope):
    """Those of a lock see each change, whereas the others read the state only once."""
    cluster = FakeCluster([transfer()])
    run_loop(cluster, scope)
    assert cluster.planner.accesses[-1] is cluster.locked_access


def test_a_failed_rollout_is_followed_by_a_new_diagnosis():
    cluster = FakeCluster(runs=(stored_run(),), answer=RunState.STUCK)
    cluster.at_lock = lambda: cluster.faults.append(Fault(A))
    run_loop(cluster, Scope.CLUSTER)
    assert [found.code for found in cluster.planner.diagnosis.report.findings] == [A.cures[0].code]


def test_a_job_may_reveal_the_next_one():
    cluster, operator = FakeCluster([A, Fault(B, after="a")]), FakeOperator()
    outcome = run_loop(cluster, Scope.NODE, ALLOW_ALL, operator)
    assert (applied(cluster), outcome.shown) == (["a", "b"], (A, B))
    assert [made[2:4] for made in operator.told(events.PlanMade)] == [
        ((A,), True),
        ((B,), False),
        ((), False),
    ]


def test_each_job_that_may_undo_planned_work_needs_its_own_answer():
    jobs = tuple(job._replace(who="root set it") for job in (A, B, C))
    cluster = FakeCluster([*jobs])
    outcome = run_loop(cluster, Scope.NODE, Consent(), FakeOperator(True, False, True))
    assert (applied(cluster), outcome.shown, outcome.failed) == (["a", "c"], jobs, False)


@table("consent, answers", {"asked": (Consent(), (True, True)), "--yes": (ALLOW_ALL, ())})
def test_keeping_a_risky_repair_is_confirmed_unless_yes_is_given(consent, answers):
    cluster = FakeCluster([repair(may_disconnect=True)])
    run_loop(cluster, Scope.NODE, consent, FakeOperator(*answers))
    assert cluster.orders == ["apply a", "keep a"]


@table(
    "scope, first, goes_on",
    {
        "one node, a clean rollback": (Scope.NODE, Fault(A, helps=False), True),
        "one node, a refusal": (Scope.NODE, Fault(A, answers={"apply": Status.UNCHANGED}), True),
        "one node, harm after a rollback": (Scope.NODE, Fault(A, False, scars=(OUTAGE,)), False),
        "one node, a kept repair with harm": (Scope.NODE, Fault(A, losses=(MOVE,)), False),
        "one node, a signal": (
            Scope.NODE,
            Fault(A, meanwhile=lambda _: signal.raise_signal(signal.SIGINT)),
            False,
        ),
        "the cluster, a clean rollback": (Scope.CLUSTER, Fault(A, helps=False), False),
        "the cluster, a kept repair with harm": (Scope.CLUSTER, Fault(A, losses=(MOVE,)), False),
        "files, a clean rollback": (Scope.FILES, Fault(transfer("a"), helps=False), False),
    },
)
def test_what_follows_a_failure(scope, first, goes_on):
    second = transfer("b") if scope is Scope.FILES else B
    cluster, operator = FakeCluster([first, second]), FakeOperator()
    outcome = run_loop(cluster, scope, ALLOW_ALL, operator)
    assert applied(cluster) == (["a", "b"] if goes_on else ["a"])
    assert operator.told(events.JobNotTried) == ([] if goes_on else [(second,)])
    assert outcome.failed


@table("losses", {"the second job does harm": (MOVE,), "none does": ()})
def test_the_cluster_is_worse_if_any_job_has_left_it_so(losses):
    outcome = run_loop(FakeCluster([A, Fault(B, losses=losses)]), Scope.NODE)
    assert outcome.is_worse == bool(losses)


@table("is_retry, expected", {"a trial": (True, ["a", "b"]), "another job": (False, ["a"])})
def test_a_run_for_the_cluster_only_goes_on_after_a_failed_retry(is_retry, expected):
    cluster = FakeCluster([Fault(A._replace(is_retry=is_retry), helps=False), B])
    run_loop(cluster, Scope.CLUSTER)
    assert applied(cluster) == expected


@pytest.mark.parametrize("helps", [True, False])
def test_only_a_verified_copy_counts_as_installed(helps):
    cluster = FakeCluster([Fault(transfer(), helps), A])
    run_loop(cluster, Scope.CLUSTER)
    assert cluster.planner.installed == ([transfer().work] if helps else [])


@table("first, answers, expected", {
    "a copy is applied": (transfer("a"), (True, True), ["a", "b", "c"]),
    "a copy is declined": (transfer("a"), (False, True), ["c"]),
    "the firewall is opened": (repair(code="FW001"), (True, True), ["a", "b", "c"]),
    "the firewall stays closed": (repair(code="FW001"), (False, True), ["c"]),
    "another repair is declined": (A, (False, True), ["b", "c"]),
})  # fmt: skip
def test_a_rollout_waits_for_its_prerequisites(first, answers, expected):
    first = first._replace(who="it has a prompt of its own")
    cluster, operator = FakeCluster([first, rollout("b"), C]), FakeOperator(*answers)
    run_loop(cluster, Scope.CLUSTER, Consent(), operator)
    assert applied(cluster) == expected
    assert operator.told(events.JobBlocked) == ([] if "b" in expected else [(rollout("b"), first)])


@table(
    "scope, jobs, unlockable, expected, failed",
    {
        "this node": (Scope.NODE, [A], "n1", [], True),
        "the receiver of a file": (Scope.FILES, [transfer()], "n2", [], True),
        "the source of a file": (Scope.FILES, [transfer()], "n1", ["copy"], False),
        "one node of the cluster": (Scope.CLUSTER, [A, repair("b", node="n2")], "n1", ["b"], False),
    },
)
def test_a_node_without_a_lock_is_not_changed(scope, jobs, unlockable, expected, failed):
    cluster, operator = FakeCluster(jobs, unlockable=(unlockable,)), FakeOperator()
    outcome = run_loop(cluster, scope, ALLOW_ALL, operator)
    assert (applied(cluster), outcome.failed) == (expected, failed)
    refused = [(job, "no answer" in why) for job, why in operator.told(events.JobRefused)]
    assert refused == [(job, True) for job in jobs if job.node == unlockable]


@pytest.mark.parametrize("scope", Scope)
def test_nothing_is_changed_during_another_run(scope):
    cluster = FakeCluster([transfer(), A], locked_by_another_run=True)
    with pytest.raises(RefusedError):
        run_loop(cluster, scope)
    assert cluster.orders == []


@table(
    "jobs_afterwards, expected",
    {
        "nothing changes": ([A], ["a"]),
        "somebody repairs it": ([], []),
        "it needs other steps": (
            [A._replace(work=A.work._replace(steps=(Run(("x",), NO_EVENT),)))],
            [],
        ),
        "it would move a resource": ([A._replace(work=A.work._replace(preview=("moves",)))], []),
    },
)
def test_an_answer_counts_only_for_the_plan_that_was_shown(jobs_afterwards, expected):
    cluster = FakeCluster([A])

    def answer_late():
        cluster.faults = [*map(Fault, jobs_afterwards)]
        return True

    is_asked_again = jobs_afterwards not in ([], [A])
    operator = FakeOperator(answer_late, *[False] * is_asked_again)
    outcome = run_loop(cluster, Scope.NODE, Consent(), operator)
    assert (applied(cluster), outcome.failed) == (expected, False)
    assert [event.job for event in operator.told(events.JobRefused)] == (
        [] if jobs_afterwards else [A]
    )


@table(
    "scope, state, expected, failed",
    {
        "one node, rolled back": (Scope.NODE, EntryState.UNDONE, ["a"], False),
        "one node, stuck": (Scope.NODE, EntryState.STUCK, ["a"], True),
        "files, rolled back": (Scope.FILES, EntryState.UNDONE, ["copy"], False),
        "files, stuck": (Scope.FILES, EntryState.STUCK, [], True),
        "the cluster, stuck": (Scope.CLUSTER, EntryState.STUCK, ["copy", "a"], False),
    },
)
def test_after_an_interrupted_repair(scope, state, expected, failed):
    node, entry = "n1" if scope is Scope.NODE else "n2", journal_entry("old", state)
    cluster, operator = FakeCluster([transfer(), A], recovered={node: (entry,)}), FakeOperator()
    outcome = run_loop(cluster, scope, ALLOW_ALL, operator)
    assert (applied(cluster), outcome.failed) == (expected, failed)
    assert operator.told(events.RepairRecovered) == [(node, entry)]


@pytest.mark.parametrize("before", [[], [A]], ids=["no plan", "an outdated plan"])
def test_the_rollback_of_an_interrupted_repair_leads_to_a_new_plan(before):
    cluster = FakeCluster(before, recovered={"n1": (journal_entry("old", EntryState.UNDONE),)})
    cluster.at_lock = lambda: setattr(cluster, "faults", [Fault(B)])
    run_loop(cluster, Scope.NODE)
    assert applied(cluster) == ["b"]


def test_a_rollback_on_one_of_two_nodes_leads_to_a_new_diagnosis():
    cluster = FakeCluster([A], recovered={"n2": (journal_entry("old", EntryState.UNDONE),)})
    cluster.at_lock = lambda: setattr(cluster, "faults", [Fault(B)])
    run_loop(cluster, Scope.CLUSTER)
    assert applied(cluster) == ["b"]


OLD = stored_run(identity="old")
STOPS_ALL = stored_run(identity="old", job=rollout(stops=NODES))
MOVES = {"prediction": Prediction(losses=frozenset([MOVE]))}
RESUMED = ["resume old", "apply a", "keep a"]


@table(
    "run, state, consent, answers, expected",
    {
        "it is finished first": (OLD, {}, ALLOW_ALL, (), RESUMED),
        "its undo is finished": (OLD._replace(state=RunState.UNDOING), {}, ALLOW_ALL, (), RESUMED),
        "it is confirmed": (OLD, {}, Consent(), (True, True), RESUMED),
        "it is declined": (OLD, {}, Consent(), (False,), []),
        "it disrupts too much": (OLD, {}, Consent(yes=True), (), []),
        "its rest moves a resource": (
            OLD,
            MOVES,
            Consent(yes=True, allowed=Disruption.RESTART),
            (),
            [],
        ),
        "that move is allowed": (OLD, MOVES, ALLOW_ALL, (), RESUMED),
        "it stops all nodes": (STOPS_ALL, {}, ALLOW_ALL, (), []),
        "it may stop all nodes": (
            STOPS_ALL,
            {},
            ALLOW_ALL._replace(stop_cluster="web"),
            (),
            RESUMED,
        ),
        "its records differ": (OLD._replace(why_blocked="they differ"), {}, ALLOW_ALL, (), []),
        "it fails": (OLD, {"answer": RunState.STUCK}, ALLOW_ALL, (), ["resume old"]),
        "it does harm": (OLD, {"losses": (OUTAGE,)}, ALLOW_ALL, (), ["resume old"]),
    },
)
def test_nothing_is_repaired_before_an_interrupted_rollout(run, state, consent, answers, expected):
    cluster, operator = FakeCluster([A], runs=(run,), **state), FakeOperator(*answers)
    outcome = run_loop(cluster, Scope.CLUSTER, consent, operator)
    assert (cluster.orders, outcome.failed) == (expected, expected != RESUMED)
    assert outcome.shown[0].title.startswith("undo") == (run.state is RunState.UNDOING)
    assert cluster.judged == ([] if run.why_blocked else [(run,)])
    refused = [event.run for event in operator.told(events.InterruptedRunRefused)]
    assert refused == ([] if expected else [run])


IN_MAINTENANCE = OLD._replace(rollout=OLD.rollout._replace(actions=(InMaintenance(()),)), held=(0,))


@table("run, consent, still_holds, expected", {
    "it is not allowed to go on": (IN_MAINTENANCE, Consent(yes=True), False, True),
    "the same without maintenance mode": (OLD, Consent(yes=True), False, False),
    "it is interrupted again": (IN_MAINTENANCE, ALLOW_ALL, True, True),
    "it ends the mode before that": (IN_MAINTENANCE, ALLOW_ALL, False, False),
})  # fmt: skip
def test_the_outcome_knows_that_maintenance_mode_is_left_on(run, consent, still_holds, expected):
    cluster = FakeCluster(runs=(run,))
    cluster._resume_run = lambda *_: RunOutcome("old", RunState.RUNNING, "n2 is lost", still_holds)
    outcome = run_loop(cluster, Scope.CLUSTER, consent)
    assert (outcome.failed, outcome.has_left_maintenance) == (True, expected)


@pytest.mark.parametrize("state", [RunState.DONE, RunState.UNDONE, RunState.STUCK])
def test_a_run_that_has_ended_is_not_resumed(state):
    cluster = FakeCluster([A], runs=(stored_run(state),))
    run_loop(cluster, Scope.CLUSTER)
    assert cluster.orders == ["apply a", "keep a"]


@table(
    "answer, expected",
    {
        "it succeeds": (None, ["resume old", "resume new"]),
        "it fails": (RunState.STUCK, ["resume old"]),
    },
)
def test_a_second_interrupted_rollout_depends_on_the_first(answer, expected):
    cluster = FakeCluster(runs=(OLD, stored_run(identity="new")), answer=answer)
    run_loop(cluster, Scope.CLUSTER)
    assert cluster.orders == expected


def test_plain_fix_repairs_its_node_beside_an_interrupted_rollout():
    cluster = FakeCluster([A], runs=(OLD,))
    run_loop(cluster, Scope.NODE)
    assert cluster.orders == ["apply a", "keep a"]


def test_no_file_is_copied_over_an_interrupted_rollout():
    cluster, operator = FakeCluster([transfer()], runs=(OLD,)), FakeOperator()
    outcome = run_loop(cluster, Scope.FILES, ALLOW_ALL, operator)
    (refused,) = operator.told(events.InterruptedRunRefused)
    assert (cluster.orders, outcome.failed) == ([], True)
    assert "--fix-cluster" in refused.why


@table(
    "peers, expected", {"its own share": (("n2",), ["resume old"]), "a run of all nodes": ((), [])}
)
def test_without_ssh_a_node_only_resumes_its_share(peers, expected):
    cluster = FakeCluster(runs=(OLD._replace(rollout=OLD.rollout._replace(peers=peers)),))
    run_loop(cluster, Scope.WITHOUT_SSH)
    assert cluster.orders == expected


@pytest.mark.parametrize("state", [RunState.RUNNING, RunState.DONE])
def test_a_dry_run_shows_an_interrupted_rollout_instead_of_a_plan(state):
    run = stored_run(state)
    cluster, operator = FakeCluster([A], runs=(run,), unlockable=("n2",)), FakeOperator()
    outcome = run_loop(cluster, Scope.CLUSTER, ALLOW_ALL._replace(dry_run=True), operator)
    assert (cluster.orders, cluster.locks) == ([], [])
    assert [job.work for job in outcome.shown] == [run.rollout if run.is_unfinished else A.work]
    assert operator.told(events.InterruptedRunLeft) == ([(run,)] if run.is_unfinished else [])
    assert [event.node for event in operator.told(events.HistoryUnread)] == ["n2"]
