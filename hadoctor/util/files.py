"""Replaces the content of a file so that it is never half-written. Owner, mode, extended attributes (such
as the SELinux label) and links stay the same."""

from __future__ import annotations

import contextlib
import errno
import os
import signal
import stat
import sys
import tempfile
import threading
from collections.abc import Iterator

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
"""The signals with which a user ends the program."""
_UNREPLACEABLE = (errno.EACCES, errno.EPERM, errno.EBUSY, errno.EROFS)
"""The errors that mean that the folder does not allow new files, or that the file is a mount point."""


class ChangedError(Exception):
    """The file has changed since it was read."""


@contextlib.contextmanager
def deferred_signals() -> Iterator[None]:
    """Delays signals that would end the program until the block is finished."""
    before = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


@contextlib.contextmanager
def cleanup_on_signals() -> Iterator[None]:
    """Turns the signals that would end the program at once into SystemExit, so that the block can remove
    its files. Signals that are ignored or have a handler stay as they are."""
    # Only the main thread may set a handler.
    numbers = STOP_SIGNALS if threading.current_thread() is threading.main_thread() else ()
    fatal = [number for number in numbers if signal.getsignal(number) is signal.SIG_DFL]
    for number in fatal:
        # This is the exit code that shells report for an end by the signal.
        signal.signal(number, lambda received, _frame: sys.exit(128 + received))
    try:
        yield
    finally:
        for number in fatal:
            signal.signal(number, signal.SIG_DFL)


def replace(path: str, data: bytes, expected: bytes | None = None) -> int:
    """Writes a temporary file next to the target, copies the target's attributes to it, and renames
    it over the target.

    A symbolic link is kept, and the file that it points to is replaced. Returns how many other
    names (hard links) that file had: they keep the old text. Raises ChangedError if the file is not
    as `expected`, OSError if it cannot be written; the target is then unchanged.
    """
    before = os.stat(path)
    if not stat.S_ISREG(before.st_mode):
        raise OSError(errno.EINVAL, "not a regular file")
    if not os.access(path, os.W_OK):
        raise PermissionError(errno.EACCES, "the file is read-only")
    target = os.path.realpath(path)
    folder = os.path.dirname(target)
    with deferred_signals():
        handle, temporary = tempfile.mkstemp(prefix=".hadoctor-", dir=folder)
        try:
            with os.fdopen(handle, "wb") as stream:
                stream.write(data)
                _copy_attributes(stream.fileno(), target, before)
                stream.flush()
                os.fsync(stream.fileno())
            # Checked as late as possible: the file may have been edited while a question to the user was
            # open.
            if expected is not None and _content(path) != expected:
                raise ChangedError
            os.replace(temporary, target)
        except BaseException:
            with contextlib.suppress(OSError):
                os.unlink(temporary)
            raise
        # The new text is already in place, so it is no error if the file system cannot sync a folder.
        with contextlib.suppress(OSError):
            sync_folder(folder)
    return before.st_nlink - 1


def write_file(path: str, data: bytes) -> None:
    """Writes a new or existing file. The old content stays if the new one cannot be written."""
    if os.path.exists(path) and (not os.path.isfile(path) or _is_output(path)):
        # A pipe, a terminal or /dev/stdout: just append to it.
        with open(path, "ab") as stream:
            stream.write(data)
        return
    if os.path.lexists(path):
        try:
            replace(path, data)
        except OSError as error:
            if error.errno not in _UNREPLACEABLE:
                raise
            _overwrite(path, data)
        return
    # Like any new file, it gets its mode from the umask.
    with deferred_signals(), open(path, "xb") as stream:
        try:
            stream.write(data)
            stream.flush()
        except OSError:
            os.unlink(path)
            raise


def _is_output(path: str) -> bool:
    """Returns whether this file is the program's standard output or standard error."""
    for handle in (1, 2):
        with contextlib.suppress(OSError):
            if os.path.samestat(os.fstat(handle), os.stat(path)):
                return True
    return False


