"""Finds the floating addresses that a change leaves on one node, after they were on several.

Clients keep the hardware address of the copy that has gone, and routers may do so for hours. The agent
announces an address only when it starts it, so nothing tells them about the copy that stays."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.collect.snapshots import Snapshots
from hadoctor.facts.gratuitous_arp import announce_command, can_announce
from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.work.step import Argv


class Announcement(NamedTuple):
    """A gratuitous ARP for an address, or with IPv6 a neighbour advertisement."""

    address: str
    node: str
    """The node that has the address; empty if that is not known."""
    command: Argv
    is_sent: bool = False
    error: str = ""


def doubled_addresses(snapshots: Snapshots, affected: Collection[str]) -> list[str]:
    """Returns the addresses that several nodes have. A node that can be neither asked nor seen may also
    have those whose resources are `affected` by a change."""
    doubled = []
    for text, address in _single_addresses(snapshots).items():
        copies = _copies(address, snapshots)
        is_suspect = address.resource.id in affected and _has_unseen_node(snapshots)
        if len(copies) > 1 or (copies and is_suspect):
            doubled.append(text)
    return doubled


def due_announcements(
    before: Snapshots, after: Snapshots, affected: Collection[str]
) -> Iterator[Announcement]:
    """Yields an announcement for each address that has lost its other copies, or may have."""
    # A join can replace the CIB, so the later ID of a resource counts.
    for text, address in (_single_addresses(before) | _single_addresses(after)).items():
        old, new = _copies(address, before), _copies(address, after)
        if not old or len(new) > 1:
            continue
        if new:
            ((node, copy),) = new.items()
            has_met_rival = text in doubled_addresses(before, affected) and (
                _largest_partition(after) > _largest_partition(before)
            )
            # On any other node, the agent has just started the address, and so announced it.
            if node in old and (len(old) > 1 or has_met_rival):
                yield Announcement(text, node, announce_command(address, copy))
        elif len(old) > 1 or _has_unseen_node(before):
            node = _reported_holder(address, after)
            # A node that ran the package's sample has never shared its resources with the others.
            was_new = any(cmap.is_package_sample for cmap in _running_maps(before))
            if node or (_has_unseen_node(after) and not was_new):
                yield Announcement(text, node, announce_command(address, old[min(old)]))


def _single_addresses(snapshots: Snapshots) -> dict[str, FloatingAddress]:
    """Returns the addresses that only one node may have, according to the CIB of any node."""
    addresses = {}
    for member in snapshots.members:
        pacemaker = member.facts.get(Pacemaker)
        if not isinstance(pacemaker, Pacemaker):
            continue
        for service in pacemaker.services:
            if service.clone or not can_announce(service):
                continue
            address = FloatingAddress(service)
            if address.literal:
                addresses[str(address.literal)] = address
    return addresses


def _copies(address: FloatingAddress, snapshots: Snapshots) -> dict[str, HostAddress]:
    """Returns the address as each node has it. Behind a load balancer, nodes rightly have it on `lo`."""
    copies = {}
    for member in snapshots.members:
        interfaces = member.facts.get(Interfaces)
        if not isinstance(interfaces, Interfaces):
            continue
        copy = interfaces.find_address(address.literal)
        if copy and copy.interface != "lo":
            copies[member.name] = copy
    return copies


def _has_unseen_node(snapshots: Snapshots) -> bool:
    """Returns whether a node was not asked, and may be in another partition."""
    if snapshots.ssh_results and not snapshots.unreachable:
        return False
    clusters = (ClusterContext.derived(member.facts) for member in snapshots.members)
    return not all(cluster.all_are_members for cluster in clusters)


def _running_maps(snapshots: Snapshots) -> list[RunningMap]:
    maps = (member.facts.get(RunningMap) for member in snapshots.members)
    return [cmap for cmap in maps if isinstance(cmap, RunningMap)]


def _largest_partition(snapshots: Snapshots) -> int:
    return max((len(cmap.member_ids) for cmap in _running_maps(snapshots)), default=1)


def _reported_holder(address: FloatingAddress, snapshots: Snapshots) -> str:
    for member in snapshots.members:
        state = member.facts.get(ClusterState)
        if not isinstance(state, ClusterState):
            continue
        for resource in state.resources:
            if resource.id == address.resource.id and len(resource.nodes) == 1:
                return resource.nodes[0]
    return ""
