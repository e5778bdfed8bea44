"""Hashes keys and files on the node, so that nodes can be compared without seeing their content. This
module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown

KEY_MAX = 4096
"""The number of bytes that corosync 3 uses of a key."""
_SECRET = re.compile(rb"passw|secret|key|token|credential|auth", re.IGNORECASE)


class KeySummary(NamedTuple):
    """What may be known about a key without revealing it."""

    digest: str | None = None
    distinct_bytes: int = 256
    """The number of different bytes."""
    printable: bool = False
    """Whether the key consists only of printable characters, like a typed password."""


def key_summary(world: World, path: str) -> KeySummary:
    """Returns the hash of a key, and how random it looks.

    The hash has 16 digits, which is enough to compare the keys of nodes. A key with fewer than 128 bytes or
    32 different bytes gets none, as somebody could find it by trying keys until the hash matches."""
    from hashlib import sha256

    data = world.read(path)
    if isinstance(data, Unknown) or not data:
        return KeySummary()
    used = set(data[:KEY_MAX])
    return KeySummary(
        sha256(data).hexdigest()[:16] if len(data) >= 128 and len(set(data)) >= 32 else None,
        len(used),
        all(32 <= byte < 127 or byte in b"\t\r\n" for byte in used),
    )


def file_digests(
    world: World, paths: list[str], size: int, host_words: list[bytes]
) -> dict[str, str]:
    """Returns the digest of each readable file. `host_words` are the names and addresses of the host."""
    files = ((path, world.read(path, size)) for path in paths)
    return {
        path: content_digest(data, host_words)
        for path, data in files
        if not isinstance(data, Unknown)
    }


def content_digest(data: bytes, host_words: Iterable[bytes]) -> str:
    """Returns a hash of the content, ignoring comments, spacing and the host's own names and addresses.

    Lines with a secret are left out: anyone who knows the rest of a file could otherwise guess a short
    secret."""
    from hashlib import sha256

    words = b"|".join(map(re.escape, host_words))
    if words:
        data = re.sub(rb"(?<![\w.:-])(?:" + words + rb")(?![\w-]|\.\w)", b"<own>", data)
    lines = (line.split(b"#")[0].split() for line in data.splitlines() if not _SECRET.search(line))
    content = b"\n".join(b" ".join(line) for line in lines if line)
    return sha256(content).hexdigest()[:16]
