"""Reads the crm statements about the whole cluster: nodes, settings, tags, fencing levels, alerts and
ACLs."""

from __future__ import annotations

import re
from typing import NamedTuple, NoReturn

from hadoctor.model.crm.objects import node_types
from hadoctor.model.crm.reading.cursor import Cursor, one_of, read_pairs
from hadoctor.model.crm.reading.resources import ATTRIBUTES, NODE, read_sections
from hadoctor.model.crm.reading.rules import read_rules
from hadoctor.syntax.element import Element, Value

# `node [ID:] UNAME[:TYPE] [description=TEXT] [attributes ...] [utilization ...]`.


def read_node(cursor: Cursor) -> Element:
    id = cursor.head_id()
    types = "|".join(node_types(cursor.dialect.crmsh))
    uname = re.compile(rf"([^:]+)(?::({types}))?", re.IGNORECASE)
    found = cursor.need(uname, "the name of a node", f"UNAME[:{types}]")
    node = cursor.begin("node", 0)
    if id is not None and id.text:
        node.attributes["id"] = id
    node.attributes["uname"] = cursor.part(found)
    if type := cursor.part_if(found, 2):
        node.attributes["type"] = type
    cursor.describe(node)
    read_sections(cursor, node, NODE, "attributes")
    return node


# `property`, `rsc_defaults` and `op_defaults`: `[ID:] [RULE] {NAME=VALUE}`.

_NOTHING: frozenset[str] = frozenset()


def read_properties(cursor: Cursor) -> Element:
    return _read_set(cursor, cursor.begin("cluster_property_set", 0))


def read_defaults(cursor: Cursor) -> Element:
    """The shell's keyword is the element's name; the set is its child."""
    made = cursor.begin(cursor.texts[0].lower(), 0)
    inside = _read_set(cursor, cursor.begin("meta_attributes", 0))
    made.children.append(inside)
    return made


def _read_set(cursor: Cursor, made: Element) -> Element:
    if id := cursor.head_id():
        made.attributes["id"] = id
    elif found := cursor.id_or_reference():
        made.attributes[found[0]] = found[1]
    made.head_end = max(made.head_end, cursor.words[cursor.at - 1].end)
    made.children.extend(read_rules(cursor))
    if cursor.dialect.session:
        made.children.extend(read_pairs(cursor, _NOTHING, bare=False, empty=False))
    else:
        made.children.extend(read_pairs(cursor))
    return cursor.end(made)


# `tag ID[:] REFERENCE {REFERENCE}`.

_TAG = re.compile(r"([a-zA-Z_][^\s:]*):?")


def read_tag(cursor: Cursor) -> Element:
    made = cursor.begin("tag", 0)
    found = cursor.need(_TAG, "the id of a tag")
    made.attributes["id"] = cursor.part(found)
    cursor.end_head(made)
    while cursor.more:
        value = cursor.resource()
        reference = cursor.begin("obj_ref", cursor.at - 1)
        reference.attributes["id"] = value
        made.children.append(reference)
    return made


# `fencing_topology [TARGET] DEVICES ...`.

_ATTRIBUTE = re.compile(r"attr:([\w-]+)=([\w-]+)", re.IGNORECASE)
_PATTERN = re.compile(r"pattern:(.+)", re.IGNORECASE)
_NODE = re.compile(r"([^:]+):")
_NO_TARGET = "@@"
"""Replaces an omitted target. Writing it out has the same effect."""


class _Target(NamedTuple):
    """The attributes that name a target, and the text under which its levels are counted: of a node
    attribute that is only its name."""

    attributes: dict[str, Value]
    counted: str


def read_topology(cursor: Cursor) -> Element:
    made = cursor.begin("fencing-topology", 0)
    target = _Target({}, _NO_TARGET)
    levels: list[tuple[_Target, int]] = []
    while cursor.more:
        if found := cursor.match(_ATTRIBUTE):
            name, value = cursor.part(found), cursor.part(found, 2)
            target = _Target({"target-attribute": name, "target-value": value}, found[1])
        elif found := cursor.match(_PATTERN):
            target = _Target({"target-pattern": cursor.part(found)}, found[1])
        elif found := cursor.match(_NODE):
            target = _Target({"target": cursor.part(found)}, found[1])
        else:
            levels.append((target, cursor.take("devices")))
    if levels and _untargeted(levels[0][0]):
        # All levels hold for every node that the CIB has by now, whatever targets follow.
        nodes = [_Target({"target": Value(node)}, node) for node in cursor.dialect.nodes]
        levels = [(node, number) for node in nodes for _, number in levels]
    counts: dict[str, int] = {}
    for target, number in levels:
        index = counts[target.counted] = counts.get(target.counted, 0) + 1
        made.children.append(_level(cursor, target, index, number))
    return made


def _untargeted(target: _Target) -> bool:
    return target.counted == _NO_TARGET and set(target.attributes) <= {"target"}


