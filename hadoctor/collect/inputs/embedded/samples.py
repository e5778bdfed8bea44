"""Tells the real commands in a guide or in notes from the lines that only describe a command."""

from __future__ import annotations

import re

from hadoctor.source import Span

_SYNOPSIS = (
    r"[\[<|]|\.\.\.|\xe2\x80\xa6|\w_(?:id|name|type|options)\b(?!=)|\b(?!INFINITY\b)[A-Z]{4,}\b(?!=)"
    r"|\b(?:option|name|key|property)=value"
)
"""The signs of a command that only shows its syntax."""
_PROSE_WORDS = frozenset("the is are which where when that how what means".split())
_GLOSSARY_ENTRY = r"(?:[a-z]+ ){1,3}(?:=|:|--?|\xe2\x80[\x93\x94]|\xe2\x86\x92)(?: [^\s=]+){2,}"


def is_glossary_entry(arguments: str) -> bool:
    """Returns whether the arguments only explain a command, as in `constraint order = who is first`."""
    return re.fullmatch(_GLOSSARY_ENTRY, arguments) is not None


def has_real_values(command: Span) -> bool:
    words = command.text
    unquoted = re.sub(r""""[^"]*"|'[^']*'|#.*""", "", words)
    return (
        re.search(r"=|\bINFINITY\b", words) is not None
        and not re.search(_SYNOPSIS, words)
        and _PROSE_WORDS.isdisjoint(unquoted.split())
    )
