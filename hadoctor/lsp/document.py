"""One version of an open file. hadoctor counts bytes; editors count lines and UTF-16 code units."""

from __future__ import annotations

import os
import re
from bisect import bisect_right
from functools import cached_property
from urllib.parse import unquote, urlsplit

from hadoctor.inputs.language import CIB, NOTATIONS, by_name, recognise
from hadoctor.lsp.rpc import Json, field
from hadoctor.source import Source, Span


class Document:
    def __init__(self, uri: str, version: int, text: str) -> None:
        self.uri = uri
        self.version = version
        parts = urlsplit(uri)
        self.path = unquote(parts.path, errors="surrogateescape")
        self.local = parts.scheme == "file" and os.path.isabs(self.path)
        """Whether it has a folder on this machine, with settings and related files."""
        self.data = _encoded(re.sub("[\ud800-\udc7f\udd00-\udfff]", "\ufffd", text))
        self.source = Source(self.path, self.data)

    @cached_property
    def language(self) -> str:
        """Empty for other files. The name decides while there is too little text."""
        kind, name = recognise(self.path, self.data).kind, os.path.basename(self.path)
        named = by_name(name) or (CIB if name.endswith("cib.xml") else "")
        return kind if kind in NOTATIONS else named

    @cached_property
    def _starts(self) -> list[int]:
        # The protocol ends a line at any CR, but Neovim keeps a stray one within its line.
        line_end = b"\n" if b"\n" in self.data else b"\r"
        return [0, *(match.end() for match in re.finditer(line_end, self.data))]

    def line_of(self, offset: int) -> int:
        """The first line is 0."""
        return bisect_right(self._starts, offset) - 1

    def line_start(self, line: int) -> int:
        return self._starts[max(line, 0)] if line < len(self._starts) else len(self.data)

    def _line(self, line: int) -> bytes:
        return self.data[self.line_start(line) : self.line_start(line + 1)].rstrip(b"\r\n")

    def offset(self, position: Json) -> int:
        """A position beyond the end of a line means its end."""
        line, units = field(position, "line", int), field(position, "character", int)
        before = []
        for character in _decoded(self._line(line)):
            units -= _units(character)
            if units < 0:
                break
            before.append(character)
        return self.line_start(line) + len(_encoded("".join(before)))

    def range(self, start: int, end: int) -> Json:
        return {"start": self._position(start), "end": self._position(end)}

    def _position(self, offset: int) -> Json:
        line = self.line_of(offset)
        before = self.data[self.line_start(line) : offset].rstrip(b"\r")
        return {"line": line, "character": _units(_decoded(before))}

    def locate(self, span: Span) -> tuple[int, int]:
        """The offsets of a span, without a line end at its end."""
        marked = span.source.data[span.start : span.end].rstrip(b"\r\n")
        if span.source.data == self.data:
            return span.start, span.start + len(marked)
        # A text that was restored from a mail or a terminal has the same lines, but other columns.
        start, line = self.line_start(span.line - 1), self._line(span.line - 1)
        if line.count(marked) != 1:
            return start, start + len(line)
        start += line.index(marked)
        return start, start + len(marked)


def _encoded(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _decoded(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _units(text: str) -> int:
    return len(text.encode("utf-16-le", "surrogatepass")) // 2
