"""The smallest network for a set of addresses, compared with Python's own arithmetic."""

from __future__ import annotations

from ipaddress import ip_address, ip_network

from hypothesis import given
from hypothesis import strategies as st

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.networks import smallest_common_network


@given(st.lists(st.ip_addresses(v=4), min_size=1, max_size=5))
def test_smallest_network(addresses: list[object]) -> None:
    literals = [literal for a in addresses if isinstance(literal := parse(str(a)), IpLiteral)]
    found = smallest_common_network(literals)
    assert found is not None
    network = ip_network(str(found))
    assert all(ip_address(str(literal)) in network for literal in literals)
    halves = network.subnets() if found.length < 32 else ()
    assert not any(all(ip_address(str(one)) in half for one in literals) for half in halves)


def test_none_of_two_families_or_of_nothing() -> None:
    assert smallest_common_network([]) is None
    assert smallest_common_network([IpLiteral(4, 1), IpLiteral(6, 1)]) is None
