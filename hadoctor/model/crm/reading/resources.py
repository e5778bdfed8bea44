"""Reads the statements for resources as the crm shell ("the shell") does, with their agents, attribute lists
and operations.

A `Cursor` steps through the words of a statement, and `cursor.at` is the index of the current word. Its
methods `fail`, `crash`, `unknown` and `raise_missing` raise StatementError. `cursor.dialect` has the release
of the shell; its `session` is true for typed or scripted input, as opposed to a file."""

from __future__ import annotations

import re
from collections.abc import Container, Mapping

from hadoctor.model.crm.dialect import container_types, default_provider
from hadoctor.model.crm.reading.cursor import (
    SCORE,
    TERMINATORS,
    Cursor,
    read_pairs,
    split_name_value,
    with_unit,
)
from hadoctor.model.crm.reading.rules import read_rules
from hadoctor.syntax.element import Element, Value

# Resources: `primitive`, `rsc_template`, `group`, `clone`, and `ms` or `master`. Each member has its own
# statement, so a container holds only references: `<crmsh-ref id=...>`.

MEMBER_REFERENCE_TAG = "crmsh-ref"
_TEMPLATE = re.compile(r"@(.+)")


def read_primitive(cursor: Cursor) -> Element:
    return _read_primitive_or_template(cursor, "primitive")


def read_template(cursor: Cursor) -> Element:
    return _read_primitive_or_template(cursor, "template")


def _read_primitive_or_template(cursor: Cursor, tag: str) -> Element:
    resource = cursor.begin_object(tag)
    if tag == "primitive" and (match := cursor.match(_TEMPLATE)):
        resource.attributes["template"] = cursor.group_as_value(match)
    else:
        read_agent(cursor, resource)
    cursor.end_head(resource)
    cursor.read_description(resource)
    read_sections(cursor, resource, PRIMITIVE_LISTS, "params", operations=True)
    return resource


def read_group(cursor: Cursor) -> Element:
    group = cursor.begin_object("group")
    members: dict[str, Element] = {}
    while (text := cursor.text) and "=" not in text and text.lower() not in CONTAINER_LISTS:
        if text in members:
            group_id = group.id
            cursor.fail(f"duplicate member '{text}' in group '{group_id}'")
        cursor.at += 1
        members[text] = member_reference(cursor, cursor.word_as_value())
    cursor.end_head(group)
    cursor.read_description(group)
    read_sections(cursor, group, CONTAINER_LISTS, "params")
    group.children.extend(members.values())
    return group


def read_clone(cursor: Cursor) -> Element:
    return _read_clone_or_master(cursor, "clone")


def read_master(cursor: Cursor) -> Element:
    return _read_clone_or_master(cursor, "master")


def _read_clone_or_master(cursor: Cursor, tag: str) -> Element:
    clone = cursor.begin_object(tag)
    child = member_reference(cursor, cursor.resource())
    cursor.end_head(clone)
    cursor.read_description(clone)
    read_sections(cursor, clone, CONTAINER_LISTS, "params")
    clone.children.append(child)
    return clone


def member_reference(cursor: Cursor, value: Value) -> Element:
    """Returns the placeholder element for the member whose id is `value`."""
    element = Element(MEMBER_REFERENCE_TAG, cursor.source, value.start, value.end)
    element.attributes["id"] = value
    return element


# The agent of a resource: `[CLASS:[PROVIDER:]]TYPE`.

_AGENT_FORM = "[CLASS:[PROVIDER:]]TYPE"


