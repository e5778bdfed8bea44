"""A short capture of corosync's packets on this node: headers and counts, never contents. This module also
runs on remote nodes, under Python 3.6."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts.stored_names import stored_as

CLOSED, PROHIBITED, UNREACHABLE, LOOP = "closed", "prohibited", "unreachable", "loop"
"""The values of `Refusal.kind`."""


class Flow(NamedTuple):
    """UDP or SCTP packets with the same addresses and ports, on an interface."""

    source: str
    source_port: int
    target: str
    port: int
    packets: int
    outgoing: bool = False
    interface: str = ""
    mac: str = ""
    """The hardware address that the packets came from."""
    sctp: bool = False


class Passed(NamedTuple):
    """UDP packets to one of corosync's ports that got through the firewall."""

    source: str
    port: int
    packets: int


@stored_as(sender_was_sending="meanwhile")
class Refusal(NamedTuple):
    """ICMP errors about packets of this node."""

    kind: str
    """CLOSED (port unreachable), PROHIBITED, UNREACHABLE or LOOP (time exceeded)."""
    sender: str
    """The address that the errors came from."""
    target: str
    port: int
    """The port that the refused packets were sent to; `target` is their address."""
    sender_was_sending: bool = False
    """Whether the host that refused the packets sent its own to the same port on this node, both before and
    after an error."""


class Capture(NamedTuple):
    seconds: float = 0.0
    """The duration of the capture; 0 if there was no reason to capture."""
    flows: tuple[Flow, ...] = ()
    passed: tuple[Passed, ...] = ()
    refusals: tuple[Refusal, ...] = ()
    complete: bool = True
    """False if there were too many packets to count them all."""


class Exchange(NamedTuple):
    """What knet counted on a link during the capture."""

    nodeid: int
    link: int
    sent: int
    """The pings that this node sent."""
    accepted: int
    """Pings and answers from the other node."""
    answered: int = 0
    """The answers from the other node, without its pings."""


@stored_as(traced_peers="followed", may_use_ipsec="encrypted")
class Traffic(NamedTuple):
    """A capture, with what knet and the kernel counted during it."""

    capture: Capture = Capture()
    exchanges: tuple[Exchange, ...] = ()
    counters: Mapping[str, int] = {}
    """The kernel's error counters that grew during the capture, by their names in nstat(8). `SocketDrops`
    counts the packets that corosync's own sockets dropped."""
    traced_peers: bool = False
    """Whether the packets to and from each other node were traced. Otherwise the capture only shows who
    sends to this node's ports."""
    may_use_ipsec: bool = False
    """Whether IPsec may hide outgoing packets."""
    unresolved: tuple[str, ...] = ()
    """The neighbours whose hardware address was unknown at the end."""
