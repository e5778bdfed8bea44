"""A configuration as named objects with parts, so that two can be compared and mixed.

crmsh and pcs generate different ids for everything inside an object, so only names and content count."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.crm.object_kinds import NVSETS, RESOURCES, SECTIONS
from hadoctor.model.pcs.cib import REFERENCE_TAGS
from hadoctor.syntax.element import Element, Value

NVSET_TAGS = frozenset((*NVSETS, "cluster_property_set"))
SETTINGS_SECTIONS = ("crm_config", "rsc_defaults", "op_defaults")
_SINGLE_OBJECT_SECTIONS = (*SETTINGS_SECTIONS, "fencing-topology")
_REFERENCE_ATTRIBUTES = ("rsc", "with-rsc", "first", "then", "template")
HEAD, MEMBERS, OPERATIONS = "head", "members", "operations"
"""Names for the parts of an object. The head is the object's XML attributes, together with those children
that are not members, operations or sets of name-value pairs."""


class ObjectKey(NamedTuple):
    """Identifies an object of the configuration by its section and its name."""

    section: str
    name: str = ""
    """The id or node name; empty for a section that counts as one object."""


class ObjectPart(NamedTuple):
    """A part of an object. Without a tag, it is the whole object."""

    key: ObjectKey
    tag: str = ""
    """HEAD, MEMBERS, OPERATIONS, or the tag of a set of name-value pairs."""
    name: str = ""
    """The name of an nvpair; empty for all sets with that tag."""


Objects = Mapping[ObjectKey, Element]


def config_objects(configuration: Element) -> dict[ObjectKey, Element]:
    """Returns the objects of a configuration by key, including the resources inside groups and clones."""
    by_key = {ObjectKey(tag): Element(tag, configuration.source, 0, 0) for tag in SETTINGS_SECTIONS}
    for section in configuration.children:
        if section.tag in _SINGLE_OBJECT_SECTIONS:
            by_key[ObjectKey(section.tag)] = section
        elif section.tag == "resources":
            resources = (element for element in section.walk() if element.tag in RESOURCES)
            by_key |= {ObjectKey("resources", resource.id): resource for resource in resources}
        else:
            by_key |= {
                ObjectKey(section.tag, child.get("uname") or child.id): child
                for child in section.children
            }
    return by_key


def member_ids(element: Element) -> list[str]:
    return [child.id for child in element.children if child.tag in RESOURCES]


def referenced_ids(element: Element) -> set[str]:
    """Returns the ids of the resources that a constraint, a tag or a primitive refers to."""
    referenced = (child.id for child in element.walk() if child.tag in ("resource_ref", "obj_ref"))
    return {*referenced, *filter(None, map(element.get, _REFERENCE_ATTRIBUTES))}


def comparable_content(element: Element) -> Hashable:
    """Returns a value for comparing elements, which leaves out generated ids."""
    return tuple(
        (descendant.tag, _comparable_attributes(descendant), len(descendant.children))
        for descendant in element.walk()
    )


def _comparable_attributes(element: Element) -> frozenset[tuple[str, str]]:
    """Returns the attributes of an element. The id is left out, unless it refers to another object."""
    attributes = ((name, value.text) for name, value in element.attributes.items())
    return frozenset(
        attribute
        for attribute in attributes
        if attribute[0] != "id" or element.tag in REFERENCE_TAGS
    )


def _part_tag(child: Element) -> str:
    """Returns the `ObjectPart.tag` of the part that a child element belongs to."""
    if child.tag in RESOURCES:
        return MEMBERS
    return child.tag if child.tag in NVSET_TAGS or child.tag == OPERATIONS else HEAD


def part_children(element: Element, tag: str) -> list[Element]:
    """Returns the children of an element that belong to the part with this tag."""
    return [child for child in element.children if _part_tag(child) == tag]


def nvpairs_by_name(element: Element, tag: str) -> dict[str, Element] | None:
    """Returns the nvpairs of the sets with this tag by name; None if rules, references or repeated names
    decide which pair applies."""
    sets = part_children(element, tag)
    nvpairs = [pair for nvset in sets for pair in nvset.children]
    by_name = {pair.get("name") or "": pair for pair in nvpairs}
    is_plain = all(
        set_or_pair.tag != "rule" and not set_or_pair.get("id-ref")
        for set_or_pair in (*sets, *nvpairs)
    )
    return by_name if is_plain and len(by_name) == len(nvpairs) else None


def differing_parts(key: ObjectKey, old: Element, new: Element) -> Iterator[ObjectPart]:
    """Yields the parts in which two versions of an object differ."""

    def head(element: Element) -> Hashable:
        return _comparable_attributes(element), *map(
            comparable_content, part_children(element, HEAD)
        )

    def operations(element: Element) -> Hashable:
        op_lists = part_children(element, OPERATIONS)
        return frozenset(
            comparable_content(op) for op_list in op_lists for op in op_list.children or [op_list]
        )

    for tag, extract in ((HEAD, head), (MEMBERS, member_ids), (OPERATIONS, operations)):
        if extract(old) != extract(new):
            yield ObjectPart(key, tag)
    for tag in sorted(NVSET_TAGS):
        before, after = nvpairs_by_name(old, tag), nvpairs_by_name(new, tag)
        if before is None or after is None:
            if list(map(comparable_content, part_children(old, tag))) != list(
                map(comparable_content, part_children(new, tag))
            ):
                yield ObjectPart(key, tag)
            continue
        for name in before | after:
            values = {side[name].get("value") if name in side else None for side in (before, after)}
            if len(values) > 1:
                yield ObjectPart(key, tag, name)


def apply_parts(old: Objects, new: Objects, parts: Iterable[ObjectPart], root: Element) -> Element:
    """Returns the old configuration with these parts taken from the new one. The root element is a copy of
    `root`, without its children."""
    chosen = {key: _shallow_copy(element) for key, element in old.items()}
    for key, tag, name in parts:
        if tag:
            _copy_part(chosen[key], new[key], tag, name)
        elif key in new:
            chosen[key] = _shallow_copy(new[key])
        else:
            del chosen[key]
    defined = {key.name for key in chosen if key.section in ("resources", "tags")}
    nested = {name for element in chosen.values() for name in member_ids(element)}
    configuration = copy_without_children(root)
    sections = {tag: Element(tag, root.source, 0, 0) for tag in SECTIONS}
    for key, element in chosen.items():
        # A group or clone gets the chosen version of each member.
        element.children = [
            chosen.get(ObjectKey("resources", child.id), child) if child.tag in RESOURCES else child
            for child in element.children
        ]
        if not key.name:
            sections[key.section] = element
        elif referenced_ids(element) <= defined and (
            key.section != "resources" or key.name not in nested
        ):
            # Objects that refer to a missing resource are left out, and members are already in their
            # parent.
            empty_section = Element(key.section, root.source, 0, 0)
            sections.setdefault(key.section, empty_section).children.append(element)
    configuration.children = [
        section for tag, section in sections.items() if section.children or tag in SECTIONS
    ]
    return with_unique_ids(configuration)


def _shallow_copy(element: Element) -> Element:
    copy = copy_without_children(element)
    copy.children = list(element.children)
    return copy


def _copy_part(into: Element, new: Element, tag: str, name: str) -> None:
    """Copies one part from `new` to `into`: the nvpair `name`, or without a name everything with that
    tag."""
    if not name:
        into.children = [
            child for child in into.children if _part_tag(child) != tag
        ] + part_children(new, tag)
        if tag == HEAD:
            into.attributes = new.attributes
        return
    into.children = [_shallow_copy(child) if child.tag == tag else child for child in into.children]
    for nvset in part_children(into, tag):
        nvset.children = [pair for pair in nvset.children if pair.get("name") != name]
    if pair := (nvpairs_by_name(new, tag) or {}).get(name):
        if not part_children(into, tag):
            into.children.append(copy_without_children(part_children(new, tag)[0]))
        part_children(into, tag)[0].children.append(pair)


def with_unique_ids(configuration: Element) -> Element:
    """Returns a copy in which all ids are unique. Parts from different texts may have the same generated
    id."""
    copy = deep_copy(configuration)
    named_objects = set(config_objects(copy).values())
    taken = {element.id for element in named_objects}
    for element in copy.walk():
        if element.id and element not in named_objects and element.tag not in REFERENCE_TAGS:
            # The suffix is arbitrary; it only has to make the id unique.
            while element.id in taken:
                element.attributes["id"] = Value(f"{element.id}-{len(taken)}")
            taken.add(element.id)
    return copy
