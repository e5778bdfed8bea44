"""Reads earlier versions of the CIB: Pacemaker's backups, and the inputs of its scheduler. They are
unpacked on the node, so this module also runs under Python 3.6."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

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
_SECRET_WORDS = r"pass|pwd|pw(?![a-z])|secret|key|psk|cred|auth|user|login|bearer|community|salt"
_SECRET_SETTING = r"(?i)(" + _SECRET_WORDS + r"|token(?![\w]*: *\d+$))([\w.-]*[\"']?[\s:=(>]+).+"
"""A suspect word, and the rest of its line. corosync's timeouts, such as `token: 3000`, are not secrets."""
_SECRET_FOLLOWS = (
    r"(?i)(?:pass|pw|secret|key|psk|cred|token)[\w.-]*[\"']? ?(?:[:=>] ?[|>\\\[(\"'+-]*|\\)$"
)
"""A line that names a secret whose value is on the following lines."""
_POSITIONAL_SECRETS = (
    r"(?<!\S)(-[pPaw] ?)(?:\".*|'.*|\S+)",
    r"((?<!\S)(?:-v|--(?:parameter-)?value|value)[ =]).+?(?= \S*[ =\"']*\S*(?:pass|secret))",
    r"((?<!\S)(?:-[uU] ?[\w.\\-]+[:%]|[\w.-]+[:/](?=[^\s/@]+@)))[^\s@]+",
    r"^([^\s:]+:(?:\d+|\*):[^\s:]+:[^\s:]+:)[^\s:]+$",
    r"(\$\w{1,6}\$|\{S?SHA\d*\})\S{8,}",
    r"(?=[A-Za-z+=]*\d)()[A-Za-z\d+=]{20,}",
)
"""Patterns for secrets that no keyword precedes; group 1 is the text before the secret. They match an
option's argument, a value before its name, a password after a user, a line of pgpass, a hash, and a long
word of letters and digits."""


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


def redact_line(line: str) -> str:
    """Masks possible secrets in a line, and shortens it. The format is unknown, so all that follows a
    suspect word may be a secret."""
    line = line[:300]
    for pattern in _POSITIONAL_SECRETS:
        line = re.sub(pattern, r"\1***", line)
    return re.sub(_SECRET_SETTING, r"\1\2***", line)[:100]


SCHEDULER_INPUTS = "/var/lib/pacemaker/pengine"
SCHEDULER_INPUT_NAME = r"pe-(?:input|warn|error)-(\d{1,9})(?:\.bz2)?"
VERSIONS_MAX = 12
KEPT_MAX = 2 * 1024 * 1024
"""Maximum number of bytes to keep of all versions together."""
UNPACKED_MAX = 16 * 1024 * 1024
"""Maximum number of bytes to unpack from all files together. Most inputs differ only in their status."""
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
        data = _read_configuration_part(world.content(path), bytes_left)
        bytes_left -= len(data)
        text, end, _ = data.partition(_CONFIGURATION_END)
        head = re.match(rb"\s*(?:<\?xml[^>]*>\s*)?<cib( [^>]{0,4000})>", text)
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


def _read_configuration_part(pieces: Iterator[bytes], limit: int) -> bytes:
    """Reads at least up to the end of the configuration section, unless `limit` bytes or any damage come
    first."""
    data = b""
    try:
        for piece in pieces:
            data += piece
            if (
                len(data) > limit
                or _CONFIGURATION_END in data[-len(piece) - len(_CONFIGURATION_END) :]
            ):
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
