"""SHA256SUMS: the files that a run has written to a folder, so that the next run recognises them
and notices later changes."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.repair.disk import digest
from hadoctor.util.formats import FOLDER

NAME = "SHA256SUMS"
_LINE = re.compile(r"([0-9a-f]{64})  (\.gitignore|[A-Za-z0-9][A-Za-z0-9_.-]{0,127})")


def manifest(files: Mapping[str, bytes]) -> bytes:
    """In the format of sha256sum, which can verify it."""
    lines = (f"{digest(files[name])}  {name}\n" for name in sorted(files))
    return (FOLDER.comment + "".join(lines)).encode()


def written(data: bytes) -> dict[str, str]:
    """The checksums by name. Only accepts plain names in the same folder, as anybody can edit the
    manifest."""
    lines = data.decode("ascii", "replace").splitlines()
    found = (_LINE.fullmatch(line) for line in lines)
    return {line[2]: line[1] for line in found if line}


class Change(NamedTuple):
    put: tuple[str, ...]
    """Files to write."""
    remove: tuple[str, ...]
    """Files from an earlier run that are no longer needed."""
    left: tuple[str, ...]
    """Files that are no longer needed, but were changed since; they are kept."""
    foreign: tuple[str, ...]
    """Conflicting files: not written by us, or changed since."""


def change(there: Mapping[str, bytes | None], files: Mapping[str, bytes], before: bytes) -> Change:
    """`there`: the content of the folder, None for what cannot be read as a file; `before`: its
    manifest."""
    sums = written(before)

    def ours(name: str) -> bool:
        data = there[name]
        return data is not None and (digest(data) == sums.get(name) or data == files.get(name))

    old = [name for name in sums if name in there and name not in files]
    return Change(
        tuple(name for name in files if there.get(name) != files[name]),
        tuple(name for name in old if ours(name)),
        tuple(name for name in old if not ours(name)),
        tuple(name for name in files if name in there and not ours(name)),
    )
