"""The difference of two texts, safe to show and without the secrets in them."""

from __future__ import annotations

from hadoctor.engine import fix
from hadoctor.report.text import printable


def difference(before: bytes, after: bytes, old: str, new: str) -> list[str]:
    """As `diff -u` shows it, and `patch` takes it; `old` and `new` are the names of the texts."""
    # A tab does no harm, and files are indented by them.
    return [
        "\t".join(map(printable, line.split("\t")))
        for line in fix.difference(before, after, old, new)
    ]
