"""Who is missing, and whether there is quorum. Both come from corosync, except in support bundles
and pasted text that only have Pacemaker's record of them."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.absent import Absent, absent
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.routes import Routes
from hadoctor.facts.node.running import RunningMap, RunningMember, number
from hadoctor.model.corosync import Corosync


class Members(NamedTuple):
    """The nodes that corosync has seen, which an excerpt of its map may show without the rest."""

    members: tuple[RunningMember, ...]

    @staticmethod
    def derived(facts: Facts) -> Members | Unknown:
        running = facts.get(RunningMap)
        return running if isinstance(running, Unknown) else Members(running.members)


class Membership(NamedTuple):
    configured: int
    absent: tuple[Absent, ...]
    origin: str
    """The command that shows it."""
    lacking: int = 0
    """Votes that are missing, if nothing tells whose they are. `configured` then counts votes."""

    @staticmethod
    def derived(facts: Facts) -> Membership | Unknown:
        running, knet, routes = facts.get(RunningMap), facts.get(KnetLinks), facts.get(Routes)
        if isinstance(running, Unknown):
            return _without_map(facts) or running
        gone = absent(
            running,
            None if isinstance(knet, Unknown) else knet,
            None if isinstance(routes, Unknown) else routes,
        )
        return Membership(len(running.nodes), gone, "corosync-cmapctl")


def _without_map(facts: Facts) -> Membership | None:
    """From the other tools of corosync, with the names from corosync.conf if that is known."""
    quorum, seen, knet = facts.get(QuorumState), facts.get(Members), facts.get(KnetLinks)
    names = _names(facts.get(Corosync))

    def gone(nodeid: int, said: str, line: str = "", address: str = "") -> Absent:
        name = names.get(nodeid) or address or f"node {nodeid}"
        return Absent(name, f"{name} {said}", line, (), one_way=False)

    found = None
    if isinstance(seen, Members):
        left = tuple(
            gone(m.nodeid, "has left", f"members.{m.nodeid}.status = left", m.addresses.get(0, ""))
            for m in seen.members
            if m.status == "left"
        )
        ids = {one.nodeid for one in seen.members}
        never = sorted(names.keys() - ids) if ids <= names.keys() else []
        left += tuple(gone(one, "has not been seen since corosync started here") for one in never)
        found = Membership(len(ids) + len(never), left, "corosync-cmapctl")
    elif isinstance(knet, KnetLinks):
        ids = {one.nodeid for one in knet.links}
        cut = sorted(ids - knet.reached)
        left = tuple(gone(one, "is connected on no link", f"nodeid {one}") for one in cut)
        found = Membership(max(len(ids) + 1, len(names)), left, "corosync-cfgtool -s")
    if isinstance(quorum, Unknown) or not quorum.total or (found and found.absent):
        return found
    origin, lacking = "corosync-quorumtool -s", quorum.lacking
    here = {one.nodeid for one in quorum.voters if one.nodeid}
    listed = sum(one.votes for one in quorum.voters) == quorum.total
    if lacking and listed and here < names.keys():
        left = tuple(gone(one, "is not a member") for one in sorted(names.keys() - here))
        return Membership(len(names), left, origin)
    cluster = facts.get(ClusterState)
    nodes = (
        [n for n in cluster.nodes if n.type == "member"]
        if isinstance(cluster, ClusterState)
        else []
    )
    offline = [one.name for one in nodes if not one.online]
    # A node is also offline if only its Pacemaker is down.
    if lacking == len(offline) > 0 and len(nodes) - len(offline) == quorum.total:
        left = tuple(Absent(name, f"{name} is offline", "", (), one_way=False) for name in offline)
        return Membership(len(nodes), left, origin)
    return Membership(
        quorum.expected, (), origin, 0 if listed and here == names.keys() else lacking
    )


def _names(conf: Corosync | Unknown) -> dict[int, str]:
    """By node ID."""
    nodes = () if isinstance(conf, Unknown) else conf.nodes
    keys = [{key: entry.text for key, entry in node.keys.items()} for node in nodes]
    return {
        number(one["nodeid"]): one.get("name") or one.get("ring0_addr", "")
        for one in keys
        if number(one.get("nodeid"))
    }


class Quorate(NamedTuple):
    value: bool
    """Also true without a quorum provider."""
    origin: str = "cibadmin --query"
    line: str = 'have-quorum="0"'
    """What shows that there is no quorum, if corosync's votes are unknown."""

    @staticmethod
    def derived(facts: Facts) -> Quorate | Unknown:
        state = facts.get(QuorumState)
        return state if isinstance(state, Unknown) else Quorate(state.quorate or not state.provider)
