"""A node behind a connection, as a `World` for one look. Every answer is validated against its type."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Collection, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypeVar, cast, get_type_hints

from hadoctor.collect.probe.configuration import CONF_PATH
from hadoctor.collect.probe.identity import NAMES
from hadoctor.collect.probe.pacemaker import COMMAND, GLANCE
from hadoctor.collect.probe.tasks import PATIENCE, old_logs
from hadoctor.collect.probe.world import (
    LIMIT,
    SIZE_MAX,
    Answered,
    FileStat,
    ProcessInfo,
    Ran,
    Space,
)
from hadoctor.collect.remote.connection import (
    AgentError,
    Connection,
    LateError,
    LostError,
    connect,
    invalid,
    last_line,
)
from hadoctor.collect.remote.route import Route
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.kinds import Failure
from hadoctor.facts.logs.catalogue import vocabulary
from hadoctor.facts.node.host import ClockOffset
from hadoctor.facts.node.traffic import Capture
from hadoctor.facts.serialize import LoadError, load
from hadoctor.util.sandbox import Job, Result

T = TypeVar("T")
Item = TypeVar("Item")
SLACK = 10.0
"""Seconds for an answer, beyond the limit of its command."""
AT_ONCE = 16
"""Questions of one `each`."""
COMMON = (
    ("reads", [CONF_PATH], SIZE_MAX),
    ("reads", ["/proc/sys/kernel/hostname"], 256),
    ("stat", "/run/systemd/system"),
    ("processes", sorted(NAMES)),
)
"""The requests that many probes begin with. They are sent once, while the clock is measured."""
IN_ORDER = (("run", COMMAND, GLANCE), ("run", ("ip", "-j", "addr"), LIMIT))
"""The same, but the addresses must not be older than the first look at the resources."""
CLOCK_SAMPLES = 3
LATEST = 2.0**34
"""Linux cannot set its clock that far, in seconds since the epoch."""


class Remote:
    """Raises LostError if the agent does not start. After that, failures are Unknown."""

    instant = False

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.route = connection.route
        self._common: dict[str, Any] = {}
        words = {"corosync", "pacemaker", *vocabulary()}
        started = self._ask(tuple[bool, tuple[int, int]], "start", " ".join(words).encode())
        self.root, self.python = self._needed(started)
        with ThreadPoolExecutor(len(COMMON) + 1) as pool:
            # What fails here is asked again when it is needed.
            pool.submit(self._remember, *IN_ORDER)
            pool.map(self._remember, COMMON)
            self.offset = min(
                (self._offset() for _ in range(CLOCK_SAMPLES)), key=lambda one: one.error
            )

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown:
        return self.reads([path], size)[0]

    def reads(self, paths: Sequence[str], size: int) -> tuple[bytes | Unknown, ...]:
        found = self._many(tuple[bytes | Unknown, ...], "reads", paths, size)
        return tuple(self._limited(one, size) for one in found)

    def stats(self, paths: Sequence[str]) -> tuple[FileStat | Unknown, ...]:
        return self._many(tuple[FileStat | Unknown, ...], "stats", paths)

    def listings(self, folders: Sequence[str]) -> tuple[tuple[str, ...] | Unknown, ...]:
        return self._many(tuple[tuple[str, ...] | Unknown, ...], "listings", folders)

    def tail(self, path: str, size: int) -> bytes | Unknown:
        return self._limited(self._ask(bytes, "tail", path, size), size)

    def stat(self, path: str) -> FileStat | Unknown:
        return self._ask(FileStat, "stat", path)

    def real(self, path: str) -> str:
        found = self._ask(str, "real", path)
        return path if isinstance(found, Unknown) else found

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        return self._ask(tuple[str, ...], "names", folder)

    def space(self, path: str) -> Space | Unknown:
        return self._ask(Space, "space", path)

    def run(self, *command: str, limit: float = LIMIT) -> Ran | Unknown:
        found = self._ask(tuple[int, bytes, bytes], "run", command, limit, limit=limit)
        if isinstance(found, Unknown):
            return found
        return Ran(found[0], *(one[:SIZE_MAX].decode("utf-8", "replace") for one in found[1:]))

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        return self._ask(tuple[str, ...], "resolve", name)

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        return self._ask(tuple[ProcessInfo, ...], "processes", sorted(names))

    def measure(self, kind: type[T]) -> T | Unknown:
        return self._ask(kind, "measure", kind.__name__)

    def send(
        self, paths: Sequence[tuple[int, str, str, int]], addresses: Sequence[tuple[str, str]]
    ) -> Answered | Unknown:
        return self._ask(Answered, "send", paths, addresses)

    def listen(self, peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
        return self._ask(Capture, "listen", peers, ports, seconds, limit=seconds)

    def now(self) -> float:
        return time.time() + self.offset.seconds

    def pause(self, seconds: float) -> None:
        time.sleep(seconds)

    def each(self, function: Callable[[Item], T], items: Iterable[Item]) -> list[T]:
        with ThreadPoolExecutor(AT_ONCE) as pool:
            return list(pool.map(function, items))

    def on_node(self, task: Callable[..., T], *arguments: Any) -> T | Unknown:
        kind: type[T] = get_type_hints(task)["return"]
        return self._ask(
            kind, "task", task.__name__, arguments, limit=PATIENCE * (task is old_logs)
        )

    def _remember(self, *requests: tuple[Any, ...]) -> None:
        for request in requests:
            self._common[repr(request)] = self.connection.ask(*request)

    def _offset(self) -> ClockOffset:
        """The node reads its clock at some moment between the question and the answer."""
        start, before = time.monotonic(), time.time()
        there = self._ask(float, "now")
        half = (time.monotonic() - start) / 2
        if isinstance(there, float) and not 0 <= there < LATEST:
            there = self._reject()
        return ClockOffset(self._needed(there) - before - half, half)

    def _ask(self, kind: type[T], name: str, *arguments: Any, limit: float = 0) -> T | Unknown:
        try:
            known = self._common.get(repr((name, *arguments)))
            return cast(
                "T", load(kind, known or self.connection.ask(name, *arguments, limit=limit + SLACK))
            )
        except LoadError:
            return self._reject()
        except LateError as error:
            return Unknown(str(error), Missing.NO_ANSWER)
        except (LostError, AgentError) as error:
            return Unknown(str(error))

    def _many(
        self, kind: type[tuple[T, ...]], name: str, paths: Sequence[str], *arguments: Any
    ) -> tuple[T | Unknown, ...]:
        """An answer for each path."""
        found = self._ask(kind, name, paths, *arguments) if paths else ()
        if not isinstance(found, Unknown) and len(found) != len(paths):
            found = self._reject()
        return (found,) * len(paths) if isinstance(found, Unknown) else found

    def _needed(self, found: T | Unknown) -> T:
        if isinstance(found, Unknown):
            error = self.connection.lost or LostError(Failure.LOST, last_line(found.why))
            self.connection.end(error)
            raise error
        return found

    def _limited(self, data: bytes | Unknown, size: int) -> bytes | Unknown:
        return self._reject() if isinstance(data, bytes) and len(data) > size else data

    def _reject(self) -> Unknown:
        """After one invalid answer, none of the others can be trusted."""
        error = invalid("an invalid answer")
        self.connection.end(error)
        return Unknown(error.why)


# Runs the crm_simulate of a node, which may be the only one at hand, and is the right release.

PROGRAM = "hadoctor.collect.remote.agent.simulations"


class Simulator:
    """Connects for the first run, and only once."""

    def __init__(self, route: Route) -> None:
        self._route = route
        self._connection: Connection | LostError | None = None
        self._connecting = threading.Lock()

    def run(self, job: Job) -> Result | str:
        try:
            found = self._connected().ask("run", *job, limit=job.limit + SLACK)
            result: Result | str = found if isinstance(found, str) else load(Result, found)
        except (LostError, AgentError) as error:
            result = str(error)
        except LoadError:
            result = invalid("an invalid answer").why
        host = self._route.host
        return f"{host}: {last_line(result)}" if isinstance(result, str) and host else result

    def close(self) -> None:
        if isinstance(self._connection, Connection):
            self._connection.close()

    def _connected(self) -> Connection:
        with self._connecting:
            try:
                self._connection = self._connection or connect(self._route, PROGRAM)
            except LostError as error:
                self._connection = error
        if isinstance(self._connection, LostError):
            raise self._connection
        return self._connection
