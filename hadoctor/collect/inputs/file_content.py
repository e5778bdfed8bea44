"""Reads the bytes of files and of standard input, within a limit, or says why that is not possible."""

from __future__ import annotations

import os
import stat
import sys

from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.collect.inputs.unsupported import is_packed
from hadoctor.facts.subject import Input


def read_bytes(path: str) -> bytes | Input:
    """Returns the content of a regular file or pipe. If it cannot be read or is larger than SIZE_MAX, returns
    an `Input` of the kind "unknown" with the reason."""
    try:
        if stat.S_IFMT(os.stat(path).st_mode) not in (stat.S_IFREG, stat.S_IFIFO):
            return Input(path, "unknown", "not a regular file")
        with open(path, "rb") as stream:
            data = stream.read(SIZE_MAX + 1)
    except OSError as error:
        return Input(path, "unknown", os_error_text(error), is_failure=True)
    except ValueError as error:  # a NUL in the name
        return Input(path, "unknown", str(error))
    if len(data) > SIZE_MAX:
        return Input(path, "unknown", too_large_message(data), is_failure=True)
    return data


def os_error_text(error: OSError) -> str:
    """Returns the message of an error, in lower case and without the file name."""
    return str(error.strerror or error).lower()


def too_large_message(data: bytes) -> str:
    """Returns why more than SIZE_MAX bytes are not read."""
    hint = "; if it is a support bundle, run: hadoctor diagnose FILE" if is_packed(data) else ""
    return f"larger than {SIZE_MAX // 1024 // 1024} MiB{hint}"


def read_stdin() -> bytes:
    """Reads standard input. More than SIZE_MAX bytes means that it is too large; the rest is left
    unread."""
    return sys.stdin.buffer.read(SIZE_MAX + 1)


def head_of(file: str, size: int) -> bytes:
    """Returns the first `size` bytes of a regular file. Pipes and the files in /proc could block, so they
    are not read."""
    status = os.stat(file)
    if not stat.S_ISREG(status.st_mode):
        raise OSError("not a regular file")
    if not status.st_size:
        return b""
    handle = os.open(file, os.O_RDONLY)  # a file object would double the time of a search
    try:
        return os.read(handle, min(size, status.st_size))
    finally:
        os.close(handle)
