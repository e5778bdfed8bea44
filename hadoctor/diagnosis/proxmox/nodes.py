"""Describes the nodes of Proxmox VE, and says which of them may join the others without a loss."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.file_versions import group_by_conf, group_by_key
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.files import Authkey, ClusterFiles, Pmxcfs
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.proxmox_ve import FolderState, HaStatus, may_use_ha
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.nodelist import NodelistNode

_IN_SYNC = (FolderState.WRITABLE, FolderState.READ_ONLY)
"""The states in which a node has the /etc/pve of its partition."""


class PveNode(NamedTuple):
    """An examined node. Proxmox VE gives it its host name in the nodelist."""

    name: str
    facts: Facts

    @property
    def folder(self) -> FolderState | None:
        return FolderState.of(self.facts.get(ClusterFiles))

    @property
    def pmxcfs(self) -> Pmxcfs:
        files = self.facts.get(ClusterFiles)
        return (isinstance(files, ClusterFiles) and files.pmxcfs) or Pmxcfs()

    @property
    def conf(self) -> CorosyncFile | None:
        """Returns the copy of corosync.conf that corosync reads."""
        conf = self.facts.get(CorosyncFile)
        return None if isinstance(conf, Unknown) else conf

    @property
    def text(self) -> bytes:
        return self.conf.source.data if self.conf else b""

    @property
    def version(self) -> int:
        """Returns the higher config_version of its two copies."""
        return max(self.pmxcfs.version, self.pmxcfs.local_version or 0)

    @property
    def has_one_conf(self) -> bool:
        """Returns whether its two copies of corosync.conf are known to agree."""
        is_read = self.folder in _IN_SYNC
        return is_read and self.pmxcfs.local_version is not None and not self.pmxcfs.differs

    @property
    def quorate(self) -> bool:
        quorum = self.facts.get(QuorumState)
        return isinstance(quorum, QuorumState) and quorum.quorate

    @property
    def nodeid(self) -> int | None:
        quorum = self.facts.get(QuorumState)
        return quorum.nodeid if isinstance(quorum, QuorumState) else None

    @property
    def lead(self) -> int:
        """Returns by how many votes its partition is a majority; 0 if that is not known."""
        quorum = self.facts.get(QuorumState)
        if isinstance(quorum, Unknown) or not isinstance(self.conf, Corosync):
            return 0
        return quorum.lead(self.conf)

    @property
    def cluster_name(self) -> str | None:
        return self.conf.text("totem.cluster_name") if self.conf else None

    @property
    def is_down(self) -> bool:
        """Returns whether corosync is certainly not running."""
        stack = self.facts.get(Stack)
        return isinstance(stack, Stack) and stack.corosync is None

    @property
    def member_ids(self) -> frozenset[int]:
        running = self.facts.get(RunningMap)
        return running.member_ids if isinstance(running, RunningMap) else frozenset()

    @property
    def nodelist(self) -> dict[str, NodelistNode]:
        nodes = self.conf.nodes if isinstance(self.conf, Corosync) else ()
        return {node.label: node for node in nodes}

    @property
    def address(self) -> str:
        """Returns where the others reach it. They often cannot resolve its name.

        The address of its host name comes first, because corosync may have a network of its own."""
        hosts, interfaces = self.facts.get(Hosts), self.facts.get(Interfaces)
        if isinstance(hosts, Hosts) and isinstance(interfaces, Interfaces):
            for line in hosts.mappings(self.name):
                if interfaces.find_address(line.literal):
                    return str(line.literal)
        return self._ring_address

    @property
    def _ring_address(self) -> str:
        own = self.nodelist.get(self.name)
        texts = [entry.text for entry in own.addresses.values()] if own else []
        return next((text for text in texts if isinstance(parse(text), IpLiteral)), self.name)

    def address_from(self, other: PveNode) -> str:
        """Returns corosync's address instead, if the link of another node to the usual one is down."""
        interfaces, literal = other.facts.get(Interfaces), parse(self.address)
        if isinstance(interfaces, Interfaces) and isinstance(literal, IpLiteral):
            names = {own.interface for own in interfaces.in_network_of(literal)}
            links = [link for link in interfaces.interfaces if link.name in names]
            if links and all(not link.up or "NO-CARRIER" in link.flags for link in links):
                return self._ring_address
        return self.address

    def is_with(self, other: PveNode) -> bool:
        """Returns whether both are in one partition."""
        is_same_ring = len(self.member_ids) > 1 and self.member_ids == other.member_ids
        return is_same_ring or self.name == other.name

    def has_other_conf(self, source: PveNode) -> bool:
        if self.conf is None or source.conf is None:
            return source.conf is not None
        return len(group_by_conf({0: self.conf, 1: source.conf})) > 1

    def has_moved_from(self, source: PveNode) -> bool:
        """Returns whether its own corosync.conf has an address of this host, and that of `source` none."""
        is_listed = self.name in source.nodelist
        return is_listed and self.has_address_in(self.conf) and not self.has_address_in(source.conf)

    def has_address_in(self, conf: CorosyncFile | None) -> bool:
        """Returns whether a file is known to give this node an address of its host."""
        interfaces = self.facts.get(Interfaces)
        if not (isinstance(conf, Corosync) and isinstance(interfaces, Interfaces)):
            return False
        return any(node.label == self.name for node in interfaces.nodes_here(conf))

    def has_newer_database(self, other: PveNode) -> bool:
        """Returns whether a join would cost a node outside its partition its /etc/pve."""
        own = self.pmxcfs.database
        return own is not None and own.endangers(other.pmxcfs.database) and self.is_missed_by(other)

    def has_given_way_to(self, other: PveNode) -> bool:
        """Returns whether it has started with an empty database, so that the one of another node wins."""
        own = self.pmxcfs.database
        return own is not None and own.yields_to(other.pmxcfs.database)

    def is_missed_by(self, other: PveNode) -> bool:
        """Returns whether another node lists it, and does not have it as a member."""
        listed = other.nodelist.get(self.name)
        is_absent = listed is not None and listed.nodeid not in other.member_ids
        return is_absent and not self.is_with(other)

    def has_removed(self, other: PveNode) -> bool:
        """Returns whether its cluster has removed a node. A removal raises the config_version."""
        is_newer = self.cluster_name == other.cluster_name and self.version > other.version
        return is_newer and other.name not in self.nodelist

    def has_other_key(self, source: PveNode) -> bool:
        own, right = self.facts.get(Authkey), source.facts.get(Authkey)
        if isinstance(right, Unknown):
            return False
        if isinstance(own, Unknown):
            return own.kind is Missing.NO_FILE
        return len(group_by_key({0: own.file, 1: right.file})) > 1


