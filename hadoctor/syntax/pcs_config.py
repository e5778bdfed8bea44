"""The lines of what `pcs config` prints: indentation, label and words, with places."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.source import Source, Span, shown
from hadoctor.syntax.grammar import parser
from hadoctor.syntax.pcs import Pair, Word

_GAP = "\x01"
"""Takes the place of what wrapping has added, so that all offsets stay valid."""
_HANGING = 4
"""On a terminal, pcs indents the rest of a long line by so much more."""
_NARROWEST = 40
_MAIL_WIDTH = 64
_TERMINAL = 80
_BEGINS = r"[A-Z][A-Za-z ()]{0,40}:(?!\S)|Level \d|[#$]|\[?[\w.-]{1,80}(?:@|:[~/])|(?:sudo )?pcs "
_ANNOTATED = r"""(?m)([=)]\S{0,200}) {1,80}# [^"'\r\n]{0,200}(?=\r?$)"""
"""The end of a line, with a comment that the author of a guide has added."""
_IN_ASIDE = r"""([^\s=:]{1,200})(?:=|: ?(?!\S{1,200}=))("[^"]*"|\S*)|\S+"""


class Aside(NamedTuple):
    """Something in parentheses: `(score:50)`, `(class=ocf type=Dummy)`, `(non-symmetrical)`."""

    items: tuple[Word | Pair, ...]
    at: Span


Item = Word | Pair | Aside


class Line(NamedTuple):
    indent: int
    label: str
    """Without its colon."""
    items: tuple[Item, ...]
    at: Span


class Typed(NamedTuple):
    """A line that pcs has not printed."""

    is_command: bool
    """A prompt with its command, or else a comment."""
    at: Span


def lines(source: Source) -> Iterator[Line | Typed]:
    text = source.text.replace("\xc2\xa0", f" {_GAP}")
    text = _unwrapped(re.sub(_ANNOTATED, lambda one: one[1].ljust(len(one[0])), text))
    found: list[Any] = parser("pcs_config").parse(f"{text}\n").children
    for line in found:
        tokens = line.children
        indent = _width(tokens.pop(0)) if tokens[0].type == "INDENT" else 0
        if not tokens:
            continue
        first, last = tokens[0], tokens[-1]
        start = first.start_pos + len(first) - len(first.lstrip(f" \t{_GAP}"))
        at = Span(source, start, last.start_pos + len(last.rstrip("\r")))
        if first.type in ("PROMPT", "COMMENT"):
            yield Typed(first.type == "PROMPT", at)
        else:
            label = tokens.pop(0).rstrip(": -") if first.type == "LABEL" else ""
            yield Line(indent, str(label), tuple(_item(source, one) for one in tokens), at)


def _width(indentation: str) -> int:
    return len(indentation.replace(_GAP, "").expandtabs())


def _item(source: Source, token: Any) -> Item:
    start = token.start_pos
    if token.type == "PAIR":
        middle = token.index("=", token.find('"=') if token[0] == '"' and '"=' in token else 0)
        return _pair(source, start, token[:middle], start + middle + 1, token[middle + 1 :])
    if token.type != "ASIDE":
        return _word(source, start, token)
    inside = re.finditer(_IN_ASIDE, token[1:-1], re.ASCII)
    items = (
        _pair(source, start + 1 + one.start(), one[1], start + 1 + one.start(2), one[2])
        if one[1]
        else _word(source, start + 1 + one.start(), one[0])
        for one in inside
    )
    return Aside(tuple(items), Span(source, start, start + len(token)))


def _pair(source: Source, start: int, name: str, value_start: int, value: str) -> Pair:
    given = _word(source, value_start, value)._replace(name_start=start)
    return Pair(_word(source, start, name), given, Span(source, start, given.at.end))


def _word(source: Source, start: int, written: str) -> Word:
    text = written.replace(_GAP, "")
    # pcs quotes only what needs it, so any other quotes belong to the value.
    if len(text) > 2 and text[0] == text[-1] in "\"'" and (" " in text or "=" in text):
        text = text[1:-1].replace('\\"', '"') if "'" in text[1:-1] else text[1:-1]
    at = Span(source, start, start + len(written))
    return Word(text if text.isascii() else shown(text.encode("latin-1")), at)


def _unwrapped(text: str) -> str:
    """Joins the lines that pcs, a terminal or a mail program has wrapped."""
    rows = text.split("\n")
    bare = [row.rstrip("\r").lstrip(f" \t{_GAP}") for row in rows]
    lengths = [len(row.rstrip("\r")) for row in rows]
    indents = [length - len(row) for length, row in zip(lengths, bare, strict=True)]
    margin = min((indent for indent, row in zip(indents, bare, strict=True) if row), default=0)
    widest, first = max(lengths), 0
    result = [rows[0]]
    for n in range(1, len(rows)):
        before, row = bare[n - 1], bare[n]
        needed = lengths[n - 1] + 1 + len(row.partition(" ")[0])
        hanging = indents[n] == indents[first] + _HANGING and needed > _NARROWEST
        broken = indents[n] <= margin + 1 < indents[first] + 1 and needed > _MAIL_WIDTH
        broken &= indents[n] < indents[first]
        if (
            not (before and row and (hanging or broken))
            or re.match(_BEGINS, row)
            or (
                bare[first][0] == "#"
                or (broken and indents[n] > margin and lengths[n - 1] < widest)
            )
        ):
            first = n
            result += ["\n", rows[n]]
            continue
        full = lengths[n - 1] == widest and (hanging or (widest >= _TERMINAL and not indents[n]))
        glued = _is_one_word(before.rpartition(" ")[2], row.partition(" ")[0], full, hanging)
        if result[-1].endswith("\r"):
            result[-1] = result[-1][:-1] + _GAP
        blank = "" if glued or before.endswith(" ") else " "
        result += [blank.ljust(indents[n] + 1, _GAP), rows[n][indents[n] :]]
    return "".join(result)


def _is_one_word(end: str, start: str, full: bool, by_pcs: bool) -> bool:
    """pcs breaks after a hyphen, and within a word that is longer than a line. A terminal breaks
    wherever the line is full."""
    if by_pcs and re.search(r"\w-\Z", end[-2:]):
        return True
    complete = "=" in end or end.endswith(")")
    if not full or (complete and re.match(r"\(|[\w-]+=.", start)):
        return False
    return not by_pcs or len(end) + len(start) > _NARROWEST
