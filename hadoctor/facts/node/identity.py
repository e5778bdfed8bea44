"""Which node this host is, and which addresses the nodes have."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.compared import VARYING, Field, Nature, Topic, compared
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.interfaces import Mapping as HostsMapping
from hadoctor.facts.node.network import Names
from hadoctor.facts.node.running import RunningMap
from hadoctor.model.address import Literal, Name, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Node

if TYPE_CHECKING:
    from hadoctor.model.distributions import Distribution

# The identity of this host, and its installed releases.


@compared(
    topic=Topic.DAEMONS | Topic.RESOURCES,
    hostname=Field("host name", Nature.OWN),
    stored_hostname=Field("/etc/hostname", Nature.OWN),
    machine=Field("machine ID", Nature.OWN),
    os_id=VARYING,
    os_version=VARYING,
    os_name="operating system",
    support_end=VARYING,
    os_like=VARYING,
    corosync="release of corosync",
    pacemaker="release of Pacemaker",
    crmsh=Field("release of crmsh", topic=Topic.NONE),
    packages="release of {}",
    initiator=Field("iSCSI initiator name", Nature.OWN),
    host_nqn=Field("NVMe host name", Nature.OWN),
    pcs=Field("pcs installed", topic=Topic.NONE),
)
class Identity(NamedTuple):
    hostname: str
    """The kernel's host name (`uname -n`)."""
    stored_hostname: str | None = None
    """The first line of /etc/hostname that is not a comment: the name after the next reboot."""
    machine: str | None = None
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
    taken: float = 0.0
    """The time of the probe in seconds since the epoch."""
    os_like: tuple[str, ...] = ()
    """ID_LIKE of /etc/os-release: the distributions that this one derives from."""
    pcs: bool | None = None
    """Whether pcs is installed; None in facts that an older hadoctor saved."""

    @property
    def distribution(self) -> Distribution | None:
        # A plain `check` imports this module, and has no use for the table.
        from hadoctor.model.distributions import distribution

        return distribution(self.os_id, *self.os_like)


# The node in the nodelist that this host is.


class Here:
    """Searches like corosync 3, in the same order: by the host name, by the names of the host's addresses,
    then by the addresses of the names in the nodelist. (Names from a reverse DNS lookup are not used.)"""

    def __init__(self, interfaces: Interfaces, identity: Identity, names: Names) -> None:
        self.interfaces = interfaces
        self.identity = identity
        self.names = names
        self._here = {address.literal for address in interfaces.addresses}

    def node(self, corosync: Corosync) -> Node | Unknown | None:
        """None if corosync does not find itself, and so does not start."""
        by_name = self.by_name(corosync)
        if by_name is not None:
            return by_name
        entries = list(_entries(corosync))
        for node, entry in entries:
            if parse(entry.text) in self._here:
                return node
        unknown: Unknown | None = None
        for node, entry in entries:
            if isinstance(parse(entry.text), Name):
                found = self.resolved(entry.text)
                if isinstance(found, Unknown):
                    unknown = unknown or found
                elif any(literal in self._here for literal in found):
                    return node
        return unknown

    def by_name(self, corosync: Corosync) -> Node | None:
        """The node that matches the host name: first the whole name, then shorter and shorter forms
        without the last domain, then the names in the nodelist without their domains."""
        name = self.identity.hostname
        names = [name]
        while "." in name:
            name = name.rpartition(".")[0]
            names.append(name)
        entries = list(_entries(corosync))
        for wanted in names:
            for node, entry in entries:
                if entry.text == wanted:
                    return node
        for node, entry in entries:
            if entry.text.partition(".")[0] == names[-1]:
                return node
        return None

    def resolved(self, name: str) -> tuple[Literal, ...] | Unknown:
        """The addresses from the resolver, preferred one first."""
        answer = self.names.of(name)
        if answer is None or answer.timeout:
            return Unknown(answer.why if answer else f"{name} was not looked up")
        literals = (parse(text) for text in answer.addresses)
        return tuple(literal for literal in literals if isinstance(literal, Literal))

    def address(self, entry: Entry, families: tuple[int, ...]) -> Literal | Unknown | None:
        """The address that corosync uses for an entry; None if there is none."""
        literal = parse(entry.text)
        if isinstance(literal, Literal):
            return literal
        found = self.resolved(entry.text)
        if isinstance(found, Unknown):
            return found
        return preferred(found, families)


