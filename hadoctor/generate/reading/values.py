"""Reads single values from the description of a new cluster (cluster.toml), and records every error with
its position in that file.

The reading continues after an error, so that all errors are reported at once."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from hadoctor.generate.reading.toml_positions import TomlPath, TomlPositions
from hadoctor.model.address import IpLiteral, parse
from hadoctor.phrase import did_you_mean
from hadoctor.spelling import suggest
from hadoctor.util.secret_names import is_secret_name

_CORRECT_KEYS = {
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
"""The correct key for each wrong name that people commonly use."""
_PARAMETER = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,63}")
# A valid value of a parameter: only characters that the crm shell and sh leave alone, and that XML allows.
_VALUE = re.compile(r"[^\x00-\x1f\x7f\"'\\`$\ud800-\udfff\ufffe\uffff]{1,255}")
# Matches `<` or `&` after a character that is not ASCII. Pacemaker 2.1.5 stops escaping a value at the
# first such character, and so would write a CIB that it cannot read.
_UNSTORABLE = re.compile(r"[^\x00-\x7f].*[<&]")
MAX_PROBLEMS = 100
Parameters = tuple[tuple[str, str], ...]


class TextFormat(NamedTuple):
    """The valid form of a text."""

    fits: Callable[[str], object]
    """Returns a true value if a text has the form."""
    expected: str
    """The valid form in words, for error messages."""


class DescriptionProblem(NamedTuple):
    """An error in a description, with its position."""

    line: int
    column: int
    message: str


class DescriptionError(ValueError):
    """The errors in a description."""

    def __init__(self, problems: list[DescriptionProblem]) -> None:
        super().__init__("; ".join(problem.message for problem in problems))
        self.problems = sorted(problems)


class Validator:
    """Validates the values of a description and collects the errors in `problems`.

    The reading methods return a default for an invalid value, so that reading can continue. `path` is the
    TOML path of the value; where a method takes a table, the last part of `path` is the key."""

    def __init__(self, positions: TomlPositions) -> None:
        self._positions = positions
        self.problems: list[DescriptionProblem] = []

    def report_value(self, path: TomlPath, message: str) -> None:
        """Reports an invalid value."""
        if not self.has_too_many_errors:
            self._note(DescriptionProblem(*self._positions.value(path), message))

    def report_key(self, path: TomlPath, message: str) -> None:
        """Reports an invalid key, or something missing in its table."""
        self._note(DescriptionProblem(*self._positions.key(path), message))

    @property
    def has_too_many_errors(self) -> bool:
        """Returns whether the maximum number of errors has been reached."""
        return len(self.problems) >= MAX_PROBLEMS

    def _note(self, problem: DescriptionProblem) -> None:
        if problem not in self.problems and not self.has_too_many_errors:
            self.problems.append(problem)

    def check_keys(self, table: dict[str, Any], path: TomlPath, known: tuple[str, ...]) -> None:
        """Reports each key of a table that is not in `known`."""
        for key in table:
            if self.has_too_many_errors:
                return
            if key not in known:
                correct_key = _CORRECT_KEYS.get(key)
                suggestion = correct_key if correct_key in known else suggest(key, known)
                hint = did_you_mean(suggestion) or f"; known keys: {', '.join(known)}"
                self.report_key((*path, key), f"unknown key '{_truncate(key)}'{hint}")

    def table(self, value: object, path: TomlPath) -> dict[str, Any]:
        if isinstance(value, dict):
            return value
        self.report_value(path, f"{dotted_path(path)} must be a table")
        return {}

    def tables(self, value: object, path: TomlPath) -> list[dict[str, Any]]:
        if isinstance(value, list) and all(isinstance(item, dict) for item in value):
            return value
        form = f"[[{dotted_path(path)}]]" if len(path) == 1 else "[{ key = value }]"
        self.report_value(path, f"{dotted_path(path)} must be a list of tables: {form}")
        return []

    def text(self, table: dict[str, Any], path: TomlPath, form: TextFormat, default: str) -> str:
        """Returns a string that must have the given form. `default` is accepted even if it does not."""
        value = table.get(str(path[-1]), default)
        if isinstance(value, str) and (form.fits(value) or value == default):
            return value
        self.report_value(
            path, f"{dotted_path(path)} cannot be {format_value(value)}; expected {form.expected}"
        )
        return default

    def choice(
        self, table: dict[str, Any], path: TomlPath, words: tuple[str, ...], default: str
    ) -> str:
        """Returns a value that must be one of `words`."""
        value = table.get(str(path[-1]), default)
        if isinstance(value, str) and value in words:
            return value
        hint = did_you_mean(suggest(value, words)) if isinstance(value, str) else ""
        self.report_value(
            path,
            (
                f"{dotted_path(path)} must be"
                f" {' or '.join(map(format_value, words))}, not {format_value(value)}{hint}"
            ),
        )
        return default

    def boolean(self, table: dict[str, Any], path: TomlPath, *, default: bool) -> bool:
        """Returns a value that must be a boolean."""
        value = table.get(str(path[-1]), default)
        if isinstance(value, bool):
            return value
        self.report_value(
            path, f"{dotted_path(path)} must be true or false, not {format_value(value)}"
        )
        return default

    def texts(
        self, table: dict[str, Any], path: TomlPath, form: TextFormat, default: tuple[str, ...]
    ) -> tuple[str, ...]:
        """Returns a list of strings, each of which must have the given form."""
        value = table.get(str(path[-1]), list(default))
        if not isinstance(value, list):
            self.report_value(path, f"{dotted_path(path)} must be a list: [{format_value(value)}]")
            return default
        for number, item in enumerate(value):
            if not isinstance(item, str) or not form.fits(item):
                self.report_value(
                    (*path, number),
                    f"{dotted_path(path)} cannot contain {format_value(item)}; expected {form.expected}",
                )
        return tuple(str(item) for item in value)

    def number(
        self, table: dict[str, Any], path: TomlPath, low: int, high: int, default: int | None
    ) -> int | None:
        value = table.get(str(path[-1]), default)
        is_integer = isinstance(value, int) and not isinstance(value, bool)
        if value is None or (is_integer and low <= value <= high):
            return value
        self.report_value(
            path,
            f"{dotted_path(path)} must be a number from {low} to {high}, not {format_value(value)}",
        )
        return default

    def address(self, value: object, path: TomlPath) -> IpLiteral | None:
        """Returns an IP address that other hosts can reach; None after an error."""
        address = parse_usual_address(value) if isinstance(value, str) else None
        if address is None:
            has_prefix = isinstance(value, str) and is_address(value.partition("/")[0])
            hint = (
                "write it without the prefix"
                if has_prefix
                else "write an IP address such as 10.0.0.1 or fd00::1"
            )
            self.report_value(path, f"{format_value(value)} is not an address: {hint}")
        elif (
            address.loopback
            or address.unspecified
            or address.multicast
            # The broadcast address 255.255.255.255.
            or address.value == 2**32 - 1
        ):
            self.report_value(path, f"{address} is not an address that other hosts can reach")
        elif address.link_local:
            self.report_value(path, f"{address} is link-local: it needs an interface")
        else:
            return address
        return None

    def parameters(self, value: object, path: TomlPath) -> Parameters:
        """Returns the valid pairs of name and value in a table of agent parameters."""
        parameters = []
        for key, raw_value in self.table(value, path).items():
            # Numbers and booleans become text; `lower` turns Python's `True` into `true`.
            text = raw_value if isinstance(raw_value, str) else format_value(raw_value).lower()
            if not _PARAMETER.fullmatch(key):
                self.report_key((*path, key), f"'{_truncate(key)}' is not a parameter name")
            elif not isinstance(raw_value, (str, int)) or not _VALUE.fullmatch(text):
                display = "this value" if is_secret(key) else format_value(raw_value)
                self.report_value(
                    (*path, key),
                    f"{key}: {display} cannot be used: quotes, backslashes, $ and control characters are"
                    " not allowed",
                )
            elif _UNSTORABLE.search(text):
                self.report_value(
                    (*path, key),
                    f"{key}: Pacemaker cannot store '<' or '&' after a letter that is not ASCII",
                )
            else:
                parameters.append((key, text))
        return tuple(parameters)


def is_secret(name: str) -> bool:
    """Returns whether the value of a parameter is secret."""
    return is_secret_name(name.encode())


def parse_usual_address(text: str) -> IpLiteral | None:
    """Returns the address in a text, but only in its usual notation: programs read 10.0.1 as 10.0.0.1,
    which is not what people mean."""
    address = parse(text)
    usual = isinstance(address, IpLiteral) and (address.family == 6 or str(address) == text)
    return address if isinstance(address, IpLiteral) and usual else None


def is_address(text: str) -> bool:
    return parse_usual_address(text) is not None


def dotted_path(path: TomlPath) -> str:
    return ".".join(str(part) for part in path if isinstance(part, str))


def format_value(value: object) -> str:
    if isinstance(value, str):
        return _truncate(f"'{value}'")
    try:
        return _truncate(repr(value))
    # Python refuses to print an integer with thousands of digits.
    except ValueError:
        return "that number"


def _truncate(text: str) -> str:
    return text if len(text) <= 60 else text[:59] + "…"


IDENTIFIER = TextFormat(
    re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,63}").fullmatch,
    "a letter, then letters, digits, '_', '-' and '.'",
)
