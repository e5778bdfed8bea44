"""Chooses what a repair may do on Proxmox VE: give an outsider the files of a member, and let it join."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.proxmox.nodes import (
    PveNode,
    reference_node,
    why_not_to_join,
    why_to_save_both_sides,
)
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF
from hadoctor.repair.choose.transfer import Excluded, Transfer
from hadoctor.repair.choose.versions import ChosenVersion, FileVersion, NoChoice
from hadoctor.repair.observe.hosts import LiveHost


def _nodes(hosts: Sequence[LiveHost]) -> dict[str, PveNode]:
    return {host.name: PveNode(host.name, host.facts) for host in hosts}


def nodes_that_may_rejoin(hosts: Sequence[LiveHost]) -> frozenset[str]:
    """Returns the nodes without quorum whose /etc/pve cannot replace that of the others."""
    nodes = list(_nodes(hosts).values())

    def may_rejoin(node: PveNode) -> bool:
        others = [other for other in nodes if other is not node]
        member = reference_node(others) or next((other for other in others if other.quorate), None)
        # It may just as well meet any other node of its cluster that has quorum.
        writers = [other for other in others if other.quorate and node.name in other.nodelist]
        return member is not None and not any(
            _why_to_save(node, other) for other in (member, *writers)
        )

    return frozenset(node.name for node in nodes if may_rejoin(node))


def _why_to_save(outsider: PveNode, member: PveNode) -> str:
    return why_not_to_join(outsider, member) or why_to_save_both_sides(member)


def conf_of_member(
    versions: Sequence[FileVersion], hosts: Sequence[LiveHost]
) -> ChosenVersion | NoChoice:
    """Chooses the corosync.conf of the members with quorum whose two copies agree."""
    sound = {host.name for host in hosts if is_healthy_member(host)}
    right = [version for version in versions if sound.intersection(version.nodes)]
    if len(right) != 1 or right[0].defect:
        return NoChoice(f"Proxmox VE manages this file; its original is {PROXMOX_CONF}")
    return ChosenVersion(right[0], f"it matches {PROXMOX_CONF} on a node with quorum")


def is_healthy_member(host: LiveHost) -> bool:
    """Returns whether a node of Proxmox VE has quorum, and two copies of corosync.conf that agree."""
    node = PveNode(host.name, host.facts)
    return node.quorate and node.has_one_conf


def only_to_outsider(copy: Transfer | Excluded, hosts: Sequence[LiveHost]) -> Transfer | Excluded:
    """Excludes a node that has quorum, or that must not join as it is."""
    if isinstance(copy, Excluded):
        return copy
    nodes = _nodes(hosts)
    source, target = nodes[copy.order.origin.node], nodes[copy.node]
    if copy.is_key and target.quorate and target.is_with(source):
        return copy  # It only restores the file of the key that all of them use.
    if why := _why_to_save(target, source):
        return Excluded(copy.node, f"its /etc/pve must be saved first, because {why}")
    if not copy.is_key and target.has_moved_from(source):
        return Excluded(copy.node, "only its own file has its address")
    if not source.quorate and any(node.quorate for node in nodes.values()):
        return Excluded(copy.node, f"{source.name} has no quorum")
    return copy
