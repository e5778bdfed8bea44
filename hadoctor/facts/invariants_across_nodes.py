"""Finds the breaches of the invariants that only a comparison of the nodes shows: a split brain, and nodes
that disagree about their controller."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hadoctor.facts import Missing
from hadoctor.facts.breaches.breach import known_or_none
from hadoctor.facts.breaches.membership import OTHER_PARTITION
from hadoctor.facts.invariants import Health, Invariant, Observation, Status
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.phrase import listed

if TYPE_CHECKING:
    from hadoctor.facts.peers import Peer, Peers


def quorate_partitions(peers: Peers) -> list[list[Peer]]:
    """Returns the examined nodes of each quorate partition; empty if the nodes were seen at different
    times. Rings with a common member count as one, as a node may not have noticed a change yet."""
    if not peers.simultaneous:
        return []
    partitions: list[tuple[frozenset[int], list[Peer]]] = []
    for peer, quorum in peers.with_fact(QuorumState):
        if ring := quorum.quorate_ids:
            same = [partition for partition in partitions if partition[0] & ring]
            partitions = [partition for partition in partitions if partition not in same]
            nodes = [member for _, members in same for member in members]
            partitions.append((ring.union(*(ids for ids, _ in same)), [*nodes, peer]))
    return [members for _, members in partitions]


def describe_split(partitions: list[list[Peer]]) -> str:
    sides = "; ".join(listed(peer.name for peer in members) for members in partitions)
    return f"split brain: {len(partitions)} partitions have quorum ({sides})"


def conflicting_controllers(peers: Peers) -> str:
    """Describes how the nodes of one ring disagree about Pacemaker's controller; empty if they do not."""
    rings = {running.member_ids for _, running in peers.with_fact(RunningMap)}
    views: dict[str, list[str]] = {}
    for peer, cluster in peers.with_fact(ClusterState):
        if cluster.dc and not cluster.changed_while_probing:
            views.setdefault(cluster.dc, []).append(peer.name)
    if len(rings) != 1 or len(views) < 2 or not peers.simultaneous:
        return ""
    sides = ", but ".join(f"{dc} according to {listed(names)}" for dc, names in views.items())
    return f"the nodes are in one ring, but the designated controller (DC) is {sides}"


def with_cross_node_observations(health: Health, peers: Peers) -> Health:
    """Returns the observations with what the nodes of one cluster show together."""
    partitions, controllers = quorate_partitions(peers), conflicting_controllers(peers)
    broken = [(Invariant.MEMBERS, controllers, "pacemaker", peer) for peer in peers.members]
    if partitions[1:]:
        text = describe_split(partitions)
        broken += [(Invariant.QUORUM, text, "quorum", peer) for side in partitions for peer in side]
    answered = [
        peer
        for peer in peers.members
        if known_or_none(peer.facts, QuorumState)
        or ((stack := known_or_none(peer.facts, Stack)) and not stack.corosync)
    ]
    # If every node was examined at about the same time, no other partition can be hidden, so the doubt
    # OTHER_PARTITION is lifted.
    all_seen = peers.simultaneous and len(answered) >= len(peers.members[0].corosync.nodes)
    prefixes = tuple(f"{peer.file}:" for peer in peers.members)
    # It is enough if one node could make the site's request.
    requests = combined_requests(peer.facts.get(Requests) for peer in peers.members)
    all_tried = not requests.untried_site_requests

    def is_lifted(item: Observation) -> bool:
        if item.invariant is Invariant.REQUESTS and item.gap:
            return all_tried and item.gap.kind is Missing.NOT_EXECUTABLE
        return all_seen and item.gap is OTHER_PARTITION

    observations = (
        item._replace(status=Status.HOLDS, text="", gap=None)
        if is_lifted(item) and item.node.startswith(prefixes)
        else item
        for item in health.observations
    )
    added = (
        Observation(invariant, Status.BROKEN, text, layer, f"{peer.file}:{peer.name}")
        for invariant, text, layer, peer in broken
        if text
    )
    return Health((*added, *observations))
