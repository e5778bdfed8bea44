"""Replaces the content of a file so that it is never half-written. Owner, mode, extended attributes (such
as the SELinux label) and links stay the same."""

from __future__ import annotations

import contextlib
import errno
import os
import stat
import tempfile

from hadoctor.util.signals import deferred_signals

_UNREPLACEABLE = (errno.EACCES, errno.EPERM, errno.EBUSY, errno.EROFS, errno.EMLINK)
"""The errors that mean that the folder does not allow new files, or that the file is a mount point or has
hard links."""


class ChangedError(Exception):
    """The file has changed since it was read."""


def replace(path: str, data: bytes, expected: bytes | None = None) -> None:
    """Writes a temporary file next to the target, copies the target's attributes to it, and renames
    it over the target.

    A symbolic link is kept, and the file that it points to is replaced. Raises ChangedError if the file is
    not as `expected`, and OSError if it cannot be written; the target is then unchanged. A file with hard
    links is refused, because its other names would keep the old text.
    """
    before = os.stat(path)
    if not stat.S_ISREG(before.st_mode):
        raise OSError(errno.EINVAL, "not a regular file")
    if not os.access(path, os.W_OK):
        raise PermissionError(errno.EACCES, "the file is read-only")
    if before.st_nlink > 1:
        raise OSError(errno.EMLINK, "it has hard links, which would keep the old text")
    target = os.path.realpath(path)
    folder = os.path.dirname(target)
    with deferred_signals():
        handle, temporary = tempfile.mkstemp(prefix=".hadoctor-", dir=folder)
        try:
            with os.fdopen(handle, "wb") as stream:
                stream.write(data)
                copy_attributes(stream.fileno(), target, before)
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
    """Overwrites in place. Except on macOS, the disk space is reserved before the first byte changes."""
    with deferred_signals(), open(path, "r+b") as stream:
        size = os.fstat(stream.fileno()).st_size
        try:
            if data and hasattr(os, "posix_fallocate"):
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


def copy_attributes(handle: int, target: str | int, before: os.stat_result) -> None:
    """Gives an open file the owner, mode and extended attributes of `target`, whose status is `before`."""
    status = os.fstat(handle)
    if (status.st_uid, status.st_gid) != (before.st_uid, before.st_gid):
        os.fchown(handle, before.st_uid, before.st_gid)
    os.fchmod(handle, before.st_mode & 0o7777)
    if not hasattr(os, "listxattr"):  # Python has it only on Linux
        return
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
