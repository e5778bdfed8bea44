"""Writes the change of a text as a sed command."""

from __future__ import annotations

from collections.abc import Iterator
from difflib import SequenceMatcher

from hadoctor.command import Command, sh


def sed(before: bytes, after: bytes, path: str, *, in_place: bool = False) -> Command:
    """Returns the command that prints a file with the change, or changes it `in_place`."""
    options = [
        word
        for part in _sed_args(_split_lines(before), _split_lines(after))
        for word in ("-e", part)
    ]
    if in_place:
        return sh("sed -i {} {}", options, path)
    return sh("sed {} {}", options, path) if options else sh("cat {}", path)


def _split_lines(text: bytes) -> list[str]:
    return text.decode("utf-8", "surrogateescape").removesuffix("\n").split("\n")


def _sed_args(old: list[str], new: list[str]) -> Iterator[str]:
    for kind, start, end, first, last in SequenceMatcher(None, old, new, False).get_opcodes():
        added = new[first:last]
        if kind == "equal":
            continue
        if end - start == len(added) and all(added):
            yield from (f"{n}c\\{_sed_escape(line)}" for n, line in enumerate(added, start + 1))
        elif start == len(old) and all(added):
            yield from (f"$a\\{_sed_escape(line)}" for line in added)
        else:
            if start == len(old):
                start, added = start - 1, [old[-1], *added]
            # `i` does not accept an empty text, so the empty hold space is printed instead.
            for line in added:
                yield f"{start + 1}i\\{_sed_escape(line)}" if line else f"{start + 1}{{x;p;x}}"
            if end > start:
                yield f"{start + 1},{end}d"


def _sed_escape(line: str) -> str:
    return line.replace("\\", "\\\\").replace("\t", "\\t")
