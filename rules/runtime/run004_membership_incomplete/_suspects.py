"""The possible causes of a missing node, each with the evidence against it and for it."""

from collections.abc import Callable
from typing import NamedTuple

from ._evidence import Evidence

COMPARE = "hadoctor diagnose --all"
SUPPORTED = 50


class Suspect(NamedTuple):
    label: str
    """For the list of what is ruled out. Empty if it is too rare for that list, or if the evidence
    against it covers only one direction."""
    text: str
    """`{node}`, `{are}`, and the fields of `Evidence`, are filled in."""
    step: str
    against: Callable[[Evidence], str]
    """What rules it out."""
    weight: Callable[[Evidence], int]
    """About 10 without evidence, by how common it is; at least SUPPORTED with it. 0: it does not apply."""
    measurable: bool = False
    """Whether --probe can confirm it or rule it out."""


def _power(seen: Evidence) -> int:
    if seen.alone or seen.witness:
        return 13
    if seen.mute or (seen.silent and seen.deaf):
        return 60
    return 45 if seen.silent else 14 if seen.recent else 17


def _cut_off(seen: Evidence) -> int:
    if not seen.alone:
        return 10 if seen.mute and not (seen.members or seen.witness) else 0
    return 76 if seen.mute or seen.deaf else 48 if seen.silent else 18


def _path(seen: Evidence) -> int:
    if seen.accepted:
        return 60
    if seen.arrive and not seen.rejected:
        return 45
    return 50 if seen.silent and (seen.host or seen.recent) else 15


def _multicast(seen: Evidence) -> int:
    """If its multicast arrives, ours may still be filtered."""
    if not seen.group:
        return 0
    return 48 if seen.multicast else 60 if seen.arrive else 18


def _loss(seen: Evidence) -> int:
    if seen.clean and seen.runs:
        # Its corosync sends, so the pings may pass where some of its packets do not.
        return 0
    return 85 if seen.disturbed else 49 if seen.answers else 6


