"""The results of test pings and ARP requests from this node. They are only sent with --probe, --all or
--on."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.stored_names import stored_as

LOSSY_SHARE = 0.08
"""The share of lost pings from which a path counts as lossy."""


@stored_as(maybe_rate_limited="limited", answering_macs="macs", source="own")
class Ping(NamedTuple):
    """The path to one node on one link, as measured with ICMP. A firewall may treat UDP differently."""

    link: int
    peer: str
    """The other node's address."""
    size: int
    """The size of a full-sized packet in bytes, with its headers: the MTU of the interface."""
    answered: bool
    """Whether a ping of any size was answered. Many healthy networks filter all of them."""
    large_lost: bool = False
    """Whether full-sized pings vanished without an error, while small ones were answered."""
    sent: int = 0
    received: int = 0
    """The numbers of small pings sent and answered. Both are 0 in facts saved by releases of hadoctor that
    did not count them."""
    maybe_rate_limited: bool = False
    """Whether a rate limit for ICMP may explain why fewer pings were received than sent."""
    round_trip: float = 0.0
    """The median round trip in milliseconds; 0 without an answer."""
    largest: int = 0
    """The largest packet that was answered, in bytes with its headers; 0 if that is not known."""
    answering_macs: tuple[str, ...] | None = None
    """The hardware addresses that answered for `peer` by ARP. None if that is not known, as with IPv6
    or behind a router. Empty if neither ARP nor a ping was answered."""
    source: str = ""
    """This node's address."""
    node: str = ""
    """The other node's name in the nodelist."""

    @property
    def name(self) -> str:
        return self.node or self.peer

    @property
    def passing_size_phrase(self) -> str:
        """Returns the end of a sentence about lost large packets, which says what still gets through."""
        if self.largest:
            return f"; the largest that gets through is {self.largest} bytes"
        return ", but small ones arrive"

    def stalls_corosync(self, transport: str) -> bool:
        """Returns whether packets are lost that corosync cannot do without. Only knet adapts their size."""
        # knet shrinks its packets to fit, and starts with 576 bytes, so only a path below that stops it.
        # udp and udpu keep sending full-sized packets, and count as stalled if less than 1400 bytes pass.
        return self.large_lost and 0 < self.largest < (576 if transport == "knet" else 1400)

    @property
    def payload(self) -> int:
        """Returns the argument of `ping -s` for a full-sized packet."""
        # The IP header has 40 bytes with IPv6 and 20 with IPv4, and the ICMP header has 8.
        return self.size - (48 if ":" in self.peer else 28)

    @property
    def lossy(self) -> bool:
        """Returns whether some pings are lost, but not all. Fewer than three lost pings never count."""
        lost = self.sent - self.received
        return (
            self.received > 0
            and not self.maybe_rate_limited
            and lost >= max(3, LOSSY_SHARE * self.sent)
        )

    @property
    def has_several_macs(self) -> bool:
        """Returns whether several hardware addresses answered."""
        return len(self.answering_macs or ()) > 1


@stored_as(address_rivals="rivals")
class Pings(NamedTuple):
    pings: tuple[Ping, ...]
    address_rivals: tuple[ArpAnswer, ...] = ()
    """Other hosts that answer for this node's own addresses in the nodelist."""
    node: str = ""
    """This node's name in the nodelist."""

    @property
    def name(self) -> str:
        return self.node or "this node"

    def to(self, peer: str) -> Ping | None:
        """Returns the result for an address, written as in `Route.peer`."""
        return next((ping for ping in self.pings if ping.peer == peer), None)


class ArpAnswer(NamedTuple):
    """Another host, with the hardware address `mac`, has answered for `address` on this node's
    `interface`."""

    address: str
    interface: str
    mac: str


class ArpAnswers(NamedTuple):
    """The other hosts that answer ARP requests for this node's floating addresses."""

    answers: tuple[ArpAnswer, ...] = ()
