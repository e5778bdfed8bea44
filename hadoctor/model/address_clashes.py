"""Finds the addresses that two clusters claim, and tells whether an address can also occur in another
network."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from functools import cache
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.model import address
from hadoctor.model.address_claims import AddressClaim
from hadoctor.model.clusters import Cluster

if TYPE_CHECKING:
    from netaddr import IPNetwork


class AddressClash(NamedTuple):
    """Two clusters that claim the same address: each with its claim."""

    claim: AddressClaim
    cluster: Cluster
    earlier_claim: AddressClaim
    earlier_cluster: Cluster


def find_clashes(
    claims: Iterable[tuple[Cluster, AddressClaim]], *, by_port: bool
) -> Iterator[AddressClash]:
    """Yields the claims that an earlier cluster has already made. With `by_port`, a port must be the same
    too."""
    first_claims: dict[Hashable, tuple[Cluster, AddressClaim]] = {}
    for cluster, claim in claims:
        keys = [(claim.address, port) for port in claim.ports] if by_port else [claim.address]
        owners = [first_claims.setdefault(key, (cluster, claim)) for key in keys]
        conflict = next(
            ((owner, earlier_claim) for owner, earlier_claim in owners if owner is not cluster),
            None,
        )
        if conflict:
            yield AddressClash(claim, cluster, conflict[1], conflict[0])


_NOT_UNIQUE = (
    # private
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "fc00::/7",
    # carrier-grade NAT
    "100.64.0.0/10",
    # link-local
    "169.254.0.0/16",
    "fe80::/10",
    # documentation
    "192.0.2.0/24",
    "198.51.100.0/24",
    "203.0.113.0/24",
    "2001:db8::/32",
    # benchmarks
    "198.18.0.0/15",
)
"""Networks that anyone may use. They are listed here because netaddr's own tests for private addresses
cover other ranges, which also differ between its releases."""


@cache
def _non_unique_networks() -> tuple[IPNetwork, ...]:
    from netaddr import IPNetwork

    return tuple(map(IPNetwork, _NOT_UNIQUE))


def is_globally_unique(literal: address.IpLiteral) -> bool:
    """Returns whether the address is globally unique: not private, not link-local, not reserved for
    documentation or tests."""
    ip = literal.to_netaddr()
    return not any(ip in network for network in _non_unique_networks())
