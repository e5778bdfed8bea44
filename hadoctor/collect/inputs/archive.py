"""Reads untrusted tar and zip archives in one pass. Nothing is written, and no link is followed."""

from __future__ import annotations

import io
import os
import stat
import tarfile
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from typing import IO, Any, NamedTuple, cast

from hadoctor.collect.inputs.compression import (
    CHUNK,
    MIB,
    TruncatedError,
    UnpackError,
    chunks,
    decompressed_chunks,
)

PACKED_MAX = 4096 * MIB
"""The maximum size of an archive. `UNPACKED_MAX` limits the total size of its content."""
UNPACKED_MAX = 32768 * MIB
UNPACKED_ALLOWANCE = 512 * MIB
RATIO_MAX = 200
"""An archive may unpack to UNPACKED_ALLOWANCE plus this multiple of its size. Logs reach about 50."""
ENTRIES_MAX = 1_000_000
HEADER_MAX = 16 * 1024
"""The maximum size of an entry's header with its long names and attributes, which tarfile keeps in
memory."""
ZIP_INDEX_MAX = 32 * MIB
ZIP_MAGIC = b"PK\x03\x04"
SUFFIXES = (".tar", ".tar.gz", ".tar.bz2", ".tar.xz", ".tgz", ".tbz", ".tbz2", ".txz")


class ArchiveEntry(NamedTuple):
    """A file, folder or link in an archive."""

    name: str
    """The relative path of the entry, without `.` and `..`."""
    kind: str
    """file, folder, link or hard link."""
    size: int
    content: Iterator[bytes]
    """The data in chunks. It can only be read until the next entry is taken from the archive."""
    target: str = ""
    """The target of a link. It is not validated: never pass it to the file system."""
    mode: int = 0
    owner: str = ""
    """The name or the number of the user who owns it; empty if mode and owner were not recorded."""
    group: str = ""
    """The name or the number of the group that owns it."""
    modified: float = 0.0
    """The time of the last change in seconds since the epoch; 0 if unknown."""


class UnpackBudget:
    """Counts the bytes and entries that are unpacked from an archive of `size` bytes and from the archives
    inside it, and raises UnpackError when they exceed the limits."""

    def __init__(self, size: int) -> None:
        if size > PACKED_MAX:
            raise UnpackError(f"the archive is larger than {PACKED_MAX // MIB // 1024} GiB")
        self._limit = min(UNPACKED_MAX, UNPACKED_ALLOWANCE + RATIO_MAX * size)
        self._bytes = self._entries = 0

    @property
    def exceeded(self) -> bool:
        return self._entries > ENTRIES_MAX or self._bytes > self._limit

    def admit(self, size: int) -> None:
        """Counts an entry before its content is unpacked."""
        if size < 0:
            raise UnpackError("the archive is damaged: a file has a negative size")
        self._entries += 1
        self._bytes += size
        if self._entries > ENTRIES_MAX:
            raise UnpackError(f"contains more than {ENTRIES_MAX:,} files")
        if self._bytes > self._limit:
            raise UnpackError(
                f"unpacks to more than {self._limit // MIB:,} MiB, the limit for an archive of its size"
            )


def is_archive(head: bytes) -> bool:
    """Returns whether a file is a tar or zip archive. `head` must be at least its first MiB, as bzip2 only
    decompresses whole blocks."""
    try:
        start = next(decompressed_chunks(iter((head,))), b"")
    except UnpackError:
        return False
    # A tar header has its magic word at offset 257.
    return head.startswith(ZIP_MAGIC) or start[257:263] in (b"ustar\0", b"ustar ")


def entries(file: IO[bytes], budget: UnpackBudget) -> Iterator[ArchiveEntry]:
    """Yields the entries of a tar or zip archive, except devices, pipes, and names that point outside
    it."""
    zipped = file.read(len(ZIP_MAGIC)) == ZIP_MAGIC
    file.seek(0)
    return zip_entries(file, budget) if zipped else tar_entries(chunks(file.read), budget)


def tar_entries(source: Iterator[bytes], budget: UnpackBudget) -> Iterator[ArchiveEntry]:
    """Yields the entries of a tar archive that is read as a stream, such as the content of another
    entry."""
    stream = _ForwardOnlyFile(decompressed_chunks(source))
    with (
        _reporting_damage(),
        tarfile.TarFile(
            fileobj=cast("Any", stream), tarinfo=_StrictHeader, errors="replace"
        ) as tar,
    ):
        while info := tar.next():
            # The entry counts with its headers and padding. A negative size is passed on to be rejected.
            budget.admit(info.size if info.size < 0 else tar.offset - info.offset)
            # tarfile would accumulate its members and the PAX headers until the end of the archive.
            cast("Any", tar).members.clear()
            tar.pax_headers = {}
            name, kind = safe_entry_name(info.name), _entry_kind(info)
            if name and kind:
                size = info.size if kind == "file" else 0
                access = (
                    info.mode & 0o7777,
                    info.uname or str(info.uid),
                    info.gname or str(info.gid),
                )
                # 2**33 is the limit of the time field of a plain tar header.
                modified = info.mtime if 0 <= info.mtime < 2**33 else 0
                yield ArchiveEntry(
                    name, kind, size, stream.take(size), info.linkname, *access, modified
                )
            # HEADER_MAX applies to each entry anew.
            stream.header_bytes_read = 0


