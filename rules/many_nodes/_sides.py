"""Compares a value between the nodes of a cluster."""

from collections.abc import Callable, Hashable, Iterable
from typing import NamedTuple, TypeVar

from hadoctor.facts.peers import Peer
from hadoctor.finding import Note
from hadoctor.source import Span
from hadoctor.thing import Thing, node

V = TypeVar("V", bound=Hashable)


class Side(NamedTuple):
    """Nodes with the same value."""

    value: Hashable
    peers: tuple[Peer, ...]

    @property
    def names(self) -> str:
        return ", ".join(peer.name for peer in self.peers)


def sides(answers: Iterable[tuple[Peer, V]]) -> tuple[Side, ...]:
    """Groups nodes by value, the largest group first. Empty if all have the same value."""
    groups: dict[V, list[Peer]] = {}
    for peer, value in answers:
        groups.setdefault(value, []).append(peer)
    if len(groups) < 2:
        return ()
    found = [Side(value, tuple(peers)) for value, peers in groups.items()]
    return tuple(sorted(found, key=lambda side: -len(side.peers)))


def nodes(peers: Iterable[Peer]) -> tuple[Thing, ...]:
    """For `about`. A comparison names the nodes where the defect is."""
    return tuple(node(peer.name) for peer in peers)


def odd(found: tuple[Side, ...]) -> tuple[Thing, ...]:
    """The nodes outside the largest group; all nodes if no group is the largest."""
    return nodes(peer for side in (found if tied(found) else found[1:]) for peer in side.peers)


def tied(found: tuple[Side, ...]) -> bool:
    return len(found[0].peers) == len(found[1].peers)


def places(found: tuple[Side, ...], place: Callable[[Peer], Span]) -> tuple[Span, tuple[Note, ...]]:
    """A place in the smallest group, and a note with a place in each other group."""
    *most, last = found
    return place(last.peers[0]), tuple(Note(place(s.peers[0]), s.names) for s in most)


def table(found: Iterable[Side]) -> str:
    """`n1, n2: 3.1.7; n3: 3.0.1`"""
    return "; ".join(f"{side.names}: {side.value}" for side in found)
