"""Who is a member of the cluster, who is missing, and whether there is quorum."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.network import Route, Routes
from hadoctor.facts.node.running import QuorumState, RunningMap, RunningMember, RunningNode, number
from hadoctor.model.address import Literal, parse
from hadoctor.model.corosync import Corosync

# Which nodes of the nodelist are missing from corosync's ring.


class Absent(NamedTuple):
    name: str
    said: str
    """A few words that begin with its name."""
    line: str
    routes: tuple[Route, ...]
    """Those to it without a router: only they tell whether its host is up."""
    one_way: bool
    """Whether its packets arrive here, but ours do not arrive there."""
    connected: bool = False
    """Whether its corosync answers knet's pings."""
    details: tuple[tuple[str, str], ...] = ()
    """What else was seen, each with the command that shows it."""


class Alive(NamedTuple):
    """The data of a finding about missing nodes that have all given a sign of life."""

    names: tuple[str, ...]


def absent(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None = None
) -> tuple[Absent, ...]:
    """The nodes in the nodelist that are not members, except those whose ID is unknown."""
    # Only possible once the daemon knows at least itself.
    nodes = running.nodes if running.joined else ()
    gone = (node for node in nodes if node.nodeid and node.nodeid not in running.joined)
    return tuple(_described(node, running, links, routes) for node in gone)


def others(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> tuple[Absent, ...]:
    """All other nodes, for a corosync without a ring; one without a name if none is known."""
    nodes = (node for node in running.nodes if node != running.own)
    found = tuple(_described(node, running, links, routes) for node in nodes)
    return found or (Absent("another node", "", "", (), one_way=False),)


def _described(
    node: RunningNode, running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> Absent:
    key = f"members.{node.nodeid}.status"
    line = next((running.line(k) for k in running.keys if k.endswith("." + key)), key)
    left = running.member(node.nodeid)
    seen = "has left" if left else "has not been seen since corosync started here"
    own = [one for one in (links.links if links else ()) if one.nodeid == node.nodeid]
    ways = [r for r in (routes.routes if routes else ()) if running.owner(r.listed) == node]
    direct = tuple(way for way in ways if not way.gateway)
    details = (
        *((("knet", _links(node.name, own)),) if own else ()),
        *(("ip neigh", text) for text in _neighbours(direct)),
        # A netmask that is too long shows only in this.
        *(
            ("ip route", f"packets to {way.peer} go through {way.gateway}")
            for way in ways
            if way.gateway
        ),
    )
    one_way, connected = _one_way(own) is not None, any(one.connected for one in own)
    return Absent(node.name, f"{node.name} {seen}", line, direct, one_way, connected, details)


def _one_way(own: list[LinkState]) -> LinkState | None:
    if any(one.connected for one in own):
        return None
    return next((one for one in own if one.one_way), None)


def _links(name: str, own: list[LinkState]) -> str:
    if link := _one_way(own):
        return f"{name}: {link.one_way_loss}"
    up = [str(one.link) for one in own if one.connected]
    return (
        f"link {', '.join(up)} to {name} is connected" if up else f"no link to {name} is connected"
    )


def _neighbours(hops: tuple[Route, ...]) -> list[str]:
    there = [hop for hop in hops if hop.neighbour == "REACHABLE"]
    mute = [hop for hop in hops if hop.unanswered]
    # The kernel considers a neighbour reachable until 45 s after its last answer.
    told = [
        f"{one.peer}{_mac(one)} answered on {one.interface} within the last minute" for one in there
    ]
    return told + [f"nobody answers for {one.peer}{_name(one)} on {one.interface}" for one in mute]


def _mac(route: Route) -> str:
    """It tells the node from another host with the same address."""
    return f" ({route.mac})" if route.mac else ""


def _name(route: Route) -> str:
    """If the nodelist has a name, this host may have a wrong address for it."""
    is_name = route.written and not isinstance(parse(route.written), Literal)
    return f", this host's address for '{route.written}'," if is_name else ""


# Who is missing, and whether there is quorum. Both come from corosync, except in support bundles
# and pasted text that only have Pacemaker's record of them.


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
            gone(
                member.nodeid,
                "has left",
                f"members.{member.nodeid}.status = left",
                member.addresses.get(0, ""),
            )
            for member in seen.members
            if member.status == "left"
        )
        ids = {member.nodeid for member in seen.members}
        never = sorted(names.keys() - ids) if ids <= names.keys() else []
        left += tuple(gone(one, "has not been seen since corosync started here") for one in never)
        found = Membership(len(ids) + len(never), left, "corosync-cmapctl")
    elif isinstance(knet, KnetLinks):
        ids = {link.nodeid for link in knet.links}
        cut = sorted(ids - knet.reached)
        left = tuple(gone(one, "is connected on no link", f"nodeid {one}") for one in cut)
        found = Membership(max(len(ids) + 1, len(names)), left, "corosync-cfgtool -s")
    if isinstance(quorum, Unknown) or not quorum.total or (found and found.absent):
        return found
    origin, lacking = "corosync-quorumtool -s", quorum.lacking
    here = {voter.nodeid for voter in quorum.voters if voter.nodeid}
    listed = sum(voter.votes for voter in quorum.voters) == quorum.total
    if lacking and listed and here < names.keys():
        left = tuple(gone(one, "is not a member") for one in sorted(names.keys() - here))
        return Membership(len(names), left, origin)
    cluster = facts.get(ClusterState)
    nodes = (
        [node for node in cluster.nodes if node.type == "member"]
        if isinstance(cluster, ClusterState)
        else []
    )
    offline = [node.name for node in nodes if not node.online]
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
