"""IPsec policies that drop packets at this moment: `ip xfrm policy` and /proc/net/xfrm_stat."""

from __future__ import annotations

from typing import NamedTuple


class Policy(NamedTuple):
    direction: str
    """in or out."""
    source: str
    destination: str
    """Networks, e.g. 10.0.0.0/24."""
    blocks: bool = False
    """Whether it drops all packets, instead of requiring that they are protected."""


class Ipsec(NamedTuple):
    dropping: tuple[Policy, ...] = ()
    """The kernel counts drops for each kind of policy, so not each of these need be at fault."""
