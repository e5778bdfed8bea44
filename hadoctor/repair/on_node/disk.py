"""Reads and replaces single files and symbolic links, safely even if an attacker swaps a path meanwhile.

All writes are relative to the opened folder, and a symbolic link at the end of a path is not followed."""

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

from hadoctor.repair.on_node.records import LinkRecord, SavedFile
from hadoctor.repair.work.refusal import RefusedError

FOLDER_FLAGS = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC
MAX_FILE_SIZE = 16 * 1024 * 1024


class ExistingFile(NamedTuple):
    data: bytes
    state: os.stat_result
    attributes: dict[str, str]  # extended attributes, in base64

    @property
    def digest(self) -> str:
        return digest(self.data)

    def as_saved_file(self, copy: str) -> SavedFile:
        """Returns the record of this file. `copy` is the name of its backup in the journal."""
        state = self.state
        return SavedFile(
            digest=self.digest,
            mode=stat.S_IMODE(state.st_mode),
            owner=state.st_uid,
            group=state.st_gid,
            modified=state.st_mtime_ns,
            attributes=self.attributes,
            copy=copy,
        )


class FileAttributes(NamedTuple):
    mode: int
    owner: int
    group: int
    attributes: Mapping[str, str] = MappingProxyType({})  # extended, in base64
    modified: int | None = None
    """Nanoseconds since the epoch; None: now."""

    @classmethod
    def like(cls, saved: SavedFile) -> FileAttributes:
        return cls(saved.mode, saved.owner, saved.group, saved.attributes, saved.modified)


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


@contextlib.contextmanager
def os_errors(path: str) -> Iterator[None]:
    """Turns an OSError into a RefusedError that names the path."""
    try:
        yield
    except OSError as error:
        raise RefusedError(f"{path}: {_error_text(error)}") from error


def _error_text(error: OSError) -> str:
    if error.errno == errno.ELOOP:
        return "a symbolic link, which hadoctor does not follow"
    return (error.strerror or str(error)).lower()


def read_file(path: str) -> ExistingFile | None:
    """Returns the regular file at a path, or None if it is missing. Raises RefusedError otherwise."""
    with os_errors(path):
        try:
            handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW | os.O_CLOEXEC)
        except FileNotFoundError:
            return None
        with os.fdopen(handle, "rb") as stream:
            state = os.fstat(handle)
            if not stat.S_ISREG(state.st_mode):
                raise RefusedError(f"{path}: not a regular file")
            _refuse_hard_links(path, state)
            if state.st_size > MAX_FILE_SIZE:
                raise RefusedError(f"{path}: too large ({state.st_size} bytes)")
            return ExistingFile(stream.read(MAX_FILE_SIZE + 1), state, _read_xattrs(handle))


def _refuse_hard_links(path: str, state: os.stat_result) -> None:
    if stat.S_ISREG(state.st_mode) and state.st_nlink > 1:
        raise RefusedError(f"{path}: has {state.st_nlink} hard links")


def _read_xattrs(handle: int) -> dict[str, str]:
    try:
        names = os.listxattr(handle)
    except OSError:  # a file system without attributes
        return {}
    attributes = {}
    for name in names:
        with contextlib.suppress(OSError):
            attributes[name] = base64.b64encode(os.getxattr(handle, name)).decode()
    return attributes


@contextlib.contextmanager
def open_parent(path: str, owner: int = 0) -> Iterator[int]:
    """Opens the folder of a path. Other users must not be able to write to it, except `owner`, who
    will own the new file or folder."""
    folder = os.path.dirname(path)
    with os_errors(folder):
        handle = os.open(folder, FOLDER_FLAGS)
    try:
        state = os.fstat(handle)
        if state.st_uid not in (0, os.geteuid(), owner):
            raise RefusedError(f"{folder}: owned by another user, who could replace its files")
        if state.st_mode & 0o002 and not state.st_mode & stat.S_ISVTX:
            raise RefusedError(f"{folder}: any user could replace its files")
        yield handle
    finally:
        os.close(handle)


class TempFile:
    """A new file next to its final place. `put` moves it there, `drop` deletes it."""

    def __init__(self, folder: int, path: str, temp_name: str) -> None:
        self.folder = folder
        self.name = os.path.basename(path)
        self.temp_name = temp_name

    def write(self, data: bytes, attributes: FileAttributes) -> None:
        flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC
        handle = os.open(self.temp_name, flags, 0o600, dir_fd=self.folder)
        with os.fdopen(handle, "wb") as stream:
            stream.write(data)
            stream.flush()
            os.fchown(handle, attributes.owner, attributes.group)
            os.fchmod(handle, attributes.mode)
            for name, value in attributes.attributes.items():
                os.setxattr(handle, name, base64.b64decode(value))
            if attributes.modified is not None:
                os.utime(handle, ns=(attributes.modified, attributes.modified))
            os.fsync(handle)

    def put(self) -> None:
        os.replace(self.temp_name, self.name, src_dir_fd=self.folder, dst_dir_fd=self.folder)
        os.fsync(self.folder)

    def drop(self) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.temp_name, dir_fd=self.folder)


