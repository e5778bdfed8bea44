"""Reads the crm statements about the whole cluster: nodes, settings, tags, fencing levels, alerts and
ACLs.

A `Cursor` steps through the words of a statement, and `cursor.at` is the index of the current word. Its
methods `fail`, `crash`, `unknown` and `raise_missing` raise StatementError. `cursor.dialect` has the release
of the crm shell ("the shell"); its `session` is true for typed or scripted input, as opposed to a file."""

from __future__ import annotations

import re
from typing import NamedTuple, NoReturn

from hadoctor.model.crm.dialect import node_types
from hadoctor.model.crm.reading.cursor import Cursor, one_of, read_pairs
from hadoctor.model.crm.reading.resources import ALERT_LISTS, NODE_LISTS, read_sections
from hadoctor.model.crm.reading.rules import read_rules
from hadoctor.syntax.element import Element, Value

# `node [ID:] UNAME[:TYPE] [description=TEXT] [attributes ...] [utilization ...]`.


def read_node(cursor: Cursor) -> Element:
    id = cursor.head_id()
    types = "|".join(node_types(cursor.dialect.crmsh))
    uname = re.compile(rf"([^:]+)(?::({types}))?", re.IGNORECASE)
    match = cursor.take_matching(uname, "the name of a node", f"UNAME[:{types}]")
    node = cursor.begin("node", 0)
    if id is not None and id.text:
        node.attributes["id"] = id
    node.attributes["uname"] = cursor.group_as_value(match)
    if type := cursor.optional_group_as_value(match, 2):
        node.attributes["type"] = type
    cursor.read_description(node)
    read_sections(cursor, node, NODE_LISTS, "attributes")
    return node


# `property`, `rsc_defaults` and `op_defaults`: `[ID:] [RULE] {NAME=VALUE}`.

_NO_TERMINATORS: frozenset[str] = frozenset()


def read_properties(cursor: Cursor) -> Element:
    return _read_option_set(cursor, cursor.begin("cluster_property_set", 0))


def read_defaults(cursor: Cursor) -> Element:
    """Reads `rsc_defaults` or `op_defaults`. The keyword is the element's tag, and the set is its child."""
    section = cursor.begin(cursor.texts[0].lower(), 0)
    nvset = _read_option_set(cursor, cursor.begin("meta_attributes", 0))
    section.children.append(nvset)
    return section


def _read_option_set(cursor: Cursor, nvset: Element) -> Element:
    if id := cursor.head_id():
        nvset.attributes["id"] = id
    # This is `$id=ID` or `$id-ref=ID`, as the name of the attribute and its value.
    elif id_attribute := cursor.id_or_reference():
        nvset.attributes[id_attribute[0]] = id_attribute[1]
    nvset.head_end = max(nvset.head_end, cursor.words[cursor.at - 1].end)
    nvset.children.extend(read_rules(cursor))
    if cursor.dialect.session:
        nvset.children.extend(
            read_pairs(cursor, _NO_TERMINATORS, allow_bare_names=False, allow_empty_values=False)
        )
    else:
        nvset.children.extend(read_pairs(cursor))
    return cursor.end(nvset)


# `tag ID[:] REFERENCE {REFERENCE}`.

_TAG_ID = re.compile(r"([a-zA-Z_][^\s:]*):?")


def read_tag(cursor: Cursor) -> Element:
    tag = cursor.begin("tag", 0)
    match = cursor.take_matching(_TAG_ID, "the id of a tag")
    tag.attributes["id"] = cursor.group_as_value(match)
    cursor.end_head(tag)
    while cursor.has_more:
        value = cursor.resource()
        reference = cursor.begin("obj_ref", cursor.at - 1)
        reference.attributes["id"] = value
        tag.children.append(reference)
    return tag


# `fencing_topology [TARGET] DEVICES ...`.

_ATTRIBUTE_TARGET = re.compile(r"attr:([\w-]+)=([\w-]+)", re.IGNORECASE)
_PATTERN_TARGET = re.compile(r"pattern:(.+)", re.IGNORECASE)
_NODE_TARGET = re.compile(r"([^:]+):")
_NO_TARGET = "@@"
"""The placeholder for an omitted target. Writing `@@` as the target has the same effect as omitting it."""


class _FencingTarget(NamedTuple):
    """The target of a fencing level. `attributes` name it in the CIB."""

    attributes: dict[str, Value]
    numbering_key: str
    """The key under which the shell numbers the levels: the node, the pattern, or the name of the node
    attribute without its value."""


