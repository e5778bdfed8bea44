"""Reads single values of a description, and records every error with its place."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from hadoctor.model.address import Literal, parse
from hadoctor.phrase import did_you_mean
from hadoctor.source import suggest
from hadoctor.util.secrets import is_secret_name

_MEANT = {
    "ip": "addresses",
    "vip": "addresses",
    "vips": "addresses",
    "services": "addresses",
    "resources": "addresses",
    "stonith": "fencing",
    "ntp": "time_servers",
    "encrypted": "encryption",
    "params": "parameters",
    "options": "parameters",
}
"""Names that people use for a key."""
_PARAMETER = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,63}")
# Characters that the crm shell and sh leave alone, and that XML allows.
_VALUE = re.compile(r"[^\x00-\x1f\x7f\"'\\`$\ud800-\udfff\ufffe\uffff]{1,255}")
# Pacemaker 2.1.5 escapes nothing after the first character that is not ASCII, and so writes a CIB
# that it cannot read.
_UNREADABLE = re.compile(r"[^\x00-\x7f].*[<&]")
MOST_PROBLEMS = 100
Parameters = tuple[tuple[str, str], ...]


class Form(NamedTuple):
    """The valid form of a text."""

    fits: Callable[[str], object]
    words: str
    """The same in words."""


class Problem(NamedTuple):
    line: int
    column: int
    message: str


class DescriptionError(ValueError):
    """The errors in a description."""

    def __init__(self, problems: list[Problem]) -> None:
        super().__init__("; ".join(problem.message for problem in problems))
        self.problems = sorted(problems)


class Values:
    def __init__(self, places: Places) -> None:
        self._places = places
        self.problems: list[Problem] = []

    def bad(self, path: Path, message: str) -> None:
        """Reports an invalid value."""
        if not self.full:
            self._note(Problem(*self._places.value(path), message))

    def bad_key(self, path: Path, message: str) -> None:
        """Reports an invalid key, or something missing in its table."""
        self._note(Problem(*self._places.key(path), message))

    @property
    def full(self) -> bool:
        """There are more errors than anybody reads."""
        return len(self.problems) >= MOST_PROBLEMS

    def _note(self, problem: Problem) -> None:
        if problem not in self.problems and not self.full:
            self.problems.append(problem)

    def keys(self, table: dict[str, Any], path: Path, known: tuple[str, ...]) -> None:
        for key in table:
            if self.full:
                return
            if key not in known:
                other = _MEANT.get(key)
                near = other if other in known else suggest(key, known)
                hint = did_you_mean(near) or f"; known keys: {', '.join(known)}"
                self.bad_key((*path, key), f"unknown key '{_short(key)}'{hint}")

    def table(self, value: object, path: Path) -> dict[str, Any]:
        if isinstance(value, dict):
            return value
        self.bad(path, f"{named(path)} must be a table")
        return {}

    def tables(self, value: object, path: Path) -> list[dict[str, Any]]:
        if isinstance(value, list) and all(isinstance(one, dict) for one in value):
            return value
        form = f"[[{named(path)}]]" if len(path) == 1 else "[{ key = value }]"
        self.bad(path, f"{named(path)} must be a list of tables: {form}")
        return []

    def text(self, table: dict[str, Any], path: Path, form: Form, default: str) -> str:
        value = table.get(str(path[-1]), default)
        if isinstance(value, str) and (form.fits(value) or value == default):
            return value
        self.bad(path, f"{named(path)} cannot be {shown(value)}; expected {form.words}")
        return default

    def word(self, table: dict[str, Any], path: Path, words: tuple[str, ...], default: str) -> str:
        value = table.get(str(path[-1]), default)
        if isinstance(value, str) and value in words:
            return value
        hint = did_you_mean(suggest(value, words)) if isinstance(value, str) else ""
        self.bad(
            path,
            f"{named(path)} must be {' or '.join(map(shown, words))}, not {shown(value)}{hint}",
        )
        return default

    def switch(self, table: dict[str, Any], path: Path, *, default: bool) -> bool:
        value = table.get(str(path[-1]), default)
        if isinstance(value, bool):
            return value
        self.bad(path, f"{named(path)} must be true or false, not {shown(value)}")
        return default

    def texts(
        self, table: dict[str, Any], path: Path, form: Form, default: tuple[str, ...]
    ) -> tuple[str, ...]:
        value = table.get(str(path[-1]), list(default))
        if not isinstance(value, list):
            self.bad(path, f"{named(path)} must be a list: [{shown(value)}]")
            return default
        for number, one in enumerate(value):
            if not isinstance(one, str) or not form.fits(one):
                self.bad(
                    (*path, number),
                    f"{named(path)} cannot contain {shown(one)}; expected {form.words}",
                )
        return tuple(str(one) for one in value)

    def number(
        self, table: dict[str, Any], path: Path, low: int, high: int, default: int | None
    ) -> int | None:
        value = table.get(str(path[-1]), default)
        whole = isinstance(value, int) and not isinstance(value, bool)
        if value is None or (whole and low <= value <= high):
            return value
        self.bad(path, f"{named(path)} must be a number from {low} to {high}, not {shown(value)}")
        return default

    def address(self, value: object, path: Path) -> Literal | None:
        found = literal(value) if isinstance(value, str) else None
        if found is None:
            length = isinstance(value, str) and is_address(value.partition("/")[0])
            hint = (
                "write it without the prefix"
                if length
                else "write an IP address such as 10.0.0.1 or fd00::1"
            )
            self.bad(path, f"{shown(value)} is not an address: {hint}")
        elif found.loopback or found.unspecified or found.multicast or found.value == 2**32 - 1:
            self.bad(path, f"{found} is not an address that other hosts can reach")
        elif found.family == 6 and found.value >> 118 == 0xFE80 >> 6:
            self.bad(path, f"{found} is link-local: it needs an interface")
        else:
            return found
        return None

    def parameters(self, value: object, path: Path) -> Parameters:
        found = []
        for key, one in self.table(value, path).items():
            text = one if isinstance(one, str) else shown(one).lower()
            if not _PARAMETER.fullmatch(key):
                self.bad_key((*path, key), f"'{_short(key)}' is not a parameter name")
            elif not isinstance(one, (str, int)) or not _VALUE.fullmatch(text):
                what = "this value" if is_secret(key) else shown(one)
                self.bad(
                    (*path, key),
                    f"{key}: {what} cannot be used: quotes, backslashes, $ and control characters are"
                    " not allowed",
                )
            elif _UNREADABLE.search(text):
                self.bad(
                    (*path, key),
                    f"{key}: Pacemaker cannot store '<' or '&' after a letter that is not ASCII",
                )
            else:
                found.append((key, text))
        return tuple(found)


def is_secret(name: str) -> bool:
    """Returns whether the value of a parameter is secret."""
    return is_secret_name(name.encode())


def literal(text: str) -> Literal | None:
    """An address in its usual notation: programs read 10.0.1 as 10.0.0.1, which is not what people
    mean."""
    found = parse(text)
    usual = isinstance(found, Literal) and (found.family == 6 or str(found) == text)
    return found if isinstance(found, Literal) and usual else None


def is_address(text: str) -> bool:
    return literal(text) is not None


def named(path: Path) -> str:
    return ".".join(str(part) for part in path if isinstance(part, str))


def shown(value: object) -> str:
    if isinstance(value, str):
        return _short(f"'{value}'")
    try:
        return _short(repr(value))
    except ValueError:  # a number with more digits than Python prints
        return "that number"


def _short(text: str) -> str:
    return text if len(text) <= 60 else text[:59] + "…"


# Finds the positions of keys and values in a TOML file, as the standard library returns only the
# values.
#
# Only meant for text that the library has accepted. For any other text the result is arbitrary, but
# the scan still ends.

Path = tuple[str | int, ...]
_SPACE = re.compile(r"(?:[ \t\r\n]|#[^\n]*)*")
_BLANK = re.compile(r"[ \t]*")
_STRING = re.compile(
    r'"""(?:\\.|[^\\])*?"{3,5}' r"|'''.*?'{3,5}" r'|"(?:\\.|[^"\\\n])*"' r"|'[^'\n]*'",
    re.DOTALL,
)
_BARE_KEY = re.compile(r"[A-Za-z0-9_-]+")
_BARE_VALUE = re.compile(r"[^,\]}#\n]+")


class At(NamedTuple):
    line: int
    column: int
    """Both start at 1."""


class Places:
    def __init__(self, text: str) -> None:
        self._text = text
        self._at = 0
        self._keys: dict[Path, int] = {}
        self._values: dict[Path, int] = {}
        self._counts: dict[Path, int] = {}
        self._document()

    def key(self, path: Path) -> At:
        """The position of a key or a table's head, otherwise of the enclosing table; the beginning
        of the file if nothing is known."""
        return self._first((self._keys, self._values), path)

    def value(self, path: Path) -> At:
        """The position of a key's value."""
        return self._first((self._values, self._keys), path)

    def _first(self, maps: tuple[dict[Path, int], ...], path: Path) -> At:
        while path:
            for places in maps:
                if path in places:
                    return self._place(places[path])
            path = path[:-1]
        return At(1, 1)

    def _place(self, offset: int) -> At:
        line = self._text.count("\n", 0, offset) + 1
        return At(line, offset - self._text.rfind("\n", 0, offset))

    # --- the scanner: each step advances or ends the document

    def _document(self) -> None:
        table: Path = ()
        self._skip(_SPACE)
        while self._at < len(self._text):
            start = self._at
            if self._text[start] == "[":
                several = self._text.startswith("[[", start)
                self._at += 2 if several else 1
                table = self._under(self._dotted())
                if several:
                    self._keys.setdefault(table, start)
                    count = self._counts.get(table, 0)
                    self._counts[table] = count + 1
                    table = (*table, count)
                self._keys.setdefault(table, start)
                self._take("]]" if several else "]")
            else:
                self._pair(table)
            self._skip(_SPACE)
            if self._at == start:
                return

    def _under(self, path: Path) -> Path:
        """A table below a list of tables belongs to the last table in that list."""
        found: Path = ()
        for part in path:
            if found in self._counts:
                found = (*found, self._counts[found] - 1)
            found = (*found, part)
        return found

    def _pair(self, table: Path, depth: int = 0) -> None:
        start = self._at
        path = (*table, *self._dotted())
        self._keys.setdefault(path, start)
        self._skip(_BLANK)
        self._take("=")
        self._skip(_BLANK)
        self._value(path, depth)

    def _dotted(self) -> Path:
        parts: list[str] = []
        while True:
            self._skip(_BLANK)
            found = _BARE_KEY.match(self._text, self._at) or _STRING.match(self._text, self._at)
            if not found:
                return tuple(parts)
            parts.append(_unquoted(found[0]) if found[0][0] in "\"'" else found[0])
            self._at = found.end()
            self._skip(_BLANK)
            if not self._take("."):
                return tuple(parts)

    def _value(self, path: Path, depth: int) -> None:
        self._values.setdefault(path, self._at)
        if depth > 50:
            self._at = len(self._text)
        elif self._take("["):
            self._array(path, depth)
        elif self._take("{"):
            self._inline(path, depth)
        else:
            found = _STRING.match(self._text, self._at) or _BARE_VALUE.match(self._text, self._at)
            self._at = found.end() if found else self._at

    def _array(self, path: Path, depth: int) -> None:
        number = 0
        while True:
            self._skip(_SPACE)
            start = self._at
            if self._take("]") or start >= len(self._text):
                return
            self._value((*path, number), depth + 1)
            number += 1
            self._skip(_SPACE)
            self._take(",")
            if self._at == start:
                return

    def _inline(self, path: Path, depth: int) -> None:
        while True:
            self._skip(_SPACE)
            start = self._at
            if self._take("}") or start >= len(self._text):
                return
            self._pair(path, depth + 1)
            self._skip(_SPACE)
            self._take(",")
            if self._at == start:
                return

    def _skip(self, form: re.Pattern[str]) -> None:
        found = form.match(self._text, self._at)
        self._at = found.end() if found else self._at

    def _take(self, word: str) -> bool:
        if self._text.startswith(word, self._at):
            self._at += len(word)
            return True
        return False


def _unquoted(text: str) -> str:
    """A quoted key; the library decodes the escapes."""
    from hadoctor.util.compat import tomllib

    try:
        return str(tomllib.loads(f"k = {text}")["k"])
    except tomllib.TOMLDecodeError:
        return text[1:-1]
