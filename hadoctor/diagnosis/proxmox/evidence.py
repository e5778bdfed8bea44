"""Finds what a diagnosis lacks for the claim that a cluster of Proxmox VE works.

That claim needs each member to be examined. Its pmxcfs must have finished its synchronisation, and its
daemons must be running and reachable."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.proxmox.nodes import PveNode
from hadoctor.diagnosis.served_clients import NO_SOCKET, NOT_EXAMINED
from hadoctor.engine import UnexaminedNode, Unproven
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.files import PveDaemon
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.proxmox_ve import DAEMON_PORTS, FolderState, HaStatus, needed_daemons
from hadoctor.model.address import parse
from hadoctor.model.firewall.closed_ports import why_no_client_gets_in

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots

_SERVICES = ("/etc/pve", "guests")


def unexamined_members(nodes: Sequence[PveNode]) -> list[str]:
    """Returns the members of corosync that were not examined. A pmxcfs that hangs there looks normal here."""
    # A node's host name may differ from its name in the nodelist.
    examined_ids = {node.nodeid for node in nodes}
    members = {
        name
        for node in nodes
        for name, entry in node.nodelist.items()
        if entry.nodeid in node.member_ids and entry.nodeid not in examined_ids
    }
    return sorted(members - {node.name for node in nodes})


def unexamined_proxmox_nodes(
    snapshots: Snapshots, missing: Sequence[str]
) -> Iterator[UnexaminedNode]:
    """`missing` are the nodes that did not answer, or are in no bundle."""
    members = unexamined_members(_nodes_of(snapshots))
    yield from (UnexaminedNode(name, _SERVICES, snapshots.is_local_only) for name in members)
    yield from (UnexaminedNode(name) for name in missing if name not in members)


def unproven_on_proxmox(snapshots: Snapshots) -> Iterator[Unproven]:
    nodes = _nodes_of(snapshots)
    for name in unexamined_members(nodes):
        yield Unproven(_SERVICES[0], name, NOT_EXAMINED, snapshots.is_local_only)
    for node in nodes:
        yield from (Unproven(part, node.name, why) for part, why in _gaps(node) if why)


def _nodes_of(snapshots: Snapshots) -> list[PveNode]:
    return [PveNode(member.name, member.facts) for member in snapshots.members]


def _gaps(node: PveNode) -> Iterator[tuple[str, str]]:
    """Yields each part of a node with the reason why it may not work, or with an empty text."""
    if node.folder is not FolderState.WRITABLE:
        yield "pmxcfs", "/etc/pve is not known to be writable"
        return
    if node.pmxcfs.synchronisation is None:
        yield "pmxcfs", "its log does not show that it accepts writes"
    if node.pmxcfs.daemons is None:
        yield "the guests", "the daemons of Proxmox VE were not examined"
        return
    if node.pmxcfs.orphaned_guests is None:
        yield "the guests", "they could not be listed"
    elif node.pmxcfs.orphaned_guests or node.pmxcfs.wrong_name:
        yield "the guests", "some belong to no node"
    status = node.facts.get(HaStatus)
    yield "the HA guests", _why_ha_unproven(node, status)
    daemons = {daemon.name: daemon for daemon in node.pmxcfs.daemons}
    for name in needed_daemons(node.name, status):
        yield name, _why_unproven(daemons[name], node) if name in daemons else "not installed"


def _why_ha_unproven(node: PveNode, status: HaStatus | Unknown) -> str:
    if isinstance(status, Unknown):
        return status.why
    own = (part for part in status.managers if (part.kind, part.node) == ("lrm", node.name))
    if status.guests_on(node.name) and not any(part.state == "active" for part in own):
        return f"the HA manager on {node.name} is not active"
    return ""


def _why_unproven(daemon: PveDaemon, node: PveNode) -> str:
    if daemon.trouble or daemon.state != "active":
        return f"it {daemon.trouble or 'is starting or stopping'}"
    if daemon.name in DAEMON_PORTS and not daemon.listeners:
        return NO_SOCKET
    return _why_unreachable(daemon, node) if daemon.name == "pveproxy" else ""


def _why_unreachable(proxy: PveDaemon, node: PveNode) -> str:
    """Users and the other nodes reach pveproxy at the address of the node's name."""
    interfaces, firewall = node.facts.get(Interfaces), node.facts.get(FirewallContext)
    if isinstance(interfaces, Unknown):
        return interfaces.why
    if isinstance(firewall, Unknown):
        return firewall.why
    own = interfaces.find_address(parse(node.address))
    if own is None:
        return f"the address of {node.name} is not known"
    if not any(item.address in ("0.0.0.0", "::", node.address) for item in proxy.listeners):
        return f"it does not listen on {node.address}"
    ports = [("tcp", DAEMON_PORTS[proxy.name])]
    return why_no_client_gets_in(firewall.rules, own.literal, own.interface, ports)
