"""Parses crm shell text into statements of unquoted words. Parsing never fails: errors are part of the
result."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax import parser_for
from hadoctor.syntax.element import ElementComment

if TYPE_CHECKING:
    from lark import Token

__all__ = ["CrmScript", "CrmWord", "Fault", "Statement", "parse"]


class Fault(NamedTuple):
    """An error that stops the crm shell before it recognises the statement."""

    message: str
    at: Span


class Statement(NamedTuple):
    """One logical line that is not a comment, with the comments before it, which belong to it."""

    source: Source
    words: tuple[CrmWord, ...]
    comments: tuple[ElementComment, ...]
    start: int
    end: int
    raw: str | None = None
    """For an `xml` statement: the XML text, its words joined by single blanks."""
    fault: Fault | None = None

    @property
    def span(self) -> Span:
        return Span(self.source, self.start, self.end)

    def raw_offsets(self) -> Callable[[int], int]:
        """Returns a function that maps an index in `raw` to the byte offset of that character."""
        parts = self.words[1:]
        starts: list[int] = []
        at = 0
        for word in parts:
            starts.append(at)
            at += len(word.text) + 1

        def offset(index: int) -> int:
            number = bisect_right(starts, index) - 1
            word, index_in_word = parts[number], index - starts[number]
            if index_in_word >= len(word.text):
                return word.end
            return word.place(index_in_word, index_in_word)[0]

        return offset


class LazyStatements:
    """The statements of a text, as a lazy sequence. A statement is split into words only when it is
    accessed, because the words of a whole text would take thirty times its size."""

    def __init__(self, source: Source, lines: list[list[Token]]) -> None:
        self._source = source
        self._lines = lines

    def __len__(self) -> int:
        return len(self._lines)

    def __getitem__(self, number: int) -> Statement:
        *comments, code = self._lines[number]
        return _parse_statement(self._source, code, tuple(map(_parse_comment, comments)))

    def __iter__(self) -> Iterator[Statement]:
        return map(self.__getitem__, range(len(self)))


class CrmScript(NamedTuple):
    """A parsed crm text."""

    source: Source
    statements: LazyStatements
    problems: tuple[Fault, ...] = ()
    """Errors of the whole text. The error of a statement is in its `fault`."""
    dropped_comments: tuple[ElementComment, ...] = ()
    """Comments after the last statement, which the shell drops."""


MAX_STATEMENT_WORDS = 50_000
"""The maximum number of words in a statement. The longest statements of real clusters have a few
hundred."""


def parse(source: Source) -> CrmScript:
    items: list[Any] = parser_for("crm").parse(source.text).children
    lines = [item.children for item in items if hasattr(item, "children")]
    trailing_comments = tuple(
        _parse_comment(item) for item in items if not hasattr(item, "children")
    )
    return CrmScript(source, LazyStatements(source, lines), _utf8_faults(source), trailing_comments)


def _logical_line_of(token: Token) -> LogicalLine:
    return logical_line(token, token.start_pos or 0)


def _parse_comment(token: Token) -> ElementComment:
    line = _logical_line_of(token)
    return ElementComment(line.text, 0, line.start, line.end)


def _parse_statement(
    source: Source, code: Token, comments: tuple[ElementComment, ...]
) -> Statement:
    # The fast path. A text with fewer characters than the limit cannot have too many words.
    if len(code) < MAX_STATEMENT_WORDS:
        simple_words = plain_words(code, code.start_pos or 0)
        if simple_words and not simple_words[0].text.lower().startswith("xml"):
            return Statement(
                source, tuple(simple_words), comments, simple_words[0].start, simple_words[-1].end
            )
    line = _logical_line_of(code)
    split = xml_words if line.text.startswith("xml") else split_words
    statement_words, message, at = split(line, MAX_STATEMENT_WORDS)
    fault = Fault(message, Span(source, at, at + 1)) if message else None
    raw = (
        _xml_text(statement_words)
        if statement_words and statement_words[0].text.lower() == "xml"
        else None
    )
    return Statement(source, statement_words, comments, line.start, line.end, raw, fault)


def _xml_text(statement_words: tuple[CrmWord, ...]) -> str:
    """Returns the XML text of an `xml` statement."""
    return " ".join(word.text for word in statement_words[1:])


def _utf8_faults(source: Source) -> tuple[Fault, ...]:
    try:
        source.data.decode("utf-8")
    except UnicodeDecodeError as error:
        byte = source.data[error.start]
        at = Span(source, error.start, error.start + 1)
        return (Fault(f"byte 0x{byte:02x} is not valid UTF-8", at),)
    return ()


# Logical lines of crm text. Continued lines are joined before quotes are parsed, as in the shell.


class ContiguousRun(NamedTuple):
    """A stretch of a logical line, up to the index `end`, that is contiguous in the source.

    The byte offset of each character is its index plus `shift`. `shift` is None if the line has character
    references, so that each offset must be looked up."""

    end: int
    shift: int | None


class LogicalLine:
    """One logical line: continued lines joined, without surrounding blanks, ASCII only.

    Other characters are XML character references, e.g. `&#233;` for é, as they end up in the CIB.
    """

    __slots__ = ("_places", "end", "runs", "start", "text")

    def __init__(
        self,
        text: str,
        start: int,
        end: int,
        runs: list[ContiguousRun],
        places: list[int] | None = None,
    ) -> None:
        self.text = text
        self.start = start
        self.end = end
        self.runs = runs
        """The runs that make up the line."""
        self._places = places

    @property
    def places(self) -> list[int]:
        """Returns the byte offset of every character, and of the end."""
        if self._places is None:
            places: list[int] = []
            for end, shift in self.runs:
                places.extend(range(len(places) + (shift or 0), end + (shift or 0)))
            self._places = [*places, self.end]
        return self._places


_BLANKS = " \t\x0b\x0c\x1c\x1d\x1e\x1f"
# A pattern for one blank that Python's str.strip() removes, as UTF-8 bytes in a Latin-1 text.
_BLANK = r"[ \t\x0b\x0c\x1c-\x1f]|\xc2[\x85\xa0]|\xe1\x9a\x80|\xe2\x80[\x80-\x8a\xa8\xa9\xaf]"
_BLANK += r"|\xe2\x81\x9f|\xe3\x80\x80"
_LEADING_BLANKS = re.compile(f"(?:{_BLANK})*")
_MULTIBYTE_BLANKS = tuple(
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


_PHYSICAL_LINE = re.compile(r"[^\r\n]+")


def logical_line(text: str, start: int) -> LogicalLine:
    """Returns the logical line for a statement or comment that begins at the byte `start`."""
    # The text of each physical line, and its byte offset.
    pieces: list[tuple[str, int]] = []
    continued = False
    for match in _PHYSICAL_LINE.finditer(text):
        i, j = _strip_bounds(match[0])
        piece = match[0][i:j]
        continued = piece.endswith("\\")
        if continued:
            piece = piece.rstrip("\\")
        if piece:
            pieces.append((piece, start + match.start() + i))
    # Blanks before a backslash are kept. At the end of the line they are stripped, unless the text has no
    # final newline.
    if not continued or text[-1] in "\r\n":
        piece, at = pieces[-1]
        pieces[-1] = (piece[: _strip_bounds(piece)[1]], at)
    return _join_pieces(pieces)


def _strip_bounds(text: str) -> tuple[int, int]:
    """Returns the start and end of the text without surrounding blanks."""
    end = len(text.rstrip(_BLANKS))
    if text.isascii():
        return end - len(text[:end].lstrip(_BLANKS)), end
    leading = _LEADING_BLANKS.match(text, 0, end)
    i = leading.end() if leading else 0
    while end > i:
        if text[end - 1] in _BLANKS:
            end -= 1
        elif text.endswith(_MULTIBYTE_BLANKS, i, end):
            # In UTF-8, the blanks that begin with 0xC2 have two bytes, and the others three.
            end -= 2 if text[end - 2] == "\xc2" else 3
        else:
            break
    return i, end


def _join_pieces(pieces: list[tuple[str, int]]) -> LogicalLine:
    """Joins pieces, each with its byte offset, into a logical line."""
    start = pieces[0][1]
    end = pieces[-1][1] + len(pieces[-1][0])
    text = "".join([piece for piece, _ in pieces])
    if not text.isascii():
        return _join_with_references(pieces, start, end)
    runs: list[ContiguousRun] = []
    size = 0
    for piece, at in pieces:
        runs.append(ContiguousRun(size + len(piece), at - size))
        size += len(piece)
    return LogicalLine(text, start, end, runs)


def _join_with_references(pieces: list[tuple[str, int]], start: int, end: int) -> LogicalLine:
    texts: list[str] = []
    places: list[int] = []
    for piece, at in pieces:
        _append_with_references(piece, at, texts, places)
    text = "".join(texts)
    return LogicalLine(text, start, end, [ContiguousRun(len(text), None)], [*places, end])


def _append_with_references(piece: str, start: int, texts: list[str], places: list[int]) -> None:
    """Appends a piece to `texts`, with references for characters outside ASCII, and their byte offsets to
    `places`."""
    for match in _CHARACTER.finditer(piece):
        i, j = match.span()
        text = match[0]
        if text[0] < "\x80":
            texts.append(text)
            places.extend(range(start + i, start + j))
            continue
        reference = f"&#{ord(text.encode('latin-1').decode('utf-8', 'replace'))};"
        texts.append(reference)
        # The last character of the reference maps to the last byte, so that a span that ends with it covers
        # the whole UTF-8 character.
        places.extend([start + i] * (len(reference) - 1))
        places.append(start + j - 1)


# Splits a logical line of crm text into words as the shell does, with the position of every
# character.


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
