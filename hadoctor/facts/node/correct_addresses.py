"""Works out the correct address for each name in the nodelist, as far as this node knows. It comes from
the nodelist, the running corosync, the hosts file or the interfaces. The resolver's answer is never
used, as it may be the very thing that is wrong."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.hosts_file import Hosts, HostsMapping
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode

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
