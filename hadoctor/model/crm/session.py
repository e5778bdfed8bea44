"""Sessions of the crm shell: statements with what is typed around them.

    crm configure primitive vip IPaddr2 params ip=10.0.0.9      a command line
    crm(live/node1)configure# property stonith-enabled=false    a session, with its prompt
    crm configure <<EOF … EOF                                   standard input
    property … / commit                                         a batch for `crm configure < FILE`

`collect/inputs/embedded/script.py` brings scripts and pasted text into this form, without anything else of the
POSIX shell than its quotes.

`crm configure load` does not accept such a text, but the statements in it are read all the same.
Wrappings are replaced by blanks, so that all positions stay valid. Text without wrappings is not
changed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from copy import copy
from typing import NamedTuple

from hadoctor.model.crm.objects import KINDS
from hadoctor.model.refusal import Refusal, Stage
from hadoctor.source import Source, Span, suggest
from hadoctor.syntax.derived import origin

COMMANDS = frozenset(
    "assist bye cd cib cibstatus commit default-timeouts delete down edit end erase exit filter"
    " get-property get_property graph help load ls modgroup ptest quit ra refresh remove rename"
    " reset rm rsctest save schema set show simulate template up upgrade validate-all verify"
    " .. ?".split()
)
"""Other commands in a session, which add nothing to the configuration here."""
KEYWORDS = frozenset(kind.keyword for kind in KINDS.values()) | {
    *("collocation", "fencing-topology", "master", "resource", "xml"),
}

_ANSI = re.compile(rb"\x1b\[[0-9;?]*[A-Za-z]|\x1b\([A-Z0-9]")
CRM_PROMPT = r"crm\([^()\s]*\)[\w/ ]*\#[ \t]*"
_WITH_VALUE = r"(?-i:-[fcDHXol])[ \t]+\S+"
# The lookaheads leave only one way to match `-f -f -f`; a hostile line would take forever otherwise.
_OPTIONS = rf"(?:[ \t]+(?:{_WITH_VALUE}|(?!{_WITH_VALUE})-\S+)(?!\S))*(?![ \t]+-\S)"
_CONFIGURE = r"[ \t]+(?:cfg|conf(?:i(?:g(?:u(?:r(?:e)?)?)?)?)?)(?=[ \t\\]|$)[ \t]*"
_LINE = (
    rf"(?i)[ \t]*(?:(?P<crm>{CRM_PROMPT})(?:(?:sudo )?crm{_OPTIONS}{_CONFIGURE})?"
    rf"|crm(?={_OPTIONS}[ \t\\]|{_OPTIONS}$)(?P<configure>{_OPTIONS}{_CONFIGURE})?)"
)
"""Not compiled here: that takes long, and most runs see no session."""
_INPUT = re.compile(r" <<('?)EOF\1$")
_CONFIGURE_ALONE = re.compile(_CONFIGURE.removeprefix(r"[ \t]+"), re.IGNORECASE)
_BEGINNING = re.compile(r"(?m)\\\s*\n[^\n\\]*|^[ \t]*([A-Za-z_-]+)(?!\S)")
"""The first word of a line, unless the line continues another."""
_LOGICAL = re.compile(r"(?s).*?(?:(?<![\\\r])(?=\r?\n)|\Z)")
_FIRST = re.compile(r"[^\s\\]+")
_VARIABLE = r"(?P<lost>\$(?:role|id-ref|id)(?==))"
_LOST = rf"""\\.|'[^']*'|"[^"$]*"|{_VARIABLE}|(?<!\S)(?P<comment>#(?:uname|kind|id|site-name)\b)"""
_LOST_IN_DOCUMENT = rf"\\.|{_VARIABLE}"


class Unwrapped(NamedTuple):
    """`source` is the text to read: the same bytes, but `text` has blanks instead of wrappings."""

    source: Source
    at: Span | None = None
    """The first wrapping; None if there is none."""
    comments: bool = False
    """Whether all wrappings begin with `#`, so that the shell treats them as comments."""
    colours: Span | None = None
    """The first escape sequence of a terminal. Escape sequences are removed, so that columns match
    what is visible."""
    batch: bool = False
    """Whether the only wrappings are commands such as `commit`."""
    expanded: tuple[tuple[int, bool], ...] = ()
    """The lines that pass through a POSIX shell: their number, and whether in a here-document."""


def unwrap(source: Source) -> Unwrapped:
    colours = None
    if b"\x1b" in source.data and (found := _ANSI.search(source.data)):
        plain = Source(source.name, _ANSI.sub(b"", source.data))
        colours = Span(plain, found.start(), min(found.start() + 1, len(plain.data)))
        source = plain
    if b"crm" in source.data and any(map(re.compile(_LINE).match, _lines(source.text))):
        masked = _Masked(source)
        if masked.at is not None:
            at = _reading(source, masked.text).span(*masked.at)
            comments = origin(at).text.startswith("#")
            return Unwrapped(at.source, at, comments, colours, expanded=tuple(masked.expanded))
    return _batch(source)._replace(colours=colours)


def statement_of(command: str) -> str:
    """What follows `crm configure` on a command line."""
    match = re.match(_LINE, command)
    return command[match.end() :].strip() if match and match["configure"] else ""


