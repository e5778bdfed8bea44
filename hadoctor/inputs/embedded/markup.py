"""Finds the code blocks in Markdown, AsciiDoc and reStructuredText."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from html import unescape
from typing import NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax.derived import Piece, copy

_FENCE = re.compile(r"([ \t>]*(?:(?:[-*+]|\d{1,3}[.)])[ \t]+)?)(`{3,}|~{3,}(?!~))([^`]*)\Z")
_ITEM = re.compile(r"[ \t]*(?:[-*+]|\d{1,3}[.)])[ \t]{1,4}(?=\S)|(?=!!! |\?\?\?\+? |=== \")")
_QUOTE = re.compile(r"(?: {0,3}> ?)*")
_SPAN = re.compile(r"[ \t]*(`{1,3})([^`]+)\1\s*\Z")
_HTML = re.compile(r"</?(?:pre|code|span|b|i|em|strong|a|br)\b[^<>]*>|&#?\w{2,8};")
_DIRECTIVE = re.compile(r"[ \t]*\.\. +(?:code-block|code|sourcecode|parsed-literal):: *(\S*)")
_CALLOUT = re.compile(r"(?<![ \t])[ \t]+(?:# ?)?<(?:\d+|\.)>(?= *(?:<\d+> *)*\s*\Z)")
_REMARK = re.compile(r"[ \t>]*(?:<!--|//|\.\.)[ \t]*(hadoctor:[^\n]*)")


class Block(NamedTuple):
    pieces: Sequence[Piece]
    """Its text, without the markup and the indentation."""
    language: str = ""


def lines(source: Source) -> list[Piece]:
    start = 3 if source.data.startswith(b"\xef\xbb\xbf") else 0
    found = re.compile(rb"[^\n]*\n|[^\n]+").finditer(source.data, start)
    return [copy(source, *line.span()) for line in found]


def after(line: Piece, width: int) -> Piece:
    return Piece(line.text[width:], line.start + width, line.end)


def comments(source: Source) -> Iterator[tuple[str, Span]]:
    """The comments for hadoctor, in any of the three languages."""
    for line in lines(source) if b"hadoctor:" in source.data else ():
        if found := _REMARK.match(line.text):
            at = source.span(line.start + found.start(1), line.start + len(line.text.rstrip()))
            yield found[1].partition("-->")[0].strip(), at


def markdown(text: Sequence[Piece]) -> Iterator[Block]:
    number, margins, in_paragraph = 0, [0], False
    while number < len(text):
        line = _unquoted(text[number]).text
        indent, end = _indent(line), number + 1
        while line.strip() and indent < margins[-1] and (not in_paragraph or _ITEM.match(line)):
            margins.pop()
        was_paragraph, in_paragraph = in_paragraph, False
        if fence := _FENCE.match(text[number].text):
            block, end = _fenced(text, number, fence)
            yield block
        elif line.strip() and not was_paragraph and indent >= margins[-1] + 4:
            while end < len(text) and _within(_unquoted(text[end]).text, margins[-1] + 4):
                end += 1
            yield Block(_dedented([_unquoted(one) for one in text[number:end]]))
        elif line.lstrip().startswith("<!--"):
            end = _next(text, number, "-->") + 1
        elif pre := re.match(r"[ \t]*(?:<\w[^<>]*>)*?<pre[ >]", line):
            end = _next(text, number, "</pre>") + 1
            first = after(_unquoted(text[number]), pre.end() - len("<pre>"))
            yield Block(list(_without_html([first, *text[number + 1 : end]])))
        elif (span := _SPAN.match(line)) and len(span[2].split()) > 3:
            start = _unquoted(text[number]).start
            yield Block([Piece(span[2], start + span.start(2), start + span.end(2))])
        else:
            if item := _ITEM.match(line):
                margins.append(len(item[0].expandtabs(4)) or indent + 4)
            in_paragraph = bool(line.strip()) and not re.match(r" {0,3}(?:#|===|---)", line)
        number = end


def asciidoc(text: Sequence[Piece]) -> Iterator[Block]:
    number, before = 0, ""
    while number < len(text):
        line, end = text[number].text.rstrip(), number + 1
        style = re.match(r"\[(?:source|listing|literal)\b[, ]*([\w-]*)", before)
        language = style[1] if style else ""
        underlines = before[:1].isalnum() and abs(len(before) - len(line)) <= 2
        if fence := _FENCE.match(line) if line.startswith("`") else None:
            block, end = _fenced(text, number, fence)
            yield block
        elif re.fullmatch(r"-{4,}|\.{4,}|/{4,}", line) and not underlines:
            while end < len(text) and text[end].text.rstrip() != line:
                end += 1
            if line[0] != "/":
                yield Block(list(_without_callouts(text[number + 1 : end])), language)
            end += 1
        elif line and not re.match(r"\.\w|\[", line) and (style or _is_literal(line, before)):
            while end < len(text) and text[end].text.strip():
                end += 1
            yield Block(_dedented(text[number:end]), language)
        number, before = end, line if end == number + 1 else ""


def _is_literal(line: str, before: str) -> bool:
    return line[0] in " \t" and before in ("", "+") and not _ITEM.match(line)


def restructured(text: Sequence[Piece]) -> Iterator[Block]:
    number = 0
    while number < len(text):
        line, end = text[number].text.rstrip(), number + 1
        directive, explicit = _DIRECTIVE.match(line), line.lstrip().startswith(".. ")
        comment = explicit and "::" not in line
        if directive or comment or (line.endswith("::") and not explicit):
            item = _ITEM.match(line)
            margin = (item.end() if item else _indent(line)) + 1
            while end < len(text) and _within(text[end].text, margin):
                end += 1
            body = [one for one in text[number + 1 : end] if not re.match(r"\s+:[\w-]+:", one.text)]
            if not comment:
                yield Block(_dedented(body), directive[1] if directive else "")
        number = end


def _fenced(text: Sequence[Piece], number: int, fence: re.Match[str]) -> tuple[Block, int]:
    """The block, and the number of the line after it."""
    depth, marks = fence[1].count(">"), fence[2]
    quote = re.compile(rf"(?:[ \t]*> ?){{{depth}}}")
    body, end = [], number + 1
    while end < len(text) and (prefix := quote.match(text[end].text)):
        line = after(text[end], prefix.end())
        end += 1
        content = line.text.rstrip()
        if content.endswith(marks):  # people also put it behind the last command
            content = content.rstrip(marks[0])
            body.append(Piece(content, line.start, line.start + len(content)))
            break
        body.append(line)
    language = re.match(r"[\w-]*", fence[3].strip())
    return Block(_dedented(body), language[0].lower() if language else ""), end


def _next(text: Sequence[Piece], number: int, mark: str) -> int:
    return next((n for n in range(number, len(text)) if mark in text[n].text), len(text))


def _unquoted(line: Piece) -> Piece:
    quote = _QUOTE.match(line.text)
    return after(line, quote.end() if quote else 0)


def _indent(line: str) -> int:
    return len(line[: len(line) - len(line.lstrip(" \t"))].expandtabs(4))


def _within(line: str, margin: int) -> bool:
    return not line.strip() or _indent(line) >= margin


def _dedented(text: Sequence[Piece]) -> list[Piece]:
    widths = [len(one.text) - len(one.text.lstrip(" \t")) for one in text]
    least = min((n for n, one in zip(widths, text, strict=True) if one.text.strip()), default=0)
    return [after(one, min(least, width)) for one, width in zip(text, widths, strict=True)]


def _without_callouts(text: Sequence[Piece]) -> Iterator[Piece]:
    for line in text:
        if found := _CALLOUT.search(line.text[-200:]):
            length = max(0, len(line.text) - 200) + found.start()
            yield Piece(line.text[:length], line.start, line.start + length)
            yield Piece("\n", line.start + length, line.end)
        else:
            yield line


def _without_html(text: Sequence[Piece]) -> Iterator[Piece]:
    for line in text:
        done = 0
        for found in _HTML.finditer(line.text):
            start, end = line.start + found.start(), line.start + found.end()
            yield Piece(line.text[done : found.start()], line.start + done, start)
            if found[0] == "</pre>":
                return
            plain = unescape(found[0]) if found[0][0] == "&" else "\n" * ("<br" in found[0])
            yield Piece(plain.replace("\xa0", " ").encode().decode("latin-1"), start, end)
            done = found.end()
        yield after(line, done)
