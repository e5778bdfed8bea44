"""Connections to the agents on the nodes, including this one. None of their answers is trusted."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.collect.inputs.snapshot import installed
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.remote import program
from hadoctor.collect.remote.connection import (
    AgentError,
    Connection,
    LostError,
    connect,
    invalid,
    last_line,
)
from hadoctor.collect.remote.route import Route
from hadoctor.collect.remote.world import SLACK, Remote
from hadoctor.facts.kinds import Failure
from hadoctor.facts.serialize import LoadError, load
from hadoctor.repair.apply import CONFIRMED_WITHIN
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.distribute import Transfer
from hadoctor.repair.executor import UNATTENDED, Listed
from hadoctor.repair.journal import Entry, Unreadable
from hadoctor.repair.rollout import actions
from hadoctor.repair.status import NodeAccess, in_parallel
from hadoctor.repair.step import Argv, Repair, Result, Run, Status
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.collect.remote.survey import Visit

AGENT = "hadoctor.repair.agent"
STEP = 45.0
"""Seconds for a step or its undo, beyond the limit of its command."""
UNDO = 600.0
"""Seconds for an undo whose steps are not known here."""
LIMIT = 60.0
"""Seconds for a command or a remote call of a rollout."""


class NodeSession:
    """Holds a node's journal lock. Raises RefusedError if another run has it, and LostError."""

    def __init__(self, route: Route) -> None:
        self.connection = connect(route, AGENT)
        self._limit = UNDO
        answer = _asked(self.connection, tuple[Entry, ...] | str, "lock", limit=UNDO)
        if isinstance(answer, str):
            self.connection.close()
            raise RefusedError(answer)
        self.recovered: tuple[Entry, ...] = answer
        """The entries that an interrupted run had left, in their state after the rollback."""

    def __enter__(self) -> NodeSession:
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def begin(self, work: Repair | Transfer, within: int = CONFIRMED_WITHIN) -> Result:
        """Runs the steps. After WAITING, the node rolls them back unless `decide` confirms them. Steps that
        can cut the connection are also rolled back after `within` seconds."""
        if isinstance(work, Transfer):
            return self._result("install", work.order, work.new, limit=STEP)
        # Each command may run once, and its undo twice.
        limits = (step.limit if isinstance(step, Run) else 0 for step in work.steps)
        self._limit = STEP + sum(3 * (STEP + limit) for limit in limits)
        timer = program.script(UNATTENDED) if work.cuts_off else b""
        return self._result("begin", work, timer, within, limit=self._limit)

    def decide(self, objection: str | None) -> Result:
        """Keeps the waiting repair, or rolls it back if there is an objection or an interruption (None)."""
        return self._result("decide", objection, limit=self._limit)

    def undo_commands(self, identity: str) -> tuple[Argv, ...]:
        return tuple(
            _asked(self.connection, tuple[Argv, ...], "undo_commands", identity, limit=STEP)
        )

    def undo(self, identity: str) -> Result:
        """Undoes a repair. Returns UNDONE with a `why` if only in part, and UNCHANGED if refused."""
        return self._result("undo", identity, limit=UNDO)

    def _result(self, call: str, *arguments: Any, limit: float) -> Result:
        try:
            result: Result = _asked(self.connection, Result, call, *arguments, limit=limit)
        except LostError as error:
            return Result(Status.LOST, error.why)
        return result


