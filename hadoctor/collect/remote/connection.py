"""A connection to the agent on a node, through one ssh process. Many threads can make remote calls at once.

The node may be hostile: nothing that it sends is executed, and sizes and waiting times are limited.

hadoctor waits for sshd (`CONNECT_TIMEOUT` in `route`), for the login with sudo (`LOGIN_TIMEOUT`), for the
start of the agent (`START_TIMEOUT`), and then for each heartbeat (`HEARTBEAT_TIMEOUT`). If the login is slow,
one more connection without credentials tests whether the node still answers on the network.

The agent ends with hadoctor, or when it misses our heartbeats (see `agent.server`). It leaves no query
running: a program that exceeds its time limit or outlives the connection is ended with its children."""

from __future__ import annotations

import itertools
import os
import selectors
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import IO, Any

from hadoctor.collect.remote.agent_source import agent_source
from hadoctor.collect.remote.errors import (
    CallTimeoutError,
    ConnectionLostError,
    RemoteCallError,
    explain_login_failure,
    invalid_data_error,
    printable_last_line,
)
from hadoctor.collect.remote.masters import KEY_MASTERS, try_new_connection
from hadoctor.collect.remote.route import LOGIN_TIMEOUT, PROMPT, READY, START_TIMEOUT, SshRoute
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.facts.wire import HEARTBEAT_SECONDS, LINE_MAX, decode, encode
from hadoctor.util.processes import ask_to_end

SLOW_LOGIN = 6.0
"""Seconds until a second connection tells a slow login from a cut network."""
HEARTBEAT_TIMEOUT = 6.0
"""Seconds without a heartbeat until the connection counts as lost."""
MAX_ANSWER_BYTES = 192 * 1024 * 1024
"""The maximum number of bytes in all answers of one use; see `Connection.renew`."""
MAX_OTHER_OUTPUT = 256 * 1024
"""The maximum number of bytes in greetings, error messages and heartbeats."""
_FAILURES_OF_A_MASTER = (ConnectionFailure.LOST, ConnectionFailure.HANGS, ConnectionFailure.OTHER)
"""The failures that a shared login may cause."""


def connect(route: SshRoute, program: str) -> Connection:
    """Starts an agent (see `agent.server`) by the name of its module. Raises ConnectionLostError."""
    connection = Connection(route, program)
    connection.wait_ready()
    return connection


