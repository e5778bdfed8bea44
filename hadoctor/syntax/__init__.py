"""Parses text into syntax trees with positions.

* `corosync` parses corosync.conf into the nodes of `corosync_tree`, with `corosync_lines` and
  `corosync_braces`.
* `crm` parses the language of the crm shell, and `pcs` the commands of pcs. `pcs_config` parses
  its output, and `pcs_rule` its rule expressions.
* `xml` parses XML into the elements of `element`, the common form of all Pacemaker configurations.
  `xml_errors` explains what is not well-formed, and `xml_output` prints elements.
* `shell` parses a script or a pasted session, `yaml` a playbook, and `jinja` a template.
* `derived` maps a generated text back to the user's file.
* `suppression_comments` has the comments for hadoctor, and `size_budget` limits what is read.
* `tables` saves and loads the tables of the parsers.

This module is the interface to Lark and the grammars in `grammars/`. A parser is loaded once per process, for
the first text in its language."""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from lark import Lark, Token, Tree

# In an installed package the grammars are inside it, in a checkout next to it.
_PACKAGE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
GRAMMAR_FOLDERS = (
    os.path.join(_PACKAGE, "grammars"),
    os.path.join(os.path.dirname(_PACKAGE), "grammars"),
)


@cache
def parser_for(language: str) -> Lark:
    from hadoctor.syntax.tables import load_parser

    for folder in GRAMMAR_FOLDERS:
        with suppress(OSError):
            return load_parser(folder, language)
    raise FileNotFoundError(f"no grammar {language}.lark in {' or '.join(GRAMMAR_FOLDERS)}")


def tokenize(language: str, text: str, offset: int = 0) -> list[Token]:
    """Returns the tokens of a text that begins at `offset` in its source."""
    interactive: Any = parser_for(language).parse_interactive(text)  # Lark's lexer has no types.
    lexed: list[Token] = list(interactive.lexer_thread.lex(interactive.parser_state))
    if offset:
        for lexeme in lexed:
            lexeme.start_pos = (lexeme.start_pos or 0) + offset
    return lexed


def make_token(kind: str, text: str, start: int) -> Token:
    """Returns a new token that does not come from the lexer."""
    from lark import Token

    return Token(kind, text, start)


def parse_tokens(language: str, lexemes: Iterable[Token]) -> Tree[Token]:
    """Returns the syntax tree for a sequence of tokens."""
    interactive: Any = parser_for(language).parse_interactive()
    feed = interactive.feed_token
    for lexeme in lexemes:
        feed(lexeme)
    root: Tree[Token] = interactive.feed_eof()
    return root
