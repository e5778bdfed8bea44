"""Networks in firewall rules, compared with Python's own arithmetic."""

from __future__ import annotations

from ipaddress import IPv4Network, IPv6Network

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hadoctor.model.firewall.value_notation import parse_network


@st.composite
def networks(draw: st.DrawFn) -> IPv4Network | IPv6Network:
    if draw(st.booleans()):
        return IPv4Network((draw(st.integers(0, 2**32 - 1)), draw(st.integers(0, 32))), False)
    return IPv6Network((draw(st.integers(0, 2**128 - 1)), draw(st.integers(0, 128))), False)


@given(networks())
def test_a_network(one: IPv4Network | IPv6Network) -> None:
    span = int(one.network_address), int(one.broadcast_address)
    for length in (one.prefixlen, str(one.prefixlen), str(one.netmask)):
        assert parse_network(str(one.network_address), length, one.version) == span
        assert parse_network(str(one.broadcast_address), length, one.version) == span


@pytest.mark.parametrize(
    "length", ["0.0.0.255", "255.0.255.0", "", "x", 33, -1, "33", True, None, [24], "ffff::"]
)
def test_nonsense_is_no_length(length: object) -> None:
    assert parse_network("10.0.0.0", length, 4) is None