def read_topology(cursor: Cursor) -> Element:
    topology = cursor.begin("fencing-topology", 0)
    target = _FencingTarget({}, _NO_TARGET)
    # Each level is a target and the index of the word that lists its devices.
    levels: list[tuple[_FencingTarget, int]] = []
    while cursor.has_more:
        if match := cursor.match(_ATTRIBUTE_TARGET):
            name, value = cursor.group_as_value(match), cursor.group_as_value(match, 2)
            target = _FencingTarget({"target-attribute": name, "target-value": value}, match[1])
        elif match := cursor.match(_PATTERN_TARGET):
            target = _FencingTarget({"target-pattern": cursor.group_as_value(match)}, match[1])
        elif match := cursor.match(_NODE_TARGET):
            target = _FencingTarget({"target": cursor.group_as_value(match)}, match[1])
        else:
            levels.append((target, cursor.take("devices")))
    if levels and _is_omitted(levels[0][0]):
        # The levels apply to every node that the CIB has so far, whatever targets follow.
        nodes = [_FencingTarget({"target": Value(node)}, node) for node in cursor.dialect.nodes]
        levels = [(node, number) for node in nodes for _, number in levels]
    counts: dict[str, int] = {}
    for target, number in levels:
        index = counts[target.numbering_key] = counts.get(target.numbering_key, 0) + 1
        topology.children.append(_new_level(cursor, target, index, number))
    return topology


def _is_omitted(target: _FencingTarget) -> bool:
    return target.numbering_key == _NO_TARGET and set(target.attributes) <= {"target"}


def _new_level(cursor: Cursor, target: _FencingTarget, index: int, number: int) -> Element:
    """Returns a `<fencing-level>` whose devices are the word with the index `number`."""
    word = cursor.words[number]
    level = Element("fencing-level", cursor.source, word.start, word.end)
    # This keeps the shell's order of attributes: `target` comes first, but the other kinds of target last.
    if "target" in target.attributes:
        level.attributes.update(target.attributes)
    level.attributes["index"] = Value(str(index))
    level.attributes["devices"] = cursor.word_as_value(number)
    level.attributes.update(target.attributes)
    return level


# `alert ID PATH [attributes ...] [meta ...] [select ...] [to RECIPIENT ...]`.

_ANY_WORD = re.compile(r".*")
_EVENT_TYPES = ("nodes", "fencing", "resources", "attributes")
_ALERT_TERMINATORS = frozenset(("attributes", "meta", "to", "select"))
_RECIPIENT_TERMINATORS = frozenset(("attributes", "meta", "to"))
_ALERT_FORM = "attributes ... | meta ... | select ... | to RECIPIENT"


def read_alert(cursor: Cursor) -> Element:
    alert = cursor.begin("alert", 0)
    alert.attributes["id"] = cursor.identifier()
    cursor.take_matching(_ANY_WORD, "the path of the agent")
    alert.attributes["path"] = cursor.word_as_value()
    cursor.end_head(alert)
    cursor.read_description(alert)
    recipients = 0
    while cursor.has_more:
        text = cursor.text
        if text in ALERT_LISTS:
            read_sections(cursor, alert, ALERT_LISTS, ends=_ALERT_TERMINATORS)
        elif text == "select":
            _read_selection(cursor, alert)
        elif cursor.keyword("to"):
            recipients += 1
            alert.children.append(_read_recipient(cursor, alert.id, recipients))
        else:
            cursor.raise_missing("a part of an alert", _ALERT_FORM)
    return alert


def _read_selection(cursor: Cursor, alert: Element) -> None:
    first = cursor.at
    cursor.at += 1
    select: Element | None = None
    while cursor.text in _EVENT_TYPES:
        at = cursor.at
        name = cursor.text
        cursor.at += 1
        if name == "attributes" and not cursor.keyword("{"):
            # Without braces, the shell reads the word as the start of the alert's own attribute list.
            cursor.at = at
            break
        if select is None:
            select = cursor.begin("select", first)
            alert.children.append(select)
        selected = cursor.begin(f"select_{name}", at)
        select.children.append(selected)
        if name == "attributes":
            while cursor.text != "}":
                selected.children.append(_read_selected_attribute(cursor))
            cursor.at += 1
        cursor.end(selected)
        cursor.end(select)


def _read_selected_attribute(cursor: Cursor) -> Element:
    value = cursor.identifier("the name of an attribute, or '}',")
    attribute = cursor.begin("attribute", cursor.at - 1)
    attribute.attributes["name"] = value
    return attribute


