"""Reads the validity and the names of an X.509 certificate (RFC 5280). Python's `ssl` only does that for a
certificate that it trusts. This module also runs under Python 3.6."""

from __future__ import annotations

import calendar
import socket
from typing import NamedTuple

_VERSION, _EXTENSIONS, _UTC_TIME, _DNS_NAME, _IP_ADDRESS = 0xA0, 0xA3, 0x17, 0x82, 0x87
_COMMON_NAME, _ALTERNATIVE_NAMES = b"\x55\x04\x03", b"\x55\x1d\x11"


class Certificate(NamedTuple):
    """The parts of a certificate that a client checks. Times are in seconds since the epoch."""

    not_before: int
    not_after: int
    is_self_signed: bool
    names: tuple[str, ...]
    """The host names and addresses that it is for."""

    def is_for(self, name: str) -> bool:
        return not {name.lower(), "*." + name.lower().partition(".")[2]}.isdisjoint(self.names)


def read_certificate(der: bytes) -> Certificate | None:
    """Returns a certificate in the encoding DER; None if it is malformed."""
    try:
        fields = _elements(_contents(_contents(der)[0])[0])
        _, _, issuer, validity, subject = [item for tag, item in fields if tag != _VERSION][:5]
        not_before, not_after = (_seconds(tag, text) for tag, text in _elements(validity))
        extensions = [item for tag, item in fields if tag == _EXTENSIONS]
        names = _alternative_names(extensions[0]) if extensions else []
        names = names or _common_names(subject)
    except (IndexError, ValueError):
        return None
    return Certificate(not_before, not_after, issuer == subject, tuple(names))


def _elements(data: bytes) -> list[tuple[int, bytes]]:
    """Returns the tag and the content of each element in a series."""
    elements, position = [], 0
    while position < len(data):
        tag, length, start = data[position], data[position + 1], position + 2
        # From 128 on, this byte says how many bytes hold the length.
        if length > 127:
            start += length - 128
            length = int.from_bytes(data[position + 2 : start], "big")
        position = start + length
        if position > len(data):
            raise ValueError("an element is cut off")
        elements.append((tag, data[start:position]))
    return elements


def _contents(data: bytes) -> list[bytes]:
    return [content for _, content in _elements(data)]


def _seconds(tag: int, text: bytes) -> int:
    if tag == _UTC_TIME:
        text = (b"19" if text[:2] >= b"50" else b"20") + text
    parts = [int(text[:4]), *(int(text[at : at + 2]) for at in range(4, 14, 2))]
    return calendar.timegm(tuple(parts))


def _alternative_names(extensions: bytes) -> list[str]:
    names = []
    for extension in map(_contents, _contents(_contents(extensions)[0])):
        if extension[0] == _ALTERNATIVE_NAMES:
            for tag, name in _elements(_contents(extension[-1])[0]):
                if tag == _DNS_NAME:
                    names.append(name.decode("latin-1").lower())
                elif tag == _IP_ADDRESS:
                    family = socket.AF_INET if len(name) == 4 else socket.AF_INET6
                    names.append(socket.inet_ntop(family, name))
    return names


def _common_names(subject: bytes) -> list[str]:
    attributes = (_contents(item) for part in _contents(subject) for item in _contents(part))
    return [value.decode("latin-1").lower() for key, value in attributes if key == _COMMON_NAME]
