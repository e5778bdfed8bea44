"""Logins that leave a master connection of OpenSSH, which all later sessions to that node share.

At most of them, ssh itself asks a person for the host key, a password or a second factor. Under sudo, such a
master runs as the user behind it, and so has that user's settings, keys and known hosts."""

from __future__ import annotations

import os
import re
import subprocess
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

from hadoctor.collect.remote.errors import ConnectionLostError, explain_login_failure
from hadoctor.collect.remote.route import LOGIN_TIMEOUT, SshRoute
from hadoctor.collect.sudo_user import sudo_account, without_sudo
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.util.sandbox import make_private_folder
from hadoctor.util.signals import deferred_signals

_MASTER_OPTIONS = ("BatchMode=no", "ControlMaster=yes", "ControlPersist=no")
_SHARING_OPTIONS = ("ControlMaster=auto", "ControlPersist=yes")
_NO_CREDENTIALS = ("ControlPath=none", "PreferredAuthentications=none")
_SOCKET_PLACES = ("/tmp", "/dev/shm", "/run")
"""TMPDIR may be too long for the path of a socket, or closed to the user behind sudo."""
_CLEAN_UP = """
asking=
while read -r line; do asking=$line; done
[ -z "$asking" ] || kill "$asking"
for socket in "$1"/*; do [ -S "$socket" ] && ssh -F /dev/null -S "$socket" -O stop -- node; done
rm -rf -- "$1"
"""
"""Waits for the end of its input, which also comes if hadoctor is killed. The last line has the ID of an
ssh that is still asking. `stop` lets open sessions finish, so that their agents can clean up."""


class _Sockets:
    """A private folder for the sockets of masters, with a process that ends them. It belongs to the user
    behind sudo if it is `as_user`, and then root's ssh must not put a master there."""

    def __init__(self, *, as_user: bool) -> None:
        self._as_user = as_user
        self._cleaner: subprocess.Popen[bytes] | None = None
        self._folder = ""

    def new_path(self) -> str:
        """Raises OSError."""
        if self._cleaner is None:
            with deferred_signals():
                self._folder = make_private_folder(_SOCKET_PLACES)
                if self._as_user and (account := sudo_account()):
                    os.chown(self._folder, account.pw_uid, account.pw_gid)
                self._cleaner = subprocess.Popen(
                    ["/bin/sh", "-c", _CLEAN_UP, "sh", self._folder],
                    stdin=subprocess.PIPE,
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                    start_new_session=True,
                    **(without_sudo() if self._as_user else {}),
                )
        return f"{self._folder}/{os.urandom(4).hex()}"

    def tell_cleaner(self, line: str) -> None:
        if self._cleaner and self._cleaner.stdin:
            os.write(self._cleaner.stdin.fileno(), f"{line}\n".encode())

    def close(self) -> None:
        cleaner, self._cleaner = self._cleaner, None
        if cleaner:
            cleaner.communicate()


class KeyMasters:
    """Lets the first login to a node without a prompt leave a master, so that it is the only login."""

    def __init__(self) -> None:
        self._is_sharing = False
        self._options: dict[tuple[object, ...], tuple[str, ...]] = {}
        self._sockets = _Sockets(as_user=False)
        self._lock = threading.Lock()

    @contextmanager
    def sharing(self) -> Iterator[None]:
        """This is not for a command that may lock ssh out, because only a new login would show that."""
        self._is_sharing = True
        try:
            yield
        finally:
            self._is_sharing = False
            self._options.clear()
            self._sockets.close()

    def options(self, route: SshRoute) -> tuple[str, ...]:
        """Returns the options for ssh. There are none if the route has a master, which may be the user's."""
        if not (self._is_sharing and route.destination) or route.socket:
            return ()
        key = _master_key(route)
        with self._lock:
            if key not in self._options:
                self._options[key] = ()
                # Without a folder for the socket, each session logs in.
                with suppress(OSError):
                    if not is_shared(route):
                        path = self._sockets.new_path()
                        self._options[key] = (*_SHARING_OPTIONS, f"ControlPath={path}")
            return self._options[key]

    def stop_sharing(self, route: SshRoute) -> None:
        """Gives each later session its own login. A dead master would keep them waiting for a minute, and
        an ssh that may become a master hides the errors of a jump host."""
        with self._lock:
            if self._is_sharing:
                self._options[_master_key(route)] = ()


