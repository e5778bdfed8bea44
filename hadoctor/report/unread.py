"""The files of a folder that look like configurations and were not read, a line for each reason."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from hadoctor.report.text import printable

if TYPE_CHECKING:
    from hadoctor.inputs.folders import Unread

SHOWN = 3
"""Names in a line; a folder can have hundreds of old CIBs."""


def unread(files: tuple[Unread, ...], *, verbose: bool) -> Iterator[str]:
    by_reason: dict[str, list[str]] = {}
    for file in files:
        by_reason.setdefault(file.why, []).append(printable(file.path))
    for why, paths in by_reason.items():
        more = 0 if verbose else len(paths) - SHOWN
        names = ", ".join(paths[:SHOWN] if more > 0 else paths)
        yield f"not read: {names}{f' and {more} more' if more > 0 else ''}: {printable(why)}"
