"""Which scopes a run on a terminal enters, and what it says about the changes that it has not made."""

import pytest

from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.repair import course
from hadoctor.repair.course import RepairCourse
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.permit.outage_order import OutageOrder
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.step import JOINS, Run
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import FakeCluster, Fault, repair, rollout, stored_run

NODE, WITHOUT_SSH, CLUSTER = Scope.NODE, Scope.WITHOUT_SSH, Scope.CLUSTER
A, B = repair("a"), repair("b")
ELSEWHERE = Fault(rollout("c"), after="a")
START = A._replace(work=A.work._replace(steps=(Run(("systemctl", "start", "corosync"), JOINS),)))
SHARE = stored_run()._replace(rollout=stored_run().rollout._replace(peers=("n2",)))


@pytest.fixture
def outcome_of(diagnose, monkeypatch):
    """Returns a function like `diagnose`, which returns the outcome of the run."""
    outcomes, run = [], RepairCourse.run

    def recording(self, scope):
        outcomes.append(run(self, scope))
        return outcomes[-1]

    def last_outcome(*arguments):
        diagnose(*arguments)
        return outcomes[-1]

    monkeypatch.setattr(RepairCourse, "run", recording)
    return last_outcome


@table("state, scopes", {
    "a repair shows a fault elsewhere": ({"faults": [A, ELSEWHERE]}, [NODE, CLUSTER]),
    "but another repair has failed": ({"faults": [A, Fault(B, helps=False), ELSEWHERE]}, [NODE]),
    "a start of corosync may have to wait": ({"faults": [START]}, [NODE, WITHOUT_SSH]),
    "its share was interrupted": ({"runs": (SHARE,)}, [WITHOUT_SSH]),
    "its share is done": ({"runs": (SHARE._replace(state=RunState.DONE),)}, [NODE]),
})  # fmt: skip
def test_the_scopes_of_a_run_that_gets_each_yes(diagnose, state, scopes):
    cluster = FakeCluster(**state)
    diagnose(cluster, "--fix", "y\n" * 4)
    assert cluster.scopes == scopes


@table("silent, is_root, scopes", {
    "only this node answers": ("n2", True, [CLUSTER, WITHOUT_SSH]),
    "only the other node answers": ("n1", True, [CLUSTER]),
    "the user could not change this node": ("n2", False, [CLUSTER]),
})  # fmt: skip
def test_when_a_run_falls_back_to_its_own_share(diagnose, silent, is_root, scopes):
    cluster = FakeCluster([A], silent=(silent,))
    diagnose(cluster, "--all --fix", "n\n", is_root=is_root)
    assert cluster.scopes == scopes


@table("failure, silent_nodes", {
    "it does not answer on the network": (ConnectionFailure.OFF, ("n2",)),
    "its connection has ended": (ConnectionFailure.LOST, ()),
})  # fmt: skip
def test_a_node_that_has_answered_is_not_taken_for_silent(outcome_of, failure, silent_nodes):
    cluster = FakeCluster(silent=("n2",))
    cluster.ssh_failure = failure
    assert outcome_of(cluster, "--all --fix", "").silent_nodes == silent_nodes


def cure_b(cluster):
    cluster.faults.remove(Fault(B))


@table("first, second, not_tried, needless", {
    "both are applied": (Fault(A), B, 0, 0),
    "the first makes the second needless": (Fault(A, meanwhile=cure_b), B, 0, 1),
    "the first fails": (Fault(A, helps=False), B, 1, 0),
    "the node of the second cannot be locked": (Fault(A), repair("b", node="n2"), 1, 0),
})  # fmt: skip
def test_only_a_change_whose_fault_is_gone_is_needless(
    diagnose, outcome_of, tmp_path, first, second, not_tried, needless
):
    path = tmp_path / "plan.json"
    diagnose(FakeCluster([A, second]), f"--all --fix --dry-run --output plan={path}")
    cluster = FakeCluster([first, second], unlockable=("n2",))
    outcome = outcome_of(cluster, f"--all --fix --approve {path}")
    left = len(outcome.not_tried + outcome.missed), len(outcome.no_longer_needed)
    assert left == (not_tried, needless)


def test_after_an_outage_no_login_is_offered_for_what_can_wait(diagnose, monkeypatch):
    monkeypatch.setattr(OutageOrder, "has_seen_outage", True)
    cluster = FakeCluster([A, ELSEWHERE])
    monkeypatch.setattr(course, "has_problem", lambda _: False)
    diagnose(cluster, "--fix", "y\n" * 4)
    assert cluster.scopes == [NODE]
