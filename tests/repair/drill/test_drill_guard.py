"""How a drill starts and stops the guard on the node in standby, and what it says about that beforehand."""

import signal

import pytest

from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.repair.drill import drill_guard
from hadoctor.repair.drill.drill_guard import guard_order
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.report.drill_change import drill_change
from hadoctor.scheduler.moves import ActiveNodes
from tests.repair.decisions.fakes import node_result
from tests.repair.decisions.test_drill import Scene, run
from tests.repair.fake_clock import fake_clock
from tests.repair.tables import table

from .test_keep_standby import Drain
from .test_verdict import Drill, no_rules

__all__ = ["fake_clock", "no_rules", "run"]
LOST = ConnectionLostError(ConnectionFailure.LOST, "the connection was lost")


class Agent:
    """The agent on the node in standby. Its calls go into the list of the drill's other calls."""

    def __init__(self, monkeypatch, trial, failing=""):
        self.calls, self.failing, self.is_open = [], failing, False
        self.trial = trial
        monkeypatch.setattr(drill_guard, "connect", self.connect)

    def connect(self, _route, _program):
        if self.failing == "login":
            raise LOST
        self.is_open = True
        return self

    def ask(self, call, *_, limit):
        name = call.removeprefix("rollout ").removesuffix("_guard")
        self.calls.append((name, *self.trial.calls))
        if name == self.failing:
            raise LOST
        return ["", None]

    def close(self):
        self.is_open = False

    def run(self):
        outcome = self.trial.run(guard_route=SshRoute("n1"))
        assert not self.is_open
        return outcome


@table("changes", {
    "it passes": {},
    "it is interrupted": {"away": lambda _: signal.raise_signal(signal.SIGINT)},
    "its node is lost": {"endings": [Result(Status.LOST, "no answer")]},
})  # fmt: skip
def test_the_guard_comes_first_and_stays_as_long_as_the_standby(monkeypatch, changes):
    agent = Agent(monkeypatch, Drill(monkeypatch))
    vars(agent.trial).update(changes)
    agent.run()
    assert agent.calls == [("arm",)]


@pytest.mark.parametrize("failing", ["login", "arm"])
def test_no_standby_without_the_promised_guard(monkeypatch, failing):
    agent = Agent(monkeypatch, Drill(monkeypatch), failing)
    assert agent.run().refused
    assert agent.trial.calls == []


@pytest.mark.parametrize("status", [Status.UNCHANGED, Status.UNDONE])
def test_it_does_not_guard_a_standby_that_the_drill_has_not_set(monkeypatch, status):
    agent = Agent(monkeypatch, Drill(monkeypatch))
    agent.trial.begun = Result(status, "already in effect")
    agent.run()
    assert agent.calls == [("arm",), ("disarm", "begin")]


@table("failing, is_kept", {"the guard stops": ("", True), "it does not": ("disarm", False)})
def test_a_standby_is_only_kept_without_its_guard(monkeypatch, failing, is_kept):
    agent = Agent(monkeypatch, Drain(monkeypatch), failing)
    outcome = agent.run()
    assert agent.calls == [("arm",), ("disarm", "begin")]
    assert (outcome.passed, bool(outcome.end_of_standby), agent.trial.state[0]) == (is_kept,) * 3


class SshScene(Scene):
    def poll(self, **_):
        diagnosis = super().poll()
        results = [node_result(name)._replace(route=SshRoute(name)) for name in self.reached]
        return diagnosis._replace(snapshots=diagnosis.snapshots._replace(ssh_results=results))


PROMOTED = {"after": {"ip0": ActiveNodes(("n1",), ("n1",))}}


@table("node, changes, route, may_stay", {
    "the other node": ("n2", {}, SshRoute("n2"), False),
    "the drill's own node": ("n1", {}, None, False),
    "no SSH": ("n2", {"reached": ("n1",)}, None, True),
    "no fencing": ("n2", {"has_fencing": False}, SshRoute("n2"), True),
    "a primary": ("n2", {"preview": PROMOTED}, SshRoute("n2"), True),
})  # fmt: skip
def test_the_preview_says_if_the_standby_could_stay(run, node, changes, route, may_stay):
    scene = SshScene(**{"has_fencing": True, **changes})
    run(scene, f"--yes --allow-down {node}")
    (plan,) = scene.plans
    change = drill_change(plan)
    notes, risks = (
        sum("'n1' fails" in text for text in texts) for texts in (change.notes, change.risks)
    )
    assert (plan.guard_route, risks) == (route, may_stay)
    assert notes == (node == "n2" and not may_stay)
    order = guard_order(plan)
    assert (order.standby.members, order.standby.primaries) == (
        ("n1", "n2"),
        ("ip0",) * ("preview" in changes),
    )
    assert order.seconds > plan.timer_seconds
