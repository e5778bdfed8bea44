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
    """Returns the nodes grouped by value, the largest group first, or nothing if all values are equal."""
    by_value: dict[V, list[Peer]] = {}
    for peer, value in answers:
        by_value.setdefault(value, []).append(peer)
    if len(by_value) < 2:
        return ()
    groups = [Side(value, tuple(peers)) for value, peers in by_value.items()]
    return tuple(sorted(groups, key=lambda group: -len(group.peers)))


def nodes(peers: Iterable[Peer]) -> tuple[Thing, ...]:
    """Returns the nodes in the form that a finding's `about` takes. A finding that compares nodes lists
    those that have the defect."""
    return tuple(node(peer.name) for peer in peers)


def odd(groups: tuple[Side, ...]) -> tuple[Thing, ...]:
    """Returns the nodes outside the largest group, or all nodes if no group is the largest."""
    return nodes(peer for group in (groups if tied(groups) else groups[1:]) for peer in group.peers)


def tied(groups: tuple[Side, ...]) -> bool:
    return len(groups[0].peers) == len(groups[1].peers)


def places(
    groups: tuple[Side, ...], locate: Callable[[Peer], Span]
) -> tuple[Span, tuple[Note, ...]]:
    """Returns the location and the notes of a finding: a span in the smallest group, and a note with a span
    in each other group."""
    *larger, smallest = groups
    return locate(smallest.peers[0]), tuple(
        Note(locate(group.peers[0]), group.names) for group in larger
    )


def table(groups: Iterable[Side]) -> str:
    """Returns a text such as `n1, n2: 3.1.7; n3: 3.0.1`."""
    return "; ".join(f"{group.names}: {group.value}" for group in groups)
