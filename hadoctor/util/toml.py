"""Parses the TOML files that people edit, and explains their errors in plain words."""

from __future__ import annotations

import re
import sys
import unicodedata
from typing import Any

__all__ = ["tomllib"]

# Python 3.10 has no tomllib; the package tomli has the same interface.
if sys.version_info >= (3, 11):
    import tomllib
else:
    import tomli as tomllib


_TYPOGRAPHIC = re.compile("[\u00a0\u00ab\u00bb\u200b\u2010-\u2015\u2018-\u201f\u202f\u2212]")
"""Matches the quotes, dashes and spaces that word processors and web pages put in place of plain ones."""


class TomlError(ValueError):
    """An error in a TOML file, with its place. `line` and `column` count from 1."""

    def __init__(self, line: int, column: int, problem: str) -> None:
        super().__init__(f"{problem} (at line {line}, column {column})")
        self.line, self.column, self.problem = line, column, problem


def parse_toml(text: str) -> dict[str, Any]:
    """Parses TOML text. Raises TomlError."""
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        position = re.search(r"\(at line (\d+), column (\d+)\)", str(error))
        line, column = (
            (int(position[1]), int(position[2])) if position else (text.count("\n") + 1, 1)
        )
        message = str(error).partition(" (at ")[0]
        problem = (
            _explain_error(text.split("\n")[line - 1], column) or message[:1].lower() + message[1:]
        )
        raise TomlError(line, column, problem) from error
    except RecursionError as error:
        raise TomlError(1, 1, "nested too deeply") from error
    except ValueError as error:  # a number with thousands of digits, February 30
        raise TomlError(1, 1, f"not valid TOML: {str(error)[:100].lower()}") from error


def _explain_error(line: str, column: int) -> str:
    """Returns a plainer reason for a syntax error at this column of a line; empty if there is none."""
    if line.startswith("<<<<<<<"):
        return "unresolved merge conflict"
    # A typographic closing quote is noticed only at the end of the line.
    character = _TYPOGRAPHIC.match(line, column - 1) or (
        _TYPOGRAPHIC.search(line) if column >= len(line.rstrip("\r")) else None
    )
    if character is None:
        return ""
    name = unicodedata.name(character[0]).lower()
    if "quot" in name:
        return f'typographic quotes ({character[0]}); replace them with "'
    return f"typographic character ({name}); replace it with a plain one"
