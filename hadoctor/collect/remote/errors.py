"""Says why there is no connection to a node, from what ssh, sudo and the shell have printed."""

from __future__ import annotations

import os
import re

from hadoctor.collect.remote.route import CONNECT_TIMEOUT, NO_PYTHON, PROMPT, SshRoute
from hadoctor.command import mentioned, sh
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable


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
        self.route: SshRoute | None = None
        """The route of the survey's login that has failed in this way."""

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
        "run hadoctor on a terminal, or set SUDO_ASKPASS to a program that prints it",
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
        "in a script, '{}' must work without a prompt: use ssh-copy-id, or --on USER@NODE",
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
    ssh = mentioned(sh("ssh -- {}", route.destination))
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