def _master_key(route: SshRoute) -> tuple[object, ...]:
    """Each way to check the host key has its own master, so that no check is skipped."""
    return *route.key, route.proxmox


KEY_MASTERS = KeyMasters()


class Masters:
    """The logins with a prompt of one command."""

    def __init__(self) -> None:
        self._outcomes: dict[tuple[str, ...], SshRoute | ConnectionLostError] = {}
        self._sockets = _Sockets(as_user=True)

    @property
    def has_failure(self) -> bool:
        return any(isinstance(outcome, ConnectionLostError) for outcome in self._outcomes.values())

    def find(self, routes: Sequence[SshRoute]) -> SshRoute | ConnectionLostError | None:
        """Returns the route through a node's master, or why its login has failed; None if none was tried."""
        outcome = next(filter(None, (self._outcomes.get(route.key) for route in routes)), None)
        if isinstance(outcome, SshRoute) and not os.path.exists(outcome.socket):
            return ConnectionLostError(
                ConnectionFailure.LOST,
                "the connection was lost",
                "repeat the command to log in again",
            )
        return outcome

    def log_in(self, route: SshRoute, account: str) -> ConnectionLostError | None:
        """Lets ssh ask on the terminal. Returns why the login has failed, or None."""
        outcome: SshRoute | ConnectionLostError
        try:
            shared = route._replace(socket=self._sockets.new_path(), account=account)
            outcome = shared if self._start(shared) else _why_no_master(shared)
        except OSError as error:
            why = f"cannot start a shared ssh connection: {error.strerror}"
            outcome = ConnectionLostError(ConnectionFailure.OTHER, why)
        self._outcomes[route.key] = outcome
        return outcome if isinstance(outcome, ConnectionLostError) else None

    def close(self) -> None:
        self._outcomes.clear()
        self._sockets.close()

    def _start(self, route: SshRoute) -> bool:
        # With -f, ssh leaves the terminal's session after the login, so Ctrl-C does not end the master.
        ssh = subprocess.Popen(
            route.ssh("-fN", overrides=_MASTER_OPTIONS),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            **without_sudo(),
        )
        self._sockets.tell_cleaner(str(ssh.pid))
        code = ssh.wait()
        self._sockets.tell_cleaner("")
        return code == 0


MASTERS = Masters()


def default_account(route: SshRoute) -> str:
    """Returns the account that the user's own ssh would log in to. This makes no connection."""
    settings = _run(route.ssh("-G"), as_user=True).stdout
    user = re.search(r"(?m)^user (.+)", settings)
    return user[1] if user else "root"


def is_shared(route: SshRoute) -> bool:
    """Returns whether a login would use an open master connection, which may be the user's own."""
    return bool(route.socket) or _run(route.ssh("-O", "check"), as_user=False).returncode == 0


def try_new_connection(route: SshRoute) -> ConnectionLostError | None:
    """Connects past any master, and offers no credentials. Returns None if sshd asks for some."""
    ran = _run([*route.ssh(overrides=_NO_CREDENTIALS), "true"], as_user=bool(route.socket))
    # An earlier line may be the denial of a jump host.
    last_line = ran.stderr.strip().rpartition("\n")[2]
    is_denied = explain_login_failure(route, last_line).kind is ConnectionFailure.LOGIN
    if is_denied or ran.returncode == 0:
        return None
    return explain_login_failure(route, ran.stderr)


def _why_no_master(route: SshRoute) -> ConnectionLostError:
    """ssh has told only the terminal, so this finds out how far a connection gets."""
    hint = "if your key is in an ssh agent, run hadoctor without sudo" if sudo_account() else ""
    why = f"ssh login as {route.account} was denied"
    return try_new_connection(route) or ConnectionLostError(ConnectionFailure.LOGIN, why, hint)


def _run(command: Sequence[str], *, as_user: bool) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            errors="replace",
            timeout=LOGIN_TIMEOUT,
            start_new_session=True,
            check=False,
            **(without_sudo() if as_user else {}),
        )
    except subprocess.TimeoutExpired:
        return subprocess.CompletedProcess(command, 255, "", "the login hangs")
    except OSError as error:
        return subprocess.CompletedProcess(command, 255, "", f"cannot run ssh: {error.strerror}")
