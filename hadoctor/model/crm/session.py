"""Extracts the statements from sessions of the crm shell, which take these forms:

    crm configure primitive vip IPaddr2 params ip=10.0.0.9      a command line
    crm(live/node1)configure# property stonith-enabled=false    a session, with its prompt
    crm configure <<EOF … EOF                                   standard input
    property … / commit                                         a batch for `crm configure < FILE`

`collect/inputs/embedded/script.py` converts scripts and pasted text into these forms. It removes all syntax
of the POSIX shell except the quotes.

`crm configure load` does not accept such a text, but hadoctor still reads its statements. The text around
them (prompts, `crm configure`, other commands and their output) is called wrappings here. Wrappings are
replaced by spaces, so that all positions stay valid. Text without wrappings is not changed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from copy import copy
from typing import NamedTuple

from hadoctor.model.crm.object_kinds import KINDS
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Source, Span
from hadoctor.spelling import suggest
from hadoctor.syntax.derived import original_span

COMMANDS = frozenset(
    "assist bye cd cib cibstatus commit default-timeouts delete down edit end erase exit filter"
    " get-property get_property graph help load ls modgroup ptest quit ra refresh remove rename"
    " reset rm rsctest save schema set show simulate template up upgrade validate-all verify"
    " .. ?".split()
)
"""The commands of a session that are not statements. All except `modgroup` are ignored."""
KEYWORDS = frozenset(kind.keyword for kind in KINDS.values()) | {
    *("collocation", "fencing-topology", "master", "resource", "xml"),
}

_ANSI_ESCAPE = re.compile(rb"\x1b\[[0-9;?]*[A-Za-z]|\x1b\([A-Z0-9]")
CRM_PROMPT = r"crm\([^()\s]*\)[\w/ ]*\#[ \t]*"
_OPTION_WITH_VALUE = r"(?-i:-[fcDHXol])[ \t]+\S+"
# The options of `crm`. The lookaheads leave only one way to match `-f -f -f`; otherwise a long line of
# options would take exponential time.
_OPTIONS = rf"(?:[ \t]+(?:{_OPTION_WITH_VALUE}|(?!{_OPTION_WITH_VALUE})-\S+)(?!\S))*(?![ \t]+-\S)"
_CONFIGURE = r"[ \t]+(?:cfg|conf(?:i(?:g(?:u(?:r(?:e)?)?)?)?)?)(?=[ \t\\]|$)[ \t]*"
"""The word `configure`, `cfg`, or an abbreviation down to `conf`."""
_CRM_LINE = (
    rf"(?i)[ \t]*(?:(?P<crm>{CRM_PROMPT})(?:(?:sudo )?crm{_OPTIONS}{_CONFIGURE})?"
    rf"|crm(?={_OPTIONS}[ \t\\]|{_OPTIONS}$)(?P<configure>{_OPTIONS}{_CONFIGURE})?)"
)
"""The pattern for a crm prompt or a `crm` command at the start of a line. It is not compiled here, because
that is slow and most runs see no session."""
_HEREDOC_START = re.compile(r" <<('?)EOF\1$")
_CONFIGURE_ALONE = re.compile(_CONFIGURE.removeprefix(r"[ \t]+"), re.IGNORECASE)
_LINE_START = re.compile(r"(?m)\\\s*\n[^\n\\]*|^[ \t]*([A-Za-z_-]+)(?!\S)")
"""The first word of a line, unless the line continues another."""
_LOGICAL_LINE = re.compile(r"(?s).*?(?:(?<![\\\r])(?=\r?\n)|\Z)")
"""A line together with the lines that continue it after a backslash."""
_FIRST_WORD = re.compile(r"[^\s\\]+")
_VARIABLE = r"(?P<lost>\$(?:role|id-ref|id)(?==))"
"""The words of the crm language that a POSIX shell takes for variables, and so removes."""
_LOST_ON_COMMAND_LINE = (
    rf"""\\.|'[^']*'|"[^"$]*"|{_VARIABLE}|(?<!\S)(?P<comment>#(?:uname|kind|id|site-name)\b)"""
)
"""The words that a POSIX shell removes from a command line. The unnamed alternatives skip escaped and
quoted text."""
_LOST_IN_HEREDOC = rf"\\.|{_VARIABLE}"
"""The words that a POSIX shell removes from a here-document, where quotes and `#` have no effect."""


class Unwrapped(NamedTuple):
    """A text without its wrappings. `source` has the original bytes, but its `text` has spaces in place of
    the wrappings."""

    source: Source
    first_wrapping: Span | None = None
    """The first wrapping; None if there is none."""
    is_commented_out: bool = False
    """Whether the wrappings begin with `#` in the user's file, so that `crm configure load` treats their
    lines as comments. Only the first wrapping is tested."""
    first_escape_sequence: Span | None = None
    """The first escape sequence of a terminal. Escape sequences are removed, so that columns match
    what is visible."""
    is_batch: bool = False
    """Whether the only wrappings are commands such as `commit`."""
    shell_lines: tuple[tuple[int, bool], ...] = ()
    """The lines that pass through a POSIX shell. Each entry is a line number and whether the line is in a
    here-document."""
    loaded_lines: frozenset[int] = frozenset()
    """The lines of the here-documents for `crm configure load`, which completes no keyword."""


