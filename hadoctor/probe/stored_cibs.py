"""Reads versions of the CIB: Pacemaker's backups, and the inputs of its scheduler. It runs on the
node, so that they are unpacked and masked there. Also runs under Python 3.6."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

INPUTS = "/var/lib/pacemaker/pengine"
INPUT = r"pe-(?:input|warn|error)-(\d{1,9})(?:\.bz2)?"
VERSIONS_MAX = 12
KEPT_MAX = 2 * 1024 * 1024
"""Bytes of all versions together."""
UNPACKED_MAX = 16 * 1024 * 1024
"""Bytes of all files together. Most inputs differ only in their status."""
_END = b"</configuration>"


class Stored(NamedTuple):
    path: str
    text: bytes
    """Without the status."""
    written: float
    """When it says that its configuration was last changed; 0 if it does not."""


def stored_cibs(world: Any, paths: list[str], zone: int | None) -> tuple[Stored, ...]:
    """Leaves out damaged files, and inputs of a version that it has already. `world` must have
    `content`. `zone`: seconds east of UTC, unless it is that of this machine."""
    found: list[Stored] = []
    seen, left = set(), UNPACKED_MAX
    for path in paths:
        data = _beginning(world.content(path), left)
        left -= len(data)
        text, end, _ = data.partition(_END)
        head = re.match(rb"\s*(?:<\?xml[^>]*>\s*)?<cib( [^>]{0,4000})>", text)
        if head and end:
            given = dict(re.findall(rb' ([\w-]+)="([^"]*)"', head[1]))
            version = given.get(b"admin_epoch"), given.get(b"epoch")
            if version not in seen or not path.startswith(INPUTS):
                written = _time(given.get(b"cib-last-written", b""), zone)
                found.append(Stored(path, text + _END + b"</cib>", written))
            seen.add(version)
        full = len(found) > 1 and sum(len(one.text) for one in found) > KEPT_MAX
        if full or left <= 0 or len(found) == VERSIONS_MAX:
            break
    return tuple(found)


def _beginning(pieces: Iterator[bytes], limit: int) -> bytes:
    """At least up to the end of the configuration, if that comes before the limit or any damage."""
    data = b""
    try:
        for piece in pieces:
            data += piece
            if len(data) > limit or _END in data[-len(piece) - len(_END) :]:
                break
    except OSError:
        return data
    return data


def _time(stamp: bytes, zone: int | None) -> float:
    from calendar import timegm

    try:
        wall = time.strptime(stamp.decode())
        return time.mktime(wall) if zone is None else float(timegm(wall) - zone)
    except (ValueError, OverflowError):
        return 0.0
