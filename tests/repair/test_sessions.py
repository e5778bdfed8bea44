"""What hadoctor makes of the answers of the nodes' agents, without any process."""

import pytest

from hadoctor.collect.remote.errors import CallTimeoutError, ConnectionLostError, RemoteCallError
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.serialize import dump
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.repair.apply import sessions as module
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.work.refusal import RefusedError
from tests.repair.tables import table

KEPT, UNDONE = dump(Result(Status.KEPT)), dump(Result(Status.UNDONE))
CUT_OFF = ConnectionLostError(ConnectionFailure.LOST, "the connection has ended")


class Agent:
    """Stands for the connection to a node. An answer that is an exception is raised."""

    def __init__(self, answer=None, *, lock=()):
        self._answer, self._lock = answer, lock
        self.calls, self.lost = [], None

    def ask(self, call, *arguments, limit):
        assert limit > 0
        self.calls.append((call, *arguments))
        answer = self._lock if call == "lock" else self._answer
        if isinstance(answer, ConnectionLostError):
            self.end(answer)
        if isinstance(answer, Exception):
            raise answer
        return dump(answer) if call == "lock" else answer

    def end(self, error):
        self.lost = error

    def close(self):
        self.end(CUT_OFF)


@pytest.fixture
def lock(monkeypatch):
    """Returns a function that locks the nodes whose agents it gets by name."""

    def sessions(**agents):
        monkeypatch.setattr(module, "connect", lambda route, _: agents[route.destination])
        routes = {name: SshRoute(name) for name in agents}
        return Sessions(here=NodeAccess(agents.get, routes, {}))

    return sessions


@table("call, why, answer, status", {
    "it is kept": ("decide", "", KEPT, Status.KEPT),
    "it has failed": ("decide", "still found", UNDONE, Status.UNDONE),
    "it is not wanted": ("withdraw", "nobody confirmed it", UNDONE, Status.UNDONE),
})  # fmt: skip
def test_a_node_is_told_why_a_repair_ends(call, why, answer, status, lock):
    agent = Agent(answer)
    with lock(n1=agent) as sessions:
        assert getattr(sessions["n1"], call)(why).status is status
        assert (agent.calls[-1], sessions.unreachable) == ((call, why), {})


@table("answer", {
    "it sends nonsense": "kept",
    "its function fails": RemoteCallError("KeyError"),
    "it does not answer in time": CallTimeoutError("the node did not answer"),
    "the connection ends": CUT_OFF,
})  # fmt: skip
def test_a_node_without_a_valid_answer_is_cut_off_so_that_it_rolls_back(answer, lock):
    with lock(n1=Agent(answer), n2=Agent()) as sessions:
        assert sessions["n1"].decide("").status is Status.LOST
        assert sessions.reached(["n1", "n2"]) == ("n2",)


@table("answer, why", {
    "the node refuses": (["the file has changed", None], "n1: the file has changed"),
    "it sends nonsense": ("done", "n1: "),
    "its function fails": (RemoteCallError("KeyError"), "n1: KeyError"),
    "the connection ends": (CUT_OFF, "n1 cannot be reached"),
})  # fmt: skip
def test_a_step_fails_if_one_of_its_nodes_does_not_confirm_it(answer, why, lock):
    with lock(n1=Agent(answer), n2=Agent(["", "done"])) as sessions:
        assert sessions.ask("n2", "put") == "done"
        with pytest.raises(RefusedError, match=why):
            sessions.ask_all(["n2", "n1"], "put")
        with pytest.raises(RefusedError, match=why):
            sessions.execute(["n2", "n1"], ("true",))


def test_a_node_that_was_not_locked_gets_no_step(lock):
    absent = Agent(["", None], lock=CUT_OFF)
    with lock(n1=absent, n2=Agent()) as sessions:
        assert (sessions.reached(["n1", "n2", "n3"]), [*sessions.unreachable]) == (("n2",), ["n1"])
        with pytest.raises(RefusedError, match="n1 cannot be reached"):
            sessions.ask("n1", "put")


def test_if_another_run_has_one_lock_all_are_given_back(lock):
    first, busy, last = Agent(), Agent(lock="another repair is running"), Agent()
    with pytest.raises(RefusedError, match="another repair is running"):
        lock(n3=last, n2=busy, n1=first)
    assert first.lost
    assert busy.lost
    assert last.calls == []  # as each run takes the locks in the same order


def test_the_locks_are_held_until_the_run_ends(lock):
    agent = Agent()
    with lock(n1=agent):
        assert not agent.lost
    assert agent.lost