def read_agent(cursor: Cursor, resource: Element) -> None:
    """Reads the agent and sets class, provider and type. A missing class or OCF provider gets the shell's
    default."""
    if not cursor.text:
        cursor.raise_missing("an agent", _AGENT_FORM)
    text = cursor.text
    at = cursor.at
    parts: list[Value] = []
    start = 0
    for part in text.split(":", 3):
        parts.append(cursor.slice_as_value(at, start, start + len(part)))
        start += len(part) + 1
    if len(parts) > 3:
        cursor.fail(f"the agent '{text}' has more than three parts", _AGENT_FORM)
    cursor.at += 1
    if not parts[-1].text:
        cursor.fail(f"the agent '{text}' has no type", _AGENT_FORM, at)
    # Complete the parts to class, provider and type.
    if len(parts) == 1:
        is_fence_agent = cursor.dialect.crmsh.since("4.6.1") and text.startswith("fence_")
        parts.insert(0, Value("stonith" if is_fence_agent else "ocf"))
    if len(parts) == 2:
        parts.insert(1, Value(default_provider(parts[1].text) if parts[0].text == "ocf" else ""))
    if parts[0].text == "ocf" and not parts[1].text:
        cursor.fail(f"the agent '{text}' has no provider", _AGENT_FORM, at)
    for name, value in zip(("class", "provider", "type"), parts, strict=True):
        if value.text:
            resource.attributes[name] = value


# Attribute lists such as `params`, `meta` and `utilization`. Each table maps the keywords that are allowed
# in one place to their tags.

CONTAINER_LISTS = {"params": "instance_attributes", "meta": "meta_attributes"}
ALERT_LISTS = {"attributes": "instance_attributes", "meta": "meta_attributes"}
NODE_LISTS = {"attributes": "instance_attributes", "utilization": "utilization"}
PRIMITIVE_LISTS = {**CONTAINER_LISTS, "utilization": "utilization"}
OPERATION_LISTS = {"op_params": "instance_attributes", "op_meta": "meta_attributes"}


def read_lists(
    cursor: Cursor,
    parent: Element,
    names: Mapping[str, str],
    implicit: str = "",
    ends: frozenset[str] = TERMINATORS,
) -> None:
    """Reads consecutive attribute lists and appends them to `parent`.

    `names` maps the keywords to their tags. `implicit` is the keyword that the first list may omit."""
    add = parent.children.append
    if implicit and cursor.has_more and _can_start_list(cursor.text, names, ends):
        first = cursor.at
        nvset = _read_list(cursor, names[implicit], first, ends)
        if cursor.at > first:
            add(nvset)
    while cursor.has_more and (keyword := _match_keyword(cursor.text, names)):
        cursor.at += 1
        add(_read_list(cursor, names[keyword], cursor.at - 1, ends))


def _can_start_list(text: str, names: Mapping[str, str], ends: frozenset[str]) -> bool:
    """Returns whether a list that omits its keyword can begin with this word. It cannot begin with the
    keyword of another list, nor with a word in `ends` other than `rule`."""
    lower = text.lower()
    return (lower not in ends or lower == "rule") and not _match_keyword(text, names)


def _match_keyword(text: str, names: Mapping[str, str]) -> str | None:
    """Returns the keyword that the shell reads a word as, or None.

    The shell matches the word against a pattern such as `params|meta|utilization$`, in which only the last
    keyword must reach the end of the word. So it reads `metadata=x` as `meta`, and loses the rest of the
    word."""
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
    nvset = cursor.begin(tag, first)
    if cursor.text.startswith("$") and (id_attribute := cursor.id_or_reference()):
        name, value = id_attribute
        if name == "id-ref":
            nvset.attributes[name] = value
            return cursor.end(nvset)
        if value.text:
            nvset.attributes["id"] = value
    if cursor.text.endswith(":") and (score := cursor.match(SCORE)):
        nvset.attributes["score"] = cursor.group_as_value(score)
    nvset.children.extend(read_rules(cursor))
    nvset.children.extend(read_pairs(cursor, ends))
    return cursor.end(nvset)


# Operations: `op NAME interval=10s timeout=20s`, and `operations $id=ID` before them.


