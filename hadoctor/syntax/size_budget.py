"""Limits the size of a configuration while it is read, so that no input can use up the memory."""

from __future__ import annotations

from hadoctor.source import Source, TooLargeError

MAX_PARTS = 2_000_000
"""The maximum size of a configuration, in parts. A part takes about 125 bytes while it is checked. An
attribute counts as one part, and an element as three, or more if the rules build objects for it."""
_PARTS_BY_TAG = {
    **dict.fromkeys(("primitive", "template", "group", "clone", "master", "bundle", "node"), 20),
    **dict.fromkeys(("rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"), 8),
    **dict.fromkeys(("crmsh-ref", "resource_ref", "obj_ref"), 6),
}
"""The parts that an element counts as, for the tags that count as more than three."""


def scale_limit(limit: int, size: int) -> int:
    """Returns the limit for a text of `size` bytes: beyond 20 MB, it grows with the text."""
    return max(limit, limit * size // 20_000_000)


class SizeBudget:
    """Counts the parts of a configuration while it is read."""

    def __init__(self, source: Source) -> None:
        self._limit = self._left = scale_limit(MAX_PARTS, len(source.data))

    def spend(self, tag: str, attributes: int) -> None:
        """Counts an element with its number of attributes, and raises TooLargeError if the limit is
        exceeded."""
        self._left -= _PARTS_BY_TAG.get(tag, 3) + attributes
        if self._left < 0:
            raise TooLargeError(
                f"too large: the limit is {self._limit:,} parts (resources, elements and attributes)"
            )
