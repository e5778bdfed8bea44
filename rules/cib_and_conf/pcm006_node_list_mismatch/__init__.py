"""# PCM006 node-list-mismatch

The CIB and corosync.conf have different nodes.

For Pacemaker, a node is another one if its name or its ID changes. If two files were not saved at the same time, they
may differ without a mistake.
"""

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
    """Nodes in corosync.conf whose name only the node itself knows."""

    def renamed(self, name: str) -> nodes.Node | None:
        """The node in corosync.conf with the ID of this node in the CIB, but another name."""
        wanted = nodeid(self.cib[name])
        if name in self.corosync or wanted is None:
            return None
        for other, node in self.corosync.items():
            if node.nodeid == wanted:
                return None if other in self.cib else node
        return None


def lists(corosync: Corosync, pacemaker: Pacemaker) -> Lists | None:
    """None if one of the files has no list of nodes."""
    cib: dict[str, Node] = {}
    for node in pacemaker.members:
        if node.name:
            cib.setdefault(node.name.lower(), node)
    if not cib or not corosync.nodelist_read:
        return None
    return Lists(cib, *corosync_names(corosync))


def comparable(corosync: Corosync, pacemaker: Pacemaker) -> Lists | None:
    """None also if the names of some nodes are not known; PCM032 reports that."""
    found = lists(corosync, pacemaker)
    return None if found is None or found.nameless else found


def nodeid(node: Node) -> int | None:
    """The ID in the CIB, if it is a number; older clusters have UUIDs."""
    value = node.element.attributes.get("id")
    text = value.text if value is not None and value.written else ""
    return int(text) if text.isascii() and text.isdigit() and len(text) < 12 else None