def read_operations(cursor: Cursor) -> Element:
    """Reads consecutive operations. The current word must be `operations` or `op`."""
    first = cursor.at
    if cursor.keyword("operations"):
        form = "operations $id=ID | operations $id-ref=ID"
        id_attribute = cursor.id_or_reference() or cursor.raise_missing(
            "'$id=' or '$id-ref='", form
        )
        operations = cursor.begin("operations", first)
        operations.attributes[id_attribute[0].lower()] = id_attribute[1]
    else:
        span = cursor.place(first)
        operations = Element("operations", cursor.source, span.start, span.end)
    while cursor.has_more and cursor.keyword("op"):
        operations.children.append(_read_operation(cursor))
    return cursor.end(operations)


def _read_operation(cursor: Cursor) -> Element:
    first = cursor.at - 1
    name = cursor.identifier("the name of an operation")
    op = cursor.begin("op", first)
    op.attributes["name"] = name
    # The names that the schema allows as attributes of `<op>`; any other name is a parameter.
    known = cursor.dialect.schema_values.operation_attributes
    # The shell adds no time units to a primitive that is based on a template, which is written as
    # `primitive ID @TEMPLATE`.
    adds_units = cursor.dialect.session and not cursor.texts[2].startswith("@")
    if not adds_units:
        _read_operation_attributes(cursor, op, known)
    parameters: Element | None = None
    begin = cursor.at
    for number, pair in enumerate(read_pairs(cursor), begin):
        pair_name = pair.attributes.get("name")
        if pair_name is None:
            cursor.crash("an operation cannot have a reference", number)
        text = pair_name.text
        if text.lower() not in known:
            if parameters is None:
                parameters = cursor.begin("instance_attributes", number)
                op.children.append(parameters)
            parameters.children.append(pair)
            parameters.end = pair.end
            continue
        if parameters is not None:
            _reject_late_attribute(cursor, text, parameters, number)
        value = pair.attributes.get("value")
        if value is None:
            cursor.crash(f"'{text}' of an operation has no value", number, f"{text}=VALUE")
        if adds_units and text in ("interval", "timeout"):
            value = value.with_text(with_unit(value.text, cursor.dialect))
        op.attributes[text] = value
    _add_default_interval(cursor, op, name.text, parameters, first)
    read_lists(cursor, op, OPERATION_LISTS, "op_params")
    return cursor.end(op)


def _read_operation_attributes(cursor: Cursor, op: Element, known: Container[str]) -> None:
    """Reads the leading `name=value` words that are attributes of an operation. This is a fast path,
    because most operations have no other words."""
    while (equals := cursor.text.find("=")) > 0 and cursor.text[:equals].lower() in known:
        name, value = split_name_value(cursor, cursor.at, equals)
        op.attributes[name] = value
        cursor.at += 1


def _add_default_interval(
    cursor: Cursor,
    op: Element,
    name: str,
    parameters: Element | None,
    first: int,
) -> None:
    """Adds the default interval to an operation that has none, as the shell does. Since 4.4.2, it adds none
    to a monitor.

    The shell appends the interval to the words of the operation. Attributes must come before parameters, so
    it then rejects an operation that has a parameter."""
    newer = cursor.dialect.crmsh.since("4.4.2")
    if "interval" in op.attributes or (newer and name == "monitor"):
        return
    if parameters is not None:
        _reject_late_attribute(cursor, "interval", parameters, first)
    op.attributes["interval"] = Value("0s" if newer else "0")


