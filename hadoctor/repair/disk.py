"""Reads and replaces single files and symbolic links, safely against somebody who swaps a name
meanwhile."""

from __future__ import annotations

import base64
import contextlib
import errno
import hashlib
import os
import stat
from collections.abc import Iterable, Iterator, Mapping
from types import MappingProxyType
from typing import NamedTuple

from hadoctor.repair.step import LinkRecord, Saved

# Everything is relative to the opened folder, and a symbolic link at the end of a path is not
# followed: so nobody can redirect a step by replacing a name.

FOLDER = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC
"""Flags for opening a folder."""
SIZE_MAX = 16 * 1024 * 1024
"""Largest file that a repair may change, in bytes."""


class RefusedError(Exception):
    """Something is not as expected, so nothing was done. The text says what, in lower case."""


class There(NamedTuple):
    """An existing file."""

    data: bytes
    state: os.stat_result
    attributes: dict[str, str]

    @property
    def digest(self) -> str:
        return digest(self.data)

    def saved(self, copy: str) -> Saved:
        state = self.state
        return Saved(
            self.digest,
            stat.S_IMODE(state.st_mode),
            state.st_uid,
            state.st_gid,
            state.st_mtime_ns,
            self.attributes,
            copy,
        )


class Making(NamedTuple):
    """The attributes of a new file."""

    mode: int
    owner: int
    group: int
    attributes: Mapping[str, str] = MappingProxyType({})
    modified: int | None = None
    """Nanoseconds since the epoch; None: now."""

    @classmethod
    def like(cls, saved: Saved) -> Making:
        return cls(saved.mode, saved.owner, saved.group, saved.attributes, saved.modified)


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


@contextlib.contextmanager
def told(path: str) -> Iterator[None]:
    """Turns an OSError into a RefusedError that names the path."""
    try:
        yield
    except OSError as error:
        raise RefusedError(f"{path}: {_words(error)}") from error


def _words(error: OSError) -> str:
    if error.errno == errno.ELOOP:
        return "a symbolic link, which hadoctor does not follow"
    return (error.strerror or str(error)).lower()


def look(path: str) -> There | None:
    """The regular file at a path; None if nothing exists there. Raises RefusedError for anything else."""
    with told(path):
        try:
            handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW | os.O_CLOEXEC)
        except FileNotFoundError:
            return None
        with os.fdopen(handle, "rb") as stream:
            state = os.fstat(handle)
            if not stat.S_ISREG(state.st_mode):
                raise RefusedError(f"{path}: not a regular file")
            _check_links(path, state)
            if state.st_size > SIZE_MAX:
                raise RefusedError(f"{path}: too large ({state.st_size} bytes)")
            return There(stream.read(SIZE_MAX + 1), state, _attributes(handle))


def _check_links(path: str, state: os.stat_result) -> None:
    if stat.S_ISREG(state.st_mode) and state.st_nlink > 1:
        raise RefusedError(f"{path}: has {state.st_nlink} hard links")


def _attributes(handle: int) -> dict[str, str]:
    try:
        names = os.listxattr(handle)
    except OSError:  # a file system without attributes
        return {}
    found = {}
    for name in names:
        with contextlib.suppress(OSError):
            found[name] = base64.b64encode(os.getxattr(handle, name)).decode()
    return found


@contextlib.contextmanager
def folder_of(path: str, owner: int = 0) -> Iterator[int]:
    """Opens the folder of a path. Other users must not be able to write to it, except `owner`, who
    will own the new file or folder."""
    folder = os.path.dirname(path)
    with told(folder):
        handle = os.open(folder, FOLDER)
    try:
        state = os.fstat(handle)
        if state.st_uid not in (0, os.geteuid(), owner):
            raise RefusedError(f"{folder}: owned by another user, who could replace its files")
        if state.st_mode & 0o002 and not state.st_mode & stat.S_ISVTX:
            raise RefusedError(f"{folder}: any user could replace its files")
        yield handle
    finally:
        os.close(handle)


class Draft:
    """A new file next to its final place, complete and on disk. `put` moves it there, `drop` deletes it."""

    def __init__(self, folder: int, path: str, temporary: str) -> None:
        self.folder = folder
        self.name = os.path.basename(path)
        self.temporary = temporary

    def write(self, data: bytes, like: Making) -> None:
        flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC
        handle = os.open(self.temporary, flags, 0o600, dir_fd=self.folder)
        with os.fdopen(handle, "wb") as stream:
            stream.write(data)
            stream.flush()
            os.fchown(handle, like.owner, like.group)
            os.fchmod(handle, like.mode)
            for name, value in like.attributes.items():
                os.setxattr(handle, name, base64.b64decode(value))
            if like.modified is not None:
                os.utime(handle, ns=(like.modified, like.modified))
            os.fsync(handle)

    def put(self) -> None:
        os.replace(self.temporary, self.name, src_dir_fd=self.folder, dst_dir_fd=self.folder)
        os.fsync(self.folder)

    def drop(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.temporary, dir_fd=self.folder)