def _read_recipient(cursor: Cursor, alert_id: str, number: int) -> Element:
    first = cursor.at - 1
    braced = cursor.keyword("{")
    recipient = cursor.begin("recipient", first)
    recipient.attributes["id"] = Value(f"{alert_id}-recipient-{number}")
    recipient.attributes["value"] = cursor.word_as_value(cursor.take("a recipient", "to RECIPIENT"))
    recipient.head_end = recipient.end = cursor.words[cursor.at - 1].end
    cursor.read_description(recipient)
    ends = _RECIPIENT_TERMINATORS | {"}"} if braced else _RECIPIENT_TERMINATORS
    read_sections(cursor, recipient, ALERT_LISTS, ends=ends)
    if braced and not cursor.keyword("}"):
        cursor.raise_missing("the closing '}'", "to { RECIPIENT ... }")
    return cursor.end(recipient)


# Access rights: `role`, `acl_target`, `acl_group`, and the older `user`.

_RIGHTS = ("read", "write", "deny")
_RIGHT = re.compile("|".join(_RIGHTS), re.IGNORECASE)
_ROLE = re.compile(r"role:(.+)", re.IGNORECASE)
_SPECIFICATION = re.compile(r"([^:]+)(?::(.+))?")
_SPECIFICATION_ATTRIBUTES = {
    "xpath": "xpath",
    "ref": "reference",
    "reference": "reference",
    "tag": "object-type",
    "type": "object-type",
    "attr": "attribute",
    "attribute": "attribute",
}
_LEGACY_SPECIFICATIONS = ("xpath", "ref", "tag", "attribute")


def read_acl_target(cursor: Cursor) -> Element:
    return _read_user_or_group(cursor, "acl_target")


def read_acl_group(cursor: Cursor) -> Element:
    return _read_user_or_group(cursor, "acl_group")


def _read_user_or_group(cursor: Cursor, tag: str) -> Element:
    """Reads an ACL user or group with the roles that are assigned to it."""
    element = cursor.begin_object(tag)
    while cursor.has_more:
        element.children.append(
            _new_role_reference(cursor, "role", cursor.identifier("the id of a role"))
        )
    return element


def read_user(cursor: Cursor) -> Element:
    user = cursor.begin_object("acl_user")
    while cursor.has_more:
        if match := cursor.match(_ROLE):
            user.children.append(
                _new_role_reference(cursor, "role_ref", cursor.group_as_value(match))
            )
        else:
            user.children.append(_read_legacy_right(cursor))
    return user


def read_role(cursor: Cursor) -> Element:
    role = cursor.begin_object("acl_role")
    # Schemas before 2.0 have no `<acl_permission>`.
    if not cursor.dialect.schema_values.has_acl_permission:
        while cursor.has_more:
            role.children.append(_read_legacy_right(cursor))
        return role
    cursor.read_description(role)
    while cursor.has_more:
        role.children.extend(_read_permission(cursor))
    return role


def _new_role_reference(cursor: Cursor, tag: str, id: Value) -> Element:
    """Returns an element with the given id, located at the word that was taken last."""
    element = cursor.begin(tag, cursor.at - 1)
    element.attributes["id"] = id
    return element


def _read_permission(cursor: Cursor) -> list[Element]:
    """Reads one right and its specifications. Returns an `<acl_permission>` for each xpath, reference or
    object type, and none if there is no such specification."""
    first = cursor.at
    right = cursor.take_matching(_RIGHT, "a right", one_of(_RIGHTS))
    common: dict[str, Value] = {}
    kind = cursor.word_as_value()
    common["kind"] = kind.with_text(right[0].lower())
    if id := cursor.head_id():
        common["id"] = id
    prototype = cursor.begin("acl_permission", first)
    cursor.read_description(prototype)
    common.update(prototype.attributes)
    specified = _read_specifications(cursor)
    cursor.end(prototype)
    permissions: list[Element] = []
    for name in ("xpath", "reference", "object-type"):
        if name in specified:
            element = Element(
                prototype.tag, prototype.source, prototype.start, prototype.end, prototype.head_end
            )
            element.attributes.update(common)
            element.attributes[name] = specified[name]
            permissions.append(element)
    if "attribute" in specified:
        if "object-type" not in specified:
            message = "an attribute requires the type of its element"
            cursor.fail(message, "type:TAG attr:NAME", cursor.at - 1)
        permissions[-1].attributes["attribute"] = specified["attribute"]
    return permissions


