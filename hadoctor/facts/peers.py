"""The nodes of one cluster, as one fact for the rules that compare them.

A comparison blames the minority. Without a majority, it blames the node that shows the defect itself, or
else names all nodes. It ignores the outdated CIB of a stopped node.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple, TypeVar

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.subject import Subject
from hadoctor.finding import Unchecked
from hadoctor.model.clusters import group_by_cluster
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.nodelist import NodelistNode
from hadoctor.source import Source, Span

if TYPE_CHECKING:
    from hadoctor.facts.pacemaker_file import PacemakerFile
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

T = TypeVar("T")
SIMULTANEOUS_SECONDS = 60.0
"""Facts gathered within this many seconds are compared as one state of the network."""


class BrokenPaths(NamedTuple):
    """The `Finding.data` of a finding about the network between nodes."""

    pairs: frozenset[frozenset[str]]
    """The pairs of nodes that cannot communicate. Each node is named by its `Peer.file`."""
    is_observed: bool = True
    """False if the pairs are only inferred from who is in which ring. One bad path can split a ring, which
    also separates nodes whose own path works."""
    separated_pairs: frozenset[frozenset[str]] = frozenset()
    """The pairs that are in different rings as a result."""


class Peer:
    """A node of a cluster, with its facts."""

    def __init__(self, name: str, file: str, facts: Facts, corosync: Corosync) -> None:
        self.name = name
        """The host name; if another node has the same one, followed by the file."""
        self.file = file
        """The file with the node's saved facts."""
        self.facts = facts
        self.corosync = corosync

    def get(self, kind: type[T]) -> T | Unknown:
        return self.facts.get(kind)

    @property
    def hostname(self) -> str:
        identity = self.get(Identity)
        return "" if isinstance(identity, Unknown) else identity.hostname

    @property
    def names(self) -> frozenset[str]:
        """Returns the names that the CIB can have for this node, in lower case."""
        labels = (self.hostname, self.node.label if self.node is not None else "")
        return frozenset(label.lower() for label in labels if label)

    @cached_property
    def local_node_finder(self) -> LocalNodeFinder | None:
        """Returns the object that finds this host in a nodelist as corosync does; None if the host name is
        unknown."""
        interfaces, identity, names = self.get(Interfaces), self.get(Identity), self.get(Names)
        if isinstance(identity, Unknown):
            return None
        if isinstance(interfaces, Unknown):
            interfaces = Interfaces(Source(self.file, b""), ())
        return LocalNodeFinder(
            interfaces, identity, Names(()) if isinstance(names, Unknown) else names
        )

    @cached_property
    def corosync_node(self) -> NodelistNode | None:
        """Returns the nodelist entry that corosync uses on this node."""
        node = (
            self.local_node_finder.node(self.corosync)
            if self.local_node_finder is not None
            else None
        )
        return node if isinstance(node, NodelistNode) else None

    @cached_property
    def node(self) -> NodelistNode | None:
        """Returns this node's entry in the nodelist: the only one with an address of the host, otherwise
        the one that corosync uses. The address is tried first, because a cloned host may have another
        node's host name, but working hosts never share an address."""
        interfaces = self.get(Interfaces)
        matches = [] if isinstance(interfaces, Unknown) else interfaces.nodes_here(self.corosync)
        return matches[0] if len(matches) == 1 else self.corosync_node

    def interfaces(self) -> Iterator[tuple[int, Interface]]:
        """Yields each link with this node's interface for it, if the addresses identify one."""
        known = self.get(Interfaces)
        if self.node is None or self.local_node_finder is None or isinstance(known, Unknown):
            return
        by_name = {interface.name: interface for interface in known.interfaces}
        for link, entry in self.node.addresses.items():
            local = known.find_address(
                self.local_node_finder.address(entry, self.corosync.families)
            )
            if local is not None and local.interface in by_name:
                yield link, by_name[local.interface]

    def place(self, at: Span) -> Span:
        """Returns a place in the CIB, prefixed with the name of this node's file. The prefix is needed
        because nodes with equal CIBs share one source."""
        return at._replace(source=at.source.renamed(f"{self.file}:{at.source.name}"))

    def evidence(self, name: str, text: str = "") -> Span:
        """Returns a place for a finding in the output of a command on this node."""
        return evidence(f"{self.file}:{name}", text)


class Peers:
    """Two or more nodes of one cluster, in the order of the run. They have the same cluster_name and the same
    nodes or a common address, and each has an entry in the nodelist."""

    ABSENT = "needs the saved facts of several nodes of a cluster"

    def __init__(
        self,
        members: Iterable[Peer],
        unconfigured: Iterable[Peer] = (),
        unparsed: Iterable[Peer] = (),
    ) -> None:
        self.members = tuple(members)
        self.unconfigured = tuple(unconfigured)
        """Hosts that have an address in the nodelist but no corosync.conf. If there are any, `members` may
        have only one node."""
        self.unparsed = tuple(unparsed)
        """The same for hosts whose corosync.conf does not parse."""
        self.hosts = (*self.members, *self.unconfigured, *self.unparsed)

    @cached_property
    def newest_cib(self) -> tuple[Peer, Pacemaker] | None:
        """Returns a node that has the newest CIB, and that CIB. Nodes that were stopped have older ones."""
        from hadoctor.facts.pacemaker_file import PacemakerFile
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        files = dict(self.with_fact(PacemakerFile))
        return max(
            self.with_fact(Pacemaker),
            key=lambda pair: cib_version(files.get(pair[0])),
            default=None,
        )

    @cached_property
    def simultaneous(self) -> bool:
        """Returns whether the nodes were seen at about the same time, even if their clocks differ."""
        ahead = {peer: offset.seconds for peer, offset in self.with_fact(ClockOffset)}
        times = [log.now - ahead.get(peer, 0) for peer, log in self.with_fact(Log)]
        return not times or max(times) - min(times) <= SIMULTANEOUS_SECONDS

    @cached_property
    def links(self) -> tuple[int, ...]:
        return tuple(
            sorted({link for peer in self.members if peer.node for link in peer.node.addresses})
        )

    def by_address(self, link: int) -> dict[str, Peer]:
        """Returns the nodes by their address on a link."""
        return {
            str(
                peer.local_node_finder.address(peer.node.addresses[link], peer.corosync.families)
            ): peer
            for peer in self.members
            if peer.local_node_finder and peer.node and link in peer.node.addresses
        }

    def with_fact(self, kind: type[T]) -> list[tuple[Peer, T]]:
        """Returns the nodes for which a fact is known, each with its value."""
        known = []
        for peer in self.members:
            fact = peer.get(kind)
            if not isinstance(fact, Unknown):
                known.append((peer, fact))
        return known

    def unchecked_without(self, kind: type) -> Iterator[Unchecked]:
        """Yields a note for each node for which a fact is unknown, with the reason."""
        for peer in self.members:
            fact = peer.get(kind)
            if isinstance(fact, Unknown):
                yield Unchecked(f"{peer.name}: {fact.why}", peer.evidence(peer.name))


