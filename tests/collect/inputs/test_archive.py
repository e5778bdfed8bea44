"""Archives and compressed files are untrusted."""

import bz2
import gzip
import io
import lzma
import random
import tarfile
import zipfile
from contextlib import suppress

import pytest

from hadoctor.collect.inputs.archive import UnpackBudget, entries, is_archive
from hadoctor.collect.inputs.compression import MIB, TruncatedError, UnpackError
from hadoctor.collect.inputs.unpack import decompress
from tests.generated import rounds

COMPRESSORS = [gzip.compress, bz2.compress, lzma.compress]
END = bytes(1024)


def entry(name, data=b"", **fields):
    info = tarfile.TarInfo(name)
    for field, value in {"size": len(data), **fields}.items():
        setattr(info, field, value)
    return info.tobuf() + data + bytes(-len(data) % 512)


def zipped(content, method=zipfile.ZIP_DEFLATED):
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", method) as archive:
        for name, data in content.items():
            archive.writestr(zipfile.ZipInfo(name), data, method)
    return file.getvalue()


def everything(data):
    found = entries(io.BytesIO(data), UnpackBudget(len(data)))
    return {one.name: b"".join(one.content) for one in found if one.kind == "file"}


@pytest.mark.parametrize("compress", COMPRESSORS)
def test_compressed_files(compress):
    data = random.Random(1).randbytes(300_000) + bytes(MIB)
    packed = compress(data)
    assert decompress(packed + compress(b"end"), 2 * MIB) == data + b"end"
    assert not is_archive(packed)
    with pytest.raises(UnpackError, match="larger than 1 MiB"):
        decompress(packed, MIB)
    with pytest.raises(TruncatedError):
        decompress(packed[:-20], 2 * MIB)


@pytest.mark.parametrize("compress", [*COMPRESSORS, bytes])
def test_only_regular_files_inside_are_read(compress):
    data = compress(
        entry("../out", b"1")
        + entry("link", type=tarfile.SYMTYPE, linkname=__file__)
        + entry("pipe", type=tarfile.FIFOTYPE)
        + entry("./a//" + "b" * 200, b"2")
        + END
    )
    assert is_archive(data)
    assert everything(data) == {"a/" + "b" * 200: b"2"}


def test_zip():
    assert everything(zipped({"../out": "1", "a\\b": "2"})) == {"a/b": b"2"}


REFUSED = {
    "unpacks to more than": entry("a", size=2**40),
    "negative": entry("a") + entry("b", size=-1024),
    "damaged": entry("a") + b"x" * 512 + entry("b"),
    "header": entry("a" * 20_000),
    "truncated": entry("a", size=5000),
    "not supported": zipped({"a": "1"}, zipfile.ZIP_BZIP2),
}


@pytest.mark.parametrize("words", REFUSED)
def test_refused(words):
    with pytest.raises(UnpackError, match="negative|damaged" if words == "negative" else words):
        everything(REFUSED[words] + END)


def test_damage_raises_nothing_else():
    tar = entry("a" * 200, b"one") + entry("b", b"two") + END
    samples = [tar, zipped({"a": "one", "b": "two"}), *(pack(tar) for pack in COMPRESSORS)]
    chance = random.Random(1)
    for _ in range(rounds(1000)):
        data = bytearray(chance.choice(samples))
        data[chance.randrange(len(data))] = chance.randrange(256)
        with suppress(UnpackError):
            everything(bytes(data))
