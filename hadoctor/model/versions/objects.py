"""A configuration as named objects with parts, so that two can be compared and mixed.

The shells generate different ids for everything inside an object, so only names and content count.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.model.crm.copying import bare, deep
from hadoctor.model.crm.kinds import NVSETS, RESOURCES, SECTIONS
from hadoctor.model.pcs.cib import REFERENCES
from hadoctor.syntax.element import Element, Value

SETS = frozenset((*NVSETS, "cluster_property_set"))
SETTINGS = ("crm_config", "rsc_defaults", "op_defaults")
_WHOLE = (*SETTINGS, "fencing-topology")
_NAMING = ("rsc", "with-rsc", "first", "then", "template")
HEAD, MEMBERS, OPERATIONS = "head", "members", "operations"


class Key(NamedTuple):
    section: str
    name: str = ""
    """Empty for a section that is one object."""


class Part(NamedTuple):
    """A part of an object; without a tag, the whole object."""

    key: Key
    tag: str = ""
    """HEAD, MEMBERS, OPERATIONS or one of SETS."""
    name: str = ""
    """The name of a pair; empty for all sets with that tag."""


Objects = Mapping[Key, Element]


def objects(configuration: Element) -> dict[Key, Element]:
    found = {Key(tag): Element(tag, configuration.source, 0, 0) for tag in SETTINGS}
    for section in configuration.children:
        if section.tag in _WHOLE:
            found[Key(section.tag)] = section
        elif section.tag == "resources":
            inside = (one for one in section.walk() if one.tag in RESOURCES)
            found |= {Key("resources", one.id): one for one in inside}
        else:
            found |= {Key(section.tag, one.get("uname") or one.id): one for one in section.children}
    return found


def members(element: Element) -> list[str]:
    return [one.id for one in element.children if one.tag in RESOURCES]


def named(element: Element) -> set[str]:
    """The resources that a constraint, a tag or a primitive refers to."""
    listed = (one.id for one in element.walk() if one.tag in ("resource_ref", "obj_ref"))
    return {*listed, *filter(None, map(element.get, _NAMING))}


def content(element: Element) -> Hashable:
    """Without generated ids."""
    return tuple((one.tag, _attributes(one), len(one.children)) for one in element.walk())


def _attributes(element: Element) -> frozenset[tuple[str, str]]:
    every = ((name, value.text) for name, value in element.attributes.items())
    return frozenset(one for one in every if one[0] != "id" or element.tag in REFERENCES)


def _tag_of(child: Element) -> str:
    if child.tag in RESOURCES:
        return MEMBERS
    return child.tag if child.tag in SETS or child.tag == OPERATIONS else HEAD


def children(element: Element, tag: str) -> list[Element]:
    return [child for child in element.children if _tag_of(child) == tag]


def pairs(element: Element, tag: str) -> dict[str, Element] | None:
    """By name; None if rules, references or repeated names decide which applies."""
    sets = children(element, tag)
    every = [pair for around in sets for pair in around.children]
    found = {pair.get("name") or "": pair for pair in every}
    is_plain = all(one.tag != "rule" and not one.get("id-ref") for one in (*sets, *every))
    return found if is_plain and len(found) == len(every) else None


def differences(key: Key, old: Element, new: Element) -> Iterator[Part]:
    def head(one: Element) -> Hashable:
        return _attributes(one), *map(content, children(one, HEAD))

    def operations(one: Element) -> Hashable:
        lists = children(one, OPERATIONS)
        return frozenset(content(op) for each in lists for op in each.children or [each])

    for tag, value in ((HEAD, head), (MEMBERS, members), (OPERATIONS, operations)):
        if value(old) != value(new):
            yield Part(key, tag)
    for tag in sorted(SETS):
        before, after = pairs(old, tag), pairs(new, tag)
        if before is None or after is None:
            if list(map(content, children(old, tag))) != list(map(content, children(new, tag))):
                yield Part(key, tag)
            continue
        for name in before | after:
            values = {side[name].get("value") if name in side else None for side in (before, after)}
            if len(values) > 1:
                yield Part(key, tag, name)


def mixed(old: Objects, new: Objects, parts: Iterable[Part], like: Element) -> Element:
    """The old configuration with these parts of the new one."""
    chosen = {key: _shallow(element) for key, element in old.items()}
    for key, tag, name in parts:
        if tag:
            _take(chosen[key], new[key], tag, name)
        elif key in new:
            chosen[key] = _shallow(new[key])
        else:
            del chosen[key]
    known = {key.name for key in chosen if key.section in ("resources", "tags")}
    inside = {name for element in chosen.values() for name in members(element)}
    whole = bare(like)
    sections = {tag: Element(tag, like.source, 0, 0) for tag in SECTIONS}
    for key, element in chosen.items():
        element.children = [
            chosen.get(Key("resources", one.id), one) if one.tag in RESOURCES else one
            for one in element.children
        ]
        if not key.name:
            sections[key.section] = element
        elif named(element) <= known and (key.section != "resources" or key.name not in inside):
            made = Element(key.section, like.source, 0, 0)
            sections.setdefault(key.section, made).children.append(element)
    whole.children = [one for tag, one in sections.items() if one.children or tag in SECTIONS]
    return with_unique_ids(whole)


def _shallow(element: Element) -> Element:
    copy = bare(element)
    copy.children = list(element.children)
    return copy


def _take(into: Element, new: Element, tag: str, name: str) -> None:
    if not name:
        into.children = [one for one in into.children if _tag_of(one) != tag] + children(new, tag)
        if tag == HEAD:
            into.attributes = new.attributes
        return
    into.children = [_shallow(one) if one.tag == tag else one for one in into.children]
    for around in children(into, tag):
        around.children = [pair for pair in around.children if pair.get("name") != name]
    if pair := (pairs(new, tag) or {}).get(name):
        if not children(into, tag):
            into.children.append(bare(children(new, tag)[0]))
        children(into, tag)[0].children.append(pair)


def with_unique_ids(configuration: Element) -> Element:
    """A copy. Parts from different texts may have the same generated id."""
    copy = deep(configuration)
    own = set(objects(copy).values())
    taken = {one.id for one in own}
    for one in copy.walk():
        if one.id and one not in own and one.tag not in REFERENCES:
            while one.id in taken:
                one.attributes["id"] = Value(f"{one.id}-{len(taken)}")
            taken.add(one.id)
    return copy