def unwrap(source: Source) -> Unwrapped:
    """Returns the text with its wrappings replaced by spaces, and without terminal escape sequences."""
    colours = None
    if b"\x1b" in source.data and (match := _ANSI_ESCAPE.search(source.data)):
        plain = Source(source.name, _ANSI_ESCAPE.sub(b"", source.data))
        colours = Span(plain, match.start(), min(match.start() + 1, len(plain.data)))
        source = plain
    if b"crm" in source.data and any(map(re.compile(_CRM_LINE).match, _split_lines(source.text))):
        masked = _MaskedText(source)
        if masked.at is not None:
            at = _with_text(source, masked.text).span(*masked.at)
            is_commented_out = original_span(at).text.startswith("#")
            return Unwrapped(
                at.source,
                at,
                is_commented_out,
                colours,
                shell_lines=tuple(masked.shell_lines),
                loaded_lines=frozenset(masked.loaded_lines),
            )
    return _unwrap_batch(source)._replace(first_escape_sequence=colours)


def statement_of(command: str) -> str:
    """Returns the text after `crm configure` on a command line, or an empty string for any other
    command."""
    match = re.match(_CRM_LINE, command)
    return command[match.end() :].strip() if match and match["configure"] else ""


def group_changes(source: Source) -> Iterator[re.Match[str]]:
    """Yields the commands `modgroup GROUP add|remove MEMBER [before|after NEIGHBOUR]` of a session."""
    if b"modgroup" not in source.data:
        return
    # `unwrap` has blanked out the commands in `source.text`.
    text = source.data.decode("latin-1")
    gap = r"""["']?(?:[ \t]|\\\r?\n)+["']?"""
    command = (
        rf"(?m)^(?P<prefix>[^\n]{{0,200}}?)modgroup{gap}(?P<group>[\w.-]+){gap}(?P<verb>add|remove)"
        rf"{gap}(?P<member>[\w.-]+)(?:{gap}(?P<side>before|after){gap}(?P<neighbour>[\w.-]+))?"
    )
    for match in re.finditer(command, text):
        if match["prefix"].strip() in ("", "configure") or re.fullmatch(_CRM_LINE, match["prefix"]):
            yield match


def check_shell_quoting(statement: Span, *, in_here_document: bool) -> Iterator[ConfigRefusal]:
    """Yields an error for each word of the crm language that a POSIX shell treats as a variable or a
    comment.

    `in_here_document` says whether the statement is in a here-document."""
    source, start, end = statement
    pattern = re.compile(_LOST_IN_HEREDOC if in_here_document else _LOST_ON_COMMAND_LINE)
    for match in pattern.finditer(source.text, start, end):
        if match.lastgroup:
            meaning = "a variable and removes it" if match["lost"] else "the start of a comment"
            message = f"the shell takes '{match[0]}' for {meaning}"
            yield ConfigRefusal(
                RefusalStage.SYNTAX, message, source.span(*match.span()), f"\\{match[0]}"
            )


def _with_text(source: Source, text: str) -> Source:
    """Returns a copy of the source with a different text. The parser sees the new text, while reports still
    show the original bytes."""
    masked = copy(source)
    masked.text = text
    return masked


def _unwrap_batch(source: Source) -> Unwrapped:
    """Unwraps input for `crm configure < FILE` or `crm -f FILE`, which run it line by line."""
    pieces: list[str] = []
    first, position, text = None, 0, source.text
    for match in _LINE_START.finditer(text):
        word = (match[1] or "").lower()
        if word == "configure" or word in COMMANDS:
            start, line = match.start(1), _LOGICAL_LINE.match(text, match.start(1))
            assert line is not None
            # A statement after `configure` is kept. Other commands, also after `configure`, are blanked out
            # whole.
            keeps_rest_of_line = word == "configure" and not COMMANDS.intersection(
                line[0].split()[1:2]
            )
            end = match.end(1) if keeps_rest_of_line else line.end()
            if start >= position:
                pieces += text[position:start], _blank_out(text[start:end])
                first, position = first or match.span(1), end
    if first is None:
        return Unwrapped(source)
    at = _with_text(source, "".join(pieces) + text[position:]).span(*first)
    return Unwrapped(at.source, at, is_batch=True)