@contextlib.contextmanager
def draft(path: str, temporary: str, data: bytes, like: Making) -> Iterator[Draft]:
    """A draft of the file at a path, under a temporary name in the same folder. It is always
    deleted at the end; a draft that an earlier run has left is deleted first."""
    with folder_of(path) as folder, told(path):
        made = Draft(folder, path, temporary)
        made.drop()
        try:
            made.write(data, like)
            yield made
        finally:
            made.drop()


def put_file(path: str, temporary: str, data: bytes, like: Making) -> None:
    """Replaces or creates a file atomically."""
    with draft(path, temporary, data, like) as made:
        made.put()


def remove(path: str) -> None:
    with folder_of(path) as folder, told(path):
        os.unlink(os.path.basename(path), dir_fd=folder)
        os.fsync(folder)


def forget(path: str, temporary: str) -> None:
    """Deletes a draft that a killed run has left."""
    with contextlib.suppress(RefusedError, OSError), folder_of(path) as folder:
        os.unlink(temporary, dir_fd=folder)


def access(path: str) -> tuple[int, int, int]:
    """Mode, owner and group of a file or folder."""
    with opened(path) as handle:
        return _access(handle)


def set_access(path: str, wanted: tuple[int, int, int], known: list[tuple[int, int, int]]) -> None:
    """Sets mode, owner and group, if they are still one of `known`."""
    mode, owner, group = wanted
    with opened(path) as handle:
        if _access(handle) not in known:
            raise RefusedError(f"{path}: its owner or mode has changed")
        # On a read-only file system there is nothing to undo either.
        if _access(handle) == wanted:
            return
        with told(path):
            # The mode first, as it may remove rights; again, as chown clears some bits.
            os.fchmod(handle, mode)
            os.fchown(handle, owner, group)
            os.fchmod(handle, mode)
            os.fsync(handle)


def _access(handle: int) -> tuple[int, int, int]:
    state = os.fstat(handle)
    return stat.S_IMODE(state.st_mode), state.st_uid, state.st_gid


@contextlib.contextmanager
def opened(path: str) -> Iterator[int]:
    """Opens a file or folder, but not through a link."""
    with told(path):
        handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW | os.O_CLOEXEC)
    try:
        state = os.fstat(handle)
        if not (stat.S_ISREG(state.st_mode) or stat.S_ISDIR(state.st_mode)):
            raise RefusedError(f"{path}: neither a file nor a folder")
        _check_links(path, state)
        yield handle
    finally:
        os.close(handle)


# The symbolic links that start units at boot: finds them and restores them.


def find_links(folders: Iterable[str]) -> dict[str, str]:
    """The links in folders and their direct subfolders, with their targets."""
    found: dict[str, str] = {}
    for folder in folders:
        for below in (folder, *_folders(folder)):
            with contextlib.suppress(OSError), os.scandir(below) as entries:
                for entry in entries:
                    if entry.is_symlink():
                        found[entry.path] = os.readlink(entry.path)
    return found


def _folders(folder: str) -> list[str]:
    try:
        with os.scandir(folder) as entries:
            return [entry.path for entry in entries if entry.is_dir(follow_symlinks=False)]
    except OSError:
        return []


def link_changes(before: Mapping[str, str], after: Mapping[str, str]) -> tuple[LinkRecord, ...]:
    paths = sorted({*before, *after})
    records = (LinkRecord(path, before.get(path), after.get(path)) for path in paths)
    return tuple(record for record in records if record.before != record.after)


def link_target(path: str) -> str | None:
    """The target of a link; None if nothing exists there. Raises RefusedError for anything else."""
    try:
        return os.readlink(path)
    except FileNotFoundError:
        return None
    except OSError:
        raise RefusedError(f"{path}: no longer a symbolic link") from None


def restore_links(
    records: Iterable[LinkRecord], there: Mapping[str, str], folders: Iterable[str], temporary: str
) -> bool:
    """Restores links after the undo command: those in the records as they were before the repair, all
    others as they were before that command (`there`). Returns whether anything was left to do."""
    wanted = {record.link: record.before for record in records}
    for one in link_changes(there, find_links(folders)):
        wanted.setdefault(one.link, one.before)
    left = [path for path, target in wanted.items() if put_link(path, temporary, target)]
    return bool(left)


def put_link(path: str, temporary: str, wanted: str | None) -> bool:
    """Creates or removes a link; False if it is already right."""
    if link_target(path) == wanted:
        return False
    folder = os.path.dirname(path)
    if wanted is not None and not os.path.isdir(folder):
        with folder_of(folder) as above, told(folder):
            os.mkdir(os.path.basename(folder), 0o755, dir_fd=above)
    with folder_of(path) as handle, told(path):
        if wanted is None:
            os.unlink(os.path.basename(path), dir_fd=handle)
            return True
        with contextlib.suppress(FileNotFoundError):
            os.unlink(temporary, dir_fd=handle)
        os.symlink(wanted, temporary, dir_fd=handle)
        os.replace(temporary, os.path.basename(path), src_dir_fd=handle, dst_dir_fd=handle)
    return True
