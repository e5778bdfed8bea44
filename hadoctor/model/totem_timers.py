"""The effective timers of totem, with defaults and calculated values.

All times are in milliseconds. The calculation is that of corosync, including its 32-bit overflows."""

from __future__ import annotations

import struct
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.model.cmap import Cmap, Entry
from hadoctor.target import Target

DEFAULT_TOKEN_COEFFICIENT = 650
_UINT32_MASK = 0xFFFFFFFF


class Timers(NamedTuple):
    """The effective values of the totem options with these names."""

    token: int
    token_warning: int
    """A percentage of the token timeout, not a time."""
    token_retransmit: int
    retransmits: int
    """The value of token_retransmits_before_loss_const: a count, not a time."""
    hold: int
    join: int
    consensus: int
    merge: int
    downcheck: int
    max_network_delay: int


def effective_timers(cmap: Cmap, target: Target, members: int) -> Timers:
    """Returns the effective timers. `members` is the number of addresses on link 0; more than two extend
    the token timeout."""

    def value(key: str, default: int) -> int:
        return cmap.number(f"totem.{key}") or default

    # The numbers and formulas below are corosync's defaults. For most timers, 0 also means the default.
    token = value("token", 3000 if target.since("3.1") else 1000)
    if members > 2:
        coefficient = cmap.number("totem.token_coefficient")
        per_member = DEFAULT_TOKEN_COEFFICIENT if coefficient is None else coefficient
        token = (token + (members - 2) * per_member) & _UINT32_MASK
    retransmits = value("token_retransmits_before_loss_const", 4)
    retransmit = value("token_retransmit", _to_uint32(token / (retransmits + 0.2)))
    warning = cmap.number("totem.token_warning")
    return Timers(
        token=token,
        token_warning=75 if warning is None else warning,
        token_retransmit=retransmit,
        retransmits=retransmits,
        hold=value("hold", _to_uint32(retransmit * 0.8 - 10)),
        join=value("join", 50),
        consensus=value("consensus", _to_uint32(_to_float32(1.2 * token))),
        merge=value("merge", 200),
        downcheck=value("downcheck", 1000),
        max_network_delay=value("max_network_delay", 50),
    )


class PingTimers(NamedTuple):
    """The ping interval and timeout with which knet monitors a link, in milliseconds."""

    interval: int
    timeout: int


DEFAULT_PONG_COUNT = 2


def ping_timers(keys: Mapping[str, Entry], token: int) -> PingTimers:
    """Returns the effective ping timers of a link, from the keys of its interface section. A timer that is
    0 or not set is derived from the token timeout."""

    def value(key: str) -> int:
        entry = keys.get(key)
        return (entry.number if entry else None) or 0

    count = value("knet_pong_count") or DEFAULT_PONG_COUNT
    return PingTimers(
        value("knet_ping_interval") or token // (count * 2),
        value("knet_ping_timeout") or token // count,
    )


def _to_float32(number: float) -> float:
    """Rounds to single precision, as corosync does for the default consensus."""
    return float(struct.unpack("f", struct.pack("f", number))[0])


def _to_uint32(number: float) -> int:
    """Returns a float cast to int and stored as unsigned, as in C. If it is out of range, the processor
    returns 0x80000000."""
    truncated = int(number)
    if not -(2**31) <= truncated < 2**31:
        return 0x80000000
    return truncated & _UINT32_MASK
