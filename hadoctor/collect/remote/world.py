"""Presents a remote node as a `World`. Every answer is validated against its type."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypeVar, cast, get_type_hints

from hadoctor.collect.probe.configuration import CONF_PATH
from hadoctor.collect.probe.identity.daemons import PROCESS_NAMES
from hadoctor.collect.probe.pacemaker import CRM_MON, INITIAL_TIMEOUT
from hadoctor.collect.probe.tasks.old_logs import OLD_LOGS_TIMEOUT, read_old_logs
from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    REQUEST_TIMEOUT,
    SIZE_MAX,
    CommandResult,
    FileStat,
    PacketReplies,
    ProcessInfo,
    Reply,
    Space,
)
from hadoctor.collect.remote.connection import Connection
from hadoctor.collect.remote.errors import (
    CallTimeoutError,
    ConnectionLostError,
    RemoteCallError,
    invalid_data_error,
    printable_last_line,
)
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.catalogue import vocabulary
from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.facts.node.traffic import Capture
from hadoctor.facts.serialize import LoadError, load
from hadoctor.facts.unreachable import ConnectionFailure

T = TypeVar("T")
Item = TypeVar("Item")
EXTRA_TIMEOUT = 10.0
"""Seconds to wait for an answer, beyond the timeout of its command."""
MAX_PARALLEL_CALLS = 16
"""How many remote calls `each` makes at the same time."""
COMMON_REQUESTS = (
    ("reads", [CONF_PATH], SIZE_MAX),
    ("reads", ["/proc/sys/kernel/hostname"], 256),
    ("stat", "/run/systemd/system"),
    ("processes", sorted(PROCESS_NAMES)),
)
"""The requests that many probes begin with. They are sent once, while the clock is measured."""
ORDERED_REQUESTS = (
    ("run", CRM_MON, INITIAL_TIMEOUT),
    ("run", ("ip", "-j", "addr"), COMMAND_TIMEOUT),
)
"""More such requests, sent one after the other. If the addresses were read before the status of the
resources, an address resource that starts in between would seem to lack its address."""
CLOCK_SAMPLES = 3
MAX_CLOCK_TIME = 2.0**34
"""A time in seconds since the epoch that is later than Linux can set its clock."""


class RemoteWorld:
    """The `World` of a remote node.

    If it prefetches, the answers that many probes need are fetched once and kept. Otherwise each answer is
    current.

    Raises ConnectionLostError if the agent does not start. After that, a failure is returned as `Unknown`."""

    answers_instantly = False
    """See `World.answers_instantly`: each answer takes a round trip."""

    def __init__(self, connection: Connection, *, prefetch: bool = True) -> None:
        self.connection = connection
        self.route = connection.route
        self._process_call = "processes" if prefetch else "current_processes"
        self._common: dict[str, Any] = {}
        """The answers that `_prefetch` has fetched, by the `repr` of their requests."""
        # The agent does not mask these words even if a password equals one of them, because log messages are
        # recognised by them.
        words = {"corosync", "pacemaker", *vocabulary()}
        started = self._ask(tuple[bool, tuple[int, int]], "start", " ".join(words).encode())
        self.root, self.python = self._require(started)
        with ThreadPoolExecutor(len(COMMON_REQUESTS) + 1) as pool:
            if prefetch:
                # What fails here is asked again when it is needed.
                pool.submit(self._prefetch, *ORDERED_REQUESTS)
                pool.map(self._prefetch, COMMON_REQUESTS)
            self.offset = min(
                (self._offset() for _ in range(CLOCK_SAMPLES)), key=lambda offset: offset.error
            )
            """The offset of the node's clock, from the sample with the fastest round trip."""

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown:
        return self.reads([path], size)[0]

    def reads(self, paths: Sequence[str], size: int) -> tuple[bytes | Unknown, ...]:
        contents = self._ask_per_path(tuple[bytes | Unknown, ...], "reads", paths, size)
        return tuple(self._check_size(data, size) for data in contents)

    def stats(self, paths: Sequence[str]) -> tuple[FileStat | Unknown, ...]:
        return self._ask_per_path(tuple[FileStat | Unknown, ...], "stats", paths)

    def listings(self, folders: Sequence[str]) -> tuple[tuple[str, ...] | Unknown, ...]:
        return self._ask_per_path(tuple[tuple[str, ...] | Unknown, ...], "listings", folders)

    def tail(self, path: str, size: int) -> bytes | Unknown:
        return self._check_size(self._ask(bytes, "tail", path, size), size)

    def stat(self, path: str) -> FileStat | Unknown:
        return self._ask(FileStat, "stat", path)

    def real(self, path: str) -> str:
        target = self._ask(str, "real", path)
        return path if isinstance(target, Unknown) else target

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        return self._ask(tuple[str, ...], "names", folder)

    def space(self, path: str) -> Space | Unknown:
        return self._ask(Space, "space", path)

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        result = self._ask(tuple[int, bytes, bytes], "run", command, limit, limit=limit)
        if isinstance(result, Unknown):
            return result
        code, *outputs = result
        return CommandResult(
            code, *(output[:SIZE_MAX].decode("utf-8", "replace") for output in outputs)
        )

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        return self._ask(tuple[str, ...], "resolve", name)

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        return self._ask(tuple[ProcessInfo, ...], self._process_call, sorted(names))

    def measure(self, kind: type[T]) -> T | Unknown:
        return self._ask(kind, "measure", kind.__name__)

    def send(
        self, paths: Sequence[tuple[int, str, str, int]], addresses: Sequence[tuple[str, str]]
    ) -> PacketReplies | Unknown:
        return self._ask(PacketReplies, "send", paths, addresses)

    def request(
        self, commands: Sequence[Sequence[str]], gets: Sequence[tuple[str, int, bool, str]]
    ) -> tuple[tuple[Reply, ...], tuple[Reply, ...]] | Unknown:
        replies = self._ask(
            tuple[tuple[Reply, ...], tuple[Reply, ...]],
            "request",
            commands,
            gets,
            limit=REQUEST_TIMEOUT,
        )
        if not isinstance(replies, Unknown) and [*map(len, replies)] != [len(commands), len(gets)]:
            return self._reject()
        return replies

    def listen(self, peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
        return self._ask(Capture, "listen", peers, ports, seconds, limit=seconds)

    def now(self) -> float:
        return time.time() + self.offset.seconds

    def pause(self, seconds: float) -> None:
        time.sleep(seconds)

    def each(self, function: Callable[[Item], T], items: Iterable[Item]) -> list[T]:
        with ThreadPoolExecutor(MAX_PARALLEL_CALLS) as pool:
            return list(pool.map(function, items))

    def on_node(self, task: Callable[..., T], *arguments: Any) -> T | Unknown:
        kind: type[T] = get_type_hints(task)["return"]
        limit = OLD_LOGS_TIMEOUT if task is read_old_logs else 0
        return self._ask(kind, "task", task.__name__, arguments, limit=limit)

    def _prefetch(self, *requests: tuple[Any, ...]) -> None:
        """Sends the requests in order, and caches their answers."""
        for request in requests:
            self._common[repr(request)] = self.connection.ask(*request)

    def _offset(self) -> ClockOffset:
        """Measures the offset of the node's clock, which it reads at some moment between the request and
        the answer."""
        start, before = time.monotonic(), time.time()
        node_time = self._ask(float, "now")
        half_trip = (time.monotonic() - start) / 2
        if isinstance(node_time, float) and not 0 <= node_time < MAX_CLOCK_TIME:
            node_time = self._reject()
        return ClockOffset(self._require(node_time) - before - half_trip, half_trip)

    def _ask(self, kind: type[T], name: str, *arguments: Any, limit: float = 0) -> T | Unknown:
        """Makes a remote call, and validates that its result has the type `kind`."""
        try:
            cached = self._common.get(repr((name, *arguments)))
            return cast(
                "T",
                load(
                    kind,
                    cached or self.connection.ask(name, *arguments, limit=limit + EXTRA_TIMEOUT),
                ),
            )
        except LoadError:
            return self._reject()
        except CallTimeoutError as error:
            return Unknown(str(error), Missing.NO_ANSWER)
        except (ConnectionLostError, RemoteCallError) as error:
            return Unknown(str(error))

    def _ask_per_path(
        self, kind: type[tuple[T, ...]], name: str, paths: Sequence[str], *arguments: Any
    ) -> tuple[T | Unknown, ...]:
        """Makes a remote call that must return one answer for each path."""
        answers = self._ask(kind, name, paths, *arguments) if paths else ()
        if not isinstance(answers, Unknown) and len(answers) != len(paths):
            answers = self._reject()
        return (answers,) * len(paths) if isinstance(answers, Unknown) else answers

    def _require(self, answer: T | Unknown) -> T:
        """Returns the answer. If it is unknown, ends the connection and raises ConnectionLostError."""
        if isinstance(answer, Unknown):
            error = self.connection.lost or ConnectionLostError(
                ConnectionFailure.LOST, printable_last_line(answer.why)
            )
            self.connection.end(error)
            raise error
        return answer

    def _check_size(self, data: bytes | Unknown, size: int) -> bytes | Unknown:
        """Returns the data, or rejects it if it is longer than requested."""
        return self._reject() if isinstance(data, bytes) and len(data) > size else data

    def _reject(self) -> Unknown:
        """Ends the connection: after one invalid answer, none of the others can be trusted."""
        error = invalid_data_error("an invalid answer")
        self.connection.end(error)
        return Unknown(error.why)
