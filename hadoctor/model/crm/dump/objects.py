"""The objects of a configuration in the order of the crm shell, each with the function that formats
it."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from hadoctor.model.crm.dump.acls import format_acl
from hadoctor.model.crm.dump.cluster import (
    DEFAULT_PROPERTY_SET_ID,
    format_alert,
    format_defaults,
    format_properties,
    format_tag,
    format_topology,
)
from hadoctor.model.crm.dump.constraints import (
    format_colocation,
    format_location,
    format_order,
    format_ticket,
)
from hadoctor.model.crm.dump.printing import (
    PrintContext,
)
from hadoctor.model.crm.dump.resources import (
    format_bundle,
    format_container,
    format_node,
    format_primitive,
)
from hadoctor.model.crm.dump.tree import TreeNode
from hadoctor.model.crm.object_kinds import KINDS

Writer = Callable[[TreeNode, PrintContext], list[str]]


WRITERS: dict[str, Writer] = {
    "node": format_node,
    "template": format_primitive,
    "primitive": format_primitive,
    "bundle": format_bundle,
    "group": format_container,
    "master": format_container,
    "clone": format_container,
    "tag": format_tag,
    "rsc_location": format_location,
    "rsc_colocation": format_colocation,
    "rsc_order": format_order,
    "rsc_ticket": format_ticket,
    "fencing-topology": format_topology,
    "cluster_property_set": format_properties,
    "rsc_defaults": format_defaults,
    "op_defaults": format_defaults,
    "acl_role": format_acl,
    "acl_target": format_acl,
    "acl_group": format_acl,
    "acl_user": format_acl,
    "alert": format_alert,
}
"""The function that formats each kind of object, by the element's tag. For the `<meta_attributes>` of
defaults, the key is the tag of the parent."""


class PrintableObject(NamedTuple):
    """An object to print, with its id and the function that formats it."""

    node: TreeNode
    rank: int
    """The position of the object's kind in the output. Objects of equal rank are sorted by id."""
    write: Writer
    identity: str


def ordered_objects(root: TreeNode) -> list[PrintableObject]:
    """Returns the objects in the order in which the shell reads them: by kind, and within a kind as in the
    CIB."""
    objects: list[PrintableObject] = []
    for node in root.walk():
        write = WRITERS.get(node.tag)
        if write is None:
            continue
        rank = KINDS[node.tag].rank
        if node.tag in ("rsc_defaults", "op_defaults"):
            objects.extend(
                PrintableObject(nvset, rank, write, nvset.get("id") or "")
                for nvset in node.all("meta_attributes")
            )
        elif node is not root:
            objects.append(PrintableObject(node, rank, write, _object_id(node)))
    objects.sort(key=lambda item: item.rank)
    return objects


def _object_id(node: TreeNode) -> str:
    """Returns the name under which the shell knows an object."""
    if node.tag == "fencing-topology":
        return "fencing_topology"
    identity = node.get("id") or node.get("uname")
    if not identity and node.tag == "cluster_property_set":
        return DEFAULT_PROPERTY_SET_ID
    return identity or ""
