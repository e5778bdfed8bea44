"""Finds the entries with a request in a node's own settings. Their commands stay on the node, as they may
have a password. This module also runs under Python 3.6, which has no parser for TOML."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.util.encoding import decode_text

_STRING = r"\"(?:[^\"\\\n]|\\.)*\"?|'[^'\n]*'?"
_LONG_STRING = r"\"{3}(?:[^\\]|\\[\s\S])*?\"{3,5}|'{3}[\s\S]*?'{3,5}"
_NAME = r"[\w-]+|\"[^\"\n]*\"|'[^'\n]*'"
_KEY = rf"(?:{_NAME})(?:[ \t]*\.[ \t]*(?:{_NAME})){{0,9}}"
_TOKEN = (
    rf"(?m)#.*|^[ \t]*\[[ \t]*(?P<table>{_KEY})[ \t]*\]|(?P<key>{_KEY})[ \t]*="
    rf"|(?P<string>{_LONG_STRING}|{_STRING}|\{{address\}})|[\w-]+|[{{}}]"
)


class RequestEntry(NamedTuple):
    path: str
    name: str
    resources: tuple[str, ...]


def request_entries(world: World, path: str) -> tuple[RequestEntry, ...] | Unknown:
    """Returns the entries in a settings file, and in the services.toml of its folders with site rules."""
    settings = _read_strings(world, path)
    if isinstance(settings, Unknown):
        return settings
    entries = list(_entries(path, settings))
    for folder in settings.get(("rules",), ()):
        catalogue = posixpath.join(posixpath.dirname(path), folder, "services.toml")
        strings = _read_strings(world, catalogue)
        if isinstance(strings, Unknown):
            return strings
        entries += _entries(catalogue, strings)
    return tuple(entries)


def _entries(path: str, strings: dict[tuple[str, ...], list[str]]) -> Iterator[RequestEntry]:
    for key, values in strings.items():
        # A request under a wrong key or heading must not be lost.
        if key[-1:] == ("request",) or any("{address}" in value for value in values):
            table = key[:-1]
            names = strings.get((*table, "name")) or table or ("request",)
            yield RequestEntry(path, names[-1], tuple(strings.get((*table, "resources"), ())))


def _read_strings(world: World, path: str) -> dict[tuple[str, ...], list[str]] | Unknown:
    data = world.read(path)
    if isinstance(data, Unknown):
        return {} if data.kind in (Missing.NO_FILE, Missing.NOT_A_FILE) else data
    return _strings_by_key(decode_text(data, "replace"))


def _strings_by_key(text: str) -> dict[tuple[str, ...], list[str]]:
    """Returns the strings in TOML text by their full keys, even if the text is damaged."""
    strings: dict[tuple[str, ...], list[str]] = {}
    open_tables: list[tuple[str, ...]] = [()]
    key: tuple[str, ...] = ()
    for token in re.finditer(_TOKEN, text):
        if token["table"]:
            open_tables = [_names(token["table"])]
        elif token["key"]:
            key = open_tables[-1] + _names(token["key"])
        elif token["string"]:
            strings.setdefault(key, []).append(token["string"].strip("\"'"))
        elif token[0] == "{":
            # No setting lies deeper than services.NAME.request.
            open_tables.append(key[:2])
        elif token[0] == "}" and len(open_tables) > 1:
            open_tables.pop()
    return strings


def _names(key: str) -> tuple[str, ...]:
    return tuple(name.strip("\"'") for name in re.findall(_NAME, key))
