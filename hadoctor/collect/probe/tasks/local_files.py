"""Looks up files on the node without touching the hidden folders, which `paths` describes. This module also
runs under Python 3.6."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence

from hadoctor.collect.probe.tasks.paths import FILE, FOLDER, MISSING, PathState, inspect_path

TEXT_BYTES = 256 * 1024
_VERSION = re.compile(r"(?<![a-z])[\da-f]{7,}(?![a-z])|\d+(?:[._-]\d+)*")
"""Matches the ID of a commit, or the number of a version."""


class LocalFiles:
    """The files of this node. Each path is inspected only once."""

    def __init__(self, hidden_folders: Sequence[str]) -> None:
        self.hidden_folders = [*hidden_folders, "/proc", "/sys", "/dev"]
        self._states: dict[str, PathState] = {}

    def state(self, path: str) -> PathState:
        if path not in self._states:
            self._states[path] = inspect_path(path, "", self.hidden_folders)
        return self._states[path]

    def may_exist(self, path: str) -> bool:
        """Returns whether a path exists, or leads into a hidden folder."""
        return self.state(path).kind != MISSING

    def read(self, path: str, size: int = TEXT_BYTES, offset: int = 0) -> bytes | None:
        """Returns a part of a regular file; None if it cannot be read."""
        if self.state(path).kind != FILE:
            return None
        try:
            with open(path, "rb") as stream:
                stream.seek(offset)
                return stream.read(size)
        except (OSError, OverflowError, ValueError):
            return None

    def text(self, path: str) -> str | None:
        """Returns the content of a text file; None for any other file."""
        start = self.read(path, 256)
        data = None if start is None or b"\0" in start else self.read(path)
        return None if data is None else data.decode("utf-8", "replace")

    def children(self, folder: str) -> list[str]:
        """Returns the paths in a folder that can be looked into."""
        try:
            names = os.listdir(folder) if self.state(folder).kind == FOLDER else []
        except OSError:
            return []
        return [os.path.join(folder, name) for name in sorted(names)]

    def any_version(self, path: str) -> str:
        """Returns `path` if it may exist, or else a path that differs only in the numbers of versions.
        Returns an empty string if there is none."""
        if self.may_exist(path):
            return path
        candidates = ["/"]
        for name in filter(None, path.split("/")):
            exact = [os.path.join(folder, name) for folder in candidates]
            candidates = [*filter(self.may_exist, exact)] or [
                child
                for folder in candidates
                for child in self.children(folder)
                if _VERSION.sub("0", os.path.basename(child)) == _VERSION.sub("0", name)
                and self.may_exist(child)
            ]
        return candidates[-1] if candidates else ""
