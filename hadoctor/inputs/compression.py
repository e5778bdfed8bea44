"""Decompresses untrusted data as a stream, with limits that stop decompression bombs."""

from __future__ import annotations

import bz2
import io
import lzma
import re
import zlib
from collections.abc import Callable, Iterator
from itertools import chain
from typing import Any

MIB = 1024 * 1024
CHUNK = 256 * 1024
XZ_MEMORY = 160 * MIB
"""`xz -9` needs 65 MiB; a header can ask for gigabytes."""
DECOMPRESSORS: dict[bytes, Callable[[], Any]] = {
    rb"\x1f\x8b\x08": lambda: zlib.decompressobj(zlib.MAX_WBITS | 16),
    rb"BZh[1-9](?:1AY&SY|\x17rE8P)": bz2.BZ2Decompressor,
    rb"\xfd7zXZ\x00": lambda: lzma.LZMADecompressor(memlimit=XZ_MEMORY),
}
"""By the first bytes of the data."""
MAGIC_MAX = 10


class UnpackError(Exception):
    """The data is damaged or exceeds a limit. The text is for the user."""


class TruncatedError(UnpackError):
    """What was read before is valid."""

    def __init__(self) -> None:
        super().__init__("the file is truncated: copy or download it again")


def is_compressed(head: bytes) -> bool:
    return any(re.match(magic, head) for magic in DECOMPRESSORS)


def decompress(data: bytes, limit: int) -> bytes:
    """The content of a gzip, bzip2 or xz file; other data stays as it is."""
    content = io.BytesIO()
    for chunk in decompressed(chunks(io.BytesIO(data).read)):
        if content.tell() + len(chunk) > limit:
            raise UnpackError(f"larger than {limit // MIB} MiB when decompressed")
        content.write(chunk)
    return content.getvalue()


def chunks(read: Callable[[int], bytes]) -> Iterator[bytes]:
    return iter(lambda: read(CHUNK), b"")


def decompressed(source: Iterator[bytes]) -> Iterator[bytes]:
    """Like `decompress`, in small pieces and without a limit."""
    data = next(source, b"")
    if not is_compressed(data):
        yield from chain((data,), source)
        return
    # Parallel compressors write several streams in a row.
    while new := next((n for magic, n in DECOMPRESSORS.items() if re.match(magic, data)), None):
        decompressor = new()
        yield from _stream(decompressor, data, source)
        data = decompressor.unused_data
        if len(data) < MAGIC_MAX:
            data += next(source, b"")


def _stream(decompressor: Any, data: bytes, source: Iterator[bytes]) -> Iterator[bytes]:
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
