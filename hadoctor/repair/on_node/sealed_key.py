"""Seals the cluster's key for the node that is to get it. It also runs on the nodes, under Python 3.6.

ssh protects and authenticates both connections. But sudo can record all that an agent reads and writes
(`log_input`, `log_output`), and the key must not end up in such a log. So the two nodes agree on a secret
for one copy, by Diffie-Hellman. They have only Python's standard library for that."""

from __future__ import annotations

import os
from hashlib import pbkdf2_hmac
from typing import NamedTuple

from hadoctor.repair.work.refusal import RefusedError

PRIME = int(
    "FFFFFFFFFFFFFFFFADF85458A2BB4A9AAFDC5620273D3CF1D8B9C583CE2D3695"
    "A9E13641146433FBCC939DCE249B3EF97D2FE363630C75D8F681B202AEC4617A"
    "D3DF1ED5D5FD65612433F51F5F066ED0856365553DED1AF3B557135E7F57C935"
    "984F0C70E0E68B77E2A689DAF3EFE8721DF158A136ADE73530ACCA4F483A797A"
    "BC0AB182B324FB61D108A94BB2C8E3FBB96ADAB760D7F4681D4F42A3DE394DF4"
    "AE56EDE76372BB190B07A7C8EE0A6D709E02FCE1CDF7E2ECC03404CD28342F61"
    "9172FE9CE98583FF8E4F1232EEF28183C3FE3B1B4C6FAD733BB5FCBC2EC22005"
    "C58EF1837D1683B2C6F34A26C1B2EFFA886B423861285C97FFFFFFFFFFFFFFFF",
    16,
)
"""The prime of the group ffdhe2048 of RFC 7919."""
_GENERATOR = 2
_NUMBER_SIZE = 256
_SECRET_SIZE = 32
_SALT = b"hadoctor's sealed key"
_ITERATIONS = 1000
"""The least that FIPS mode accepts. The secret is random, so it needs no stretching."""


class SealedKey(NamedTuple):
    sender: bytes
    """The public number of the node that has sealed it."""
    data: bytes


class KeyExchange:
    """One node's side of one copy."""

    def __init__(self) -> None:
        self._secret = int.from_bytes(os.urandom(_SECRET_SIZE), "big")
        self.public_number = self._power_of(_GENERATOR)

    def apply_pad(self, data: bytes, other_public_number: bytes) -> bytes:
        """Seals the data, or opens it if the other side has sealed it."""
        number = int.from_bytes(other_public_number, "big")
        if not 1 < number < PRIME - 1:
            raise RefusedError("the other node sent an invalid answer")
        pad = pbkdf2_hmac("sha256", self._power_of(number), _SALT, _ITERATIONS, len(data) or 1)
        return bytes(byte ^ pad[position] for position, byte in enumerate(data))

    def _power_of(self, number: int) -> bytes:
        return pow(number, self._secret, PRIME).to_bytes(_NUMBER_SIZE, "big")


def seal(key: bytes, receiver: bytes) -> SealedKey:
    """Seals a key for the node with the public number `receiver`."""
    exchange = KeyExchange()
    return SealedKey(exchange.public_number, exchange.apply_pad(key, receiver))


class KeyReceiver:
    """Holds a key in memory, from its arrival until it is installed."""

    def __init__(self) -> None:
        self._exchange: KeyExchange | None = None
        self._key = b""

    def expect_key(self) -> bytes:
        """Returns the public number for which the other node seals the key."""
        self._exchange = KeyExchange()
        return self._exchange.public_number

    def receive_key(self, sender: bytes, data: bytes) -> None:
        if self._exchange is None:
            raise RefusedError("no key is expected")
        self._key = self._exchange.apply_pad(data, sender)
        self._exchange = None

    def take(self) -> bytes:
        """Returns the key, and forgets it. The caller must compare its digest."""
        key = self._key
        self._key = b""
        return key