class Sessions(Mapping[str, NodeSession]):
    """Locks all nodes that it reaches, or raises RefusedError. Every run takes the locks in the same order,
    so that one of two runs gets them all. `here` is given if this machine is the only node."""

    def __init__(self, results: Sequence[Visit] = (), here: NodeAccess | None = None) -> None:
        self.access = here or _access(results, self._world)
        self._failed: dict[str, str] = {}
        self._nodes: dict[str, NodeSession] = {}
        self._worlds: dict[str, Remote] = {}
        with ExitStack() as stack:
            for name, route in sorted(self.access.routes.items()):
                try:
                    self._nodes[name] = stack.enter_context(NodeSession(route or Route()))
                except LostError as error:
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

    def ask(self, name: str, call: str, *arguments: Any, limit: float = LIMIT) -> Any:
        """Returns the unvalidated result of a step of a rollout in `agent`. Raises RefusedError."""
        connection = self._connection(name)
        try:
            answer = connection.ask(f"rollout {call}", *arguments, limit=limit + SLACK)
            why, result = load(tuple[str, Any], answer, "the answer")
        except LostError as error:
            raise RefusedError(f"{name} cannot be reached: {error}") from error
        except (AgentError, LoadError) as error:
            raise RefusedError(f"{name}: {error}") from error
        if why:
            raise RefusedError(f"{name}: {last_line(why)}")
        return result

    def ask_all(self, names: Iterable[str], call: str, *arguments: Any) -> None:
        in_parallel(lambda name: self.ask(name, call, *arguments), names)

    def execute(self, names: Iterable[str], command: Argv, limit: float = LIMIT) -> None:
        in_parallel(lambda name: self.ask(name, "execute", command, limit, limit=limit), names)

    def _connection(self, name: str) -> Connection:
        if name not in self:
            raise RefusedError(f"{name} cannot be reached")
        return self[name].connection

    def _world(self, name: str) -> Remote:
        try:
            if name not in self._worlds:
                self._worlds[name] = _Uncached(self._connection(name))
        except LostError as error:
            raise RefusedError(f"{name} cannot be reached: {error}") from error
        return self._worlds[name]


class _Uncached(Remote):
    """A connection that serves many polls, and so caches no answers."""

    def _remember(self, *requests: tuple[Any, ...]) -> None:
        pass


def this_machine(name: str, targets: Targets) -> NodeAccess:
    world = Machine()
    return NodeAccess(lambda _: world, {name: None}, {name: targets})


@contextmanager
def reading(results: Sequence[Visit]) -> Iterator[NodeAccess]:
    """Gives access for one poll, through agents that cannot write. Each connects when it is needed."""
    routes = {result.name: result.route for result in results}
    worlds: dict[str, Remote] = {}
    with ExitStack() as stack:

        def world(name: str) -> Remote:
            try:
                if name not in worlds:
                    worlds[name] = Remote(
                        stack.enter_context(connect(routes[name], program.PROGRAM))
                    )
            except (LostError, KeyError) as error:
                raise RefusedError(f"{name} cannot be reached") from error
            return worlds[name]

        yield _access(results, world)


def _access(results: Sequence[Visit], world: Callable[[str], Remote]) -> NodeAccess:
    routes = {result.name: result.route for result in results}
    return NodeAccess(world, routes, {result.name: installed(result.node) for result in results})


class Stored(NamedTuple):
    journals: dict[str, Sequence[Listed | Unreadable]]
    runs: tuple[actions.Run, ...]
    """Oldest first."""
    failures: dict[str, str]
    """Why something could not be read, by node."""


def stored(results: Sequence[Visit]) -> Stored:
    """Reads the journals and runs of all nodes. It takes no lock, so it also works during a repair."""
    routes = {result.name: result.route for result in results}
    journals: dict[str, Sequence[Listed | Unreadable]] = {}
    records: dict[str, dict[str, bytes]] = {}

    def read(name: str) -> str:
        try:
            with connect(routes[name], AGENT) as connection:
                journals[name] = listing(connection)
                answer = connection.ask("rollout records")
            why, copies = load(tuple[str, dict[str, bytes] | None], answer, "the answer")
        except (LostError, AgentError, LoadError) as error:
            return str(error)
        if copies is not None:
            records[name] = copies
        return str(why)

    failures = {name: why for name, why in in_parallel(read, routes).items() if why}
    return Stored(journals, tuple(actions.agreed(records)), failures)


def listing(connection: Connection) -> tuple[Listed | Unreadable, ...]:
    """Returns the journal behind a connection to AGENT, oldest first. Raises LostError."""
    return tuple(_asked(connection, tuple[Listed | Unreadable, ...], "listing", limit=STEP))


def _asked(connection: Connection, kind: Any, call: str, *arguments: Any, limit: float) -> Any:
    """Makes a remote call and validates the answer. Without a valid one the node's state is unknown, so
    this ends the connection, and the node rolls back any waiting repair."""
    try:
        return load(kind, connection.ask(call, *arguments, limit=limit), "the answer")
    except LoadError:
        error = invalid("an invalid answer")
    except AgentError as failure:
        error = LostError(Failure.LOST, str(failure))
    connection.end(error)
    raise error
