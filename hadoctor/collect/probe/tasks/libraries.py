"""Finds the shared libraries of a program as the dynamic linker does. Unlike ldd, it runs nothing. This
module also runs under Python 3.6."""

from __future__ import annotations

import os
import re
import struct
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.tasks.local_files import LocalFiles

LINKER_CACHE = "/etc/ld.so.cache"
_DEFAULT_FOLDERS = ("/lib64", "/usr/lib64", "/lib", "/usr/lib")
# From elf(5).
_PT_LOAD, _PT_DYNAMIC = 1, 2
_DT_NEEDED, _DT_STRTAB, _DT_RPATH, _DT_RUNPATH = 1, 5, 15, 29
FILES_MAX = 1000


class Linking(NamedTuple):
    """What the dynamic linker would do with some files."""

    libraries: set[str]
    """The real paths of the libraries that it would load."""
    missing: dict[str, str]
    """The names of the libraries that it would not find, each with the file that needs it."""


class Linker:
    """The dynamic linker's view of this node."""

    def __init__(self, files: LocalFiles) -> None:
        self._files = files
        self._cached: dict[str, list[str]] = {}
        cache = files.read(LINKER_CACHE, 1 << 22) or b""
        for path in map(os.fsdecode, re.findall(rb"\0(/[\w./+-]+)(?=\0)", cache)):
            self._cached.setdefault(os.path.basename(path), []).append(path)
        # Debian has a default folder for each architecture, and the C library is in it.
        self._defaults = [
            *map(os.path.dirname, self._cached.get("libc.so.6", ())),
            *_DEFAULT_FOLDERS,
        ]
        self._sections: dict[str, tuple[list[str], list[str]]] = {}

    def further_folders(self, libraries: Iterable[str]) -> list[str]:
        """Returns the folders of these libraries that are neither a default nor known by ldconfig."""
        cached = {os.path.dirname(path) for paths in self._cached.values() for path in paths}
        known = {self._files.state(folder).real_path for folder in (*cached, *self._defaults)}
        return sorted({*map(os.path.dirname, libraries)} - known)

    def link(self, programs: Iterable[str], folders: Sequence[str]) -> Linking:
        """Follows the needs of programs or libraries. `folders` act as LD_LIBRARY_PATH."""
        linking = Linking(set(), {})
        todo = [(path, [*folders]) for path in programs]
        resolved = set()
        for path, inherited in todo:
            names, own_folders = self._dynamic_section(path)
            searched = [*own_folders, *inherited]
            for name in (name for name in names if name not in resolved):
                resolved.add(name)
                matches = self._search(name, searched)
                if not matches:
                    linking.missing[name] = path
                linking.libraries.update(matches)
                if len(todo) < FILES_MAX:
                    todo += ((match, searched) for match in matches)
        return linking

    def _search(self, name: str, folders: Sequence[str]) -> list[str]:
        """Returns the real paths of a library. The cache can have one for each architecture."""
        stages = (
            [os.path.join(folder, name) for folder in folders],
            self._cached.get(name, []),
            [os.path.join(folder, name) for folder in self._defaults],
        )
        for paths in stages:
            states = map(self._files.state, paths)
            matches = [state.real_path for state in states if not state.is_empty]
            if any(matches):
                return [*filter(None, matches)]
        return []

    def _dynamic_section(self, path: str) -> tuple[list[str], list[str]]:
        """Returns the libraries that a file needs, and the folders in which it says to search. Both are
        empty unless it is a readable ELF file."""
        if path not in self._sections:
            try:
                entries = _dynamic_strings(self._files, path)
            except (struct.error, LookupError):
                entries = []
            origin = os.path.dirname(self._files.state(path).real_path)
            folders = (
                re.sub(r"\$\{?ORIGIN\}?", lambda _: origin, folder)
                for tag, text in entries
                if tag != _DT_NEEDED
                for folder in text.split(":")
            )
            self._sections[path] = (
                [text for tag, text in entries if tag == _DT_NEEDED and text],
                [folder for folder in folders if folder.startswith("/")],
            )
        return self._sections[path]


def _dynamic_strings(files: LocalFiles, path: str) -> list[tuple[int, str]]:
    """Returns the tag and the text of each library and search path in the dynamic section of a file."""

    def part(offset: int, size: int) -> bytes:
        return files.read(path, min(size, 1 << 16), offset) or b""

    header = part(0, 64)
    if not header.startswith(b"\x7fELF"):
        return []
    order = "<" if header[5] == 1 else ">"
    layouts = ("32xQ14xHH", "I4xQQ8xQ", "qQ") if header[4] == 2 else ("28xI10xHH", "III4xI", "iI")
    header_layout, segment_layout, entry_layout = (order + layout for layout in layouts)
    start, step, count = struct.unpack_from(header_layout, header)
    table = part(start, step * count)
    # Each segment is its type, its offset in the file, its address in memory, and its size.
    segments = [struct.unpack_from(segment_layout, table, step * index) for index in range(count)]
    dynamic = (part(offset, size) for kind, offset, _, size in segments if kind == _PT_DYNAMIC)
    entries = [*struct.iter_unpack(entry_layout, b"".join(dynamic))]
    strings = dict(entries)[_DT_STRTAB]
    offsets = [
        offset + strings - address
        for kind, offset, address, size in segments
        if kind == _PT_LOAD and address <= strings < address + size
    ]
    return [
        (tag, part(offsets[0] + value, 2048).partition(b"\0")[0].decode("utf-8", "replace"))
        for tag, value in entries
        if tag in (_DT_NEEDED, _DT_RPATH, _DT_RUNPATH)
    ]
