"""Defines the identity of a host: its names, its operating system and its installed releases."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.compared import NOT_COMPARED, Field, Nature, SymptomTopic, compared
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.interfaces import HostsMapping
from hadoctor.facts.node.network import Names
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import NodelistNode

if TYPE_CHECKING:
    from hadoctor.model.distributions import Distribution


@compared(
    topic=SymptomTopic.DAEMONS | SymptomTopic.RESOURCES,
    hostname=Field("host name", Nature.NODE_SPECIFIC),
    stored_hostname=Field("/etc/hostname", Nature.NODE_SPECIFIC),
    machine_id_hash=Field("machine ID", Nature.NODE_SPECIFIC),
    os_id=NOT_COMPARED,
    os_version=NOT_COMPARED,
    os_name="operating system",
    support_end=NOT_COMPARED,
    os_like=NOT_COMPARED,
    corosync="release of corosync",
    pacemaker="release of Pacemaker",
    crmsh=Field("release of crmsh", topic=SymptomTopic.NONE),
    packages="release of {}",
    initiator=Field("iSCSI initiator name", Nature.NODE_SPECIFIC),
    host_nqn=Field("NVMe host name", Nature.NODE_SPECIFIC),
    pcs=Field("pcs installed", topic=SymptomTopic.NONE),
)
@stored_as(machine_id_hash="machine", probed_at="taken")
class Identity(NamedTuple):
    hostname: str
    """The kernel's host name (`uname -n`)."""
    stored_hostname: str | None = None
    """The first line of /etc/hostname that is not a comment: the name after the next reboot."""
    machine_id_hash: str | None = None
    """The beginning of the hash of /etc/machine-id, which shows whether two hosts are clones of one image."""
    os_id: str = ""
    """ID of /etc/os-release: debian, ubuntu, rhel, sles …"""
    os_version: str = ""
    """VERSION_ID of /etc/os-release."""
    os_name: str = ""
    """PRETTY_NAME of /etc/os-release."""
    support_end: str | None = None
    """SUPPORT_END in /etc/os-release, e.g. 2026-06-30."""
    kernel: str = ""
    virtualization: str = ""
    """The output of systemd-detect-virt: none, kvm, vmware, docker …; empty if unknown."""
    cloud: str = ""
    """aws, azure or gcp, according to the firmware; otherwise empty."""
    container: bool = False
    systemd: bool = True
    """Whether systemd is the first process."""
    corosync: str | None = None
    """The installed release, e.g. 3.1.7; None if it is not installed."""
    pacemaker: str | None = None
    crmsh: str | None = None
    packages: Mapping[str, str] = {}
    """The releases of other installed cluster packages, by name."""
    initiator: str | None = None
    """The host's name for iSCSI targets: InitiatorName in /etc/iscsi/initiatorname.iscsi."""
    host_nqn: str | None = None
    """The host's name for NVMe over a network: /etc/nvme/hostnqn."""
    probed_at: float = 0.0
    """The time of the probe in seconds since the epoch."""
    os_like: tuple[str, ...] = ()
    """ID_LIKE of /etc/os-release: the distributions that this one derives from."""
    pcs: bool | None = None
    """Whether pcs is installed; None in facts that an older hadoctor saved."""

    @property
    def distribution(self) -> Distribution | None:
        # Imported here, because `hadoctor check` on files also loads this module, but needs no
        # distributions.
        from hadoctor.model.distributions import find_distribution

        return find_distribution(self.os_id, *self.os_like)


class LocalNodeFinder:
    """Finds the node in the nodelist that this host is.

    It searches like corosync 3, in the same order: by the host name, by the host's addresses, then by the
    addresses of the names in the nodelist. Names from a reverse DNS lookup are not used."""

    def __init__(self, interfaces: Interfaces, identity: Identity, names: Names) -> None:
        self.interfaces = interfaces
        self.identity = identity
        self.names = names
        self._local_addresses = {address.literal for address in interfaces.addresses}

    def node(self, corosync: Corosync) -> NodelistNode | Unknown | None:
        """Returns this host's node; None if corosync would not find it, and so would not start."""
        by_name = self.by_name(corosync)
        if by_name is not None:
            return by_name
        entries = list(_name_entries(corosync))
        for node, entry in entries:
            if parse(entry.text) in self._local_addresses:
                return node
        unknown: Unknown | None = None
        for node, entry in entries:
            if isinstance(parse(entry.text), HostName):
                literals = self.resolved(entry.text)
                if isinstance(literals, Unknown):
                    unknown = unknown or literals
                elif any(literal in self._local_addresses for literal in literals):
                    return node
        return unknown

    def by_name(self, corosync: Corosync) -> NodelistNode | None:
        """Returns the node that matches the host name.

        It tries the whole name, then the name with one domain label after another removed, then the names
        in the nodelist without their domains."""
        name = self.identity.hostname
        names = [name]
        while "." in name:
            name = name.rpartition(".")[0]
            names.append(name)
        entries = list(_name_entries(corosync))
        for wanted in names:
            for node, entry in entries:
                if entry.text == wanted:
                    return node
        for node, entry in entries:
            if entry.text.partition(".")[0] == names[-1]:
                return node
        return None

    def resolved(self, name: str) -> tuple[IpLiteral, ...] | Unknown:
        """Returns the addresses that the resolver gives for a name, the preferred one first."""
        answer = self.names.of(name)
        if answer is None or answer.timeout:
            return Unknown(answer.why if answer else f"{name} was not looked up")
        literals = (parse(text) for text in answer.addresses)
        return tuple(literal for literal in literals if isinstance(literal, IpLiteral))

    def address(self, entry: Entry, families: tuple[int, ...]) -> IpLiteral | Unknown | None:
        """Returns the address that corosync uses for an entry; None if there is none."""
        literal = parse(entry.text)
        if isinstance(literal, IpLiteral):
            return literal
        literals = self.resolved(entry.text)
        if isinstance(literals, Unknown):
            return literals
        return preferred_address(literals, families)


