"""Chooses the member whose view of the cluster counts."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import ReplicaReports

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
