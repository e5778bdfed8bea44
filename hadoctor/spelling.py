"""Suggests the word that a misspelt one was meant to be."""

from __future__ import annotations

from hadoctor.util.edit_distance import edit_distance


def suggest(word: str, candidates: tuple[str, ...] | list[str], distance: int = 2) -> str | None:
    """Returns the candidate that `word` is most likely a misspelling of (Damerau-Levenshtein), if any.

    Short words need a closer match: at a distance of 2, a word of four letters is a different word."""
    best: str | None = None
    # A candidate must need fewer edits than this: one edit is accepted per three letters, at least one and
    # at most `distance`. Each match lowers the limit, so that only a closer one replaces it.
    edit_limit = min(distance, max(1, len(word) // 3)) + 1
    letters = set(word.lower())
    for candidate in candidates:
        if abs(len(candidate) - len(word)) >= edit_limit:
            continue
        # Each letter that the other word lacks takes an edit.
        if len(letters.difference(candidate.lower())) >= edit_limit:
            continue
        edits = edit_distance(word.lower(), candidate.lower())
        if edits < edit_limit and candidate != word:
            best, edit_limit = candidate, edits
            if edit_limit == 0:
                break
    return best
