"""Finds the code blocks in Markdown, AsciiDoc and reStructuredText."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from html import unescape
from typing import NamedTuple

from hadoctor.source import Source, Span
from hadoctor.syntax.derived import Piece, copied_piece


def code_blocks(source: Source) -> list[CodeBlock]:
    """Returns the code blocks of a document, using the markup language that its name indicates."""
    name, lines = source.name.lower(), split_lines(source)
    find = rst_blocks if name.endswith(".rst") else markdown_blocks
    blocks = (asciidoc_blocks if name.endswith((".adoc", ".asciidoc")) else find)(lines)
    return [block for block in blocks if block.pieces]


_FENCE = re.compile(r"([ \t>]*(?:(?:[-*+]|\d{1,3}[.)])[ \t]+)?)(`{3,}|~{3,}(?!~))([^`]*)\Z")
_LIST_ITEM = re.compile(r"[ \t]*(?:[-*+]|\d{1,3}[.)])[ \t]{1,4}(?=\S)|(?=!!! |\?\?\?\+? |=== \")")
"""The marker of a list item, or the beginning of an indented box or tab of MkDocs (`!!!`, `???`, `===`)."""
_BLOCK_QUOTE = re.compile(r"(?: {0,3}> ?)*")
_INLINE_CODE = re.compile(r"[ \t]*(`{1,3})([^`]+)\1\s*\Z")
_HTML = re.compile(r"</?(?:pre|code|span|b|i|em|strong|a|br)\b[^<>]*>|&#?\w{2,8};")
HTML_ENTITY = re.compile(r"&(?:lt|gt|quot|amp|nbsp);")
_DIRECTIVE = re.compile(r"[ \t]*\.\. +(?:code-block|code|sourcecode|parsed-literal):: *(\S*)")
_CALLOUT = re.compile(r"(?<![ \t])[ \t]+(?:# ?)?<(?:\d+|\.)>(?= *(?:<\d+> *)*\s*\Z)")
"""A numbered mark of AsciiDoc at the end of a code line, such as `<1>`."""
_SUPPRESSION_COMMENT = re.compile(r"[ \t>]*(?:<!--|//|\.\.)[ \t]*(hadoctor:[^\n]*)")


class CodeBlock(NamedTuple):
    """A code block of a document."""

    pieces: Sequence[Piece]
    """Its text, without the markup and the indentation."""
    language: str = ""
    """The language that the markup names for it, if any."""


def split_lines(source: Source) -> list[Piece]:
    """Returns the lines of a text as pieces, without the byte order mark of UTF-8."""
    start = 3 if source.data.startswith(b"\xef\xbb\xbf") else 0
    matches = re.compile(rb"[^\n]*\n|[^\n]+").finditer(source.data, start)
    return [copied_piece(source, *line.span()) for line in matches]


def drop_prefix(line: Piece, width: int) -> Piece:
    """Returns a line without its first `width` characters."""
    return Piece(line.text[width:], line.start + width, line.end)


def find_suppression_comments(source: Source) -> Iterator[tuple[str, Span]]:
    """Yields the text and the place of each `hadoctor:` comment, in any of the three markup languages."""
    if b"hadoctor:" not in source.data:
        return
    for line in split_lines(source):
        if match := _SUPPRESSION_COMMENT.match(line.text):
            at = source.span(line.start + match.start(1), line.start + len(line.text.rstrip()))
            yield match[1].partition("-->")[0].strip(), at


def markdown_blocks(lines: Sequence[Piece]) -> Iterator[CodeBlock]:
    """Yields the code blocks of Markdown: fenced, indented, in `<pre>`, or inline code that fills a
    line."""
    # Code is indented by 4 more than the text of the list item that it is in.
    number, item_indents, in_paragraph = 0, [0], False
    while number < len(lines):
        line = _without_block_quote(lines[number]).text
        indent, end = _indent(line), number + 1
        while (
            line.strip()
            and indent < item_indents[-1]
            and (not in_paragraph or _LIST_ITEM.match(line))
        ):
            item_indents.pop()
        was_paragraph, in_paragraph = in_paragraph, False
        if fence := _FENCE.match(lines[number].text):
            block, end = _fenced_block(lines, number, fence)
            yield block
        elif line.strip() and not was_paragraph and indent >= item_indents[-1] + 4:
            while end < len(lines) and _is_indented(
                _without_block_quote(lines[end]).text, item_indents[-1] + 4
            ):
                end += 1
            yield CodeBlock(
                _dedented([_without_block_quote(body_line) for body_line in lines[number:end]])
            )
        elif line.lstrip().startswith("<!--"):
            end = _find_line(lines, number, "-->") + 1
        elif pre := re.match(r"[ \t]*(?:<\w[^<>]*>)*?<pre[ >]", line):
            end = _find_line(lines, number, "</pre>") + 1
            first = drop_prefix(_without_block_quote(lines[number]), pre.end() - len("<pre>"))
            yield CodeBlock(list(without_html([first, *lines[number + 1 : end]])))
        elif (span := _INLINE_CODE.match(line)) and len(span[2].split()) > 3:
            # Shorter inline code, of up to three words, is not taken for a command.
            start = _without_block_quote(lines[number]).start
            yield CodeBlock([Piece(span[2], start + span.start(2), start + span.end(2))])
        else:
            if item := _LIST_ITEM.match(line):
                item_indents.append(len(item[0].expandtabs(4)) or indent + 4)
            in_paragraph = bool(line.strip()) and not re.match(r" {0,3}(?:#|===|---)", line)
        number = end


def asciidoc_blocks(lines: Sequence[Piece]) -> Iterator[CodeBlock]:
    """Yields the code blocks of AsciiDoc: fenced, between `----` or `....`, or literal paragraphs."""
    number, before = 0, ""
    while number < len(lines):
        line, end = lines[number].text.rstrip(), number + 1
        style = re.match(r"\[(?:source|listing|literal)\b[, ]*([\w-]*)", before)
        language = style[1] if style else ""
        # Dashes of about the length of the line before them underline a heading.
        underlines = before[:1].isalnum() and abs(len(before) - len(line)) <= 2
        if fence := _FENCE.match(line) if line.startswith("`") else None:
            block, end = _fenced_block(lines, number, fence)
            yield block
        elif re.fullmatch(r"-{4,}|\.{4,}|/{4,}", line) and not underlines:
            while end < len(lines) and lines[end].text.rstrip() != line:
                end += 1
            # Slashes enclose a comment.
            if line[0] != "/":
                yield CodeBlock(list(_without_callouts(lines[number + 1 : end])), language)
            end += 1
        elif line and not re.match(r"\.\w|\[", line) and (style or _is_literal(line, before)):
            while end < len(lines) and lines[end].text.strip():
                end += 1
            yield CodeBlock(_dedented(lines[number:end]), language)
        number, before = end, line if end == number + 1 else ""


def _is_literal(line: str, before: str) -> bool:
    """Returns whether a line begins a literal paragraph of AsciiDoc: it is indented, and the line `before`
    it is empty or continues a list item (`+`)."""
    return line[0] in " \t" and before in ("", "+") and not _LIST_ITEM.match(line)


def rst_blocks(lines: Sequence[Piece]) -> Iterator[CodeBlock]:
    """Yields the code blocks of reStructuredText: the indented text after a code directive or after
    `::`."""
    number = 0
    while number < len(lines):
        line, end = lines[number].text.rstrip(), number + 1
        directive, explicit = _DIRECTIVE.match(line), line.lstrip().startswith(".. ")
        comment = explicit and "::" not in line
        if directive or comment or (line.endswith("::") and not explicit):
            item = _LIST_ITEM.match(line)
            margin = (item.end() if item else _indent(line)) + 1
            while end < len(lines) and _is_indented(lines[end].text, margin):
                end += 1
            # Lines such as `:linenos:` are options of the directive.
            body = [
                piece
                for piece in lines[number + 1 : end]
                if not re.match(r"\s+:[\w-]+:", piece.text)
            ]
            if not comment:
                yield CodeBlock(_dedented(body), directive[1] if directive else "")
        number = end


def _fenced_block(
    lines: Sequence[Piece], number: int, fence: re.Match[str]
) -> tuple[CodeBlock, int]:
    """Returns the fenced block that begins at line `number`, and the number of the line after it."""
    depth, marks = fence[1].count(">"), fence[2]
    quote = re.compile(rf"(?:[ \t]*> ?){{{depth}}}")
    body, end = [], number + 1
    while end < len(lines) and (prefix := quote.match(lines[end].text)):
        line = drop_prefix(lines[end], prefix.end())
        end += 1
        content = line.text.rstrip()
        # People also put the closing fence at the end of the last command.
        if content.endswith(marks):
            content = content.rstrip(marks[0])
            body.append(Piece(content, line.start, line.start + len(content)))
            break
        body.append(line)
    language = re.match(r"[\w-]*", fence[3].strip())
    return CodeBlock(_dedented(body), language[0].lower() if language else ""), end


def _find_line(lines: Sequence[Piece], number: int, mark: str) -> int:
    """Returns the number of the first line from `number` on that contains `mark`."""
    return next((n for n in range(number, len(lines)) if mark in lines[n].text), len(lines))


def _without_block_quote(line: Piece) -> Piece:
    quote = _BLOCK_QUOTE.match(line.text)
    return drop_prefix(line, quote.end() if quote else 0)


def _indent(line: str) -> int:
    return len(line[: len(line) - len(line.lstrip(" \t"))].expandtabs(4))


def _is_indented(line: str, margin: int) -> bool:
    return not line.strip() or _indent(line) >= margin


def _dedented(lines: Sequence[Piece]) -> list[Piece]:
    widths = [len(line.text) - len(line.text.lstrip(" \t")) for line in lines]
    least = min(
        (width for width, line in zip(widths, lines, strict=True) if line.text.strip()), default=0
    )
    return [drop_prefix(line, min(least, width)) for line, width in zip(lines, widths, strict=True)]


def _without_callouts(lines: Sequence[Piece]) -> Iterator[Piece]:
    for line in lines:
        if callout := _CALLOUT.search(line.text[-200:]):
            length = max(0, len(line.text) - 200) + callout.start()
            yield Piece(line.text[:length], line.start, line.start + length)
            yield Piece("\n", line.start + length, line.end)
        else:
            yield line


def without_html(lines: Sequence[Piece], pattern: re.Pattern[str] = _HTML) -> Iterator[Piece]:
    for line in lines:
        position = 0
        for markup in pattern.finditer(line.text):
            start, end = line.start + markup.start(), line.start + markup.end()
            yield Piece(line.text[position : markup.start()], line.start + position, start)
            if markup[0] == "</pre>":
                return
            if markup[0][0] == "&":
                plain = unescape(markup[0])
            else:
                plain = "\n" if "<br" in markup[0] else ""
            yield Piece(plain.replace("\xa0", " ").encode().decode("latin-1"), start, end)
            position = markup.end()
        yield drop_prefix(line, position)
