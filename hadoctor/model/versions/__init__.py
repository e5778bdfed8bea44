"""Compares two versions of a Pacemaker configuration.

* `parts` treats a configuration as named objects with parts, which can be compared and mixed.
* `edits` splits the difference into edits that can be made one by one.
* `descriptions` describes an edit, and finds its place in the text."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.model.crm.objects import (
    KINDS,
    NVSETS,
    RESOURCES,
    SECTIONS,
    copy_without_children,
    deep_copy,
)
from hadoctor.model.pcs.cib import REFERENCE_TAGS
from hadoctor.phrase import listed
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element, Value
from hadoctor.util.secrets import is_secret_name, secret_places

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


Parts = tuple[ObjectPart, ...]
"""The parts that make up one edit."""


def split_into_edits(old: Objects, new: Objects) -> list[Parts]:
    """Returns the edits that turn `old` into `new`.

    Most edits are one part. Moving a resource between groups or renaming it is one edit, together with the
    constraints that have to change with it."""
    parts = list(changed_parts(old, new))
    replaced = {part.key.name for part in parts if not part.tag and part.key.section == "resources"}
    # Each edit is a pair: the ids from `_linking_resources`, and its parts. Edits that share an id merge.
    edits: list[tuple[set[str], list[ObjectPart]]] = []
    for part in parts:
        names, group = _linking_resources(part, old, new, replaced), [part]
        if names:
            for linked_edit in [edit for edit in edits if edit[0] & names]:
                edits.remove(linked_edit)
                names, group = names | linked_edit[0], linked_edit[1] + group
        edits.append((names, group))
    return [tuple(group) for _, group in edits]


def _is_unedited_copy(old: Element, new: Element) -> bool:
    """Returns whether an element is an exact copy of another, as nearly all are after a single command."""
    return all(
        first.tag == second.tag
        and first.attributes == second.attributes
        and len(first.children) == len(second.children)
        for first, second in zip(old.walk(), new.walk(), strict=True)
    )


def changed_parts(old: Objects, new: Objects) -> Iterator[ObjectPart]:
    """Yields the parts that differ. A constraint that only has another id counts as unchanged; an object of
    another kind counts as replaced."""
    # A removed constraint is filed under its content, so that an added one with the same content cancels
    # it.
    removed: dict[Hashable, list[ObjectPart]] = defaultdict(list)
    for key in old:
        if key not in new:
            removed[comparable_content(old[key]) if key.section == "constraints" else key].append(
                ObjectPart(key)
            )
    for key, element in new.items():
        if key in old and old[key].tag == element.tag:
            if not _is_unedited_copy(old[key], element):
                yield from differing_parts(key, old[key], element)
        elif (
            key not in old and key.section == "constraints" and removed[comparable_content(element)]
        ):
            removed[comparable_content(element)].pop()
        else:
            yield ObjectPart(key)
    yield from (part for parts in removed.values() for part in parts)


def _linking_resources(
    part: ObjectPart, old: Objects, new: Objects, replaced: set[str]
) -> set[str]:
    """Returns the resources that tie a part to other parts of the same edit. `replaced` has the resources
    that are added, removed or replaced."""
    key = part.key
    before, after = (set(member_ids(side[key])) if key in side else set() for side in (old, new))
    if key.section == "resources" and part.tag in ("", MEMBERS):
        return {key.name, *(before ^ after)}
    if key.section in ("constraints", "tags") and key in old:
        return (
            referenced_ids(old[key]) | (referenced_ids(new[key]) if key in new else set())
        ) & replaced
    return set()


_SECTION_TITLES = {"crm_config": "cluster properties", "fencing-topology": "fencing levels"}
_NVSET_TITLES = {"instance_attributes": "parameters", "meta_attributes": "meta attributes"}
_MAX_VALUE_LENGTH = 60


def describe_edit(parts: Parts, old: Objects, new: Objects) -> str:
    """Returns a description of an edit, with at most four of its parts."""
    texts = [_describe_part(part, old, new) for part in _main_parts(parts, new)]
    return "; ".join(texts[:4]) + (f"; {len(texts) - 4} more" if texts[4:] else "")


def place_of_edit(
    parts: Parts, old: Objects, new: Objects, places: Mapping[ObjectPart, Span]
) -> Span:
    """Returns the place of an edit in the user's file. `places` has the command that changed each part, if
    there was one."""
    main = _main_parts(parts, new)
    at = next((places[part] for part in main if part in places), None)
    return original_span(at or _place_of_part(main[0], old, new))


def _main_parts(parts: Parts, new: Objects) -> list[ObjectPart]:
    """Returns the parts that describe an edit best: resources if it has any, with removals last."""
    main = [part for part in parts if part.key.section == "resources"] or parts
    return sorted(main, key=lambda part: (part.key not in new, bool(part.tag)))


def _place_of_part(part: ObjectPart, old: Objects, new: Objects) -> Span:
    element = new.get(part.key) or old[part.key]
    if part.name:
        pair = (nvpairs_by_name(element, part.tag) or {}).get(part.name)
        if pair is None and not part.key.name:
            pair = (nvpairs_by_name(old[part.key], part.tag) or {})[part.name]
        return (pair or element).span
    if part.tag == OPERATIONS:
        return next((op for op in _extra_operations(element, old[part.key])), element).span
    elements = part_children(element, part.tag) if part.tag not in (HEAD, MEMBERS) else []
    return (elements[0] if elements else element).span


def _describe_object(key: ObjectKey, element: Element) -> str:
    if not key.name:
        return _SECTION_TITLES.get(key.section, key.section)
    return f"{KINDS[element.tag].keyword if element.tag in KINDS else element.tag} '{key.name}'"


def _describe_part(part: ObjectPart, old: Objects, new: Objects) -> str:
    key, tag, name = part
    if key not in old:
        return f"new {_describe_object(key, new[key])}"
    if key not in new:
        return f"{_describe_object(key, old[key])} removed"
    before, after = old[key], new[key]
    if not tag:
        return f"{_describe_object(key, before)} replaced by {_describe_object(key, after)}"
    subject = f"'{key.name}'" if key.section == "resources" else _describe_object(key, after)
    if name:
        nvpairs = ((nvpairs_by_name(element, tag) or {}).get(name) for element in (before, after))
        values = (pair.get("value") if pair else None for pair in nvpairs)
        return f"{subject}: {_describe_value(name, *values)}"
    if tag == MEMBERS:
        return (
            f"{_describe_object(key, after)}:"
            f" {', '.join(_describe_members(member_ids(before), member_ids(after)))}"
        )
    if tag == OPERATIONS:
        # The dictionaries serve as ordered sets; their values are not used.
        names = {
            op.get("name") or "": 0
            for op in (*_extra_operations(after, before), *_extra_operations(before, after))
        }
        return f"{subject}: operation {listed(names)} changes"
    if tag != HEAD:
        return f"{subject}: {_NVSET_TITLES.get(tag, 'settings')} change"
    names = dict.fromkeys((*before.attributes, *after.attributes), 0)
    changed_names = [name for name in names if name != "id" and before.get(name) != after.get(name)]
    changes = ", ".join(
        _describe_value(name, before.get(name), after.get(name)) for name in changed_names
    )
    return f"{subject}: {changes}" if changes else f"{_describe_object(key, after)} changes"


def _extra_operations(element: Element, other_version: Element) -> Iterator[Element]:
    """Returns the operations that `element` has and `other_version` does not."""
    known = {
        comparable_content(op)
        for op_list in part_children(other_version, OPERATIONS)
        for op in op_list.children
    }
    operations = (op for op_list in part_children(element, OPERATIONS) for op in op_list.children)
    return (op for op in operations if comparable_content(op) not in known)


def _describe_members(before: list[str], after: list[str]) -> Iterator[str]:
    if added := [f"'{member}'" for member in after if member not in before]:
        yield f"{listed(added)} added"
    if removed := [f"'{member}'" for member in before if member not in after]:
        yield f"{listed(removed)} taken out"
    if [member for member in before if member in after] != [
        member for member in after if member in before
    ]:
        yield "new order of members"


def _describe_value(name: str, before: str | None, after: str | None) -> str:
    """Returns a description of a changed value, without revealing a secret."""
    if after is None:
        return f"{name} is removed"
    if is_masked(before) and not is_masked(after):
        return f"{name} is set (its current value is masked)"
    if is_secret_name(name.encode()) or secret_places(
        f"{before} {after}".encode("utf-8", "replace")
    ):
        return f"{name} is set" if before is None else f"{name} changes"
    if before is None:
        return f"{name} is set to {_quote_shortened(after)}"
    return f"{name} changes from {_quote_shortened(before)} to {_quote_shortened(after)}"


def is_masked(value: str | None) -> bool:
    """Returns whether a tool has replaced a secret, as `crm configure show` and support bundles do."""
    return bool(re.fullmatch(r"\*{3,}|\*[A-Z ]+\*", value or ""))


def _quote_shortened(value: str) -> str:
    return f"'{value}'" if len(value) <= _MAX_VALUE_LENGTH else f"'{value[:_MAX_VALUE_LENGTH]}…'"
