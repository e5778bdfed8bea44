"""Parses the output of `pcs config` into lines with indentation, label and words."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.source import Source, Span, decode_for_display
from hadoctor.syntax import parser_for
from hadoctor.syntax.pcs import PcsPair, Word

_FILLER = "\x01"
"""A filler that replaces the characters added by line wrapping, so that all offsets stay valid."""
_HANGING_INDENT = 4
"""The extra indentation that pcs gives to the rest of a long line on a terminal."""
_MIN_WRAP_WIDTH = 40
"""pcs is assumed not to wrap lines that fit into this width."""
_MAIL_WIDTH = 64
"""A line that a mail program or a terminal has wrapped is assumed to have been longer than this."""
_TERMINAL_WIDTH = 80
"""The smallest width that is assumed for a terminal."""
_LINE_START = (
    r"[A-Z][A-Za-z ()]{0,40}:(?!\S)|Level \d|[#$]|\[?[\w.-]{1,80}(?:@|:[~/])|(?:sudo )?pcs "
)
"""Matches the start of a line that cannot be the rest of a wrapped line."""
_TRAILING_COMMENT = r"""(?m)([=)]\S{0,200}) {1,80}# [^"'\r\n]{0,200}(?=\r?$)"""
"""Matches a comment that the author of a guide has added at the end of a line."""
_PARENTHESIZED_ITEM = r"""([^\s=:]{1,200})(?:=|: ?(?!\S{1,200}=))("[^"]*"|\S*)|\S+"""
"""Matches an item in parentheses: a name (group 1) with `=` or `:` and its value (group 2), or a plain
word."""


class Parenthesized(NamedTuple):
    """A group in parentheses: `(score:50)`, `(class=ocf type=Dummy)`, `(non-symmetrical)`."""

    items: tuple[Word | PcsPair, ...]
    at: Span


Item = Word | PcsPair | Parenthesized


class PcsOutputLine(NamedTuple):
    """A line that pcs has printed."""

    indent: int
    label: str
    """The label at the start of the line, without its colon."""
    items: tuple[Item, ...]
    at: Span


class UserInputLine(NamedTuple):
    """A line that the user has typed, rather than output of pcs."""

    is_command: bool
    """True for a prompt with its command, False for a comment."""
    at: Span


def parse_config_output(source: Source) -> Iterator[PcsOutputLine | UserInputLine]:
    """Yields the lines of the output of `pcs config`, with wrapped lines joined."""
    # A no-break space has two bytes, so it becomes a blank and a filler. Comments become blanks.
    text = source.text.replace("\xc2\xa0", f" {_FILLER}")
    text = _unwrap_lines(
        re.sub(_TRAILING_COMMENT, lambda match: match[1].ljust(len(match[0])), text)
    )
    parsed_lines: list[Any] = parser_for("pcs_config").parse(f"{text}\n").children
    for line in parsed_lines:
        tokens = line.children
        indent = _indent_width(tokens.pop(0)) if tokens[0].type == "INDENT" else 0
        if not tokens:
            continue
        first, last = tokens[0], tokens[-1]
        start = first.start_pos + len(first) - len(first.lstrip(f" \t{_FILLER}"))
        at = Span(source, start, last.start_pos + len(last.rstrip("\r")))
        if first.type in ("PROMPT", "COMMENT"):
            yield UserInputLine(first.type == "PROMPT", at)
        else:
            label = tokens.pop(0).rstrip(": -") if first.type == "LABEL" else ""
            yield PcsOutputLine(
                indent, str(label), tuple(_output_item(source, token) for token in tokens), at
            )


def _indent_width(indentation: str) -> int:
    return len(indentation.replace(_FILLER, "").expandtabs())


def _output_item(source: Source, token: Any) -> Item:
    start = token.start_pos
    if token.type == "PAIR":
        # If the name is quoted, it may contain `=` itself.
        equals_at = token.index("=", token.find('"=') if token[0] == '"' and '"=' in token else 0)
        return _output_pair(
            source, start, token[:equals_at], start + equals_at + 1, token[equals_at + 1 :]
        )
    # ASIDE is the grammar's token for a group in parentheses.
    if token.type != "ASIDE":
        return _output_word(source, start, token)
    matches = re.finditer(_PARENTHESIZED_ITEM, token[1:-1], re.ASCII)
    items = (
        _output_pair(
            source, start + 1 + match.start(), match[1], start + 1 + match.start(2), match[2]
        )
        if match[1]
        else _output_word(source, start + 1 + match.start(), match[0])
        for match in matches
    )
    return Parenthesized(tuple(items), Span(source, start, start + len(token)))


