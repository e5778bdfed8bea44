"""Finds the words for which the shell rejects a statement, whatever a script's variables make of its id."""

from __future__ import annotations

from bisect import bisect_right

from hadoctor.model.refusal import ConfigRefusal
from hadoctor.syntax.crm import Statement

_CONSTRAINTS = ("location", "colocation", "collocation", "order", "rsc_ticket")
_AFTER_ID = 2


def with_deciding_words(refusal: ConfigRefusal, statement: Statement) -> ConfigRefusal:
    """Returns an error in a statement that follows the grammar, with the words that decide it."""
    words = statement.words
    number = bisect_right(words, refusal.at.start, key=lambda word: word.start) - 1
    if number < _AFTER_ID or not _has_one_meaning(words[number].text, words[number - 1].text):
        return refusal
    # Outside a constraint, a setting depends on the keywords before it, such as `op` and `meta`.
    first = number if words[0].text in _CONSTRAINTS else _AFTER_ID
    return refusal._replace(
        deciding_words=statement.source.span(words[first].start, words[number].end)
    )


def _has_one_meaning(word: str, before: str) -> bool:
    """Returns whether a word is a setting, a score, an agent or an operation, wherever it is."""
    return "=" in word or ":" in word or "op" in (word, before)
