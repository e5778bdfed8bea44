"""Adds, replaces, renames and deletes the objects of a draft, as the crm shell does."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.model.cib.element_copies import copy_without_children
from hadoctor.model.crm.object_kinds import DEFAULTS, KINDS, RESOURCES
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.cib import REFERENCE_TAGS, Cib
from hadoctor.scheduler.plan.pacemaker.draft import ConfigurationDraft, RejectedError
from hadoctor.syntax.element import Element

MEMBER_TAG = "crmsh-ref"
"""The tag with which the parser of crm statements refers to a member of a group or clone."""
_REFERENCE_ATTRIBUTES = ("rsc", "with-rsc", "first", "then", "reference")
"""The attributes that can hold the id of a resource, as in a constraint."""


def put_object(
    draft: ConfigurationDraft, element: Element, replaced_containers: Collection[str] = ()
) -> None:
    """Adds an object, or replaces the one with its id. Settings and nodes are merged.

    The object may take members from the `replaced_containers`, the groups and clones that the same file
    replaces too. Taking a member from any other one raises RejectedError."""
    cib = draft.cib
    if element.tag in DEFAULTS:
        for nvset in element.children:
            _merge_set(cib, cib.section(element.tag), nvset)
    elif element.tag == "cluster_property_set":
        _merge_set(cib, cib.section("crm_config"), element)
    elif element.tag == "node":
        _merge_node(cib, element)
    elif element.tag == "op":
        owner = draft.resource(element.attributes.pop("rsc").text)
        cib.insert(element, owner.first("operations") or cib.add(owner, "operations", element.span))
    elif element.tag == "fencing-topology":
        cib.remove(cib.section(element.tag))
        cib.insert(element, cib.configuration)
    else:
        _replace_object(draft, element, replaced_containers)


def _merge_node(cib: Cib, node: Element) -> None:
    nodes = cib.section("nodes")
    existing = next(
        (child for child in nodes.children if child.get("uname") == node.get("uname")), None
    )
    if existing is None:
        cib.insert(node, nodes)
        return
    for nvset in node.children:
        _merge_pairs(cib, existing.first(nvset.tag), nvset, existing)


def _merge_set(cib: Cib, section: Element, nvset: Element) -> None:
    existing = cib.find(nvset.id, nvset.tag)
    if existing is None and section.tag in DEFAULTS and nvset.id == KINDS[section.tag].default_id:
        existing = section.children[-1] if section.children else None
    _merge_pairs(cib, existing, nvset, section)


def _merge_pairs(cib: Cib, existing: Element | None, new: Element, parent: Element) -> None:
    if existing is None:
        cib.insert(new, parent)
        return
    for child in new.children:
        name = child.get("name")
        for old in [
            old for old in existing.children if (old.tag, old.get("name")) == (child.tag, name)
        ]:
            cib.remove(old)
        cib.insert(child, existing)


def _replace_object(
    draft: ConfigurationDraft, element: Element, replaced_containers: Collection[str]
) -> None:
    cib, replacement = draft.cib, copy_without_children(element)
    for name in (member.id for member in element.all(MEMBER_TAG)):
        container = cib.parent(draft.resource(name))
        if name == element.id or container.id not in ("", element.id, *replaced_containers):
            raise RejectedError(f"'{name}' is already in '{container.id or name}'")
    parent, index = cib.section(KINDS[element.tag].section), None
    if old := cib.find(element.id, *KINDS):
        for member in resources.members(old):
            cib.move(member, cib.section("resources"))
        parent = cib.parent(old)
        index = parent.children.index(old)
        cib.remove(old)
    cib.insert(replacement, parent, index)
    for child in element.children:
        if child.tag in RESOURCES:
            _replace_object(draft, child, replaced_containers)
        if child.tag in (MEMBER_TAG, *RESOURCES):
            cib.move(draft.resource(child.id), replacement)
        else:
            cib.insert(child, replacement)


def delete_object(cib: Cib, element: Element) -> None:
    """Deletes an object. The members of a container stay, and the first member inherits its constraints."""
    deleted = resources.outermost_wrapper(cib, element) if element.tag in RESOURCES else element
    members = resources.members(element)
    for member in members:
        cib.move(member, cib.section("resources"))
    for resource in resources.with_descendants(deleted):
        if members:
            _rename_references(cib, resource.id, members[0].id, in_sets_and_tags=False)
        resources.remove_references(cib, resource.id)
    cib.remove(deleted)
    # A constraint between a container and its first member now names that member twice. Drop it.
    for child in list(cib.section("constraints").children):
        names = [name for name in map(child.get, _REFERENCE_ATTRIBUTES) if name]
        if len(set(names)) < len(names):
            cib.remove(child)


def rename_object(cib: Cib, element: Element, name: str) -> None:
    _rename_references(cib, element.id, name, in_sets_and_tags=True)
    cib.update(element, {"id": name})


def _rename_references(cib: Cib, old: str, new: str, *, in_sets_and_tags: bool) -> None:
    """Updates the references to `old`."""
    for element in cib.references_to(old):
        keys = (
            ("id",) if in_sets_and_tags and element.tag in REFERENCE_TAGS else _REFERENCE_ATTRIBUTES
        )
        cib.update(element, {key: new for key in keys if element.get(key) == old})
