"""What becomes of a job if a resource fails while it is verified."""

from types import SimpleNamespace

from hadoctor.facts.node.cluster import ClusterState, Failure
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.verify.new_starts import MAX_WATCH, MonitorResult
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.step import NO_EVENT, ClusterEvent, Run
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP, Cluster
from tests.repair.tables import table

from .fakes import OUTAGE, FakeCluster, Fault, repair, run_loop

KEPT, ROLLED_BACK = ["apply a", "keep a"], ["apply a", "roll back a"]
DOWN, UNMANAGED = APP._replace(on=""), APP._replace(flags={"managed": "false"})
START = Failure("app", "start", "n1", 1, when="noon")
MONITOR = Failure("app", "monitor", "n1", 7, interval=20_000, when="noon")


def state(resource, *failures):
    return Cluster("12").running(resource).status.nodes["n1"].cluster._replace(failures=failures)


def again(failure):
    return failure._replace(when="later")


def failure_of(resource):
    return LiveLoss(LossKind.FAILURE, resource, f"{resource} has failed")


def job_with(step, **fields):
    job = repair(**fields)
    return job._replace(work=job.work._replace(steps=(step,)))


def cleanup(resource="app", node="n1", *, is_retry=True, title="a"):
    return job_with(Run(forced_cleanup(resource, node), NO_EVENT), is_retry=is_retry, title=title)


class ChangingCluster(FakeCluster):
    """Pacemaker shows the state `before` until a job is applied, and then the one that `after` returns."""

    is_compared = False
    """Whether the job has waited for the cluster to settle, in order to measure the losses."""

    def __init__(self, faults, before, after, **fields):
        super().__init__(faults, **fields)
        self._before, self._after = before, after

    @property
    def _state(self):
        return self._after(self) if "apply a" in self.orders else self._before

    def diagnosis(self, scope):
        diagnosis = super().diagnosis(scope)
        (node,) = diagnosis.snapshots.members
        subject = node.subject._replace(facts=node.facts.with_({ClusterState: self._state}))
        members = (node._replace(inputs=(subject,)),)
        return diagnosis._replace(snapshots=diagnosis.snapshots._replace(members=members))

    def _poll(self, _access, _names):
        answer = self._state and ("n1", SimpleNamespace(cluster=self._state))
        return SimpleNamespace(pacemaker=lambda: answer)

    def _baseline(self, access, notify):
        baseline = super()._baseline(access, notify)
        measure = baseline.losses

        def losses(accepted):
            self.is_compared = True
            return measure(accepted)

        baseline.losses = losses
        return baseline


def first_result(cluster):
    return run_loop(cluster, Scope.NODE).results[0]


END_OF_MAINTENANCE = job_with(Run(("end",), (ClusterEvent.END_OF_MAINTENANCE,), ("begin",)))


@table("job, has_failed, orders", {
    "a resumed monitor finds it stopped": (END_OF_MAINTENANCE, lambda _: True, KEPT),
    "it does so only while the cluster settles": (END_OF_MAINTENANCE, lambda now: now.is_compared, KEPT),
    "nothing had stopped": (END_OF_MAINTENANCE, lambda _: False, ROLLED_BACK),
    "the job ends no maintenance": (repair(), lambda _: True, ROLLED_BACK),
})  # fmt: skip
def test_an_outage_during_a_recovery_is_reported_but_not_rolled_back(job, has_failed, orders):
    cluster = ChangingCluster(
        [Fault(job, losses=(OUTAGE,))],
        state(UNMANAGED),
        lambda now: state(APP, MONITOR) if has_failed(now) else state(APP),
    )
    result = first_result(cluster)
    assert cluster.orders[-2:] == orders
    assert not result.verified
    assert OUTAGE.text in (result.why, *result.worse)


@table("loss, is_verified", {
    "its own failure": (failure_of("app"), True),
    "the failure of another resource": (failure_of("db"), False),
})  # fmt: skip
def test_only_the_recovery_itself_is_no_loss(loss, is_verified):
    fault = Fault(END_OF_MAINTENANCE, losses=(loss,))
    cluster = ChangingCluster([fault], state(UNMANAGED), lambda _: state(APP, MONITOR))
    assert first_result(cluster).verified is is_verified