def preferred(literals: tuple[Literal, ...], families: tuple[int, ...]) -> Literal | None:
    """The first address of the first family that exists."""
    return next(
        (literal for family in families for literal in literals if literal.family == family), None
    )


def _entries(corosync: Corosync) -> Iterator[tuple[Node, Entry]]:
    for node in corosync.nodes:
        for key in ("name", "ring0_addr"):
            if key in node.keys:
                yield node, node.keys[key]


# The right address for each name in the nodelist, as far as this node knows. Never uses the
# resolution of the name itself, which may be wrong.

_RING = re.compile(r"r\((\d+)\) ip\(([^)]*)\)")


class Addresses:
    """`local`: the node that this host is; None if unknown."""

    def __init__(
        self,
        corosync: Corosync,
        hosts: Hosts,
        interfaces: Interfaces,
        running: RunningMap | None,
        local: Node | None,
    ) -> None:
        self._corosync = corosync
        self._hosts = hosts
        self._interfaces = interfaces
        self._local = local
        self._members = dict(_members(running)) if running else {}

    def of(self, node: Node) -> dict[str, Literal | None]:
        """The names of a node, as in the file; None if the address is unknown."""
        links = {
            entry.text: self._link(node, link)
            for link, entry in node.addresses.items()
            if is_name(entry)
        }
        if node.name is None or node.name.text in links or not is_name(node.name):
            return links
        # Only tools use the node's name, and they connect to the first link.
        own = [self._link(node, link) for link in node.addresses]
        return {**links, node.name.text: next((a for a in own if a), None)}

    def owners(self) -> dict[Literal, set[int]]:
        """The positions of the nodes that known addresses belong to."""
        found: dict[Literal, set[int]] = {}
        for node in self._corosync.nodes:
            for link in node.addresses:
                literal = self._certain(node, link)
                if literal:
                    found.setdefault(literal, set()).add(node.position)
        return found

    def denied(self, node: Node, literal: Literal) -> bool:
        return self._interfaces.denies(node, literal, self._local)

    def mappings(self, name: str) -> tuple[HostsMapping, ...]:
        return self._hosts.mappings(name)

    def _link(self, node: Node, link: int) -> Literal | None:
        certain = self._certain(node, link)
        if certain:
            return certain
        elsewhere = {a for a, positions in self.owners().items() if node.position not in positions}
        given = set(self._given(node, link)) - elsewhere
        if len(given) == 1:
            return given.pop()
        return None if given or node is not self._local else self._own(link)

    def _certain(self, node: Node, link: int) -> Literal | None:
        """According to the nodelist, or to corosync itself if it is connected to the node; unless
        the host contradicts."""
        literal = parse(node.addresses[link].text)
        if not isinstance(literal, Literal):
            literal = self._members.get((node.nodeid or 0, link))
            if literal is None or not self._fits(literal):
                return None
        # If the nodelist is wrong, corosync uses the wrong address, too.
        return None if self.denied(node, literal) else literal

    def _given(self, node: Node, link: int) -> Iterator[Literal]:
        for mapping in self._hosts.mappings(node.addresses[link].text):
            if self._fits(mapping.literal) and not self.denied(node, mapping.literal):
                yield mapping.literal

    def _fits(self, literal: Literal) -> bool:
        return not literal.loopback and literal.family in self._corosync.families

    def _own(self, link: int) -> Literal | None:
        """The only address of this host that is in a network with all known peers."""
        peers: set[Literal] = set()
        for node in self._corosync.nodes:
            if node is not self._local and link in node.addresses:
                certain = self._certain(node, link)
                peers |= {certain} if certain else set(self._given(node, link))
        fits = {
            address.literal
            for address in self._interfaces.addresses
            if self._fits(address.literal)
            and peers
            and all(address.network.holds(peer) for peer in peers)
        }
        return fits.pop() if len(fits) == 1 else None


def is_name(entry: Entry) -> bool:
    """Returns whether a hosts file can contain it."""
    return isinstance(parse(entry.text), Name) and "%" not in entry.text


def _members(running: RunningMap) -> Iterator[tuple[tuple[int, int], Literal]]:
    """(node ID, link): the address that corosync uses for a node that is currently a member."""
    for member in running.members:
        if member.status == "joined":
            for link, text in _RING.findall(member.address):
                literal = parse(text)
                if isinstance(literal, Literal):
                    yield (member.nodeid, int(link)), literal
