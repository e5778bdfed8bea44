"""Describes the word at the cursor as a slot, with its completions and its explanation.

Each language has a `…_slots` module that finds the slot. The text is usually incomplete at the cursor,
so they work on its syntax, not on the model."""

from __future__ import annotations

import string
from collections.abc import Iterable, Sequence
from enum import IntEnum
from typing import NamedTuple

_WORD_CHARACTERS = string.ascii_letters + string.digits + "_-."


class CompletionKind(IntEnum):
    """The values are the protocol's CompletionItemKind, by which editors choose an icon."""

    AGENT = 7
    SECTION = 9
    OPTION = 10
    VALUE = 12
    KEYWORD = 14
    REFERENCE = 18


class Completion(NamedTuple):
    """A word that the editor can offer as a completion."""

    word: str
    kind: CompletionKind
    detail: str = ""
    separator: str = ""
    """What must follow the word, such as `=`."""


class Slot(NamedTuple):
    """The place of one word in a text, with its completions and its explanation."""

    start: int
    end: int
    word: str
    """The word that is there now, which may be empty."""
    choices: Sequence[Completion] = ()
    page: str = ""
    """The explanation of the word; for a value, that of its option."""

    def with_choices(self, choices: Iterable[Completion], page: str = "") -> Slot:
        """Returns this slot with further completions. A non-empty `page` replaces its explanation."""
        return self._replace(choices=(*self.choices, *choices), page=page or self.page)


def word_at(text: str, offset: int, extra: str = "") -> Slot:
    """Returns the slot of the word at an offset. `extra` has further characters that belong to a word."""
    start = len(text[:offset].rstrip(_WORD_CHARACTERS + extra))
    end = len(text) - len(text[offset:].lstrip(_WORD_CHARACTERS + extra))
    return Slot(start, end, text[start:end])


def completions_of(
    words: Iterable[str], kind: CompletionKind = CompletionKind.VALUE
) -> list[Completion]:
    return [Completion(word, kind) for word in dict.fromkeys(words)]