def cib_version(file: PacemakerFile | None) -> tuple[int, ...]:
    """Returns admin_epoch and epoch, which compare higher for a newer configuration."""
    cib = file.cib if file is not None else None
    texts = [(cib.get(name) if cib is not None else "") or "" for name in ("admin_epoch", "epoch")]
    return tuple(parse_unsigned(text) for text in texts)


class GroupedPeers(NamedTuple):
    """The saved nodes of a run, grouped by cluster."""

    clusters: tuple[Peers, ...]
    not_compared: tuple[tuple[str, str], ...] = ()
    """Files that are not compared, each with the reason."""
    duplicates: tuple[tuple[str, str], ...] = ()
    """Files that repeat a node of the run, each with an error text."""


def group_peers(subjects: Iterable[Subject]) -> GroupedPeers:
    """Returns the saved nodes of a run, grouped by cluster."""
    subjects = tuple(subjects)
    hosts = Counter(map(_hostname, subjects))
    peers: list[Peer] = []
    skipped: list[tuple[str, str]] = []
    duplicates: list[tuple[str, str]] = []
    seen: dict[Hashable, str] = {}
    for subject in subjects:
        corosync, host = subject.facts.get(Corosync), _hostname(subject)
        name = host if hosts[host] == 1 else f"{host} ({subject.saved_facts_path})"
        peer = None
        if not isinstance(corosync, Unknown):
            peer = Peer(name, subject.saved_facts_path, subject.facts, corosync)
        key = _node_key(subject, peer)
        if key in seen:
            duplicates.append((subject.saved_facts_path, f"the same node as in '{seen[key]}'"))
            continue
        seen[key] = subject.saved_facts_path
        if peer is None:
            skipped.append(
                (
                    subject.saved_facts_path,
                    "unknown cluster: the node has no readable corosync.conf",
                )
            )
        elif peer.node is None:
            skipped.append((subject.saved_facts_path, f"host '{name}' is not in its own nodelist"))
        else:
            peers.append(peer)
    by_conf = {id(peer.corosync): peer for peer in peers}
    groups = group_by_cluster((peer.corosync for peer in peers), [peer.hostname for peer in peers])
    grouped = [
        Peers(
            (by_conf[id(file)] for file in group.files),
            _peers_by_address(filter(_lacks_conf, subjects), group.files[0]),
            _peers_by_address(filter(_has_unparsed_conf, subjects), group.files[0]),
        )
        for group in groups
    ]
    comparable = tuple(cluster for cluster in grouped if len(cluster.hosts) > 1)
    return GroupedPeers(comparable, tuple(skipped), tuple(duplicates))


def _lacks_conf(subject: Subject) -> bool:
    conf = subject.facts.get(Corosync)
    return isinstance(conf, Unknown) and conf.kind is Missing.NO_FILE


def _has_unparsed_conf(subject: Subject) -> bool:
    conf, file = subject.facts.get(Corosync), subject.facts.get(CorosyncFile)
    return isinstance(conf, Unknown) and isinstance(file, CorosyncFile)


def _peers_by_address(subjects: Iterable[Subject], corosync: Corosync) -> Iterator[Peer]:
    """Yields the hosts that have an address in this nodelist."""
    for subject in subjects:
        interfaces = subject.facts.get(Interfaces)
        if isinstance(interfaces, Interfaces):
            for node in interfaces.nodes_here(corosync)[:1]:
                yield Peer(node.label, subject.saved_facts_path, subject.facts, corosync)


def _hostname(subject: Subject) -> str:
    identity = subject.facts.get(Identity)
    return subject.saved_facts_path if isinstance(identity, Unknown) else identity.hostname


def _node_key(subject: Subject, peer: Peer | None) -> Hashable:
    """Returns a key that is equal for two files of the same node.

    A cloned host differs in its hardware addresses. Only the interfaces of corosync's links count, if there
    are any, as others come and go with virtual machines and containers."""
    identity, known = subject.facts.get(Identity), subject.facts.get(Interfaces)
    if isinstance(identity, Unknown) or isinstance(known, Unknown):
        return subject.saved_facts_path
    links = [interface for _, interface in peer.interfaces()] if peer is not None else []
    hardware = frozenset(interface.mac for interface in links or known.interfaces if interface.mac)
    return (
        (identity.hostname, identity.machine_id_hash, hardware)
        if hardware
        else subject.saved_facts_path
    )
