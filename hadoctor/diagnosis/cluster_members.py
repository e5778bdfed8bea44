"""Says which nodes belong to one cluster, and which of its nodes are missing."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import Member
from hadoctor.facts.peers import group_peers
from hadoctor.host_name import comparable_name
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_comparison import node_lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker


def find_unrelated_pair(members: Sequence[Member]) -> tuple[str, str] | None:
    """Returns the names of two nodes whose clusters have no node in common, or None."""
    # Each entry is a node's name with the names of all nodes in its cluster. The empty entry stands in if
    # no node lists any.
    first, *others = [
        (member.name, names) for member in members if (names := _cluster_short_names(member))
    ] or [("", set())]
    return next(((first[0], name) for name, names in others if names.isdisjoint(first[1])), None)


def group_by_cluster(members: Sequence[Member]) -> list[list[Member]]:
    """Returns the members grouped by cluster. A node whose corosync.conf differs too much from the others
    to be compared still joins its cluster, by the node names."""
    by_file = {member.subject.saved_facts_path: member for member in members}
    clusters = [
        [by_file.pop(peer.file) for peer in cluster.hosts if peer.file in by_file]
        for cluster in group_peers(member.subject for member in members).clusters
    ]
    for member in by_file.values():
        candidates = (
            group
            for group in clusters
            if member.name not in (existing.name for existing in group)
            and not find_unrelated_pair([*group, member])
        )
        if cluster := next(candidates, None):
            cluster.append(member)
        else:
            clusters.append([member])
    return clusters


def absent_nodes(members: Sequence[Member]) -> tuple[str, ...]:
    """Returns the nodes that are configured in the cluster but are not among `members`."""
    configured = {name for member in members for name in _configured_nodes(member)}
    if len(configured) <= len(members):
        return ()
    known = set(map(comparable_name, Roster(members).aliases))
    return tuple(sorted(name for name in configured if comparable_name(name) not in known))


def _cluster_short_names(node: Member) -> set[str]:
    """Returns the short names of all nodes in a node's cluster, or an empty set if it lists no peers."""
    configured = _configured_nodes(node)
    return set(map(comparable_name, {node.name, *configured})) if len(configured) > 1 else set()


def _configured_nodes(node: Member) -> set[str]:
    """Returns the nodes of a node's cluster, according to the CIB or else corosync.conf."""
    cib, conf = node.facts.get(Pacemaker), node.facts.get(Corosync)
    if isinstance(cib, Pacemaker) and cib.members:
        compared = node_lists(conf, cib) if isinstance(conf, Corosync) else None
        removed = compared.only_in_cib if compared else []  # a rule reports them
        return {member.name for member in cib.members if member.name and member not in removed}
    return (
        {node.name.text for node in conf.nodes if node.name}
        if isinstance(conf, Corosync)
        else set()
    )
