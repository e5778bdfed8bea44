"""Compares a value between the nodes of a cluster."""

from collections.abc import Callable, Hashable, Iterable
from typing import NamedTuple, TypeVar

from hadoctor.facts.peers import Peer
from hadoctor.finding import Note
from hadoctor.phrase import listed
from hadoctor.source import Span
from hadoctor.thing import Thing, node

ValueT = TypeVar("ValueT", bound=Hashable)


class ValueGroup(NamedTuple):
    """Nodes with the same value."""

    value: Hashable
    peers: tuple[Peer, ...]

    @property
    def names(self) -> str:
        """Returns the names of the nodes, such as `n1, n2 and n3`."""
        return listed((peer.name for peer in self.peers), len(self.peers))


def group_by_value(values_by_peer: Iterable[tuple[Peer, ValueT]]) -> tuple[ValueGroup, ...]:
    """Returns the nodes grouped by value, the largest group first, or nothing if all values are equal."""
    by_value: dict[ValueT, list[Peer]] = {}
    for peer, value in values_by_peer:
        by_value.setdefault(value, []).append(peer)
    if len(by_value) < 2:
        return ()
    groups = [ValueGroup(value, tuple(peers)) for value, peers in by_value.items()]
    return tuple(sorted(groups, key=lambda group: -len(group.peers)))


def node_things(peers: Iterable[Peer]) -> tuple[Thing, ...]:
    """Returns the nodes in the form that a finding's `about` takes. A finding that compares nodes lists
    those that have the defect."""
    return tuple(node(peer.name) for peer in peers)


def cib_names(peers: Iterable[Peer]) -> frozenset[str]:
    """Returns the names that the CIB can have for these nodes, in lower case."""
    return frozenset(name for peer in peers for name in peer.names)


def minority_nodes(groups: tuple[ValueGroup, ...]) -> tuple[Thing, ...]:
    """Returns the nodes outside the largest group, or all nodes if no group is the largest."""
    return node_things(
        peer for group in (groups if is_tied(groups) else groups[1:]) for peer in group.peers
    )


def is_tied(groups: tuple[ValueGroup, ...]) -> bool:
    return len(groups[0].peers) == len(groups[1].peers)


def group_locations(
    groups: tuple[ValueGroup, ...], locate: Callable[[Peer], Span]
) -> tuple[Span, tuple[Note, ...]]:
    """Returns the location and the notes of a finding: a span in the smallest group, and a note with a span
    in each other group."""
    *larger, smallest = groups
    return locate(smallest.peers[0]), tuple(
        Note(locate(group.peers[0]), group.names) for group in larger
    )


def format_groups(groups: Iterable[ValueGroup]) -> str:
    """Returns a text such as `3.1.7 on n1 and n2; 3.0.1 on n3`."""
    return "; ".join(f"{group.value} on {group.names}" for group in groups)
