"""What ran before a drill runs after it, or the report ends with the commands that bring it back."""

import contextlib
import signal
from types import SimpleNamespace

import pytest

from hadoctor.collect.probe.outage.meter import LISTEN_DELAY, OutageMeter, ProbedAddress
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.repair.drill.drill_failures import own_failures
from hadoctor.repair.drill.drill_return import may_restart
from hadoctor.repair.drill.drill_wait import Arrival
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.report.drill import outcome_object
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.plan.stop import Handover
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP, Cluster
from tests.repair.tables import table

from .test_verdict import (
    FAILED,
    LOCKED_OUT,
    ON_N1,
    ON_N2,
    PRIMARY_ON_N1,
    SITE,
    STOPPED,
    Drill,
    examine,
    heal,
    last_line,
    no_rules,  # noqa: F401 a fixture
    stop,
    summary,
)

CLEANUP = "crm_resource --cleanup --force --resource=app --node=n2"
OF_CLONE = "crm_resource --cleanup --resource=app --node=n2"


class FailedStart(Drill):
    """The application fails on n2, and Pacemaker starts it nowhere."""

    def __init__(self, monkeypatch):
        super().__init__(monkeypatch)
        self.away = give_up
        self.pinned = lambda cluster: cluster.having(failures=())
        self.way_back = Handover({}, ON_N1, affected={"app"})
        self.commands = []

    def begin(self, repair, prediction, within):
        self.commands += (" ".join(step.do) for step in repair.steps)
        return super().begin(repair, prediction, within)


def give_up(cluster):
    cluster.running(STOPPED).having(failures=FAILED)


def interrupt(*_):
    signal.raise_signal(signal.SIGINT)


@pytest.fixture
def trial(monkeypatch):
    return FailedStart(monkeypatch)


@pytest.mark.parametrize("kind", [StopKind.DRILL, StopKind.DRAIN])
@pytest.mark.parametrize("is_aborted", [False, True])
def test_it_is_started_again_where_it_ran(trial, kind, is_aborted):
    if is_aborted:
        trial.away = lambda cluster: interrupt(give_up(cluster))
    outcome = trial.run(kind=kind)
    _standby, pin, cleanup = trial.commands
    assert ("hadoctor-drill-app" in pin, cleanup) == (True, CLEANUP)
    assert trial.calls == ["begin", "decide"] * 2
    assert (outcome.passed, outcome.still_down) == (False, ())
    assert summary(outcome).endswith("; app started again; the drill has left no service stopped")
    assert outcome_object(outcome)["cleared"] == [{"resource": "app", "node": "n2"}]


def test_a_signal_after_the_standby_does_not_leave_it_down(trial):
    examinations = iter([interrupt, trial._examine_again])
    outcome = trial.run(examine=lambda: next(examinations)())
    assert (bool(outcome.aborted), outcome.restarted) == (True, ("app",))


@table("changes, tries, command", {
    "it fails again": ({"pinned": give_up}, 1, CLEANUP),
    "the way back is unsafe": ({"way_back": Handover({}, ON_N1, fenced={"n2"})}, 0, CLEANUP),
    "nothing has failed": ({"away": stop}, 0, "hadoctor diagnose --fix"),
    "the standby stays": ({"endings": [Result(Status.LOST, "no route")]}, 0, "--delete && "),
})  # fmt: skip
def test_the_report_ends_with_what_is_down(trial, changes, tries, command):
    vars(trial).update(changes)
    outcome = trial.run()
    assert trial.commands.count(CLEANUP) == tries
    assert command in last_line(outcome)
    document = outcome_object(outcome)
    assert [down["resource"] for down in document["still_down"]] == ["app"]
    assert " && ".join(document["bring_back"]) == last_line(outcome)
    assert (document["passed"], document["cleared"]) == (False, [])


def test_a_service_that_stays_where_it_refuses_its_clients_is_down(trial):
    trial.away, trial.way_back = lambda _: None, Handover(ON_N2, ON_N2)
    trial.answers = {"n1": SITE, "n2": LOCKED_OUT}
    trial.first = examine(trial.cluster)
    assert last_line(trial.run()) == "hadoctor drill --allow-down n2"


@table("affected, is_cleared", {"nothing moves": (set(), True), "it would move": ({"app"}, False)})
def test_the_failure_of_a_service_that_runs_again(trial, affected, is_cleared):
    trial.back, trial.way_back = heal, Handover(ON_N1, ON_N1, affected=affected)
    outcome = trial.run()
    assert (CLEANUP in trial.commands) is is_cleared
    assert (bool(outcome.cleared), bool(outcome.not_cleared)) == (is_cleared, not is_cleared)
    assert outcome.still_down == ()


@table("old, new, cleanups", {
    "its start": ((), FAILED, [OF_CLONE]),
    "its monitor on the new node": ((), [("app", "monitor", "n2")], [OF_CLONE]),
    "an instance that it has left alone": ((), [("app", "monitor", "n3")], []),
    "another resource": ((), [("other", "start", "n2")], []),
    "an old failure": (FAILED, FAILED, []),
    "beside an old one":
        ([("app", "monitor", "n2")], FAILED, [f"{OF_CLONE} --operation=start --interval=0ms"]),
    "it may still run": ((), [*FAILED, ("app", "stop", "n1")], []),
})  # fmt: skip
def test_which_failures_a_drill_clears(trial, old, new, cleanups):
    cluster = Cluster().running(APP._replace(on="13", clone=True), APP._replace(id="other"))
    pacemaker = examine(cluster).cluster.situation.pacemaker
    plan = SimpleNamespace(node="n1", pacemaker=pacemaker, handover=trial.expected)
    before, now = (query_cluster(cluster.having(failures=each).nodes["n3"]) for each in (old, new))
    own = own_failures(plan, before, now)
    assert [" ".join(item.cleanup) for item in own if not item.needs_person] == cleanups


@table("arrivals, expected", {
    "no other was promoted": ([Arrival("db", "n1", True), Arrival("db", "n2", False)], True),
    "another may have taken writes": ([Arrival("db", "n2", True)], False),
    "that is unknown": (None, False),
})  # fmt: skip
def test_whether_the_old_primary_is_promoted_again(arrivals, expected):
    assert may_restart("db", PRIMARY_ON_N1["db"], arrivals) is expected


@table("down, waits", {"it runs": ((), True), "it was given up": (("app",), False)})
def test_the_wait_for_a_silent_port(down, waits, clock):
    meter, start = OutageMeter((), contextlib.ExitStack()), clock.monotonic()
    meter._pollers[ProbedAddress("app", None, 80)] = SimpleNamespace(reply_times=[start - 1])
    assert (meter.wait_for_ports(down) - start > LISTEN_DELAY) is waits


def test_a_failed_start_is_shown_as_one_problem(trial):
    outcome = trial.run()
    (cause,) = outcome.causes
    assert cause.startswith("the start of 'app'")
    assert len(outcome.problems) > 1
