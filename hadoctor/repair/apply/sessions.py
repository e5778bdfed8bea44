"""Connections to the agents on the nodes, including this one. None of their answers is trusted."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.collect.inputs.snapshot import installed_targets
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.remote.agent_source import PROBE_AGENT, standalone_script
from hadoctor.collect.remote.connection import Connection, connect
from hadoctor.collect.remote.errors import (
    ConnectionLostError,
    RemoteCallError,
    invalid_data_error,
    printable_last_line,
)
from hadoctor.collect.remote.kept_agents import connect_to_read
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.world import EXTRA_TIMEOUT, RemoteWorld
from hadoctor.facts.serialize import LoadError, load
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.run_record import RolloutRun, merge_records
from hadoctor.repair.observe.status import NodeAccess, in_parallel
from hadoctor.repair.on_node.agent_result import DrillResult, Result, Status
from hadoctor.repair.on_node.apply import CONFIRM_TIMEOUT
from hadoctor.repair.on_node.journal import JournalEntry, Unreadable
from hadoctor.repair.on_node.rollback import EntryInfo
from hadoctor.repair.on_node.rollback_timer import TIMER_MODULE
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import STOP_LIMIT, Argv, Repair, Run, commit_of
from hadoctor.repair.work.step_events import work_events
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.collect.remote.survey import NodeResult

AGENT = "hadoctor.repair.on_node.agent"
STEP_LIMIT = 45.0
"""The timeout in seconds for a step or its undo, in addition to the timeout of its command."""
UNDO_LIMIT = 600.0
"""The timeout in seconds for undoing a repair whose steps only the node knows."""
COMMIT_LIMIT = 600.0
"""The timeout in seconds for all attempts to commit a change of the CIB."""
CALL_LIMIT = 60.0
"""The timeout in seconds for a command or a remote call of a rollout."""


class NodeSession:
    """Holds a node's journal lock. Raises RefusedError if another run has it, ConnectionLostError if
    unreachable."""

    def __init__(self, route: SshRoute, *, for_drill: bool = False) -> None:
        self.connection = connect(route, AGENT)
        self._limit = UNDO_LIMIT
        answer = _call(
            self.connection, tuple[JournalEntry, ...] | str, "lock", for_drill, limit=UNDO_LIMIT
        )
        if isinstance(answer, str):
            self.connection.close()
            raise RefusedError(answer)
        self.recovered: tuple[JournalEntry, ...] = answer
        """The entries that an interrupted run had left, in their state after the rollback."""

    def __enter__(self) -> NodeSession:
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def begin(
        self, work: Repair | Transfer, prediction: Prediction, within: int = CONFIRM_TIMEOUT
    ) -> Result:
        """Runs the steps. If the result is WAITING, the node rolls them back unless `decide` confirms them.
        Steps that may cut the connection are also rolled back after `within` seconds. `prediction` is the
        gate's answer about this work."""
        if not prediction.permits(frozenset() if isinstance(work, Transfer) else work_events(work)):
            return Result(
                Status.UNCHANGED,
                next(iter(prediction.refusals), "it has not passed the safety check"),
            )
        if isinstance(work, Transfer):
            return self._result("install", work.order, work.new, work.old, limit=STEP_LIMIT)
        # Each command may run once, and its undo twice.
        limits = (step.limit if isinstance(step, Run) else 0 for step in work.steps)
        self._limit = STEP_LIMIT + sum(3 * (STEP_LIMIT + limit) for limit in limits)
        if commit := commit_of(work):
            self._limit += COMMIT_LIMIT + (STOP_LIMIT if commit.stop_patch else 0)
        timer = standalone_script(TIMER_MODULE) if work.may_disconnect else b""
        return self._result("begin", work, timer, within, limit=self._limit)

    def decide(self, objection: str) -> Result:
        """Keeps the waiting repair, or rolls it back as failed if there is an objection."""
        return self._result("decide", objection, limit=self._limit)

    def withdraw(self, why: str) -> Result:
        """Rolls the waiting repair back, although it has not failed."""
        return self._result("withdraw", why, limit=self._limit)

    def undo_commands(self, identity: str) -> tuple[Argv, ...]:
        return tuple(
            _call(self.connection, tuple[Argv, ...], "undo_commands", identity, limit=STEP_LIMIT)
        )

    def undo(self, identity: str) -> Result:
        """Undoes a repair. A refusal is UNCHANGED or HELD, and a partial undo is UNDONE with a `why`."""
        return self._result("undo", identity, limit=UNDO_LIMIT)

    def roll_back(self, identity: str, why: str, unchanged: tuple[str, ...]) -> Result:
        """Repeats a rollback that was STUCK or HELD. `unchanged` is for `why_standby_stays`."""
        return self._result("roll_back", identity, why, unchanged, limit=UNDO_LIMIT)

    def end_drill(self, result: DrillResult) -> None:
        """Lets the node log the drill's changes. A node that is out of reach logs them as aborted."""
        with suppress(ConnectionLostError):
            _call(self.connection, Any, "end_drill", result.value, limit=STEP_LIMIT)

    def _result(self, call: str, *arguments: Any, limit: float) -> Result:
        try:
            result: Result = _call(self.connection, Result, call, *arguments, limit=limit)
        except ConnectionLostError as error:
            return Result(Status.LOST, error.why)
        return result


