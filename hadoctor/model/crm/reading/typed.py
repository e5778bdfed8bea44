"""Normalises a statement that was typed in a session, where the shell accepts forms that a file may not
contain."""

from __future__ import annotations

from hadoctor.model.crm.session import COMMANDS
from hadoctor.syntax.crm import Statement
from hadoctor.syntax.crm.words import CrmWord

_ALIASES = {"resource": "primitive"}


def normalise_typed(statement: Statement, keywords: tuple[str, ...]) -> Statement:
    """Returns a typed statement as it would be written in a file: with its keyword in full, and its id
    without `id=`."""
    words = list(statement.words)
    first = words[0].text.lower()
    if first not in keywords:
        # The shell accepts an abbreviation if it matches only one keyword and no other command.
        known = {*keywords, *COMMANDS, *_ALIASES}
        candidates = {_ALIASES.get(word, word) for word in known if word.startswith(first)}
        if first in _ALIASES:
            candidates = {_ALIASES[first]}
        if len(candidates) == 1 and candidates <= {*keywords} and first:
            words[0] = _replace_text(words[0], candidates.pop())
    if len(words) > 1 and words[1].text.startswith("id="):
        # Drop the three characters of `id=`.
        words[1] = _drop_prefix(words[1], 3)
    return statement._replace(words=tuple(words))


def _replace_text(word: CrmWord, text: str) -> CrmWord:
    """Returns a word with a different text at the same position."""
    # The new text may be longer than the written word. So its last character is located at the end of the
    # word, and all others at the start.
    return CrmWord(
        text, word.start, word.end, (*(word.start,) * (len(text) - 1), word.end - 1, word.end)
    )


def _drop_prefix(word: CrmWord, index: int) -> CrmWord:
    """Returns the word without its first `index` characters."""
    if word.offsets is None:
        return CrmWord(word.text[index:], word.start + index, word.end)
    return CrmWord(word.text[index:], word.start, word.end, word.offsets[index:])
