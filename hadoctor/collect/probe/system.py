"""Implements the part of a `World` that reads files, resolves names and tells the time on this machine.
This module also runs on remote nodes, under Python 3.6."""

from __future__ import annotations

import errno
import grp
import os
import pwd
import stat
import threading
import time
from collections.abc import Iterator, Mapping
from functools import lru_cache
from importlib import import_module

from hadoctor.collect.probe.capture import listen
from hadoctor.collect.probe.programs import CHUNK_SIZE, find_program, run_program, stream_output
from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    SIZE_MAX,
    CommandResult,
    DirectWorld,
    FileStat,
    Space,
)
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.traffic import Capture

_COMPRESSED = {"gz": "gzip", "bz2": "bz2", "xz": "lzma"}
# Without a cache, a scan of all of /etc would read passwd and group thousands of times.
_user_entry, _group_entry = lru_cache(64)(pwd.getpwuid), lru_cache(64)(grp.getgrgid)


def forget_accounts() -> None:
    """Drops the cached names of users and groups."""
    _user_entry.cache_clear()
    _group_entry.cache_clear()


class System(DirectWorld):
    """The part of a `World` that needs only the standard library."""

    def __init__(self) -> None:
        self.root = os.geteuid() == 0

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown:
        return _read_file(path, size)

    def tail(self, path: str, size: int) -> bytes | Unknown:
        return _read_file(path, size, end=True)

    def stat(self, path: str) -> FileStat | Unknown:
        try:
            info = os.lstat(path)
        except OSError as error:
            return _unreadable(path, error)
        return FileStat(
            kind=_file_kind(info.st_mode),
            mode=stat.S_IMODE(info.st_mode),
            owner=_user_name(info.st_uid),
            group=_group_name(info.st_gid),
            size=info.st_size,
            modified=info.st_mtime,
            changed=info.st_ctime,
        )

    def real(self, path: str) -> str:
        return os.path.realpath(path)

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        try:
            return tuple(sorted(os.listdir(folder)))
        except OSError as error:
            return _unreadable(folder, error)

    def space(self, path: str) -> Space | Unknown:
        try:
            info = os.statvfs(path)
        except OSError as error:
            return _unreadable(path, error)
        return Space(
            info.f_blocks * info.f_frsize,
            info.f_bavail * info.f_frsize,
            info.f_files,
            info.f_favail,
            bool(info.f_flag & os.ST_RDONLY),
        )

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        program = find_program(command[0])
        if isinstance(program, Unknown):
            return program
        return run_program((program, *command[1:]), limit)

    def output(self, *command: str, limit: float) -> Iterator[bytes]:
        """Yields the output of a program in pieces, so it may have any size. Raises OSError if the program
        fails."""
        program = find_program(command[0])
        if isinstance(program, Unknown):
            raise OSError(program.why)
        return stream_output((program, *command[1:]), limit)

    def content(self, path: str) -> Iterator[bytes]:
        """Yields the decompressed content of a file in pieces. Raises OSError."""
        method = _COMPRESSED.get(path.rpartition(".")[2])
        try:
            handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC | os.O_NOFOLLOW)
            with os.fdopen(handle, "rb") as file:
                stream = import_module(method).open(file) if method else file
                yield from iter(lambda: stream.read(CHUNK_SIZE), b"")
        except OSError as error:
            raise OSError(_unreadable(path, error).why) from error
        except Exception as error:  # each method has errors of its own
            raise OSError(f"{path} cannot be decompressed") from error

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        return resolve(name)

    def listen(self, peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
        return listen(peers, ports, seconds)

    def now(self) -> float:
        return time.time()

    def pause(self, seconds: float) -> None:
        time.sleep(seconds)


def _read_file(path: str, size: int, *, end: bool = False) -> bytes | Unknown:
    """Returns the first `size` bytes of a file. With `end`, returns the last ones, without an incomplete
    first line."""
    try:
        # A pipe instead of a file must not block us.
        handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
        with os.fdopen(handle, "rb") as stream:
            info = os.fstat(handle)
            if not stat.S_ISREG(info.st_mode):
                return Unknown(f"{path} is not a regular file", Missing.NOT_A_FILE)
            if end and info.st_size > size:
                stream.seek(info.st_size - size)
                return stream.read(size).partition(b"\n")[2]
            return stream.read(size)
    except OSError as error:
        return _unreadable(path, error)


def _unreadable(path: str, error: OSError) -> Unknown:
    if isinstance(error, FileNotFoundError):
        return Unknown(f"{path} does not exist", Missing.NO_FILE)
    if isinstance(error, IsADirectoryError):
        return Unknown(f"{path} is a directory", Missing.NOT_A_FILE)
    if isinstance(error, PermissionError):
        return Unknown(f"{path} needs root to be read", Missing.NO_PERMISSION)
    why = f"{path}: {(error.strerror or str(error)).lower()}"
    if isinstance(error, NotADirectoryError):
        return Unknown(why, Missing.NOT_A_FILE)
    # /proc and /sys have files for values that this kernel or driver does not provide.
    lacking = error.errno in (errno.EINVAL, errno.EOPNOTSUPP)
    return Unknown(why, Missing.NOT_SUPPORTED if lacking else Missing.OTHER)


def _file_kind(mode: int) -> str:
    kinds: Mapping[str, bool] = {
        "file": stat.S_ISREG(mode),
        "folder": stat.S_ISDIR(mode),
        "link": stat.S_ISLNK(mode),
    }
    return next((name for name, matches in kinds.items() if matches), "other")


def _user_name(number: int) -> str:
    try:
        return _user_entry(number).pw_name
    except KeyError:
        return str(number)


def _group_name(number: int) -> str:
    try:
        return _group_entry(number).gr_name
    except KeyError:
        return str(number)


RESOLVE_TIMEOUT = 4.0
"""Timeout of the resolver in seconds; its own timeouts for a silent name server are longer."""


def resolve(name: str) -> tuple[str, ...] | Unknown:
    """Returns the addresses for a name. The query runs in a separate thread, as the C library's resolver
    has no timeout."""
    answer: list[tuple[str, ...] | Unknown] = []

    def ask() -> None:
        import socket

        try:
            entries = socket.getaddrinfo(name, None, type=socket.SOCK_DGRAM)
            answer.append(tuple(dict.fromkeys(str(entry[4][0]) for entry in entries)))
        except (OSError, UnicodeError) as error:
            no_server = getattr(error, "errno", None) == socket.EAI_AGAIN
            kind = Missing.NOT_RUNNING if no_server else Missing.OTHER
            answer.append(Unknown(f"{name} does not resolve: {error}", kind))

    thread = threading.Thread(target=ask, daemon=True)
    thread.start()
    thread.join(RESOLVE_TIMEOUT)
    late = Unknown(f"{name}: the resolver did not answer", Missing.NO_ANSWER)
    return answer[0] if answer else late
