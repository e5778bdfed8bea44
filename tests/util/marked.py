"""Tables of texts in which «these marks» enclose what must be hidden. All the rest must stay readable."""

import re

import pytest


def plain(marked):
    return re.sub("[«»]", "", marked).encode()


def masked(marked):
    """Returns the text with a star for each marked byte, except line ends."""
    parts = [part.encode() for part in re.split("[«»]", marked)]
    parts[1::2] = [re.sub(rb"[^\r\n]", b"*", part) for part in parts[1::2]]
    return b"".join(parts)


def table(rows):
    """Runs a test on each row, which it gets as `text`. The keys name the situations."""
    return pytest.mark.parametrize("text", rows.values(), ids=rows)
