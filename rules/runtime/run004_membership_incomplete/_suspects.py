"""The possible causes of a missing node, each with the evidence that rules it out and a weight for
ranking."""

from collections.abc import Callable
from typing import NamedTuple

from hadoctor.command import in_order, instruction, sh
from hadoctor.phrase import repair_step

from ._evidence import PeerEvidence

DIAGNOSE_ALL = sh("hadoctor diagnose --all")
SUPPORTED_WEIGHT = 50
"""The weight from which a cause counts as supported by evidence."""
HINTED_WEIGHT = 40
"""The weight from which weaker evidence makes it worth checking a cause first."""
_CHECK_OWN_CABLE = (
    "check this node's cable and switch port (VLAN, port security, isolation), and its address"
)


class MissingNodeCause(NamedTuple):
    """A possible reason why a peer is missing."""

    label: str
    """The name in the list of causes that are ruled out. Empty if the cause is too rare for that list, or
    if the evidence against it covers only one direction."""
    text: str
    """The description. `{node}`, `{are}` and the fields of `PeerEvidence` are filled in."""
    step: str
    """The advice on what to do next. `{node}` is filled in."""
    ruled_out_by: Callable[[PeerEvidence], str]
    """Returns the evidence that rules the cause out, or an empty string."""
    weight: Callable[[PeerEvidence], int]
    """Returns how likely the cause is: about 10 without evidence, depending on how common it is; at least
    SUPPORTED_WEIGHT with evidence; 0 if it does not apply."""
    measurable: bool = False
    """Whether --probe can confirm the cause or rule it out."""
    is_symptom: bool = False
    """Whether it only says where packets are lost. The causes after it are then its possible reasons."""
    is_local: bool = False
    """Whether the defect is in this node's configuration."""


def _power_weight(signs: PeerEvidence) -> int:
    """Returns the weight of the cause that the peer is off or unplugged."""
    if signs.all_fail_alike and not signs.alive:
        return 0  # `_alone_weight` covers this.
    if signs.all_fail_alike or signs.connected_outsiders:
        return 13
    if signs.host_unreachable or (signs.silent and signs.ignores_probes):
        return 60
    return 45 if signs.silent else 14 if signs.host_answered_recently else 17


def _cut_off_weight(signs: PeerEvidence) -> int:
    """Returns the weight of the cause that this node itself has lost its network connection."""
    reaches_others = signs.members or signs.connected_outsiders
    return 10 if signs.host_unreachable and not (reaches_others or signs.all_fail_alike) else 0


def _alone_weight(signs: PeerEvidence) -> int:
    """Returns the weight of the cause that all other nodes are off, or this node is cut off.

    Both look the same from this node, so the evidence supports neither by itself."""
    if not signs.all_fail_alike:
        return 0
    return 76 if signs.host_unreachable or signs.ignores_probes else 48 if signs.silent else 18


def _remote_filter_weight(signs: PeerEvidence) -> int:
    """Returns the weight of a firewall on the peer or in the network."""
    if signs.asks_arp:
        return 0  # A firewall for IP does not stop ARP.
    # Many defects lose packets in one direction, or let only ARP through.
    if signs.accepted or _only_answers_arp(signs) or (signs.packets_arrive and not signs.rejected):
        return 45
    return 50 if signs.silent and signs.answers_pings else 15


def _only_answers_arp(signs: PeerEvidence) -> bool:
    """Returns whether the peer's host is up, but no IP packet comes from it."""
    is_up = signs.host_answers or signs.host_answered_recently
    return bool(signs.silent and is_up and not (signs.answers_pings or signs.port_closed))


def _is_lost_one_way(signs: PeerEvidence) -> bool:
    """Returns whether the peer's packets arrive here, but ours get no answer."""
    return bool(signs.asks_arp or (signs.accepted and not signs.answers))


def _multicast_weight(signs: PeerEvidence) -> int:
    """Returns the weight of a multicast filter. It is not 0 if the peer's multicast arrives, because ours
    may still be filtered."""
    if not signs.multicast_group:
        return 0
    return 48 if signs.multicast_arrives else 60 if signs.packets_arrive else 18


def _loss_weight(signs: PeerEvidence) -> int:
    if signs.pings_clean and signs.corosync_runs:
        # The peer's corosync sends, so some of its packets may be lost although pings pass. With the
        # weight 0, `rank_causes` does not list loss as ruled out.
        return 0
    return 85 if signs.pings_degraded else 49 if signs.answers else 6


