"""Configurations in compressed files, and in the archives of `pcs config backup`."""

from __future__ import annotations

import io
from itertools import islice

from hadoctor.inputs.archive import Budget, entries, is_archive
from hadoctor.inputs.compression import MIB, UnpackError, decompress

ARCHIVE = "an archive; if it is a support bundle, run: hadoctor diagnose FILE"
_CONFIGURATIONS = ("corosync.conf", "cib.xml")
_BACKUP_ENTRIES = 100


def unpack(data: bytes, limit: int) -> bytes | dict[str, bytes] | str:
    """The content of a compressed file, the configurations of a backup by name, or why not."""
    try:
        if is_archive(data[:MIB]):
            return _backup(data, limit) or ARCHIVE
        return decompress(data, limit)
    except UnpackError as error:
        return str(error)


def _backup(data: bytes, limit: int) -> dict[str, bytes]:
    """A backup has its files at the top; a support bundle has them in a folder, and is not read on."""
    found = {}
    for entry in islice(entries(io.BytesIO(data), Budget(len(data))), _BACKUP_ENTRIES):
        if "/" in entry.name and not entry.name.startswith("uidgid.d/"):
            return {}
        if entry.kind == "file" and entry.name in _CONFIGURATIONS:
            if entry.size > limit:
                raise UnpackError(f"{entry.name} in it is larger than {limit // MIB} MiB")
            found[entry.name] = b"".join(entry.content)
    return found
