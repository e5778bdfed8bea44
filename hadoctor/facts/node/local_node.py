"""Finds the node in the nodelist that this host is."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Names
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode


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
