"""Works out which addresses and names the nodelist should have, from the interfaces and names of a host."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from typing import NamedTuple

from hadoctor.edit import set_value
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.next_boot import NextBoot
from hadoctor.finding import Fix, proposed
from hadoctor.host_name import short_name
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.phrase import listed


class _Correction(NamedTuple):
    node: NodelistNode
    entry: Entry
    value: str
    evidence: str


class NodelistCorrections(NamedTuple):
    """The fixes that rules propose for the nodelist. There are none without the facts of a host, or if the
    host rather than the file may be wrong."""

    host: _Host | None = None

    @staticmethod
    def derived(facts: Facts) -> NodelistCorrections:
        conf, interfaces, boot = facts.get(Corosync), facts.get(Interfaces), facts.get(NextBoot)
        identity, names = facts.get(Identity), facts.get(Names)
        # If the host's network configuration has a missing address, the file is right.
        if isinstance(boot, Unknown) or boot.unapplied_addresses:
            return NodelistCorrections()
        if isinstance(conf, Unknown) or isinstance(interfaces, Unknown):
            return NodelistCorrections()
        finder = LocalNodeFinder(
            interfaces,
            Identity("") if isinstance(identity, Unknown) else identity,
            Names(()) if isinstance(names, Unknown) else names,
        )
        return NodelistCorrections(_Host(conf, finder, facts.get(Hosts), _floating(facts)))

    def address_fix(self, *entries: Entry) -> Fix | None:
        """Returns a fix if the right address is known for one of these entries. It corrects all wrong
        addresses, as half of a swap or of a move to another network would be a new mistake."""
        return _fix_for(entries, self.host.wrong_addresses) if self.host else None

    def name_fix(self, *entries: Entry) -> Fix | None:
        """Returns a fix if one of these entries should be the name of this host."""
        return _fix_for(entries, [*self.host.wrong_name()]) if self.host else None

    def sender_fix(self, senders: Collection[str], absent: Collection[str]) -> Fix | None:
        """Returns a fix if the name of an absent node resolves to a sender that is not in the nodelist."""
        corrections = [*self.host.unlisted_nodes(senders, absent)] if self.host else []
        return _fix(corrections) if corrections else None


def _floating(facts: Facts) -> set[object]:
    # Imported here, as checking a corosync.conf does not need the model of Pacemaker.
    from hadoctor.model.pacemaker.floating_addresses import floating_addresses
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    cib = facts.get(Pacemaker)
    floating = () if isinstance(cib, Unknown) else floating_addresses(cib)
    return {parse(item.ip.value) for item in floating if item.ip and item.ip.value}


def _fix_for(entries: Sequence[Entry], corrections: Sequence[_Correction]) -> Fix | None:
    return _fix(corrections) if any(item.entry in entries for item in corrections) else None


def _fix(corrections: Sequence[_Correction]) -> Fix:
    changes = (
        f"{entry.pair.key} of '{node.label}' to {value}" for node, entry, value, _ in corrections
    )
    return proposed(
        f"change {listed(changes)}, on all nodes",
        (set_value(item.entry.pair, item.value) for item in corrections),
        "; ".join(item.evidence for item in corrections),
    )


class _Host:
    """Compares the nodelist with what one host knows."""

    def __init__(
        self,
        conf: Corosync,
        finder: LocalNodeFinder,
        hosts: Hosts | Unknown,
        floating: Collection[object],
    ) -> None:
        self._floating = floating
        self._conf = conf
        self._finder = finder
        self._interfaces = finder.interfaces
        self._hosts = hosts

    @cached_property
    def wrong_addresses(self) -> list[_Correction]:
        own = self._own_node
        found = [item for link in own.addresses for item in self._on_link(own, link)] if own else []
        # No correction may give two entries the same address.
        changed = [item.entry for item in found]
        kept = {str(self._address(entry)) for entry in self._entries if entry not in changed}
        if len({item.value for item in found} - kept) < len(found):
            return []
        return sorted(found, key=lambda item: item.entry.span.start)

    def wrong_name(self) -> Iterator[_Correction]:
        """Yields the host name for the node with this host's address, if another node has the same name,
        or if only the host name resolves."""
        identity, here = self._finder.identity, self._interfaces.nodes_here(self._conf)
        if len(here) != 1 or not here[0].name or self._finder.by_name(self._conf):
            return
        node, entry = here[0], here[0].name
        name = identity.hostname if "." in entry.text else short_name(identity.hostname)
        if identity.stored_hostname != identity.hostname or name.startswith("localhost"):
            return
        addresses = set(map(self._address, node.addresses.values()))
        is_confirmed = addresses & self._resolve(identity.hostname) and not self._resolve(
            entry.text
        )
        if is_confirmed or self._shares_name(node):
            yield _Correction(node, entry, name, f"the host with its address is called {name}")

    def unlisted_nodes(
        self, senders: Collection[str], absent: Collection[str]
    ) -> Iterator[_Correction]:
        own, in_file = self._own_node, set(map(self._address, self._entries))
        for node in self._conf.nodes:
            for link, entry in node.addresses.items():
                if not (own and node.label in absent and link in own.addresses):
                    continue
                local = self._interfaces.find_address(self._address(own.addresses[link]))
                address = local and self._peer_address(node, local)
                is_literal = isinstance(parse(entry.text), IpLiteral)
                if is_literal and str(address) in senders and address not in in_file:
                    evidence = f"{node.label} resolves to {address}, which sends to this corosync"
                    yield _Correction(node, entry, str(address), evidence)

    @cached_property
    def _entries(self) -> list[Entry]:
        return [entry for node in self._conf.nodes for entry in node.addresses.values()]

    @cached_property
    def _own_node(self) -> NodelistNode | None:
        node, here = self._finder.by_name(self._conf), self._interfaces.nodes_here(self._conf)
        if node and not self._shares_name(node):
            return node
        return here[0] if len(here) == 1 else None

    def _shares_name(self, node: NodelistNode) -> bool:
        return sum(other.label == node.label for other in self._conf.nodes) > 1

    def _on_link(self, own: NodelistNode, link: int) -> Iterator[_Correction]:
        entry = own.addresses[link]
        peers = [node for node in self._conf.nodes if node is not own and link in node.addresses]
        written = self._address(entry)
        local = self._interfaces.find_address(written)
        is_moved = False
        if local is None:
            local = self._own_address(own, link, peers)
            if local is None:
                return
            is_moved = written is not None and not local.network.holds(written)
            if self._may_replace(own, entry):
                evidence = f"{local.interface} of {own.label} has {local.literal}"
                if local.literal in self._named(own):
                    evidence += ", to which its name resolves"
                yield _Correction(own, entry, str(local.literal), evidence)
        listed_addresses = [self._address(node.addresses[link]) for node in peers]
        for node, old in zip(peers, listed_addresses, strict=True):
            # The resolver may be wrong too, so it only replaces an address that cannot be right.
            is_wrong = (
                old in (None, local.literal)
                or listed_addresses.count(old) > 1
                or (is_moved and not local.network.holds(old))
            )
            new = self._peer_address(node, local) if is_wrong else None
            if new and new != old and self._may_replace(node, node.addresses[link]):
                evidence = f"{node.label} resolves to {new}"
                yield _Correction(node, node.addresses[link], str(new), evidence)

    def _own_address(
        self, own: NodelistNode, link: int, peers: Sequence[NodelistNode]
    ) -> HostAddress | None:
        """Returns the only fixed address of this host that can be meant for a link."""
        written, named = self._address(own.addresses[link]), self._named(own)
        if written in named:
            return None  # The resolver agrees with the file.
        hints = (written, *(self._address(node.addresses[link]) for node in peers))
        networks = (self._interfaces.in_network_of(hint) for hint in hints if hint)
        candidates = next(filter(None, networks), [])
        if (
            not candidates
            and len(own.addresses) == 1
            and not (written and self._has_bare_interface)
        ):
            candidates = [
                local
                for local in self._interfaces.addresses
                if self._is_usable(local.literal)
                and (written is None or local.literal.family == written.family)
            ]
        candidates = [local for local in candidates if local.literal not in self._floating]
        candidates = [local for local in candidates if local.literal in named] or candidates
        return candidates[0] if len(candidates) == 1 and not candidates[0].dynamic else None

    @property
    def _has_bare_interface(self) -> bool:
        """Returns whether an interface has no address. It may be the one for the cluster's network."""
        return any(
            nic.mac and not nic.master and all(local.literal.link_local for local in nic.addresses)
            for nic in self._interfaces.interfaces
        )

    def _peer_address(self, node: NodelistNode, local: HostAddress) -> IpLiteral | None:
        """Returns the only address that the name of another node has in the network of `local`."""
        found = [address for address in self._named(node) if local.network.holds(address)]
        return found[0] if len(found) == 1 and not self._interfaces.find_address(found[0]) else None

    def _may_replace(self, node: NodelistNode, entry: Entry) -> bool:
        """Returns False for a host name that may work, that is all the name its node has, or that can be
        corrected in the hosts file."""
        if not isinstance(parse(entry.text), HostName):
            return True
        is_unknown = isinstance(self._finder.resolved(entry.text), Unknown)
        if is_unknown or not node.name or self._resolve(entry.text):
            return False
        if isinstance(self._hosts, Unknown):
            return True
        # Imported here, as checking a file does not need the facts of a running corosync.
        from hadoctor.facts.node.correct_addresses import CorrectAddresses

        correct = CorrectAddresses(self._conf, self._hosts, self._interfaces, None, self._own_node)
        return correct.of(node).get(entry.text) is None

    def _address(self, entry: Entry) -> IpLiteral | None:
        """Returns the address that corosync uses for an entry, if a node can have it."""
        address = self._finder.address(entry, self._conf.families)
        return address if isinstance(address, IpLiteral) and self._is_usable(address) else None

    def _named(self, node: NodelistNode) -> set[IpLiteral]:
        return self._resolve(node.name.text) if node.name else set()

    def _resolve(self, name: str) -> set[IpLiteral]:
        """Returns the usable addresses of a name, from the resolver and the hosts file."""
        answer = self._finder.resolved(name)
        found = set() if isinstance(answer, Unknown) else set(answer)
        if isinstance(self._hosts, Hosts):
            found.update(line.literal for line in self._hosts.mappings(name))
        return set(filter(self._is_usable, found))

    def _is_usable(self, address: IpLiteral) -> bool:
        is_special = address.loopback or address.unspecified or address.link_local
        return not (is_special or address.multicast or self._interfaces.broadcast_of(address))
