"""The probes before the end of maintenance, and the maintenance mode that is set for them."""

from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.on_node.agent import RepairRunner
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.rollback import list_entries
from hadoctor.repair.verify.probes import probe_and_compare
from tests.repair.fake_cluster import APP, Cluster, Resource
from tests.repair.fake_sessions import FakeSessions
from tests.repair.tables import table

UNMANAGED = APP._replace(flags={"managed": "false"})
SITE = Resource("site")


@table("afterwards, outages", {
    "all is as before": ((UNMANAGED, SITE), []),
    "a managed service stays down": ((UNMANAGED, SITE._replace(on="")), ["site"]),
    "the probe finds the unmanaged one stopped": ((UNMANAGED._replace(on=""), SITE), []),
})  # fmt: skip
def test_a_lasting_stop_after_the_probes_is_reported(afterwards, outages, clock):
    cluster = Cluster("12").running(UNMANAGED, SITE)
    sessions = FakeSessions(cluster)
    sessions.after("--refresh", lambda: cluster.running(*afterwards))
    losses = probe_and_compare(sessions, (), [].append)
    assert [loss.subject for loss in losses if loss.kind is LossKind.OUTAGE] == outages


@table("end, has_failed", {
    "it is withdrawn": (RepairRunner.withdraw, False),
    "it has met an objection": (RepairRunner.decide, True),
})  # fmt: skip
def test_the_journal_has_the_true_reason_for_a_rollback(end, has_failed, journal, repair, files):
    before = (files / "conf").read_bytes()
    runner = RepairRunner(journal)
    assert runner.lock() == []
    try:
        assert runner.run(repair).status is Status.WAITING
        assert end(runner, "it was only needed for the probes").status is Status.UNDONE
    finally:
        runner.finish()
    (listed,) = list_entries(journal)
    assert listed.entry.why == "it was only needed for the probes"
    assert (listed.failed_at is not None) is has_failed
    assert (files / "conf").read_bytes() == before