def _reject_late_attribute(cursor: Cursor, name: str, parameters: Element, number: int) -> None:
    """Raises StatementError for an attribute of an operation that follows a parameter."""
    first_parameter = parameters.children[0].get("name") or ""
    cursor.fail(
        f"'{name}' must come before the parameter '{first_parameter}' of the operation",
        f"op NAME {name}=... {first_parameter}=...",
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
    """Reads attribute lists and operations until a word starts neither.

    `names` maps the keywords to their tags. A list that comes before everything else may omit the keyword
    `implicit`."""
    is_first = True
    while cursor.has_more:
        keyword = cursor.text.lower()
        if operations and keyword in ("op", "operations"):
            parent.children.append(read_operations(cursor))
            read_lists(cursor, parent, names, ends=ends)
        elif keyword in names:
            read_lists(cursor, parent, names, ends=ends)
        elif is_first:
            read_lists(cursor, parent, names, implicit, ends)
        else:
            break
        is_first = False


# `bundle ID docker image=... network ... storage ... meta ... primitive RSC`.

_BUNDLE_LISTS = {"meta": "meta_attributes"}
_BUNDLE_PARTS = ("network", "port-mapping", "storage", "primitive")
_CONTAINERS = ("docker", "podman", "rkt")
_MAPPINGS = ("port-mapping", "storage-mapping")
_BUNDLE_TERMINATORS = frozenset(("network", "storage", "meta", "primitive"))
_BUNDLE_META_TERMINATORS = frozenset(("network", "storage", "primitive"))


def read_bundle(cursor: Cursor) -> Element:
    bundle = cursor.begin_object("bundle")
    cursor.read_description(bundle)
    parts = container_types(cursor.dialect.crmsh) + _BUNDLE_PARTS
    while cursor.has_more:
        keyword = cursor.text.lower()
        if keyword in parts:
            _read_bundle_part(cursor, bundle, keyword)
        elif keyword == "meta":
            read_lists(cursor, bundle, _BUNDLE_LISTS, ends=_BUNDLE_META_TERMINATORS)
        else:
            if keyword in _CONTAINERS:
                version = cursor.dialect.crmsh.words
                message = f"crmsh {version} does not support bundles with '{keyword}'"
                cursor.fail(message, "xml <bundle ...>")
            break
    return bundle


def _read_bundle_part(cursor: Cursor, bundle: Element, keyword: str) -> None:
    begin = cursor.at
    cursor.at += 1
    pairs = read_pairs(cursor, _BUNDLE_TERMINATORS)
    if keyword == "primitive":
        _add_bundle_primitive(cursor, bundle, pairs)
        return
    # If a part is named again, the shell extends it and moves it after the other parts.
    part = bundle.first(keyword)
    if part is None:
        span = cursor.place(begin)
        part = Element(keyword, cursor.source, span.start, span.end)
    else:
        bundle.children.remove(part)
    target = part
    for number, pair in enumerate(pairs, begin + 1):
        name = pair.get("name")
        if name in _MAPPINGS:
            target = Element(name, cursor.source, pair.start, pair.end)
            part.children.append(target)
            continue
        _set_bundle_attribute(cursor, target, pair, number)
        target.end = max(target.end, pair.end)
        part.end = max(part.end, pair.end)
    bundle.children.append(part)


def _set_bundle_attribute(cursor: Cursor, target: Element, pair: Element, number: int) -> None:
    name, value = pair.get("name"), pair.attributes.get("value")
    if name is None or value is None:
        text = cursor.texts[number]
        cursor.crash(f"'{text}' has no value", number, f"{text}=VALUE")
    cursor.set(target, name, value, number)


def _add_bundle_primitive(cursor: Cursor, bundle: Element, pairs: list[Element]) -> None:
    form = "primitive RSC"
    if not pairs:
        cursor.raise_missing("the primitive of the bundle", form)
    if len(pairs) > 1:
        cursor.fail("a bundle has only one primitive, at its end", form, cursor.at - 1)
    name = pairs[0].attributes.get("name")
    if pairs[0].get("value"):
        cursor.fail(f"'{cursor.texts[cursor.at - 1]}' is not a primitive", form, cursor.at - 1)
    if name is None:
        cursor.crash("the primitive of a bundle cannot be a reference", cursor.at - 1, form)
    bundle.children.append(member_reference(cursor, name))
