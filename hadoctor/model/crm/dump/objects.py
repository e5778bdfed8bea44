"""The shell's objects: which elements are objects, and the order in which they are read and
printed."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from hadoctor.model.crm.dump.acls import holder
from hadoctor.model.crm.dump.alerts import alert
from hadoctor.model.crm.dump.bundles import bundle
from hadoctor.model.crm.dump.constraints import colocation, location, order, ticket
from hadoctor.model.crm.dump.look import Look
from hadoctor.model.crm.dump.resources import cluster_node, container, primitive
from hadoctor.model.crm.dump.settings import DEFAULT_ID, defaults, properties, tag
from hadoctor.model.crm.dump.topology import topology
from hadoctor.model.crm.dump.tree import Node
from hadoctor.model.crm.kinds import KINDS

Writer = Callable[[Node, Look], list[str]]


WRITERS: dict[str, Writer] = {
    "node": cluster_node,
    "template": primitive,
    "primitive": primitive,
    "bundle": bundle,
    "group": container,
    "master": container,
    "clone": container,
    "tag": tag,
    "rsc_location": location,
    "rsc_colocation": colocation,
    "rsc_order": order,
    "rsc_ticket": ticket,
    "fencing-topology": topology,
    "cluster_property_set": properties,
    "rsc_defaults": defaults,
    "op_defaults": defaults,
    "acl_role": holder,
    "acl_target": holder,
    "acl_group": holder,
    "acl_user": holder,
    "alert": alert,
}
"""By the element's tag, or for the `<meta_attributes>` of defaults by the tag of its parent."""


class Object(NamedTuple):
    node: Node
    rank: int
    """Objects of equal rank are sorted together by id."""
    write: Writer
    identity: str


def objects(root: Node) -> list[Object]:
    """In the order in which the shell reads them: by kind, otherwise as in the CIB."""
    found: list[Object] = []
    for node in root.walk():
        write = WRITERS.get(node.tag)
        if write is None:
            continue
        rank = KINDS[node.tag].rank
        if node.tag in ("rsc_defaults", "op_defaults"):
            found.extend(
                Object(s, rank, write, s.get("id") or "") for s in node.all("meta_attributes")
            )
        elif node is not root:
            found.append(Object(node, rank, write, _identity(node)))
    found.sort(key=lambda item: item.rank)
    return found


def _identity(node: Node) -> str:
    if node.tag == "fencing-topology":
        return "fencing_topology"
    identity = node.get("id") or node.get("uname")
    if not identity and node.tag == "cluster_property_set":
        return DEFAULT_ID
    return identity or ""