def _output_pair(source: Source, start: int, name: str, value_start: int, value: str) -> PcsPair:
    value_word = _output_word(source, value_start, value)._replace(name_start=start)
    return PcsPair(
        _output_word(source, start, name), value_word, Span(source, start, value_word.at.end)
    )


def _output_word(source: Source, start: int, written: str) -> Word:
    """Returns a word of the output, without fillers and without the quotes that pcs has added."""
    text = written.replace(_FILLER, "")
    # pcs quotes only what needs it, so any other quotes belong to the value.
    if len(text) > 2 and text[0] == text[-1] in "\"'" and (" " in text or "=" in text):
        text = text[1:-1].replace('\\"', '"') if "'" in text[1:-1] else text[1:-1]
    at = Span(source, start, start + len(written))
    return Word(text if text.isascii() else decode_for_display(text.encode("latin-1")), at)


def _unwrap_lines(text: str) -> str:
    """Joins the lines that pcs, a terminal or a mail program has wrapped."""
    rows = text.split("\n")
    stripped = [row.rstrip("\r").lstrip(f" \t{_FILLER}") for row in rows]
    lengths = [len(row.rstrip("\r")) for row in rows]
    indents = [length - len(row) for length, row in zip(lengths, stripped, strict=True)]
    margin = min((indent for indent, row in zip(indents, stripped, strict=True) if row), default=0)
    widest, first_row = max(lengths), 0
    result = [rows[0]]
    for n in range(1, len(rows)):
        previous, row = stripped[n - 1], stripped[n]
        # The width that the previous row would have needed for the first word of this row.
        needed_width = lengths[n - 1] + 1 + len(row.partition(" ")[0])
        wrapped_by_pcs = (
            indents[n] == indents[first_row] + _HANGING_INDENT and needed_width > _MIN_WRAP_WIDTH
        )
        # A terminal or mail program continues an indented line at the left margin, or one blank from it.
        wrapped_by_others = (
            indents[n] <= margin + 1 < indents[first_row] + 1 and needed_width > _MAIL_WIDTH
        )
        wrapped_by_others &= indents[n] < indents[first_row]
        # The row begins a new line if nothing suggests wrapping, if it looks like the start of a line, if
        # it follows a comment, or if it is indented from the margin while the previous row is shorter than
        # the widest.
        if (
            not (previous and row and (wrapped_by_pcs or wrapped_by_others))
            or re.match(_LINE_START, row)
            or (
                stripped[first_row][0] == "#"
                or (wrapped_by_others and indents[n] > margin and lengths[n - 1] < widest)
            )
        ):
            first_row = n
            result += ["\n", rows[n]]
            continue
        # Whether the previous row reaches the right edge, where a word may have been cut.
        is_full = lengths[n - 1] == widest and (
            wrapped_by_pcs or (widest >= _TERMINAL_WIDTH and not indents[n])
        )
        splits_word = _is_one_word(
            previous.rpartition(" ")[2], row.partition(" ")[0], is_full, wrapped_by_pcs
        )
        if result[-1].endswith("\r"):
            result[-1] = result[-1][:-1] + _FILLER
        blank = "" if splits_word or previous.endswith(" ") else " "
        result += [blank.ljust(indents[n] + 1, _FILLER), rows[n][indents[n] :]]
    return "".join(result)


def _is_one_word(last_word: str, next_word: str, is_full: bool, by_pcs: bool) -> bool:
    """Returns whether a line break has split one word into `last_word` and `next_word`.

    pcs breaks after a hyphen, and within a word that is longer than a line. A terminal breaks wherever the
    line is full."""
    if by_pcs and re.search(r"\w-\Z", last_word[-2:]):
        return True
    # A pair or a closing parenthesis, followed by another pair or an opening parenthesis, is two words.
    complete = "=" in last_word or last_word.endswith(")")
    if not is_full or (complete and re.match(r"\(|[\w-]+=.", next_word)):
        return False
    return not by_pcs or len(last_word) + len(next_word) > _MIN_WRAP_WIDTH