def _overwrite(path: str, data: bytes) -> None:
    """Overwrites in place; the disk space is reserved before the first byte changes."""
    with deferred_signals(), open(path, "r+b") as stream:
        size = os.fstat(stream.fileno()).st_size
        try:
            if data:
                os.posix_fallocate(stream.fileno(), 0, len(data))
        except OSError:
            # The failed reservation may have made the file longer.
            stream.truncate(size)
            raise
        stream.write(data)
        stream.truncate()


def _content(path: str) -> bytes | None:
    """Returns the content of a file; None if it no longer exists."""
    try:
        with open(path, "rb") as stream:
            return stream.read()
    except (FileNotFoundError, IsADirectoryError, NotADirectoryError):
        return None


def _copy_attributes(handle: int, target: str, before: os.stat_result) -> None:
    """Gives an open file the owner, mode and extended attributes of `target`, whose status is `before`."""
    status = os.fstat(handle)
    if (status.st_uid, status.st_gid) != (before.st_uid, before.st_gid):
        os.fchown(handle, before.st_uid, before.st_gid)
    os.fchmod(handle, before.st_mode & 0o7777)
    try:
        names = os.listxattr(target)
    except OSError:  # a file system without attributes
        return
    for name in names:
        os.setxattr(handle, name, os.getxattr(target, name))


def sync_folder(folder: str) -> None:
    """Syncs a folder: without this, a renamed or new file in it may not be on disk yet."""
    handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


MAX_LINKS = 40
"""As many symbolic links as Linux follows in a path."""


def why_open_to_others(path: str, *, with_content: bool = False) -> str:
    """Returns why a path is open to users other than this one and root; empty if it is not. Every folder
    and link on the way counts, and with `with_content` so does everything in the folder."""
    try:
        return _path_exposure(path) or (_content_exposure(path) if with_content else "")
    except OSError as error:
        return f"{error.filename or path}: {(error.strerror or str(error)).lower()}"


def _path_exposure(path: str) -> str:
    """Returns why a path is open to other users. Follows it name by name, as the kernel does, so that the
    targets of links are checked too."""
    parts = (path if os.path.isabs(path) else os.path.join(os.getcwd(), path)).split("/")
    reached, links = "/", 0
    while parts:
        step = os.path.normpath(os.path.join(reached, parts.pop(0)))
        if why := _open_to_others(step, is_on_the_way=True):
            return why
        if not os.path.islink(step):
            reached = step
        elif (links := links + 1) > MAX_LINKS:
            return f"{path}: too many symbolic links"
        else:
            target = os.readlink(step)
            parts[:0] = target.split("/")
            reached = "/" if os.path.isabs(target) else reached
    return _open_to_others(reached, is_on_the_way=False)


def _content_exposure(folder: str) -> str:
    for above, folders, files in os.walk(folder):
        for name in folders + files:
            path = os.path.join(above, name)
            if os.path.islink(path) and os.path.isdir(path):
                return f"{path} is a link to another folder"
            if why := _path_exposure(path):
                return why
    return ""


def _open_to_others(path: str, *, is_on_the_way: bool) -> str:
    """Returns why one file or folder is open to other users; empty if it is not."""
    status, user = os.lstat(path), os.geteuid()
    mode = status.st_mode
    if status.st_uid not in (0, user):
        return f"{path} belongs to another user (uid {status.st_uid})"
    # The mode of a link means nothing. In a sticky folder like /tmp, others can add files but not replace
    # ours.
    if stat.S_ISLNK(mode) or (is_on_the_way and stat.S_ISDIR(mode) and mode & stat.S_ISVTX):
        return ""
    # Many distributions give each user a group of their own, and a umask that lets it write. So write
    # access for that group is accepted, except for root.
    own_group = user != 0 and status.st_gid == os.getegid()
    if mode & stat.S_IWOTH or (mode & stat.S_IWGRP and not own_group):
        return f"other users can write to {path}"
    return ""
