"""Recognises the names of parameters that hold a secret, even if they are misspelt. This module also runs
under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache

from hadoctor.util.edit_distance import edit_distance

CERTAIN_SECRET_NAME = (
    rb"passw|passphrase|secret|credential|(?:api|access|private|token)_?key"
    rb"|(?:[_-]cookie|requirepass|masterauth|sst[_-]auth|bindpw|rootpw|hexadecimal[_-]kg)$"
)
_NAME = CERTAIN_SECRET_NAME + rb"|(?:token|community|(?<![a-z])(?:pass|pwd))$"
_HARMLESS = rb"[_-](?:script|file|path|dir|url|method|profile|use_empty)$"
"""Matches the end of a name that only says where a secret is or how it is used, as in `passwd_script`."""
_TYPO_CHECKED_NAMES = (
    b"password passwd passphrase secret token community apikey apitoken accesskey testpass"
)
"""The names of secrets that are also recognised if they are misspelt."""
_TYPOS = [(word, 1 if len(word) < 8 else 2) for word in _TYPO_CHECKED_NAMES.split()]
"""Each of these names, with the number of typos that is tolerated."""
_FIRST_LETTERS = re.compile(b"|".join(word[:3] for word, _ in _TYPOS))
_NOT_MISSPELT = (b"passed", b"taken", b"tokens")
"""Ordinary words that are within that number of typos."""
_PLACEHOLDER = r"(?s)\*+|[/$<{%@].*|lrm://.*"
"""Values that are not secret themselves: stars, a path, a template variable, and Pacemaker's
placeholder for values that it stores elsewhere (cibsecret)."""

_CHUNK_SIZE = 4096
_NORMALISE_WORDS = re.sub(rb"[^\w.-]", b" ", re.sub(rb"\d", b"0", bytes(range(256)).lower()))
"""A table for `bytes.translate` that makes letters lower case and all digits equal, keeps `_.-`, and turns
the rest into blanks."""


@lru_cache(maxsize=4096)
def is_secret_name(name: bytes) -> bool:
    """Returns whether a parameter with this name holds a secret, even if the name is misspelt."""
    name = name[-100:].lower()
    secret = re.search(_NAME, name) or any(map(_is_misspelt, _ends_of(name)))
    return bool(secret) and not re.search(_HARMLESS, name)


def _ends_of(name: bytes) -> set[bytes]:
    """Returns the ends of a name that may be a word. `monpassword` has no separator before its last one."""
    parts = name.replace(b".", b"_").replace(b"-", b"_").split(b"_")
    last = parts[-1]
    joined = (last[start.start() :] for start in _FIRST_LETTERS.finditer(last))
    return {last, b"".join(parts[-2:]), last[-len("password") :], *joined}


def _is_misspelt(end: bytes) -> bool:
    """Returns whether the end of a name is one of the secret names in `_TYPOS`, give or take some typos."""
    for word, typos in _TYPOS:
        # Each letter that is foreign, extra or missing is a typo. This rules out nearly all names fast.
        least_typos = max(len(end.translate(None, word)), abs(len(end) - len(word)))
        if least_typos <= typos and edit_distance(end, word) <= typos:
            return end not in _NOT_MISSPELT
    return False


def is_secret(name: str, value: str) -> bool:
    """Returns whether a parameter has a secret in plain text."""
    return is_secret_name(name.encode()) and value != "" and not re.fullmatch(_PLACEHOLDER, value)


def mentions_secret(text: bytes) -> bool:
    """Returns whether a text has a word that may be the name of a secret."""
    return any(suspect_names(text))


def suspect_names(text: bytes) -> Iterator[re.Match[bytes]]:
    """Yields the words that may be the name of a secret. A large text is searched in chunks: most have no
    such word, which the set of their words shows quickly."""
    word, at = re.compile(rb"[\w.-]+"), 0
    while at < len(text):
        last = word.match(text, at + _CHUNK_SIZE)
        end = last.end() if last else at + _CHUNK_SIZE
        if _has_suspect(text[at:end]):
            yield from (match for match in word.finditer(text, at, end) if _is_suspect(match[0]))
        at = end


@lru_cache(maxsize=1)
def _has_suspect(chunk: bytes) -> bool:
    """Returns whether a chunk has a suspect word. Cached, as masking a line asks this three times."""
    return any(map(_is_suspect, set(chunk.translate(_NORMALISE_WORDS).split())))


@lru_cache(maxsize=4096)
def _is_suspect(word: bytes) -> bool:
    if len(word) < 3:
        return False
    suspect = is_secret_name(word) or re.search(rb"token|community|_pass|passw", word.lower())
    return bool(suspect) and not re.search(_HARMLESS, word[-20:])