def _level(cursor: Cursor, target: _Target, index: int, number: int) -> Element:
    word = cursor.words[number]
    level = Element("fencing-level", cursor.source, word.start, word.end)
    if "target" in target.attributes:
        level.attributes.update(target.attributes)
    level.attributes["index"] = Value(str(index))
    level.attributes["devices"] = cursor.whole(number)
    level.attributes.update(target.attributes)
    return level


# `alert ID PATH [attributes ...] [meta ...] [select ...] [to RECIPIENT ...]`.

_ANY = re.compile(r".*")
_SELECTED = ("nodes", "fencing", "resources", "attributes")
_ENDS = frozenset(("attributes", "meta", "to", "select"))
_RECIPIENT_ENDS = frozenset(("attributes", "meta", "to"))
_FORM = "attributes ... | meta ... | select ... | to RECIPIENT"


def read_alert(cursor: Cursor) -> Element:
    made = cursor.begin("alert", 0)
    made.attributes["id"] = cursor.identifier()
    cursor.need(_ANY, "the path of the agent")
    made.attributes["path"] = cursor.whole()
    cursor.end_head(made)
    cursor.describe(made)
    recipients = 0
    while cursor.more:
        text = cursor.text
        if text in ATTRIBUTES:
            read_sections(cursor, made, ATTRIBUTES, ends=_ENDS)
        elif text == "select":
            _read_selection(cursor, made)
        elif cursor.keyword("to"):
            recipients += 1
            made.children.append(_read_recipient(cursor, made.id, recipients))
        else:
            cursor.missing("a part of an alert", _FORM)
    return made


def _read_selection(cursor: Cursor, alert: Element) -> None:
    first = cursor.at
    cursor.at += 1
    select: Element | None = None
    while cursor.text in _SELECTED:
        at = cursor.at
        name = cursor.text
        cursor.at += 1
        if name == "attributes" and not cursor.keyword("{"):
            # Without braces it is taken for a list of attributes of the alert.
            cursor.at = at
            break
        if select is None:
            select = cursor.begin("select", first)
            alert.children.append(select)
        selected = cursor.begin(f"select_{name}", at)
        select.children.append(selected)
        if name == "attributes":
            while cursor.text != "}":
                selected.children.append(_attribute(cursor))
            cursor.at += 1
        cursor.end(selected)
        cursor.end(select)


def _attribute(cursor: Cursor) -> Element:
    value = cursor.identifier("the name of an attribute, or '}',")
    made = cursor.begin("attribute", cursor.at - 1)
    made.attributes["name"] = value
    return made


def _read_recipient(cursor: Cursor, alert: str, number: int) -> Element:
    first = cursor.at - 1
    braced = cursor.keyword("{")
    made = cursor.begin("recipient", first)
    made.attributes["id"] = Value(f"{alert}-recipient-{number}")
    made.attributes["value"] = cursor.whole(cursor.take("a recipient", "to RECIPIENT"))
    made.head_end = made.end = cursor.words[cursor.at - 1].end
    cursor.describe(made)
    ends = _RECIPIENT_ENDS | {"}"} if braced else _RECIPIENT_ENDS
    read_sections(cursor, made, ATTRIBUTES, ends=ends)
    if braced and not cursor.keyword("}"):
        cursor.missing("the closing '}'", "to { RECIPIENT ... }")
    return cursor.end(made)


# Access rights: `role`, `acl_target`, `acl_group`, and the older `user`.

_RIGHTS = ("read", "write", "deny")
_RIGHT = re.compile("|".join(_RIGHTS), re.IGNORECASE)
_ROLE = re.compile(r"role:(.+)", re.IGNORECASE)
_SPECIFICATION = re.compile(r"([^:]+)(?::(.+))?")
_KINDS = {
    "xpath": "xpath",
    "ref": "reference",
    "reference": "reference",
    "tag": "object-type",
    "type": "object-type",
    "attr": "attribute",
    "attribute": "attribute",
}
_OLD = ("xpath", "ref", "tag", "attribute")


def read_target(cursor: Cursor) -> Element:
    return _read_assigned(cursor, "acl_target")


def read_acl_group(cursor: Cursor) -> Element:
    return _read_assigned(cursor, "acl_group")


def _read_assigned(cursor: Cursor, tag: str) -> Element:
    made = cursor.begin_object(tag)
    while cursor.more:
        made.children.append(_named(cursor, "role", cursor.identifier("the id of a role")))
    return made


def read_user(cursor: Cursor) -> Element:
    made = cursor.begin_object("acl_user")
    while cursor.more:
        if found := cursor.match(_ROLE):
            made.children.append(_named(cursor, "role_ref", cursor.part(found)))
        else:
            made.children.append(_read_old_right(cursor))
    return made


def read_role(cursor: Cursor) -> Element:
    made = cursor.begin_object("acl_role")
    if not cursor.dialect.lists.permissions:
        while cursor.more:
            made.children.append(_read_old_right(cursor))
        return made
    cursor.describe(made)
    while cursor.more:
        made.children.extend(_read_permission(cursor))
    return made


