"""Reads the main file of a time daemon, and the further files that belong to it."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase

from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.model.time_services import TimeService

FILES_MAX = 200
FILE_SIZE_MAX = 256 * 1024
_REFERENCE = re.compile(r"(?mi)^[ \t]*(include|confdir|sourcedir)[ \t]+(\S.*)")
_NAMES_IN_FOLDER = {"confdir": "*.conf", "sourcedir": "*.sources"}
_WILDCARD = re.compile(r"[*?[]")
Texts = dict[str, str | Unknown]
"""The text of each file by its path. A file or folder that cannot be read has the reason instead."""


def read_files(world: World, service: TimeService) -> Texts:
    """Returns all files that a daemon may read, including main files that are probably left over."""
    return _with_further_files(world, service, main_files(world, service))


def files_in_use(world: World, service: TimeService) -> dict[str, str]:
    """Returns the files that a daemon reads, the main one first. Returns none if one cannot be read."""
    first = list(main_files(world, service).items())[:1]
    files = _with_further_files(world, service, dict(first))
    readable = {path: text for path, text in files.items() if isinstance(text, str)}
    return readable if len(readable) == len(files) else {}


def main_files(world: World, service: TimeService) -> Texts:
    files = _read(world, service.files)
    if not files and service.packaged_file:
        packaged, _ = service.packaged_file
        return _read(world, [packaged])
    return files


def _with_further_files(world: World, service: TimeService, main: Texts) -> Texts:
    files = dict(main)
    if not service.names_its_files:
        for folder, ending in service.drop_ins:
            files |= _read_matching(world, [folder], f"*{ending}")
        return files
    pending = list(files)
    while pending:
        text = files[pending.pop(0)]
        if isinstance(text, Unknown):
            continue
        for named in _named_files(world, text):
            pending += [path for path in named if path not in files]
            files |= named
    return files


def _named_files(world: World, text: str) -> Iterator[Texts]:
    """Yields the files of each `include`, `confdir` and `sourcedir`: chrony.conf(5)."""
    for directive, arguments in _REFERENCE.findall(text):
        # systemd starts the daemon in the root folder.
        paths = [posixpath.normpath(posixpath.join("/", word)) for word in arguments.split()]
        if pattern := _NAMES_IN_FOLDER.get(directive.lower()):
            yield _read_matching(world, paths, pattern)
        elif _WILDCARD.search(paths[0]):
            folder, name = posixpath.split(paths[0])
            yield _read_matching(world, [folder], name)
        else:
            yield _read(world, paths[:1])


def _read_matching(world: World, folders: Sequence[str], pattern: str) -> Texts:
    """Reads the files whose names match. Of those with the same name, the one in the first folder counts."""
    paths: dict[str, str] = {}
    unreadable: Texts = {}
    for folder, names in zip(folders, world.listings(folders), strict=True):
        if _WILDCARD.search(folder):
            unreadable[folder] = Unknown(f"the wildcard in {folder} is not supported")
        elif not isinstance(names, Unknown):
            for name in names:
                if fnmatchcase(name, pattern) and not name.startswith("."):
                    paths.setdefault(name, posixpath.join(folder, name))
        elif names.kind is not Missing.NO_FILE:
            unreadable[folder] = names
    return unreadable | _read(world, [paths[name] for name in sorted(paths)[:FILES_MAX]])


def _read(world: World, paths: Sequence[str]) -> Texts:
    """Reads those of the files that exist."""
    files: Texts = {}
    for path in paths:
        data = world.read(path, FILE_SIZE_MAX)
        if not isinstance(data, Unknown):
            files[path] = data.decode("latin-1")
        elif data.kind is not Missing.NO_FILE:
            files[path] = data
    return files
