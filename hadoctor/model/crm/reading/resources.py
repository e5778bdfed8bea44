"""Reads the crm statements for resources, with their agents, attribute lists and operations."""

from __future__ import annotations

import re
from collections.abc import Container, Mapping

from hadoctor.model.crm.objects import container_types, provider
from hadoctor.model.crm.reading.cursor import (
    SCORE,
    TERMINATORS,
    Cursor,
    named_value,
    read_pairs,
    with_unit,
)
from hadoctor.model.crm.reading.rules import read_rules
from hadoctor.syntax.element import Element, Value

# Resources: `primitive`, `rsc_template`, `group`, `clone`, and `ms` or `master`.
#
# Members are references, `<crmsh-ref id>`: the resources stand in their own statements.

REFERENCE = "crmsh-ref"
_TEMPLATE = re.compile(r"@(.+)")


def read_primitive(cursor: Cursor) -> Element:
    return _basic(cursor, "primitive")


def read_template(cursor: Cursor) -> Element:
    return _basic(cursor, "template")


def _basic(cursor: Cursor, tag: str) -> Element:
    made = cursor.begin_object(tag)
    if tag == "primitive" and (found := cursor.match(_TEMPLATE)):
        made.attributes["template"] = cursor.part(found)
    else:
        read_agent(cursor, made)
    cursor.end_head(made)
    cursor.describe(made)
    read_sections(cursor, made, RESOURCE, "params", operations=True)
    return made


def read_group(cursor: Cursor) -> Element:
    made = cursor.begin_object("group")
    members: dict[str, Element] = {}
    while (text := cursor.text) and "=" not in text and text.lower() not in PARAMS:
        if text in members:
            group = made.id
            cursor.fail(f"duplicate member '{text}' in group '{group}'")
        cursor.at += 1
        members[text] = reference(cursor, cursor.whole())
    cursor.end_head(made)
    cursor.describe(made)
    read_sections(cursor, made, PARAMS, "params")
    made.children.extend(members.values())
    return made


def read_clone(cursor: Cursor) -> Element:
    return _container(cursor, "clone")


def read_master(cursor: Cursor) -> Element:
    return _container(cursor, "master")


def _container(cursor: Cursor, tag: str) -> Element:
    made = cursor.begin_object(tag)
    child = reference(cursor, cursor.resource())
    cursor.end_head(made)
    cursor.describe(made)
    read_sections(cursor, made, PARAMS, "params")
    made.children.append(child)
    return made


def reference(cursor: Cursor, value: Value) -> Element:
    made = Element(REFERENCE, cursor.source, value.start, value.end)
    made.attributes["id"] = value
    return made


# The agent of a resource: `[CLASS:[PROVIDER:]]TYPE`.

_FORM = "[CLASS:[PROVIDER:]]TYPE"


def read_agent(cursor: Cursor, resource: Element) -> None:
    """Sets class, provider and type; those that are not written are made up for ocf."""
    if not cursor.text:
        cursor.missing("an agent", _FORM)
    text = cursor.text
    at = cursor.at
    parts: list[Value] = []
    start = 0
    for part in text.split(":", 3):
        parts.append(cursor.piece(at, start, start + len(part)))
        start += len(part) + 1
    if len(parts) > 3:
        cursor.fail(f"the agent '{text}' has more than three parts", _FORM)
    cursor.at += 1
    if not parts[-1].text:
        cursor.fail(f"the agent '{text}' has no type", _FORM, at)
    if len(parts) == 1:
        fences = cursor.dialect.crmsh.since("4.6.1") and text.startswith("fence_")
        parts.insert(0, Value("stonith" if fences else "ocf"))
    if len(parts) == 2:
        parts.insert(1, Value(provider(parts[1].text) if parts[0].text == "ocf" else ""))
    if parts[0].text == "ocf" and not parts[1].text:
        cursor.fail(f"the agent '{text}' has no provider", _FORM, at)
    for name, value in zip(("class", "provider", "type"), parts, strict=True):
        if value.text:
            resource.attributes[name] = value


# Attribute lists: `params`, `meta`, `utilization`, `attributes` and their kin.

PARAMS = {"params": "instance_attributes", "meta": "meta_attributes"}
ATTRIBUTES = {"attributes": "instance_attributes", "meta": "meta_attributes"}
NODE = {"attributes": "instance_attributes", "utilization": "utilization"}
RESOURCE = {**PARAMS, "utilization": "utilization"}
OPERATION = {"op_params": "instance_attributes", "op_meta": "meta_attributes"}


