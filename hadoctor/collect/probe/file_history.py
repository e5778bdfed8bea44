"""Finds changed files and earlier versions of the CIB. This module runs on the node, under Python 3.6."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.collect.probe.world import FileStat, World
from hadoctor.facts import Unknown
from hadoctor.util.secrets import masked

# Finds the files that have changed, and how. It runs on the node, so that only the changed lines
# travel, without their secrets. Also runs under Python 3.6.

ENTRIES_MAX = 20_000
SIZE_MAX = 128 * 1024
LINES_MAX = 6
_KEY_FILE = r"(?i)key|secret|passw|shadow|cred|token|private|/ss[hl]/|/pki/|\.(?:pem|crt|p12|pw)\b"
_NO_SECRETS = r"/etc/(?:corosync/corosync\.conf$|ufw/|firewalld/|(?:sysconfig/)?(?:nf|ip6?)tables)"
"""Files that only root may read, although a secret in them would be recognised."""
_WORDS = r"pass|pwd|pw(?![a-z])|secret|key|psk|cred|auth|user|login|bearer|community|salt"
_SUSPECT = r"(?i)(" + _WORDS + r"|token(?![\w]*: *\d+$))([\w.-]*[\"']?[\s:=(>]+).+"
_OPENS = r"(?i)(?:pass|pw|secret|key|psk|cred|token)[\w.-]*[\"']? ?(?:[:=>] ?[|>\\\[(\"'+-]*|\\)$"
"""A line whose secret is in the following ones."""
_BY_POSITION = (
    r"(?<!\S)(-[pPaw] ?)(?:\".*|'.*|\S+)",
    r"((?<!\S)(?:-v|--(?:parameter-)?value|value)[ =]).+?(?= \S*[ =\"']*\S*(?:pass|secret))",
    r"((?<!\S)(?:-[uU] ?[\w.\\-]+[:%]|[\w.-]+[:/](?=[^\s/@]+@)))[^\s@]+",
    r"^([^\s:]+:(?:\d+|\*):[^\s:]+:[^\s:]+:)[^\s:]+$",
    r"(\$\w{1,6}\$|\{S?SHA\d*\})\S{8,}",
    r"(?=[A-Za-z+=]*\d)()[A-Za-z\d+=]{20,}",
)
"""The group comes before the secret: an option, a value before its name, a user, a line of pgpass,
a hash, and a long word of letters and digits."""


class Touched(NamedTuple):
    path: str
    state: FileStat
    folder: float
    """When a name in its folder last changed."""


def touched(world: World, roots: list[str], skipped: str, since: float) -> tuple[Touched, ...]:
    """The files and folders at or below the roots. `skipped`: a pattern for paths to leave out."""
    skip, found = re.compile(skipped).search, []
    todo = [(one, 0.0) for one in dict.fromkeys(roots)]
    seen = set(roots)
    # The list grows meanwhile, so the limit cuts off only the deepest folders.
    for path, folder in todo:
        state = Unknown("skipped") if skip(path) else world.stat(path)
        if isinstance(state, Unknown):
            continue
        if max(state.changed, state.modified) >= since:
            found.append(Touched(path, state, folder))
        names = world.names(path) if state.kind == "folder" and len(todo) < ENTRIES_MAX else ()
        inside = (f"{path}/{name}" for name in (() if isinstance(names, Unknown) else names))
        todo += [(one, state.modified) for one in inside if one not in seen][:ENTRIES_MAX]
    return tuple(found)


def public(path: str, state: FileStat | Unknown) -> bool:
    """Returns whether anyone may see its contents, and its name does not suggest a key."""
    if isinstance(state, Unknown) or state.kind != "file" or re.search(_KEY_FILE, path):
        return False
    return bool(state.mode & 0o004 or re.match(_NO_SECRETS, path))


def difference(world: World, path: str, earlier: str) -> tuple[str, ...]:
    """The changed lines, without comments. Empty if the file may be a key, or is not for everyone."""
    now, then = world.stat(path), world.stat(earlier)
    if isinstance(now, Unknown) or isinstance(then, Unknown) or not public(path, now):
        return ()
    old, new = _lines(world, earlier, then), _lines(world, path, now)
    if old is None or new is None:
        return ()
    # Elsewhere, or with a stricter mode, a file of that name may be another one, and private.
    beside = earlier.rpartition("/")[0] == path.rpartition("/")[0] and public(earlier, then)
    alike = now.owner == then.owner and 2 * len(set(old) & set(new)) >= len(set(old))
    changed = list(_changed(old, new)) if beside or alike else []
    more = [f"and {len(changed) - LINES_MAX} more"] if changed[LINES_MAX:] else []
    return (*(sign + discreet(line) for sign, line in changed[:LINES_MAX]), *more)


def _lines(world: World, path: str, state: FileStat) -> list[tuple[str, str]] | None:
    """Each as it is, and without its secrets."""
    plain = state.kind == "file" and state.size <= SIZE_MAX and world.real(path) == path
    data = world.read(path, SIZE_MAX) if plain else b"\0"
    if isinstance(data, Unknown) or b"\0" in data or b"-----BEGIN" in data:
        return None
    # Its owner may have put a link in its place meanwhile.
    if world.stat(path) != state or world.real(path) != path:
        return None
    real, safe = (
        [b" ".join(one.split()).decode("utf-8", "replace") for one in text.split(b"\n")]
        for text in (data, masked(data))
    )
    for at in _continued(data.split(b"\n"), real):
        safe[at] = "***"
    return [(one, safe[at]) for at, one in enumerate(real) if one and one[0] != "#"][:2000]


def _continued(raw: list[bytes], lines: list[str]) -> Iterator[int]:
    """The line after the name of a secret, and all that are indented below it."""
    opened, first = None, False
    for at, line in enumerate(lines):
        if not line or line[0] == "#":
            continue
        indent = len(raw[at]) - len(raw[at].lstrip())
        inside = opened is not None and indent > opened
        if inside or first:
            yield at
        first = "</" not in line and bool(re.search(_OPENS, line[-100:]))
        if not inside:
            opened = indent if first else None


def _changed(old: list[tuple[str, str]], new: list[tuple[str, str]]) -> Iterator[tuple[str, str]]:
    from difflib import SequenceMatcher

    for what, start, end, new_start, new_end in SequenceMatcher(None, old, new).get_opcodes():
        if what != "equal":
            yield from (("- ", safe) for _, safe in old[start:end])
            yield from (("+ ", safe) for _, safe in new[new_start:new_end])


def discreet(line: str) -> str:
    """In a format that we do not know, all that follows a suspect word may be a secret."""
    line = line[:300]
    for pattern in _BY_POSITION:
        line = re.sub(pattern, r"\1***", line)
    return re.sub(_SUSPECT, r"\1\2***", line)[:100]


# Reads versions of the CIB: Pacemaker's backups, and the inputs of its scheduler. It runs on the
# node, so that they are unpacked and masked there. Also runs under Python 3.6.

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