def _named(cursor: Cursor, tag: str, id: Value) -> Element:
    made = cursor.begin(tag, cursor.at - 1)
    made.attributes["id"] = id
    return made


def _read_permission(cursor: Cursor) -> list[Element]:
    """One right and its specifications: an element for each kind of object, none without one."""
    first = cursor.at
    right = cursor.need(_RIGHT, "a right", one_of(_RIGHTS))
    head: dict[str, Value] = {}
    kind = cursor.whole()
    head["kind"] = kind.with_text(right[0].lower())
    if id := cursor.head_id():
        head["id"] = id
    model = cursor.begin("acl_permission", first)
    cursor.describe(model)
    head.update(model.attributes)
    specified = _read_specifications(cursor)
    cursor.end(model)
    made: list[Element] = []
    for name in ("xpath", "reference", "object-type"):
        if name in specified:
            element = Element(model.tag, model.source, model.start, model.end, model.head_end)
            element.attributes.update(head)
            element.attributes[name] = specified[name]
            made.append(element)
    if "attribute" in specified:
        if "object-type" not in specified:
            message = "an attribute requires the type of its element"
            cursor.fail(message, "type:TAG attr:NAME", cursor.at - 1)
        made[-1].attributes["attribute"] = specified["attribute"]
    return made


def _read_specifications(cursor: Cursor) -> dict[str, Value]:
    """The last one of each kind counts."""
    found: dict[str, Value] = {}
    while cursor.more:
        kind = cursor.text.partition(":")[0]
        if kind not in _KINDS and kind not in SHORTCUTS:
            break
        match = cursor.need(_SPECIFICATION, "complete", f"{kind}:...")
        value = cursor.part_if(match, 2)
        if kind in SHORTCUTS:
            xpath = expand(kind, value.text if value else None)
            if xpath is None:
                _no_shortcut(cursor, kind, value)
            value = (value or cursor.whole()).with_text(xpath)
            found["xpath"] = value
        elif value is None:
            cursor.fail(f"'{kind}' has no value", f"{kind}:...", cursor.at - 1)
        else:
            found[_KINDS[kind]] = value
    return found


def _no_shortcut(cursor: Cursor, kind: str, value: Value | None) -> NoReturn:
    number = cursor.at - 1
    if value is None:
        cursor.fail(f"'{kind}' has no value", f"{kind}:NAME", number)
    cursor.crash(f"'{cursor.texts[number]}' has too many parts for '{kind}'", number)


def _read_old_right(cursor: Cursor) -> Element:
    """A right as CIBs before 2.0 have it: the right is the element."""
    right = cursor.need(_RIGHT, "a right", one_of(_RIGHTS))
    made = cursor.begin(right[0].lower(), cursor.at - 1)
    allowed = list(_OLD)
    while cursor.more:
        kind, colon, rest = cursor.text.partition(":")
        text = rest
        if kind in SHORTCUTS:
            expanded = expand(kind, rest if colon else None)
            kind, colon, text = "xpath", ":" if expanded is not None else "", expanded or ""
        if not colon or kind not in allowed:
            break
        at = cursor.at
        value = cursor.piece(at, len(cursor.text) - len(rest), len(cursor.text))
        cursor.at += 1
        made.attributes[kind] = value.with_text(text)
        allowed.remove(kind)
        if kind == "attribute":
            break
        for other in ("ref", "tag") if kind == "xpath" else ("xpath",):
            if other in allowed:
                allowed.remove(other)
    return cursor.end(made)


# Shortcuts for XPaths in access rights: `meta:RSC:NAME` and their kin.

_RESOURCE = "//primitive[@id='{}']"
_NAME = "/nvpair[@name='{}']"
SHORTCUTS: dict[str, tuple[str, ...]] = {
    "meta": (f"{_RESOURCE}/meta_attributes", _NAME),
    "params": (f"{_RESOURCE}/instance_attributes", _NAME),
    "utilization": (f"{_RESOURCE}/utilization",),
    "location": ("//rsc_location[@id='cli-prefer-{}' and @rsc='{}']",),
    "property": ("//crm_config/cluster_property_set", _NAME),
    "nodeattr": ("//nodes/node/instance_attributes", _NAME),
    "nodeutil": ("//nodes/node/utilization", "[@uname='{}']"),
    "node": ("//nodes/node", "[@uname='{}']"),
    "status": ("/cib/status",),
    "cib": ("/cib",),
}
"""The steps of the path; each `{}` takes the next part behind the shortcut's colon."""


def expand(name: str, argument: str | None) -> str | None:
    """The XPath, or None if the shortcut needs an argument or has no place for all of them."""
    steps = SHORTCUTS[name]
    if argument is None:
        return None if "{}" in steps[0] else steps[0]
    path = ""
    left = list(steps)
    for part in argument.split(":"):
        while left and "{}" not in left[0]:
            path += left.pop(0)
        if not left:
            return None
        path += left.pop(0).replace("{}", part)
    # The shell takes the backslashes out of its templates, and of the arguments with them.
    return path.replace("\\", "")
