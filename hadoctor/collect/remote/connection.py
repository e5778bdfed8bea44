"""A connection to the agent on a node, through one ssh process. Many threads can make remote calls at once.

The node may be hostile: nothing that it sends is executed, and sizes and waiting times are limited."""

from __future__ import annotations

import itertools
import os
import re
import selectors
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import IO, Any

from hadoctor.collect.remote.route import (
    CONNECT_TIMEOUT,
    NO_PYTHON,
    PROMPT,
    READY,
    SshRoute,
    agent_source,
)
from hadoctor.command import sh
from hadoctor.facts.kinds import ConnectionFailure, Unreachable
from hadoctor.facts.wire import HEARTBEAT_SECONDS, LINE_MAX, decode, encode
from hadoctor.util.processes import ask_to_end

LOGIN_TIMEOUT = 12.0
"""Seconds for the whole login; ssh has no limit for a login shell that hangs."""
START_TIMEOUT = 20.0
"""Seconds from the login to the agent's first heartbeat. The node compiles the agent's source in this
time, which takes many seconds if the node is overloaded."""
HEARTBEAT_TIMEOUT = 6.0
"""Seconds without a heartbeat until the connection counts as lost."""
MAX_ANSWER_BYTES = 192 * 1024 * 1024
"""The maximum number of bytes in all answers together."""
MAX_OTHER_OUTPUT = 256 * 1024
"""The maximum number of bytes in greetings, error messages and heartbeats."""


def connect(route: SshRoute, program: str) -> Connection:
    """Starts an agent (see `agent.server`) by the name of its module. Raises LostError."""
    connection = Connection(route, program)
    connection.wait_ready()
    return connection


