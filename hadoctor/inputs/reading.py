"""Reads the bytes of an input, or says why not."""

from __future__ import annotations

import os
import stat
import sys

from hadoctor.facts.subject import Input
from hadoctor.inputs.foreign import is_packed
from hadoctor.inputs.language import BACKUP, FACTS, SIZE_MAX, recognise
from hadoctor.source import Source


def read_bytes(path: str) -> bytes | Input:
    try:
        if stat.S_IFMT(os.stat(path).st_mode) not in (stat.S_IFREG, stat.S_IFIFO):
            return Input(path, "unknown", "not a regular file")
        with open(path, "rb") as stream:
            data = stream.read(SIZE_MAX + 1)
    except OSError as error:
        return Input(path, "unknown", reason(error))
    except ValueError as error:  # a NUL in the name
        return Input(path, "unknown", str(error))
    return Input(path, "unknown", too_many_bytes(data)) if len(data) > SIZE_MAX else data


def reason(error: OSError) -> str:
    return str(error.strerror or error).lower()


def too_many_bytes(data: bytes) -> str:
    """Why more than SIZE_MAX bytes are not read."""
    hint = "; if it is a support bundle, run: hadoctor diagnose FILE" if is_packed(data) else ""
    return f"larger than {SIZE_MAX // 1024 // 1024} MiB{hint}"


def read_stdin() -> bytes:
    """The content of standard input. More than SIZE_MAX bytes means that it is too large; the rest
    is left unread."""
    return sys.stdin.buffer.read(SIZE_MAX + 1)


def read(path: str, stdin_name: str = "<stdin>") -> tuple[Source, str, list[str]] | str:
    """The source to convert, its language and what was wrong with its form; or why it cannot be read."""
    name = stdin_name if path == "-" else path
    data = read_stdin() if path == "-" else read_bytes(path)
    if isinstance(data, Input):
        return data.error
    if len(data) > SIZE_MAX:
        return too_many_bytes(data)
    found = recognise(name, data)
    if found.kind == FACTS:
        return "saved facts; only one configuration can be converted"
    if found.kind == BACKUP:
        return "a backup; unpack it, as only one configuration can be converted"
    undone = [one.value for one in found.alterations if one.harms(found.kind)]
    return (Source(name, found.restored), found.kind, undone) if found.kind else found.why
