"""Chooses the member whose view of the cluster counts, and finds Pacemaker's names for the members."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.node.running_corosync import RunningMap

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Member, Snapshots


class MemberView(NamedTuple):
    """The cluster as one member sees it. `facts` include what all members know about the replicas."""

    member: Member
    state: ClusterState
    facts: Facts


def best_member_view(snapshots: Snapshots) -> MemberView | None:
    """Returns the view of a quorate member, preferably the DC; None if Pacemaker answers on no member."""
    reports = snapshots.replica_reports
    views = (
        MemberView(member, state, member.facts.with_({ReplicaReports: reports}))
        for member in snapshots.members
        if isinstance(state := member.facts.get(ClusterState), ClusterState)
    )
    return max(
        views,
        key=lambda view: (view.state.quorate, view.state.dc == view.member.name),
        default=None,
    )


def pacemaker_name(member: Member, state: ClusterState) -> str:
    """Returns Pacemaker's name for a host. The node ID only counts if the host's name says nothing, as a
    corosync with the wrong file claims the ID of another node."""
    running = member.facts.get(RunningMap)
    by_id = state.name_of(running.local_nodeid) if isinstance(running, RunningMap) else None
    return matching_node(member.name, state) or by_id or member.name


def matching_node(name: str, state: ClusterState) -> str:
    """Returns the only node with this name, with or without its domain; empty if there is none."""
    names, wanted = [node.name for node in state.nodes], name.lower()
    matches = [node for node in names if node.lower() == wanted] or [
        node
        for node in names
        if node.lower().startswith(f"{wanted}.") or wanted.startswith(f"{node.lower()}.")
    ]
    return matches[0] if len(matches) == 1 else ""
