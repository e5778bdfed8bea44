"""When a drill is refused at its start, aborted, stuck or failed, and when it passes."""

from __future__ import annotations

import signal

import pytest

from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.collect.probe.outage.meter import DrillOutage, OutageMeter
from hadoctor.collect.probe.outage.pollers import Silence
from hadoctor.collect.probe.pacemaker import live_cib, query_cluster
from hadoctor.facts import Unknown
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.repair.drill import drill, drill_permission, drill_return, drill_wait
from hadoctor.repair.drill.drill import run_drill
from hadoctor.repair.drill.drill_outcome import DrillOutcome
from hadoctor.repair.drill.drill_permission import (
    DrillPlan,
    objections_to,
    preview_standby,
    read_examination,
)
from hadoctor.repair.drill.drill_return import plan_return
from hadoctor.repair.drill.drill_rollback import MAX_RETRIES
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.observe.status import pacemaker_status
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.signals import StoppedError
from hadoctor.repair.verify import client_requests
from hadoctor.repair.work.step_events import work_events
from hadoctor.report.drill import drill_ending
from hadoctor.report.ending import ending_lines
from hadoctor.scheduler.moves import ActiveNodes, Move
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.preview import BusyError
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.stopped import DownResource
from tests.repair.drill.examined import (
    DOCUMENTS,
    given_preview,
    settled,
    snapshots_of,
    with_findings,
)
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP, DATABASE, Cluster
from tests.repair.tables import assert_objects, assert_reason, table
from tests.scheduler.verdict.available import require

LIMIT = 60.0
MOVE = Move("app", ("n1",), ("n2",))
ON_N1, ON_N2 = {"app": ActiveNodes(("n1",))}, {"app": ActiveNodes(("n2",))}
DOWN = (DownResource("app", "it is banned"),)
STOPPED = APP._replace(on="")
FAILED = (("app", "start", "n2"),)


