"""Logins at which ssh itself asks a person for the host key, a password or a second factor.

Each leaves a master connection of OpenSSH, which all later sessions to that node share. Under sudo, the
master runs as the user behind it, and so has that user's settings, keys and known hosts."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Sequence

from hadoctor.collect.remote.errors import ConnectionLostError, explain_login_failure
from hadoctor.collect.remote.route import LOGIN_TIMEOUT, SshRoute
from hadoctor.collect.sudo_user import sudo_account, without_sudo
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.util.sandbox import make_private_folder
from hadoctor.util.signals import deferred_signals

_MASTER_OPTIONS = ("BatchMode=no", "ControlMaster=yes", "ControlPersist=no")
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


class Masters:
    """The logins of one command."""

    def __init__(self) -> None:
        self._outcomes: dict[tuple[str, ...], SshRoute | ConnectionLostError] = {}
        self._cleaner: subprocess.Popen[bytes] | None = None
        self._folder = ""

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
            socket = f"{self._socket_folder()}/{os.urandom(4).hex()}"
            shared = route._replace(socket=socket, account=account)
            outcome = shared if self._start(shared) else _why_no_master(shared)
        except OSError as error:
            why = f"cannot start a shared ssh connection: {error.strerror}"
            outcome = ConnectionLostError(ConnectionFailure.OTHER, why)
        self._outcomes[route.key] = outcome
        return outcome if isinstance(outcome, ConnectionLostError) else None

    def close(self) -> None:
        cleaner, self._cleaner = self._cleaner, None
        self._outcomes.clear()
        if cleaner:
            cleaner.communicate()

    def _start(self, route: SshRoute) -> bool:
        # With -f, ssh leaves the terminal's session after the login, so Ctrl-C does not end the master.
        ssh = subprocess.Popen(
            route.ssh("-fN", overrides=_MASTER_OPTIONS),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            **without_sudo(),
        )
        self._tell_cleaner(str(ssh.pid))
        code = ssh.wait()
        self._tell_cleaner("")
        return code == 0

    def _tell_cleaner(self, line: str) -> None:
        if self._cleaner and self._cleaner.stdin:
            os.write(self._cleaner.stdin.fileno(), f"{line}\n".encode())

    def _socket_folder(self) -> str:
        if self._cleaner is None:
            with deferred_signals():
                self._folder = make_private_folder(_SOCKET_PLACES)
                if account := sudo_account():
                    os.chown(self._folder, account.pw_uid, account.pw_gid)
                self._cleaner = subprocess.Popen(
                    ["/bin/sh", "-c", _CLEAN_UP, "sh", self._folder],
                    stdin=subprocess.PIPE,
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                    start_new_session=True,
                    **without_sudo(),
                )
        return self._folder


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
