"""Finds the passwords of a cluster's configuration, so that they can be masked wherever a message repeats
them. This module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.util.secret_values import damaged_value_place, secret_value_places, starred

ENTITIES = {b"lt": b"<", b"gt": b">", b"quot": b'"', b"apos": b"'", b"amp": b"&"}


def known_passwords(cibs: Iterable[bytes], vocabulary: Iterable[bytes] = ()) -> set[bytes]:
    """Returns the passwords in these CIBs, or crm or pcs texts, except those that also are a name there or
    a word of `vocabulary`."""
    known: set[bytes] = set()
    public = set(vocabulary)
    for cib in cibs:
        if b"<nvpair" in cib:
            places = list(secret_value_places(cib, lambda _: (0, 0)))
        else:
            # In crm or pcs text, names cannot be told from other words without a parser.
            places = list(secret_value_places(cib, damaged_value_place))
            public.update(re.findall(rb"[\w.-]+", starred(cib, places)))
        known.update(unquoted(cib[start:end]) for start, end in places)
        public.update(re.findall(rb'\s(?:id|uname|type)="([^"]*)"', cib))
        public.update(re.findall(rb'"(?:cluster-name|username|login)" value="([^"]*)"', cib))
    # A password of up to three characters would match too many other words.
    return {
        password for password in known | set(map(_unescaped, known)) if len(password) > 3
    } - public


def unquoted(value: bytes) -> bytes:
    quoted = len(value) > 1 and value[:1] == value[-1:] and value[:1] in b"\"'"
    return value[1:-1] if quoted else value


def _unescaped(value: bytes) -> bytes:
    def character(entity: re.Match[bytes]) -> bytes:
        if entity[3]:
            return ENTITIES.get(entity[3], entity[0])
        return chr(int(entity[1], 16) if entity[1] else int(entity[2])).encode("utf-8", "replace")

    return re.sub(rb"&(?:#x([\dA-Fa-f]{1,5})|#(\d{1,6})|(\w+));", character, value)


def any_of(texts: set[bytes]) -> re.Pattern[bytes] | None:
    """Returns a pattern for any of these texts. Short ones only match as whole words; longer ones also in
    `-Psecret`."""
    forms = [
        re.escape(text) if len(text) > 7 else rb"(?<!\w)" + re.escape(text) + rb"(?!\w)"
        for text in sorted(texts, key=len, reverse=True)
    ]
    return re.compile(b"|".join(forms)) if forms else None
