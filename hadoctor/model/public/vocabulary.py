"""The words that hadoctor itself uses in messages, and the test for a misspelt word."""

from __future__ import annotations

import os
from collections.abc import Iterable
from functools import cache

from hadoctor.util.edit_distance import edit_distance
from hadoctor.util.package_files import read_text


@cache
def ordinary_words() -> frozenset[str]:
    """Returns the words of hadoctor's messages and of the cluster's own logs, in lower case.

    If a withheld value has one of them, the word stays in messages. Stars would make those unreadable, and
    the rest of the sentence would show which word it is. A word that is missing from the list gets stars."""
    return frozenset(read_text(os.path.join(os.path.dirname(__file__), "words.txt")).split())


def intended_word(word: str, known: Iterable[str]) -> str:
    """Returns the known word of which `word` is a misspelling, or an empty string.

    Short words must have the same letters, because many differ in only one, such as `pin` and `pid`."""
    letters = set(word)
    for candidate in known:
        length = max(len(word), len(candidate))
        typos = 1 if length < 9 else 2
        is_near = abs(len(word) - len(candidate)) <= typos and (
            len(letters.difference(candidate)) <= typos if length > 4 else letters == set(candidate)
        )
        if is_near and edit_distance(word, candidate) <= typos:
            return candidate
    return ""
