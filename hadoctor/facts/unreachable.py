"""A node of the cluster that could not be asked."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class Failure(Enum):
    """Where the attempt ended, from the earliest stage to the latest."""

    OTHER = "other"
    NO_NAME = "no name"
    """Its name does not resolve."""
    OFF = "off"
    """Nothing answers at its address: it is off, cut off, or behind a firewall."""
    REFUSED = "refused"
    WRONG_HOST = "wrong host"
    """Its name leads to another node."""
    HANGS = "hangs"
    UNKNOWN_HOST_KEY = "unknown host key"
    CHANGED_HOST_KEY = "changed host key"
    LOGIN = "login"
    NO_PYTHON = "no python"
    SUDO = "sudo"
    SUDO_PASSWORD = "sudo password"
    LOST = "lost"
    """It answered at first."""
    INVALID = "invalid"
    """Its answers break the protocol or its limits."""


class Unreachable(NamedTuple):
    name: str
    kind: Failure
    why: str
    hint: str = ""
    """What the user can do about it."""
