"""Records in SHA256SUMS which files a run has written to a folder, so that the next run recognises them
and notices later changes."""

from __future__ import annotations

import re
from collections.abc import Mapping
from hashlib import sha256
from typing import NamedTuple

from hadoctor.util.formats import GENERATED_FOLDER

MANIFEST_NAME = "SHA256SUMS"
_MANIFEST_LINE = re.compile(r"([0-9a-f]{64})  (\.gitignore|[A-Za-z0-9][A-Za-z0-9_.-]{0,127})")
"""A checksum (group 1) and a file name without any folder (group 2)."""


def manifest(files: Mapping[str, bytes]) -> bytes:
    """Returns the content of SHA256SUMS, in the format that sha256sum can verify."""
    lines = (f"{sha256(files[name]).hexdigest()}  {name}\n" for name in sorted(files))
    return (GENERATED_FOLDER.mark_comment + "".join(lines)).encode()


def parse_manifest(data: bytes) -> dict[str, str]:
    """Returns the checksums in a manifest, by file name. Only plain names in the same folder are accepted,
    as anybody can edit the manifest."""
    lines = data.decode("ascii", "replace").splitlines()
    matches = (_MANIFEST_LINE.fullmatch(line) for line in lines)
    return {match[2]: match[1] for match in matches if match}


class FolderChanges(NamedTuple):
    """The changes that bring an output folder up to date."""

    put: tuple[str, ...]
    """Files to write."""
    remove: tuple[str, ...]
    """Files from an earlier run that are no longer needed."""
    obsolete_but_edited: tuple[str, ...]
    """Files that are no longer needed, but were changed since; they are kept."""
    conflicting: tuple[str, ...]
    """Conflicting files, which hadoctor did not write or which were changed since."""


def plan_changes(
    existing: Mapping[str, bytes | None], files: Mapping[str, bytes], old_manifest: bytes
) -> FolderChanges:
    """Returns the changes needed to write `files` to a folder. `existing` is the content of the folder,
    with None for anything that cannot be read as a file."""
    sums = parse_manifest(old_manifest)

    def is_generated(name: str) -> bool:
        """Returns whether an existing file is as an earlier run wrote it, or as this run would write it."""
        data = existing[name]
        return data is not None and (
            sha256(data).hexdigest() == sums.get(name) or data == files.get(name)
        )

    obsolete = [name for name in sums if name in existing and name not in files]
    return FolderChanges(
        tuple(name for name in files if existing.get(name) != files[name]),
        tuple(name for name in obsolete if is_generated(name)),
        tuple(name for name in obsolete if not is_generated(name)),
        tuple(name for name in files if name in existing and not is_generated(name)),
    )
