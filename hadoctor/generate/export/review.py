"""Finds the text in an exported file that is not known to be public, and so may have a secret."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.generate.export.result import ExportedFile
from hadoctor.model.public import parts_of
from hadoctor.source import Source

_NVPAIR_NAME = re.compile(rb"<nvpair\b[^<>]*?\sname=\"([\w.#-]+)\"")
_SETTING_NAME = re.compile(rb"([A-Za-z][\w.-]*)(?:=\"[^\"]*|=|: .*)\Z")
"""Matches the start of a line up to a place within the value of a setting."""


class FreeText(NamedTuple):
    line: int
    what: str
    """The name of a setting, or the kind of text. It is never a part of the text."""


def new_free_text(file: ExportedFile) -> Iterator[FreeText]:
    """Yields the places with free text, except in the lines that the file had before."""
    source, known = Source(file.name, file.data), set((file.previous or b"").splitlines())
    places = []
    for part in parts_of(file.data, file.name):
        start = file.data.rfind(b"\n", 0, part.start) + 1
        line = file.data[start : file.data.find(b"\n", part.end) + 1 or None].rstrip(b"\r\n")
        if part.is_public or line in known or not file.data[part.start : part.end].strip(b"*\"' "):
            continue
        setting = _SETTING_NAME.search(line, 0, part.start - start)
        if setting and setting[1] == b"value":
            setting = _NVPAIR_NAME.search(line) or setting
        what = "a comment" if part.is_prose else setting[1].decode() if setting else "a value"
        places.append(FreeText(source.line_number(part.start), what))
    yield from dict.fromkeys(places)