def read_lists(
    cursor: Cursor,
    parent: Element,
    names: Mapping[str, str],
    implicit: str = "",
    ends: frozenset[str] = TERMINATORS,
) -> None:
    """Append the lists that stand here, keyword after keyword. `names` are the keywords and the
    elements that they make; `implicit` is the keyword that the first list may lack."""
    add = parent.children.append
    if implicit and cursor.more and _may_be_inside(cursor.text, names, ends):
        first = cursor.at
        made = _read_list(cursor, names[implicit], first, ends)
        if cursor.at > first:
            add(made)
    while cursor.more and (keyword := _keyword(cursor.text, names)):
        cursor.at += 1
        add(_read_list(cursor, names[keyword], cursor.at - 1, ends))


def _may_be_inside(text: str, names: Mapping[str, str], ends: frozenset[str]) -> bool:
    """Returns whether a list without its keyword can begin with a word. Most often the next operation is
    there."""
    lower = text.lower()
    return (lower not in ends or lower == "rule") and not _keyword(text, names)


def _keyword(text: str, names: Mapping[str, str]) -> str | None:
    """The keyword that the word is. The shell only looks at how the word begins, but for the last
    of them: `metadata=x`, where a keyword may stand, is `meta`, and the rest of it is lost."""
    lower = text.lower()
    if lower in names:
        return lower
    if lower in TERMINATORS:
        return None
    for name in names:
        if lower.startswith(name):
            return name if name != list(names)[-1] else None
    return None


def _read_list(cursor: Cursor, tag: str, first: int, ends: frozenset[str]) -> Element:
    made = cursor.begin(tag, first)
    if cursor.text.startswith("$") and (found := cursor.id_or_reference()):
        name, value = found
        if name == "id-ref":
            made.attributes[name] = value
            return cursor.end(made)
        if value.text:
            made.attributes["id"] = value
    if cursor.text.endswith(":") and (score := cursor.match(SCORE)):
        made.attributes["score"] = cursor.part(score)
    made.children.extend(read_rules(cursor))
    made.children.extend(read_pairs(cursor, ends))
    return cursor.end(made)


# Operations: `op NAME interval=10s timeout=20s`, and `operations $id=ID` before them.


def read_operations(cursor: Cursor) -> Element:
    """The operations that stand here; the current word is `operations` or `op`."""
    first = cursor.at
    if cursor.keyword("operations"):
        form = "operations $id=ID | operations $id-ref=ID"
        found = cursor.id_or_reference() or cursor.missing("'$id=' or '$id-ref='", form)
        made = cursor.begin("operations", first)
        made.attributes[found[0].lower()] = found[1]
    else:
        made = Element("operations", cursor.source, *cursor.place(first)[1:])
    while cursor.more and cursor.keyword("op"):
        made.children.append(_read_operation(cursor))
    return cursor.end(made)


def _read_operation(cursor: Cursor) -> Element:
    first = cursor.at - 1
    name = cursor.identifier("the name of an operation")
    made = cursor.begin("op", first)
    made.attributes["name"] = name
    known = cursor.dialect.lists.operation
    # A primitive that comes from a template gets no units.
    units = cursor.dialect.session and not cursor.texts[2].startswith("@")
    if not units:
        _read_attributes(cursor, made, known)
    parameters: Element | None = None
    begin = cursor.at
    for number, pair in enumerate(read_pairs(cursor), begin):
        named = pair.attributes.get("name")
        if named is None:
            cursor.crash("an operation cannot have a reference", number)
        text = named.text
        if text.lower() not in known:
            if parameters is None:
                parameters = cursor.begin("instance_attributes", number)
                made.children.append(parameters)
            parameters.children.append(pair)
            parameters.end = pair.end
            continue
        if parameters is not None:
            _too_late(cursor, text, parameters, number)
        value = pair.attributes.get("value")
        if value is None:
            cursor.crash(f"'{text}' of an operation has no value", number, f"{text}=VALUE")
        if units and text in ("interval", "timeout"):
            value = value.with_text(with_unit(value.text, cursor.dialect))
        made.attributes[text] = value
    _default_interval(cursor, made, name.text, parameters, first)
    read_lists(cursor, made, OPERATION, "op_params")
    return cursor.end(made)


def _read_attributes(cursor: Cursor, made: Element, known: Container[str]) -> None:
    """The plain `name=value` words at the beginning that are attributes of an operation: most have no
    others."""
    while (equals := cursor.text.find("=")) > 0 and cursor.text[:equals].lower() in known:
        name, value = named_value(cursor, cursor.at, equals)
        made.attributes[name] = value
        cursor.at += 1