class Connection:
    """An ssh process, with one thread that writes its requests and one that reads its answers."""

    def __init__(self, route: SshRoute, program: str) -> None:
        self.route = route
        self.lost: ConnectionLostError | None = None
        """Why the connection has ended; None while it is open."""
        self._program = agent_source(program)
        self._numbers = itertools.count()
        self._waiting: dict[int, SimpleQueue[tuple[bool, Any] | ConnectionLostError]] = {}
        """The queue for the answer to each pending request, by the request's number."""
        self._outbox: SimpleQueue[bytes | None] = SimpleQueue()
        """The data to write to the process. None closes its input."""
        self._ready = threading.Event()
        """Set when Python runs on the node, or when the connection has ended."""
        self._exited = threading.Event()
        self._lock = threading.Lock()
        self._printed = bytearray()
        """The output that is not an answer; see `_record_output`."""
        self._password_sent = False
        try:
            # In a session of its own, ssh does not get the terminal's Ctrl-C. It thus lives to tell the
            # node that our input has ended, which makes the agent clean up.
            self._process = subprocess.Popen(
                route.command(),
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

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def wait_ready(self) -> None:
        self._ready.wait()
        if self.lost is not None:
            raise self.lost

    def ask(self, name: str, *arguments: Any, limit: float = 10.0) -> Any:
        """Calls a function of the agent, and returns its unvalidated result. Raises LostError or
        RemoteCallError.

        `limit` is the timeout in seconds."""
        answers: SimpleQueue[tuple[bool, Any] | ConnectionLostError] = SimpleQueue()
        with self._lock:
            if self.lost is not None:
                raise self.lost
            number = next(self._numbers)
            self._waiting[number] = answers
        self._outbox.put(encode([number, name, arguments]))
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

    def close(self) -> None:
        """Closes the connection, and gives the agent a moment to finish. If ssh is ended before that, the
        agent still finishes, because its input or its heartbeats stop."""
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
            self.end(self._exit_error())
        except ConnectionLostError as error:
            self.end(error)
        for stream in filter(None, (self._process.stdout, self._process.stderr)):
            stream.close()
        self._process.wait()
        self._exited.set()

    def _lines(self) -> Iterator[bytes]:
        pending, total = bytearray(), 0
        for data in self._output():
            pending += data
            total += len(data)
            if len(pending) > LINE_MAX or total > MAX_ANSWER_BYTES:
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
                        is_from_agent = self._ready.is_set()
                        yield data
                        if self._ready.is_set():
                            timeout = HEARTBEAT_TIMEOUT if is_from_agent else START_TIMEOUT
                            deadline = time.monotonic() + timeout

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


def invalid_data_error(what: str) -> ConnectionLostError:
    """Returns the error for a node that has sent invalid data."""
    return ConnectionLostError(
        ConnectionFailure.INVALID, f"it sent {what}", "check what its login scripts print"
    )


class ConnectionLostError(Exception):
    """The connection could not be opened, or has ended. `busy` means that another attempt may work."""

    def __init__(
        self, kind: ConnectionFailure, why: str, hint: str = "", *, busy: bool = False
    ) -> None:
        super().__init__(why)
        self.kind = kind
        self.why = why
        self.hint = hint
        self.busy = busy

    def as_unreachable(self, name: str) -> Unreachable:
        """Returns this error as an `Unreachable` for the node `name`."""
        return Unreachable(name, self.kind, self.why, self.hint)


class RemoteCallError(Exception):
    """A function of the agent has failed. The connection still works."""


class CallTimeoutError(RemoteCallError):
    """A function of the agent has not answered in time, and may still be running."""


_SUDO_HINT = "allow this user to run Python with sudo, or log in as root"
# A banner or a login script may print anything, so the patterns must not match ordinary sentences.
_KNOWN_FAILURES = (
    (
        f"(?m)^{NO_PYTHON}",
        ConnectionFailure.NO_PYTHON,
        "it has no Python 3.6 or newer",
        "install python3 there",
    ),
    # These come before the errors of ssh: if sudo has printed something, the login has worked.
    (
        r"sudo(-rs)?: .{0,40}(password|authentication) is required",
        ConnectionFailure.SUDO_PASSWORD,
        "sudo needs a password",
        "run hadoctor on a terminal, or log in as root",
    ),
    (
        "sudo: (command )?not found",
        ConnectionFailure.SUDO,
        "the user is not root, and sudo is not installed",
        "log in as root",
    ),
    (
        "must have a tty",
        ConnectionFailure.SUDO,
        "sudo requires a terminal",
        "turn off requiretty for this user, or log in as root",
    ),
    (
        "not in the sudoers|is not allowed to (execute|run sudo)|may not run sudo"
        "|I'm afraid I can't do that",
        ConnectionFailure.SUDO,
        "sudo does not allow it",
        _SUDO_HINT,
    ),
    (
        "IDENTIFICATION HAS CHANGED",
        ConnectionFailure.CHANGED_HOST_KEY,
        "its ssh host key has changed",
        "it was reinstalled, or another host has its address: '{}' shows the new key",
    ),
    (
        "Host key verification failed",
        ConnectionFailure.UNKNOWN_HOST_KEY,
        "its ssh host key is unknown",
        "run '{}' once, and compare the fingerprint",
    ),
    (
        r"Permission denied \(|Too many authentication",
        ConnectionFailure.LOGIN,
        "ssh login was denied",
        "'{}' must work without a prompt: use ssh-add or ssh-copy-id, or --on USER@NODE",
    ),
    (
        "Could not resolve hostname",
        ConnectionFailure.NO_NAME,
        "its name does not resolve",
        "give its address with --on, or add it to ~/.ssh/config",
    ),
    (
        "Connection refused",
        ConnectionFailure.REFUSED,
        "it refuses ssh connections",
        "check that sshd runs there, and that the firewall allows it",
    ),
    (
        "during banner exchange",
        ConnectionFailure.HANGS,
        f"its sshd did not answer in {CONNECT_TIMEOUT} s",
        "check the node on its console",
    ),
    (
        r"(Connection|Operation|port \d+) timed out|No route to host|Network is unreachable|Host is down",
        ConnectionFailure.OFF,
        "it does not answer on the network",
        "check its power, its network and its firewall",
    ),
)
"""Rows of a pattern, the kind of failure, the reason and a hint. `{}` in a hint is the ssh command."""
_BUSY = r"_exchange_identification|Connection (closed|reset) by \S+ port"
"""sshd drops connections if many come at once (MaxStartups), as they do on a jump host."""


def explain_login_failure(route: SshRoute, printed: str) -> ConnectionLostError:
    """Returns the error that explains the output of a failed login."""
    ssh = sh("ssh -- {}", route.destination)
    for pattern, kind, why, hint in _KNOWN_FAILURES:
        if re.search(pattern, printed):
            if kind is ConnectionFailure.LOGIN and "SUDO_USER" in os.environ:
                hint = "under sudo, ssh has only root's keys: run hadoctor without sudo"
            return ConnectionLostError(kind, why, hint.format(ssh))
    return ConnectionLostError(
        ConnectionFailure.OTHER,
        printable_last_line(printed.replace(PROMPT, "")) or "the login ended without a message",
        f"try '{ssh}'" if route.destination else "",
        busy=re.search(_BUSY, printed) is not None,
    )


def printable_last_line(printed: str) -> str:
    """Returns the last line of a text, shortened and safe to print."""
    line = printed.strip().rpartition("\n")[2][:200]
    return "".join(char if char.isprintable() else "?" for char in line)
