"""# NET012 node-address-not-local

A link does not work because of this host: it does not have the address, or the interface is down.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Here
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Node


def this_node(corosync: Corosync, here: Here) -> Node | None:
    """The node of the nodelist that this host is."""
    node: Node | Unknown | None = here.node(corosync) if corosync.target.since("3.0") else None
    if node is None:
        mine = here.interfaces.nodes_here(corosync)
        node = mine[0] if len(mine) == 1 else None
    return node if isinstance(node, Node) else None


def shown(text: str, literal: object) -> str:
    """An address as it is in the file, with that to which a name resolves."""
    return f"'{text}'" + ("" if text == str(literal) else f" ({literal})")
