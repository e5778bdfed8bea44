"""Builds Lark's parser for a grammar, or loads its saved tables, which is many times faster.

Tables are handled like bytecode. The packages come with them, next to each grammar. Where those are missing
or do not fit, the first run saves them in the `__pycache__` of the grammars. They are a pickle, so they are
kept only there, among the code. Lark's own cache would be in the shared temporary directory.

To save them in advance, run `python -m hadoctor.syntax.tables GRAMMAR_FOLDER TARGET_FOLDER`."""

from __future__ import annotations

import hashlib
import io
import os
import sys
from contextlib import suppress
from typing import Any

import lark
from lark import Lark

from hadoctor.util.package_files import read_bytes, read_text

_SUFFIX = ".tables"
_DIGEST_SIZE = hashlib.sha256().digest_size


def load_parser(folder: str, language: str) -> Lark:
    """Returns the parser for a grammar in a folder. Raises OSError only if the grammar cannot be read."""
    grammar = read_text(os.path.join(folder, f"{language}.lark"))
    packaged = os.path.join(folder, language + _SUFFIX)
    cached = os.path.join(folder, "__pycache__", language + _SUFFIX)
    for path in (packaged, cached):
        # Besides a missing file, unpickling can raise anything, e.g. for tables from a newer Python.
        with suppress(Exception):
            saved = read_bytes(path)
            digest, tables = saved[:_DIGEST_SIZE], saved[_DIGEST_SIZE:]
            if digest == _digest(language, grammar, tables):
                return Lark.load(io.BytesIO(tables))
    parser = Lark(grammar, **_options(language))
    if not sys.dont_write_bytecode and not sys.pycache_prefix:
        with suppress(OSError):
            _write(cached, _serialize(language, grammar, parser))
    return parser


def save_tables(grammar_folder: str, target_folder: str) -> None:
    """Builds the tables of all grammars in a folder, and saves them in the target folder."""
    for name in os.listdir(grammar_folder):
        language, suffix = os.path.splitext(name)
        if suffix == ".lark":
            grammar = read_text(os.path.join(grammar_folder, name))
            saved = _serialize(language, grammar, Lark(grammar, **_options(language)))
            _write(os.path.join(target_folder, language + _SUFFIX), saved)


def _options(language: str) -> dict[str, Any]:
    # The tree of a crm statement keeps its keywords, because elements begin at them.
    return {"parser": "lalr", "lexer": "basic", "keep_all_tokens": language == "crm"}


def _serialize(language: str, grammar: str, parser: Lark) -> bytes:
    stream = io.BytesIO()
    parser.save(stream)
    tables = stream.getvalue()
    return _digest(language, grammar, tables) + tables


def _digest(language: str, grammar: str, tables: bytes) -> bytes:
    """Returns a digest of the tables and of all that they were built from. It differs for tables that are
    damaged, or from another grammar or release of Lark."""
    origin = repr((lark.__version__, _options(language), grammar))
    return hashlib.sha256(origin.encode() + tables).digest()


def _write(path: str, data: bytes) -> None:
    """Writes a file that only its owner can change, whatever the umask. A write that is interrupted, or
    overlaps with another, leaves at worst a wrong digest."""
    os.makedirs(os.path.dirname(path), 0o755, exist_ok=True)
    with suppress(FileNotFoundError):
        os.unlink(path)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644), "wb") as stream:
        stream.write(data)


if __name__ == "__main__":
    save_tables(*sys.argv[1:])
