"""The kernel's table of connections, which stateful firewall rules and NAT use."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Topic, compared


@compared("connection tracking", Topic.NETWORK, entries=VARYING)
class Conntrack(NamedTuple):
    entries: int = 0
    limit: int = 0
    """0 if the kernel tracks no connections, or any number of them."""