class _MaskedText:
    """Replaces the wrappings in a text by spaces. `text` is the result, and `at` holds the offsets of the
    first wrapping."""

    def __init__(self, source: Source) -> None:
        self.at: tuple[int, int] | None = None
        self.in_heredoc = False
        """Whether the current line is in a here-document for crm's standard input."""
        self.heredoc_is_quoted = False
        """Whether the marker of that here-document is quoted."""
        self.heredoc_is_loaded = False
        """Whether that here-document is for `crm configure load`."""
        self.loaded_lines: list[int] = []
        self.in_other_output = False
        """Whether the current line is the output of a command that was typed outside `configure`."""
        self.on_command_line = False
        """Whether the current statement is on the command line of a POSIX shell."""
        self.shell_lines: list[tuple[int, bool]] = []
        """The number of each line that a POSIX shell expands, and whether it is in a here-document."""
        self.text = "".join(self._lines(source.text))

    def _lines(self, text: str) -> Iterator[str]:
        at = 0
        continued = hidden = False
        for number, line in enumerate(_split_lines(text), 1):
            if continued:
                # A continued line is blanked out if its first line was. Otherwise only the continuation
                # prompt `> ` is removed.
                masked = _blank_out(line) if hidden else re.sub(r"\A([ \t]*)> ", r"\1  ", line)
                if self.at is None:
                    masked = line
            else:
                self.on_command_line = False
                masked = self._line(line, at)
                hidden = not masked.strip() and bool(line.strip())
            if self.on_command_line or (self.in_heredoc and not self.heredoc_is_quoted):
                self.shell_lines.append((number, not self.on_command_line))
            if self.in_heredoc and self.heredoc_is_loaded:
                self.loaded_lines.append(number)
            yield masked
            continued = line.rstrip().endswith("\\")
            at += len(line)

    def _line(self, line: str, at: int) -> str:
        """Masks a line that does not continue the previous one. `at` is its offset in the text."""
        if self.in_heredoc and line.strip() == "EOF":
            self.in_heredoc = False
            return _blank_out(line)
        match = None if self.in_heredoc else re.match(_CRM_LINE, line)
        if match is None:
            self.in_other_output &= bool(line.strip())
            return _blank_out(line) if self.in_other_output else self._mask_plain_line(line)
        self.in_other_output = _is_outside_configure(match)
        self.at = self.at or (at + len(line) - len(line.lstrip()), at + match.end())
        if heredoc := _HEREDOC_START.search(line):
            self.in_heredoc, self.heredoc_is_quoted = True, bool(heredoc[1])
            self.heredoc_is_loaded = statement_of(line).startswith("load ")
        # The group `crm` is a prompt of the crm shell, and `configure` is the command `crm configure`. A
        # line with neither runs another crm command.
        if heredoc or self.in_other_output or (match["crm"] is None and match["configure"] is None):
            return _blank_out(line)
        self.on_command_line = match["crm"] is None
        return _blank_out(line[: match.end()]) + self._statement(line[match.end() :])

    def _mask_plain_line(self, line: str) -> str:
        """Masks a line that has no prompt or `crm` command. Such a line can be a statement, a command or a
        command's output."""
        first = _FIRST_WORD.search(line)
        word = first[0].lower() if first else ""
        if not self.in_heredoc and _is_prose(line):
            return _blank_out(line)
        if word in KEYWORDS or not word or word.startswith("#"):
            return line
        if _CONFIGURE_ALONE.match(line.lstrip()):
            return self._statement(line)
        # An unknown word starts the output of a command, unless it is in a here-document or looks like a
        # misspelt keyword.
        if word in COMMANDS or not (self.in_heredoc or suggest(word, list(KEYWORDS))):
            return _blank_out(line)
        return line

    def _statement(self, text: str) -> str:
        """Masks the text after a prompt or `crm configure`, keeping only a statement."""
        before = ""
        first = _FIRST_WORD.search(text)
        word = first[0].lower() if first else ""
        if first is not None and _CONFIGURE_ALONE.match(word):
            # The word `configure`, possibly followed by a statement.
            before, text = _blank_out(text[: first.end()]), text[first.end() :]
            first = _FIRST_WORD.search(text)
            word = first[0].lower() if first else ""
        if not word or word in COMMANDS or word == "#":
            return before + _blank_out(text)
        return before + text


def _is_outside_configure(start: re.Match[str]) -> bool:
    """Returns whether a line has the prompt of another level than `configure`, and does not name that level
    either. `start` is the match of `_CRM_LINE`."""
    if start["crm"] is None or re.search(r"conf|cfg", start[0].partition(")")[2]):
        return False
    return not _CONFIGURE_ALONE.match(start.string[start.end() :].rstrip())


def _is_prose(line: str) -> bool:
    """Returns whether a line between commands is a sentence or a heading, even if it starts with a keyword,
    as "Order the disks" and "configure the guests" do."""
    first, second, *_ = *line.split(None, 2), "", ""
    if first.lower() == "configure" and second.isalpha():
        return second not in KEYWORDS and "=" not in line and not suggest(second, list(KEYWORDS))
    return first[:1].isupper() and "=" not in line


def _blank_out(text: str) -> str:
    return re.sub(r"[^\r\n]", " ", text)


def _split_lines(text: str) -> Iterator[str]:
    """Yields the lines as the shell splits them: a lone carriage return also ends a line."""
    return (match[0] for match in re.finditer(r"[^\r\n]*(?:\r\n?|\n)|[^\r\n]+", text))
