"""Finds secrets in texts and masks them: no password is ever shown or saved."""

from __future__ import annotations

import re
from functools import lru_cache

NAME = rb"[\w.-]*(?:passw|passphrase|secret|credential|api_?key|private_?key|token_?key)[\w.-]*"
_FORMS = (
    # corosync.conf: the key in the file, and options with names of secrets.
    rb"(?im)^(?P<before>\s*(?:key|" + NAME + rb")\s*[:=]\s*)(?P<value>.*\S)",
    # A pair that is quoted as a whole.
    rb"(?i)(?P<before>(?<![=\w])([\"'])" + NAME + rb"=)(?P<value>[^\"'\n]+)(?=\2)",
    # crm text, and options anywhere: password=x, "password=x y".
    rb"(?i)(?P<before>(?<![\w.-])[\"']?"
    + NAME
    + rb"=)(?P<value>\"[^\"\n]*\"|'[^'\n]*'|[^\s\"'<>]+)",
    # XML: the name before the value, and after it.
    rb"(?i)(?P<before>\bname=([\"'])" + NAME + rb"\2[^<>]*?\bvalue=[\"'])(?P<value>[^\"'<>]+)",
    rb"(?i)(?P<before>\bvalue=[\"'])(?P<value>[^\"'<>]+)(?=[\"'][^<>]*?\bname=[\"']"
    + NAME
    + rb"[\"'])",
)


_PIECE = 65536
_WORDS = (b"key", b"passw", b"passphrase", b"secret", b"credential")
_PLACEHOLDER = r"(?s)\*+|[/$<{%@].*|lrm://.*"
"""Values that are not secret themselves: stars, a path, a template variable, and Pacemaker's
placeholder for values that it stores elsewhere (cibsecret)."""


def mentioned(text: bytes) -> bool:
    """Whether a text may contain a secret. Fast, but only a negative answer is certain."""
    # In overlapping pieces, as a copy of a large CIB would add to the peak of memory.
    pieces = (text[at : at + _PIECE + 16].lower() for at in range(0, len(text), _PIECE))
    return any(word in piece for piece in pieces for word in _WORDS)


def is_secret(name: str, value: str) -> bool:
    """Whether the value of an option with that name is secret."""
    named = re.fullmatch(NAME, name.encode(), re.IGNORECASE) is not None
    return named and value != "" and re.fullmatch(_PLACEHOLDER, value) is None


@lru_cache(maxsize=2)
def masked(text: bytes) -> bytes:
    """The text with each secret replaced by the same number of stars, so that positions stay valid.
    Cached, because it is called for each finding on a line, and long lines can have many."""
    if not mentioned(text):
        return text
    for form in _FORMS:
        text = re.sub(form, _stars, text)
    return text


def _stars(match: re.Match[bytes]) -> bytes:
    return match["before"] + b"*" * len(match["value"])
