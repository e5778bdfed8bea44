"""Parses addresses as corosync does: with getaddrinfo(3), restricted to the family that ip_version selects.

netaddr is only imported when an IPv6 address or a network needs it."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from netaddr import IPAddress


class IpLiteral(NamedTuple):
    """A literal address. `family` is 4 or 6, `value` the address as a number."""

    family: int
    value: int

    def __str__(self) -> str:
        if self.family == 4:
            return ".".join(str(self.value >> shift & 255) for shift in (24, 16, 8, 0))
        return str(self.to_netaddr())

    # The next two predicates use bit operations, because they run for every address of every file. With
    # netaddr they would take about ten times as long, and every check would have to import it.
    @property
    def multicast(self) -> bool:
        """Returns whether the address is in 224.0.0.0/4 or ff00::/8."""
        return self.value >> 28 == 0xE if self.family == 4 else self.value >> 120 == 0xFF

    @property
    def loopback(self) -> bool:
        """Returns whether the address is in 127.0.0.0/8, or is ::1."""
        return self.value >> 24 == 127 if self.family == 4 else self.value == 1

    @property
    def link_local(self) -> bool:
        """Returns whether it is an IPv6 address that is only valid on its own link."""
        return self.family == 6 and self.to_netaddr().is_link_local()

    def to_netaddr(self) -> IPAddress:
        from netaddr import IPAddress

        return IPAddress(self.value, 4 if self.family == 4 else 6)

    @property
    def unspecified(self) -> bool:
        """Returns whether the address is 0.0.0.0 or ::."""
        return self.value == 0


class HostName(NamedTuple):
    """A host name, or an address with a scope. Only the node can resolve it."""

    text: str


# These patterns are compiled on demand: most files contain only plain addresses.
_HOST_NAME = r"[A-Za-z0-9_][A-Za-z0-9_-]*(\.[A-Za-z0-9_][A-Za-z0-9_-]*)*\.?"
_NUMBER = r"0[xX][0-9A-Fa-f]*|[0-9]+"


@lru_cache(maxsize=4096)
def parse(text: str) -> IpLiteral | HostName | None:
    """Returns the address or host name in `text`, or None if it is neither an address nor a name that could
    ever resolve."""
    value = _parse_dotted_decimal(text)
    if value is not None:
        return IpLiteral(4, value)
    if ":" in text:
        return _parse_ipv6(text)
    legacy_value = _inet_aton(text)
    if legacy_value is not None:
        return IpLiteral(4, legacy_value)
    # A numeric last label is not a top-level domain, so such a text can only be an invalid address.
    last_label = text.rstrip(".").rpartition(".")[2]
    if not re.fullmatch(_HOST_NAME, text) or re.fullmatch(_NUMBER, last_label):
        return None
    return HostName(text)


def _parse_dotted_decimal(text: str) -> int | None:
    """Returns the number for an address in dotted decimal notation, as in nearly every file; otherwise
    None."""
    parts = text.split(".")
    if len(parts) != 4:
        return None
    value = 0
    for part in parts:
        # A part with a leading zero is octal, which `_inet_aton` handles.
        has_leading_zero = len(part) > 1 and part[0] == "0"
        if not (part.isascii() and part.isdigit()) or len(part) > 3 or has_leading_zero:
            return None
        number = int(part)
        if number > 255:
            return None
        value = value << 8 | number
    return value


def _parse_ipv6(text: str) -> IpLiteral | HostName | None:
    from netaddr import AddrFormatError, IPAddress

    address, percent, scope = text.partition("%")
    try:
        ip = IPAddress(address, 6)
    except (AddrFormatError, ValueError):
        return None
    if percent:
        # The scope is the name of an interface; only the node knows whether it exists.
        return HostName(text) if scope else None
    return IpLiteral(6, int(ip))


def _inet_aton(text: str) -> int | None:
    """Returns the number for an address in one of the old notations that the C library accepts: fewer parts
    (`10.20.2` is 10.20.0.2), or octal and hexadecimal parts."""
    if not re.fullmatch(r"[0-9][0-9A-Fa-fxX.]*", text):
        return None
    import socket

    try:
        return int.from_bytes(socket.inet_aton(text), "big")
    except OSError:
        return None
