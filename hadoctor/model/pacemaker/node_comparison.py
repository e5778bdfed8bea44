"""Compares the nodes of the CIB with those of corosync.conf."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.pacemaker.cib_nodes import CibNode
from hadoctor.model.pacemaker.node_names import corosync_names
from hadoctor.model.pacemaker.pacemaker import Pacemaker


class NodeLists(NamedTuple):
    """The nodes of the CIB and of corosync.conf, each by their name in lower case."""

    cib: dict[str, CibNode]
    corosync: dict[str, NodelistNode]
    unidentified_nodes: list[NodelistNode]
    """Nodes in corosync.conf whose name only the node itself knows, and whose ID is not in the CIB."""

    def renamed(self, name: str) -> NodelistNode | None:
        """Returns the node in corosync.conf that has the same ID as the CIB's node `name`, but another
        name."""
        cib_id = cib_nodeid(self.cib[name])
        if name in self.corosync or cib_id is None:
            return None
        for other_name, node in self.corosync.items():
            if node.nodeid == cib_id:
                return None if other_name in self.cib else node
        return None

    @property
    def only_in_cib(self) -> list[CibNode]:
        """Returns the nodes of the CIB that are certainly not in corosync.conf. The result is empty if that
        file has an unidentified node, as any node of the CIB could be that one."""
        return [
            node
            for name, node in self.cib.items()
            if not self.unidentified_nodes
            and name not in self.corosync
            and self.renamed(name) is None
        ]


def node_lists(corosync: Corosync, pacemaker: Pacemaker) -> NodeLists | None:
    """Returns the nodes of both configurations; None if one of them has no list of nodes."""
    cib: dict[str, CibNode] = {}
    for node in pacemaker.members:
        if node.name:
            cib.setdefault(node.name.lower(), node)
    if not cib or not corosync.reads_nodelist:
        return None
    named, unnamed = corosync_names(corosync)
    # For a node without a name in corosync.conf, the CIB has the name that the node announced.
    by_id = {cib_nodeid(node): name for name, node in cib.items() if name not in named}
    nameless = []
    for member in unnamed:
        if member.nodeid is not None and member.nodeid in by_id:
            named[by_id[member.nodeid]] = member
        else:
            nameless.append(member)
    return NodeLists(cib, named, nameless)


def cib_nodeid(node: CibNode) -> int | None:
    """Returns the node's ID in the CIB if it is a number. Older clusters have UUIDs."""
    value = node.element.attributes.get("id")
    text = value.text if value is not None and value.is_in_text else ""
    # A node ID has 32 bits, so a much longer number cannot be one.
    return int(text) if text.isascii() and text.isdigit() and len(text) < 12 else None
