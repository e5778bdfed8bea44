"""Works out which nodes are members of the cluster. That comes from corosync, except in support bundles
and pasted text that only have Pacemaker's record of it."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.absent_nodes import Absent, absent_nodes, without_old_answers
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import (
    RunningMap,
    RunningMember,
    parse_unsigned,
)
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import Corosync


class Members(NamedTuple):
    """The nodes that corosync has seen. An excerpt of the cmap may show them without the other keys."""

    members: tuple[RunningMember, ...]

    @staticmethod
    def derived(facts: Facts) -> Members | Unknown:
        running = facts.get(RunningMap)
        return running if isinstance(running, Unknown) else Members(running.members)


class Membership(NamedTuple):
    """The number of configured nodes, and the nodes that are missing."""

    configured: int
    absent: tuple[Absent, ...]
    origin: str
    """The command that this information comes from."""
    unattributed_votes: int = 0
    """The number of missing votes, if it is unknown which nodes they belong to. `configured` then counts
    votes."""

    @staticmethod
    def derived(facts: Facts) -> Membership | Unknown:
        running, knet, routes = facts.get(RunningMap), facts.get(KnetLinks), facts.get(Routes)
        if isinstance(running, Unknown):
            return _membership_without_cmap(facts) or running
        missing = absent_nodes(
            running,
            None if isinstance(knet, Unknown) else knet,
            None
            if isinstance(routes, Unknown)
            else without_old_answers(routes, running, facts.get(Log)),
        )
        return Membership(len(running.nodes), missing, "corosync-cmapctl")


def _membership_without_cmap(facts: Facts) -> Membership | None:
    """Works out the membership without the full cmap, from the other tools of corosync. The names come from
    corosync.conf if that is known."""
    quorum, cmap_members, knet = facts.get(QuorumState), facts.get(Members), facts.get(KnetLinks)
    names = _node_names(facts.get(Corosync))

    def absent_node(nodeid: int, status: str, line: str = "", address: str = "") -> Absent:
        name = names.get(nodeid) or address or f"node {nodeid}"
        return Absent(name, f"{name} {status}", line, (), one_way=False)

    membership = None
    if isinstance(cmap_members, Members):
        missing = tuple(
            absent_node(
                member.nodeid,
                "has left",
                f"members.{member.nodeid}.status = left",
                member.addresses.get(0, ""),
            )
            for member in cmap_members.members
            if member.status == "left"
        )
        ids = {member.nodeid for member in cmap_members.members}
        # The names are only trusted if corosync.conf has all the IDs that corosync has seen.
        never_seen = sorted(names.keys() - ids) if ids <= names.keys() else []
        missing += tuple(
            absent_node(nodeid, "has not been seen since corosync started here")
            for nodeid in never_seen
        )
        membership = Membership(len(ids) + len(never_seen), missing, "corosync-cmapctl")
    elif isinstance(knet, KnetLinks):
        ids = {link.nodeid for link in knet.links}
        disconnected = sorted(ids - knet.connected_nodeids)
        missing = tuple(
            absent_node(nodeid, "is connected on no link", f"nodeid {nodeid}")
            for nodeid in disconnected
        )
        # knet lists only the other nodes, so one is added for this node.
        membership = Membership(max(len(ids) + 1, len(names)), missing, "corosync-cfgtool -s")
    if isinstance(quorum, Unknown) or not quorum.total or (membership and membership.absent):
        return membership
    origin, lacking = "corosync-quorumtool -s", quorum.missing_node_votes
    present = {voter.nodeid for voter in quorum.voters if voter.nodeid}
    all_listed = sum(voter.votes for voter in quorum.voters) == quorum.total
    # If the listed voters account for all votes, the other nodes of corosync.conf are the missing ones.
    if lacking and all_listed and present < names.keys():
        missing = tuple(
            absent_node(nodeid, "is not a member") for nodeid in sorted(names.keys() - present)
        )
        return Membership(len(names), missing, origin)
    cluster = facts.get(ClusterState)
    nodes = (
        [node for node in cluster.nodes if node.type == "member"]
        if isinstance(cluster, ClusterState)
        else []
    )
    offline = [node.name for node in nodes if not node.online]
    # Pacemaker also shows a node as offline if only its Pacemaker is down. So its offline nodes are used
    # only if their number equals the missing votes, and that of the others the present votes.
    if lacking == len(offline) > 0 and len(nodes) - len(offline) == quorum.total:
        missing = tuple(
            Absent(name, f"{name} is offline", "", (), one_way=False) for name in offline
        )
        return Membership(len(nodes), missing, origin)
    # Only the number of missing votes is known. If all nodes of corosync.conf are members, no node is
    # missing.
    return Membership(
        quorum.expected, (), origin, 0 if all_listed and present == names.keys() else lacking
    )


def _node_names(conf: Corosync | Unknown) -> dict[int, str]:
    """Returns the names of the nodes by node ID."""
    nodes = () if isinstance(conf, Unknown) else conf.nodes
    settings = [{key: entry.text for key, entry in node.keys.items()} for node in nodes]
    return {
        parse_unsigned(keys["nodeid"]): keys.get("name") or keys.get("ring0_addr", "")
        for keys in settings
        if parse_unsigned(keys.get("nodeid"))
    }
