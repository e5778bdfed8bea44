"""Pasted shell sessions: statements with the wrappings that tutorials and terminals add.

    crm configure primitive vip IPaddr2 params ip=10.0.0.9      a command line, with or without sudo
    crm(live/node1)configure# property stonith-enabled=false    a session, with its prompt
    crm configure <<EOF … EOF                                   a here-document
    property … / commit                                         a batch for `crm configure < FILE`

`crm configure load` does not accept such a text, but the statements in it are read all the same.
Wrappings are replaced by blanks, so that all positions stay valid. Text without wrappings is not
changed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from copy import copy
from typing import NamedTuple

from hadoctor.model.crm.kinds import KINDS
from hadoctor.source import Source, Span, suggest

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
_CRM_PROMPT = r"crm\([^()\s]*\)[\w/ ]*\#[ \t]*"
_SHELL_PROMPT = r"(?:\[[^\]\n]{1,80}\]|[\w.@~:/()-]{1,80}(?:[ ][\w.~/-]{1,80})?)?[ ]?[$%>\#][ \t]+"
_SUDO = r"(?:(?:if|then|else|do|!)[ \t]+){0,2}(?:sudo(?:[ \t]+-\S+)*[ \t]+)?(?:/usr/s?bin/)?"
_WITH_VALUE = r"(?-i:-[fcDHXol])[ \t]+\S+"
# The lookaheads leave only one way to match `-f -f -f`; a hostile line would take forever otherwise.
_OPTIONS = rf"(?:[ \t]+(?:{_WITH_VALUE}|(?!{_WITH_VALUE})-\S+)(?!\S))*(?![ \t]+-\S)"
_CONFIGURE = r"[ \t]+(?:cfg|conf(?:i(?:g(?:u(?:r(?:e)?)?)?)?)?)(?=[ \t\\]|$)[ \t]*"
_LINE = re.compile(
    rf"[ \t]*(?:(?P<crm>{_CRM_PROMPT})(?:{_SUDO}crm{_OPTIONS}{_CONFIGURE})?"
    rf"|(?P<shell>{_SHELL_PROMPT})?{_SUDO}crm(?={_OPTIONS}[ \t\\]|{_OPTIONS}$)"
    rf"(?P<configure>{_OPTIONS}{_CONFIGURE})?)",
    re.IGNORECASE,
)
_MOST_ON_A_LINE = 100
_CRM = re.compile(r"\bcrm\b")
_HERE = re.compile(r"<<-?[ \t]*['\"]?(\w+)")
_CONFIGURE_ALONE = re.compile(_CONFIGURE.removeprefix(r"[ \t]+"), re.IGNORECASE)
_BEGINNING = re.compile(r"(?m)\\\s*\n[^\n\\]*|^[ \t]*([A-Za-z_-]+)(?!\S)")
"""The first word of a line, unless the line continues another."""
_LOGICAL = re.compile(r"(?s).*?(?:(?<![\\\r])(?=\r?\n)|\Z)")
_FIRST = re.compile(r"[^\s\\]+")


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
    for root_prompt in (False, True) if b"crm" in source.data else ():
        masked = _Masked(source, root_prompt=root_prompt)
        # A single comment that mentions the command does not make a session.
        if masked.at is not None and (masked.wrappings > 1 or not root_prompt):
            at = _reading(source, masked.text).span(*masked.at)
            return Unwrapped(at.source, at, root_prompt, colours, expanded=tuple(masked.expanded))
        if masked.statements:
            break
    return _batch(source)._replace(colours=colours)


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
    """A text with blanks instead of wrappings. `root_prompt`: a `#` before `crm` is a prompt, not a
    comment."""

    def __init__(self, source: Source, *, root_prompt: bool) -> None:
        self.root_prompt = root_prompt
        self.at: tuple[int, int] | None = None
        self.wrappings = 0
        self.statements = 0
        """Statements without a wrapping."""
        self.marker = ""
        self.literal = False
        """Whether the marker of the here-document is quoted."""
        self.command = False
        """Whether the current statement is on the command line of a POSIX shell."""
        self.expanded: list[tuple[int, bool]] = []
        self.script = source.data.startswith(b"#!") or source.name.endswith(".sh")
        self.wrapped = any(
            self._wrapping(line) or _here_document(line) for line in _lines(source.text)
        )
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
                hidden = hidden and not (self.command and line.split()[-2].lower() == "configure")
            if self.command or (self.marker and not self.literal):
                self.expanded.append((number, not self.command))
            if self.command:
                new, cut = self._commands(new)
                hidden = hidden or cut
            yield new
            continued = line.rstrip().endswith("\\")
            at += len(line)

    def _commands(self, line: str) -> tuple[str, bool]:
        """Only the statements on a command line, and whether it ends with something else."""
        from hadoctor.model.crm.command_line import end_of_command

        done = ""
        for _ in range(_MOST_ON_A_LINE):
            end = end_of_command(line)
            done, line = done + line[:end], line[end:]
            between = re.match(r";|&&", line)
            match = _LINE.match(line, between.end()) if between else None
            if match is None or match["configure"] is None:
                break
            # Another statement on the same line counts as a line of its own.
            done += "\n".rjust(match.end())
            line = self._statement(line[match.end() :])
        return done + _blank(line), bool(line)

    def _line(self, line: str, at: int) -> str:
        if self.marker and line.strip() == self.marker:
            self.marker = ""
            return _blank(line)
        here = None if self.marker else _here_document(line)
        match = None if self.marker else self._wrapping(line)
        if match is None and here is None:
            return self._bare(line)
        self.wrappings += 1
        if self.at is None:
            start = len(line) - len(line.lstrip())
            end = match.end() if match is not None else len(line.rstrip())
            self.at = (at + start, at + max(end, start))
        if match is None or here is not None:
            self.marker = here[1] if here is not None else ""
            self.literal = here is not None and bool(re.search("['\"]", here[0]))
            return _blank(line)
        if match["crm"] is None and match["configure"] is None:
            return _blank(line)
        self.command = match["crm"] is None
        return _blank(line[: match.end()]) + self._statement(line[match.end() :])

    def _wrapping(self, line: str) -> re.Match[str] | None:
        match = _LINE.match(line)
        if match is not None and (match["shell"] or "").strip() == "#" and not self.root_prompt:
            return None
        return match

    def _bare(self, line: str) -> str:
        """A line without wrapping; between wrappings it can be a command or the output of one."""
        first = _FIRST.search(line)
        word = first[0].lower() if first else ""
        if self.wrapped and not self.marker and _is_prose(line):
            return _blank(line)
        if word in KEYWORDS:
            self.statements += self.at is None
            return line
        if not self.wrapped or not word:
            return line
        if self.script and not self.marker and "hadoctor" not in line.partition("#")[2]:
            return _blank(line)
        if word.startswith("#"):
            return line
        if _CONFIGURE_ALONE.match(line.lstrip()):
            return self._statement(line)
        if word in COMMANDS or not (self.marker or suggest(word, list(KEYWORDS))):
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
    """Whether a line between commands is a sentence or a heading, even if its first word is one of
    the shell's: "Order the disks", "configure the guests"."""
    first, second, *_ = *line.split(None, 2), "", ""
    if first.lower() == "configure" and second.isalpha():
        return second not in KEYWORDS and "=" not in line and not suggest(second, list(KEYWORDS))
    return first[:1].isupper() and "=" not in line


def _here_document(line: str) -> re.Match[str] | None:
    """The end marker of a here-document for the shell, if the line starts one."""
    return _HERE.search(line) if "<<" in line and _CRM.search(line) else None


def _blank(text: str) -> str:
    return re.sub(r"[^\r\n]", " ", text)


def _lines(text: str) -> Iterator[str]:
    """Lines as the shell's reader splits them: a lone carriage return also ends one."""
    return (m[0] for m in re.finditer(r"[^\r\n]*(?:\r\n?|\n)|[^\r\n]+", text))