def _read_specifications(cursor: Cursor) -> dict[str, Value]:
    """Reads the specifications of a right, such as `xpath:...`, by attribute name. The last one of each
    kind wins."""
    specified: dict[str, Value] = {}
    while cursor.has_more:
        kind = cursor.text.partition(":")[0]
        if kind not in _SPECIFICATION_ATTRIBUTES and kind not in SHORTCUTS:
            break
        match = cursor.take_matching(_SPECIFICATION, "complete", f"{kind}:...")
        value = cursor.optional_group_as_value(match, 2)
        if kind in SHORTCUTS:
            xpath = expand_shortcut(kind, value.text if value else None)
            if xpath is None:
                _reject_shortcut(cursor, kind, value)
            value = (value or cursor.word_as_value()).with_text(xpath)
            specified["xpath"] = value
        elif value is None:
            cursor.fail(f"'{kind}' has no value", f"{kind}:...", cursor.at - 1)
        else:
            specified[_SPECIFICATION_ATTRIBUTES[kind]] = value
    return specified


def _reject_shortcut(cursor: Cursor, kind: str, value: Value | None) -> NoReturn:
    """Raises StatementError for a shortcut that has too few or too many arguments."""
    number = cursor.at - 1
    if value is None:
        cursor.fail(f"'{kind}' has no value", f"{kind}:NAME", number)
    cursor.crash(f"'{cursor.texts[number]}' has too many parts for '{kind}'", number)


def _read_legacy_right(cursor: Cursor) -> Element:
    """Reads a right in the form of schemas before 2.0, where `read`, `write` or `deny` is the element's
    tag."""
    right = cursor.take_matching(_RIGHT, "a right", one_of(_RIGHTS))
    element = cursor.begin(right[0].lower(), cursor.at - 1)
    allowed = list(_LEGACY_SPECIFICATIONS)
    while cursor.has_more:
        kind, colon, argument = cursor.text.partition(":")
        text = argument
        if kind in SHORTCUTS:
            expanded = expand_shortcut(kind, argument if colon else None)
            # A shortcut counts as `xpath:...`. An invalid one gets no colon, which ends the loop.
            kind, colon, text = "xpath", ":" if expanded is not None else "", expanded or ""
        if not colon or kind not in allowed:
            break
        at = cursor.at
        value = cursor.slice_as_value(at, len(cursor.text) - len(argument), len(cursor.text))
        cursor.at += 1
        element.attributes[kind] = value.with_text(text)
        allowed.remove(kind)
        if kind == "attribute":
            break
        # An xpath cannot be combined with `ref` or `tag`.
        for excluded in ("ref", "tag") if kind == "xpath" else ("xpath",):
            if excluded in allowed:
                allowed.remove(excluded)
    return cursor.end(element)


# Shortcuts for XPaths in access rights, such as `meta:RSC:NAME`.

_RESOURCE_XPATH = "//primitive[@id='{}']"
_NVPAIR_XPATH = "/nvpair[@name='{}']"
SHORTCUTS: dict[str, tuple[str, ...]] = {
    "meta": (f"{_RESOURCE_XPATH}/meta_attributes", _NVPAIR_XPATH),
    "params": (f"{_RESOURCE_XPATH}/instance_attributes", _NVPAIR_XPATH),
    "utilization": (f"{_RESOURCE_XPATH}/utilization",),
    "location": ("//rsc_location[@id='cli-prefer-{}' and @rsc='{}']",),
    "property": ("//crm_config/cluster_property_set", _NVPAIR_XPATH),
    "nodeattr": ("//nodes/node/instance_attributes", _NVPAIR_XPATH),
    "nodeutil": ("//nodes/node/utilization", "[@uname='{}']"),
    "node": ("//nodes/node", "[@uname='{}']"),
    "status": ("/cib/status",),
    "cib": ("/cib",),
}
"""The steps of the XPath for each shortcut. Each `{}` is replaced by the next argument after the shortcut's
colon."""


def expand_shortcut(name: str, argument: str | None) -> str | None:
    """Returns the XPath for a shortcut, or None if the shortcut has too few or too many arguments."""
    steps = SHORTCUTS[name]
    if argument is None:
        return None if "{}" in steps[0] else steps[0]
    path = ""
    remaining = list(steps)
    for part in argument.split(":"):
        while remaining and "{}" not in remaining[0]:
            path += remaining.pop(0)
        if not remaining:
            return None
        path += remaining.pop(0).replace("{}", part)
    # The shell removes the backslashes from its templates, and with them those in the arguments.
    return path.replace("\\", "")
