"""ICMP and ICMPv6 echo requests (RFC 792, 4443): builds them and recognises the replies."""

from __future__ import annotations

import struct

_HEAD = struct.Struct("!BBHHH")
_REQUEST = {4: 8, 6: 128}
_REPLY = {4: 0, 6: 129}
NUMBER = 0x10000
"""The upper limit of identifiers and sequence numbers."""


def request(family: int, identity: int, number: int) -> bytes:
    """For ICMPv6, the kernel fills in the checksum."""
    head = _HEAD.pack(_REQUEST[family], 0, 0, identity, number)
    if family == 6:
        return head
    return _HEAD.pack(_REQUEST[family], 0, checksum(head), identity, number)


def is_reply(family: int, data: bytes, identity: int) -> bool:
    """Whether it is the reply to our request. A raw socket delivers IPv4 packets with their
    headers."""
    if family == 4 and data:
        data = data[(data[0] & 15) * 4 :]
    if len(data) < _HEAD.size:
        return False
    kind, _, _, own, _ = _HEAD.unpack_from(data)
    return bool(kind == _REPLY[family] and own == identity)


def checksum(data: bytes) -> int:
    """The internet checksum (RFC 1071) of an even number of bytes."""
    total: int = sum(struct.unpack(f"!{len(data) // 2}H", data))
    total = (total >> 16) + (total & 0xFFFF)
    return ~(total + (total >> 16)) & 0xFFFF
