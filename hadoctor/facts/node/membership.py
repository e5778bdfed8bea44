"""Works out which nodes are members of the cluster. That comes from corosync, except in support bundles
and pasted text that only have Pacemaker's record of it."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.network import Route, Routes
from hadoctor.facts.node.running import (
    QuorumState,
    RunningMap,
    RunningMember,
    RunningNode,
    parse_unsigned,
)
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync


class Absent(NamedTuple):
    """A node that is missing from the ring. `line` is the line of output that shows this."""

    name: str
    description: str
    """A short description that begins with the node's name, such as 'n2 has left'."""
    line: str
    routes: tuple[Route, ...]
    """The routes to the node without a gateway. Only these show whether its host is up."""
    one_way: bool
    """Whether its packets arrive here, but ours do not arrive there."""
    connected: bool = False
    """Whether its corosync answers knet's pings."""
    details: tuple[tuple[str, str], ...] = ()
    """Further observations, each as the command that shows it and a text."""


class Alive(NamedTuple):
    """The `Finding.data` of a finding about missing nodes, if the hosts of all of them are known to be up."""

    names: tuple[str, ...]


class WaitsForAll(NamedTuple):
    """The `Finding.data` of a finding about a node that has enough votes for quorum, but waits for the
    missing nodes because of wait_for_all."""

    way_out: str
    """The advice on how to go on, for nodes that were stopped on purpose."""


def absent_nodes(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None = None
) -> tuple[Absent, ...]:
    """Returns the nodes in the nodelist that are not members, except those whose ID is unknown."""
    # Until corosync lists at least itself as a member, every node would seem to be missing.
    nodes = running.nodes if running.member_ids else ()
    missing = (node for node in nodes if node.nodeid and node.nodeid not in running.member_ids)
    return tuple(_describe_absent(node, running, links, routes) for node in missing)


def other_nodes(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> tuple[Absent, ...]:
    """Returns all other nodes as absent, for a corosync without a ring. If none is known, the result is one
    placeholder, 'another node'."""
    nodes = (node for node in running.nodes if node != running.local_node)
    missing = tuple(_describe_absent(node, running, links, routes) for node in nodes)
    return missing or (Absent("another node", "", "", (), one_way=False),)


REACHABLE_SECONDS = 45.0
"""The kernel considers a neighbour reachable for at most this long after its last answer."""


def seconds_since_loss(route: Route, running: RunningMap, log: Log | Unknown) -> float:
    """Returns for how long the node behind a route has certainly been missing; 0 without a log."""
    if isinstance(log, Unknown):
        return 0.0
    owner = running.owner(route.peer_in_nodelist)
    losses = (
        *(down.last for down in log.link_downs if owner and down.nodeid == owner.nodeid),
        *(symptom.last for symptom in log.symptoms if symptom.kind == "node-lost"),
    )
    return log.now - max((log.since, *filter(None, losses)))


def without_old_answers(routes: Routes, running: RunningMap, log: Log | Unknown) -> Routes:
    """Returns the routes with each reachable neighbour marked as stale, unless its answer is certain to
    have come after the loss of its node. A host without power stays in the ARP cache for a while."""

    return Routes(
        tuple(
            route._replace(neighbour_state="STALE")
            if route.neighbour_state == "REACHABLE"
            and seconds_since_loss(route, running, log) <= REACHABLE_SECONDS
            else route
            for route in routes.routes
        )
    )


def _describe_absent(
    node: RunningNode, running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> Absent:
    key = f"members.{node.nodeid}.status"
    line = next((running.line(name) for name in running.keys if name.endswith("." + key)), key)
    member = running.member(node.nodeid)
    status = "has left" if member else "has not been seen since corosync started here"
    states = [state for state in links.links if state.nodeid == node.nodeid] if links else []
    all_routes = routes.routes if routes else ()
    node_routes = [route for route in all_routes if running.owner(route.peer_in_nodelist) == node]
    direct = tuple(route for route in node_routes if not route.gateway)
    details = (
        *((("knet", _describe_links(node.name, states)),) if states else ()),
        *(("ip neigh", text) for text in _describe_neighbours(direct)),
        # If this host's netmask is too long, a node on the same network seems to be outside of it, and its
        # packets go to a gateway. Only the route shows that, so every gateway is mentioned.
        *(
            ("ip route", f"packets to {route.peer} go through {route.gateway}")
            for route in node_routes
            if route.gateway
        ),
    )
    one_way, connected = _one_way_link(states) is not None, any(state.connected for state in states)
    return Absent(node.name, f"{node.name} {status}", line, direct, one_way, connected, details)


def _one_way_link(states: list[LinkState]) -> LinkState | None:
    """Returns a link on which packets only arrive, unless some link to the node is connected."""
    if any(state.connected for state in states):
        return None
    return next((state for state in states if state.one_way), None)


def _describe_links(name: str, states: list[LinkState]) -> str:
    if link := _one_way_link(states):
        return f"{name}: {link.one_way_loss}"
    up = [str(state.link) for state in states if state.connected]
    return (
        f"link {', '.join(up)} to {name} is connected" if up else f"no link to {name} is connected"
    )


def _describe_neighbours(hops: tuple[Route, ...]) -> list[str]:
    reachable = [hop for hop in hops if hop.neighbour_state == "REACHABLE"]
    unanswered = [hop for hop in hops if hop.is_next_hop_unresolved]
    lines = [
        f"{hop.peer}{_mac_suffix(hop)} answered on {hop.interface} within the last minute"
        for hop in reachable
    ]
    return lines + [
        f"nobody answers for {hop.peer}{_name_suffix(hop)} on {hop.interface}" for hop in unanswered
    ]


def _mac_suffix(route: Route) -> str:
    """Formats the MAC address, which distinguishes the node from another host with the same IP address."""
    return f" ({route.mac})" if route.mac else ""


def _name_suffix(route: Route) -> str:
    """Formats the name from the nodelist, if it has one, because this host may resolve it to a wrong
    address."""
    is_name = route.nodelist_text and not isinstance(parse(route.nodelist_text), IpLiteral)
    return f", this host's address for '{route.nodelist_text}'," if is_name else ""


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


class Quorate(NamedTuple):
    """Whether this node has quorum."""

    value: bool
    """Whether it has quorum. This is also true if no quorum provider is configured."""
    origin: str = "cibadmin --query"
    """The command that this information comes from."""
    line: str = 'have-quorum="0"'
    """What shows that there is no quorum, if corosync's votes are unknown."""

    @staticmethod
    def derived(facts: Facts) -> Quorate | Unknown:
        state = facts.get(QuorumState)
        return state if isinstance(state, Unknown) else Quorate(state.quorate or not state.provider)
