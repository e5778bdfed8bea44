"""Writes a wanted configuration with the elements and IDs that the cluster has, wherever they mean the same.

Shells generate different IDs and spell values differently. Writing those back would change every object, and
Pacemaker would log each of its secrets again."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.crm.object_kinds import RESOURCES
from hadoctor.model.pcs.cib import REFERENCE_TAGS
from hadoctor.model.versions.parts import (
    NVSET_TAGS,
    SETTINGS_SECTIONS,
    ObjectKey,
    Objects,
    config_objects,
    nvpairs_by_name,
    with_unique_ids,
)
from hadoctor.syntax.element import Element

_WITH_FREE_ORDER = {*NVSET_TAGS, *SETTINGS_SECTIONS, *RESOURCES, "operations", "node"} - {"bundle"}
"""The elements whose schema allows their kinds of children in any order."""


def in_place_of(actual: Element, wanted: Element, changed: Collection[ObjectKey]) -> Element:
    """Returns `wanted` as an edit of the `actual` configuration. Only the objects in `changed` differ in
    their meaning; a constraint may only have another ID."""
    result = deep_copy(wanted)
    old, new = config_objects(actual), config_objects(result)
    referenced = {element.get("id-ref") for element in result.walk()} - {None}
    for key in filter(old.__contains__, new):
        has_links = any(
            element.get("id-ref") or element.id in referenced
            for side in (old[key], new[key])
            for element in side.walk()
        )
        if key in changed or has_links:
            _align(old[key], new[key], referenced)
        else:
            _take_over(old[key], new[key], new)
    for section in result.all("constraints"):
        unchanged = (key for key in old if key.section == section.tag and key not in changed)
        section.children = [
            *(new.get(key) or deep_copy(old[key]) for key in unchanged),
            *(item for item in section.children if ObjectKey(section.tag, item.id) in changed),
        ]
    for section in result.children:
        if ObjectKey(section.tag) not in new and (before := actual.first(section.tag)):
            _sort_like(before, section)
    result.children = [
        section
        for section in result.children
        if section.children or actual.first(section.tag) is not None
    ]
    _sort_like(actual, result)
    return with_unique_ids(result)


def _take_over(old: Element, new: Element, objects: Objects) -> None:
    """Gives `new` the content of `old`. Its members remain the elements of the new configuration."""
    new.tag, new.attributes = old.tag, dict(old.attributes)
    new.children = [
        objects[ObjectKey("resources", child.id)] if child.tag in RESOURCES else deep_copy(child)
        for child in old.children
    ]


def _align(old: Element, new: Element, referenced: Collection[str | None]) -> None:
    """Gives the descendants of `new` the IDs of their counterparts, unless something refers to their own."""
    unmatched = [child for child in old.children if child.tag not in RESOURCES]
    parts = [child for child in new.children if child.tag not in RESOURCES]
    # Those with the same ID come first, so that no other part takes their counterpart.
    for child in sorted(parts, key=lambda part: all(part.id != item.id for item in unmatched)):
        alike = [item for item in unmatched if _identity(item) == _identity(child)]
        counterpart = next((item for item in alike if item.id == child.id), None)
        # A shell or an agent may look for a set of properties by its ID.
        if counterpart is None and alike and child.tag != "cluster_property_set":
            counterpart = alike[0]
        if counterpart is not None:
            unmatched.remove(counterpart)
            has_free_id = child.id and child.id not in referenced and not child.get("id-ref")
            if has_free_id and counterpart.id:
                child.attributes["id"] = counterpart.attributes["id"]
            _align(counterpart, child, referenced)
    _restore_order(old, new)


def _restore_order(old: Element, new: Element) -> None:
    """Puts the children in their old order, as far as their order means nothing."""
    if new.tag not in _WITH_FREE_ORDER or new.first("rule") is not None:
        return
    stated = new.children
    _sort_like(old, new)
    names = [child.get("name") for child in stated]
    for tag in {child.tag for child in stated}:
        is_free = (
            tag == "op"
            or (tag == "nvpair" and len(set(names)) == len(names))
            or (tag in NVSET_TAGS and nvpairs_by_name(new, tag) is not None)
        )
        if not is_free and list(new.all(tag)) != [child for child in stated if child.tag == tag]:
            new.children = stated


def _identity(element: Element) -> tuple[str | None, ...]:
    reference = element.id if element.tag in REFERENCE_TAGS else None
    return element.tag, element.get("name"), element.get("role"), reference


def _sort_like(old: Element, new: Element) -> None:
    """Puts the children in their old order, and new ones last. The order of resources affects where they
    run."""
    ranks = {(child.tag, child.id): number for number, child in enumerate(old.children)}
    new.children = sorted(
        new.children, key=lambda child: ranks.get((child.tag, child.id), len(ranks))
    )
