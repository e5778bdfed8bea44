"""Asks Git which files the next commit changes."""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress

GIT = ("git", "-c", "core.fsmonitor=")
"""A repository's settings can name any program as the file system monitor, and git would run it."""


def repository_root() -> str | None:
    """Returns the top of the working tree that has the current folder."""
    from pathlib import Path

    with suppress(OSError):
        for folder in (Path.cwd(), *Path.cwd().parents):
            if (folder / ".git").exists():
                return str(folder)
    return None


def untouched_by_commit(paths: Iterable[str]) -> frozenset[str] | None:
    """Returns those paths that the next commit does not change.

    The result is None if nothing is staged, and empty if Git fails."""
    import subprocess

    if not (candidates := set(paths)) or (root := repository_root()) is None:
        return frozenset()
    command = (*GIT, "diff", "--cached", "--name-only", "--no-renames", "--no-ext-diff", "-z")
    try:
        output = subprocess.run(command, cwd=root, capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return frozenset()
    names = filter(None, os.fsdecode(output).split("\0"))
    staged = {os.path.realpath(os.path.join(root, name)) for name in names}
    if not staged:
        return None
    return frozenset(
        path
        for path in candidates
        if os.path.lexists(path) and os.path.realpath(path) not in staged
    )
