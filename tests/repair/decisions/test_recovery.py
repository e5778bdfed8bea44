"""After the end of maintenance, "verified" excuses the recovery of what had stopped, and nothing else."""

from types import SimpleNamespace

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeSnapshot, NodeText
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair import job_run
from hadoctor.repair.job_run import JobRun
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.actions import PACEMAKER, Start
from hadoctor.repair.work.step import ClusterEvent, Run
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import resources
from tests.repair.fake_clock import fake_clock
from tests.repair.fake_cluster import Cluster, Resource
from tests.repair.tables import table

from . import fakes

__all__ = ["fake_clock"]
NAMES = ("disk", "app", "site", "db", "queue")
CONSTRAINTS = (
    '<rsc_colocation id="a" rsc="app" with-rsc="disk" score="INFINITY"/>'
    '<rsc_order id="b" first="app" then="site"/><rsc_order id="c" first="queue" then="app"/>'
)
"""app runs with disk and after queue, and site after app. db has nothing to do with them."""


def status(*, managed=True, shown="", counted="", app_on="1") -> ClusterState:
    """The resources in `shown` have a failed monitor on n1, and each word in `counted` is one failure."""
    flags = {"managed": str(managed).lower()}
    placed = (Resource(name, app_on if name == "app" else "1", flags=flags) for name in NAMES)
    words = counted.split()
    return (
        Cluster("12")
        .running(*placed)
        .status.nodes["n1"]
        .cluster._replace(
            failures=tuple(Failure(name, "monitor", "n1", 7) for name in shown.split()),
            fail_counts=tuple(FailCount(name, "n1", words.count(name)) for name in set(words)),
        )
    )


def configuration() -> Pacemaker:
    cluster = Cluster("12").running(*map(Resource, NAMES)).having(constraints=CONSTRAINTS)
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out.encode()
    return pacemaker_of(NodeText("cib.xml", cib), DEFAULT_TARGETS)


class Site(fakes.FakeCluster):
    before = after = error = None

    def diagnosis(self, scope):
        facts = {
            ClusterState: self.after if self.applied else self.before,
            Pacemaker: configuration(),
        }
        member = make_member("n1", NodeSnapshot("n1", 0.0, {}, facts), DEFAULT_TARGETS)
        diagnosis = super().diagnosis(scope)._replace(snapshots=Snapshots((member,)))
        findings = (*diagnosis.report.findings, *filter(None, [self.applied and self.error]))
        return diagnosis._replace(report=diagnosis.report._replace(findings=findings))


def ended(before, after, *, losses=(), error=None, events=(ClusterEvent.END_OF_MAINTENANCE,)):
    job = fakes.repair()
    job = job._replace(work=job.work._replace(steps=(Run(("do",), events, ("undo",)),)))
    site = Site([fakes.Fault(job, losses=losses)])
    site.before, site.after, site.error = before, after, error
    planner, sessions = (
        fakes.FakePlanner(site, Scope.NODE),
        fakes.FakeSessions(site, (), site.access),
    )
    return JobRun(job, sessions, planner, fakes.FakeOperator(), site.operations).carry_out(
        ask=False
    )


def restart(name):
    return LiveLoss(LossKind.INTERRUPTION, name, f"{name} restarts")


def move(name):
    return LiveLoss(LossKind.MOVE, name, f"{name} moves")


def failure(name):
    return LiveLoss(LossKind.FAILURE, name, f"{name} fails")


PAUSED, WITH_OLD_FAILURE = status(managed=False), status(managed=False, counted="app")
STOPPED, MOVED = status(shown="app", counted="app"), status(shown="app", counted="app", app_on="2")


@table("before, after, loss, is_verified", {
    "its own failure": (PAUSED, STOPPED, failure("app"), True),
    "another resource fails": (PAUSED, STOPPED, failure("db"), False),
    "its own restart": (PAUSED, STOPPED, restart("app"), True),
    "the restart of what depends on it": (PAUSED, STOPPED, restart("site"), True),
    "that fails": (PAUSED, STOPPED, failure("site"), False),
    "it stays down": (PAUSED, STOPPED, LiveLoss(LossKind.OUTAGE, "app", "it is down"), False),
    "an unrelated service moves": (PAUSED, STOPPED, move("db"), False),
    "what it needs restarts": (PAUSED, STOPPED, restart("disk"), False),
    "it has moved, and takes that along": (PAUSED, MOVED, move("disk"), True),
    "but not what only starts before it": (PAUSED, MOVED, move("queue"), False),
    "nothing had stopped": (PAUSED, status(), restart("app"), False),
    "it was managed all along": (status(), STOPPED, restart("app"), False),
    "it did not run there": (status(managed=False, app_on="2"), STOPPED, restart("app"), False),
    "its fail count is not written yet": (PAUSED, status(shown="app"), restart("app"), True),
    "an old failure comes into view": (WITH_OLD_FAILURE, STOPPED, failure("app"), True),
    "that excuses no restart": (WITH_OLD_FAILURE, STOPPED, restart("app"), False),
    "it has stopped once more":
        (WITH_OLD_FAILURE, status(shown="app", counted="app app"), restart("app"), True),
})  # fmt: skip
def test_which_losses_are_a_recovery(before, after, loss, is_verified, clock):
    assert ended(before, after, losses=(loss,)).verified is is_verified


def test_no_other_job_has_that_excuse(clock):
    assert not ended(PAUSED, STOPPED, losses=(restart("app"),), events=()).verified


@table("before, code, resource, is_verified", {
    "its own failure": (PAUSED, "RUN006", "app", True),
    "an old one": (WITH_OLD_FAILURE, "RUN006", "app", True),
    "what waits for it": (PAUSED, "RUN006", "site", True),
    "another resource has failed": (PAUSED, "RUN006", "db", False),
    "another kind of error": (PAUSED, "RUN002", "app", False),
})  # fmt: skip
def test_which_new_errors_are_a_recovery(before, code, resource, is_verified, clock):
    error = fakes.finding(code)
    error = error._replace(finding=error.finding._replace(about=resources(resource)))
    assert ended(before, STOPPED, error=error).verified is is_verified


@table("was_down, loss, is_verified", {
    "a resource fails at its first start": (True, failure("app"), True),
    "what it takes along moves": (True, move("disk"), True),
    "an unrelated service moves": (True, move("db"), False),
    "it stays down": (True, LiveLoss(LossKind.OUTAGE, "app", "it is down"), False),
    "Pacemaker ran before": (False, failure("app"), False),
})  # fmt: skip
def test_which_losses_the_first_start_excuses(was_down, loss, is_verified, clock, monkeypatch):
    overview = SimpleNamespace(is_stack_down=was_down)
    monkeypatch.setattr(job_run, "service_overview", lambda _: overview)
    job = fakes.rollout()
    job = job._replace(work=job.work._replace(actions=(Start(("n1", "n2"), (PACEMAKER,)),)))
    site = Site([fakes.Fault(job, losses=(loss,))])
    site.before, site.after = status(), MOVED
    # Only n1 has facts here.
    monkeypatch.setattr(fakes, "NODES", ("n1",))
    planner = fakes.FakePlanner(site, Scope.CLUSTER)
    sessions = fakes.FakeSessions(site, (), site.access)
    run = JobRun(job, sessions, planner, fakes.FakeOperator(), site.operations)
    assert run.carry_out(ask=False).verified is is_verified
