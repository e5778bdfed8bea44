"""Compares two versions of a Pacemaker configuration.

`edits` splits the difference between their `objects`, and `wording` names each edit.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.model.crm.objects import KINDS, NVSETS, RESOURCES, SECTIONS, bare, deep
from hadoctor.model.pcs.cib import REFERENCES
from hadoctor.phrase import listed
from hadoctor.source import Span
from hadoctor.syntax.derived import origin
from hadoctor.syntax.element import Element, Value
from hadoctor.util.secrets import is_secret_name, secrets

# A configuration as named objects with parts, so that two can be compared and mixed.
#
# The shells generate different ids for everything inside an object, so only names and content count.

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
            found |= {
                Key(section.tag, child.get("uname") or child.id): child
                for child in section.children
            }
    return found


def members(element: Element) -> list[str]:
    return [child.id for child in element.children if child.tag in RESOURCES]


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
            chosen.get(Key("resources", child.id), child) if child.tag in RESOURCES else child
            for child in element.children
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
        into.children = [child for child in into.children if _tag_of(child) != tag] + children(
            new, tag
        )
        if tag == HEAD:
            into.attributes = new.attributes
        return
    into.children = [_shallow(child) if child.tag == tag else child for child in into.children]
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


# Splits the difference between two configurations into edits that can be made one by one.

Parts = tuple[Part, ...]
"""One edit."""


def split(old: Objects, new: Objects) -> list[Parts]:
    """Most edits are one part. What moves a resource between groups or renames it is one edit, with the
    constraints that have to follow."""
    parts = list(changed(old, new))
    whole = {part.key.name for part in parts if not part.tag and part.key.section == "resources"}
    edits: list[tuple[set[str], list[Part]]] = []
    for part in parts:
        names, together = _ties(part, old, new, whole), [part]
        for other in [edit for edit in edits if edit[0] & names] if names else ():
            edits.remove(other)
            names, together = names | other[0], other[1] + together
        edits.append((names, together))
    return [tuple(together) for _, together in edits]


def changed(old: Objects, new: Objects) -> Iterator[Part]:
    """A constraint with another id is still the same; an object of another kind is not."""
    gone: dict[Hashable, list[Part]] = defaultdict(list)
    for key in old:
        if key not in new:
            gone[content(old[key]) if key.section == "constraints" else key].append(Part(key))
    for key, element in new.items():
        if key in old and old[key].tag == element.tag:
            yield from differences(key, old[key], element)
        elif key not in old and key.section == "constraints" and gone[content(element)]:
            gone[content(element)].pop()
        else:
            yield Part(key)
    yield from (part for alike in gone.values() for part in alike)


def _ties(part: Part, old: Objects, new: Objects, whole: set[str]) -> set[str]:
    """`whole`: the resources that are added, removed or replaced."""
    key = part.key
    before, after = (set(members(side[key])) if key in side else set() for side in (old, new))
    if key.section == "resources" and part.tag in ("", MEMBERS):
        return {key.name, *(before ^ after)}
    if key.section in ("constraints", "tags") and key in old:
        return (named(old[key]) | (named(new[key]) if key in new else set())) & whole
    return set()


# What an edit does, in words, and where it is written.

_SECTIONS = {"crm_config": "cluster properties", "fencing-topology": "fencing levels"}
_SETS = {"instance_attributes": "parameters", "meta_attributes": "meta attributes"}
_LONGEST = 60


def describe(parts: Parts, old: Objects, new: Objects) -> str:
    texts = [_text(one, old, new) for one in _main(parts, new)]
    return "; ".join(texts[:4]) + (f"; {len(texts) - 4} more" if texts[4:] else "")


def place(parts: Parts, old: Objects, new: Objects, places: Mapping[Part, Span]) -> Span:
    """`places`: the command that changed each part, if it was one."""
    main = _main(parts, new)
    at = next((places[one] for one in main if one in places), None)
    return origin(at or _place(main[0], old, new))


def _main(parts: Parts, new: Objects) -> list[Part]:
    main = [part for part in parts if part.key.section == "resources"] or parts
    return sorted(main, key=lambda one: (one.key not in new, bool(one.tag)))


def _place(part: Part, old: Objects, new: Objects) -> Span:
    element = new.get(part.key) or old[part.key]
    if part.name:
        pair = (pairs(element, part.tag) or {}).get(part.name)
        if pair is None and not part.key.name:
            pair = (pairs(old[part.key], part.tag) or {})[part.name]
        return (pair or element).span
    if part.tag == OPERATIONS:
        return next((op for op in _other(element, old[part.key])), element).span
    own = children(element, part.tag) if part.tag not in (HEAD, MEMBERS) else []
    return (own[0] if own else element).span


def _name(key: Key, element: Element) -> str:
    if not key.name:
        return _SECTIONS.get(key.section, key.section)
    return f"{KINDS[element.tag].keyword if element.tag in KINDS else element.tag} '{key.name}'"


def _text(part: Part, old: Objects, new: Objects) -> str:
    key, tag, name = part
    if key not in old:
        return f"new {_name(key, new[key])}"
    if key not in new:
        return f"{_name(key, old[key])} removed"
    before, after = old[key], new[key]
    if not tag:
        return f"{_name(key, before)} replaced by {_name(key, after)}"
    who = f"'{key.name}'" if key.section == "resources" else _name(key, after)
    if name:
        both = ((pairs(one, tag) or {}).get(name) for one in (before, after))
        values = (pair.get("value") if pair else None for pair in both)
        return f"{who}: {_value(name, *values)}"
    if tag == MEMBERS:
        return f"{_name(key, after)}: {', '.join(_members(members(before), members(after)))}"
    if tag == OPERATIONS:
        names = {op.get("name") or "": 0 for op in (*_other(after, before), *_other(before, after))}
        return f"{who}: operation {listed(names)} changes"
    if tag != HEAD:
        return f"{who}: {_SETS.get(tag, 'settings')} change"
    names = dict.fromkeys((*before.attributes, *after.attributes), 0)
    other = [name for name in names if name != "id" and before.get(name) != after.get(name)]
    changes = ", ".join(_value(n, before.get(n), after.get(n)) for n in other)
    return f"{who}: {changes}" if changes else f"{_name(key, after)} changes"


def _other(one: Element, other: Element) -> Iterator[Element]:
    """The operations that only the first has."""
    known = {content(op) for each in children(other, OPERATIONS) for op in each.children}
    own = (op for each in children(one, OPERATIONS) for op in each.children)
    return (op for op in own if content(op) not in known)


def _members(before: list[str], after: list[str]) -> Iterator[str]:
    if joined := [f"'{one}'" for one in after if one not in before]:
        yield f"{listed(joined)} added"
    if left := [f"'{one}'" for one in before if one not in after]:
        yield f"{listed(left)} taken out"
    if [one for one in before if one in after] != [one for one in after if one in before]:
        yield "new order of members"


def _value(name: str, before: str | None, after: str | None) -> str:
    if after is None:
        return f"{name} is removed"
    if is_masked(before) and not is_masked(after):
        return f"{name} is set (its current value is masked)"
    if is_secret_name(name.encode()) or secrets(f"{before} {after}".encode("utf-8", "replace")):
        return f"{name} is set" if before is None else f"{name} changes"
    if before is None:
        return f"{name} is set to {_short(after)}"
    return f"{name} changes from {_short(before)} to {_short(after)}"


def is_masked(value: str | None) -> bool:
    """Returns whether a tool has replaced a secret, as `crm configure show` and support bundles do."""
    return bool(re.fullmatch(r"\*{3,}|\*[A-Z ]+\*", value or ""))


def _short(value: str) -> str:
    return f"'{value}'" if len(value) <= _LONGEST else f"'{value[:_LONGEST]}…'"
