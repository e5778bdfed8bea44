"""IP networks.

netaddr does the network arithmetic. It is imported on first use, because the import takes a tenth of a
check's time."""

from __future__ import annotations

from collections.abc import Sequence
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
        return (
            isinstance(literal, IpLiteral)
            and literal.family == self.family
            and network(literal, self.length) == self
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


def network(literal: IpLiteral, length: int) -> Network:
    """Returns the network with this prefix length that contains the address."""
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
    from netaddr import spanning_cidr

    # spanning_cidr needs at least two addresses, and only the lowest and the highest matter.
    bounds = (min(literals), max(literals))
    cidr = spanning_cidr([bound.to_netaddr() for bound in bounds])
    return Network(cidr.version, cidr.first, cidr.prefixlen)
