"""Finds the positions of keys and values in a TOML file, as the standard library returns only the values.

This is only meant for text that the library has accepted. For any other text the result is arbitrary,
but the scan still ends."""

from __future__ import annotations

import re
from typing import NamedTuple

TomlPath = tuple[str | int, ...]
"""The keys and list indexes that lead to a value, e.g. `("nodes", 0, "name")`."""
_SPACE = re.compile(r"(?:[ \t\r\n]|#[^\n]*)*")
_BLANK = re.compile(r"[ \t]*")
_STRING = re.compile(
    r'"""(?:\\.|[^\\])*?"{3,5}' r"|'''.*?'{3,5}" r'|"(?:\\.|[^"\\\n])*"' r"|'[^'\n]*'",
    re.DOTALL,
)
"""TOML's four kinds of strings: multi-line and single-line, each in double or single quotes."""
_BARE_KEY = re.compile(r"[A-Za-z0-9_-]+")
_BARE_VALUE = re.compile(r"[^,\]}#\n]+")


class TomlPosition(NamedTuple):
    """A position in the TOML text."""

    line: int
    column: int
    """The column; like the line, it starts at 1."""


class TomlPositions:
    """The positions of all keys and values in a TOML text, by path."""

    def __init__(self, text: str) -> None:
        self._text = text
        self._offset = 0
        self._key_offsets: dict[TomlPath, int] = {}
        self._value_offsets: dict[TomlPath, int] = {}
        # The number of tables seen so far in each array of tables.
        self._table_counts: dict[TomlPath, int] = {}
        self._document()

    def key(self, path: TomlPath) -> TomlPosition:
        """Returns the position of a key or table header. Falls back to the enclosing table, then to the
        beginning of the file."""
        return self._first((self._key_offsets, self._value_offsets), path)

    def value(self, path: TomlPath) -> TomlPosition:
        """Returns the position of a key's value."""
        return self._first((self._value_offsets, self._key_offsets), path)

    def _first(self, maps: tuple[dict[TomlPath, int], ...], path: TomlPath) -> TomlPosition:
        """Returns the position of the path, or of its nearest parent, in the first map that has it."""
        while path:
            for offsets in maps:
                if path in offsets:
                    return self._place(offsets[path])
            path = path[:-1]
        return TomlPosition(1, 1)

    def _place(self, offset: int) -> TomlPosition:
        line = self._text.count("\n", 0, offset) + 1
        return TomlPosition(line, offset - self._text.rfind("\n", 0, offset))

    def _document(self) -> None:
        """Scans the whole text. Each step either advances or ends the document."""
        table: TomlPath = ()
        self._skip(_SPACE)
        while self._offset < len(self._text):
            start = self._offset
            if self._text[start] == "[":
                is_array = self._text.startswith("[[", start)
                self._offset += 2 if is_array else 1
                table = self._resolve_arrays(self._dotted_key())
                if is_array:
                    self._key_offsets.setdefault(table, start)
                    count = self._table_counts.get(table, 0)
                    self._table_counts[table] = count + 1
                    table = (*table, count)
                self._key_offsets.setdefault(table, start)
                self._take("]]" if is_array else "]")
            else:
                self._pair(table)
            self._skip(_SPACE)
            if self._offset == start:
                return

    def _resolve_arrays(self, path: TomlPath) -> TomlPath:
        """Inserts array indexes into a table's path: a table below an array of tables belongs to the last
        table in that array."""
        resolved: TomlPath = ()
        for part in path:
            if resolved in self._table_counts:
                resolved = (*resolved, self._table_counts[resolved] - 1)
            resolved = (*resolved, part)
        return resolved

    def _pair(self, table: TomlPath, depth: int = 0) -> None:
        start = self._offset
        path = (*table, *self._dotted_key())
        self._key_offsets.setdefault(path, start)
        self._skip(_BLANK)
        self._take("=")
        self._skip(_BLANK)
        self._value(path, depth)

    def _dotted_key(self) -> TomlPath:
        parts: list[str] = []
        while True:
            self._skip(_BLANK)
            match = _BARE_KEY.match(self._text, self._offset) or _STRING.match(
                self._text, self._offset
            )
            if not match:
                return tuple(parts)
            parts.append(_unquote(match[0]) if match[0][0] in "\"'" else match[0])
            self._offset = match.end()
            self._skip(_BLANK)
            if not self._take("."):
                return tuple(parts)

    def _value(self, path: TomlPath, depth: int) -> None:
        self._value_offsets.setdefault(path, self._offset)
        if depth > 50:
            # No description is nested this deeply. The scan ends here, to stay below Python's recursion
            # limit.
            self._offset = len(self._text)
        elif self._take("["):
            self._array(path, depth)
        elif self._take("{"):
            self._inline_table(path, depth)
        else:
            match = _STRING.match(self._text, self._offset) or _BARE_VALUE.match(
                self._text, self._offset
            )
            self._offset = match.end() if match else self._offset

    def _array(self, path: TomlPath, depth: int) -> None:
        number = 0
        while True:
            self._skip(_SPACE)
            start = self._offset
            if self._take("]") or start >= len(self._text):
                return
            self._value((*path, number), depth + 1)
            number += 1
            self._skip(_SPACE)
            self._take(",")
            if self._offset == start:
                return

    def _inline_table(self, path: TomlPath, depth: int) -> None:
        while True:
            self._skip(_SPACE)
            start = self._offset
            if self._take("}") or start >= len(self._text):
                return
            self._pair(path, depth + 1)
            self._skip(_SPACE)
            self._take(",")
            if self._offset == start:
                return

    def _skip(self, pattern: re.Pattern[str]) -> None:
        match = pattern.match(self._text, self._offset)
        self._offset = match.end() if match else self._offset

    def _take(self, word: str) -> bool:
        """Skips `word` if it comes next, and returns whether it did."""
        if self._text.startswith(word, self._offset):
            self._offset += len(word)
            return True
        return False


def _unquote(text: str) -> str:
    """Returns a quoted key without its quotes; the TOML library decodes the escapes."""
    from hadoctor.util.toml import tomllib

    try:
        return str(tomllib.loads(f"k = {text}")["k"])
    except tomllib.TOMLDecodeError:
        return text[1:-1]
