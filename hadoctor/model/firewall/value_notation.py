"""Parses the values in firewall rules: addresses, networks, protocols and ports."""

from __future__ import annotations

import re
import socket
from functools import lru_cache

from hadoctor.model.firewall.value_sets import NumberRange
from hadoctor.model.networks import ADDRESS_BITS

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
PORT_NAMES = {"ssh": 22, "domain": 53, "http": 80, "ntp": 123, "https": 443}
"""Names of ports; the tools print numbers by default."""
ICMPV6_TYPES = {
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


def parse_number(text: object) -> int | None:
    """Parses a JSON integer or a string of decimal digits; returns None for anything else."""
    if isinstance(text, int) and not isinstance(text, bool):
        return text
    return int(text) if isinstance(text, str) and _NUMBER.fullmatch(text) else None


def parse_protocol(text: object) -> int | None:
    return (
        PROTOCOLS.get(text) if isinstance(text, str) and text in PROTOCOLS else parse_number(text)
    )


def parse_icmpv6_type(text: object) -> int | None:
    return (
        ICMPV6_TYPES.get(text)
        if isinstance(text, str) and text in ICMPV6_TYPES
        else parse_number(text)
    )


def parse_port(text: object) -> int | None:
    value = (
        PORT_NAMES.get(text) if isinstance(text, str) and text in PORT_NAMES else parse_number(text)
    )
    return value if value is not None and 0 <= value <= 65535 else None


def parse_address(text: object, family: int) -> int | None:
    """Returns an IP address as a number, or None. Accepts only the notation that the tools print."""
    if not isinstance(text, str):
        return None
    try:
        packed = socket.inet_pton(socket.AF_INET if family == 4 else socket.AF_INET6, text)
    except (OSError, ValueError):
        return None
    return int.from_bytes(packed, "big")


def parse_network(text: object, length: object, family: int) -> NumberRange | None:
    """Returns the first and last address of a network. `length` is a prefix length or a netmask."""
    first = parse_address(text, family)
    host_mask = _host_mask(length, family) if isinstance(length, (int, str)) else None
    if first is None or host_mask is None:
        return None
    return first & ~host_mask, first | host_mask


def parse_cidr(text: str, family: int) -> NumberRange | None:
    """Returns the first and last address of a network such as `10.0.0.0/24`, or of a single address."""
    first, _, length = text.partition("/")
    return parse_network(first, length or ADDRESS_BITS[family], family)


@lru_cache(typed=True)
def _host_mask(length: int | str, family: int) -> int | None:
    """Returns the host mask for a prefix length or netmask, or None if that is invalid. The result is
    cached, as a blocklist has many networks with few different lengths."""
    bits = parse_number(length)
    if bits is None:
        from netaddr import IPAddress

        mask = IPAddress(str(length)) if parse_address(length, family) is not None else None
        # -1 marks an invalid netmask, and fails the range check below.
        bits = mask.netmask_bits() if mask is not None and mask.is_netmask() else -1
    return (1 << (ADDRESS_BITS[family] - bits)) - 1 if 0 <= bits <= ADDRESS_BITS[family] else None
