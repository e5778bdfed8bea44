"""Corosync's packets as this node saw them for a moment: headers and counts, never contents.
Also runs on remote nodes, under Python 3.6."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

CLOSED, PROHIBITED, UNREACHABLE, LOOP = "closed", "prohibited", "unreachable", "loop"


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
    """The hardware address that they came from."""
    sctp: bool = False


class Passed(NamedTuple):
    """UDP packets to one of corosync's ports that got through the firewall."""

    source: str
    port: int
    packets: int


class Refusal(NamedTuple):
    """ICMP errors about packets of this node."""

    kind: str
    """CLOSED (port unreachable), PROHIBITED, UNREACHABLE or LOOP (time exceeded)."""
    sender: str
    target: str
    port: int
    """Where the packets were to go."""
    meanwhile: bool = False
    """Whether that host sent to the same port here both before and after an error."""


class Capture(NamedTuple):
    seconds: float = 0.0
    """0 if there was no reason to listen."""
    flows: tuple[Flow, ...] = ()
    passed: tuple[Passed, ...] = ()
    refusals: tuple[Refusal, ...] = ()
    complete: bool = True
    """False if there were too many packets to count them all."""


class Exchange(NamedTuple):
    """What knet counted on a link meanwhile."""

    nodeid: int
    link: int
    sent: int
    """Pings."""
    accepted: int
    """Pings and answers from the other node."""
    answered: int = 0
    """Only the answers."""


class Traffic(NamedTuple):
    capture: Capture = Capture()
    exchanges: tuple[Exchange, ...] = ()
    counters: Mapping[str, int] = {}
    """The kernel's error counters that grew meanwhile, by their names in nstat(8). `SocketDrops`
    counts the packets that corosync's own sockets dropped."""
    followed: bool = False
    """Whether the other nodes' packets were followed. Otherwise it only shows who sends to our ports."""
    encrypted: bool = False
    """Whether IPsec may hide outgoing packets."""
    unresolved: tuple[str, ...] = ()
    """The neighbours whose hardware address was unknown at the end."""
