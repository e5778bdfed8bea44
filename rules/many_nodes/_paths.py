"""Examines the network paths between the nodes, with the facts from both ends."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from itertools import combinations
from typing import NamedTuple

from hadoctor.facts.node.links import KnetLinks, LinkState, Ring
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.outdated_key import nodes_with_old_key
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import BrokenPaths, Peer, Peers
from hadoctor.finding import Unchecked
from hadoctor.phrase import listed

Pair = tuple[Peer, Peer]
"""Two nodes. Where the direction matters, the sender or the node that reports comes first."""
MAX_REJECTION_AGE = 10.0
"""The age in seconds up to which a logged rejection counts. A node with another key sends several packets a
second."""


class PathFailure(NamedTuple):
    """Pairs of nodes that probably fail for the same reason."""

    pairs: tuple[Pair, ...]
    common_node: Peer | None = None
    """The node that all pairs begin with, if there are several."""

    @property
    def ends(self) -> tuple[Peer, ...]:
        """Returns all nodes of the pairs, with `common_node` first."""
        return tuple(dict.fromkeys(peer for pair in self.pairs for peer in pair))

    @property
    def suspected_peers(self) -> tuple[Peer, ...]:
        """Returns the nodes whose connection is probably at fault."""
        return (self.common_node,) if self.common_node else self.ends

    @property
    def between_phrase(self) -> str:
        """Returns a phrase such as `between n1 and n2` or `between n3 and each of n1 and n2`."""
        if self.common_node is None:
            return f"between {list_names(self.ends)}"
        return f"between {self.common_node.name} and each of {list_names(self.ends[1:])}"

    def paths(self, separated: Iterable[Pair] = (), *, exact: bool = True) -> BrokenPaths:
        """Returns the failing paths as data for a finding. `separated` lists all pairs that are in
        different rings. `exact` is False if the paths were only inferred from the membership."""
        ends = set(self.ends)
        return BrokenPaths(
            _file_pairs(self.pairs),
            exact,
            _file_pairs(pair for pair in separated if ends.intersection(pair)),
        )


def _file_pairs(pairs: Iterable[Pair]) -> frozenset[frozenset[str]]:
    """Returns the pairs with each node named by the file of its facts, since host names may be equal."""
    return frozenset(frozenset((first.file, second.file)) for first, second in pairs)


def group_failures(pairs: Collection[Pair]) -> Iterator[PathFailure]:
    """Yields the failing pairs, grouped around as few nodes as possible."""
    remaining = list(pairs)
    while remaining:
        counts = Counter(peer for pair in remaining for peer in pair)
        center, highest = counts.most_common(1)[0]
        if highest > 1 and set(counts.values()) == {highest}:
            # No node is worse off than another, so it is the network as a whole.
            yield PathFailure(tuple(remaining))
            return
        centered = tuple(
            (center, second if first is center else first)
            for first, second in remaining
            if center in (first, second)
        )
        yield PathFailure(centered, center if highest > 1 else None)
        remaining = [pair for pair in remaining if center not in pair]


def list_names(peers: Iterable[Peer]) -> str:
    return listed(dict.fromkeys(peer.name for peer in peers))


def unchecked_not_simultaneous(peers: Peers) -> Unchecked:
    first = peers.members[0]
    return Unchecked(
        "the facts of the nodes were saved at different times", first.evidence(first.name)
    )


def pings_by_pair(peers: Peers, link: int) -> dict[Pair, Ping]:
    """Returns the pings on a link, by sender and receiver."""
    owners = peers.by_address(link)
    return {
        (peer, owners[ping.peer]): ping
        for peer, sent in peers.with_fact(Pings)
        for ping in sent.pings
        if ping.link == link and ping.peer in owners
    }


def knet_states(peers: Peers, link: int) -> dict[Pair, LinkState]:
    """Returns what the first node of each pair reports about its link to the second, if both run
    corosync."""
    by_id = {running.local_nodeid: peer for peer, running in peers.with_fact(RunningMap)}
    return {
        (peer, by_id[state.nodeid]): state
        for peer, knet in peers.with_fact(KnetLinks)
        for state in knet.links
        if state.link == link and state.nodeid in by_id
    }


def separated_pairs(peers: Peers) -> list[Pair]:
    """Returns the pairs of nodes that both run corosync, but not in the same ring."""
    views = [
        (peer, cmap.local_nodeid, cmap.member_ids)
        for peer, cmap in peers.with_fact(RunningMap)
        if cmap.local_nodeid
    ]
    return [
        (first, second)
        for (first, first_id, first_sees), (second, second_id, second_sees) in combinations(
            views, 2
        )
        if second_id not in first_sees or first_id not in second_sees
    ]


def connected_pairs(peers: Peers) -> set[Pair]:
    """Returns the pairs with at least one knet link that works."""
    states = (item for link in peers.links for item in knet_states(peers, link).items())
    return {pair for pair, state in states if state.connected}


def logged_rejections(peers: Peers) -> dict[Peer, Symptom]:
    """Returns the nodes that currently log packets that they cannot authenticate, each with its log
    message."""
    return {
        peer: symptom
        for peer, log in peers.with_fact(Log)
        for symptom in log.symptoms
        if symptom.kind == "key-differs"
        and symptom.last is not None
        and log.now - symptom.last < MAX_REJECTION_AGE
    }


def rejecting_pairs(peers: Peers) -> list[Pair]:
    """Returns the separated pairs whose packets arrive, but are rejected at both ends."""
    logged, working = set(logged_rejections(peers)), connected_pairs(peers)
    return [
        pair
        for pair in separated_pairs(peers)
        if pair not in working and (logged.issuperset(pair) or _rejects_old_key(pair))
    ]


def _rejects_old_key(pair: Pair) -> bool:
    """Returns whether knet accepts no packet at either end, and one of them has not read its key.

    This only counts on Proxmox VE. Elsewhere scripts would restart a node that they have left alone so far."""
    for peer, other in (pair, pair[::-1]):
        paths = peer.get(PacketPaths)
        own = paths.to(other.node.label) if isinstance(paths, PacketPaths) and other.node else ()
        if peer.get(Proxmox) != Proxmox(True) or not any(path.is_rejected_by_knet for path in own):
            return False
    return bool(nodes_with_old_key({peer.name: peer.facts for peer in pair}))


def peers_without_ring(peers: Peers) -> list[Peer]:
    """Returns the nodes whose corosync keeps trying to form a ring."""
    return [
        peer
        for peer, running in peers.with_fact(RunningMap)
        if isinstance(ring := peer.get(Ring), Ring)
        and (ring.firewall_suspected or ring.stuck(running))
    ]
