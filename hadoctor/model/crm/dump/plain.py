"""Quickly recognises plain objects, which are certain to read back unchanged.

The shell prints an object in the crm language only if that text reads back to the same XML. Reading
everything back is slow. An object is plain if it has only known attributes and children, ids everywhere,
and only values that survive quoting. All other objects go through `round_trip`."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping

from hadoctor.model.crm.dialect import node_types
from hadoctor.model.crm.dump.printing import PrintContext
from hadoctor.model.crm.dump.resources import CONTAINER_LISTS, NODE_LISTS, PRIMITIVE_LISTS
from hadoctor.model.crm.dump.tree import TreeNode
from hadoctor.model.crm.object_kinds import MEMBERS
from hadoctor.model.pacemaker.agents import ocf_providers

NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]*\Z")
WORD = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*\Z")
SET_ID = re.compile(r"[A-Za-z_][A-Za-z0-9_-]*\Z")
"""The id of a set of properties or defaults."""
VALUE = re.compile(r"[ -\[\]-~]*\Z")
"""Printable ASCII characters except the backslash, which the shell prints without escaping it."""
AGENT = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.@/-]*\Z")
SCORE = re.compile(r"[+-]?(?:INFINITY|[0-9]+)\Z")
COMMENT = re.compile(r"#[ -~]*\Z")

PAIR_ATTRIBUTES = frozenset({"id", "name", "value"})
OPERATION_ATTRIBUTES = frozenset(
    {"id", "interval", "name"}
    | {"enabled", "interval-origin", "on-fail", "record-pending", "role", "start-delay", "timeout"}
)
OPERATION_LISTS = frozenset({"instance_attributes", "meta_attributes"})
LIST_KEYWORDS = frozenset({"params", "meta"})
ROLES = frozenset({"Started", "Stopped", "Master", "Slave"})
"""The roles that all schemas know. Support for the newer roles depends on the schema."""
NEWER_ROLES = frozenset({"Promoted", "Unpromoted"})
"""Whether these roles read back unchanged depends on the schema, so an object with one is not plain."""
ACTIONS = frozenset({"start", "stop", "promote", "demote"})


def is_plain(node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]) -> bool:
    """Returns True if the object is certain to read back unchanged, and False if that is unknown.

    `resources` holds the objects among which the members of groups and clones are looked up."""
    # Each comment must be printable ASCII that ends in neither a space nor a backslash.
    if node.comments is not None and not all(
        COMMENT.match(comment.text) and comment.text[-1] not in " \\" for comment in node.comments
    ):
        return False
    test = _TESTS_BY_TAG.get(node.tag)
    return test is not None and test(node, context, resources)


def _has_plain_attributes(node: TreeNode, allowed: frozenset[str]) -> bool:
    """Returns whether the element has an ordinary id, only the `allowed` attributes, and a plain
    description if any."""
    attributes = node.attributes
    identity = attributes.get("id")
    if identity is None or not NAME.match(identity) or not attributes.keys() <= allowed:
        return False
    description = attributes.get("description")
    return description is None or (description != "" and _is_plain_value(description))


def _is_plain_value(value: str) -> bool:
    """Returns whether a value survives quoting. A value that ends in a colon can make a pair look like a
    score."""
    return VALUE.match(value) is not None and value[-1:] != ":"


def _is_plain_pair(node: TreeNode) -> bool:
    attributes = node.attributes
    return (
        node.tag == "nvpair"
        and attributes.keys() == PAIR_ATTRIBUTES
        and WORD.match(attributes["name"]) is not None
        and _is_plain_value(attributes["value"])
        and attributes["value"] not in NEWER_ROLES
        and not node.children
        and node.comments is None
    )


def _is_plain_list(node: TreeNode) -> bool:
    """Returns whether an attribute list has only plain pairs, and no rules, score or references."""
    if len(node.attributes) != 1 or node.comments is not None:
        return False
    identity = node.attributes.get("id")
    if identity is None or not NAME.match(identity):
        return False
    return all(_is_plain_pair(child) for child in node.children)


_NODE_ATTRIBUTES = frozenset({"id", "uname", "type", "description"})


def _is_plain_node(
    node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]
) -> bool:
    attributes = node.attributes
    identity, name = attributes.get("id"), attributes.get("uname")
    if (
        not identity
        or not name
        or not attributes.keys() <= _NODE_ATTRIBUTES
        or not WORD.match(name)
    ):
        return False
    if identity != name and not re.match(r"[A-Za-z0-9_-]+\Z", identity):
        return False
    kind = attributes.get("type")
    # The first of `node_types` is the default. The shell does not print it, so it would not read back.
    if kind is not None and kind not in node_types(context.crmsh)[1:]:
        return False
    description = attributes.get("description")
    if description is not None and (not description or not _is_plain_value(description)):
        return False
    return all(child.tag in NODE_LISTS and _is_plain_list(child) for child in node.children)


_PRIMITIVE_ATTRIBUTES = frozenset({"id", "class", "provider", "type", "description"})
_TEMPLATE_USER_ATTRIBUTES = frozenset({"id", "template", "description"})


def _is_plain_primitive(
    node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]
) -> bool:
    has_template = node.tag == "primitive" and "template" in node.attributes
    if not _has_plain_attributes(
        node, _TEMPLATE_USER_ATTRIBUTES if has_template else _PRIMITIVE_ATTRIBUTES
    ):
        return False
    if has_template:
        if not NAME.match(node.attributes["template"]):
            return False
    elif not _is_plain_agent(node.attributes):
        return False
    has_operations = False
    for child in node.children:
        if child.tag == "operations":
            if has_operations or not _are_plain_operations(child):
                return False
            has_operations = True
        elif child.tag not in PRIMITIVE_LISTS or not _is_plain_list(child):
            return False
    return True


def _is_plain_agent(attributes: Mapping[str, str]) -> bool:
    """Returns whether the printed name reads back as the same agent.

    An agent of the provider heartbeat is printed by its type alone. When such a name is read back, it becomes
    a fence agent if it starts with `fence_`. Otherwise it gets the provider heartbeat, unless only other
    providers have an agent of that type."""
    agent_type, standard = attributes.get("type"), attributes.get("class")
    provider = attributes.get("provider")
    if (
        agent_type is None
        or standard is None
        or not AGENT.match(agent_type)
        or not WORD.match(standard)
    ):
        return False
    if standard != "ocf":
        return provider is None
    if provider is None or not WORD.match(provider):
        return False
    if provider != "heartbeat":
        return True
    if agent_type.startswith("fence_"):
        return False
    providers = ocf_providers(agent_type)
    return not providers or "heartbeat" in providers


def _are_plain_operations(node: TreeNode) -> bool:
    if node.comments is not None or not node.children:
        return False
    for name, value in node.attributes.items():
        if name != "id" or not NAME.match(value):
            return False
    for child in node.children:
        attributes = child.attributes
        if (
            child.tag != "op"
            or child.comments is not None
            or not attributes.keys() <= OPERATION_ATTRIBUTES
        ):
            return False
        if not ("id" in attributes and "name" in attributes and "interval" in attributes):
            return False
        if not WORD.match(attributes["name"]) or not all(map(_is_plain_value, attributes.values())):
            return False
        if attributes.get("role") in NEWER_ROLES:
            return False
        if not all(part.tag in OPERATION_LISTS and _is_plain_list(part) for part in child.children):
            return False
    return True


_CONTAINER_ATTRIBUTES = frozenset({"id", "description"})


def _is_plain_container(
    node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]
) -> bool:
    if not _has_plain_attributes(node, _CONTAINER_ATTRIBUTES):
        return False
    member_count = 0
    for child in node.children:
        if child.tag in MEMBERS:
            identity = child.attributes.get("id", "")
            if resources.get(identity) is not child or not NAME.match(identity):
                return False
            # In a `group` statement, a member named `params` or `meta` would be read as that keyword.
            if node.tag == "group" and (
                child.tag != "primitive" or identity.lower() in LIST_KEYWORDS
            ):
                return False
            member_count += 1
        elif child.tag not in CONTAINER_LISTS or not _is_plain_list(child):
            return False
    return member_count == 1 or (node.tag == "group" and member_count > 0)


def _is_plain_tag(node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]) -> bool:
    return (
        _has_plain_attributes(node, frozenset({"id"}))
        and len(node.children) > 0
        and all(
            child.tag == "obj_ref"
            and len(child.attributes) == 1
            and NAME.match(child.attributes.get("id", "")) is not None
            and not child.children
            and child.comments is None
            for child in node.children
        )
    )


def _is_plain_constraint(
    node: TreeNode, allowed: frozenset[str], required: tuple[str, ...]
) -> bool:
    """Returns whether a constraint has no sets or rules, and a plain name in each of the `required`
    attributes."""
    if node.children or not _has_plain_attributes(node, allowed):
        return False
    attributes = node.attributes
    return all(NAME.match(attributes.get(name, "")) is not None for name in required)


def _is_unset_or_in(node: TreeNode, name: str, words: frozenset[str]) -> bool:
    value = node.attributes.get(name)
    return value is None or value in words


_LOCATION_ATTRIBUTES = frozenset({"id", "rsc", "score", "node", "role", "resource-discovery"})


def _is_plain_location(
    node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]
) -> bool:
    return (
        _is_plain_constraint(node, _LOCATION_ATTRIBUTES, ("rsc",))
        and WORD.match(node.attributes.get("node", "")) is not None
        and SCORE.match(node.attributes.get("score", "")) is not None
        and _is_unset_or_in(node, "role", ROLES)
        and _is_unset_or_in(node, "resource-discovery", frozenset({"always", "never", "exclusive"}))
    )


_COLOCATION_ATTRIBUTES = frozenset({"id", "score", "rsc", "with-rsc", "rsc-role", "with-rsc-role"})


def _is_plain_colocation(
    node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]
) -> bool:
    return (
        _is_plain_constraint(node, _COLOCATION_ATTRIBUTES, ("rsc", "with-rsc"))
        and SCORE.match(node.attributes.get("score", "")) is not None
        and _is_unset_or_in(node, "rsc-role", ROLES)
        and _is_unset_or_in(node, "with-rsc-role", ROLES)
    )


_ORDER_ATTRIBUTES = frozenset(
    {"id", "first", "then", "first-action", "then-action", "kind", "symmetrical"}
)


def _is_plain_order(
    node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]
) -> bool:
    return (
        _is_plain_constraint(node, _ORDER_ATTRIBUTES, ("first", "then"))
        and _is_unset_or_in(node, "first-action", ACTIONS)
        and _is_unset_or_in(node, "then-action", ACTIONS)
        and _is_unset_or_in(node, "kind", frozenset({"Mandatory", "Optional", "Serialize"}))
        and _is_unset_or_in(node, "symmetrical", frozenset({"true", "false"}))
    )


def _is_plain_option_set(
    node: TreeNode, context: PrintContext, resources: Mapping[str, TreeNode]
) -> bool:
    attributes = node.attributes
    return (
        len(attributes) == 1
        and SET_ID.match(attributes.get("id", "")) is not None
        and all(_is_plain_pair(child) for child in node.children)
    )


_TESTS_BY_TAG: dict[str, Callable[[TreeNode, PrintContext, Mapping[str, TreeNode]], bool]] = {
    "node": _is_plain_node,
    "template": _is_plain_primitive,
    "primitive": _is_plain_primitive,
    "group": _is_plain_container,
    "clone": _is_plain_container,
    "master": _is_plain_container,
    "tag": _is_plain_tag,
    "rsc_location": _is_plain_location,
    "rsc_colocation": _is_plain_colocation,
    "rsc_order": _is_plain_order,
    "cluster_property_set": _is_plain_option_set,
    "meta_attributes": _is_plain_option_set,
}
