"""Defines the facts about what drops or delays packets in a node's kernel: connection tracking, IPsec and
traffic control."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, SymptomTopic, compared


@compared("connection tracking", SymptomTopic.NETWORK, entries=NOT_COMPARED)
class Conntrack(NamedTuple):
    """The kernel's table of connections, which stateful firewall rules and NAT use."""

    entries: int = 0
    """The number of tracked connections."""
    limit: int = 0
    """The maximum number of entries; 0 if the kernel tracks no connections or has no limit."""


class Policy(NamedTuple):
    """An IPsec policy of the kernel."""

    direction: str
    """in or out."""
    source: str
    destination: str
    """`source` and `destination` are networks, e.g. 10.0.0.0/24."""
    blocks: bool = False
    """Whether it drops all packets, instead of requiring that they are protected."""


class Ipsec(NamedTuple):
    """The IPsec policies that drop packets now, from `ip xfrm policy` and /proc/net/xfrm_stat."""

    dropping: tuple[Policy, ...] = ()
    """The policies that may be dropping packets. The kernel only counts drops for each kind of policy, so
    some of these may be harmless."""


@compared("traffic control '{effect}' on {interface}", parent=NOT_COMPARED)
class Qdisc(NamedTuple):
    interface: str
    parent: str
    """The parent as an argument for tc: "root", or e.g. "parent 1:3"."""
    effect: str
    """In the words of tc: "netem delay 200ms loss 30%", "blackhole"."""


@compared(topic=SymptomTopic.NETWORK)
class Qdiscs(NamedTuple):
    """The queueing disciplines that delay or drop packets on purpose, from `tc qdisc show`."""

    disturbing: tuple[Qdisc, ...] = ()
    """The queueing disciplines that can delay or drop packets."""
