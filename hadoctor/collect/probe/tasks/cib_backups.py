"""Reads earlier versions of the CIB: Pacemaker's backups, and the inputs of its scheduler. They are
unpacked on the node, so this module also runs under Python 3.6."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

SCHEDULER_INPUTS = "/var/lib/pacemaker/pengine"
SCHEDULER_INPUT_NAME = r"pe-(?:input|warn|error)-(\d{1,9})(?:\.bz2)?"
VERSIONS_MAX = 12
KEPT_MAX = 2 * 1024 * 1024
"""Maximum number of bytes to keep of all versions together."""
UNPACKED_MAX = 16 * 1024 * 1024
"""Maximum number of bytes to unpack from all files together. Most inputs differ only in their status."""
_HEAD = re.compile(rb"\s*(?:<\?xml[^>]*>\s*)?<cib( [^>]{0,4000})>")
_LOST_NODE = re.compile(
    rb'<node_state(?![^>]* (?:expected="down"|remote_node=))[^>]* in_ccm="(?:false|0)"'
)
_CONFIGURATION_END = b"</configuration>"


class StoredCib(NamedTuple):
    """A version of the CIB in a backup or in an input of the scheduler."""

    path: str
    text: bytes
    """The XML without the status section."""
    written_at: float
    """The time in its attribute cib-last-written; 0 if it has none."""


def stored_cibs(world: Any, paths: list[str], zone: int | None) -> tuple[StoredCib, ...]:
    """Reads the CIBs in `paths`, leaving out damaged files and inputs that repeat a version.

    `world` must have the method `content`. `zone` is in seconds east of UTC, or None for the time zone of
    this machine."""
    cibs: list[StoredCib] = []
    seen, bytes_left = set(), UNPACKED_MAX
    for path in paths:
        data = _read_until(_CONFIGURATION_END, world.content(path), bytes_left)
        bytes_left -= len(data)
        text, end, _ = data.partition(_CONFIGURATION_END)
        head = _HEAD.match(text)
        if head and end:
            attributes = dict(re.findall(rb' ([\w-]+)="([^"]*)"', head[1]))
            version = attributes.get(b"admin_epoch"), attributes.get(b"epoch")
            if version not in seen or not path.startswith(SCHEDULER_INPUTS):
                written = _parse_time(attributes.get(b"cib-last-written", b""), zone)
                cibs.append(StoredCib(path, text + _CONFIGURATION_END + b"</cib>", written))
            seen.add(version)
        full = len(cibs) > 1 and sum(len(cib.text) for cib in cibs) > KEPT_MAX
        if full or bytes_left <= 0 or len(cibs) == VERSIONS_MAX:
            break
    return tuple(cibs)


def heads_since_split(world: Any, paths: list[str]) -> tuple[bytes, ...]:
    """Returns the root elements, without content, of the first of these scheduler inputs, as long as each
    lacks a node that was neither shut down nor fenced."""
    heads, bytes_left = [], UNPACKED_MAX
    for path in paths:
        data = _read_until(b"</cib>", world.content(path), bytes_left)
        head, bytes_left = _HEAD.match(data), bytes_left - len(data)
        if not (head and _LOST_NODE.search(data)) or bytes_left <= 0:
            break
        heads.append(b"<cib" + head[1] + b"/>")
    return tuple(heads)


def _read_until(end: bytes, pieces: Iterator[bytes], limit: int) -> bytes:
    """Reads at least up to `end`, unless `limit` bytes or any damage come first."""
    data = b""
    try:
        for piece in pieces:
            data += piece
            if len(data) > limit or end in data[-len(piece) - len(end) :]:
                break
    except OSError:
        return data
    return data


def _parse_time(stamp: bytes, zone: int | None) -> float:
    from calendar import timegm

    try:
        local_time = time.strptime(stamp.decode())
        return time.mktime(local_time) if zone is None else float(timegm(local_time) - zone)
    except (ValueError, OverflowError):
        return 0.0
