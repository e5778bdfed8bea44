"""Splits a logical line of crm text into words as the shell does, with the position of every
character."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.syntax.crm_lines import Logical


class Word(NamedTuple):
    """One word without its quotes.

    `text` is what the shell sees: ASCII, with every other character as a reference `&#NNN;`.
    `start` and `end` are the byte offsets of the word as written, including quotes.
    """

    text: str
    start: int
    end: int
    offsets: tuple[int, ...] | None = None
    """The byte offset of each character of the text and of its end; None if the text appears
    unchanged in the source from `start` on."""

    def place(self, i: int, j: int) -> tuple[int, int]:
        """The byte offsets of `text[i:j]`."""
        offsets = self.offsets
        if offsets is None:
            return self.start + i, self.start + j
        if j <= i:
            return offsets[i], offsets[i]
        # A character may be followed by quotes or line ends, so it ends one byte after its start.
        return offsets[i], offsets[j - 1] + 1


_new = tuple.__new__
"""Creates a Word in half the time, as there are many."""


class Unquoted(NamedTuple):
    """The words of a line, and any error in its quotes: a message and the byte offset of the open
    quote or lone backslash."""

    words: tuple[Word, ...]
    fault: str = ""
    fault_at: int = 0


# Shell words as Python's shlex reads them, without comments. The first group is a word without
# quotes; an unclosed quote matches as a single character.
_WORD = re.compile(
    r"""([^ \t\r'"\\]+)(?![^ \t\r])"""
    r"""|(?:[^ \t\r'"\\]+|\\.|'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*")+"""
    r"""|['"\\]"""
)
_PART = re.compile(r"""([^'"\\]+)|\\(.)|'([^']*)'|"([^"\\]*(?:\\.[^"\\]*)*)\"""")
_INSIDE = re.compile(r"""[^\\]+|\\.""")
_OPEN = {
    "'": "unclosed single quote",
    '"': "unclosed double quote",
    "\\": "nothing after the backslash",
}
_TOO_MANY = "more than {} words in one statement"
_XML_WORD = re.compile(r"\S+")


def plain_words(text: str, start: int) -> list[Word] | None:
    """The words of a statement that begins at the byte `start`, if they are separated only by
    blanks, as in most statements. None if there are quotes or continued lines."""
    line = text.replace(" \\\n", "   ").replace("\n", " ").replace("\t", " ")
    if "\\" in line or '"' in line or "'" in line or not (line.isascii() and line.isprintable()):
        return None
    found: list[Word] = []
    for word in line.split(" "):
        end = start + len(word)
        if word:
            found.append(_new(Word, (word, start, end, None)))
        start = end + 1
    return found


def words(line: Logical, most: int) -> Unquoted:
    """Splits a logical line; stops after `most` words."""
    text, runs = line.text, iter(line.runs)
    run_end, shift = next(runs)
    found: list[Word] = []
    add = found.append
    for match in _WORD.finditer(text):
        i, j = match.span()
        while i >= run_end:
            run_end, shift = next(runs)
        if len(found) == most:
            return Unquoted(tuple(found), _TOO_MANY.format(most), line.places[i])
        if match.lastindex:
            if shift is not None and j <= run_end:
                add(Word(match[0], i + shift, j + shift))
            else:
                add(_plain(match[0], i, j, line.places))
        elif j - i == 1 and (fault := _OPEN.get(text[i])):
            return Unquoted(tuple(found), fault, line.places[i])
        else:
            add(_quoted(match[0], i, j, line.places))
    return Unquoted(tuple(found))


def xml_words(line: Logical, most: int) -> Unquoted:
    """The words of an `xml` line: quotes are kept, only blanks separate words."""
    # A backslash can be left at the very end of a file; the shell drops it here.
    text, places = line.text.rstrip().rstrip("\\"), line.places
    found: list[Word] = []
    for match in _XML_WORD.finditer(text):
        if len(found) == most:
            return Unquoted(tuple(found), _TOO_MANY.format(most), places[match.start()])
        found.append(_plain(match[0], *match.span(), places))
    return Unquoted(tuple(found))


def _plain(text: str, i: int, j: int, places: Sequence[int]) -> Word:
    start, end = places[i], places[j - 1] + 1
    if end - start == j - i and _verbatim(i, j, places):
        return Word(text, start, end)
    return Word(text, start, end, (*places[i:j], end))


def _verbatim(i: int, j: int, places: Sequence[int]) -> bool:
    return all(places[k] == places[i] + k - i for k in range(i, j))


def _quoted(raw: str, i: int, j: int, places: Sequence[int]) -> Word:
    texts: list[str] = []
    at: list[int] = []
    start, end = places[i], places[j - 1] + 1
    last = end
    for text, where, closed in _parts(raw):
        texts.append(text)
        at.extend(where)
        last = end if closed == len(raw) else places[i + closed]
    return Word("".join(texts), start, end, (*(places[i + k] for k in at), last))


def _parts(raw: str) -> Iterator[tuple[str, Sequence[int], int]]:
    """The text, the index of each of its characters in `raw`, and the index where the part ends."""
    for match in _PART.finditer(raw):
        kind = match.lastindex or 1
        text, (i, j) = match[kind], match.span(kind)
        if kind < 4 or "\\" not in text:
            yield text, range(i, j), j
            continue
        for inside in _INSIDE.finditer(text):
            piece, k = inside[0], i + inside.start()
            if piece in ('\\"', "\\\\"):
                yield piece[1], range(k + 1, k + 2), j
            else:
                yield piece, range(k, k + len(piece)), j
