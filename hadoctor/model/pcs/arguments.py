"""The words of a command after its name, and what can be wrong with them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from hadoctor.source import Span
from hadoctor.syntax.pcs import Invocation, Pair, Word, unquoted

_WORD = re.compile(r"[^\s\\]+")
MADE_UP = -2
"""The `name_start` of a word that is not in the text."""


class NotUnderstoodError(Exception):
    """The command is skipped and listed as not checked. `why` is for the user."""

    def __init__(self, why: str, at: Span) -> None:
        super().__init__(why)
        self.why = why
        self.at = at


def needed(command: Invocation, number: int, what: str) -> Word:
    """An argument without which the command means nothing."""
    if number >= len(command.words):
        raise NotUnderstoodError(f"{what} is missing", command.at)
    return command.words[number]


def pairs(words: Iterable[Word]) -> list[Pair]:
    found = []
    for word in words:
        pair = word.pair()
        if pair is None or not pair.name.text:
            raise NotUnderstoodError("expected NAME=VALUE", word.at)
        found.append(pair)
    return found


def sections(words: Sequence[Word], *keywords: str) -> list[tuple[Word | None, list[Word]]]:
    """The words before the first keyword, then each keyword with the words after it."""
    found: list[tuple[Word | None, list[Word]]] = [(None, [])]
    for word in words:
        if word.text in keywords:
            found.append((word, []))
        else:
            found[-1][1].append(word)
    return found


def in_order(given: Iterable[Pair]) -> list[Pair]:
    """By name, as most commands store them. Of two with the same name, the later one is left."""
    by_name = {one.name.text: one for one in given}
    return [by_name[name] for name in sorted(by_name)]


def implied(name: str, value: str, at: Span) -> Pair:
    """The setting that a keyword or option implies, e.g. `target-role` for `--disabled`."""
    return Pair(Word(name, at, MADE_UP), Word(value, at, MADE_UP), at)


def option(command: Invocation, name: str) -> Word | None:
    """The value of an option."""
    found = command.options.get(name)
    if found is not None and found.value is None:
        raise NotUnderstoodError(f"{name} needs a value", found.at)
    return None if found is None else found.value


def spanning(first: Word, rest: Sequence[Word | Pair]) -> Span:
    return Span(first.at.source, first.at.start, (rest[-1] if rest else first).at.end)


def name_of(command: Invocation) -> list[Word]:
    """The words before the first argument, such as `resource op add`."""
    source, options = command.at.source, [one.at for one in command.options.values()]
    end = command.words[0].at.start if command.words else command.at.end
    found = _WORD.finditer(source.text, command.program.at.end, end)
    return [
        Word(unquoted(one[0]), Span(source, *one.span()))
        for one in found
        if not any(at.start <= one.start() < at.end for at in options)
    ]
