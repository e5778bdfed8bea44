"""The names of all nodes: of corosync, remote nodes, guests, and the replicas of bundles.

The scheduler ignores case (lib/pengine of 2.1.5 and 3.0.2).
"""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.model import address, links
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Node
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Node as NodesNode

REMOTE = "ocf:pacemaker:remote"
_WORD = re.compile(r"[^\W\d_]+")
_DIGITS = re.compile(r"\d+")


class NodeNames:
    """The nodes of a cluster."""

    def __init__(self, pacemaker: Pacemaker, corosync: Corosync | None = None) -> None:
        self.members: dict[str, str] = {
            member.name.lower(): member.name for member in pacemaker.members if member.name
        }
        """The nodes that run corosync: their names in lower case, and as written."""
        self.complete = pacemaker.whole and bool(self.members)
        """Whether these are certainly all nodes with corosync."""
        if corosync is not None and corosync.nodelist_read:
            named, unnamed = corosync_names(corosync)
            for key, node in named.items():
                self.members.setdefault(key, node.label)
            self.complete = self.complete or (pacemaker.whole and not unnamed)
        self.remote: dict[str, str] = {}
        """Remote nodes and guests."""
        self._bundles = [r.id.lower() for r in pacemaker.top if r.kind == "bundle"]
        for node in pacemaker.nodes:
            if not node.is_member and node.name and not self._is_replica(node.name.lower()):
                self.remote[node.name.lower()] = node.name
        self.connected: dict[str, str] = {}
        """Remote nodes that a resource connects to and that are not guests of another one. They are fenced
        like members."""
        for name, connected in pacemaker.once(_remotes):
            self.remote[name.lower()] = name
            if connected:
                self.connected[name.lower()] = name

    @property
    def all(self) -> tuple[str, ...]:
        """All nodes except the replicas of bundles, in lower case."""
        return (*self.members, *(name for name in self.remote if name not in self.members))

    def has(self, name: str) -> bool:
        name = name.lower()
        return name in self.members or name in self.remote or self._is_replica(name)

    def _is_replica(self, name: str) -> bool:
        bundle, _, number = name.rpartition("-")
        return bundle in self._bundles and re.fullmatch("[0-9]+", number) is not None

    def near(self, name: str) -> str | None:
        """The node that is probably meant: a short or long form of its host name, or a typo."""
        from hadoctor.source import suggest

        names = {**self.remote, **self.members}
        short = name.lower().partition(".")[0]
        same = [n for key, n in names.items() if key.partition(".")[0] == short]
        if len(same) == 1:
            return same[0]
        found = suggest(name, list(names.values()), 2)
        return found if found is not None and _typo(name, found) else None


def _typo(one: str, other: str) -> bool:
    """Returns whether two names differ by a typo, and not only in their number or letter: node-a and
    node-b, or db1 and db2, are two nodes."""
    words, others = _WORD.findall(one.lower()), _WORD.findall(other.lower())
    digits, other_digits = _DIGITS.findall(one), _DIGITS.findall(other)
    if digits != other_digits or len(words) != len(others):
        return False
    different = [(a, b) for a, b in zip(words, others, strict=True) if a != b]
    return all(min(len(a), len(b)) >= 4 for a, b in different)


def _remotes(pacemaker: Pacemaker) -> tuple[tuple[str, bool], ...]:
    """The nodes that resources create, and whether the resource only connects to them."""
    named = (
        (remote_name(primitive), is_connection(primitive)) for primitive in pacemaker.primitives
    )
    return tuple((name, connected) for name, connected in named if name)


def is_connection(resource: Resource) -> bool:
    return resource.agent is not None and resource.agent.name == REMOTE


def remote_name(resource: Resource) -> str | None:
    """The node that a resource creates: a connection has its own name, a guest that of `remote-node`."""
    if is_connection(resource):
        return resource.id
    setting = resource.own_meta.get("remote-node")
    return setting.value if setting is not None else None


# The nodes of corosync as Pacemaker names them.
#
# Pacemaker uses the `name` in the nodelist, otherwise ring0_addr if it is not an IP address, otherwise the
# node's own host name (lib/cluster/corosync.c of 2.1.5 and 3.0.2). It ignores case.


def corosync_names(corosync: Corosync) -> tuple[dict[str, Node], list[Node]]:
    """The nodes by name in lower case, and those whose name only the node itself knows."""
    named: dict[str, Node] = {}
    unnamed: list[Node] = []
    for node in corosync.nodes:
        entry = node.name
        if entry is None or not entry.text:
            entry = node.addresses.get(0)
            if entry is None or not isinstance(address.parse(entry.text), address.Name):
                unnamed.append(node)
                continue
        named.setdefault(entry.text.lower(), node)
    return named, unnamed


# The nodes of the CIB next to those of corosync.conf.


class Lists(NamedTuple):
    """The nodes of both files by name, in lower case."""

    cib: dict[str, NodesNode]
    corosync: dict[str, links.Node]
    nameless: list[links.Node]
    """Nodes in corosync.conf whose name only the node itself knows, and whose ID is not in the CIB."""

    def renamed(self, name: str) -> links.Node | None:
        """The node in corosync.conf with the ID of this node in the CIB, but another name."""
        wanted = nodeid(self.cib[name])
        if name in self.corosync or wanted is None:
            return None
        for other, node in self.corosync.items():
            if node.nodeid == wanted:
                return None if other in self.cib else node
        return None

    @property
    def forgotten(self) -> list[NodesNode]:
        """The nodes of the CIB that are certainly not in corosync.conf."""
        return [
            node
            for name, node in self.cib.items()
            if not self.nameless and name not in self.corosync and self.renamed(name) is None
        ]


def lists(corosync: Corosync, pacemaker: Pacemaker) -> Lists | None:
    """None if one of the files has no list of nodes."""
    cib: dict[str, NodesNode] = {}
    for node in pacemaker.members:
        if node.name:
            cib.setdefault(node.name.lower(), node)
    if not cib or not corosync.nodelist_read:
        return None
    named, unnamed = corosync_names(corosync)
    # The CIB has the name that such a node has told the others.
    by_id = {nodeid(node): name for name, node in cib.items() if name not in named}
    nameless = []
    for one in unnamed:
        if one.nodeid is not None and one.nodeid in by_id:
            named[by_id[one.nodeid]] = one
        else:
            nameless.append(one)
    return Lists(cib, named, nameless)


def nodeid(node: NodesNode) -> int | None:
    """The ID in the CIB, if it is a number; older clusters have UUIDs."""
    value = node.element.attributes.get("id")
    text = value.text if value is not None and value.written else ""
    return int(text) if text.isascii() and text.isdigit() and len(text) < 12 else None
