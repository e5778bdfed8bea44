"""IP networks.

netaddr builds the networks from their prefix lengths. It is imported on first use, because the import takes a
tenth of a check's time. The comparisons of addresses, which run for every file with two links, do without."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.model.address import IpLiteral

ADDRESS_BITS = {4: 32, 6: 128}
"""The length of an address in bits, by family."""


class Network(NamedTuple):
    """An IP network. `family` is 4 or 6, `value` the first address as a number, and `length` the prefix
    length."""

    family: int
    value: int
    length: int

    def __str__(self) -> str:
        return f"{self.first}/{self.length}"

    def holds(self, literal: object) -> bool:
        """Returns whether `literal` is an address in this network."""
        host_bits = ADDRESS_BITS[self.family] - self.length
        return (
            isinstance(literal, IpLiteral)
            and literal.family == self.family
            and literal.value >> host_bits << host_bits == self.value
        )

    @property
    def first(self) -> IpLiteral:
        """Returns the address of the network itself."""
        return IpLiteral(self.family, self.value)

    @property
    def broadcast(self) -> IpLiteral | None:
        """Returns the broadcast address. IPv6 networks and networks with one or two addresses have none."""
        if self.family == 6:
            return None
        from netaddr import IPNetwork

        broadcast = IPNetwork((self.value, self.length), version=4).broadcast
        return None if broadcast is None else IpLiteral(4, int(broadcast))


@lru_cache(maxsize=4096)
def network(literal: IpLiteral, length: int) -> Network:
    """Returns the network with this prefix length that contains the address. Cached, as every node of a
    cluster asks about the same addresses."""
    from netaddr import AddrFormatError, IPNetwork

    try:
        cidr = IPNetwork((literal.value, length), version=4 if literal.family == 4 else 6)
    except AddrFormatError as error:
        raise ValueError(f"invalid prefix length {length}") from error
    return Network(literal.family, cidr.first, length)


def smallest_common_network(literals: Sequence[IpLiteral]) -> Network | None:
    """Returns the smallest network that contains all the addresses; None if there are none, or if their
    families differ."""
    if len({literal.family for literal in literals}) != 1:
        return None
    (family, lowest), (_, highest) = min(literals), max(literals)
    # The prefix ends at the first bit in which these two differ.
    host_bits = (lowest ^ highest).bit_length()
    return Network(family, lowest >> host_bits << host_bits, ADDRESS_BITS[family] - host_bits)
