"""Splits a logical line of crm text into words as the shell does, with the position of every character.

The shell joins lines before it looks for quotes, so the words are split here, and not by the grammar.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.syntax.crm.lines import LogicalLine


class CrmWord(NamedTuple):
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
        """Returns the start and end of `text[i:j]` as byte offsets."""
        offsets = self.offsets
        if offsets is None:
            return self.start + i, self.start + j
        if j <= i:
            return offsets[i], offsets[i]
        # The next character may be further on in the source, after quotes or a line end. So the end is one
        # byte after the last character, not the offset of the next one.
        return offsets[i], offsets[j - 1] + 1


_new_tuple = tuple.__new__
"""`_new_tuple(CrmWord, fields)` creates a word in half the time of its constructor, which matters as there
are many."""


class SplitLine(NamedTuple):
    """The words of a line, and any error in its quotes: a message and the byte offset of the open
    quote or lone backslash."""

    words: tuple[CrmWord, ...]
    fault: str = ""
    fault_at: int = 0


# Shell words as Python's shlex reads them, without comments. The first group is a word without
# quotes; an unclosed quote matches as a single character.
_WORD = re.compile(
    r"""([^ \t\r'"\\]+)(?![^ \t\r])"""
    r"""|(?:[^ \t\r'"\\]+|\\.|'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*")+"""
    r"""|['"\\]"""
)
_WORD_PART = re.compile(r"""([^'"\\]+)|\\(.)|'([^']*)'|"([^"\\]*(?:\\.[^"\\]*)*)\"""")
"""Matches a part of a word: plain text (group 1), an escaped character (2), or the text in single quotes
(3) or double quotes (4)."""
_IN_DOUBLE_QUOTES = re.compile(r"""[^\\]+|\\.""")
_UNCLOSED_MESSAGES = {
    "'": "unclosed single quote",
    '"': "unclosed double quote",
    "\\": "nothing after the backslash",
}
_TOO_MANY_WORDS = "more than {} words in one statement"
_XML_WORD = re.compile(r"\S+")


def plain_words(text: str, start: int) -> list[CrmWord] | None:
    """Returns the words of a statement that begins at the byte `start`, if only blanks separate them, as in
    most statements. Returns None if the statement needs the full parser, for example for quotes."""
    # Each replacement has the same length as the original, so that the offsets stay valid.
    line = text.replace(" \\\n", "   ").replace("\n", " ").replace("\t", " ")
    if "\\" in line or '"' in line or "'" in line or not (line.isascii() and line.isprintable()):
        return None
    line_words: list[CrmWord] = []
    for word in line.split(" "):
        end = start + len(word)
        if word:
            line_words.append(_new_tuple(CrmWord, (word, start, end, None)))
        start = end + 1
    return line_words


def split_words(line: LogicalLine, max_words: int) -> SplitLine:
    """Splits a logical line into words, and stops after `max_words`."""
    text, runs = line.text, iter(line.runs)
    run_end, shift = next(runs)
    line_words: list[CrmWord] = []
    add = line_words.append
    for match in _WORD.finditer(text):
        i, j = match.span()
        while i >= run_end:
            run_end, shift = next(runs)
        if len(line_words) == max_words:
            return SplitLine(tuple(line_words), _TOO_MANY_WORDS.format(max_words), line.places[i])
        # A group has matched only if the word has no quotes or escapes.
        if match.lastindex:
            if shift is not None and j <= run_end:
                add(CrmWord(match[0], i + shift, j + shift))
            else:
                add(_plain_word(match[0], i, j, line.places))
        elif j - i == 1 and (fault := _UNCLOSED_MESSAGES.get(text[i])):
            return SplitLine(tuple(line_words), fault, line.places[i])
        else:
            add(_quoted_word(match[0], i, j, line.places))
    return SplitLine(tuple(line_words))


def xml_words(line: LogicalLine, max_words: int) -> SplitLine:
    """Splits an `xml` line into words: quotes are kept, and only blanks separate words."""
    # A backslash can be left at the very end of a file; the shell drops it here.
    text, places = line.text.rstrip().rstrip("\\"), line.places
    line_words: list[CrmWord] = []
    for match in _XML_WORD.finditer(text):
        if len(line_words) == max_words:
            return SplitLine(
                tuple(line_words), _TOO_MANY_WORDS.format(max_words), places[match.start()]
            )
        line_words.append(_plain_word(match[0], *match.span(), places))
    return SplitLine(tuple(line_words))


def _plain_word(text: str, i: int, j: int, places: Sequence[int]) -> CrmWord:
    """Returns the word for a text without quotes, from index `i` to `j` of its line."""
    start, end = places[i], places[j - 1] + 1
    if end - start == j - i and _is_contiguous(i, j, places):
        return CrmWord(text, start, end)
    return CrmWord(text, start, end, (*places[i:j], end))


def _is_contiguous(i: int, j: int, places: Sequence[int]) -> bool:
    """Returns whether the characters from index `i` to `j` have consecutive byte offsets."""
    return all(places[index] == places[i] + index - i for index in range(i, j))


def _quoted_word(raw: str, i: int, j: int, places: Sequence[int]) -> CrmWord:
    """Returns the word for a text with quotes or escapes, from index `i` to `j` of its line."""
    texts: list[str] = []
    indexes: list[int] = []
    start, end = places[i], places[j - 1] + 1
    text_end = end
    for text, part_indexes, part_end in _word_parts(raw):
        texts.append(text)
        indexes.extend(part_indexes)
        text_end = end if part_end == len(raw) else places[i + part_end]
    return CrmWord(
        "".join(texts), start, end, (*(places[i + index] for index in indexes), text_end)
    )


def _word_parts(raw: str) -> Iterator[tuple[str, Sequence[int], int]]:
    """Yields the quoted, escaped and plain parts of a word: the text, the index of each of its characters
    in `raw`, and the index where the part ends."""
    for match in _WORD_PART.finditer(raw):
        group = match.lastindex or 1
        text, (i, j) = match[group], match.span(group)
        # Only in double quotes (group 4) can a backslash still escape something.
        if group < 4 or "\\" not in text:
            yield text, range(i, j), j
            continue
        for inner_match in _IN_DOUBLE_QUOTES.finditer(text):
            piece, index = inner_match[0], i + inner_match.start()
            if piece in ('\\"', "\\\\"):
                yield piece[1], range(index + 1, index + 2), j
            else:
                yield piece, range(index, index + len(piece)), j
