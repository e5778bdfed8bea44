"""Reduces files on the node to the parts that match a pattern, as the rest may have secrets. This module
also runs under Python 3.6."""

from __future__ import annotations

import re

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown


def file_excerpts(world: World, paths: list[str], size: int, pattern: bytes) -> dict[str, bytes]:
    """Returns each readable file reduced to the matches of `pattern`, which keep their line numbers. The
    pattern must have no groups."""
    contents = {}
    for path in paths:
        data = world.read(path, size)
        if not isinstance(data, Unknown):
            parts = re.split(b"(" + pattern + b")", data, flags=re.IGNORECASE | re.MULTILINE)
            # The even parts are the texts between the matches. Only their line breaks are kept.
            parts[::2] = [b"\n" * between.count(b"\n") for between in parts[::2]]
            contents[path] = b"".join(parts)
    return contents
