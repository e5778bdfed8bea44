"""Runs on the node that gets a file, under Python 3.6: what hadoctor orders, and the repair that
installs it. A key never travels through hadoctor."""

from __future__ import annotations

import base64
import os
import shlex
import stat
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.probe.command import find, run
from hadoctor.remote.route import is_host
from hadoctor.repair import disk
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.step import Access, Argv, Repair, SetAccess, WriteFile

SSH = (
    "-T",
    "-oBatchMode=yes",
    "-oConnectTimeout=3",
    # Leave nothing behind: no master process, no additional host keys.
    "-oControlPath=none",
    "-oUpdateHostKeys=no",
    "-lroot",
)
FETCH_LIMIT = 8.0
"""Seconds for each address of the node that has the key."""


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


def installation(order: Order, data: bytes) -> Repair:
    found = disk.look(order.path)
    before = found.data if found else None
    if not _matches(before, order.before):
        raise RefusedError(f"{order.path}: has changed since the plan")
    if not _matches(data, order.after):
        raise RefusedError(f"the file from {order.origin.node} is not the one that was compared")
    access = Access(order.mode, str(os.geteuid()), str(os.getegid()))
    write = WriteFile(order.path, before, data, access, order.check)
    if found is None or order.mode & 0o077:
        return Repair(order.title, (), (write,))
    state = found.state
    old = Access(stat.S_IMODE(state.st_mode), str(state.st_uid), str(state.st_gid))
    if old.mode & 0o077 or old.owner != access.owner:
        # The new file inherits the permissions, which would reveal the cluster's key.
        return Repair(order.title, (), (SetAccess(order.path, old, access), write))
    return Repair(order.title, (), (write,))


def _matches(data: bytes | None, content: Content | None) -> bool:
    if data is None or content is None:
        return data is None and content is None
    return len(data) == content.size and disk.digest(data).startswith(content.digest)


def fetched(origin: Origin) -> bytes:
    """The key, through this node's own ssh. What ssh prints on standard output never gets into a
    message."""
    ssh = find("ssh", frozenset(("ssh",)))
    if isinstance(ssh, Unknown):
        raise RefusedError(ssh.why)
    # On a line of its own, as the login shell may print a greeting.
    command = f"echo; base64 -w0 -- {shlex.quote(origin.path)}"
    alias = f"-oHostKeyAlias={origin.node}"
    by_address = ((alias, "--", one) for one in origin.addresses if is_host(one))
    failures = []
    for destination in (("--", origin.node), *by_address):
        ran = run((ssh, *SSH, *destination, command), FETCH_LIMIT)
        if isinstance(ran, Unknown):
            failures.append(ran.why)
        elif not ran.ok:
            failures.append(ran.err.strip().rpartition("\n")[2][:200] or f"exit code {ran.code}")
        else:
            try:
                return base64.b64decode(ran.out.rpartition("\n")[2], validate=True)
            except ValueError:
                failures.append("the answer is not a key")
    raise RefusedError(failures[0])
