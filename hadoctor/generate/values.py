"""Reads single values of a description, and records every error with its place."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from hadoctor.generate.toml_places import Path, Places
from hadoctor.model.address import Literal, parse
from hadoctor.phrase import did_you_mean
from hadoctor.source import suggest
from hadoctor.util.secret import is_secret_name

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
        super().__init__("; ".join(one.message for one in problems))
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
    """Whether the value of a parameter is secret."""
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