def reference_node(nodes: Sequence[PveNode]) -> PveNode | None:
    """Returns the node whose files are most likely those of the cluster. Its two copies agree.

    While the cluster has quorum, no node outside it can be the one."""
    unlikely = {
        node.name for node in nodes if _is_new_cluster(node, nodes) or _is_outdated(node, nodes)
    }
    quorate = [node for node in nodes if node.quorate and node.name not in unlikely]
    return max(
        (node for node in quorate or nodes if node.has_one_conf and node.nodelist),
        key=lambda node: (node.name not in unlikely, len(node.member_ids), node.version),
        default=None,
    )


def _is_outdated(node: PveNode, nodes: Sequence[PveNode]) -> bool:
    """Returns whether a node has quorum without a majority, and others have a newer shared file, or one
    of the same version and more members."""
    if not node.quorate or node.lead > 0:
        return False
    own = (node.version, max(len(node.member_ids), 1))
    newer = (
        other
        for other in nodes
        if other.has_one_conf and (other.version, len(other.member_ids)) > own
    )
    return any(
        _has_conf_of(node, other) or other.has_removed(node)
        for other in newer
        if not other.has_moved_from(node)
    )


def _is_new_cluster(node: PveNode, nodes: Sequence[PveNode]) -> bool:
    """Returns whether a node is alone in a cluster that it has created, and not the last of the old one."""
    if len(node.nodelist) != 1:
        return False
    waiting = [other for other in nodes if other is not node and node.name in other.nodelist]
    return node.version <= 1 or not all(map(node.has_removed, waiting))


def only_needs_new_address(outsider: PveNode, member: PveNode) -> bool:
    """Returns whether a node has moved, and may join once all nodes have its new address.

    The edit of its address may have raised the config_version of its local copy."""
    if not (outsider.has_moved_from(member) and _has_conf_of(outsider, member)):
        return False
    is_newer = outsider.pmxcfs.version > member.version or has_written_alone(outsider, member)
    return outsider.folder is FolderState.READ_ONLY and not is_newer


def has_written_alone(outsider: PveNode, member: PveNode) -> bool:
    """Returns whether the database of a node would replace changes that only a member has.

    While no node has quorum, the newest database may just be the last state of the cluster."""
    has_missed_changes = member.quorate or outsider.pmxcfs.version < member.pmxcfs.version
    return has_missed_changes and outsider.has_newer_database(member)


