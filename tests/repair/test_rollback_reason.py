"""The journal says why a repair was rolled back."""

from hadoctor.repair.on_node.agent import RepairRunner
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.rollback import list_entries
from tests.repair.tables import table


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
        assert end(runner, "nobody confirmed it").status is Status.UNDONE
    finally:
        runner.finish()
    (listed,) = list_entries(journal)
    assert listed.entry.why == "nobody confirmed it"
    assert (listed.failed_at is not None) is has_failed
    assert (files / "conf").read_bytes() == before
