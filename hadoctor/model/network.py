"""Networks: an address with its prefix length, and what can be derived from them.

Uses plain numbers, because nearly every check needs networks, and importing netaddr would take a
tenth of a check's time.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.model.address import Literal
from hadoctor.model.corosync import Corosync

BITS = {4: 32, 6: 128}


class Network(NamedTuple):
    """`value` is the first address as a number: any address in the network after applying the mask."""

    family: int
    value: int
    length: int

    def __str__(self) -> str:
        return f"{self.first}/{self.length}"

    def holds(self, literal: object) -> bool:
        return (
            isinstance(literal, Literal)
            and literal.family == self.family
            and network(literal, self.length) == self
        )

    @property
    def first(self) -> Literal:
        """The address of the network itself."""
        return Literal(self.family, self.value)

    @property
    def broadcast(self) -> Literal | None:
        """The broadcast address. IPv6 networks and those with one or two addresses have none."""
        if self.family == 6 or self.length > 30:
            return None
        return Literal(4, self.value | (1 << 32 - self.length) - 1)


def network(literal: Literal, length: int) -> Network:
    """The network of an address with that prefix length."""
    rest = BITS[literal.family] - length
    return Network(literal.family, literal.value >> rest << rest, length)


def common(literals: Sequence[Literal]) -> Network | None:
    """The smallest network that contains all of these; None without addresses, or with two
    families."""
    if len({literal.family for literal in literals}) != 1:
        return None
    family = literals[0].family
    values = [literal.value for literal in literals]
    return network(literals[0], BITS[family] - (min(values) ^ max(values)).bit_length())


def overridden(corosync: Corosync, number: int) -> bool:
    """Whether the nodelist has the address of a link, so that its bindnetaddr has no effect."""
    ours = corosync.candidates if corosync.nodelist_read else ()
    return bool(ours) and all(number in node.addresses for node in ours)
