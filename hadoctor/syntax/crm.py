"""Parses crm shell text into statements of unquoted words. Any input gives a script."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax.element import Comment
from hadoctor.syntax.grammar import parser

if TYPE_CHECKING:
    from lark import Token

__all__ = ["Fault", "Script", "Statement", "Word", "parse"]


class Fault(NamedTuple):
    """An error that stops the shell before it recognises the statement."""

    message: str
    at: Span


class Statement(NamedTuple):
    """One logical line that is not a comment, with the comments before it, which belong to it."""

    source: Source
    words: tuple[Word, ...]
    comments: tuple[Comment, ...]
    start: int
    end: int
    raw: str | None = None
    """For an `xml` statement: the XML text, its words joined by single blanks."""
    fault: Fault | None = None

    @property
    def span(self) -> Span:
        return Span(self.source, self.start, self.end)

    def raw_offsets(self) -> Callable[[int], int]:
        """Returns a function from an index in `raw` to the byte offset of that character."""
        parts = self.words[1:]
        starts: list[int] = []
        at = 0
        for word in parts:
            starts.append(at)
            at += len(word.text) + 1

        def offset(index: int) -> int:
            number = bisect_right(starts, index) - 1
            word, inside = parts[number], index - starts[number]
            if inside >= len(word.text):
                return word.end
            return word.place(inside, inside)[0]

        return offset


class Statements:
    """Each statement is split into words when it is asked for: the words of a whole text would take
    thirty times its size."""

    def __init__(self, source: Source, lines: list[list[Token]]) -> None:
        self._source = source
        self._lines = lines

    def __len__(self) -> int:
        return len(self._lines)

    def __getitem__(self, number: int) -> Statement:
        *comments, code = self._lines[number]
        return _statement(self._source, code, tuple(map(_comment, comments)))

    def __iter__(self) -> Iterator[Statement]:
        return map(self.__getitem__, range(len(self)))


class Script(NamedTuple):
    source: Source
    statements: Statements
    problems: tuple[Fault, ...] = ()
    """Faults of the whole text; a statement has its own fault."""
    lost: tuple[Comment, ...] = ()
    """Comments after the last statement, which the shell drops."""


MAX_STATEMENT = 50_000
"""Maximum words in a statement. The longest ones of real clusters have a few hundred."""


def parse(source: Source) -> Script:
    top: list[Any] = parser("crm").parse(source.text).children
    lines = [item.children for item in top if hasattr(item, "children")]
    lost = tuple(_comment(item) for item in top if not hasattr(item, "children"))
    return Script(source, Statements(source, lines), _not_utf8(source), lost)


def _logical(token: Token) -> Logical:
    return logical(token, token.start_pos or 0)


def _comment(token: Token) -> Comment:
    line = _logical(token)
    return Comment(line.text, 0, line.start, line.end)


def _statement(source: Source, code: Token, comments: tuple[Comment, ...]) -> Statement:
    if len(code) < MAX_STATEMENT:
        plain = plain_words(code, code.start_pos or 0)
        if plain and not plain[0].text.lower().startswith("xml"):
            return Statement(source, tuple(plain), comments, plain[0].start, plain[-1].end)
    line = _logical(code)
    split = xml_words if line.text.startswith("xml") else words
    found, message, at = split(line, MAX_STATEMENT)
    fault = Fault(message, Span(source, at, at + 1)) if message else None
    raw = _raw(found) if found and found[0].text.lower() == "xml" else None
    return Statement(source, found, comments, line.start, line.end, raw, fault)


def _raw(found: tuple[Word, ...]) -> str:
    return " ".join(word.text for word in found[1:])


def _not_utf8(source: Source) -> tuple[Fault, ...]:
    try:
        source.data.decode("utf-8")
    except UnicodeDecodeError as error:
        byte = source.data[error.start]
        at = Span(source, error.start, error.start + 1)
        return (Fault(f"byte 0x{byte:02x} is not valid UTF-8", at),)
    return ()


# Logical lines of crm text. Continued lines are joined before quotes are parsed, as in the shell.


class Run(NamedTuple):
    """Characters of a logical line up to the index `end` that are contiguous in the source: the
    byte offset of each is its index plus `shift`. If `shift` is None, the mapping is not that
    simple."""

    end: int
    shift: int | None


class Logical:
    """One logical line: continued lines joined, without surrounding blanks, ASCII only.

    Other characters are XML character references, e.g. `&#233;` for é, as they end up in the CIB.
    """

    __slots__ = ("_places", "end", "runs", "start", "text")

    def __init__(
        self, text: str, start: int, end: int, runs: list[Run], places: list[int] | None = None
    ) -> None:
        self.text = text
        self.start = start
        self.end = end
        self.runs = runs
        """The runs that make up the line."""
        self._places = places

    @property
    def places(self) -> list[int]:
        """The byte offset of every character, and of the end."""
        if self._places is None:
            places: list[int] = []
            for end, shift in self.runs:
                places.extend(range(len(places) + (shift or 0), end + (shift or 0)))
            self._places = [*places, self.end]
        return self._places


_BLANKS = " \t\x0b\x0c\x1c\x1d\x1e\x1f"
_BLANK = r"[ \t\x0b\x0c\x1c-\x1f]|\xc2[\x85\xa0]|\xe1\x9a\x80|\xe2\x80[\x80-\x8a\xa8\xa9\xaf]"
_BLANK += r"|\xe2\x81\x9f|\xe3\x80\x80"
_LEADING = re.compile(f"(?:{_BLANK})*")
_WIDE = tuple(
    character.encode().decode("latin-1")
    for character in "\u0085\u00a0\u1680\u2028\u2029\u202f\u205f\u3000"
    + "".join(map(chr, range(0x2000, 0x200B)))
)
# A UTF-8 character as Latin-1 text, or a byte that is not valid UTF-8.
_CHARACTER = re.compile(
    r"[\x00-\x7f]+|[\xc2-\xdf][\x80-\xbf]|\xe0[\xa0-\xbf][\x80-\xbf]|\xed[\x80-\x9f][\x80-\xbf]"
    r"|[\xe1-\xec\xee\xef][\x80-\xbf]{2}|\xf0[\x90-\xbf][\x80-\xbf]{2}"
    r"|[\xf1-\xf3][\x80-\xbf]{3}|\xf4[\x80-\x8f][\x80-\xbf]{2}|[\x80-\xff]"
)


_PHYSICAL = re.compile(r"[^\r\n]+")


def logical(text: str, start: int) -> Logical:
    """A statement or comment of the grammar that begins at the byte `start`, as one line."""
    pieces: list[tuple[str, int]] = []
    continued = False
    for match in _PHYSICAL.finditer(text):
        i, j = _stripped(match[0])
        piece = match[0][i:j]
        continued = piece.endswith("\\")
        if continued:
            piece = piece.rstrip("\\")
        if piece:
            pieces.append((piece, start + match.start() + i))
    # Blanks before a backslash are kept, except at the end: there only a text without a final
    # newline keeps them.
    if not continued or text[-1] in "\r\n":
        piece, at = pieces[-1]
        pieces[-1] = (piece[: _stripped(piece)[1]], at)
    return _mapped(pieces)


def _stripped(text: str) -> tuple[int, int]:
    """The start and end of the text without surrounding blanks."""
    end = len(text.rstrip(_BLANKS))
    if text.isascii():
        return end - len(text[:end].lstrip(_BLANKS)), end
    start = _LEADING.match(text, 0, end)
    i = start.end() if start else 0
    while end > i:
        if text[end - 1] in _BLANKS:
            end -= 1
        elif text.endswith(_WIDE, i, end):
            end -= 2 if text[end - 2] == "\xc2" else 3
        else:
            break
    return i, end


def _mapped(pieces: list[tuple[str, int]]) -> Logical:
    start = pieces[0][1]
    end = pieces[-1][1] + len(pieces[-1][0])
    text = "".join([piece for piece, _ in pieces])
    if not text.isascii():
        return _with_references(pieces, start, end)
    runs: list[Run] = []
    size = 0
    for piece, at in pieces:
        runs.append(Run(size + len(piece), at - size))
        size += len(piece)
    return Logical(text, start, end, runs)


def _with_references(pieces: list[tuple[str, int]], start: int, end: int) -> Logical:
    texts: list[str] = []
    places: list[int] = []
    for piece, at in pieces:
        _referenced(piece, at, texts, places)
    text = "".join(texts)
    return Logical(text, start, end, [Run(len(text), None)], [*places, end])


def _referenced(piece: str, start: int, texts: list[str], places: list[int]) -> None:
    for match in _CHARACTER.finditer(piece):
        i, j = match.span()
        text = match[0]
        if text[0] < "\x80":
            texts.append(text)
            places.extend(range(start + i, start + j))
            continue
        reference = f"&#{ord(text.encode('latin-1').decode('utf-8', 'replace'))};"
        texts.append(reference)
        # The last character of the reference maps to the last byte, because a position ends after
        # it.
        places.extend([start + i] * (len(reference) - 1))
        places.append(start + j - 1)


# Splits a logical line of crm text into words as the shell does, with the position of every
# character.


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
