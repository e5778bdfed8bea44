"""Writes a description as TOML, such as one from questions, options or an existing cluster."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from hadoctor.generate.reading.values import is_secret
from hadoctor.model.public.parameters import is_public_setting
from hadoctor.util.formats import DESCRIPTION, Format
from hadoctor.util.secrets import secret_places


def to_toml(data: Mapping[str, Any], kind: Format = DESCRIPTION) -> str:
    """Returns the data as TOML: plain values first, then nested tables and arrays of tables. The text
    begins with the comment that marks the file format `kind`."""
    return kind.mark_comment + "\n".join(_table(data, ())).strip("\n") + "\n"


def without_secrets(text: str) -> str:
    """Returns the description with its secrets emptied. `Validator.parameters` rejects empty values, so the
    result cannot be used until they are filled in."""
    from hadoctor.util.toml import tomllib

    return to_toml(_empty_secrets(tomllib.loads(text)))


def _empty_secrets(value: Any, path: tuple[str, ...] = ("",)) -> Any:
    if isinstance(value, Mapping):
        return {name: _empty_secrets(item, (*path, name)) for name, item in value.items()}
    if isinstance(value, list):
        return [_empty_secrets(item, (*path, "")) for item in value]
    is_parameter = "parameters" in path[:-1] or path[1:3] == ("fencing", "nodes")
    is_withheld = is_parameter and not is_public_setting(path[-1], str(value))
    has_secret = isinstance(value, str) and secret_places(value.encode())
    return "" if is_secret(path[-1]) or has_secret or is_withheld else value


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