def preferred_address(
    literals: tuple[IpLiteral, ...], families: tuple[int, ...]
) -> IpLiteral | None:
    """Returns the first address of the first family in `families` that has one."""
    return next(
        (literal for family in families for literal in literals if literal.family == family), None
    )


def _name_entries(corosync: Corosync) -> Iterator[tuple[NodelistNode, Entry]]:
    for node in corosync.nodes:
        for key in ("name", "ring0_addr"):
            if key in node.keys:
                yield node, node.keys[key]


_RING_ADDRESS = re.compile(r"r\((\d+)\) ip\(([^)]*)\)")


class CorrectAddresses:
    """Works out the correct address for each name in the nodelist. `local` is the node that this host is;
    None if unknown."""

    def __init__(
        self,
        corosync: Corosync,
        hosts: Hosts,
        interfaces: Interfaces,
        running: RunningMap | None,
        local: NodelistNode | None,
    ) -> None:
        self._corosync = corosync
        self._hosts = hosts
        self._interfaces = interfaces
        self._local = local
        self._members = dict(_member_addresses(running)) if running else {}
        """The addresses that the running corosync uses, by node ID and link."""

    def of(self, node: NodelistNode) -> dict[str, IpLiteral | None]:
        """Returns the correct address for each name of a node in the nodelist; None where it is unknown."""
        links = {
            entry.text: self._link_address(node, link)
            for link, entry in node.addresses.items()
            if is_host_name(entry)
        }
        if node.name is None or node.name.text in links or not is_host_name(node.name):
            return links
        # corosync does not resolve this `name`; only tools connect to it. It gets the first known address
        # of the node's links.
        addresses = [self._link_address(node, link) for link in node.addresses]
        return {**links, node.name.text: next((address for address in addresses if address), None)}

    def owners(self) -> dict[IpLiteral, set[int]]:
        """Returns each known address with the nodelist positions of the nodes that have it."""
        owners: dict[IpLiteral, set[int]] = {}
        for node in self._corosync.nodes:
            for link in node.addresses:
                literal = self._certain_address(node, link)
                if literal:
                    owners.setdefault(literal, set()).add(node.position)
        return owners

    def is_ruled_out(self, node: NodelistNode, literal: IpLiteral) -> bool:
        """Returns whether this host's addresses show that `literal` cannot belong to `node`."""
        return self._interfaces.contradicts(node, literal, self._local)

    def mappings(self, name: str) -> tuple[HostsMapping, ...]:
        return self._hosts.mappings(name)

    def _link_address(self, node: NodelistNode, link: int) -> IpLiteral | None:
        """Returns the address of a node on a link: the certain one, else the only plausible one in the
        hosts file, else for the local node the one in its peers' network."""
        certain = self._certain_address(node, link)
        if certain:
            return certain
        of_other_nodes = {
            address
            for address, positions in self.owners().items()
            if node.position not in positions
        }
        candidates = set(self._from_hosts_file(node, link)) - of_other_nodes
        if len(candidates) == 1:
            return candidates.pop()
        return None if candidates or node is not self._local else self._address_near_peers(link)

    def _certain_address(self, node: NodelistNode, link: int) -> IpLiteral | None:
        """Returns the address of a node on a link according to the nodelist, or to the running corosync if
        the node is a member. The result is None if this host's addresses contradict it."""
        literal = parse(node.addresses[link].text)
        if not isinstance(literal, IpLiteral):
            literal = self._members.get((node.nodeid or 0, link))
            if literal is None or not self._is_usable(literal):
                return None
        # The running corosync is no proof: it took its addresses from the nodelist, which may be wrong. So
        # its address is also checked against this host's interfaces.
        return None if self.is_ruled_out(node, literal) else literal

    def _from_hosts_file(self, node: NodelistNode, link: int) -> Iterator[IpLiteral]:
        """Yields the plausible addresses that the hosts file has for a node on a link."""
        for mapping in self._hosts.mappings(node.addresses[link].text):
            if self._is_usable(mapping.literal) and not self.is_ruled_out(node, mapping.literal):
                yield mapping.literal

    def _is_usable(self, literal: IpLiteral) -> bool:
        return not literal.loopback and literal.family in self._corosync.families

    def _address_near_peers(self, link: int) -> IpLiteral | None:
        """Returns the only address of this host that shares a network with all known peers on a link."""
        peers: set[IpLiteral] = set()
        for node in self._corosync.nodes:
            if node is not self._local and link in node.addresses:
                certain = self._certain_address(node, link)
                peers |= {certain} if certain else set(self._from_hosts_file(node, link))
        candidates = {
            address.literal
            for address in self._interfaces.addresses
            if self._is_usable(address.literal)
            and peers
            and all(address.network.holds(peer) for peer in peers)
        }
        return candidates.pop() if len(candidates) == 1 else None


def is_host_name(entry: Entry) -> bool:
    """Returns whether an entry is a host name that a hosts file can contain."""
    return isinstance(parse(entry.text), HostName) and "%" not in entry.text


def _member_addresses(running: RunningMap) -> Iterator[tuple[tuple[int, int], IpLiteral]]:
    """Yields (node ID, link) with the address that corosync uses there, for each current member."""
    for member in running.members:
        if member.status == "joined":
            for link, text in _RING_ADDRESS.findall(member.address):
                literal = parse(text)
                if isinstance(literal, IpLiteral):
                    yield (member.nodeid, int(link)), literal
