"""When `drill --keep-standby` leaves the node on standby, and when it brings the services back."""

import signal

import pytest

from hadoctor.collect.probe.outage.meter import OutageMeter
from hadoctor.facts import Unknown
from hadoctor.facts.node.requests import Requests
from hadoctor.repair.drill.drill_permission import objections_to
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.scheduler.objection import StopKind
from tests.repair.drill.examined import given_preview
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP
from tests.repair.tables import assert_objects, table

from .test_verdict import (
    ENDLESS,
    LOCKED_OUT,
    NO_CLIENT,
    PORT,
    SITE,
    STOPPED,
    Drill,
    assert_fails,
    examine,
    heal,
    last_line,
    lose_documents,
    no_rules,  # noqa: F401 a fixture
    stop,
    summary,
)


class Drain(Drill):
    kept = Result(Status.KEPT)

    def run(self, **fields):
        self.first = examine(self.cluster)
        return super().run(kind=StopKind.DRAIN, **fields)

    def decide(self, objection):
        if objection:
            return super().decide(objection)
        self.endings = [self.kept]
        return self._end("keep")

    @property
    def state(self):
        """Whether n1 is on standby, and where the application runs."""
        return "standby" in self.cluster.nodes["n1"].attributes, self.cluster.resources[0].on


EMPTIED, AS_BEFORE = (True, "2"), (False, "1")


@pytest.fixture
def trial(monkeypatch):
    return Drain(monkeypatch)


def test_it_stays_on_standby_if_the_service_answers(trial):
    trial.answers = {"n1": SITE, "n2": SITE}
    outcome = trial.run(confirm_working=pytest.fail)
    assert (trial.state, trial.calls) == (EMPTIED, ["begin", "keep"])
    assert outcome.way_back.endswith("hadoctor drill n2")
    assert summary(outcome) == (
        "drill passed: n1 will stay in standby; app is now on n2 (was on n1)"
    )


def test_a_script_is_told_what_was_not_tried_and_the_way_back(trial):
    outcome = trial.run()
    assert "test the services with a client" in summary(outcome)
    assert outcome.way_back.startswith("crm_attribute --node n1 --name standby ")
    assert outcome.way_back.endswith(" && hadoctor drill n2")


@table("works, state", {"yes": (True, EMPTIED), "no": (False, AS_BEFORE)})
def test_a_person_tries_what_has_no_request(trial, works, state):
    outcome = trial.run(confirm_working={("app",): works}.get)
    assert (outcome.passed, trial.state) == (works, state)
    assert ("; app moved back after " in summary(outcome)) is not works


@table("fields, expected", {
    "it refuses": ({"answers": {"n1": SITE, "n2": LOCKED_OUT}}, "'app' on n2 refuses"),
    "it cannot be asked": ({"answers": {"n1": SITE, "n2": NO_CLIENT}}, "not installed"),
    "it refuses another node":
        ({"asked_by_n1": Requests((LOCKED_OUT._replace(node="n2"),))}, "'app' on n2 refuses"),
    "it lacks its files": ({"away": lose_documents}, "n2 cannot take over"),
})  # fmt: skip
def test_a_service_that_may_not_work_comes_back(trial, fields, expected):
    vars(trial).update(fields)
    assert_fails(trial.run(), "problems", expected)
    assert trial.state == AS_BEFORE


def test_a_service_that_is_down_ends_the_standby(trial):
    trial.away, trial.back = stop, heal
    assert_fails(trial.run(), "problems", "'app' is down during the test")
    assert not trial.state[0]


def test_a_silent_port_ends_the_standby(trial, monkeypatch):
    monkeypatch.setattr(OutageMeter, "gaps", lambda *_: [PORT._replace(away=ENDLESS, back=None)])
    assert_fails(trial.run(), "problems", "did not answer during the test")
    assert not trial.state[0]


def test_what_cannot_be_examined_does_not_work(trial):
    assert_fails(trial.run(examine=lambda: Unknown("no answer")), "problems", "cannot check")
    assert not trial.state[0]


def test_a_service_that_moves_on_is_not_the_one_that_was_asked(trial):
    outcome = trial.run(examine=lambda: examine(trial.cluster.running(APP._replace(on="3"))))
    assert_fails(outcome, "problems", "has not stayed idle")
    assert not trial.state[0]


def test_a_signal_at_the_question_ends_the_standby(trial):
    outcome = trial.run(confirm_working=lambda _: signal.raise_signal(signal.SIGINT))
    assert_fails(outcome, "aborted", "SIGINT")
    assert not trial.state[0]


def test_a_standby_that_the_timer_has_ended_is_no_pass(trial):
    trial.kept = Result(Status.UNDONE, "nobody confirmed it in time")
    outcome = trial.run()
    assert_fails(outcome, "aborted", "in time")
    assert not outcome.end_of_standby


def test_an_old_failure_prevents_only_a_mere_test(trial):
    trial.cluster.having(failures=(("app", "monitor", "n1"),))
    assert (trial.run().passed, trial.state) == (True, EMPTIED)


def test_another_standby_does_not_prevent_the_way_back(trial):
    trial.cluster.on("3", permanent={"standby": "on"})
    trial.away = lose_documents
    assert (trial.run().passed, trial.state) == (False, AS_BEFORE)


@table(
    "allow_down, expected", {"by default": (False, "'other' is not running"), "allowed": (True, "")}
)
def test_a_service_that_is_down_already_needs_allow_down(trial, allow_down, expected):
    before = examine(trial.cluster.running(APP, STOPPED._replace(id="other")))
    answer = given_preview(before.cluster, "n1", trial.expected, StopKind.DRAIN).answer
    assert_objects(
        objections_to(answer, before, StopKind.DRAIN, allow_down=allow_down).outages, expected
    )


def test_a_doubt_remains_once_despite_a_request(trial):
    trial.answers = {"n1": SITE, "n2": SITE}
    preview = given_preview(trial.first.cluster, "n1", trial.expected)
    changes = (preview.answer.changes[0]._replace(doubts=("its settings differ",) * 2),)
    expected, asked = preview._replace(answer=preview.answer._replace(changes=changes)), []
    outcome = trial.run(expected=expected, confirm_working=lambda ids: not asked.extend(ids))
    assert (asked, outcome.doubts) == (["app"], ("its settings differ",))
    assert "in doubt" in last_line(outcome)