class Drill:
    """A drill of n1 that runs on n3, and the session that it uses. The application moves to n2, and stays
    there. `away` and `back` change the cluster further, when the standby begins and when it ends, and
    `pinned` when the application is moved back. `answers` has the result of its request on each node."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.cluster = Cluster().running(APP)
        self.world = self.cluster.nodes["n3"]
        self.preview = self.expected = Handover(ON_N1, ON_N2, moves=(MOVE,), affected={"app"})
        self.way_back = Handover(ON_N2, ON_N1)
        self.answers: dict[str, RequestResult] = {}
        monkeypatch.setattr(client_requests, "send_requests", self._send)
        self.first, self.unreached = examine(self.cluster), ""
        self.away = self.back = self.pinned = lambda cluster: None
        self.asked_by_n1 = Requests()
        self.unpinning = Result(Status.UNDONE)
        self.begun, self.endings = Result(Status.WAITING), [Result(Status.UNDONE)]
        self.calls: list[str] = []
        self.unchanged: list[tuple[str, ...]] = []
        monkeypatch.setattr(drill, "preview_standby", self._predict)
        monkeypatch.setattr(drill_return, "predict_return", lambda *_: self.way_back)
        monkeypatch.setattr(drill_wait, "require_idle", self._idle_state)

    def _examine_again(self):
        examination = examine(self.cluster, unreached=self.unreached)
        if not isinstance(examination, Unknown):
            nodes = examination.cluster.nodes
            nodes["n1"] = nodes["n1"]._replace(
                facts=nodes["n1"].facts.with_({Requests: self.asked_by_n1})
            )
        return examination

    def _send(self, world, local) -> Requests:
        nodes = (node for item in local.cluster.resources for node in item.nodes)
        return Requests(
            tuple(self.answers[node]._replace(node=node) for node in nodes if self.answers)
        )

    def _predict(self, cluster, node: str, kind):
        assert cluster.situation.cib == live_cib(self.world)
        return given_preview(cluster, node, self.preview, kind)

    def _idle_state(self, scheduler, cib: bytes):
        assert cib == live_cib(self.world)
        return query_cluster(self.world)

    def run(self, **fields) -> DrillOutcome:
        expected = given_preview(self.first.cluster, "n1", self.expected)
        again = self._examine_again
        plan = DrillPlan("n1", "n3", self.first, expected, (), LIMIT, again, allow_down=True)
        return run_drill(self.world, self, plan._replace(**fields), [].append)

    def begin(self, repair, prediction, within: int) -> Result:
        if not prediction.permits(work_events(repair)):
            return Result(Status.UNCHANGED, "; ".join(prediction.objections))
        self.calls.append("begin")
        assert within > LIMIT, "the node's timer would end the standby during the drill"
        is_cleanup = "--cleanup" in repair.steps[-1].do
        stays_on_n2 = is_cleanup and self.cluster.resources[0].on == "2"
        assert ("n2" if stays_on_n2 else "n1") in str(repair.steps[0].do)
        if self.calls[1:]:
            self.endings.append(self.unpinning)
            self.pinned(self.cluster.running(APP))
        elif self.begun.status is Status.WAITING:
            self.cluster.on("1", attributes={"standby": "on"}).running(APP._replace(on="2"))
            self.away(self.cluster)
        return self.begun

    def decide(self, objection: str) -> Result:
        assert objection, "without an objection, the node would keep the standby"
        return self._end("decide")

    def roll_back(self, entry: str, why: str, unchanged: tuple[str, ...]) -> Result:
        assert entry == STUCK.entry
        self.unchanged.append(unchanged)
        return self._end("undo")

    def _end(self, call: str) -> Result:
        self.calls.append(call)
        result = self.endings.pop(0)
        if result.status is Status.UNDONE:
            self.cluster.nodes["n1"].attributes.pop("standby", None)
            self.back(self.cluster)
        return result


STUCK = Result(Status.STUCK, "crm_attribute has failed", "an entry")


def examine(cluster: Cluster, local: str = "n3", unreached: str = ""):
    world = cluster.nodes[local]
    status, cib = pacemaker_status(world), live_cib(world)
    if isinstance(status, Unknown) or isinstance(cib, Unknown):
        return Unknown("no answer")

    def ask(pacemaker):
        return client_requests.ask_services(world, LocalCluster(pacemaker, status.cluster, local))

    diagnosis = with_findings(snapshots_of(cluster, local, unreached))
    return read_examination(diagnosis, status, cib, (), ask)


@pytest.fixture(autouse=True)
def no_rules(monkeypatch) -> None:
    monkeypatch.setattr(
        drill_permission, "diagnose", lambda snapshots, *_: with_findings(snapshots)
    )


@pytest.fixture
def trial(monkeypatch) -> Drill:
    return Drill(monkeypatch)


def assert_fails(outcome: DrillOutcome, field: str, expected: str) -> None:
    """Checks that a drill has failed in this way and in no other, or has passed if nothing is expected."""
    reasons = {name: getattr(outcome, name) for name in ("refused", "aborted", "stuck")}
    reasons["problems"] = "; ".join(outcome.problems)
    for name, why in reasons.items():
        assert_reason(why, expected if name == field else "")
    assert outcome.passed is (not expected)


def test_a_drill_that_passes(trial):
    outcome = trial.run()
    assert_fails(outcome, "", "")
    assert trial.calls == ["begin", "decide"]
    assert (list(outcome.away.move_times), outcome.back.move_times) == ([MOVE], {})
    assert outcome.away.move_times[MOVE] is not None
    assert outcome.elsewhere == (MOVE,)


@table("change, expected", {
    "crm_mon hangs": (lambda cluster: cluster.on("3", hangs="crm_mon"), "crm_mon timed out"),
    "cibadmin hangs": (lambda cluster: cluster.on("3", hangs="cibadmin"), "cibadmin timed out"),
    "the cluster is busy": (lambda cluster: cluster.having(controller="S_ELECTION"), "busy"),
    "a resource has failed": (lambda cluster: cluster.having(failures=FAILED), "has failed"),
    "a node is down": (lambda cluster: cluster.on("2", daemons=""), "'n2' is offline"),
})  # fmt: skip
def test_the_state_is_checked_again_at_the_start(trial, change, expected):
    change(trial.cluster)
    assert_fails(trial.run(), "refused", expected)
    assert trial.calls == []


def test_somebody_elses_standby_attribute_is_not_overwritten(trial):
    trial.cluster.on("1", attributes={"standby": "off"})
    assert_fails(trial.run(), "refused", "already has a transient attribute")
    assert trial.calls == []


@table("changes, expected", {
    "another move": ({"moves": ()}, "the prediction has changed"),
    "a resource would be down": ({"down": DOWN}, "the prediction has changed"),
    "it would not settle": ({"settles": False}, "no way to finish"),
    "the cluster would fence a node": ({"fenced": {"n2"}}, "would fence n2"),
    "the same": ({}, ""),
})  # fmt: skip
def test_the_prediction_must_be_the_one_that_the_user_saw(trial, changes, expected):
    trial.preview = trial.preview._replace(**changes)
    assert_fails(trial.run(), "refused", expected)
    assert bool(trial.calls) is not bool(expected)


def lose_documents(cluster: Cluster) -> None:
    cluster.on("2", files={DOCUMENTS: None})


def test_a_service_that_does_not_work_on_its_new_node_is_moved_back(trial):
    trial.away = lose_documents
    outcome = trial.run()
    assert_fails(outcome, "problems", f"n2 cannot take over 'app': {DOCUMENTS} is missing")
    assert trial.calls == ["begin", "decide", "begin", "decide"]
    assert (outcome.brought_back, outcome.elsewhere) == ((Move("app", ("n2",), ("n1",)),), ())
    assert len(outcome.problems) == 1


@table("still_silent", {"it answers": set(), "it does not": {"app"}})
def test_it_is_measured_again_after_it_was_moved_back(trial, monkeypatch, still_silent):
    silence = Silence(9.0, 0.05, ended=False)
    gap = DrillOutage("app", "10.0.0.9", silence, silence, port=80)
    monkeypatch.setattr(
        OutageMeter, "gaps", lambda meter, *_: [gap] if trial.calls[2:] == [] else []
    )
    monkeypatch.setattr(OutageMeter, "silent_since", lambda *_: still_silent)
    outcome = trial.run()
    assert (outcome.passed, bool(outcome.brought_back)) == (False, True)
    assert outcome.answering_again == (() if still_silent else (gap,))


@table("way_back, expected", {
    "it would go to a third node":
        (Handover(ON_N2, {"app": ActiveNodes(("n3",))}), "'app' would not arrive"),
    "it would stay": (Handover(ON_N2, ON_N2), "'app' would not arrive"),
    "it would be down": (Handover(ON_N2, {}, {"app": False}, DOWN), "'app' would be down"),
    "something else would restart": (Handover(ON_N2, ON_N1, affected={"db"}), "interrupt 'db'"),
    "it would return at once": (Handover(ON_N2, ON_N1, moves_back=(MOVE,)), "undo that at once"),
    "a node would be fenced": (Handover(ON_N2, ON_N1, fenced={"n3"}), "no safe way"),
    "it would not settle": (Handover(ON_N2, ON_N1, settles=False), "no safe way"),
})  # fmt: skip
def test_it_stays_unless_the_way_back_restores_the_earlier_state(trial, way_back, expected):
    trial.away, trial.way_back = lose_documents, way_back
    outcome = trial.run()
    assert_fails(outcome, "problems", "could not move 'app' back: ")
    assert expected in outcome.problems[-1]
    assert trial.calls == ["begin", "decide"]


def test_a_constraint_that_stays_is_named(trial):
    trial.away, trial.unpinning = lose_documents, Result(Status.LOST, "no route")
    expected = "still there: no route. To end the drill manually, run: cibadmin --delete"
    assert_fails(trial.run(), "problems", expected)


def test_a_signal_does_not_leave_the_constraint(trial):
    trial.away, trial.pinned = lose_documents, lambda _: signal.raise_signal(signal.SIGINT)
    assert_fails(trial.run(), "problems", "SIGINT")
    assert trial.calls == ["begin", "decide", "begin", "decide"]


ANSWERED, REFUSED, NOT_TRIED = Outcome
SITE = RequestResult("app", ANSWERED, address="10.0.0.9", is_site_request=True)
GET = RequestResult("app", ANSWERED, "status 200", address="10.0.0.9", port=80, status=200)
LOCKED_OUT = SITE._replace(outcome=REFUSED, text="WRONGPASS")
NO_CLIENT = SITE._replace(outcome=NOT_TRIED, text="psql is not installed")
NOT_FOUND = GET._replace(text="status 404", status=404)


def last_line(outcome: DrillOutcome) -> str:
    return [*ending_lines(drill_ending(outcome))][-1][-1][1]


def summary(outcome: DrillOutcome) -> str:
    """Returns the verdict and its remarks, on one line."""
    ending = drill_ending(outcome)
    return "; ".join((*(text for _, text in ending.state), *ending.remarks))


@table("on_n1, on_n2, expected, is_moved_back", {
    "the site's request passes": (SITE, SITE, "", False),
    "it is refused on the new node": (SITE, LOCKED_OUT, "at the end, 'app' on n2 refuses", True),
    "it cannot be tried there": (SITE, NO_CLIENT, "psql is not installed", False),
    "it can never be tried": (NO_CLIENT, NO_CLIENT, "psql is not installed", False),
    "it was refused before": (LOCKED_OUT, SITE, "before the test, 'app' on n1 refuses", False),
    "a GET passes": (GET, GET, "", False),
    "the page is missing there": (GET, NOT_FOUND, "404, but it answered with 200 before", True),
    "there has never been a page": (NOT_FOUND, NOT_FOUND, "", False),
    "the GET cannot be tried there": (GET, GET._replace(outcome=NOT_TRIED), "but now", False),
})  # fmt: skip
@pytest.mark.parametrize("unreached", ["", "n1 n2"], ids=["with ssh", "without"])
def test_the_requests_decide(trial, on_n1, on_n2, expected, is_moved_back, unreached):
    trial.answers, trial.unreached = {"n1": on_n1, "n2": on_n2}, unreached
    trial.first = examine(trial.cluster, unreached=unreached)
    outcome = trial.run()
    assert_fails(outcome, "problems", expected)
    assert bool(outcome.brought_back) is is_moved_back
    assert "no health check was run" not in summary(outcome)
    if is_moved_back:
        assert outcome.home.requests.results == (on_n1._replace(node="n1"),)


def test_a_refusal_during_the_test_counts_although_the_service_returns(trial):
    trial.answers, trial.back = {"n1": SITE, "n2": LOCKED_OUT}, heal
    trial.first = examine(trial.cluster)
    outcome = trial.run()
    assert_fails(outcome, "problems", "during the test, 'app' on n2 refuses")
    assert (len(outcome.problems), outcome.home) == (1, None)


def test_it_is_said_if_the_old_node_refuses_too(trial):
    trial.answers = {"n1": SITE, "n2": LOCKED_OUT}
    trial.first = examine(trial.cluster)
    trial.pinned = lambda _: trial.answers.update(n1=LOCKED_OUT)
    assert_fails(trial.run(), "problems", "after moving back, 'app' on n1 refuses")


@table("result, expected", {
    "it is refused": (LOCKED_OUT, "at the end, 'app' on n2 refuses"),
    "it is answered": (SITE, ""),
    "only a standby refuses": (LOCKED_OUT._replace(is_standby=True, resource="db"), ""),
})  # fmt: skip
def test_the_request_of_another_node_counts_too(trial, result, expected):
    trial.asked_by_n1 = Requests((result._replace(node="n2"),))
    outcome = trial.run()
    assert_fails(outcome, "problems", expected)
    assert bool(outcome.brought_back) is bool(expected)


def test_a_service_gets_time_to_answer(trial, clock):
    trial.answers = {"n1": SITE, "n2": LOCKED_OUT}
    trial.first = examine(trial.cluster)
    clock.after(12, lambda: trial.answers.update(n2=SITE))
    assert_fails(trial.run(), "", "")


@table("answers, remark", {
    "there is no request": ({}, "; no health check was run, so test the services with a client"),
    "only another service has one":
        (dict.fromkeys(("n1", "n2"), SITE._replace(resource="db")), "; no health check has passed for 'app'"),
    "it has one": (dict.fromkeys(("n1", "n2"), SITE), ""),
})  # fmt: skip
def test_a_pass_says_what_was_not_tried(trial, answers, remark):
    trial.answers = answers
    assert f"the configuration is unchanged{remark}; app will stay on n2" in summary(trial.run())


@table("before, unloaded, expected", {
    "it is answered": (SITE, (), ""),
    "it is refused": (LOCKED_OUT, (), "'app' on n1 refuses"),
    "it cannot be tried": (NO_CLIENT, (), "psql is not installed"),
    "its file is broken": (SITE, ("services.toml: line 3",), "services.toml: line 3"),
})  # fmt: skip
def test_a_drill_that_could_not_pass_needs_allow_down(trial, before, unloaded, expected):
    trial.answers = {"n1": before, "n2": SITE}
    trial.first = examine(trial.cluster)._replace(unloaded=unloaded)
    answer = given_preview(trial.first.cluster, "n1", trial.expected).answer
    assert_objects(objections_to(answer, trial.first, allow_down=False).outages, expected)
    assert_fails(trial.run(), "problems", expected)


PRIMARY_ON_N1 = {"db": ActiveNodes(("n1", "n2"), ("n1",))}
PRIMARY_ON_N2 = {"db": ActiveNodes(("n1", "n2"), ("n2",))}


@table("status, expected", {
    "its replica is current": ("STREAMING|SYNC", ""),
    "it is stale": ("DISCONNECT", "the replica of 'db' on n1 cannot take over"),
})  # fmt: skip
def test_a_primary_only_goes_back_with_all_writes(monkeypatch, status, expected):
    cluster = Cluster().running(DATABASE._replace(promoted="2"))
    cluster.on("1", attributes={"db-data-status": status})
    monkeypatch.setattr(
        drill_return, "predict_return", lambda *_: Handover(PRIMARY_ON_N2, PRIMARY_ON_N1)
    )
    pins = plan_return(examine(cluster).cluster, Handover(PRIMARY_ON_N1, PRIMARY_ON_N2), ["db"])
    assert expected in pins if expected else pins == {"db-clone": PRIMARY_ON_N1["db"]}


def test_a_primary_stays_if_nothing_is_known_about_its_replica(monkeypatch):
    cluster = Cluster().running(DATABASE._replace(promoted="2", agent="ocf:pacemaker:Stateful"))
    monkeypatch.setattr(
        drill_return, "predict_return", lambda *_: Handover(PRIMARY_ON_N2, PRIMARY_ON_N1)
    )
    why = plan_return(examine(cluster).cluster, Handover(PRIMARY_ON_N1, PRIMARY_ON_N2), ["db"])
    assert "not known to be current" in why


@pytest.mark.real
@table("constraints, returning", {
    "it goes back alone": ("", ["app"]),
    "another one must come along":
        ('<rsc_colocation id="c" rsc="app" with-rsc="disk" score="INFINITY"/>', ["app", "disk"]),
})  # fmt: skip
def test_the_scheduler_finds_the_way_back(constraints, returning):
    require()
    three = (APP._replace(id=id_, on="2") for id_ in ("app", "disk", "other"))
    cluster = Cluster("12").running(*three).having(constraints=constraints)
    sticky = settled(
        cluster, lambda cib: cib.replace('stickiness" value="1"', 'stickiness" value="INFINITY"')
    )
    before = {"app": ON_N1["app"], "disk": ON_N1["app"], "other": ON_N2["app"]}
    drilled = Handover(before, {}, affected=frozenset({"app", "disk"}))
    examined = examine(sticky, "n1").cluster
    pins = plan_return(examined, drilled, ["app"])
    assert pins == ON_N1
    after = drill_return.predict_return(examined, pins).after
    assert [id_ for id_, place in after.items() if place.nodes == ("n1",)] == returning


@table("resource, expected", {
    "the preview showed it": ("app", ""),
    "it did not": ("db", "not predicted during the test: db was restarted on n3"),
})  # fmt: skip
def test_a_recorded_restart(trial, resource, expected, monkeypatch):
    loss = LiveLoss(LossKind.INTERRUPTION, resource, f"{resource} was restarted on n3")
    monkeypatch.setattr(drill.ActionRecord, "losses", lambda *_: [loss])
    assert_fails(trial.run(), "problems", expected)


def test_a_node_that_was_not_examined_is_named(trial):
    trial.first = examine(trial.cluster, unreached="n2")
    outcome = trial.run()
    assert (outcome.passed, list(outcome.unexamined)) == (True, ["n2"])
    assert "not checked: n2" in summary(outcome)


def raising(error: Exception):
    def function(*_):
        raise error

    return function


def test_no_drill_without_the_scheduler(trial, monkeypatch):
    monkeypatch.setattr(drill, "preview_standby", raising(SchedulerError("it has crashed")))
    assert_fails(trial.run(), "refused", "it has crashed")
    assert trial.calls == []


@table("begun, endings, field, calls", {
    "the node refuses": (Result(Status.UNCHANGED, "why"), [], "refused", "begin"),
    "the standby fails and is rolled back": (Result(Status.UNDONE, "why"), [], "aborted", "begin"),
    "the connection is lost": (Result(Status.LOST, "why"), [], "stuck", "begin"),
    "its rollback works at the second try":
        (STUCK._replace(why="why"), [Result(Status.UNDONE)], "aborted", "begin undo"),
})  # fmt: skip
def test_the_standby_does_not_begin(trial, begun, endings, field, calls):
    trial.begun, trial.endings = begun, list(endings)
    assert_fails(trial.run(), field, "why")
    assert trial.calls == calls.split()


@table("endings, expected", {
    "at the last try": ([STUCK] * MAX_RETRIES + [Result(Status.UNDONE)], ""),
    "never": ([STUCK] * (MAX_RETRIES + 1),
              "crm_attribute has failed. To end the drill manually, run: crm_attribute --node n1"),
    "the connection is lost": ([Result(Status.LOST, "no route")], "no route. To end the drill manually"),
})  # fmt: skip
def test_bringing_the_node_back(trial, endings, expected):
    trial.endings = list(endings)
    assert_fails(trial.run(), "stuck", expected)
    assert trial.endings == []


def heal(cluster: Cluster) -> None:
    cluster.on("123", daemons="corosync pacemaker", hangs="", flags="", side=0)
    cluster.having(controller="S_IDLE").running(APP)


@table("away, expected", {
    "another node is lost": (lambda cluster: cluster.on("2", daemons=""), "node 'n2' is offline"),
    "the drilled node is unclean": (lambda cluster: cluster.on("1", flags="unclean"), "node 'n1' is unclean"),
    "quorum is lost": (lambda cluster: cluster.on("3", side=9), "lost quorum"),
    "the cluster stays busy":
        (lambda cluster: cluster.having(controller="S_TRANSITION_ENGINE"),
         "has not settled after 60 s: its controller says S_TRANSITION_ENGINE"),
    "the standby does not show":
        (lambda cluster: cluster.nodes["n1"].attributes.clear(), "'n1' is not yet in standby"),
    "crm_mon hangs": (lambda cluster: cluster.on("3", hangs="crm_mon"), "crm_mon timed out"),
    "cibadmin hangs": (lambda cluster: cluster.on("3", hangs="cibadmin"), "cibadmin timed out"),
})  # fmt: skip
def test_a_drill_is_aborted_and_the_node_brought_back(trial, away, expected):
    trial.away, trial.back = away, heal
    assert_fails(trial.run(), "aborted", expected)
    assert trial.calls == ["begin", "decide"]


@table("seconds, expected", {
    "within the limit": (LIMIT - 10, ""),
    "beyond it": (LIMIT + 10, "has not settled"),
})  # fmt: skip
def test_the_time_to_settle(trial, seconds, expected, clock):
    trial.away, trial.back = lambda cluster: cluster.having(controller="S_TRANSITION_ENGINE"), heal
    clock.after(seconds, lambda: trial.cluster.having(controller="S_IDLE"))
    outcome = trial.run()
    assert_fails(outcome, "aborted", expected)
    assert outcome.away is None if expected else outcome.away.seconds == seconds


def test_a_node_that_is_lost_right_after_the_cluster_was_idle_is_noticed(trial, clock):
    trial.back = heal
    clock.after(1, lambda: trial.cluster.on("2", daemons=""))
    assert_fails(trial.run(), "aborted", "'n2' is offline")


def test_a_pending_action_means_that_the_cluster_has_not_settled(trial, monkeypatch):
    monkeypatch.setattr(drill_wait, "require_idle", raising(BusyError("start app is pending")))
    outcome = trial.run()
    assert_reason(outcome.aborted, "start app is pending")
    assert_objects(outcome.problems, "after the drill: the cluster has not settled")


def test_a_node_may_still_be_away_after_an_abort(trial):
    trial.away = lambda cluster: cluster.on("2", daemons="")
    trial.back = lambda cluster: cluster.on("3", flags="pending").running(APP)
    assert_fails(trial.run(), "aborted", "'n2' is offline")


@table("waits", {"during the standby": 0, "during the return": 1})
def test_a_signal_aborts_after_the_node_is_back(trial, waits, monkeypatch):
    calls = iter([lambda: 0.0] * waits + [raising(StoppedError("ended by SIGINT")), lambda: 0.0])
    monkeypatch.setattr(OutageMeter, "wait_for_ports", lambda *_: next(calls)())
    assert_fails(trial.run(), "aborted", "SIGINT")
    assert trial.calls == ["begin", "decide"]


def test_a_signal_while_the_standby_begins_does_not_leave_it_on(trial):
    trial.away = lambda _: signal.raise_signal(signal.SIGINT)
    assert_fails(trial.run(), "aborted", "SIGINT")
    assert trial.calls == ["begin", "decide"]


def test_a_signal_does_not_hide_that_the_node_is_stuck(trial):
    def decide(_):
        signal.raise_signal(signal.SIGINT)
        return Result(Status.LOST, "no route")

    trial.decide = decide
    assert_fails(trial.run(), "stuck", "no route")


@table("seconds, expected", {
    "within the limit": (LIMIT - 10, ""),
    "beyond it": (LIMIT + 10, "has not settled"),
})  # fmt: skip
def test_the_time_to_return(trial, seconds, expected, clock):
    def back(cluster: Cluster) -> None:
        cluster.having(controller="S_TRANSITION_ENGINE")
        clock.after(seconds, lambda: cluster.having(controller="S_IDLE"))

    trial.back = back
    assert_fails(trial.run(), "problems", expected)


def test_a_node_cannot_take_over_from_itself(trial):
    cluster = Cluster("1").running(APP)
    trial.world, trial.first = cluster.nodes["n1"], examine(cluster, "n1")
    assert_fails(trial.run(), "refused", "no node could take over")


def stop(cluster: Cluster) -> None:
    cluster.running(STOPPED)


def nothing(cluster: Cluster) -> None:
    pass


@table("predicted_down, away, back, expected", {
    "a resource is down during the test": ((), stop, heal, "'app' is down during the test"),
    "as predicted": (DOWN, stop, heal, ""),
    "another was predicted to be down":
        ((DownResource("db", ""),), stop, heal, "'app' is down during the test"),
    "as predicted, but it does not come back": (DOWN, stop, nothing, "'app' is down at the end"),
    "it stops on the return": ((), nothing, stop, "'app' is down at the end"),
    "an action fails during the test":
        ((), lambda cluster: cluster.having(failures=FAILED), nothing,
         "the start of 'app' on 'n2' has failed"),
    "an action fails on the return":
        ((), nothing, lambda cluster: cluster.having(failures=FAILED),
         "the start of 'app' on 'n2' has failed"),
    "a node is lost on the return":
        ((), nothing, lambda cluster: cluster.on("2", daemons=""), "after the drill: node 'n2' is offline"),
    "the node stays on standby":
        ((), nothing, lambda cluster: cluster.on("1", attributes={"standby": "on"}),
         "'n1' is still in standby"),
    "the attribute stays":
        ((), nothing, lambda cluster: cluster.on("1", attributes={"standby": "off"}),
         "'n1' still has the attribute"),
    "somebody edits the configuration":
        ((), lambda cluster: cluster.having(properties={"dc-deadtime": "9s"}), nothing,
         "somebody changed the configuration"),
    "the CIB cannot be read at the end":
        ((), nothing, lambda cluster: cluster.on("3", hangs="cibadmin"),
         "cannot check that the configuration is unchanged"),
})  # fmt: skip
def test_the_verdict(trial, predicted_down, away, back, expected):
    trial.preview = trial.expected = trial.preview._replace(down=predicted_down)
    trial.away, trial.back = away, back
    assert_fails(trial.run(), "problems", expected)


def test_a_failure_is_reported_once(trial):
    trial.away = lambda cluster: cluster.having(failures=FAILED)
    assert len(trial.run().problems) == 1


SHORT, ENDLESS = Silence(1.0, 0.05), Silence(9.0, 0.05, ended=False)
ADDRESS = DrillOutage("app", "10.0.0.9", SHORT, SHORT)
PORT = ADDRESS._replace(port=80)


@table("gap, predicted_down, expected", {
    "short outages": (PORT, (), ""),
    "nothing was measured": (PORT._replace(away=None, back=None), (), ""),
    "the address does not come back":
        (ADDRESS._replace(back=ENDLESS), (), "10.0.0.9 ('app') does not answer at the end"),
    "the port is silent during the test":
        (PORT._replace(away=ENDLESS), (), "10.0.0.9:80 ('app') did not answer during the test"),
    "as its resource is predictably down": (PORT._replace(away=ENDLESS), DOWN, ""),
    "only echo requests are unanswered then": (ADDRESS._replace(away=ENDLESS), (), ""),
})  # fmt: skip
def test_the_verdict_on_measured_outages(trial, gap, predicted_down, expected, monkeypatch):
    monkeypatch.setattr(OutageMeter, "gaps", lambda *_: [gap])
    trial.preview = trial.expected = trial.preview._replace(down=predicted_down)
    trial.away, trial.back = stop if predicted_down else nothing, heal
    assert_fails(trial.run(), "problems", expected)


@pytest.mark.real
@table("parameters, status, objection, warning", {
    "a current replica": ({}, "STREAMING|SYNC", "", ""),
    "a stale replica": ({}, "DISCONNECT", "the replica of 'db' on n2 cannot take over", ""),
    "a primary that needs a new copy":
        ({"rep_mode": "sync"}, "STREAMING|SYNC", "", "'db' will not come back on n1"),
})  # fmt: skip
def test_the_risks_for_a_database(parameters, status, objection, warning):
    require()
    cluster = Cluster().running(DATABASE._replace(on="123", parameters=parameters))
    cluster.on("2", attributes={"master-db": "90"})
    cluster.on("2", attributes={"db-data-status": status})
    examination = examine(settled(cluster))
    answer = preview_standby(examination.cluster, "n1").answer
    objections, warnings = objections_to(answer, examination, allow_down=False)
    assert_objects(objections, objection)
    assert_objects(warnings, warning)
