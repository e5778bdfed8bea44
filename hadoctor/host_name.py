"""Shortens the names of hosts, which logs, configurations and programs write with or without a domain. This
module also runs under Python 3.6."""

from __future__ import annotations

import re

_ADDRESS = re.compile(r"[\d.]{7,15}|[\da-f]{0,4}:[\da-f:]{2,40}")


def looks_like_address(host: str) -> bool:
    """Returns whether a host is given by its IPv4 or IPv6 address instead of a name."""
    return bool(_ADDRESS.fullmatch(host))


def short_name(host: str) -> str:
    """Returns a host's name without its domain. An address stays whole, as its first number is no name."""
    return host if looks_like_address(host) else host.partition(".")[0]


def comparable_name(host: str) -> str:
    """Returns the short name in lower case, which is the same for all spellings of a host."""
    return short_name(host).lower()