class Sessions(Mapping[str, NodeSession]):
    """Locks all nodes that it reaches, or raises RefusedError. Every run takes the locks in the same order,
    so that one of two runs gets them all. `here` is given if this machine is the only node."""

    def __init__(self, results: Sequence[NodeResult] = (), here: NodeAccess | None = None) -> None:
        self.access = here or _access(results, self._world)
        self._failed: dict[str, str] = {}
        self._nodes: dict[str, NodeSession] = {}
        self._worlds: dict[str, RemoteWorld] = {}
        with ExitStack() as stack:
            for name, route in sorted(self.access.routes.items()):
                try:
                    self._nodes[name] = stack.enter_context(NodeSession(route or SshRoute()))
                except ConnectionLostError as error:
                    self._failed[name] = str(error)
                except RefusedError as error:
                    raise RefusedError(str(error) if here else f"{name}: {error}") from error
            self._open = stack.pop_all()

    def __enter__(self) -> Sessions:
        return self

    def __exit__(self, *_: object) -> None:
        self._open.close()

    def __getitem__(self, name: str) -> NodeSession:
        return self._nodes[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._nodes)

    def __len__(self) -> int:
        return len(self._nodes)

    @property
    def unreachable(self) -> dict[str, str]:
        lost = {name: session.connection.lost for name, session in self.items()}
        return self._failed | {name: str(error) for name, error in lost.items() if error}

    def reached(self, names: Iterable[str]) -> tuple[str, ...]:
        return tuple(name for name in names if name in self and name not in self.unreachable)

    def ask(self, name: str, call: str, *arguments: Any, limit: float = CALL_LIMIT) -> Any:
        """Calls a rollout step on a node, and returns its unvalidated result. Raises RefusedError."""
        return ask_node(self._connection(name), name, call, *arguments, limit=limit)

    def ask_all(self, names: Iterable[str], call: str, *arguments: Any) -> None:
        in_parallel(lambda name: self.ask(name, call, *arguments), names)

    def execute(self, names: Iterable[str], command: Argv, limit: float = CALL_LIMIT) -> None:
        in_parallel(lambda name: self.ask(name, "execute", command, limit, limit=limit), names)

    def _connection(self, name: str) -> Connection:
        if name not in self:
            raise RefusedError(f"{name} cannot be reached")
        return self[name].connection

    def _world(self, name: str) -> RemoteWorld:
        try:
            if name not in self._worlds:
                self._worlds[name] = RemoteWorld(self._connection(name), prefetch=False)
        except ConnectionLostError as error:
            raise RefusedError(f"{name} cannot be reached: {error}") from error
        return self._worlds[name]


