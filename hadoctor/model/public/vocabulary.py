"""The words that hadoctor itself uses in messages, and the test for a misspelt word."""

from __future__ import annotations

import os
from functools import cache, lru_cache

from hadoctor.util.edit_distance import edit_distance
from hadoctor.util.package_files import read_text


@cache
def ordinary_words() -> frozenset[str]:
    """Returns the words of hadoctor's messages and of the cluster's own logs, in lower case.

    If a withheld value has one of them, the word stays in messages. Stars would make those unreadable, and
    the rest of the sentence would show which word it is. A word that is missing from the list gets stars."""
    return frozenset(read_text(os.path.join(os.path.dirname(__file__), "words.txt")).split())


def intended_word(word: str, known: tuple[str, ...]) -> str:
    """Returns the known word of which `word` is a misspelling, or an empty string.

    Short words must have the same letters, because many differ in only one, such as `pin` and `pid`."""
    letters = _letter_bits(word)
    for candidate, its_letters, length, typos in _of_similar_length(known, len(word)):
        # A typo adds one letter and removes one at most. This test is much faster than the distance.
        is_near = (letters ^ its_letters).bit_count() <= (2 * typos if length > 4 else 0)
        if is_near and edit_distance(word, candidate) <= typos:
            return candidate
    return ""


@lru_cache(maxsize=256)
def _of_similar_length(known: tuple[str, ...], word_length: int) -> list[tuple[str, int, int, int]]:
    """Returns the candidates for a word, each with its letters, the greater length of the two, and the
    number of typos that this length allows."""
    candidates = []
    for candidate in known:
        length = max(word_length, len(candidate))
        typos = 1 if length < 9 else 2
        if abs(word_length - len(candidate)) <= typos:
            candidates.append((candidate, _letter_bits(candidate), length, typos))
    return candidates


@lru_cache(maxsize=4096)
def _letter_bits(word: str) -> int:
    """Returns the set of a word's letters, as one bit for each."""
    return sum(1 << ord(letter) for letter in set(word))
