"""Finds the files that have changed, and how. Only the changed lines leave the node, without their
secrets. This module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.collect.probe.world import FileStat, World
from hadoctor.facts import Unknown
from hadoctor.util.secrets import mask_named_secrets

ENTRIES_MAX = 20_000
SIZE_MAX = 128 * 1024
LINES_MAX = 6
"""Maximum number of changed lines to return for a file."""
_KEY_FILE = r"(?i)key|secret|passw|shadow|cred|token|private|/ss[hl]/|/pki/|\.(?:pem|crt|p12|pw)\b"
_NO_SECRETS = r"/etc/(?:corosync/corosync\.conf$|ufw/|firewalld/|(?:sysconfig/)?(?:nf|ip6?)tables)"
"""Files that may be shown although only root can read them, because the masking would recognise any secret
in their formats."""
_SECRET_FOLLOWS = (
    r"(?i)(?:pass|pw|secret|key|psk|cred|token)[\w.-]*[\"']? ?(?:[:=>] ?[|>\\\[(\"'+-]*|\\)$"
)
"""A line that names a secret whose value is on the following lines."""


class ChangedFile(NamedTuple):
    """A file or folder that has changed lately."""

    path: str
    state: FileStat
    folder_modified: float
    """The modification time of the folder that contains it."""


def find_changed_files(
    world: World, roots: list[str], skipped: str, since: float
) -> tuple[ChangedFile, ...]:
    """Returns the files and folders at or below `roots` that have changed since the time `since`. `skipped`
    is a pattern for paths to leave out."""
    skip, changed = re.compile(skipped).search, []
    todo = [(root, 0.0) for root in dict.fromkeys(roots)]
    seen = set(roots)
    # The loop appends to `todo`, so the search is breadth-first, and ENTRIES_MAX cuts off only the deepest
    # folders.
    for path, folder_modified in todo:
        state = Unknown("skipped") if skip(path) else world.stat(path)
        if isinstance(state, Unknown):
            continue
        if max(state.changed, state.modified) >= since:
            changed.append(ChangedFile(path, state, folder_modified))
        names = world.names(path) if state.kind == "folder" and len(todo) < ENTRIES_MAX else ()
        if isinstance(names, Unknown):
            continue
        inside = (f"{path}/{name}" for name in names)
        todo += [(child, state.modified) for child in inside if child not in seen][:ENTRIES_MAX]
    return tuple(changed)


def is_public(path: str, state: FileStat | Unknown) -> bool:
    """Returns whether anyone may see a file's content, and its name does not suggest a key."""
    if isinstance(state, Unknown) or state.kind != "file" or re.search(_KEY_FILE, path):
        return False
    return bool(state.mode & 0o004 or re.match(_NO_SECRETS, path))


def diff_with_copy(world: World, path: str, earlier: str) -> tuple[str, ...]:
    """Returns the redacted lines in which a file differs from its copy at `earlier`, without comments.

    Returns nothing if the file may be a key, or is not readable by everyone."""
    new_stat, old_stat = world.stat(path), world.stat(earlier)
    if (
        isinstance(new_stat, Unknown)
        or isinstance(old_stat, Unknown)
        or not is_public(path, new_stat)
    ):
        return ()
    old, new = _read_line_pairs(world, earlier, old_stat), _read_line_pairs(world, path, new_stat)
    if old is None or new is None:
        return ()
    # A copy in another folder, or with a stricter mode, may be an unrelated and private file of the same
    # name. It is only used if it has the same owner, and at least half of its lines are also in the new
    # file.
    beside = earlier.rpartition("/")[0] == path.rpartition("/")[0] and is_public(earlier, old_stat)
    alike = new_stat.owner == old_stat.owner and 2 * len(set(old) & set(new)) >= len(set(old))
    changed = list(_diff_lines(old, new)) if beside or alike else []
    more = [f"and {len(changed) - LINES_MAX} more"] if changed[LINES_MAX:] else []
    return (*(sign + redact_line(line) for sign, line in changed[:LINES_MAX]), *more)


def _read_line_pairs(world: World, path: str, state: FileStat) -> list[tuple[str, str]] | None:
    """Returns each line of a text file both as it is and without its secrets, or None if the file must not
    be shown."""
    is_small_regular_file = (
        state.kind == "file" and state.size <= SIZE_MAX and world.real(path) == path
    )
    # A file that must not be read is replaced with a NUL byte, so that it is rejected like a binary file.
    data = world.read(path, SIZE_MAX) if is_small_regular_file else b"\0"
    if isinstance(data, Unknown) or b"\0" in data or b"-----BEGIN" in data:
        return None
    # The file's owner may have replaced it with a link to a private file between the check above and the
    # reading.
    if world.stat(path) != state or world.real(path) != path:
        return None
    original, safe = (
        [b" ".join(line.split()).decode("utf-8", "replace") for line in text.split(b"\n")]
        for text in (data, mask_named_secrets(data))
    )
    for index in _secret_continuation_lines(data.split(b"\n"), original):
        safe[index] = "***"
    return [(line, safe[index]) for index, line in enumerate(original) if line and line[0] != "#"][
        :2000
    ]


def _secret_continuation_lines(raw: list[bytes], lines: list[str]) -> Iterator[int]:
    """Yields the index of the line after the name of a secret, and of all lines that are indented below
    that name."""
    secret_indent, value_follows = None, False
    for index, line in enumerate(lines):
        if not line or line[0] == "#":
            continue
        indent = len(raw[index]) - len(raw[index].lstrip())
        inside = secret_indent is not None and indent > secret_indent
        if inside or value_follows:
            yield index
        value_follows = "</" not in line and bool(re.search(_SECRET_FOLLOWS, line[-100:]))
        if not inside:
            secret_indent = indent if value_follows else None


def _diff_lines(
    old: list[tuple[str, str]], new: list[tuple[str, str]]
) -> Iterator[tuple[str, str]]:
    from difflib import SequenceMatcher

    for operation, start, end, new_start, new_end in SequenceMatcher(None, old, new).get_opcodes():
        if operation != "equal":
            yield from (("- ", safe) for _, safe in old[start:end])
            yield from (("+ ", safe) for _, safe in new[new_start:new_end])
