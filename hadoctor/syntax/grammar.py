"""The interface to Lark: splits a text into tokens and parses tokens into a tree, using the
grammars in `grammars/`.

A grammar is built once per process, for the first text in its language. Lark's own cache is not
used: it is a pickle with a guessable name in the shared temporary directory.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Any

from hadoctor.util.package_data import read_text

if TYPE_CHECKING:
    from lark import Lark, Token, Tree

# In an installed package the grammars are inside it, in a checkout next to it.
_PACKAGE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
FOLDERS = (os.path.join(_PACKAGE, "grammars"), os.path.join(os.path.dirname(_PACKAGE), "grammars"))


def grammar(language: str) -> str:
    """The text of a grammar."""
    for folder in FOLDERS:
        with suppress(OSError):
            return read_text(os.path.join(folder, f"{language}.lark"))
    raise FileNotFoundError(f"no grammar {language}.lark in {' or '.join(FOLDERS)}")


@cache
def parser(language: str) -> Lark:
    from lark import Lark

    return Lark(grammar(language), parser="lalr", lexer="basic")


def tokens(language: str, text: str, offset: int = 0) -> list[Token]:
    """The tokens of a text that begins at `offset` in its source."""
    reading: Any = parser(language).parse_interactive(text)  # Lark's lexer has no types.
    found: list[Token] = list(reading.lexer_thread.lex(reading.parser_state))
    if offset:
        for one in found:
            one.start_pos = (one.start_pos or 0) + offset
    return found


def token(kind: str, text: str, start: int) -> Token:
    """A token that is not in the text itself."""
    from lark import Token

    return Token(kind, text, start)


def tree(language: str, found: Iterable[Token]) -> Tree[Token]:
    """The syntax tree of the tokens."""
    reading: Any = parser(language).parse_interactive()
    feed = reading.feed_token
    for one in found:
        feed(one)
    made: Tree[Token] = reading.feed_eof()
    return made
