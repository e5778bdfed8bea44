"""Files in memory. Links are followed only inside the tree."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.probe.world import FileStat

LINKS_MAX = 16


class File(NamedTuple):
    data: bytes = b""
    stat: FileStat | None = None
    link: str = ""


class Tree:
    def __init__(self, files: Mapping[str, File]) -> None:
        self.files = files
        self.paths = sorted(files)

    def below(self, folder: str) -> Tree:
        """A folder as a tree of its own."""
        prefix = f"{folder}/" if folder else ""
        return Tree({name: self.files[prefix + name] for name in self._inside(folder)})

    def get(self, path: str) -> File | None:
        return self.files.get(self._real(path) or "")

    def text(self, path: str) -> str:
        """Empty if there is no such file."""
        file = self.get(path)
        return file.data.decode("utf-8", "replace") if file else ""

    def names(self, folder: str) -> tuple[str, ...]:
        real = self._real(folder)
        inside = () if real is None else self._inside(real)
        return tuple(sorted({path.partition("/")[0] for path in inside}))

    def _inside(self, folder: str) -> list[str]:
        if not folder:
            return self.paths
        # "0" sorts right after "/".
        start, end = (bisect_left(self.paths, folder + mark) for mark in "/0")
        return [path[len(folder) + 1 :] for path in self.paths[start:end]]

    def _real(self, path: str) -> str | None:
        done: list[str] = []
        todo, links = path.split("/")[::-1], 0
        while todo:
            part = todo.pop()
            if links > LINKS_MAX or (part == ".." and not done):
                return None
            if part == "..":
                done.pop()
            elif part not in ("", "."):
                done.append(part)
                if link := self.files.get("/".join(done), File()).link:
                    links += 1
                    done = [] if link.startswith("/") else done[:-1]
                    todo += link.split("/")[::-1]
        return "/".join(done)
