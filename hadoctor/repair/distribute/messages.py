"""What hadoctor tells its program on a node about a transfer."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.repair.step import Argv


class Content(NamedTuple):
    """Identifies the content of a file without revealing it."""

    size: int
    digest: str
    """Its SHA-256, or the beginning of it; empty for a key that is too short to have one."""


class Origin(NamedTuple):
    """Where the correct file is."""

    node: str
    path: str
    addresses: tuple[str, ...] = ()
    """To try if ssh does not reach the node by its name."""


class Order(NamedTuple):
    title: str
    path: str
    before: Content | None
    """None: the file does not exist."""
    after: Content
    origin: Origin
    mode: int
    """For a new file. An existing key also gets it, if other users could read that."""
    check: Argv = ()