def ask_node(
    connection: Connection, name: str, call: str, *arguments: Any, limit: float = CALL_LIMIT
) -> Any:
    """Does the work of `Sessions.ask` through a connection to the node `name`."""
    try:
        answer = connection.ask(f"rollout {call}", *arguments, limit=limit + EXTRA_TIMEOUT)
        why, result = load(tuple[str, Any], answer, "the answer")
    except ConnectionLostError as error:
        raise RefusedError(f"{name} cannot be reached: {error}") from error
    except (RemoteCallError, LoadError) as error:
        raise RefusedError(f"{name}: {error}") from error
    if why:
        raise RefusedError(f"{name}: {printable_last_line(why)}")
    return result


def local_access(name: str, targets: Targets) -> NodeAccess:
    world = Machine()
    return NodeAccess(lambda _: world, {name: None}, {name: targets})


@contextmanager
def read_only_access(results: Sequence[NodeResult]) -> Iterator[NodeAccess]:
    """Gives access for reading the state once, through agents that cannot write and connect on demand."""
    routes = {result.name: result.route for result in results}
    worlds: dict[str, RemoteWorld] = {}
    with ExitStack() as stack:

        def world(name: str) -> RemoteWorld:
            try:
                if name not in worlds or worlds[name].connection.lost:
                    worlds[name] = RemoteWorld(
                        stack.enter_context(connect_to_read(routes[name], PROBE_AGENT))
                    )
            except (ConnectionLostError, KeyError) as error:
                raise RefusedError(f"{name} cannot be reached") from error
            return worlds[name]

        yield _access(results, world)


def _access(results: Sequence[NodeResult], world: Callable[[str], RemoteWorld]) -> NodeAccess:
    routes = {result.name: result.route for result in results}
    return NodeAccess(
        world, routes, {result.name: installed_targets(result.node) for result in results}
    )


class RepairHistory(NamedTuple):
    journals: dict[str, Sequence[EntryInfo | Unreadable]]
    runs: tuple[RolloutRun, ...]
    """Oldest first."""
    failures: dict[str, str]
    """Why something could not be read, by node."""


def read_history(results: Sequence[NodeResult]) -> RepairHistory:
    """Reads the journals and runs of all nodes. It takes no lock, so it also works during a repair."""
    routes = {result.name: result.route for result in results}
    journals: dict[str, Sequence[EntryInfo | Unreadable]] = {}
    records: dict[str, dict[str, bytes]] = {}

    def read(name: str) -> str:
        try:
            with connect_to_read(routes[name], AGENT) as connection:
                journals[name] = read_journal(connection)
                answer = connection.ask("rollout records")
            why, copies = load(tuple[str, dict[str, bytes] | None], answer, "the answer")
        except (ConnectionLostError, RemoteCallError, LoadError) as error:
            return str(error)
        if copies is not None:
            records[name] = copies
        return str(why)

    failures = {name: why for name, why in in_parallel(read, routes).items() if why}
    return RepairHistory(journals, tuple(merge_records(records)), failures)


def read_journal(connection: Connection) -> tuple[EntryInfo | Unreadable, ...]:
    """Returns the journal of a node that runs AGENT, oldest entry first. Raises ConnectionLostError."""
    return tuple(_call(connection, tuple[EntryInfo | Unreadable, ...], "listing", limit=STEP_LIMIT))


def _call(connection: Connection, kind: Any, call: str, *arguments: Any, limit: float) -> Any:
    """Makes a remote call and validates the answer. Without a valid one the node's state is unknown, so
    this ends the connection, and the node rolls back any waiting repair."""
    try:
        return load(kind, connection.ask(call, *arguments, limit=limit), "the answer")
    except LoadError:
        error = invalid_data_error("an invalid answer")
    except RemoteCallError as failure:
        error = ConnectionLostError(ConnectionFailure.LOST, str(failure))
    connection.end(error)
    raise error
