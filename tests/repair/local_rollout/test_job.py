"""A start that leaves the node waiting for the others is no failure, but only without ssh."""

from __future__ import annotations

from hadoctor.repair import job_run as job_module
from hadoctor.repair.observe.status import ClusterStatus
from hadoctor.repair.permit.permissions import Scope
from tests.repair.decisions.fakes import OUTAGE, FakeCluster, Fault, repair, rollout
from tests.repair.decisions.test_job import job_run
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table


@table("scope, missing, is_kept", {
    "the node waits": (Scope.WITHOUT_SSH, ("n2",), True),
    "all nodes are there": (Scope.WITHOUT_SSH, (), False),
    "it is no share": (Scope.CLUSTER, ("n2",), False),
})  # fmt: skip
def test_services_may_be_down_while_the_node_waits(scope, missing, is_kept, monkeypatch):
    monkeypatch.setattr(
        job_module, "awaited_nodes", lambda _work, _facts, is_local_rollout: missing
    )
    fault = Fault(rollout(), losses=(OUTAGE,))
    cluster = FakeCluster([fault])
    monkeypatch.setattr(cluster, "_poll", lambda _access, _names: ClusterStatus({}, {}))
    result = job_run(cluster, fault.job, scope=scope).carry_out(ask=False)
    assert result.verified == is_kept
    assert result.awaited == (missing if is_kept else ())


def test_a_repair_may_leave_its_own_node_waiting(monkeypatch, clock):
    monkeypatch.setattr(
        job_module, "awaited_nodes", lambda _work, _facts, is_local_rollout: ("n2",)
    )
    fault = Fault(repair(), losses=(OUTAGE,))
    result = job_run(FakeCluster([fault], is_reacting=True), fault.job).carry_out(ask=False)
    assert (result.verified, result.awaited) == (True, ("n2",))
    assert clock.elapsed < fault.job.work.settle_seconds


@table("missing, is_quorate, expected", {
    "it waits, but has quorum": (("n2",), True, True),
    "it waits for quorum": (("n2",), False, False),
    "it waits for nobody": ((), True, False),
})  # fmt: skip
def test_only_a_node_with_quorum_can_start_without_the_others(
    missing, is_quorate, expected, monkeypatch
):
    monkeypatch.setattr(
        job_module, "awaited_nodes", lambda _work, _facts, is_local_rollout: missing
    )
    monkeypatch.setattr(job_module, "has_quorum", lambda _: is_quorate)
    result = job_run(FakeCluster([repair()]), repair()).carry_out(ask=False)
    assert result.can_start_without is expected
