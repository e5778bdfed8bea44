"""Why there is no connection, from what ssh, sudo and the shell have printed."""

from __future__ import annotations

import os
import re

from hadoctor.command import sh
from hadoctor.facts.unreachable import Failure, Unreachable
from hadoctor.remote.route import CONNECT_LIMIT, NO_PYTHON, PROMPT, Route


class LostError(Exception):
    """The connection could not be opened, or has ended. `busy`: another attempt may work."""

    def __init__(self, kind: Failure, why: str, hint: str = "", *, busy: bool = False) -> None:
        super().__init__(why)
        self.kind = kind
        self.why = why
        self.hint = hint
        self.busy = busy

    def of(self, name: str) -> Unreachable:
        return Unreachable(name, self.kind, self.why, self.hint)


class AgentError(Exception):
    """A function of the agent has failed. The connection still works."""


class LateError(AgentError):
    """It has not answered in time, and may still be running."""


_AS_ROOT = "allow this user to run Python with sudo, or log in as root"
# A banner or a login script may print anything, so the patterns must not match ordinary sentences.
_KNOWN = (
    (
        f"(?m)^{NO_PYTHON}",
        Failure.NO_PYTHON,
        "it has no Python 3.6 or newer",
        "install python3 there",
    ),
    # Before those of ssh: if sudo has spoken, the login has worked, whatever else was printed.
    (
        r"sudo(-rs)?: .{0,40}(password|authentication) is required",
        Failure.SUDO_PASSWORD,
        "sudo needs a password",
        "run hadoctor on a terminal, or log in as root",
    ),
    (
        "sudo: (command )?not found",
        Failure.SUDO,
        "the user is not root, and sudo is not installed",
        "log in as root",
    ),
    (
        "must have a tty",
        Failure.SUDO,
        "sudo requires a terminal",
        "turn off requiretty for this user, or log in as root",
    ),
    (
        "not in the sudoers|is not allowed to (execute|run sudo)|may not run sudo"
        "|I'm afraid I can't do that",
        Failure.SUDO,
        "sudo does not allow it",
        _AS_ROOT,
    ),
    (
        "IDENTIFICATION HAS CHANGED",
        Failure.CHANGED_HOST_KEY,
        "its ssh host key has changed",
        "it was reinstalled, or another host has its address: '{}' shows the new key",
    ),
    (
        "Host key verification failed",
        Failure.UNKNOWN_HOST_KEY,
        "its ssh host key is unknown",
        "run '{}' once, and compare the fingerprint",
    ),
    (
        r"Permission denied \(|Too many authentication",
        Failure.LOGIN,
        "ssh login was denied",
        "'{}' must work without a prompt: use ssh-add or ssh-copy-id, or --on USER@NODE",
    ),
    (
        "Could not resolve hostname",
        Failure.NO_NAME,
        "its name does not resolve",
        "give its address with --on, or add it to ~/.ssh/config",
    ),
    (
        "Connection refused",
        Failure.REFUSED,
        "it refuses ssh connections",
        "check that sshd runs there, and that the firewall allows it",
    ),
    (
        "during banner exchange",
        Failure.HANGS,
        f"its sshd did not answer in {CONNECT_LIMIT} s",
        "check the node on its console",
    ),
    (
        r"(Connection|Operation|port \d+) timed out|No route to host|Network is unreachable|Host is down",
        Failure.OFF,
        "it does not answer on the network",
        "check its power, its network and its firewall",
    ),
)
_BUSY = r"_exchange_identification|Connection (closed|reset) by \S+ port"
"""sshd drops connections if many come at once (MaxStartups), as they do on a jump host."""


def explain(route: Route, printed: str) -> LostError:
    ssh = sh("ssh -- {}", route.destination)
    for pattern, kind, why, hint in _KNOWN:
        if re.search(pattern, printed):
            if kind is Failure.LOGIN and "SUDO_USER" in os.environ:
                hint = "under sudo, ssh has only root's keys: run hadoctor without sudo"
            return LostError(kind, why, hint.format(ssh))
    return LostError(
        Failure.OTHER,
        last_line(printed.replace(PROMPT, "")) or "the login ended without a message",
        f"try '{ssh}'" if route.destination else "",
        busy=re.search(_BUSY, printed) is not None,
    )


def last_line(printed: str) -> str:
    """Short, and safe to show."""
    line = printed.strip().rpartition("\n")[2][:200]
    return "".join(one if one.isprintable() else "?" for one in line)
