"""Finds the resources that a new configuration removes, and stops them beforehand.

Pacemaker stops a resource that has left the CIB with the default timeout, and without its constraints. If
that stop takes too long, the node is fenced."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.versions.parts import ObjectKey, config_objects
from hadoctor.model.versions.states import TARGET_ROLE
from hadoctor.syntax.element import Element, Value
from hadoctor.util.formats import TEMPORARY_STOP


def removed_resources(old: Pacemaker, new: Pacemaker) -> list[Resource]:
    """Returns the primitives and bundles that `new` lacks. Groups and clones run nothing themselves."""
    return [
        resource
        for resource in old.resources.values()
        if resource.kind in ("primitive", "bundle")
        if resource.id not in new.resources or new.resources[resource.id].kind != resource.kind
    ]


def to_stop_first(old: Pacemaker, new: Pacemaker) -> tuple[str, ...]:
    """Returns the removed resources except fence devices. Those leave in the same commit in which their
    successors come, so that fencing has no gap."""
    return tuple(resource.id for resource in removed_resources(old, new) if not resource.is_fencing)


def renamed_primitives(old: Pacemaker, new: Pacemaker) -> Iterator[tuple[Resource, list[Resource]]]:
    """Yields each removed primitive with the new ones that may take its place. The same agent is enough,
    because a rename may come with other edits."""
    added = removed_resources(new, old)
    for before in removed_resources(old, new):
        if successors := [after for after in added if after.agent and after.agent == before.agent]:
            yield before, successors


def with_temporary_stops(configuration: Element, names: Iterable[str]) -> Element:
    """Returns a copy in which these resources are stopped. The set's score lets it override the others."""
    copy = deep_copy(configuration)
    objects = config_objects(copy)
    for name in names:
        owner, set_id = objects[ObjectKey("resources", name)], f"{TEMPORARY_STOP}{name}"
        nvset = _element(owner, "meta_attributes", id=set_id, score="INFINITY")
        pair = _element(owner, "nvpair", id=f"{set_id}-role", name=TARGET_ROLE, value="Stopped")
        nvset.children.append(pair)
        # In a bundle, the schema wants the primitive last.
        owner.children = [nvset, *(child for child in owner.children if child.id != set_id)]
    return copy


def without_temporary_stops(configuration: Element) -> Element:
    copy = deep_copy(configuration)
    for element in list(copy.walk()):
        element.children = [child for child in element.children if not _is_stop(child)]
    return copy


def _is_stop(element: Element) -> bool:
    return element.tag == "meta_attributes" and element.id.startswith(TEMPORARY_STOP)


def _element(beside: Element, tag: str, **attributes: str) -> Element:
    element = Element(tag, beside.source, beside.start, beside.head_end)
    element.attributes.update({name: Value(text) for name, text in attributes.items()})
    return element
