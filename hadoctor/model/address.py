"""Addresses as the daemon reads them: getaddrinfo(3), restricted to the family that ip_version
selects.

netaddr is only imported for texts that are not plain IPv4 addresses.
"""

from __future__ import annotations

import re
from functools import lru_cache
from typing import NamedTuple


class Literal(NamedTuple):
    """A literal address. `family` is 4 or 6, `value` the address as a number."""

    family: int
    value: int

    def __str__(self) -> str:
        if self.family == 4:
            return ".".join(str(self.value >> shift & 255) for shift in (24, 16, 8, 0))
        from netaddr import IPAddress

        return str(IPAddress(self.value, 6))

    # These predicates run for every address of every file. With netaddr they would take about ten
    # times as long, and every check would have to import it.

    @property
    def multicast(self) -> bool:
        return self.value >> 28 == 0xE if self.family == 4 else self.value >> 120 == 0xFF

    @property
    def loopback(self) -> bool:
        return self.value >> 24 == 127 if self.family == 4 else self.value == 1

    @property
    def unspecified(self) -> bool:
        return self.value == 0


class Name(NamedTuple):
    """A host name, or an address with a scope. Only the node can resolve it."""

    text: str


# Compiled on demand: most files contain only plain addresses.
_LABELS = r"[A-Za-z0-9_][A-Za-z0-9_-]*(\.[A-Za-z0-9_][A-Za-z0-9_-]*)*\.?"
_NUMBER = r"0[xX][0-9A-Fa-f]*|[0-9]+"


@lru_cache(maxsize=4096)
def parse(text: str) -> Literal | Name | None:
    """None for a text that is neither an address nor a name that could ever resolve."""
    plain = _plain_ipv4(text)
    if plain is not None:
        return Literal(4, plain)
    if ":" in text:
        return _ipv6(text)
    old = _inet_aton(text)
    if old is not None:
        return Literal(4, old)
    # A numeric last label is not a top-level domain, so such a text can only be an invalid address.
    last = text.rstrip(".").rpartition(".")[2]
    if not re.fullmatch(_LABELS, text) or re.fullmatch(_NUMBER, last):
        return None
    return Name(text)


def _plain_ipv4(text: str) -> int | None:
    """Dotted decimal notation, as in nearly every file."""
    parts = text.split(".")
    if len(parts) != 4:
        return None
    value = 0
    for part in parts:
        if not (part.isascii() and part.isdigit()) or len(part) > 3 or (part[0] == "0" != part):
            return None
        number = int(part)
        if number > 255:
            return None
        value = value << 8 | number
    return value


def _ipv6(text: str) -> Literal | Name | None:
    from netaddr import AddrFormatError, IPAddress

    address, mark, scope = text.partition("%")
    try:
        found = IPAddress(address, 6)
    except (AddrFormatError, ValueError):
        return None
    if mark:
        # The scope is the name of an interface; only the node knows whether it exists.
        return Name(text) if scope else None
    return Literal(6, int(found))


def _inet_aton(text: str) -> int | None:
    """The old notations that the C library accepts: `10.20.2` is 10.20.0.2, octal and hexadecimal
    parts."""
    if not re.fullmatch(r"[0-9][0-9A-Fa-fxX.]*", text):
        return None
    import socket

    try:
        return int.from_bytes(socket.inet_aton(text), "big")
    except OSError:
        return None
