"""Reads scores: the word before a colon in rules and constraints."""

from __future__ import annotations

import re

from hadoctor.syntax.crm.parser import Token
from hadoctor.syntax.element import Value

_NAMED_SCORES = {"advisory": "0", "mandatory": "INFINITY"}
_NUMERIC_SCORE = re.compile(r"[+-]?(?:inf(?:inity)?|INF(?:INITY)?|[0-9]+)")
_INFINITY = re.compile(r"inf(?:inity)?|INF(?:INITY)?")


def parse_numeric_score(text: str) -> str | None:
    """Returns a number or infinity as the CIB stores it, or None if the text is neither."""
    return _INFINITY.sub("INFINITY", text) if _NUMERIC_SCORE.fullmatch(text) else None


def parse_score(text: str) -> str | None:
    """Returns a numeric or named score as the CIB stores it, or None if the text is not a score."""
    return _NAMED_SCORES.get(text.lower()) or parse_numeric_score(text)


def score_attribute(token: Token) -> dict[str, Value]:
    """Returns the attribute for `SCORE:`. It is `score-attribute` if the word is not a score and so names a
    node attribute, which only rules may have."""
    value = token.value("value")
    score = parse_score(value.text)
    return {"score": value.with_text(score)} if score else {"score-attribute": value}
