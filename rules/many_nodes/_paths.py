"""The paths between the nodes, seen from both ends."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from itertools import combinations
from typing import NamedTuple

from hadoctor.facts.node.links import KnetLinks, LinkState, Ring
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.peers import Paths, Peer, Peers
from hadoctor.finding import Unchecked
from hadoctor.phrase import listed

Pair = tuple[Peer, Peer]
RECENT = 10.0
"""Seconds. A node with another key sends several packets a second."""


class Break(NamedTuple):
    """Pairs of nodes that probably fail for the same reason."""

    pairs: tuple[Pair, ...]
    center: Peer | None = None
    """The node that all pairs begin with, if there are several."""

    @property
    def ends(self) -> tuple[Peer, ...]:
        return tuple(dict.fromkeys(peer for pair in self.pairs for peer in pair))

    @property
    def blamed(self) -> tuple[Peer, ...]:
        return (self.center,) if self.center else self.ends

    @property
    def between(self) -> str:
        """`between n1 and n2`, `between n3 and 2 nodes (n1 and n2)`"""
        if self.center is None:
            return f"between {names(self.ends)}"
        return f"between {self.center.name} and {len(self.pairs)} nodes ({names(self.ends[1:])})"

    def paths(self, apart: Iterable[Pair] = (), *, exact: bool = True) -> Paths:
        """`apart`: all pairs that are in different rings."""
        ends = set(self.ends)
        return Paths(_files(self.pairs), exact, _files(p for p in apart if ends.intersection(p)))


def _files(pairs: Iterable[Pair]) -> frozenset[frozenset[str]]:
    return frozenset(frozenset((a.file, b.file)) for a, b in pairs)


def breaks(pairs: Collection[Pair]) -> Iterator[Break]:
    """Groups failing pairs around as few nodes as possible."""
    left = list(pairs)
    while left:
        counts = Counter(peer for pair in left for peer in pair)
        center, most = counts.most_common(1)[0]
        if most > 1 and set(counts.values()) == {most}:
            # No node is worse off than another, so it is the network as a whole.
            yield Break(tuple(left))
            return
        own = tuple((center, b if a is center else a) for a, b in left if center in (a, b))
        yield Break(own, center if most > 1 else None)
        left = [pair for pair in left if center not in pair]


def names(peers: Iterable[Peer]) -> str:
    return listed(dict.fromkeys(peer.name for peer in peers))


def not_simultaneous(peers: Peers) -> Unchecked:
    first = peers.members[0]
    return Unchecked(
        "the facts of the nodes were saved at different times", first.evidence(first.name)
    )


def pings(peers: Peers, link: int) -> dict[Pair, Ping]:
    """By sender and receiver."""
    owners = peers.owners(link)
    return {
        (peer, owners[ping.peer]): ping
        for peer, sent in peers.each(Pings)
        for ping in sent.pings
        if ping.link == link and ping.peer in owners
    }


def knet_states(peers: Peers, link: int) -> dict[Pair, LinkState]:
    """What the first node of each pair says about its link to the second, if both run corosync."""
    by_id = {running.own_id: peer for peer, running in peers.each(RunningMap)}
    return {
        (peer, by_id[one.nodeid]): one
        for peer, knet in peers.each(KnetLinks)
        for one in knet.links
        if one.link == link and one.nodeid in by_id
    }


def separated(peers: Peers) -> list[Pair]:
    """The pairs that both run corosync, but not in the same ring."""
    known = [(peer, one.own_id, one.joined) for peer, one in peers.each(RunningMap) if one.own_id]
    return [
        (a, b)
        for (a, a_id, a_sees), (b, b_id, b_sees) in combinations(known, 2)
        if b_id not in a_sees or a_id not in b_sees
    ]


def connected(peers: Peers) -> set[Pair]:
    """The pairs with at least one knet link that works."""
    states = (item for link in peers.links for item in knet_states(peers, link).items())
    return {pair for pair, state in states if state.connected}


def rejections(peers: Peers) -> dict[Peer, Symptom]:
    """The nodes that currently log packets that they cannot authenticate."""
    return {
        peer: symptom
        for peer, log in peers.each(Log)
        for symptom in log.symptoms
        if symptom.kind == "key-differs"
        and symptom.last is not None
        and log.now - symptom.last < RECENT
    }


def rejecting(peers: Peers) -> list[Pair]:
    """The separated pairs whose packets arrive, but are rejected on both ends."""
    logged, working = set(rejections(peers)), connected(peers)
    return [pair for pair in separated(peers) if logged.issuperset(pair) and pair not in working]


def without_ring(peers: Peers) -> list[Peer]:
    """The nodes whose corosync keeps trying to form a ring."""
    return [
        peer
        for peer, running in peers.each(RunningMap)
        if isinstance(ring := peer.get(Ring), Ring)
        and (ring.firewall_suspected or ring.stuck(running))
    ]
