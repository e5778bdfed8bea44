"""Decompresses untrusted gzip, bzip2 and xz data as a stream, in small chunks."""

from __future__ import annotations

import bz2
import lzma
import re
import zlib
from collections.abc import Callable, Iterator
from itertools import chain
from typing import Any

MIB = 1024 * 1024
CHUNK = 256 * 1024
XZ_MEMORY = 160 * MIB
"""The memory limit for decompressing xz. `xz -9` needs 65 MiB, but a crafted header can ask for gigabytes."""
DECOMPRESSORS: dict[bytes, Callable[[], Any]] = {
    # Adding 16 makes zlib expect the header of gzip.
    rb"\x1f\x8b\x08": lambda: zlib.decompressobj(zlib.MAX_WBITS | 16),
    rb"BZh[1-9](?:1AY&SY|\x17rE8P)": bz2.BZ2Decompressor,
    rb"\xfd7zXZ\x00": lambda: lzma.LZMADecompressor(memlimit=XZ_MEMORY),
}
"""The decompressor for each format, by a pattern for the first bytes of the data."""
MAGIC_MAX = 10
"""The number of bytes that the longest of these patterns needs."""


class UnpackError(Exception):
    """The data is damaged or exceeds a limit. The text is for the user."""


class TruncatedError(UnpackError):
    """The data ends too early. Everything read before this error is valid."""

    def __init__(self) -> None:
        super().__init__("the file is truncated: copy or download it again")


def is_compressed(head: bytes) -> bool:
    return any(re.match(magic, head) for magic in DECOMPRESSORS)


def chunks(read: Callable[[int], bytes]) -> Iterator[bytes]:
    return iter(lambda: read(CHUNK), b"")


def decompressed_chunks(source: Iterator[bytes]) -> Iterator[bytes]:
    """Yields the decompressed data in small chunks, without a size limit. Other data passes through."""
    data = next(source, b"")
    if not is_compressed(data):
        yield from chain((data,), source)
        return
    # Parallel compressors write several streams in a row.
    while factory := next(
        (create for magic, create in DECOMPRESSORS.items() if re.match(magic, data)), None
    ):
        decompressor = factory()
        yield from _decompress_stream(decompressor, data, source)
        data = decompressor.unused_data
        if len(data) < MAGIC_MAX:
            data += next(source, b"")


def _decompress_stream(decompressor: Any, data: bytes, source: Iterator[bytes]) -> Iterator[bytes]:
    while not decompressor.eof:
        try:
            chunk = decompressor.decompress(data, CHUNK)
        except (OSError, zlib.error, lzma.LZMAError) as error:
            raise UnpackError(f"cannot be decompressed: {str(error).lower()}") from error
        # Only zlib hands back the input that it has not used yet.
        data = getattr(decompressor, "unconsumed_tail", b"")
        if chunk:
            yield chunk
        elif not decompressor.eof and not (data := data or next(source, b"")):
            raise TruncatedError
