"""Reads the live CIB with a stand-in for each value that has a secret. This module also runs under
Python 3.6.

The usual stars make all passwords of one length look equal. A stand-in is a digest, so it can be compared,
and the node can turn it back into the value. Its key is random, and is only kept in memory for one run, so a
stand-in that is printed or stored says nothing about the secret."""

from __future__ import annotations

import hmac
import re
from collections.abc import Iterator
from html import unescape
from typing import Any

from hadoctor.facts import Unknown
from hadoctor.util.masks import Masks

STAND_IN = re.compile(r"\*{6}[0-9a-f]{24}")
QUERY_TIMEOUT = 8.0
_ATTRIBUTE_VALUE = re.compile(rb'="([^"<]*)"')


def read_cib_with_stand_ins(world: Any, key: str) -> bytes | Unknown:
    result = world.run("cibadmin", "--query", limit=QUERY_TIMEOUT)
    if isinstance(result, Unknown):
        return result
    if not result.ok or "<cib" not in result.out:
        return Unknown("Pacemaker does not answer")
    return with_stand_ins(result.out.encode(), key)


def stand_in(value: str, key: str) -> str:
    digest = hmac.new(key.encode(), value.encode("utf-8", "replace"), "sha256")
    return "*" * 6 + digest.hexdigest()[:24]


def with_stand_ins(cib: bytes, key: str) -> bytes:
    """Returns a CIB, as Pacemaker prints it, without its secrets. Those in comments and in the status get
    stars."""
    masked = Masks([cib]).text(cib)
    pieces, position = [], 0
    for start, end in _secret_places(cib, masked):
        pieces += [masked[position:start], stand_in(_decoded(cib[start:end]), key).encode()]
        position = end
    return b"".join((*pieces, masked[position:]))


def values_by_stand_in(cib: bytes, key: str) -> dict[str, str]:
    values = {_decoded(value) for value in _ATTRIBUTE_VALUE.findall(cib)}
    return {stand_in(value, key): value for value in values}


def _secret_places(cib: bytes, masked: bytes) -> Iterator[tuple[int, int]]:
    """Yields where the configuration has a value that masking has changed. Masking keeps each position."""
    for value in _ATTRIBUTE_VALUE.finditer(cib, 0, cib.rfind(b"</configuration>")):
        start, end = value.span(1)
        if masked[start:end] != value[1]:
            yield start, end


def _decoded(value: bytes) -> str:
    return unescape(value.decode("utf-8", "replace"))
