"""# CLU022 path-broken

Corosync runs on both ends of a link, but its packets do not get through.

## Why

Each node only sees that another one is silent. Together they show where the fault is: at the one node that nobody
reaches, between two nodes, or in the whole network. With knet they also show whether only one direction is lost.

If a node's firewall, interface or key explains it, `diagnose --all` lists this finding under that cause. Otherwise
look between the nodes: at cables, switch ports, VLANs, or the security groups of a cloud. If the logs on both ends show
rejected packets, the network works and the daemons run with different keys: CLU029.

It is a warning as long as another link keeps the nodes in one cluster.

## When to ignore it

For a few seconds after corosync has started.

## Bad

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}},
         "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": false, "one_way": true}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}},
         "KnetLinks": {"links": [{"nodeid": 1, "link": 0, "connected": false}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}},
         "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}},
         "KnetLinks": {"links": [{"nodeid": 1, "link": 0, "connected": true}]}}
}
```

## Sources

* cmap_keys(7): stats.knet
"""

from collections.abc import Iterator
from itertools import combinations
from typing import NamedTuple

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed, repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._paths import (
    Pair,
    PathFailure,
    connected_pairs,
    group_failures,
    knet_states,
    list_names,
    peers_without_ring,
    pings_by_pair,
    rejecting_pairs,
    separated_pairs,
    unchecked_not_simultaneous,
)
from ._sides import node_things


class CommandOutput(NamedTuple):
    """A command, and the line of its output that shows that a path is broken."""

    command: str
    line: str


KNET_DOWN = CommandOutput("corosync-cmapctl -m stats", "connected = 0")
PING_LOST = CommandOutput("ping", "no answer, although both nodes answer others")
MEMBERS_DIFFER = CommandOutput("corosync-cmapctl", "the nodes list different members")


@rule(
    "CLU022",
    severity=Severity.ERROR,
    finds=Condition.PATH_BROKEN | Condition.NODE_LOST,
    layer="network",
    when=When.NOW,
    shows=Condition.LINK_DOWN | Condition.NODE_ABSENT,
    causes=Condition.CUT_OFF,
    explains=Condition.FOREIGN_PACKETS,
)
def path_broken(peers: Peers) -> Findings:
    if not peers.simultaneous:
        yield unchecked_not_simultaneous(peers)
        return
    separated, rejected = separated_pairs(peers), set(rejecting_pairs(peers))
    links_by_failure: dict[tuple[PathFailure, CommandOutput, tuple[Pair, ...]], list[int]] = {}
    for link in peers.links:
        pairs, output = _broken_pairs(peers, link, separated)
        for failure in group_failures([pair for pair in pairs if pair not in rejected]):
            links_by_failure.setdefault(
                (failure, output, _one_way_pairs(peers, link, failure)), []
            ).append(link)
    split = {peer for pair in separated for peer in pair} | set(peers_without_ring(peers))
    for (failure, output, lost), link_numbers in links_by_failure.items():
        # It is an error if one of these nodes is outside the common ring, and some pair has no working
        # link.
        serious = not split.isdisjoint(failure.ends) and not connected_pairs(peers).issuperset(
            failure.pairs
        )
        why, fix = _reason_and_advice(peers, failure, link_numbers[0])
        yield Finding(
            _format_message(failure, lost, link_numbers),
            failure.ends[0].evidence(*output),
            why=why,
            severity=None if serious else Severity.WARNING,
            fix=guided(fix),
            about=(*node_things(failure.suspected_peers), *links(*link_numbers)),
            data=failure.paths(separated, exact=output is not MEMBERS_DIFFER),
            # The cause is only what remains after others were ruled out, so a measured defect ranks higher.
            by_exclusion=True,
        )


def _broken_pairs(
    peers: Peers, link: int, separated: list[Pair]
) -> tuple[list[Pair], CommandOutput]:
    """Returns the pairs of nodes that cannot reach each other on a link, and the output that shows it."""
    pairs = list(combinations((peer for peer, _ in peers.with_fact(RunningMap)), 2))
    states = knet_states(peers, link)
    if states:
        down = {pair for pair, state in states.items() if not state.connected}
        return [
            (first, second) for first, second in pairs if {(first, second), (second, first)} <= down
        ], KNET_DOWN
    unanswered = (
        list(_pairs_without_ping(peers, link, pairs))
        if separated or peers_without_ring(peers)
        else []
    )
    return (unanswered, PING_LOST) if unanswered else (separated, MEMBERS_DIFFER)


