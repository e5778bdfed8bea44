"""The names of all nodes: corosync members, remote nodes, guests, and the replicas of bundles.

The scheduler ignores case in these names (lib/pengine of 2.1.5 and 3.0.2)."""

from __future__ import annotations

import re

from hadoctor.host_name import comparable_name, short_name
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource

REMOTE_AGENT = "ocf:pacemaker:remote"
_WORD = re.compile(r"[^\W\d_]+")
"""Matches a run of letters."""
_DIGITS = re.compile(r"\d+")


class NodeNames:
    """The node names of a cluster, from the CIB and, if it is given, from corosync.conf."""

    def __init__(self, pacemaker: Pacemaker, corosync: Corosync | None = None) -> None:
        self.members: dict[str, str] = {
            member.name.lower(): member.name for member in pacemaker.members if member.name
        }
        """The nodes that run corosync. The keys are their names in lower case, the values their names as
        written."""
        self.knows_all_nodes = pacemaker.is_complete and bool(self.members)
        """Whether `members` certainly holds all nodes that run corosync."""
        if corosync is not None and corosync.reads_nodelist:
            named, unnamed = corosync_names(corosync)
            for key, listed in named.items():
                self.members.setdefault(key, listed.label)
            self.knows_all_nodes = self.knows_all_nodes or (pacemaker.is_complete and not unnamed)
        self.remote_and_guests: dict[str, str] = {}
        """Remote nodes and guests."""
        self._bundles = [
            resource.id.lower()
            for resource in pacemaker.top_level_resources
            if resource.kind == "bundle"
        ]
        for node in pacemaker.nodes:
            if not node.is_member and node.name and not self._is_replica(node.name.lower()):
                self.remote_and_guests[node.name.lower()] = node.name
        self.remote_without_guests: dict[str, str] = {}
        """The remote nodes that have a connection resource, as opposed to guests. They are fenced like
        members."""
        for name, connected in pacemaker.cached(_remote_nodes):
            self.remote_and_guests[name.lower()] = name
            if connected:
                self.remote_without_guests[name.lower()] = name

    @property
    def all(self) -> tuple[str, ...]:
        """Returns the names of all nodes except the replicas of bundles, in lower case."""
        return (
            *self.members,
            *(name for name in self.remote_and_guests if name not in self.members),
        )

    def has(self, name: str) -> bool:
        name = name.lower()
        return name in self.members or name in self.remote_and_guests or self._is_replica(name)

    def _is_replica(self, name: str) -> bool:
        """Returns whether the name is the id of a bundle followed by a number, as in `web-bundle-0`."""
        bundle, _, number = name.rpartition("-")
        return bundle in self._bundles and re.fullmatch("[0-9]+", number) is not None

    def similar_name(self, name: str) -> str | None:
        """Returns the node that was probably meant: `name` is its short or full host name, or has a
        typo."""
        from hadoctor.spelling import suggest

        names = {**self.remote_and_guests, **self.members}
        short = comparable_name(name)
        matches = [node for key, node in names.items() if short_name(key) == short]
        if len(matches) == 1:
            return matches[0]
        suggestion = suggest(name, list(names.values()), 2)
        return suggestion if suggestion is not None and _is_typo(name, suggestion) else None


def _is_typo(name: str, other: str) -> bool:
    """Returns whether two names differ by a typo, and not only in their number or letter: node-a and
    node-b, or db1 and db2, are two nodes."""
    words, others = _WORD.findall(name.lower()), _WORD.findall(other.lower())
    digits, other_digits = _DIGITS.findall(name), _DIGITS.findall(other)
    if digits != other_digits or len(words) != len(others):
        return False
    different = [
        (word, other_word)
        for word, other_word in zip(words, others, strict=True)
        if word != other_word
    ]
    # Short words that differ, such as `a` and `b`, tell nodes apart.
    return all(min(len(word), len(other_word)) >= 4 for word, other_word in different)


def _remote_nodes(pacemaker: Pacemaker) -> tuple[tuple[str, bool], ...]:
    """Returns the nodes that resources define, each with whether it is a remote node and not a guest."""
    named = (
        (remote_name(primitive), is_connection(primitive)) for primitive in pacemaker.primitives
    )
    return tuple((name, connected) for name, connected in named if name)


def is_connection(resource: Resource) -> bool:
    return resource.agent is not None and resource.agent.name == REMOTE_AGENT


def remote_name(resource: Resource) -> str | None:
    """Returns the node that a resource defines: the id of a connection resource, or `remote-node` of a
    guest."""
    if is_connection(resource):
        return resource.id
    setting = resource.own_meta.get("remote-node")
    return setting.value if setting is not None else None


# Pacemaker uses the `name` in the nodelist, otherwise ring0_addr if it is not an IP address, otherwise the
# node's own host name (lib/cluster/corosync.c of 2.1.5 and 3.0.2). It ignores case.
def corosync_names(corosync: Corosync) -> tuple[dict[str, NodelistNode], list[NodelistNode]]:
    """Returns the nodes by their name in lower case, and a list of the nodes for which corosync.conf has no
    name. Pacemaker uses the host name of such a node, which is unknown here."""
    named: dict[str, NodelistNode] = {}
    unnamed: list[NodelistNode] = []
    for node in corosync.nodes:
        entry = node.name
        if entry is None or not entry.text:
            # Without a name, ring0_addr counts if it is a host name.
            entry = node.addresses.get(0)
            if entry is None or not isinstance(address.parse(entry.text), address.HostName):
                unnamed.append(node)
                continue
        named.setdefault(entry.text.lower(), node)
    return named, unnamed
