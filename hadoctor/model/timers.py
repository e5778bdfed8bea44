"""The effective timers of totem, with defaults and calculated values.

All times are in milliseconds. The calculation is that of corosync, including its 32-bit overflows.
"""

from __future__ import annotations

import struct
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.model.cmap import Cmap, Entry
from hadoctor.target import Target

TOKEN_COEFFICIENT = 650
_32_BITS = 0xFFFFFFFF


class Timers(NamedTuple):
    token: int
    token_warning: int
    token_retransmit: int
    retransmits: int
    hold: int
    join: int
    consensus: int
    merge: int
    downcheck: int
    max_network_delay: int


def timers(cmap: Cmap, target: Target, members: int) -> Timers:
    """`members`: the number of addresses on link 0. More than two extend the token timeout."""

    def value(key: str, default: int) -> int:
        return cmap.number(f"totem.{key}") or default

    token = value("token", 3000 if target.since("3.1") else 1000)
    if members > 2:
        coefficient = cmap.number("totem.token_coefficient")
        extra = TOKEN_COEFFICIENT if coefficient is None else coefficient
        token = (token + (members - 2) * extra) & _32_BITS
    retransmits = value("token_retransmits_before_loss_const", 4)
    retransmit = value("token_retransmit", _int(token / (retransmits + 0.2)))
    warning = cmap.number("totem.token_warning")
    return Timers(
        token=token,
        token_warning=75 if warning is None else warning,
        token_retransmit=retransmit,
        retransmits=retransmits,
        hold=value("hold", _int(retransmit * 0.8 - 10)),
        join=value("join", 50),
        consensus=value("consensus", _int(_float(1.2 * token))),
        merge=value("merge", 200),
        downcheck=value("downcheck", 1000),
        max_network_delay=value("max_network_delay", 50),
    )


class Pings(NamedTuple):
    """The times with which knet monitors a link, in milliseconds."""

    interval: int
    timeout: int


PONG_COUNT = 2


def pings(keys: Mapping[str, Entry], token: int) -> Pings:
    """The effective times of a link, from its interface section. What is 0 or not set is derived from the
    token timeout."""

    def value(key: str) -> int:
        entry = keys.get(key)
        return (entry.number if entry else None) or 0

    count = value("knet_pong_count") or PONG_COUNT
    return Pings(
        value("knet_ping_interval") or token // (count * 2),
        value("knet_ping_timeout") or token // count,
    )


def _float(number: float) -> float:
    """Rounds to single precision, as corosync does for the default consensus."""
    return float(struct.unpack("f", struct.pack("f", number))[0])


def _int(number: float) -> int:
    """A float cast to int and stored as unsigned. If it is out of range, the processor returns 0x80000000."""
    whole = int(number)
    if not -(2**31) <= whole < 2**31:
        return 0x80000000
    return whole & _32_BITS