def lost_words(statement: Span, *, document: bool) -> Iterator[Refusal]:
    """Words of the crm language that mean something else to a POSIX shell. `document`: the statement
    is in a here-document."""
    source, start, end = statement
    pattern = re.compile(_LOST_IN_DOCUMENT if document else _LOST)
    for match in pattern.finditer(source.text, start, end):
        if match.lastgroup:
            what = "a variable and removes it" if match["lost"] else "the start of a comment"
            message = f"the shell takes '{match[0]}' for {what}"
            yield Refusal(Stage.SYNTAX, message, source.span(*match.span()), f"\\{match[0]}")


def _reading(source: Source, text: str) -> Source:
    """The bytes stay the same for reports; only the reader sees the blanks."""
    reading = copy(source)
    reading.text = text
    return reading


def _batch(source: Source) -> Unwrapped:
    """Input for `crm configure < FILE` or `crm -f FILE`, which run it line by line."""
    pieces: list[str] = []
    first, done, text = None, 0, source.text
    for match in _BEGINNING.finditer(text):
        word = (match[1] or "").lower()
        if word == "configure" or word in COMMANDS:
            start, line = match.start(1), _LOGICAL.match(text, match.start(1))
            assert line is not None
            kept = word == "configure" and not COMMANDS.intersection(line[0].split()[1:2])
            end = match.end(1) if kept else line.end()
            if start >= done:
                pieces += text[done:start], _blank(text[start:end])
                first, done = first or match.span(1), end
    if first is None:
        return Unwrapped(source)
    at = _reading(source, "".join(pieces) + text[done:]).span(*first)
    return Unwrapped(at.source, at, batch=True)


class _Masked:
    """A text with blanks instead of wrappings."""

    def __init__(self, source: Source) -> None:
        self.at: tuple[int, int] | None = None
        self.input = False
        """Whether the lines are standard input."""
        self.literal = False
        """Whether the marker of that here-document is quoted."""
        self.command = False
        """Whether the current statement is on the command line of a POSIX shell."""
        self.expanded: list[tuple[int, bool]] = []
        self.text = "".join(self._lines(source.text))

    def _lines(self, text: str) -> Iterator[str]:
        at = 0
        continued = hidden = False
        for number, line in enumerate(_lines(text), 1):
            if continued:
                new = _blank(line) if hidden else re.sub(r"\A([ \t]*)> ", r"\1  ", line)
                if self.at is None:
                    new = line
            else:
                self.command = False
                new = self._line(line, at)
                hidden = not new.strip() and bool(line.strip())
            if self.command or (self.input and not self.literal):
                self.expanded.append((number, not self.command))
            yield new
            continued = line.rstrip().endswith("\\")
            at += len(line)

    def _line(self, line: str, at: int) -> str:
        if self.input and line.strip() == "EOF":
            self.input = False
            return _blank(line)
        match = None if self.input else re.match(_LINE, line)
        if match is None:
            return self._bare(line)
        self.at = self.at or (at + len(line) - len(line.lstrip()), at + match.end())
        if here := _INPUT.search(line):
            self.input, self.literal = True, bool(here[1])
        if here or (match["crm"] is None and match["configure"] is None):
            return _blank(line)
        self.command = match["crm"] is None
        return _blank(line[: match.end()]) + self._statement(line[match.end() :])

    def _bare(self, line: str) -> str:
        """A line without wrapping; between wrappings it can be a command or the output of one."""
        first = _FIRST.search(line)
        word = first[0].lower() if first else ""
        if not self.input and _is_prose(line):
            return _blank(line)
        if word in KEYWORDS or not word or word.startswith("#"):
            return line
        if _CONFIGURE_ALONE.match(line.lstrip()):
            return self._statement(line)
        if word in COMMANDS or not (self.input or suggest(word, list(KEYWORDS))):
            return _blank(line)
        return line

    def _statement(self, rest: str) -> str:
        """The text after a prompt or `crm configure`."""
        before = ""
        first = _FIRST.search(rest)
        word = first[0].lower() if first else ""
        if first is not None and _CONFIGURE_ALONE.match(word):
            # The level, possibly followed by a statement.
            before, rest = _blank(rest[: first.end()]), rest[first.end() :]
            first = _FIRST.search(rest)
            word = first[0].lower() if first else ""
        if not word or word in COMMANDS or word == "#":
            return before + _blank(rest)
        return before + rest


def _is_prose(line: str) -> bool:
    """Returns whether a line between commands is a sentence or a heading, even if its first word is one of
    the shell's: "Order the disks", "configure the guests"."""
    first, second, *_ = *line.split(None, 2), "", ""
    if first.lower() == "configure" and second.isalpha():
        return second not in KEYWORDS and "=" not in line and not suggest(second, list(KEYWORDS))
    return first[:1].isupper() and "=" not in line


def _blank(text: str) -> str:
    return re.sub(r"[^\r\n]", " ", text)


def _lines(text: str) -> Iterator[str]:
    """Lines as the shell's reader splits them: a lone carriage return also ends one."""
    return (m[0] for m in re.finditer(r"[^\r\n]*(?:\r\n?|\n)|[^\r\n]+", text))