# Each cause has a label, a text, a step, a function that rules it out, and one that gives its weight. The
# weights only rank the causes; see `MissingNodeCause.weight` for their scale.
CAUSES = (
    MissingNodeCause(
        "",
        "this node's nodeid has changed {own_id_change}, but not in the nodelist of {node}",
        in_order(
            "give this node the same nodeid in corosync.conf on all nodes",
            repair_step("and apply it with"),
        ),
        lambda signs: signs.answers or signs.peer_down,
        lambda signs: 0 if not signs.own_id_change else 78 if signs.corosync_runs else 44,
        is_local=True,
    ),
    MissingNodeCause(
        "",
        "packets are lost in one direction only, from this node to corosync on {node}",
        in_order(
            "to find out where, on {node}", sh("hadoctor diagnose"), "or from here", DIAGNOSE_ALL
        ),
        lambda signs: "",
        lambda signs: 60 if _is_lost_one_way(signs) else 0,
        is_symptom=True,
    ),
    MissingNodeCause(
        "",
        "ARP replies arrive from {node}, but no IP packets",
        in_order(
            "to find out why, on {node}", sh("hadoctor diagnose"), "or from here", DIAGNOSE_ALL
        ),
        lambda signs: "",
        lambda signs: 50 if _only_answers_arp(signs) else 0,
        is_symptom=True,
    ),
    MissingNodeCause(
        "",
        "a switch, a bridge or a faulty cable drops this node's frames",
        "check the switch ports and cables of both nodes",
        lambda signs: "",
        lambda signs: 47 if signs.asks_arp else 0,
    ),
    MissingNodeCause(
        "",
        "{node} has a wrong ARP entry or route for this node",
        in_order("on {node}", sh("ip neigh"), sh("ip route")),
        lambda signs: "",
        lambda signs: 42 if _only_answers_arp(signs) else 0,
    ),
    MissingNodeCause(
        "",
        "this node is cut off by its cable, switch port, VLAN or the network",
        _CHECK_OWN_CABLE,
        lambda signs: signs.alive,
        _cut_off_weight,
        measurable=True,
    ),
    MissingNodeCause(
        "",
        "either {node} {are} off, or this node is cut off from the network",
        in_order(_CHECK_OWN_CABLE, "check the power of {node}"),
        lambda signs: signs.alive,
        _alone_weight,
        measurable=True,
    ),
    MissingNodeCause(
        "",
        "only the path between this node and {node} is broken",
        in_order("test the paths between all nodes", DIAGNOSE_ALL),
        lambda signs: "",
        # If the peer were off, the nodes that we are connected to would form a ring with us.
        lambda signs: 77 if signs.connected_outsiders else 0,
    ),
    MissingNodeCause(
        "",
        "{node} and {same_mac_node} have the same MAC address",
        "unless a router answers for both, give each node its own MAC address; compare 'ip link' on them",
        lambda signs: signs.port_closed,
        lambda signs: 89 if signs.same_mac_node else 0,
    ),
    MissingNodeCause(
        "",
        "the network filters UDP to this node, or the other nodes do not have it in their nodelist",
        in_order(
            "check security groups and the other nodes' firewalls; compare the running nodelists",
            DIAGNOSE_ALL,
        ),
        lambda signs: signs.peer_down,
        lambda signs: (
            65
            if signs.all_fail_alike
            and signs.silent
            and (signs.host_answers or signs.host_answered_recently)
            else 0
        ),
    ),
    MissingNodeCause(
        "power or cable",
        "{node} {are} off or cut off from this node",
        in_order(
            "check the power and network of {node}",
            instruction("compare the addresses", DIAGNOSE_ALL, condition="if it is up"),
        ),
        lambda signs: signs.alive,
        _power_weight,
        measurable=True,
    ),
    MissingNodeCause(
        "a wrong address",
        "the nodelist has a wrong address for {node}",
        "compare its address in the nodelist with the output of 'ip address' on {node}",
        lambda signs: signs.answers or signs.accepted or signs.packets_arrive,
        lambda signs: (
            0
            if signs.host_unreachable and (signs.unlisted_sender or signs.other_address)
            else 12
            if signs.host_unreachable
            else 3
        ),
    ),
    MissingNodeCause(
        "a wrong address",
        "{node} has the address {unlisted_sender}, which sends to this corosync but is not in the nodelist",
        "if so, correct the nodelist or the hosts file",
        lambda signs: signs.answers or signs.accepted or signs.packets_arrive,
        lambda signs: (
            0
            if signs.behind_nat or not signs.unlisted_sender
            else 70
            if signs.host_unreachable
            else 40
        ),
    ),
    MissingNodeCause(
        "",
        "the router {router} replaces the source address of packets from {node} (NAT)",
        "exempt the cluster's addresses from NAT on that router",
        lambda signs: signs.answers or signs.accepted or signs.packets_arrive or signs.peer_down,
        lambda signs: 70 if signs.behind_nat else 0,
    ),
    MissingNodeCause(
        "a wrong address",
        "{other_address}",
        "compare that address with the output of 'ip address' on {node}",
        lambda signs: signs.answers or signs.accepted or signs.packets_arrive,
        lambda signs: 0 if not signs.other_address else 75 if signs.host_unreachable else 4,
    ),
    MissingNodeCause(
        "a stopped corosync",
        "corosync is not running on {node}, or not for this cluster",
        in_order("find out why, on {node}", sh("hadoctor diagnose"), "or from here", DIAGNOSE_ALL),
        lambda signs: signs.corosync_runs or signs.host_unreachable,
        # Without corosync, the peer's host would report a closed port. Silence makes this cause less
        # likely, but a firewall may suppress that report.
        lambda signs: 80 if signs.port_closed else 12 if signs.silent else 20,
    ),
    MissingNodeCause(
        "a filter here",
        "a firewall or filter on this node drops the packets",
        in_order(
            "check this node's firewall. To see where the packets are dropped, run as root",
            sh("hadoctor diagnose"),
        ),
        lambda signs: (
            "" if signs.dropped_here else signs.answers or signs.peer_down or signs.not_dropped_here
        ),
        lambda signs: 90 if signs.dropped_here else 8,
    ),
    MissingNodeCause(
        "a filter elsewhere",
        "a firewall on {node} or the network drops corosync's packets",
        in_order("compare the firewalls of the nodes", DIAGNOSE_ALL),
        lambda signs: signs.answers or signs.host_unreachable,
        # If the peer answers, the weight is 0, so that this cause is not listed as ruled out: a filter may
        # still drop some packets, which is a separate cause below.
        lambda signs: (
            0 if signs.answers else 5 if signs.peer_down else _remote_filter_weight(signs)
        ),
    ),
    MissingNodeCause(
        "a multicast filter",
        "a firewall or a switch may filter the multicast address {multicast_group} (IGMP snooping without a querier)",
        in_order(
            "compare the daemons, multicast addresses and firewalls of the nodes", DIAGNOSE_ALL
        ),
        lambda signs: signs.peer_down,
        _multicast_weight,
    ),
    MissingNodeCause(
        "",
        "the router {router} does not forward the multicast address {multicast_group}",
        "use a transport without multicast (knet or udpu) on all nodes",
        lambda signs: signs.peer_down,
        lambda signs: (
            0
            if not (signs.multicast_group and signs.router)
            else 18
            if signs.multicast_arrives
            else 62
        ),
    ),
    MissingNodeCause(
        "different keys",
        "the nodes have different keys, crypto settings or transports",
        in_order("compare the keys and files of the nodes", DIAGNOSE_ALL),
        lambda signs: signs.answers or signs.accepted or signs.peer_down or signs.silent,
        lambda signs: 55 if signs.rejected else 40 if signs.packets_arrive else 11,
    ),
    MissingNodeCause(
        "different keys",
        "this node has an authkey but does not use it, while {node} does",
        in_order("compare the crypto settings of the nodes", DIAGNOSE_ALL),
        lambda signs: signs.answers or signs.accepted or signs.peer_down or signs.silent,
        lambda signs: 56 if signs.unused_key else 0,
    ),
    MissingNodeCause(
        "different ports",
        "the nodes use different ports or multicast addresses",
        in_order("compare corosync.conf on the nodes", DIAGNOSE_ALL),
        lambda signs: (
            signs.answers
            or signs.accepted
            or signs.packets_arrive
            or signs.host_unreachable
            or signs.silent
        ),
        lambda signs: 90 if signs.misdirected else 7,
    ),
    MissingNodeCause(
        "",
        "the nodelist on {node} differs",
        in_order("compare corosync.conf on the nodes", DIAGNOSE_ALL),
        # A closed port does not rule this out: a corosync that is bound to another address leaves the port
        # closed on this one.
        lambda signs: signs.host_unreachable,
        # knet ignores a node that is not in its nodelist, while pings still pass.
        lambda signs: (
            40
            if signs.accepted and signs.answers_pings and not signs.answers
            else 30
            if signs.accepted or signs.silent
            else 9
        ),
    ),
    MissingNodeCause(
        "general loss or delay",
        "the network delays or loses packets, or drops large ones",
        in_order("test the paths between all nodes", DIAGNOSE_ALL),
        lambda signs: signs.pings_clean or signs.peer_down,
        _loss_weight,
        measurable=True,
    ),
    MissingNodeCause(
        "general loss or delay",
        "the path to {node} is congested or too slow: knet's pings are answered too late",
        in_order("look for bulk traffic, a rate limit or a detour; test all paths", DIAGNOSE_ALL),
        lambda signs: signs.pings_clean or signs.peer_down,
        lambda signs: (
            86
            if signs.answers_late and not (signs.all_fail_alike or signs.only_udp_affected)
            else 0
        ),
        measurable=True,
    ),
    MissingNodeCause(
        "general loss or delay",
        "this node's connection is congested or too slow: knet's pings are answered too late",
        in_order("look for bulk traffic, a rate limit or a detour; test all paths", DIAGNOSE_ALL),
        lambda signs: signs.pings_clean or signs.peer_down,
        lambda signs: (
            86 if signs.answers_late and signs.all_fail_alike and not signs.only_udp_affected else 0
        ),
        measurable=True,
    ),
    MissingNodeCause(
        "",
        "packets are lost between {node} and {members}, while this node reaches both",
        in_order("test the paths between all nodes", DIAGNOSE_ALL),
        lambda signs: "",
        lambda signs: (
            0 if not (signs.answers and signs.members) else 20 if signs.answers_late else 60
        ),
    ),
    MissingNodeCause(
        "",
        "a filter or rate limit drops some of corosync's packets",
        in_order("test the paths between all nodes", DIAGNOSE_ALL),
        lambda signs: "",
        lambda signs: (
            86
            if signs.only_udp_affected
            else 45
            if signs.answers
            else 35
            if signs.accepted and signs.pings_clean
            else 0
        ),
    ),
    MissingNodeCause(
        "",
        "corosync on {node} hangs or is overloaded",
        in_order("on {node}", sh("hadoctor diagnose")),
        lambda signs: signs.peer_down,
        lambda signs: 46 if signs.answers else 20 if signs.silent else 2,
    ),
    MissingNodeCause(
        "",
        "another host has the address of {node}",
        in_order("find that host by its hardware address", sh("ip neigh")),
        lambda signs: signs.single_mac or signs.host_unreachable,
        lambda signs: (
            95 if signs.several_macs else 40 if signs.port_closed and signs.corosync_runs else 2
        ),
        measurable=True,
    ),
    MissingNodeCause(
        "",
        "another host has this node's address",
        in_order("on {node}", sh("hadoctor diagnose --probe")),
        lambda signs: (
            signs.answers
            or signs.accepted
            or signs.packets_arrive
            or signs.port_closed
            or signs.host_unreachable
        ),
        lambda signs: 1,
    ),
)


class RankedCauses(NamedTuple):
    """The causes that remain possible, and those that the evidence rules out."""

    remaining: tuple[MissingNodeCause, ...]
    """The possible causes, the likeliest first; never empty."""
    ruled_out: dict[str, str]
    """The label of each cause that is ruled out, with the evidence against it."""


def rank_causes(signs: PeerEvidence) -> RankedCauses:
    possible = [cause for cause in CAUSES if cause.weight(signs)]
    if signs.asks_arp:
        # Not even ARP gets through, which no cause with less evidence could explain.
        possible = [cause for cause in possible if cause.weight(signs) >= HINTED_WEIGHT]
    remaining = sorted(
        (cause for cause in possible if not cause.ruled_out_by(signs)),
        key=lambda cause: -cause.weight(signs),
    )
    ruled_out = {
        cause.label: why for cause in possible if cause.label and (why := cause.ruled_out_by(signs))
    }
    return RankedCauses(tuple(remaining), ruled_out)