def _default_interval(
    cursor: Cursor,
    made: Element,
    name: str,
    parameters: Element | None,
    first: int,
) -> None:
    """The shell writes an interval where none is, and takes offence at its own when it comes behind
    a parameter."""
    newer = cursor.dialect.crmsh.since("4.4.2")
    if "interval" in made.attributes or (newer and name == "monitor"):
        return
    if parameters is not None:
        _too_late(cursor, "interval", parameters, first)
    made.attributes["interval"] = Value("0s" if newer else "0")


def _too_late(cursor: Cursor, name: str, parameters: Element, number: int) -> None:
    other = parameters.children[0].get("name") or ""
    cursor.fail(
        f"'{name}' must come before the parameter '{other}' of the operation",
        f"op NAME {name}=... {other}=...",
        number,
    )


# What follows the head of a resource, node or alert: lists and operations in any order.


def read_sections(
    cursor: Cursor,
    parent: Element,
    names: Mapping[str, str],
    implicit: str = "",
    ends: frozenset[str] = TERMINATORS,
    *,
    operations: bool = False,
) -> None:
    """Read lists (`names`: keyword to element) and operations until a word is neither. The first
    list may lack its keyword if it stands before everything else."""
    first = True
    while cursor.more:
        keyword = cursor.text.lower()
        if operations and keyword in ("op", "operations"):
            parent.children.append(read_operations(cursor))
            read_lists(cursor, parent, names, ends=ends)
        elif keyword in names:
            read_lists(cursor, parent, names, ends=ends)
        elif first:
            read_lists(cursor, parent, names, implicit, ends)
        else:
            break
        first = False


# `bundle ID docker image=... network ... storage ... meta ... primitive RSC`.

_META = {"meta": "meta_attributes"}
_PARTS = ("network", "port-mapping", "storage", "primitive")
_CONTAINERS = ("docker", "podman", "rkt")
_MAPPINGS = ("port-mapping", "storage-mapping")
_ENDS = frozenset(("network", "storage", "meta", "primitive"))
_META_ENDS = frozenset(("network", "storage", "primitive"))


def read_bundle(cursor: Cursor) -> Element:
    made = cursor.begin_object("bundle")
    cursor.describe(made)
    parts = container_types(cursor.dialect.crmsh) + _PARTS
    while cursor.more:
        keyword = cursor.text.lower()
        if keyword in parts:
            _read_part(cursor, made, keyword)
        elif keyword == "meta":
            read_lists(cursor, made, _META, ends=_META_ENDS)
        else:
            if keyword in _CONTAINERS:
                version = cursor.dialect.crmsh.words
                message = f"crmsh {version} does not support bundles with '{keyword}'"
                cursor.fail(message, "xml <bundle ...>")
            break
    return made


def _read_part(cursor: Cursor, bundle: Element, keyword: str) -> None:
    begin = cursor.at
    cursor.at += 1
    pairs = read_pairs(cursor, _ENDS)
    if keyword == "primitive":
        _read_primitive(cursor, bundle, pairs)
        return
    # A part that is named again goes on, and stands behind the others.
    part = bundle.first(keyword)
    if part is None:
        part = Element(keyword, cursor.source, *cursor.place(begin)[1:])
    else:
        bundle.children.remove(part)
    target = part
    for number, pair in enumerate(pairs, begin + 1):
        name = pair.get("name")
        if name in _MAPPINGS:
            target = Element(name, cursor.source, pair.start, pair.end)
            part.children.append(target)
            continue
        _set(cursor, target, pair, number)
        target.end = max(target.end, pair.end)
        part.end = max(part.end, pair.end)
    bundle.children.append(part)


def _set(cursor: Cursor, target: Element, pair: Element, number: int) -> None:
    name, value = pair.get("name"), pair.attributes.get("value")
    if name is None or value is None:
        text = cursor.texts[number]
        cursor.crash(f"'{text}' has no value", number, f"{text}=VALUE")
    cursor.set(target, name, value, number)


def _read_primitive(cursor: Cursor, bundle: Element, pairs: list[Element]) -> None:
    form = "primitive RSC"
    if not pairs:
        cursor.missing("the primitive of the bundle", form)
    if len(pairs) > 1:
        cursor.fail("a bundle has only one primitive, at its end", form, cursor.at - 1)
    name = pairs[0].attributes.get("name")
    if pairs[0].get("value"):
        cursor.fail(f"'{cursor.texts[cursor.at - 1]}' is not a primitive", form, cursor.at - 1)
    if name is None:
        cursor.crash("the primitive of a bundle cannot be a reference", cursor.at - 1, form)
    bundle.children.append(reference(cursor, name))
