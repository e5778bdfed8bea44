"""Holds the text of an open file, and converts between byte offsets and the editor's positions."""

from __future__ import annotations

import os
import re
from bisect import bisect_right
from functools import cached_property
from urllib.parse import unquote, urlsplit

from hadoctor.cli.lsp.protocol import Json, required_field
from hadoctor.collect.inputs.notations import CIB, NOTATIONS, notation_by_name, recognise
from hadoctor.source import Source, Span


class OpenDocument:
    """One version of an open file. It converts positions: hadoctor counts bytes, but editors count lines
    and UTF-16 code units."""

    def __init__(self, uri: str, version: int, text: str) -> None:
        self.uri = uri
        self.version = version
        parts = urlsplit(uri)
        self.path = unquote(parts.path, errors="surrogateescape")
        self.local = parts.scheme == "file" and os.path.isabs(self.path)
        """Whether the file has a folder on this machine, with settings and related files."""
        # Lone surrogates cannot be encoded, and are replaced. U+DC80 to U+DCFF stay, as `surrogateescape`
        # uses them for bytes that are not UTF-8.
        self.data = _encode(re.sub("[\ud800-\udc7f\udd00-\udfff]", "\ufffd", text))
        self.source = Source(self.path, self.data)

    @cached_property
    def language(self) -> str:
        """Returns the language of the text, or an empty string if hadoctor does not check it. The file name
        decides while there is too little text."""
        kind, name = recognise(self.path, self.data).kind, os.path.basename(self.path)
        named = notation_by_name(name) or (CIB if name.endswith("cib.xml") else "")
        return kind if kind in NOTATIONS else named

    @cached_property
    def _starts(self) -> list[int]:
        # These are the offsets at which lines start. The protocol ends a line at any CR, but Neovim keeps a
        # stray one within its line. So CR only counts as a line end in a text without any LF.
        line_end = b"\n" if b"\n" in self.data else b"\r"
        return [0, *(match.end() for match in re.finditer(line_end, self.data))]

    def line_of(self, offset: int) -> int:
        """Returns the number of the line with an offset, counted from 0."""
        return bisect_right(self._starts, offset) - 1

    def line_start(self, line: int) -> int:
        return self._starts[max(line, 0)] if line < len(self._starts) else len(self.data)

    def _line(self, line: int) -> bytes:
        return self.data[self.line_start(line) : self.line_start(line + 1)].rstrip(b"\r\n")

    def offset(self, position: Json) -> int:
        """Returns the byte offset of an editor's position. A position beyond the end of a line means its
        end."""
        line, units = (
            required_field(position, "line", int),
            required_field(position, "character", int),
        )
        before = []
        for character in _decode(self._line(line)):
            units -= _utf16_length(character)
            if units < 0:
                break
            before.append(character)
        return self.line_start(line) + len(_encode("".join(before)))

    def range(self, start: int, end: int) -> Json:
        return {"start": self._position(start), "end": self._position(end)}

    def _position(self, offset: int) -> Json:
        line = self.line_of(offset)
        before = self.data[self.line_start(line) : offset].rstrip(b"\r")
        return {"line": line, "character": _utf16_length(_decode(before))}

    def locate(self, span: Span) -> tuple[int, int]:
        """Returns the offsets of a span in this document, without a trailing line end."""
        marked = span.source.data[span.start : span.end].rstrip(b"\r\n")
        if span.source.data == self.data:
            return span.start, span.start + len(marked)
        # The span is in a copy of the text, from which hadoctor has removed the damage done by a mail
        # program or a terminal. That copy has the same lines, but other columns. So the marked text is
        # searched in its line, and the whole line is used unless there is exactly one match.
        start, line = self.line_start(span.line - 1), self._line(span.line - 1)
        if line.count(marked) != 1:
            return start, start + len(line)
        start += line.index(marked)
        return start, start + len(marked)


def _encode(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _decode(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _utf16_length(text: str) -> int:
    return len(text.encode("utf-16-le", "surrogatepass")) // 2
