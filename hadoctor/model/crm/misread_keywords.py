"""Finds the keywords that the crm shell stores as names without a value.

The shell accepts any word in a list of `name=value` pairs. So it neither rejects a misspelt keyword there,
nor a statement that a stray backslash has joined to the one before it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

from hadoctor.model.crm.session import KEYWORDS
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.spelling import suggest
from hadoctor.syntax.crm import Statement
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

_NODE_KEYWORDS = ("attributes", "utilization")
_STATEMENT_KEYWORDS = KEYWORDS - {"role", "user"}
"""The keywords that are not also usual names of options."""


def misread_keywords(element: Element, statement: Statement) -> Iterator[ConfigRefusal]:
    """Yields an error for each keyword of a statement that has become a name in its `element`."""
    # A stray word among the cluster properties is reported as an unknown property.
    if element.tag == "cluster_property_set":
        return
    source = statement.source
    for before, word in pairwise(statement.words[:-1]):
        is_joined = word.text in _STATEMENT_KEYWORDS and re.search(
            r"\\\s*\n", original_span(source.span(before.end - 1, word.end)).text
        )
        is_bare = element.tag == "node" and word.text.isalpha() and word.text not in _NODE_KEYWORDS
        meant = suggest(word.text, _NODE_KEYWORDS) if is_bare else None
        if not (is_joined or meant) or not _has_name_without_value(element, word.text):
            continue
        message = (
            f"'{word.text}' is stored as a node attribute"
            if meant
            else f"this {word.text} statement is lost: the line above ends with a backslash"
        )
        at = source.span(word.start, word.end)
        yield ConfigRefusal(
            RefusalStage.LOSS, message, at, about=RefusalTopic.SYNTAX, suggestion=meant or ""
        )


def _has_name_without_value(element: Element, name: str) -> bool:
    return any(
        pair.tag == "nvpair" and pair.get("name") == name and pair.get("value") is None
        for pair in element.walk()
    )