SUSPECTS = (
    Suspect(
        "",
        "this node is cut off by its cable, switch port, VLAN or the network",
        "check this node's cable and switch port (VLAN, port security, isolation), and its address",
        lambda e: e.alive,
        _cut_off,
        measurable=True,
    ),
    Suspect(
        "",
        "only the path between this node and {node} is broken",
        "test the paths between all nodes: " + COMPARE,
        lambda e: "",
        # If it were off, the witness would form a ring with us.
        lambda e: 77 if e.witness else 0,
    ),
    Suspect(
        "",
        "{node} and {twin} have the same MAC address",
        "unless a router answers for both, give each its own; compare 'ip link' on them",
        lambda e: e.closed,
        lambda e: 89 if e.twin else 0,
    ),
    Suspect(
        "",
        "the network filters UDP to this node, or the others do not have it in their nodelist",
        "check security groups and the other nodes' firewalls; compare the running nodelists: "
        + COMPARE,
        lambda e: e.down,
        lambda e: 65 if e.alone and e.silent and (e.host or e.recent) else 0,
    ),
    Suspect(
        "power or cable",
        "{node} {are} off or cut off from this node",
        "check the power and network of {node}; if it is up, compare the addresses: " + COMPARE,
        lambda e: e.alive,
        _power,
        measurable=True,
    ),
    Suspect(
        "a wrong address",
        "the nodelist has a wrong address for {node}",
        "compare its address in the nodelist with the output of 'ip address' on {node}",
        lambda e: e.answers or e.accepted or e.arrive,
        lambda e: 0 if e.mute and (e.stranger or e.other_address) else 12 if e.mute else 3,
    ),
    Suspect(
        "a wrong address",
        "{node} has the address {stranger}, which sends to this corosync but is not in the nodelist",
        "if that is so, correct the nodelist or the hosts file",
        lambda e: e.answers or e.accepted or e.arrive,
        lambda e: 0 if e.translated or not e.stranger else 70 if e.mute else 40,
    ),
    Suspect(
        "",
        "the router {router} replaces the source address of packets from {node} (NAT)",
        "exempt the cluster's addresses from NAT on that router",
        lambda e: e.answers or e.accepted or e.arrive or e.down,
        lambda e: 70 if e.translated else 0,
    ),
    Suspect(
        "a wrong address",
        "{other_address}",
        "compare that address with the output of 'ip address' on {node}",
        lambda e: e.answers or e.accepted or e.arrive,
        lambda e: 0 if not e.other_address else 75 if e.mute else 4,
    ),
    Suspect(
        "a stopped corosync",
        "corosync is not running on {node}",
        "find out why, on {node}: hadoctor diagnose; or from here: " + COMPARE,
        lambda e: e.runs or e.mute,
        # Its host would say that the port is closed, unless a firewall keeps it from that.
        lambda e: 80 if e.closed else 12 if e.silent else 20,
    ),
    Suspect(
        "a filter here",
        "a firewall or filter on this node drops the packets",
        "check the firewall of this node; as root, hadoctor diagnose sees where they are dropped",
        lambda e: "" if e.hindered else e.answers or e.down or e.unhindered,
        lambda e: 90 if e.hindered else 8,
    ),
    Suspect(
        "a filter elsewhere",
        "a firewall on {node} or the network drops corosync's packets",
        "compare the firewalls of the nodes: " + COMPARE,
        lambda e: e.answers or e.mute,
        # A filter that lets some packets pass is the suspect further down, and is not ruled out.
        lambda e: 0 if e.answers else 5 if e.down else _path(e),
    ),
    Suspect(
        "a multicast filter",
        "a firewall or a switch may filter the multicast address {group} (IGMP snooping without a querier)",
        "compare the daemons, multicast addresses and firewalls of the nodes: " + COMPARE,
        lambda e: e.down,
        _multicast,
    ),
    Suspect(
        "",
        "the router {router} does not forward the multicast address {group}",
        "use a transport without multicast (knet or udpu) on all nodes",
        lambda e: e.down,
        lambda e: 0 if not (e.group and e.router) else 18 if e.multicast else 62,
    ),
    Suspect(
        "different keys",
        "the nodes have different keys, crypto settings or transports",
        "compare the keys and files of the nodes: " + COMPARE,
        lambda e: e.answers or e.accepted or e.down or e.silent,
        lambda e: 55 if e.rejected else 40 if e.arrive else 11,
    ),
    Suspect(
        "different keys",
        "this node has an authkey but does not use it, while {node} does",
        "compare the crypto settings of the nodes: " + COMPARE,
        lambda e: e.answers or e.accepted or e.down or e.silent,
        lambda e: 56 if e.unused_key else 0,
    ),
    Suspect(
        "different ports",
        "the nodes use different ports or multicast addresses",
        "compare corosync.conf on the nodes: " + COMPARE,
        lambda e: e.answers or e.accepted or e.arrive or e.mute or e.silent,
        lambda e: 90 if e.astray else 7,
    ),
    Suspect(
        "",
        "the nodelist on {node} differs",
        "compare corosync.conf on the nodes: " + COMPARE,
        # A corosync that is bound to another address leaves the port closed on this one.
        lambda e: e.mute,
        lambda e: 30 if e.accepted or e.silent else 9,
    ),
    Suspect(
        "general loss or delay",
        "the network delays or loses packets, or drops large ones",
        "test the paths between all nodes: " + COMPARE,
        lambda e: e.clean or e.down,
        _loss,
        measurable=True,
    ),
    Suspect(
        "general loss or delay",
        "the path to {node} is congested or too slow: knet's pings are answered too late",
        "look for bulk traffic, a rate limit or a detour; test all paths: " + COMPARE,
        lambda e: e.clean or e.down,
        lambda e: 86 if e.late and not (e.alone or e.only_udp) else 0,
        measurable=True,
    ),
    Suspect(
        "general loss or delay",
        "this node's connection is congested or too slow: knet's pings are answered too late",
        "look for bulk traffic, a rate limit or a detour; test all paths: " + COMPARE,
        lambda e: e.clean or e.down,
        lambda e: 86 if e.late and e.alone and not e.only_udp else 0,
        measurable=True,
    ),
    Suspect(
        "",
        "packets are lost between {node} and {members}, while this node reaches both",
        "test the paths between all nodes: " + COMPARE,
        lambda e: "",
        lambda e: 0 if not (e.answers and e.members) else 20 if e.late else 60,
    ),
    Suspect(
        "",
        "a filter or rate limit drops some of corosync's packets",
        "test the paths between all nodes: " + COMPARE,
        lambda e: "",
        lambda e: 86 if e.only_udp else 45 if e.answers else 35 if e.accepted and e.clean else 0,
    ),
    Suspect(
        "",
        "corosync on {node} hangs or is overloaded",
        "on {node}: hadoctor diagnose",
        lambda e: e.down,
        lambda e: 46 if e.answers else 20 if e.silent else 2,
    ),
    Suspect(
        "",
        "another host has the address of {node}",
        "find that host by its hardware address: ip neigh",
        lambda e: e.single or e.mute,
        lambda e: 95 if e.contested else 40 if e.closed and e.runs else 2,
        measurable=True,
    ),
    Suspect(
        "",
        "another host has the address of this node",
        "on {node}: hadoctor diagnose --probe",
        lambda e: e.answers or e.accepted or e.arrive or e.closed or e.mute,
        lambda e: 1,
    ),
)


class Verdict(NamedTuple):
    left: tuple[Suspect, ...]
    """The likeliest first; never empty."""
    ruled_out: dict[str, str]
    """Their labels, each with the evidence."""


def eliminate(seen: Evidence) -> Verdict:
    possible = [suspect for suspect in SUSPECTS if suspect.weight(seen)]
    left = sorted((o for o in possible if not o.against(seen)), key=lambda o: -o.weight(seen))
    out = {one.label: why for one in possible if one.label and (why := one.against(seen))}
    return Verdict(tuple(left), out)