@contextlib.contextmanager
def temp_file(path: str, temp_name: str, data: bytes, attrs: FileAttributes) -> Iterator[TempFile]:
    """Writes a temporary file next to `path`, replacing any stale one, and always deletes it at the end."""
    with open_parent(path) as folder, os_errors(path):
        temp = TempFile(folder, path, temp_name)
        temp.drop()
        try:
            temp.write(data, attrs)
            yield temp
        finally:
            temp.drop()


def put_file(path: str, temp_name: str, data: bytes, attributes: FileAttributes) -> None:
    """Replaces or creates a file atomically."""
    with temp_file(path, temp_name, data, attributes) as temp:
        temp.put()


def remove(path: str) -> None:
    with open_parent(path) as folder, os_errors(path):
        os.unlink(os.path.basename(path), dir_fd=folder)
        os.fsync(folder)


def remove_temp_file(path: str, temp_name: str) -> None:
    with contextlib.suppress(RefusedError, OSError), open_parent(path) as folder:
        os.unlink(temp_name, dir_fd=folder)


def access(path: str) -> tuple[int, int, int]:
    with open_path(path) as handle:
        return _access(handle)


def set_access(path: str, wanted: tuple[int, int, int], known: list[tuple[int, int, int]]) -> None:
    """Sets mode, owner and group, if they are still one of `known`."""
    mode, owner, group = wanted
    with open_path(path) as handle:
        if _access(handle) not in known:
            raise RefusedError(f"{path}: its owner or mode has changed")
        # Write nothing if it is right: on a read-only file system, the undo of a failed step would fail too.
        if _access(handle) == wanted:
            return
        with os_errors(path):
            # Set the mode first, as it may remove rights, and again afterwards, as chown clears some bits.
            os.fchmod(handle, mode)
            os.fchown(handle, owner, group)
            os.fchmod(handle, mode)
            os.fsync(handle)


def _access(handle: int) -> tuple[int, int, int]:
    state = os.fstat(handle)
    return stat.S_IMODE(state.st_mode), state.st_uid, state.st_gid


@contextlib.contextmanager
def open_path(path: str) -> Iterator[int]:
    """Opens a file or folder, but not through a link."""
    with os_errors(path):
        handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW | os.O_CLOEXEC)
    try:
        state = os.fstat(handle)
        if not (stat.S_ISREG(state.st_mode) or stat.S_ISDIR(state.st_mode)):
            raise RefusedError(f"{path}: neither a file nor a folder")
        _refuse_hard_links(path, state)
        yield handle
    finally:
        os.close(handle)


def find_links(folders: Iterable[str]) -> dict[str, str]:
    """Returns the symbolic links in these folders and their direct subfolders, with their targets."""
    links: dict[str, str] = {}
    for folder in folders:
        for directory in (folder, *_subfolders(folder)):
            with contextlib.suppress(OSError), os.scandir(directory) as entries:
                for entry in entries:
                    if entry.is_symlink():
                        links[entry.path] = os.readlink(entry.path)
    return links


def _subfolders(folder: str) -> list[str]:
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
    """Returns the target of a link, or None if it is missing. Raises RefusedError if it is not a link."""
    try:
        return os.readlink(path)
    except FileNotFoundError:
        return None
    except OSError:
        raise RefusedError(f"{path}: no longer a symbolic link") from None


def restore_links(
    records: Iterable[LinkRecord], prior: Mapping[str, str], folders: Iterable[str], temp_name: str
) -> bool:
    """Corrects the links after an undo command. Those in `records` get their targets from before the repair,
    and all others those from just before the undo (`prior`). Returns whether any link was changed."""
    wanted = {record.link: record.before for record in records}
    for change in link_changes(prior, find_links(folders)):
        wanted.setdefault(change.link, change.before)
    changed = [path for path, target in wanted.items() if put_link(path, temp_name, target)]
    return bool(changed)


def put_link(path: str, temp_name: str, wanted: str | None) -> bool:
    """Creates or removes a link. Returns False if it is already right."""
    if link_target(path) == wanted:
        return False
    folder = os.path.dirname(path)
    if wanted is not None and not os.path.isdir(folder):
        with open_parent(folder) as parent, os_errors(folder):
            os.mkdir(os.path.basename(folder), 0o755, dir_fd=parent)
    with open_parent(path) as handle, os_errors(path):
        if wanted is None:
            os.unlink(os.path.basename(path), dir_fd=handle)
            return True
        with contextlib.suppress(FileNotFoundError):
            os.unlink(temp_name, dir_fd=handle)
        os.symlink(wanted, temp_name, dir_fd=handle)
        os.replace(temp_name, os.path.basename(path), src_dir_fd=handle, dst_dir_fd=handle)
    return True
