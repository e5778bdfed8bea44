"""Defines the facts about the UDP sockets of a node, from `ss -H -a -u -n -p`, or from /proc/net/udp and
udp6."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import ignored_when_comparing_snapshots


class UdpSocket(NamedTuple):
    address: str
    """The local address that it is bound to; 0.0.0.0 and :: mean all."""
    port: int
    interface: str = ""
    """Its interface, if it is bound to one."""
    process: str = ""
    """Its process; empty if unknown (needs root)."""
    pid: int = 0


@ignored_when_comparing_snapshots
class Sockets(NamedTuple):
    udp: tuple[UdpSocket, ...]

    def on(self, port: int) -> tuple[UdpSocket, ...]:
        return tuple(socket for socket in self.udp if socket.port == port)
