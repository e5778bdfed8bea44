"""Reads single values from the description of a new cluster (cluster.toml), and records every error with
its position in that file.

The reading continues after an error, so that all errors are reported at once."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from hadoctor.model.address import IpLiteral, parse
from hadoctor.phrase import did_you_mean
from hadoctor.source import suggest
from hadoctor.util.formats import DESCRIPTION, Format
from hadoctor.util.secrets import is_secret_name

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
    from hadoctor.util.compat import tomllib

    try:
        return str(tomllib.loads(f"k = {text}")["k"])
    except tomllib.TOMLDecodeError:
        return text[1:-1]


def to_toml(data: Mapping[str, Any], kind: Format = DESCRIPTION) -> str:
    """Returns the data as TOML: plain values first, then nested tables and arrays of tables. The text
    begins with the comment that marks the file format `kind`."""
    return kind.mark_comment + "\n".join(_table(data, ())).strip("\n") + "\n"


def without_secrets(text: str) -> str:
    """Returns the description with its secrets emptied. `Validator.parameters` rejects empty values, so the
    result cannot be used until they are filled in."""
    from hadoctor.util.compat import tomllib

    return to_toml(_empty_secrets(tomllib.loads(text)))


def _empty_secrets(value: Any, key: str = "") -> Any:
    if isinstance(value, Mapping):
        return {name: _empty_secrets(item, name) for name, item in value.items()}
    if isinstance(value, list):
        return [_empty_secrets(item) for item in value]
    return "" if is_secret(key) else value


def _table(data: Mapping[str, Any], path: tuple[str, ...]) -> Iterator[str]:
    for key, value in data.items():
        if not _is_table(value):
            yield f"{_key(key)} = {_value(value)}"
    for key, value in data.items():
        child_path = (*path, key)
        name = ".".join(map(_key, child_path))
        if isinstance(value, Mapping):
            # A table that contains only other tables needs no header of its own.
            if not value or not all(map(_is_table, value.values())):
                yield from ("", f"[{name}]")
            yield from _table(value, child_path)
        elif _is_table(value):
            for item in value:
                yield from ("", f"[[{name}]]")
                yield from _table(item, child_path)


def _is_table(value: Any) -> bool:
    """Returns whether a value is a table or an array of tables."""
    if isinstance(value, Mapping):
        return True
    is_filled_list = isinstance(value, (list, tuple)) and bool(value)
    return is_filled_list and all(isinstance(item, Mapping) for item in value)


def _key(key: str) -> str:
    is_bare = key.isascii() and key.replace("-", "").replace("_", "").isalnum()
    return key if is_bare else _string(key)


def _value(value: Any) -> str:
    if isinstance(value, Mapping):
        pairs = (f"{_key(key)} = {_value(item)}" for key, item in value.items())
        return "{" + ", ".join(pairs) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(_value(item) for item in value) + "]"
    return _string(value) if isinstance(value, str) else json.dumps(value)


def _string(text: str) -> str:
    """Returns a TOML string, whose escapes are nearly those of JSON. Non-ASCII characters are not escaped,
    because JSON would write those beyond 16 bits as surrogate pairs, which TOML rejects. DEL must be
    escaped in TOML, but JSON leaves it alone."""
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


TomlTable = dict[str, Any]


class DescriptionOptions(NamedTuple):
    """The command line options of `generate` that describe the cluster."""

    name: str | None = None
    nodes: Sequence[str] = ()
    """Each is NAME=ADDRESS, with several addresses separated by commas."""
    addresses: Sequence[str] = ()
    """The floating IPs; each is NAME=IP or NAME=IP/PREFIX."""
    services: Sequence[str] = ()
    """Each is ADDRESS=AGENT or ADDRESS=none."""
    transport: str | None = None
    device: str | None = None
    """The host of the quorum device."""
    fencing: str | None = None
    """The fence agent."""
    fence_options: Sequence[str] = ()
    """Each is KEY=VALUE or NODE:KEY=VALUE."""
    firewall: str | None = None
    distribution: str | None = None


def with_options(data: TomlTable, options: DescriptionOptions) -> TomlTable | str:
    """Adds the options to the description; they replace nodes and addresses with the same name.
    Returns an error text for an invalid option."""
    merged = {**data}
    cluster = {"name": options.name, "transport": options.transport}
    _update_table(merged, "cluster", {key: value for key, value in cluster.items() if value})
    for text in options.nodes:
        name, equals, addresses = text.partition("=")
        if not equals:
            return f"--node '{text}' is not NAME=ADDRESS"
        _merge_by_name(merged, "nodes", {"name": name, "addresses": addresses.split(",")})
    for text in options.addresses:
        name, equals, ip = text.partition("=")
        ip, slash, prefix = ip.partition("/")
        if not equals or (slash and not (prefix.isascii() and prefix.isdecimal())):
            return f"--address '{text}' is not NAME=IP or NAME=IP/PREFIX"
        # `[:9]` protects int() from a huge number; the reader of the description checks the range.
        length = {"prefix": int(prefix[:9])} if slash else {}
        _merge_by_name(merged, "addresses", {"name": name, "ip": ip, **length})
    for text in options.services:
        error = _add_service(merged, text)
        if error:
            return error
    _update_table(merged, "quorum", {"device": options.device} if options.device else {})
    _update_table(merged, "fencing", {"agent": options.fencing} if options.fencing else {})
    for text in options.fence_options:
        error = _add_fence_option(merged, text)
        if error:
            return error
    host = {"firewall": options.firewall, "distribution": options.distribution}
    _update_table(merged, "host", {key: value for key, value in host.items() if value})
    return merged


def _update_table(data: TomlTable, key: str, values: TomlTable) -> None:
    if values:
        data[key] = {**data.get(key, {}), **values}


def _merge_by_name(data: TomlTable, key: str, entry: TomlTable) -> None:
    """Adds an entry to the list `data[key]`, or merges it into the entry with the same name."""
    entries = data.get(key, [])
    known = [old["name"] for old in entries]
    if entry["name"] in known:
        data[key] = [{**old, **entry} if old["name"] == entry["name"] else old for old in entries]
    else:
        data[key] = [*entries, entry]


def _add_service(data: TomlTable, text: str) -> str | None:
    """Applies a --service option, which is ADDRESS=AGENT or ADDRESS=none. Returns an error message if it is
    invalid."""
    name, equal, agent = text.partition("=")
    if not equal or not agent:
        return f"--service '{text}' is not ADDRESS=AGENT or ADDRESS=none"
    for address in data.get("addresses", []):
        if address["name"] == name:
            added = [] if agent == "none" else [{"agent": agent}]
            _merge_by_name(
                data, "addresses", {**address, "services": [*address.get("services", []), *added]}
            )
            return None
    return f"--service '{text}': unknown address '{name}'"


def _add_fence_option(data: TomlTable, text: str) -> str | None:
    """Applies a --fence-option, which is KEY=VALUE for all nodes or NODE:KEY=VALUE for one. Returns an
    error message if it is invalid."""
    key, equal, value = text.partition("=")
    node, colon, node_key = key.partition(":")
    if not equal:
        return "a --fence-option is not KEY=VALUE or NODE:KEY=VALUE"
    fencing = data.get("fencing", {})
    if not colon:
        common = {**fencing.get("parameters", {}), key: value}
        _update_table(data, "fencing", {"parameters": common})
        return None
    nodes = fencing.get("nodes", {})
    node_parameters = {**nodes.get(node, {}), node_key: value}
    _update_table(data, "fencing", {"nodes": {**nodes, node: node_parameters}})
    return None
