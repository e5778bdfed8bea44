"""# NET012 node-address-not-local

A link does not work because of this host: it does not have the address, or the interface is down.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode


def this_node(corosync: Corosync, host: LocalNodeFinder) -> NodelistNode | None:
    """Returns the node of the nodelist that this host is."""
    node: NodelistNode | Unknown | None = (
        host.node(corosync) if corosync.target.since("3.0") else None
    )
    if node is None:
        candidates = host.interfaces.nodes_here(corosync)
        node = candidates[0] if len(candidates) == 1 else None
    return node if isinstance(node, NodelistNode) else None


def format_address(text: str, literal: object) -> str:
    """Returns an address as it is written in the file, followed by the IP address if it is a name."""
    return f"'{text}'" + ("" if text == str(literal) else f" ({literal})")
