"""Writes generated files to a new folder, or to one that hadoctor has written before. Files that somebody
else has added or changed are never overwritten."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from hadoctor.cli.exit import Exit
from hadoctor.generate.conf_version import raised
from hadoctor.generate.manifest import NAME, change, manifest
from hadoctor.repair.disk import Draft, Making
from hadoctor.util.formats import FOLDER

CONF = "corosync.conf"
KEY = "authkey"
IGNORE = ".gitignore"


class FolderError(Exception):
    """The folder cannot be written. Files of others in it are unchanged."""

    def __init__(self, message: str, code: int) -> None:
        super().__init__(message)
        self.code = code


def write_folder(
    files: Mapping[str, bytes], folder: str, *, secret: frozenset[str], own: str | None, key: bool
) -> list[str]:
    """`secret`: the files that only their owner may read; `own`: the file in the folder that is the
    description itself, which does not change; `key`: also create the key. Returns messages for the user."""
    kept = {name: data for name, data in files.items() if name != own}
    kept[IGNORE] = "".join(f"{name}\n" for name in sorted({KEY, *secret})).encode()
    try:
        os.makedirs(folder, exist_ok=True)
        with _opened(folder) as place:
            there = {name: data for name, data in _there(place).items() if name != own}
            before = there.pop(NAME, b"") or b""
            if there and not before:
                raise FolderError(f"{folder}: already has other files", Exit.USAGE)
            if why := FOLDER.refusal_of_text(before.decode("latin-1")):
                raise FolderError(f"{folder}: {why}", Exit.USAGE)
            if earlier := there.get(CONF):
                kept[CONF] = raised(kept[CONF], earlier)
            todo = change(there, kept, before)
            if todo.foreign:
                names = ", ".join(sorted(todo.foreign))
                raise FolderError(
                    f"{folder}: {names}: changed since hadoctor wrote it; nothing was written. --diff"
                    f" {folder} shows the differences; remove it there, or choose another folder",
                    Exit.USAGE,
                )
            if not there:
                # First: should the disk be full, the next run knows the files as its own.
                _put(place, NAME, manifest(kept), 0o644)
            for name in todo.put:
                _put(place, name, kept[name], 0o600 if name in secret else 0o644)
            for name in todo.remove:
                os.unlink(name, dir_fd=place)
            _put(place, NAME, manifest(kept), 0o644)
            said = [f"{name}: no longer needed, but changed since: kept" for name in todo.left]
            if key and KEY not in there:
                _put(place, KEY, os.urandom(256), 0o400)
            elif key:
                said.append(f"{KEY}: already exists, kept")
            return said
    except OSError as error:
        why = (error.strerror or str(error)).lower()
        raise FolderError(f"{folder}: {why}", Exit.INPUT) from error


@contextmanager
def _opened(folder: str) -> Iterator[int]:
    """Keeps the folder open, so that it stays the same one even if it is moved."""
    place = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        yield place
    finally:
        os.close(place)


def _there(place: int) -> dict[str, bytes | None]:
    """The files of the folder by name; None for large files and for anything but a plain file."""
    found: dict[str, bytes | None] = {}
    for name in os.listdir(place):
        found[name] = None
        try:
            handle = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=place)
        except OSError:
            continue
        with os.fdopen(handle, "rb") as stream:
            state = os.fstat(handle)
            if stat.S_ISREG(state.st_mode) and state.st_size < 1 << 20:
                found[name] = stream.read()
    return found


def _put(place: int, name: str, data: bytes, mode: int) -> None:
    """Whole, or not at all; a secret is never readable for others, not for a moment."""
    draft = Draft(place, name, f".{name}.hadoctor-{os.getpid()}")
    try:
        draft.write(data, Making(mode, os.geteuid(), os.getegid()))
        draft.put()
    finally:
        draft.drop()
