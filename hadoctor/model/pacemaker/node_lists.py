"""The nodes of the CIB next to those of corosync.conf."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.model import nodes
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.membership import corosync_names
from hadoctor.model.pacemaker.nodes import Node
from hadoctor.model.pacemaker.pacemaker import Pacemaker


class Lists(NamedTuple):
    """The nodes of both files by name, in lower case."""

    cib: dict[str, Node]
    corosync: dict[str, nodes.Node]
    nameless: list[nodes.Node]
    """Nodes in corosync.conf whose name only the node itself knows, and whose ID is not in the CIB."""

    def renamed(self, name: str) -> nodes.Node | None:
        """The node in corosync.conf with the ID of this node in the CIB, but another name."""
        wanted = nodeid(self.cib[name])
        if name in self.corosync or wanted is None:
            return None
        for other, node in self.corosync.items():
            if node.nodeid == wanted:
                return None if other in self.cib else node
        return None

    @property
    def forgotten(self) -> list[Node]:
        """The nodes of the CIB that are certainly not in corosync.conf."""
        return [
            node
            for name, node in self.cib.items()
            if not self.nameless and name not in self.corosync and self.renamed(name) is None
        ]


def lists(corosync: Corosync, pacemaker: Pacemaker) -> Lists | None:
    """None if one of the files has no list of nodes."""
    cib: dict[str, Node] = {}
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


def nodeid(node: Node) -> int | None:
    """The ID in the CIB, if it is a number; older clusters have UUIDs."""
    value = node.element.attributes.get("id")
    text = value.text if value is not None and value.written else ""
    return int(text) if text.isascii() and text.isdigit() and len(text) < 12 else None
