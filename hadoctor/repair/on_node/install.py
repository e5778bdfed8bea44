"""Builds the repair that installs the file of another node. It also runs on the nodes, under
Python 3.6."""

from __future__ import annotations

import os
import stat
from typing import NamedTuple

from hadoctor.repair.on_node import disk
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Access, Argv, Repair, SetAccess, WriteFile


class Fingerprint(NamedTuple):
    """Identifies the content of a file without revealing it."""

    size: int
    digest: str
    """A prefix of the content's SHA-256, or all of it; empty for a very short key, or a masked text."""


class FileOrigin(NamedTuple):
    node: str
    path: str
    addresses: tuple[str, ...] = ()
    """Its ring addresses. They are part of the digest by which a saved plan names the copy of a key."""


class InstallOrder(NamedTuple):
    """A request to install the file of another node."""

    title: str
    path: str
    before: Fingerprint | None
    """The present content; None if the file does not exist."""
    after: Fingerprint
    origin: FileOrigin
    mode: int
    """The mode of a new file. An existing key also gets it, if other users can read that key."""
    check: Argv = ()  # the command that must accept the new file first


def install_repair(order: InstallOrder, data: bytes) -> Repair:
    file = disk.read_file(order.path)
    before = file.data if file else None
    if not _matches(before, order.before):
        raise RefusedError(f"{order.path}: has changed since the plan")
    if not _matches(data, order.after):
        raise RefusedError(f"the file from {order.origin.node} is not the one that was compared")
    access = Access(order.mode, str(os.geteuid()), str(os.getegid()))
    write = WriteFile(order.path, before, data, access, order.check)
    if file is None or order.mode & 0o077:  # the file is new, or public like corosync.conf
        return Repair(order.title, (), (write,))
    state = file.state
    old = Access(stat.S_IMODE(state.st_mode), str(state.st_uid), str(state.st_gid))
    if old.mode & 0o077 or old.owner != access.owner:
        # The new file inherits the permissions, which would reveal the cluster's key.
        return Repair(order.title, (), (SetAccess(order.path, old, access), write))
    return Repair(order.title, (), (write,))


def _matches(data: bytes | None, content: Fingerprint | None) -> bool:
    if data is None or content is None:
        return data is None and content is None
    return len(data) == content.size and disk.digest(data).startswith(content.digest)
