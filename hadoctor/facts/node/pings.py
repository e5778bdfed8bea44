"""Whether packets from this node reach the other nodes. Only measured with --all or --on."""

from __future__ import annotations

from hadoctor.util.record import NamedTuple


class Ping(NamedTuple):
    link: int
    peer: str
    """The other node's address."""
    size: int
    """Of a full-sized packet in bytes, with its headers: the MTU of the interface."""
    answered: bool
    """Whether a ping of any size was answered. Many healthy networks filter all of them."""
    large_lost: bool = False
    """Whether full-sized pings vanished without an error, while every small one was answered."""

    @property
    def payload(self) -> int:
        """The argument of `ping -s` for a full-sized packet."""
        return self.size - (48 if ":" in self.peer else 28)


class Pings(NamedTuple):
    pings: tuple[Ping, ...]
