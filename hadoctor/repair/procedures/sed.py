"""Turns a change of a file into a sed command that a human can paste."""

from __future__ import annotations

from collections.abc import Iterator
from difflib import SequenceMatcher

from hadoctor.command import Command, sh


def sed(before: bytes, after: bytes, path: str) -> Command:
    """The command that prints a file with the change."""
    options = [word for one in _script(_lines(before), _lines(after)) for word in ("-e", one)]
    return sh("sed {} {}", options, path) if options else sh("cat {}", path)


def _lines(text: bytes) -> list[str]:
    return text.decode("utf-8", "surrogateescape").removesuffix("\n").split("\n")


def _script(old: list[str], new: list[str]) -> Iterator[str]:
    for kind, start, end, first, last in SequenceMatcher(None, old, new, False).get_opcodes():
        added = new[first:last]
        if kind == "equal":
            continue
        if end - start == len(added) and all(added):
            yield from (f"{n}c\\{_text(line)}" for n, line in enumerate(added, start + 1))
        elif start == len(old) and all(added):
            yield from (f"$a\\{_text(line)}" for line in added)
        else:
            if start == len(old):
                start, added = start - 1, [old[-1], *added]
            # `i` does not accept an empty text, so the empty hold space is printed instead.
            for line in added:
                yield f"{start + 1}i\\{_text(line)}" if line else f"{start + 1}{{x;p;x}}"
            if end > start:
                yield f"{start + 1},{end}d"


def _text(line: str) -> str:
    return line.replace("\\", "\\\\").replace("\t", "\\t")
