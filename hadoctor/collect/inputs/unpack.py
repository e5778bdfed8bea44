"""Unpacks a configuration from a compressed file, or from the archive of `pcs config backup`, within a
size limit."""

from __future__ import annotations

import io
from collections.abc import Iterator
from itertools import chain, islice

from hadoctor.collect.inputs.archive import (
    ZIP_MAGIC,
    ArchiveEntry,
    UnpackBudget,
    entries,
    is_archive,
    zip_entries,
)
from hadoctor.collect.inputs.compression import MIB, UnpackError, chunks, decompressed_chunks


def decompress(data: bytes, limit: int) -> bytes:
    """Returns the content of a gzip, bzip2 or xz file, or of a zip archive with a single file, up to `limit`
    bytes. Other data is returned as it is."""
    content, source = io.BytesIO(), decompressed_chunks(chunks(io.BytesIO(data).read))
    if _is_zipped_file(data):
        source = chain.from_iterable(entry.content for entry in _zipped_files(data))
    for chunk in source:
        if content.tell() + len(chunk) > limit:
            raise UnpackError(f"larger than {limit // MIB} MiB when decompressed")
        content.write(chunk)
    return content.getvalue()


def _is_zipped_file(data: bytes) -> bool:
    return data.startswith(ZIP_MAGIC) and len(list(islice(_zipped_files(data), 2))) == 1


def _zipped_files(data: bytes) -> Iterator[ArchiveEntry]:
    """Yields the files in a zip archive, without the metadata that macOS adds."""
    for entry in zip_entries(io.BytesIO(data), UnpackBudget(len(data))):
        if entry.kind == "file" and not entry.name.startswith("__MACOSX/"):
            yield entry


ARCHIVE_MESSAGE = "an archive; if it is a support bundle, run: hadoctor diagnose FILE"
_BACKUP_FILES = ("corosync.conf", "cib.xml")
_MAX_BACKUP_ENTRIES = 100


def unpack(data: bytes, limit: int) -> bytes | dict[str, bytes] | str:
    """Returns the content of a compressed file, the configurations of a backup by name, or the reason why
    the data cannot be unpacked."""
    try:
        if is_archive(data[:MIB]) and not _is_zipped_file(data):
            return _read_backup(data, limit) or ARCHIVE_MESSAGE
        return decompress(data, limit)
    except UnpackError as error:
        return str(error)


def _read_backup(data: bytes, limit: int) -> dict[str, bytes]:
    """Returns the configurations in a pcs backup by name; empty for any other archive.

    A backup has its files at the top level, except those in uidgid.d. A support bundle has them in a
    folder, so reading stops at the first entry in any other folder."""
    contents = {}
    for number, entry in enumerate(entries(io.BytesIO(data), UnpackBudget(len(data)))):
        if number >= _MAX_BACKUP_ENTRIES:
            raise UnpackError(
                f"an archive with more than {_MAX_BACKUP_ENTRIES} entries; unpack it first"
            )
        if "/" in entry.name and not entry.name.startswith("uidgid.d/"):
            return {}
        if entry.kind == "file" and entry.name in _BACKUP_FILES:
            if entry.size > limit:
                raise UnpackError(f"{entry.name} in it is larger than {limit // MIB} MiB")
            contents[entry.name] = b"".join(entry.content)
    return contents
