"""The values in rules: addresses, networks, protocols, ports."""

from __future__ import annotations

import re
import socket
from functools import lru_cache

from hadoctor.model.firewall.pool import Span
from hadoctor.model.network import BITS

PROTOCOLS = {
    "icmp": 1,
    "igmp": 2,
    "ipencap": 4,
    "tcp": 6,
    "udp": 17,
    "dccp": 33,
    "gre": 47,
    "esp": 50,
    "ah": 51,
    "icmpv6": 58,
    "ipv6-icmp": 58,
    "ospf": 89,
    "comp": 108,
    "vrrp": 112,
    "sctp": 132,
    "udplite": 136,
}
"""The names that nft and iptables use (/etc/protocols); other protocols are numbers here."""
SERVICES = {"ssh": 22, "domain": 53, "http": 80, "ntp": 123, "https": 443}
"""Names of ports; the tools print numbers by default."""
MESSAGES = {
    "destination-unreachable": 1,
    "packet-too-big": 2,
    "time-exceeded": 3,
    "parameter-problem": 4,
    "echo-request": 128,
    "echo-reply": 129,
    "mld-listener-query": 130,
    "mld-listener-report": 131,
    "mld-listener-done": 132,
    "mld-listener-reduction": 132,
    "nd-router-solicit": 133,
    "nd-router-advert": 134,
    "nd-neighbor-solicit": 135,
    "nd-neighbor-advert": 136,
    "nd-redirect": 137,
    "router-renumbering": 138,
    "ind-neighbor-solicit": 141,
    "ind-neighbor-advert": 142,
    "mld2-listener-report": 143,
}
"""The types of ICMPv6 messages, with nft's names."""
_NUMBER = re.compile(r"[0-9]{1,10}")


def number(text: object) -> int | None:
    """A number as JSON or as decimal digits."""
    if isinstance(text, int) and not isinstance(text, bool):
        return text
    return int(text) if isinstance(text, str) and _NUMBER.fullmatch(text) else None


def protocol(text: object) -> int | None:
    return PROTOCOLS.get(text) if isinstance(text, str) and text in PROTOCOLS else number(text)


def message(text: object) -> int | None:
    return MESSAGES.get(text) if isinstance(text, str) and text in MESSAGES else number(text)


def port(text: object) -> int | None:
    found = SERVICES.get(text) if isinstance(text, str) and text in SERVICES else number(text)
    return found if found is not None and 0 <= found <= 65535 else None


def address(text: object, family: int) -> int | None:
    """An address as a number; accepts only the notation that the tools print."""
    if not isinstance(text, str):
        return None
    try:
        packed = socket.inet_pton(socket.AF_INET if family == 4 else socket.AF_INET6, text)
    except (OSError, ValueError):
        return None
    return int.from_bytes(packed, "big")


def network(text: object, length: object, family: int) -> Span | None:
    """The first and last address of a network. `length` may be a mask."""
    first = address(text, family)
    hosts = _hosts(length, family) if isinstance(length, (int, str)) else None
    if first is None or hosts is None:
        return None
    return first & ~hosts, first | hosts


def cidr(text: str, family: int) -> Span | None:
    """`10.0.0.0/24`, or a single address."""
    first, _, length = text.partition("/")
    return network(first, length or BITS[family], family)


@lru_cache(typed=True)
def _hosts(length: int | str, family: int) -> int | None:
    """The last host in a network that begins at 0. Cached, as a blocklist has many networks with
    few different lengths."""
    bits = number(length)
    if bits is None:
        from netaddr import IPAddress

        mask = IPAddress(str(length)) if address(length, family) is not None else None
        bits = mask.netmask_bits() if mask is not None and mask.is_netmask() else -1
    return (1 << (BITS[family] - bits)) - 1 if 0 <= bits <= BITS[family] else None
