"""What pcs removes along with a resource."""

from __future__ import annotations

from hadoctor.model.pcs import resources
from hadoctor.model.pcs.cib import Cib
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word

_MEMBERS = ("obj_ref", "resource_ref")


def delete(cib: Cib, resource: Element) -> None:
    """With the group or clone that would be empty, and with all references."""
    gone = resources.outermost(cib, resource)
    for one in resources.inside(gone):
        remove_references(cib, one.id)
        if cib.targets.pcs.before("0.12") and (node := _remote_node(one)):
            remove_locations(cib, node)
    cib.remove(gone)


def _remote_node(resource: Element) -> str | None:
    if resources.is_remote_node(resource):
        return resource.id
    return resources.setting(resource, resources.META, "remote-node")


def remove_locations(cib: Cib, node: str) -> None:
    for one in cib.mentions(node):
        if one.tag == "rsc_location" and one.get("node") == node:
            cib.remove(one)


def remove_references(cib: Cib, id_: str) -> None:
    """In constraints, tags, fencing levels and permissions."""
    for one in cib.mentions(id_):
        if one.tag == "fencing-level":
            left = [name for name in (one.get("devices") or "").split(",") if name != id_]
            if left:
                cib.update(one, {"devices": Word(",".join(left), one.place("devices"))})
            else:
                cib.remove(one)
        elif one.tag in _MEMBERS:
            _remove_from_list(cib, one)
        elif id_ in map(one.get, ("rsc", "with-rsc", "first", "then", "reference")):
            cib.remove(one)


def _remove_from_list(cib: Cib, member: Element) -> None:
    """A tag, a set or a constraint goes with its last member."""
    parent = cib.parent(member)
    cib.remove(member)
    if parent.first(member.tag) is not None:
        return
    if parent.tag == "resource_set":
        _remove_from_list(cib, parent)
    else:
        cib.remove(parent)
        remove_references(cib, parent.id)