def _pairs_without_ping(peers: Peers, link: int, pairs: list[Pair]) -> Iterator[Pair]:
    """Returns the pairs whose pings are lost in both directions. A lost ping counts only if its receiver
    answers other pings, since a firewall may drop all pings to a node whose corosync packets pass."""
    sent = pings_by_pair(peers, link)
    answering = {receiver for (_, receiver), ping in sent.items() if ping.answered}
    lost = {pair for pair, ping in sent.items() if not ping.answered and pair[1] in answering}
    return (
        (first, second) for first, second in pairs if {(first, second), (second, first)} <= lost
    )


def _one_way_pairs(peers: Peers, link: int, failure: PathFailure) -> tuple[Pair, ...]:
    """Returns the senders and receivers of the lost packets, if the opposite direction works."""
    one_way = {pair for pair, state in knet_states(peers, link).items() if state.one_way}
    reverse = tuple((second, first) for first, second in failure.pairs)
    for lost, opposite in ((failure.pairs, reverse), (reverse, failure.pairs)):
        if one_way.issuperset(lost) and one_way.isdisjoint(opposite):
            return lost
    return ()


def _format_message(failure: PathFailure, lost: tuple[Pair, ...], link_numbers: list[int]) -> str:
    where = f"on link{'s' if len(link_numbers) > 1 else ''} {listed(map(str, link_numbers))}"
    if lost:
        senders, receivers = (
            list_names(sender for sender, _ in lost),
            list_names(receiver for _, receiver in lost),
        )
        return f"packets from {senders} do not reach {receivers} {where}; the other direction works"
    if failure.common_node:
        return f"{failure.common_node.name} is cut off from {list_names(failure.ends[1:])} {where}"
    return f"corosync's packets are lost {failure.between_phrase} {where}"


def _reason_and_advice(peers: Peers, failure: PathFailure, link: int) -> tuple[str, str]:
    """Returns the possible reasons for the failure, and what to do."""
    sent = pings_by_pair(peers, link)
    answers = all(pair in sent and sent[pair].answered for pair in failure.pairs)
    running = dict(peers.with_fact(RunningMap))
    group = next((cmap.multicast_address for cmap in running.values()), "")
    if group and (strangers := _hosts_outside_nodelist(peers, running)):
        return (
            f"hosts outside the nodelist have used the multicast address {group}: {listed(strangers)}",
            in_order(
                instruction(
                    "give one of the two another mcastaddr",
                    condition="if they belong to another cluster",
                ),
                repair_step("and apply it with"),
            ),
        )
    if answers and group:
        return (
            f"ping gets through; possibilities: another cluster uses the multicast address {group}; multicast or corosync's port is filtered",
            in_order(
                "to see who sends and what arrives, on each end",
                sh("tcpdump -n -i any host {}", group),
            ),
        )
    if answers:
        return (
            "ping gets through; possibilities: a firewall or security group filters corosync's port; one end uses another address or port",
            in_order(
                f"check the firewalls and security groups {failure.between_phrase}; to see what"
                " arrives, on each end",
                sh("tcpdump -n -i any udp"),
            ),
        )
    return (
        "corosync is running on both ends, so the packets are lost on the way",
        f"check the cable, switch port and VLAN of {list_names(failure.suspected_peers)}, and any firewall in between",
    )


def _hosts_outside_nodelist(peers: Peers, running: dict[Peer, RunningMap]) -> list[str]:
    """Returns the addresses of other hosts that send to a node's corosync, or that it has had as members.
    A short capture may miss them, but corosync remembers its members."""
    captured = (paths for _, paths in peers.with_fact(PacketPaths))
    hosts = {flow.source for paths in captured for flow in paths.foreign_flows}
    own = peers.by_address(0)
    for cmap in running.values():
        if len(own) >= len(cmap.nodes):
            hosts |= {member.addresses.get(0, "") for member in cmap.members} - {"", *own}
    return sorted(hosts)
