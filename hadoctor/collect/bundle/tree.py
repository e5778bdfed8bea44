"""Holds the files of a bundle in memory. Links are followed only inside the tree."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.collect.probe.world import FileStat

LINKS_MAX = 16


class BundleFile(NamedTuple):
    """A file in memory. `link` is the target if it is a symbolic link."""

    data: bytes = b""
    stat: FileStat | None = None
    link: str = ""


class FileTree:
    """Files in memory, by their relative paths."""

    def __init__(self, files: Mapping[str, BundleFile]) -> None:
        self.files = files
        self.paths = sorted(files)

    def below(self, folder: str) -> FileTree:
        """Returns a folder as a tree of its own."""
        prefix = f"{folder}/" if folder else ""
        return FileTree({name: self.files[prefix + name] for name in self._inside(folder)})

    def get(self, path: str) -> BundleFile | None:
        return self.files.get(self._real(path) or "")

    def text(self, path: str) -> str:
        """Returns the text of a file, or an empty string if there is no such file."""
        file = self.get(path)
        return file.data.decode("utf-8", "replace") if file else ""

    def names(self, folder: str) -> tuple[str, ...]:
        """Returns the sorted names in a folder."""
        real = self._real(folder)
        inside = () if real is None else self._inside(real)
        return tuple(sorted({path.partition("/")[0] for path in inside}))

    def _inside(self, folder: str) -> list[str]:
        """Returns the paths of all files below a folder, relative to that folder."""
        if not folder:
            return self.paths
        # The sorted paths below the folder run from `folder/` up to `folder0`, because "0" is the character
        # after "/".
        start, end = (bisect_left(self.paths, folder + mark) for mark in "/0")
        return [path[len(folder) + 1 :] for path in self.paths[start:end]]

    def _real(self, path: str) -> str | None:
        """Returns the path after following all links, or None if it leaves the tree or has too many
        links."""
        resolved: list[str] = []
        todo, links = path.split("/")[::-1], 0
        while todo:
            part = todo.pop()
            if links > LINKS_MAX or (part == ".." and not resolved):
                return None
            if part == "..":
                resolved.pop()
            elif part not in ("", "."):
                resolved.append(part)
                if link := self.files.get("/".join(resolved), BundleFile()).link:
                    links += 1
                    resolved = [] if link.startswith("/") else resolved[:-1]
                    todo += link.split("/")[::-1]
        return "/".join(resolved)
