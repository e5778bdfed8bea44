"""Describes the nodes that could not be queried."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class ConnectionFailure(Enum):
    """The stage at which the connection to a node failed, from the earliest to the latest."""

    OTHER = "other"
    NO_NAME = "no name"
    """The name of the node does not resolve."""
    OFF = "off"
    """Nothing answers at its address: it is off, cut off, or behind a firewall."""
    REFUSED = "refused"
    WRONG_HOST = "wrong host"
    """The name leads to another node."""
    HANGS = "hangs"
    UNKNOWN_HOST_KEY = "unknown host key"
    CHANGED_HOST_KEY = "changed host key"
    LOGIN = "login"
    NO_PYTHON = "no python"
    SUDO = "sudo"
    SUDO_PASSWORD = "sudo password"
    LOST = "lost"
    """The node answered at first, then the connection was lost."""
    INVALID = "invalid"
    """The node's answers violate the protocol or its limits."""

    @property
    def is_denial(self) -> bool:
        """Whether sshd answers, but ssh does not get in without asking a person."""
        return self in (ConnectionFailure.LOGIN, ConnectionFailure.UNKNOWN_HOST_KEY)


class Unreachable(NamedTuple):
    """A node of the cluster that hadoctor could not connect to, with the reason."""

    name: str
    kind: ConnectionFailure
    why: str
    hint: str = ""
    """What the user can do about it."""
    all_named: str = ""
    """For a member that only a guessed route has missed: the value of --on, with HOST in its place."""
