"""Reads the conditions of Ansible and of the shell, to tell branches from guards that only
make a command repeatable."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.script_commands import Guard

_MAX_LENGTH = 1000
_NOT_A_VARIABLE = (
    r""""[^"]*"|'[^']*'|(?:[|.]|\bis (?:not )?) ?\w+"""
    r"|\b(?i:not|in|or|and|true|false|yes|no|none)\b"
)
"""The strings, filters, attributes, tests and keywords of Jinja."""
_NEGATION = r"\bnot\b|!=|== ?-1|\bfailed\b|\.rc ?(?:> ?0|== ?1)|== ?[Ff]alse"
_SYSTEM_FACT = r"ansible_(?:distribution|os_family|facts|pkg_mgr|lsb)\w*"
"""The variables that all tell which distribution a host has."""


def ansible_guards(condition: str) -> Iterator[Guard]:
    """Yields a guard for each part of a `when` that must hold."""
    text = " ".join(condition[:_MAX_LENGTH].split())
    for term in [text] if re.search(r" or |\bnot ?\(", text) else text.split(" and "):
        bare = re.sub(_SYSTEM_FACT, "ansible_facts", re.sub(_NOT_A_VARIABLE, " ", term))
        variables = frozenset(re.findall(r"\b[A-Za-z_]\w*", bare))
        yield Guard(term, variables, len(re.findall(_NEGATION, term)) == 1)


def shell_guard(condition: str, *, holds: bool = True) -> Guard:
    """Returns the guard for the condition of an `if`. Without a variable, it tests its first program."""
    text = " ".join(condition[:_MAX_LENGTH].split())
    variables = re.findall(r"\$[{(]?([\w?]+)", text) or text.lstrip("! ").split(" ")[:1]
    is_negated = re.search(r"!| -(?:ne|z) ", text) is not None
    return Guard(text if holds else f"! {text}", frozenset(variables), is_negated == holds)
