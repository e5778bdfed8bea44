"""The start of Pacemaker on one node has worked, although another member stays pending without it."""

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.repair.apply.run import run_rollout
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.job_run import JobRun
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.observe.status import is_reacting
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.actions import PACEMAKER, Need, Reload, Require
from hadoctor.repair.work.step import Disruption
from tests.repair.changes import execute, repair, rollout, start
from tests.repair.decisions import fakes
from tests.repair.fake_clock import fake_clock
from tests.repair.fake_cluster import TWO_NODE, Cluster
from tests.repair.fake_sessions import FakeSessions
from tests.repair.tables import table

__all__ = ["fake_clock"]
START = start("1", (PACEMAKER,))
MEMBERS = Require(Need.MEMBERS, fakes.NODES)


@table("daemons, flags, is_done", {
    "it has no Pacemaker": ("corosync", "pending", True),
    "its Pacemaker does not join": ("corosync pacemaker", "pending", False),
    "it must be fenced": ("corosync", "unclean", False),
})  # fmt: skip
def test_what_a_rollout_waits_for_on_the_other_node(daemons, flags, is_done, clock, monkeypatch):
    monkeypatch.setattr(Simulation, "_live_state", None)
    cluster = Cluster("12", quorum=TWO_NODE, daemons="corosync")
    sessions = FakeSessions(cluster)
    sessions.after("systemctl start", lambda: cluster.on("2", daemons=daemons, flags=flags))
    work, accepted = rollout(MEMBERS, START, nodes="12"), Approval(Disruption.FAILOVER)
    outcome = run_rollout("start", work, sessions, accepted, [].append, lambda: "")
    assert sessions.made("systemctl start")
    assert (outcome.state is RunState.DONE) is is_done


@table("command, node, flags, waits", {
    "the other node is pending": (("systemctl", "start", PACEMAKER), "2", "pending", False),
    "this one is": (("systemctl", "start", PACEMAKER), "1", "pending", True),
    "the other must be fenced": (("systemctl", "start", PACEMAKER), "2", "unclean", True),
    "after another repair": (("systemctl", "start", "chrony"), "2", "pending", True),
})  # fmt: skip
def test_what_a_repair_waits_for(command, node, flags, waits):
    cluster = Cluster("12").on(node, flags=flags)
    polled = cluster.status.nodes["n1"]
    stack = Stack((Process("pacemakerd", 1),))
    facts = Facts({Stack: stack, ClusterState: polled.cluster, QuorumState: polled.quorum})
    work = repair(command)._replace(disruption=Disruption.FAILOVER)
    assert is_reacting(work, facts, cluster.nodes["n1"]) is waits


class Pair(fakes.FakeCluster):
    """Pacemaker is stopped on both nodes, and after the job on those that are `left`."""

    left = ()

    def diagnosis(self, scope):
        diagnosis = super().diagnosis(scope)
        stopped = fakes.finding("RUN018")._replace(on=self.left if self.applied else fakes.NODES)
        return diagnosis._replace(report=diagnosis.report._replace(findings=(stopped,)))


@table("actions, left, is_verified", {
    "the other node is left": ((MEMBERS, START), ("n2",), True),
    "after an unmask": ((MEMBERS, execute("1", "systemctl unmask pacemaker"), START), ("n2",), True),
    "its own node is left": ((MEMBERS, START), ("n1",), False),
    "both are": ((MEMBERS, START), fakes.NODES, False),
    "a reload is for all members": ((MEMBERS, Reload("n1")), ("n2",), False),
    "also before a start": ((MEMBERS, Reload("n1"), START), ("n2",), False),
})  # fmt: skip
def test_a_start_is_not_blamed_for_the_other_node(actions, left, is_verified, clock):
    job = Job("start", rollout(*actions, nodes="12"), cures=fakes.repair(code="RUN018").cures)
    pair = Pair([job])
    pair.left = left
    planner = fakes.FakePlanner(pair, Scope.CLUSTER)
    sessions = fakes.FakeSessions(pair, planner.diagnosis.snapshots.ssh_results)
    result = JobRun(job, sessions, planner, fakes.FakeOperator(), pair.operations).carry_out(
        ask=False
    )
    assert result.verified is is_verified