def folder_entries(top: str) -> Iterator[ArchiveEntry]:
    """Yields the entries of an unpacked archive, without owners and modes: unpacking may have changed
    them."""
    todo, budget = [""], UnpackBudget(0)
    while todo:
        folder = todo.pop()
        with os.scandir(os.path.join(top, folder)) as listing:
            for child in listing:
                budget.admit(0)
                name, status = folder + child.name, child.stat(follow_symlinks=False)
                if stat.S_ISLNK(status.st_mode):
                    yield ArchiveEntry(name, "link", 0, iter(()), os.readlink(child))
                elif not os.access(child, os.R_OK):
                    continue
                elif stat.S_ISDIR(status.st_mode):
                    todo.append(f"{name}/")
                elif stat.S_ISREG(status.st_mode):
                    content = _file_chunks(child.path) if status.st_size else iter(())
                    yield ArchiveEntry(
                        name, "file", status.st_size, content, modified=status.st_mtime
                    )


def _file_chunks(path: str) -> Iterator[bytes]:
    with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
        yield from chunks(file.read)


def safe_entry_name(name: str) -> str:
    """Returns the normalised name of an entry; empty if it points outside the archive."""
    parts = [part for part in name.split("/") if part not in ("", ".")]
    return "" if ".." in parts else "/".join(parts)


def _entry_kind(info: tarfile.TarInfo) -> str:
    if info.isreg():
        return "" if info.issparse() else "file"
    kinds = {tarfile.DIRTYPE: "folder", tarfile.SYMTYPE: "link", tarfile.LNKTYPE: "hard link"}
    return kinds.get(info.type, "")


@contextmanager
def _reporting_damage() -> Iterator[None]:
    """Turns the errors that a damaged archive causes into UnpackError."""
    try:
        yield
    except (
        *(tarfile.TarError, zipfile.BadZipFile, zlib.error),
        *(EOFError, ValueError, IndexError, OverflowError, NotImplementedError),
    ) as error:
        raise UnpackError("the archive is damaged or truncated") from error


class _StrictHeader(tarfile.TarInfo):
    """A tar header that raises an error if it is invalid. tarfile would mistake it for the end of the
    archive, and silently drop the rest."""

    @classmethod
    def fromtarfile(cls, tar: tarfile.TarFile) -> _StrictHeader:
        try:
            return super().fromtarfile(tar)
        except cast("Any", tarfile).InvalidHeaderError as error:
            raise tarfile.ReadError from error


class _ForwardOnlyFile:
    """The file that tarfile reads headers from. It cannot seek backwards, so no archive can cause a
    loop."""

    def __init__(self, source: Iterator[bytes]) -> None:
        self._source = source
        # The buffer has the rest of the last chunk.
        self._buffer = io.BytesIO()
        self._position = self.header_bytes_read = 0
        self._error: OSError | UnpackError | None = None

    def tell(self) -> int:
        return self._position

    def seek(self, position: int) -> None:
        for _ in self.take(position - self._position):
            pass

    def read(self, size: int) -> bytes:
        self.header_bytes_read += size
        if self.header_bytes_read > HEADER_MAX:
            raise UnpackError(f"a header in the archive is larger than {HEADER_MAX // 1024} KiB")
        return b"".join(self.take(size))

    def take(self, size: int) -> Iterator[bytes]:
        """Yields the next `size` bytes in chunks. Unlike `read`, it does not count them as header bytes."""
        if size < 0:
            raise UnpackError("the archive is damaged: its entries overlap")
        while size:
            wanted = min(size, CHUNK)
            chunk = self._buffer.read(wanted)
            while len(chunk) < wanted:
                self._buffer = io.BytesIO(self._next_chunk())
                chunk += self._buffer.read(wanted - len(chunk))
            self._position += wanted
            size -= wanted
            yield chunk

    def _next_chunk(self) -> bytes:
        """Returns more data. An error is raised again at each call, because the reader of one entry may have
        caught it, and a damaged archive would then look truncated."""
        try:
            if chunk := next(self._source, b""):
                return chunk
        except (OSError, UnpackError) as error:
            self._error = error
        raise self._error or TruncatedError()


class _ReadLimitedFile:
    """A file that limits the size of each read. zipfile reads the whole index at once, and needs ten times
    its size in memory."""

    def __init__(self, file: IO[bytes]) -> None:
        self._file = file
        self.seek, self.tell, self.seekable = file.seek, file.tell, file.seekable

    def read(self, size: int = ZIP_INDEX_MAX) -> bytes:
        if size > ZIP_INDEX_MAX:
            raise UnpackError(f"the index of the archive is larger than {ZIP_INDEX_MAX // MIB} MiB")
        return self._file.read(size)


def zip_entries(file: IO[bytes], budget: UnpackBudget) -> Iterator[ArchiveEntry]:
    with _reporting_damage(), zipfile.ZipFile(cast("Any", _ReadLimitedFile(file))) as archive:
        for info in archive.infolist():
            budget.admit(info.file_size)
            name, content = (
                safe_entry_name(info.filename.replace("\\", "/")),
                _zip_content(archive, info),
            )
            # The upper 16 bits hold the Unix mode.
            if name and stat.S_ISLNK(info.external_attr >> 16):
                target = next(content, b"")[:HEADER_MAX].decode(errors="replace")
                yield ArchiveEntry(name, "link", 0, iter(()), target)
            elif name:
                yield ArchiveEntry(
                    name, "folder" if info.is_dir() else "file", info.file_size, content
                )


def _zip_content(archive: zipfile.ZipFile, info: zipfile.ZipInfo) -> Iterator[bytes]:
    # The lowest flag bit means that the entry is encrypted.
    if info.flag_bits & 1:
        raise UnpackError("the archive is encrypted: unpack it first")
    # With the other methods, zipfile does not limit what one read unpacks.
    if info.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
        raise UnpackError("the compression method is not supported: unpack the archive first")
    with _reporting_damage(), archive.open(info) as member:
        yield from chunks(member.read)