RARE_MONITOR = MONITOR._replace(interval=int(MAX_WATCH + 1) * 1000)


@table("old, dies_after, is_verified, monitor", {
    "it passes its monitor": (MONITOR, 999, True, MonitorResult.PASSED),
    "it dies before that": (MONITOR, 15, False, MonitorResult.FAILED),
    "its monitor is too rare to wait for": (RARE_MONITOR, 15, True, MonitorResult.PENDING),
})  # fmt: skip
def test_a_new_start_must_pass_the_monitor_that_had_failed(
    old, dies_after, is_verified, monitor, clock
):
    cluster = ChangingCluster(
        [cleanup()],
        state(DOWN, old),
        lambda _: state(APP) if clock.elapsed < dies_after else state(DOWN, again(old)),
    )
    result = first_result(cluster)
    assert (result.verified, result.starts[0].monitor) == (is_verified, monitor)
    assert bool(result.retry.failures) is not is_verified


def test_a_failure_is_still_seen_after_a_poll_without_an_answer(clock):
    def afterwards(_):
        if clock.elapsed < 10:
            return state(APP)
        return None if clock.elapsed < 20 else state(DOWN, again(MONITOR))

    assert not first_result(ChangingCluster([cleanup()], state(DOWN, MONITOR), afterwards)).verified


@table("afterwards, waits", {
    "it has failed again": (state(DOWN, again(START)), False),
    "it has not been started yet": (state(DOWN), True),
})  # fmt: skip
def test_a_new_failure_ends_the_wait_for_a_cleanup(afterwards, waits, clock):
    job = cleanup()
    cluster = ChangingCluster([Fault(job, helps=False)], state(DOWN, START), lambda _: afterwards)
    assert not first_result(cluster).verified
    assert (clock.elapsed >= job.work.settle_seconds) is waits


@table("is_retry, is_verified", {"a trial": (True, True), "another cleanup": (False, False)})
def test_only_a_retry_outlasts_a_slow_start(is_retry, is_verified, clock):
    job = cleanup(is_retry=is_retry)
    cluster = ChangingCluster(
        [Fault(job, helps=False)], state(DOWN, START), lambda _: state(DOWN), is_reacting=True
    )

    def finish_start():
        cluster.faults = cluster.applied = [Fault(job)]
        cluster.is_reacting = False

    clock.after(3 * job.work.settle_seconds, finish_start)
    assert first_result(cluster).verified is is_verified


@table("is_retry, failures, loss, is_worse", {
    "the start that it tries": (True, [START], failure_of("app"), False),
    "the start of an instance of it": (True, [START], failure_of("app:0"), False),
    "its stop fails too": (True, [START, START._replace(task="stop")], failure_of("app"), True),
    "no start is known to have failed": (True, [], failure_of("app"), True),
    "another resource fails": (True, [START], failure_of("db"), True),
    "it is an outage": (True, [START], OUTAGE._replace(subject="app"), True),
    "the cleanup is no trial": (False, [START], failure_of("app"), True),
})  # fmt: skip
def test_only_the_failed_start_of_a_retry_is_no_harm(is_retry, failures, loss, is_worse):
    fault = Fault(cleanup(is_retry=is_retry), helps=False, scars=(loss,))
    afterwards = state(DOWN, *map(again, failures))
    result = first_result(ChangingCluster([fault], state(DOWN, MONITOR), lambda _: afterwards))
    assert bool(result.worse) is is_worse


@table("second", {"on the same node": {}, "on another node": {"node": "n2"}})
def test_a_script_keeps_the_failure_of_its_retry_on_record(second):
    faults = [Fault(cleanup(), helps=False), cleanup(title="b", **second)]
    cluster = ChangingCluster(faults, state(DOWN, START), lambda _: state(DOWN, again(START)))
    run_loop(cluster, Scope.NODE)
    assert cluster.orders == ROLLED_BACK
