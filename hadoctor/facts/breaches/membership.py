"""Checks that all nodes are members, that they have quorum, and that their links are up."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.breaches.breach import CRM_MON, QUORUMTOOL, Breach, CheckResults, known_or_none
from hadoctor.facts.breaches.resources import cluster_obstacles, why_resources_off
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.links import KnetLinks, LinkHealth, Ring
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.unexamined import transition_gap
from hadoctor.facts.node.votequorum import Quorate, QuorumState
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.thing import links, node, resources


def check_corosync_members(facts: Facts) -> CheckResults:
    stack, running, ring = (
        known_or_none(facts, Stack),
        known_or_none(facts, RunningMap),
        known_or_none(facts, Ring),
    )
    if stack and stack.has_corosync_conf and not stack.corosync:
        yield Breach("corosync is not running", sh("systemctl status corosync"), STACK_DOWN)
    if ring and (ring.firewall_suspected or (running and ring.stuck(running))):
        yield Breach("corosync has no ring", sh("corosync-cmapctl -m stats"), Condition.NO_RING)
    if membership := known_or_none(facts, Membership):
        for peer in membership.absent:
            text = f"{peer.name} is not a member"
            yield Breach(text, membership.origin, NODE_GONE, (node(peer.name),))
        if membership.unattributed_votes:
            yield Breach("a node is missing", membership.origin, NODE_GONE)


STACK_DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN
NODE_GONE = Condition.NODE_ABSENT | Condition.NO_RING
_NOT_JOINED = NODE_GONE | Condition.NOT_JOINED | Condition.NODE_UNCLEAN | Condition.NO_QUORUM


def check_pacemaker_members(facts: Facts) -> CheckResults:
    stack, cluster = known_or_none(facts, Stack), known_or_none(facts, ClusterState)
    if cluster is None:
        expected = (
            stack and stack.has_corosync_conf and stack.corosync and stack.pacemaker_installed
        )
        if stack and expected and not stack.pacemaker:
            yield Breach("Pacemaker is not running", sh("systemctl status pacemaker"), STACK_DOWN)
        return
    if cluster.starting:
        return
    if not cluster.dc and "dc" not in cluster.missing_parts:
        yield Breach("Pacemaker has no designated controller (DC)", CRM_MON, Condition.NO_DC)
        return
    running, connections = known_or_none(facts, RunningMap), remote_connections(facts)
    ids = {str(entry.nodeid) for entry in running.nodes} if running else set()
    wanted = {resource.id for resource in by_resource(cluster) if resource.should_run}
    for state in cluster.nodes:
        about = (node(state.name),)
        # If the cluster changed while the probes ran, a node may just be joining or leaving.
        if state.is_steady_member or (cluster.changed_while_probing and state.online):
            continue
        if state.type == "member":
            # An offline entry that the nodelist does not have is a leftover, and not a node. That cannot be
            # told if the IDs of the nodelist are unknown (none, or 0).
            if state.online or state.unclean or not ids or "0" in ids or state.id in ids:
                words, severity = _describe_node(state.unclean, state.pending, state.online)
                yield Breach(f"{state.name} {words}", CRM_MON, _NOT_JOINED, about, severity)
        elif connections.get(state.name) in wanted and not why_resources_off(cluster):
            connection = resources(connections[state.name])
            text = f"the remote node {state.name} is not connected"
            if cluster.in_transition and not state.unclean:
                yield transition_gap(cluster, facts)
            else:
                explained_by = Condition.RESOURCE_DOWN | cluster_obstacles(cluster)
                yield Breach(text, CRM_MON, explained_by, (*about, *connection))


def _describe_node(unclean: bool, pending: bool, online: bool) -> tuple[str, Severity]:
    if unclean or not (online or pending):
        return "is unclean" if unclean else "is offline in Pacemaker", Severity.ERROR
    return "has not joined Pacemaker yet" if pending else "is stopping Pacemaker", Severity.WARNING


def remote_connections(facts: Facts) -> dict[str, str]:
    """Returns the resource behind each remote node and guest node, by the name of the node."""
    pacemaker = known_or_none(facts, Pacemaker)
    if not pacemaker:
        return {}
    connections = {}
    for primitive in pacemaker.primitives:
        if primitive.agent and primitive.agent.name == "ocf:pacemaker:remote":
            connections[primitive.id] = primitive.id
        elif (guest := primitive.meta("remote-node")) and guest.value:
            connections[guest.value] = primitive.id
    return connections


def check_quorum(facts: Facts) -> CheckResults:
    quorum, running = known_or_none(facts, QuorumState), known_or_none(facts, RunningMap)
    quorate, membership = known_or_none(facts, Quorate), known_or_none(facts, Membership)
    if quorate and not quorate.value:
        yield Breach("this node has no quorum", quorate.origin, Condition.NO_QUORUM)
    if quorum is None:
        return
    if not quorum.provider:
        yield "there is no quorum provider"
    elif running and quorum.expected:
        yield from _votes(quorum, running)
    if quorum.provider and quorum.quorate and membership and membership.absent:
        yield OTHER_PARTITION


OTHER_PARTITION = Unknown("this partition is quorate, but the missing nodes were not examined")
FLEXIBLE_VOTES = frozenset(("LastManStanding", "AllowDownscale"))
"""The flags with which votequorum lowers the expected votes itself."""


def _votes(quorum: QuorumState, running: RunningMap) -> Iterator[Breach]:
    nodelist = sum(entry.votes for entry in running.nodes)
    configured = parse_unsigned(running.keys.get("quorum.expected_votes"))
    # QUO008 judges an expected_votes that contradicts the nodelist.
    least = min(configured or nodelist, nodelist or configured)
    if quorum.expected < least and FLEXIBLE_VOTES.isdisjoint(quorum.flags):
        is_minority = quorum.quorate and 2 * quorum.total <= least
        yield Breach(
            f"the expected votes were lowered from {least} to {quorum.expected}"
            + (f", so this node is quorate with only {quorum.total}" if is_minority else ""),
            QUORUMTOOL,
            severity=Severity.ERROR if is_minority else Severity.WARNING,
        )
    complete = running.nodes and all(entry.nodeid in running.member_ids for entry in running.nodes)
    if complete and 0 < quorum.total < quorum.expected and quorum.expected != configured:
        text = f"all nodes are members, but they have {quorum.total} of {quorum.expected} votes"
        explained_by = Condition.QDEVICE_LOST | Condition.NO_QUORUM
        yield Breach(text, QUORUMTOOL, explained_by, severity=Severity.WARNING)


NO_LINKS = Unknown("corosync lists no links")


def check_links(facts: Facts) -> CheckResults:
    health, membership = known_or_none(facts, LinkHealth), known_or_none(facts, Membership)
    command = sh("corosync-cfgtool -s")
    if membership:
        for peer in membership.absent:
            if not peer.connected:
                text = f"no link to {peer.name} is up"
                yield Breach(text, command, NODE_GONE, (node(peer.name),))
    if health is None:
        return
    running, knet, rings = health
    # A single link is up if the nodes are members. With several, only corosync's statistics tell.
    if running.links[1:] and running.nodes[1:] and not (knet.links or rings.links):
        yield next(fact for fact in (facts.get(KnetLinks), NO_LINKS) if isinstance(fact, Unknown))
    explained_by = Condition.LINK_DOWN | Condition.CUT_OFF
    up = {(link.nodeid, link.link) for link in knet.links if link.connected and link.enabled}
    expected = {(link.nodeid, link.link) for link in knet.links}
    # knet lists only the links that it could set up, so the nodelist is needed too.
    if knet.links and running.local_node:
        own = running.addresses(running.local_node).keys()
        others = (entry for entry in running.nodes if entry != running.local_node)
        expected |= {(entry.nodeid, n) for entry in others for n in own & running.addresses(entry)}
    for nodeid, number in sorted(expected - up):
        if nodeid in (running.member_ids or knet.connected_nodeids):
            text = f"link {number} to {running.name(nodeid)} is down"
            yield Breach(text, command, explained_by, links(number), Severity.WARNING)
    for ring in rings.links:
        if ring.faulty:
            text = f"ring {ring.link} is faulty"
            yield Breach(text, command, explained_by, links(ring.link), Severity.WARNING)
