"""Tells whether a file is in a Git working tree that would add it. This only looks at files; git itself is
never run."""

from __future__ import annotations

import os
from collections.abc import Iterator
from fnmatch import fnmatchcase

_MAX_IGNORE_FILE_SIZE = 256 * 1024
"""Larger ignore files are not evaluated."""


def would_git_add(path: str) -> bool | None:
    """Returns True if git would add the file, False if it is ignored or not in a working tree.

    Returns None if that is uncertain: a pattern has a backslash, or a filter may encrypt the file."""
    try:
        folder, name = os.path.split(os.path.abspath(path))
    except OSError:
        return None
    # Walk up to the root of the working tree, and collect the folders between it and the file.
    above: list[str] = []
    while not os.path.lexists(os.path.join(folder, ".git")):
        folder, part = os.path.split(folder)
        if not part:
            return False
        above.insert(0, part)
    parts = [*above, name]
    try:
        ignored = _is_ignored(folder, parts)
        filtered = any(
            b"filter=" in line for line, _ in _git_pattern_lines(folder, parts, ".gitattributes")
        )
    except OSError:
        return None
    if ignored is False and filtered:
        return None
    return None if ignored is None else not ignored


def _is_ignored(root: str, parts: list[str]) -> bool | None:
    """Returns whether git ignores the path whose components below `root` are `parts`; None if uncertain. An
    excluded folder excludes its content; otherwise the last matching pattern decides."""
    patterns = [
        (_decode_pattern(line), depth)
        for line, depth in _git_pattern_lines(root, parts, ".gitignore")
    ]
    for end in range(1, len(parts) + 1):
        verdict: bool | None = False
        for pattern, depth in patterns:
            if depth < end:
                negated = pattern.startswith("!")
                fits = _matches_pattern(
                    pattern.removeprefix("!"), parts[depth:end], end < len(parts)
                )
                # An uncertain match makes the verdict uncertain, a match sets it, and no match keeps it.
                verdict = None if fits is None else not negated if fits else verdict
        if verdict is not False:
            return verdict
    return False


def _matches_pattern(pattern: str, parts: list[str], is_folder: bool) -> bool | None:
    """Returns whether a pattern matches this path, relative to the folder of the pattern's file. Returns
    None if a pattern with escapes or with several `**` may match."""
    if "\\" in pattern:
        return (
            None
            if _matches_pattern(pattern.replace("\\", ""), parts, is_folder) is not False
            else False
        )
    if pattern.endswith("/"):
        if not is_folder:
            return False
        pattern = pattern.rstrip("/")
    words = pattern.removeprefix("/").split("/")
    if len(words) == 1 and not pattern.startswith("/"):
        return fnmatchcase(parts[-1], pattern)
    if words.count("**") > 1:
        return None
    if "**" not in words:
        return len(words) == len(parts) and all(map(fnmatchcase, parts, words))
    at = words.index("**")
    tail = len(words) - at - 1
    if len(parts) < at + max(tail, 1):
        return False
    return all(map(fnmatchcase, parts[:at], words[:at])) and all(
        map(fnmatchcase, parts[len(parts) - tail :], words[at + 1 :])
    )


def _git_pattern_lines(root: str, parts: list[str], name: str) -> Iterator[tuple[bytes, int]]:
    """Yields the lines of all .gitignore or .gitattributes files (`name`) that may apply to a path.

    The lines with the highest precedence come last. Each comes with the depth of its file below `root`."""
    files = [(os.path.join(root, *parts[:depth], name), depth) for depth in range(len(parts))]
    info_name = "exclude" if name == ".gitignore" else "attributes"
    for file, depth in [(os.path.join(root, ".git", "info", info_name), 0), *files]:
        if os.path.isfile(file):
            with open(file, "rb") as stream:
                data = stream.read(_MAX_IGNORE_FILE_SIZE + 1)
            if len(data) > _MAX_IGNORE_FILE_SIZE:
                raise OSError("too large to decide")
            for line in data.splitlines():
                if line.strip() and not line.startswith(b"#"):
                    yield line, depth


def _decode_pattern(line: bytes) -> str:
    return os.fsdecode(line).rstrip(" \r")