class Connection:
    """An ssh process, with one thread that writes its requests and one that reads its answers."""

    def __init__(self, route: SshRoute, program: str) -> None:
        self.route = route
        self.lost: ConnectionLostError | None = None
        """Why the connection has ended; None while it is open."""
        self.is_kept = False
        """Whether it belongs to `KeptAgents`, so that `close` leaves it open."""
        self._received_bytes = 0
        self._program = agent_source(program)
        self._numbers = itertools.count()
        self._waiting: dict[int, SimpleQueue[tuple[bool, Any] | ConnectionLostError]] = {}
        """The queue for the answer to each pending request, by the request's number."""
        self._outbox: SimpleQueue[bytes | None] = SimpleQueue()
        """The data to write to the process. None closes its input."""
        self._ready = threading.Event()
        """Set when Python runs on the node, or when the connection has ended."""
        self._started = threading.Event()
        """Set when the agent has sent its first output, or when the connection has ended."""
        self._exited = threading.Event()
        self._lock = threading.Lock()
        self._printed = bytearray()
        """The output that is not an answer; see `_record_output`."""
        self._password_sent = False
        try:
            # In a session of its own, ssh does not get the terminal's Ctrl-C. It thus lives to tell the
            # node that our input has ended, which makes the agent clean up.
            self._process = subprocess.Popen(
                route.command(KEY_MASTERS.options(route)),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                start_new_session=True,
            )
        except OSError as error:
            why = f"cannot run ssh: {(error.strerror or str(error)).lower()}"
            raise ConnectionLostError(
                ConnectionFailure.OTHER, why, "check that the OpenSSH client is installed"
            ) from error
        threading.Thread(target=self._write, args=(self._process.stdin,), daemon=True).start()
        threading.Thread(target=self._read, daemon=True).start()
        if route.destination:
            threading.Thread(target=self._watch_login, daemon=True).start()

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def has_open_calls(self) -> bool:
        return bool(self._waiting)

    def wait_ready(self) -> None:
        self._ready.wait()
        if self.lost is not None:
            raise self.lost

    def ask(self, name: str, *arguments: Any, limit: float = 10.0) -> Any:
        """Calls a function of the agent, and returns its unvalidated result. Raises ConnectionLostError or
        RemoteCallError.

        `limit` is the timeout in seconds. It does not include the start of the agent."""
        answers: SimpleQueue[tuple[bool, Any] | ConnectionLostError] = SimpleQueue()
        with self._lock:
            if self.lost is not None:
                raise self.lost
            number = next(self._numbers)
            self._waiting[number] = answers
        self._outbox.put(encode([number, name, arguments]))
        self._started.wait()
        try:
            answer = answers.get(timeout=limit)
        except Empty:
            raise CallTimeoutError(f"the node did not answer in {limit:g} s") from None
        if isinstance(answer, ConnectionLostError):
            raise answer
        succeeded, value = answer
        if not succeeded:
            raise RemoteCallError(printable_last_line(str(value)))
        return value

    def renew(self) -> bool:
        """Begins another use, for which nothing is cached and the limits on data count anew. Returns
        whether the agent still answers."""
        self._received_bytes = 0
        self._printed.clear()
        try:
            self.ask("forget")
        except (ConnectionLostError, RemoteCallError) as error:
            self.end(ConnectionLostError(ConnectionFailure.LOST, str(error)))
        return self.lost is None

    def close(self) -> None:
        """Closes the connection, and gives the agent a moment to finish. If ssh is ended before that, the
        agent still finishes, because its input or its heartbeats stop."""
        if self.is_kept:
            return
        self.end(
            ConnectionLostError(ConnectionFailure.LOST, "the connection is closed"),
            1.0 if self._ready.is_set() else 0.0,
        )

    def end(self, error: ConnectionLostError, grace: float = 0.0) -> None:
        """Ends the connection. All current and future calls fail with the first error that is passed here.

        `grace` is the time in seconds that the process gets to exit by itself."""
        with self._lock:
            if self.lost is not None:
                return
            self.lost = error
            waiting = list(self._waiting.values())
        self._outbox.put(None)
        # `Popen.wait` with a timeout polls, and notices the exit up to 50 ms late.
        if not self._exited.wait(grace) and self._process.poll() is None:
            # No SIGKILL follows: on the route to this machine there is no ssh, so the process is the
            # agent itself, which must be able to clean up.
            ask_to_end(self._process.pid)
        for answers in waiting:
            answers.put(error)
        self._ready.set()
        self._started.set()

    def _watch_login(self) -> None:
        """Ends a slow login if the node no longer answers on the network.

        It asks only once, as a firewall may limit the rate of connections."""
        if self._ready.wait(SLOW_LOGIN):
            return
        error = try_new_connection(self.route)
        if error is None or self._ready.is_set():
            return
        # Through a jump host, a node that is off looks like an sshd that hangs.
        is_silent_behind_jump = self.route.jump and error.kind is ConnectionFailure.HANGS
        if error.kind is ConnectionFailure.OFF or is_silent_behind_jump:
            self.end(error)

    def _write(self, stream: IO[bytes]) -> None:
        with suppress(OSError), stream:
            while True:
                try:
                    data = self._outbox.get(timeout=HEARTBEAT_SECONDS)
                except Empty:
                    # Until the agent is ready, sudo would mistake a heartbeat for a password.
                    data = b"\n" if self._ready.is_set() and self._outbox.empty() else b""
                if data is None:
                    return
                stream.write(data)
                stream.flush()

    def _read(self) -> None:
        try:
            for line in self._lines():
                if self._ready.is_set() and line:
                    self._deliver(line)
                # Python has started on the node, and now waits for the agent's source.
                elif line.endswith(READY.encode()):
                    self._outbox.put(self._program)
                    self._printed.clear()
                    self._ready.set()
                else:
                    self._record_output(line + b"\n")
            failure = self._exit_error()
        except ConnectionLostError as error:
            failure = error
        if self.lost is None and failure.kind in _FAILURES_OF_A_MASTER:
            KEY_MASTERS.stop_sharing(self.route)
        self.end(failure)
        for stream in filter(None, (self._process.stdout, self._process.stderr)):
            stream.close()
        self._process.wait()
        self._exited.set()

    def _lines(self) -> Iterator[bytes]:
        pending = bytearray()
        for data in self._output():
            pending += data
            self._received_bytes += len(data)
            if len(pending) > LINE_MAX or self._received_bytes > MAX_ANSWER_BYTES:
                raise invalid_data_error("too much data")
            if b"\n" in data:
                *lines, pending = pending.split(b"\n")
                yield from map(bytes, lines)

    def _output(self) -> Iterator[bytes]:
        """Yields standard output as it arrives, and records standard error."""
        deadline = time.monotonic() + LOGIN_TIMEOUT
        with selectors.PollSelector() as selector:
            for stream in filter(None, (self._process.stdout, self._process.stderr)):
                selector.register(stream, selectors.EVENT_READ)
            while selector.get_map():
                events = selector.select(deadline - time.monotonic())
                if not events:
                    why = "it stopped answering" if self._ready.is_set() else "the login hangs"
                    kind = (
                        ConnectionFailure.LOST if self._ready.is_set() else ConnectionFailure.HANGS
                    )
                    raise ConnectionLostError(kind, why, "check the node on its console")
                for key, _ in events:
                    data = os.read(key.fd, 1 << 16)
                    if not data:
                        selector.unregister(key.fileobj)
                    elif key.fileobj is self._process.stderr:
                        self._record_output(data)
                    else:
                        if self._ready.is_set():
                            self._started.set()
                        yield data
                        if self._started.is_set():
                            deadline = time.monotonic() + HEARTBEAT_TIMEOUT
                        elif self._ready.is_set():
                            deadline = time.monotonic() + START_TIMEOUT

    def _record_output(self, data: bytes) -> None:
        """Records output that is not an answer, to explain a failure. Replies to sudo's prompt, but only
        once."""
        self._printed += data
        if len(self._printed) > MAX_OTHER_OUTPUT:
            raise invalid_data_error("too much data")
        if self.route.password is None or self._ready.is_set():
            return
        # Only the new data is searched, with enough before it to find a prompt that came in two pieces.
        if PROMPT.encode() in self._printed[-len(data) - len(PROMPT) + 1 :]:
            if self._password_sent:
                raise ConnectionLostError(
                    ConnectionFailure.SUDO_PASSWORD, "sudo rejected the password"
                )
            self._password_sent = True
            self._outbox.put(os.fsencode(self.route.password) + b"\n")

    def _deliver(self, line: bytes) -> None:
        try:
            number, succeeded, value = decode(line)
            with self._lock:
                answers = self._waiting.pop(number)
        except (ValueError, TypeError, KeyError):
            raise invalid_data_error("an invalid answer") from None
        answers.put((succeeded is True, value))

    def _exit_error(self) -> ConnectionLostError:
        """Returns the error for a process whose output has ended."""
        printed = self._printed.decode("utf-8", "replace")
        if not self._ready.is_set():
            return explain_login_failure(self.route, printed)
        return ConnectionLostError(
            ConnectionFailure.LOST,
            ": ".join(filter(None, ("the connection was lost", printable_last_line(printed)))),
        )
