"""Work that is done on the node (`World.on_node`): its input must not travel, or the network would
distort its result. Also runs under Python 3.6.

A remote node's result is validated against the return type of the task.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.facts import Missing, Unknown
from hadoctor.probe.last_change import changed_since, monotonic_origin
from hadoctor.probe.log_tasks import journal, log_file
from hadoctor.probe.old_logs import old_logs
from hadoctor.probe.redis_task import redis_replication
from hadoctor.probe.stored_cibs import stored_cibs
from hadoctor.probe.sudo_task import refused_by_sudo
from hadoctor.probe.touched import difference, touched
from hadoctor.probe.world import World

KEY_MAX = 4096
"""The number of bytes that corosync 3 uses of a key."""
_SECRET = re.compile(rb"passw|secret|key|token|credential|auth", re.IGNORECASE)


class KeySummary(NamedTuple):
    digest: str | None = None
    distinct: int = 256
    """The number of different bytes."""
    printable: bool = False


def key_summary(world: World, path: str) -> KeySummary:
    """Nobody can find a key of 128 bytes or more from the 16 digits that are kept of its hash;
    shorter or guessable keys get no hash."""
    from hashlib import sha256

    data = world.read(path)
    if isinstance(data, Unknown) or not data:
        return KeySummary()
    used = set(data[:KEY_MAX])
    return KeySummary(
        sha256(data).hexdigest()[:16] if len(data) >= 128 and len(set(data)) >= 32 else None,
        len(used),
        all(32 <= byte < 127 or byte in b"\t\r\n" for byte in used),
    )


def digests(world: World, paths: list[str], size: int, own: list[bytes]) -> dict[str, str]:
    """The digest of each readable file. `own`: the names and addresses of the host."""
    files = ((path, world.read(path, size)) for path in paths)
    return {path: digest(data, own) for path, data in files if not isinstance(data, Unknown)}


def digest(data: bytes, own: Iterable[bytes]) -> str:
    """The hash of the relevant content. Lines with a secret are left out: anyone who knows the rest
    of a file could otherwise guess a short secret."""
    from hashlib import sha256

    words = b"|".join(map(re.escape, own))
    if words:
        data = re.sub(rb"(?<![\w.:-])(?:" + words + rb")(?![\w-]|\.\w)", b"<own>", data)
    lines = (line.split(b"#")[0].split() for line in data.splitlines() if not _SECRET.search(line))
    said = b"\n".join(b" ".join(line) for line in lines if line)
    return sha256(said).hexdigest()[:16]


def timed_resolve(world: World, name: str) -> tuple[tuple[str, ...] | Unknown, float]:
    """The resolver's answer, and how many seconds it took."""
    start = time.monotonic()
    found = world.resolve(name)
    return found, round(time.monotonic() - start, 2)


def excerpts(world: World, paths: list[str], size: int, pattern: bytes) -> dict[str, bytes]:
    """Each readable file with only the matches of a pattern, which keep their line numbers. The
    pattern has no groups."""
    found = {}
    for path in paths:
        data = world.read(path, size)
        if not isinstance(data, Unknown):
            parts = re.split(b"(" + pattern + b")", data, flags=re.IGNORECASE | re.MULTILINE)
            parts[::2] = [b"\n" * between.count(b"\n") for between in parts[::2]]
            found[path] = b"".join(parts)
    return found


def possible_units(world: World, units: list[str], folders: list[str]) -> tuple[str, ...]:
    """Without the services and timers that have no file. systemd takes as long to describe those
    as the others, and answers nobody else meanwhile."""
    files: set[str] = set()
    for names in world.listings(folders):
        if not isinstance(names, Unknown):
            files.update(names)
        elif names.kind is not Missing.NO_FILE:
            return tuple(units)
    needs_file = re.compile(r"[^@]+\.(service|timer)").fullmatch
    return tuple(one for one in units if one in files or not files or not needs_file(one))


TASKS = (
    key_summary,
    digests,
    timed_resolve,
    excerpts,
    possible_units,
    refused_by_sudo,
    journal,
    log_file,
    old_logs,
    touched,
    difference,
    changed_since,
    monotonic_origin,
    stored_cibs,
    redis_replication,
)