def why_not_to_join(outsider: PveNode, member: PveNode) -> str:
    """Returns why the /etc/pve of a node may be newer than the cluster's; empty if nothing says so.

    At a join, the newest database of pmxcfs replaces all others."""
    if outsider.folder is FolderState.SEPARATE:
        return "it has an /etc/pve of its own"
    if not _has_conf_of(outsider, member):
        return "it does not have the corosync.conf of this cluster"
    if outsider.quorate:
        return "it has a quorum of its own"
    if outsider.folder is not FolderState.READ_ONLY:
        return "its /etc/pve cannot be read"
    if outsider.version > member.version:
        return f"its config_version is higher than that of {member.name}"
    if has_written_alone(outsider, member):
        return f"its database is newer than that of {member.name}"
    return ""


def why_to_save_both_sides(member: PveNode) -> str:
    """Returns why a join with this member may lose changes, whatever its config_version; otherwise empty.

    Half of the votes are enough, as every earlier majority has included one of them."""
    if not member.quorate or member.lead >= 0:
        return ""
    return f"{member.name} has quorum with a minority of the votes, and may have missed changes"


def certainly_outranks(member: PveNode, node: PveNode) -> bool:
    """Returns whether the /etc/pve of a member is the one to keep. Otherwise, only a person knows."""
    if not member.quorate or node.is_with(member):
        return member.quorate
    if member.has_given_way_to(node):
        return False
    # `pvecm expected` gives quorum to any node, however old its files are.
    is_larger = len(member.member_ids) > len(node.member_ids)
    return member.lead > 0 and member.version >= node.version and (is_larger or not node.quorate)


def are_rivals(node: PveNode, member: PveNode) -> bool:
    """Returns whether a node of the cluster may just as well have the /etc/pve to keep as a member."""
    if node.is_with(member):
        return False
    overtakes_lowered_votes = (
        member.quorate and member.lead <= 0 and node.has_newer_database(member)
    )
    if not (node.quorate or overtakes_lowered_votes) or certainly_outranks(member, node):
        return False
    return node.folder in _IN_SYNC and _has_conf_of(node, member) and _has_conf_of(member, node)


def sharing_database(
    node: PveNode, member: PveNode | None, nodes: Sequence[PveNode]
) -> list[PveNode]:
    """Returns a node, and then those that have the same /etc/pve in its partition outside the cluster."""
    if member is None or node.is_with(member) or node.folder not in _IN_SYNC:
        return [node]
    others = (other for other in nodes if other is not node and other.folder in _IN_SYNC)
    return [node, *filter(node.is_with, others)]


def _has_conf_of(outsider: PveNode, member: PveNode) -> bool:
    """The name of the cluster is not enough: a node that was installed anew may have created its own."""
    if not (outsider.conf and member.conf):
        return False
    own, right = outsider.nodelist, member.nodelist
    common = {name for name in own.keys() & right.keys() if own[name].nodeid == right[name].nodeid}
    is_same_name = outsider.cluster_name == member.cluster_name
    return is_same_name and outsider.name in common and len(common) > 1


def awaited_nodes(nodes: Sequence[PveNode], unreachable: Sequence[Unreachable]) -> list[str]:
    """Returns the members that most likely hold up the writes of the others, by the best evidence."""
    waiting = [node for node in nodes if node.folder is FolderState.BLOCKED]
    members = {
        name
        for node in waiting
        for name, entry in node.nodelist.items()
        if entry.nodeid in node.member_ids
    }
    logs = (node.pmxcfs.synchronisation for node in waiting)
    logged = {name for log in logs if log for name in log.awaited}
    # A pmxcfs that has logged the start of the synchronisation has also answered, as a rule.
    silent = members - {node.name for node in waiting}
    frozen = {node.name for node in nodes if node.folder is FolderState.FROZEN}
    # Root's keys are in /etc/pve, so a frozen pmxcfs blocks the login.
    hanging = {host.name for host in unreachable if host.kind is ConnectionFailure.HANGS}
    stuck = silent & (frozen | hanging)
    return sorted(stuck & logged or stuck or silent & logged or logged)


def ha_status_of(nodes: Sequence[PveNode]) -> HaStatus | Unknown:
    """Returns the status of the HA manager, by the node that knows best. Without quorum, it is old."""
    ranked = sorted(nodes, key=lambda node: node.folder is not FolderState.WRITABLE)
    answers = [node.facts.get(HaStatus) for node in ranked]
    return next((item for item in answers if isinstance(item, HaStatus)), answers[0])


def has_watchdog(nodes: Sequence[PveNode]) -> bool:
    """Returns whether the HA manager is active, or that is not known.

    Each side that can write has its own answer: an emptied /etc/pve knows no HA guests."""
    writers = (node for node in nodes if node.folder is FolderState.WRITABLE)
    answers = (node.facts.get(HaStatus) for node in writers)
    known = (answer for answer in answers if isinstance(answer, HaStatus))
    return any(map(may_use_ha, (ha_status_of(nodes), *known)))
