"""The one function for a host's short name."""

import pytest

from hadoctor.host_name import comparable_name, short_name


@pytest.mark.parametrize(
    ("host", "short"),
    [
        ("Node1.example.com", "Node1"),
        ("node1", "node1"),
        ("123456-db1.example.com", "123456-db1"),
        ("10.0.0.1", "10.0.0.1"),
        ("fd00::1", "fd00::1"),
        ("", ""),
    ],
)
def test_the_domain_is_removed_but_an_address_stays_whole(host, short):
    assert short_name(host) == short


def test_spellings_of_one_host_are_equal_and_addresses_of_one_network_are_not():
    assert comparable_name("NODE1") == comparable_name("node1.example.com")
    assert comparable_name("10.0.0.1") != comparable_name("10.0.0.2")
