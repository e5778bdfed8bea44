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
from hadoctor.util.formats import TEMPORARY_ROLE, TEMPORARY_STOP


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
    """Yields each removed primitive or bundle with the new ones that may take its place. The same agent is
    enough, because a rename may come with other edits."""
    added = removed_resources(new, old)
    for before in removed_resources(old, new):
        alike = (before.kind, before.agent)
        if successors := [after for after in added if (after.kind, after.agent) == alike]:
            yield before, successors


def continued_primitives(old: Pacemaker, new: Pacemaker) -> Iterator[tuple[Resource, Resource]]:
    """Yields each primitive with its new version, and with each that may take its place."""
    yield from (
        (item, new.resources[item.id]) for item in old.primitives if item.id in new.resources
    )
    yield from ((item, heir) for item, heirs in renamed_primitives(old, new) for heir in heirs)


def with_temporary_stops(configuration: Element, names: Iterable[str]) -> Element:
    """Returns a copy in which these resources are stopped. The set's score lets it override the others."""
    copy = deep_copy(configuration)
    objects = config_objects(copy)
    for name in names:
        owner, set_id = objects[ObjectKey("resources", name)], f"{TEMPORARY_STOP}{name}"
        if operators_role(owner):
            continue
        nvset = next((child for child in owner.children if child.id == set_id), None)
        if nvset is None:
            nvset = _element(owner, "meta_attributes", id=set_id, score="INFINITY")
            # In a bundle, the schema wants the primitive last.
            owner.children = [nvset, *owner.children]
        pair = _element(
            owner, "nvpair", id=f"{set_id}-role", name=TARGET_ROLE, value=TEMPORARY_ROLE
        )
        others = (child for child in nvset.children if child.get("name") != TARGET_ROLE)
        nvset.children = [pair, *others]
    return copy


def operators_role(resource: Element) -> str:
    """Returns the target role that an operator's command has written into an earlier temporary stop, if any.
    It is never overwritten, because it would then be removed with the next temporary stop."""
    sets = (item for item in resource.all("meta_attributes") if item.id.startswith(TEMPORARY_STOP))
    pairs = (pair for nvset in sets for pair in nvset.children if pair.get("name") == TARGET_ROLE)
    roles = (pair.get("value") or "" for pair in pairs)
    return next((role for role in roles if role != TEMPORARY_ROLE), "")


def without_temporary_stops(configuration: Element) -> Element:
    """Returns a copy without them. What an operator's command has written into their sets stays."""
    copy = deep_copy(configuration)
    for owner in list(copy.walk()):
        for nvset in list(owner.all("meta_attributes")):
            if nvset.id.startswith(TEMPORARY_STOP):
                nvset.children = [
                    pair for pair in nvset.children if pair.get("value") != TEMPORARY_ROLE
                ]
                if not nvset.children:
                    owner.children = [child for child in owner.children if child is not nvset]
    return copy


def _element(beside: Element, tag: str, **attributes: str) -> Element:
    element = Element(tag, beside.source, beside.start, beside.head_end)
    element.attributes.update({name: Value(text) for name, text in attributes.items()})
    return element
