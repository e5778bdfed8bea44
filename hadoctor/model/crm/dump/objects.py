"""The objects of a configuration in the order of the crm shell, each with the function that formats
it."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from hadoctor.model.crm.dump.resources import (
    description_lines,
    format_attribute_list,
    format_bundle,
    format_container,
    format_node,
    format_primitive,
    format_rule,
    format_score,
)
from hadoctor.model.crm.dump.tree import (
    PrintContext,
    TreeNode,
    UnprintableError,
    format_nvpair,
    format_pair,
    format_set_id,
    quote,
    require_value,
)
from hadoctor.model.crm.objects import KINDS

TRUE_VALUES = frozenset({"yes", "true", "on", "1"})


def format_location(node: TreeNode, context: PrintContext) -> list[str]:
    words = ["location", require_value(node.get("id"))]
    resource, pattern = node.get("rsc"), node.get("rsc-pattern")
    if resource is not None:
        words.append(resource)
    elif pattern is not None:
        words.append(f"/{pattern}/")
    elif node.has("resource_set"):
        words.append(f"{{ {' '.join(format_resource_sets(node, 'location'))} }}")
    else:
        raise UnprintableError
    for name in ("role", "resource-discovery"):
        if (value := node.get(name)) is not None:
            words.append(f"{name}={value}")
    if (preferred := node.get("node")) is not None:
        words.append(f"{format_score(node)}: {preferred}")
    lines = [" ".join(words), *description_lines(node)]
    lines.extend(f"rule {format_rule(child, context)}" for child in node.all("rule"))
    return lines


def format_colocation(node: TreeNode, context: PrintContext) -> list[str]:
    if node.has("resource_set"):
        words = format_resource_sets(node, "colocation")
    else:
        words = [_resource_with_role(node, "rsc"), _resource_with_role(node, "with-rsc")]
    if attribute := node.get("node-attribute"):
        words.append(f"node-attribute={attribute}")
    return _format_with_score("colocation", node, words)


def format_order(node: TreeNode, context: PrintContext) -> list[str]:
    if node.has("resource_set"):
        words = format_resource_sets(node, "order")
    else:
        words = [_resource_with_action(node, "first"), _resource_with_action(node, "then")]
    if symmetrical := node.get("symmetrical"):
        words.append(f"symmetrical={symmetrical}")
    return _format_with_score("order", node, words)


def _format_with_score(keyword: str, node: TreeNode, words: list[str]) -> list[str]:
    """Returns the lines of a colocation or order constraint: keyword, id, score or kind, and then
    `words`."""
    value = format_score(node) or node.get("kind")
    head = [keyword, require_value(node.get("id")), *([f"{value}:"] if value else [])]
    return [" ".join(head + words), *description_lines(node)]


def format_ticket(node: TreeNode, context: PrintContext) -> list[str]:
    words = (
        format_resource_sets(node, "rsc_ticket")
        if node.has("resource_set")
        else [_resource_with_role(node, "rsc")]
    )
    if policy := node.get("loss-policy"):
        words.append(f"loss-policy={policy}")
    head = ["rsc_ticket", require_value(node.get("id")), f"{node.get('ticket')}:"]
    return [" ".join(head + words), *description_lines(node)]


def _resource_with_role(node: TreeNode, name: str) -> str:
    return _qualified_resource(node, name, node.get(f"{name}-role"))


def _resource_with_action(node: TreeNode, name: str) -> str:
    return _qualified_resource(node, name, node.get(f"{name}-action"))


def _qualified_resource(node: TreeNode, name: str, qualifier: str | None) -> str:
    """Returns `RESOURCE[:QUALIFIER]` for the attribute `name`. The qualifier is a role, an action or an
    instance number."""
    qualifier = qualifier or node.get(f"{name}-instance")
    resource = node.get(name)
    if qualifier:
        return f"{resource}:{qualifier}"
    return require_value(resource)


def format_resource_sets(node: TreeNode, kind: str) -> list[str]:
    """Returns the words for the resource sets of a constraint. Sets that are not sequential are in
    brackets.

    The marker `_rsc_set_` comes first if the words would otherwise be read as the form without sets."""
    words: list[str] = []
    count = 0
    in_sequence = False
    for resource_set in node.all("resource_set"):
        sequential, required = (
            _is_enabled(resource_set, "sequential"),
            _is_enabled(resource_set, "require-all"),
        )
        in_sequence = sequential and required
        if not required:
            words.append("[")
        elif not sequential:
            words.append("(")
        qualifier = resource_set.get("role")
        if kind == "order":
            qualifier = resource_set.get("action") or qualifier
        for member in resource_set.all("resource_ref"):
            identity = require_value(member.get("id"))
            words.append(f"{identity}:{qualifier}" if qualifier else identity)
            count += 1
        if not required:
            if sequential:
                words.append(format_pair("sequential", "true"))
            words.append("]")
        elif not sequential:
            words.append(")")
    # The form without sets has one resource for a ticket, and two for a colocation or an order.
    if kind == "rsc_ticket":
        needs_marker = count <= 1
    else:
        needs_marker = kind != "location" and in_sequence and count <= 2
    return ["_rsc_set_", *words] if needs_marker else words


def _is_enabled(node: TreeNode, name: str) -> bool:
    """Returns a boolean attribute of a resource set. By default, sets are sequential and require all their
    members."""
    value = node.get(name)
    return True if value is None else value.lower() in TRUE_VALUES


DEFAULT_PROPERTY_SET_ID = "cib-bootstrap-options"
"""The id of a property set without one."""


def format_option_set(keyword: str, node: TreeNode, context: PrintContext) -> list[str]:
    """Returns the lines of a property set or a set of defaults: one line per rule and per pair."""
    identity = node.get("id")
    if not identity and node.tag == "cluster_property_set":
        identity = DEFAULT_PROPERTY_SET_ID
    lines = [f"{keyword} {format_set_id(require_value(identity))}", *description_lines(node)]
    for child in node.children:
        if child.tag == "nvpair":
            lines.append(format_nvpair(child, context))
        elif child.tag == "rule":
            lines.append(f"rule {format_rule(child, context)}")
    return lines


def format_properties(node: TreeNode, context: PrintContext) -> list[str]:
    return format_option_set("property", node, context)


def format_defaults(node: TreeNode, context: PrintContext) -> list[str]:
    return format_option_set(node.parent_tag, node, context)


def format_tag(node: TreeNode, context: PrintContext) -> list[str]:
    members = [require_value(child.get("id")) for child in node.children]
    return [" ".join(["tag", require_value(node.get("id")), *members]), *description_lines(node)]


def format_topology(node: TreeNode, context: PrintContext) -> list[str]:
    """Returns the lines of `fencing_topology`: the levels of each target, ordered by index. If all nodes
    have the same levels, the targets are left out."""
    levels: dict[tuple[str | None, ...], dict[str, str]] = {}
    for level in node.all("fencing-level"):
        index, devices = require_value(level.get("index")), require_value(level.get("devices"))
        levels.setdefault(_level_target(level), {})[index] = devices
    lists = {target: _format_devices(by_index) for target, by_index in levels.items()}
    # All targets have the same devices, and there are as many targets as nodes.
    if len(set(lists.values())) == 1 and len(lists) == len(context.nodes):
        return [f"fencing_topology {next(iter(lists.values()))}"]
    return [
        "fencing_topology",
        *(f"{_format_target(target)} {text}" for target, text in lists.items()),
    ]


def _level_target(level: TreeNode) -> tuple[str | None, ...]:
    """Returns the kind of a fencing level's target, followed by the values that identify the target."""
    pattern = level.get("target-pattern")
    if pattern is not None:
        return ("pattern", pattern)
    attribute = level.get("target-attribute")
    if attribute is not None:
        return ("attr", attribute, level.get("target-value"))
    return ("node", level.get("target"))


def _format_target(target: tuple[str | None, ...]) -> str:
    """Returns a result of `_level_target` as `NODE:`, `pattern:PATTERN` or `attr:NAME=VALUE`."""
    if target[0] == "node":
        return f"{require_value(target[1])}:"
    return f"{target[0]}:{'='.join(str(part) for part in target[1:])}"


def _format_devices(by_index: dict[str, str]) -> str:
    """Returns the devices of one target's levels, ordered by index.

    The shell converts each index to a number and back before it looks the level up, so it fails on `01`."""
    try:
        numbers = sorted(int(index) for index in by_index)
        return " ".join(by_index[str(number)] for number in numbers)
    except (ValueError, KeyError):
        raise UnprintableError from None


ALERT_LISTS = {"instance_attributes": "attributes", "meta_attributes": "meta"}


def format_alert(node: TreeNode, context: PrintContext) -> list[str]:
    head = f"alert {require_value(node.get('id'))} {quote(require_value(node.get('path')))}"
    lines = [head, *description_lines(node)]
    braces = _needs_braces(node)
    for child in node.children:
        if keyword := ALERT_LISTS.get(child.tag):
            lines.append(format_attribute_list(keyword, child, context))
        elif child.tag == "select":
            lines.append(_format_select(child))
        elif child.tag == "recipient":
            lines.append(_format_recipient(child, context, braces))
    return lines


def _needs_braces(node: TreeNode) -> bool:
    """Returns whether an attribute list of the alert follows a recipient, so that it could be mistaken for
    a list of that recipient."""
    after_recipient = False
    for child in node.children:
        if child.tag == "recipient":
            after_recipient = True
        elif after_recipient and child.tag in ALERT_LISTS:
            return True
    return False


def _format_select(node: TreeNode) -> str:
    words = ["select"]
    for child in node.children:
        if not child.tag.startswith("select_"):
            continue
        words.append(child.tag.removeprefix("select_"))
        if child.tag == "select_attributes":
            names = [
                name for part in child.all("attribute") if (name := part.get("name")) is not None
            ]
            words.extend(["{", *names, "}"])
    return " ".join(words)


def _format_recipient(node: TreeNode, context: PrintContext, braces: bool) -> str:
    words = [quote(require_value(node.get("value")))]
    for child in node.children:
        if keyword := ALERT_LISTS.get(child.tag):
            words.append(format_attribute_list(keyword, child, context))
    return " ".join(["to", "{", *words, "}"] if braces else ["to", *words])


ACL_KEYWORDS = {"acl_role": "role", "acl_user": "user"}
_NAME = r"([a-zA-Z_][a-zA-Z0-9_.-]*)"

SHORTCUTS = {
    "meta": (rf"//primitive\[@id='{_NAME}'\]/meta_attributes", rf"/nvpair\[@name='{_NAME}'\]"),
    "params": (
        rf"//primitive\[@id='{_NAME}'\]/instance_attributes",
        rf"/nvpair\[@name='{_NAME}'\]",
    ),
    "utilization": (rf"//primitive\[@id='{_NAME}'\]/utilization",),
    "location": (rf"//rsc_location\[@id='cli-prefer-{_NAME}' and @rsc='{_NAME}'\]",),
    "property": ("//crm_config/cluster_property_set", rf"/nvpair\[@name='{_NAME}'\]"),
    "nodeattr": ("//nodes/node/instance_attributes", rf"/nvpair\[@name='{_NAME}'\]"),
    "nodeutil": ("//nodes/node/utilization", rf"\[@uname='{_NAME}'\]"),
    "node": ("//nodes/node", rf"\[@uname='{_NAME}'\]"),
    "status": ("/cib/status",),
    "cib": ("/cib",),
}
"""The XPaths that have a short form, in the order in which they are tried. The second pattern of an entry
is optional. The captured names are printed after the short form."""

PERMISSION_KEYWORDS = (
    ("xpath", "xpath"),
    ("reference", "ref"),
    ("attribute", "attr"),
    ("object-type", "type"),
)
"""Attributes of `<acl_permission>` and their keywords, in output order."""

LEGACY_PERMISSION_ATTRIBUTES = ("xpath", "ref", "tag", "attribute")
"""Attributes of `<read>`, `<write>` and `<deny>` in schemas before 2.0."""


def format_acl(node: TreeNode, context: PrintContext) -> list[str]:
    """Returns the lines of an ACL role, or of a user or group that has roles."""
    lines = [
        f"{ACL_KEYWORDS.get(node.tag, node.tag)} {require_value(node.get('id'))}",
        *description_lines(node),
    ]
    for child in node.children:
        tag = child.tag
        if tag == "acl_permission":
            lines.append(_format_permission(child))
        elif tag == "role":
            lines.append(require_value(child.get("id")))
        elif tag == "role_ref":
            lines.append(f"role:{require_value(child.get('id'))}")
        elif tag in ("read", "write", "deny"):
            specs = [
                _format_scope(name, child.get(name))
                for name in LEGACY_PERMISSION_ATTRIBUTES
                if child.get(name)
            ]
            lines.append(" ".join([tag, *specs]))
    return lines


def _format_permission(node: TreeNode) -> str:
    words = [require_value(node.get("kind"))]
    if description := node.get("description"):
        words.append(format_pair("description", description))
    for name, keyword in PERMISSION_KEYWORDS:
        if (value := node.get(name)) is not None:
            words.append(_format_scope(keyword, value))
    return " ".join(words)


def _format_scope(keyword: str, value: str | None) -> str:
    """Returns `KEYWORD:VALUE` for the scope of a permission, or the short form of its XPath."""
    value = require_value(value)
    if keyword == "xpath":
        short = shorten_xpath(value)
        if short is not None:
            return short
        value = quote(value)
    return f"{keyword}:{value}" if value else keyword


def shorten_xpath(xpath: str) -> str | None:
    """Returns the short form of an XPath, or None if it has none. The XPath of a location contains the
    resource twice; the first name is used."""
    for keyword, parts in SHORTCUTS.items():
        for count in range(1, len(parts) + 1):
            match = re.match("".join(parts[:count]) + "$", xpath)
            if match:
                captured = [part for part in match.groups()[:count] if part]
                return ":".join([keyword, *captured])
    return None


Writer = Callable[[TreeNode, PrintContext], list[str]]


WRITERS: dict[str, Writer] = {
    "node": format_node,
    "template": format_primitive,
    "primitive": format_primitive,
    "bundle": format_bundle,
    "group": format_container,
    "master": format_container,
    "clone": format_container,
    "tag": format_tag,
    "rsc_location": format_location,
    "rsc_colocation": format_colocation,
    "rsc_order": format_order,
    "rsc_ticket": format_ticket,
    "fencing-topology": format_topology,
    "cluster_property_set": format_properties,
    "rsc_defaults": format_defaults,
    "op_defaults": format_defaults,
    "acl_role": format_acl,
    "acl_target": format_acl,
    "acl_group": format_acl,
    "acl_user": format_acl,
    "alert": format_alert,
}
"""The function that formats each kind of object, by the element's tag. For the `<meta_attributes>` of
defaults, the key is the tag of the parent."""


class PrintableObject(NamedTuple):
    """An object to print, with its id and the function that formats it."""

    node: TreeNode
    rank: int
    """The position of the object's kind in the output. Objects of equal rank are sorted by id."""
    write: Writer
    identity: str


def ordered_objects(root: TreeNode) -> list[PrintableObject]:
    """Returns the objects in the order in which the shell reads them: by kind, and within a kind as in the
    CIB."""
    objects: list[PrintableObject] = []
    for node in root.walk():
        write = WRITERS.get(node.tag)
        if write is None:
            continue
        rank = KINDS[node.tag].rank
        if node.tag in ("rsc_defaults", "op_defaults"):
            objects.extend(
                PrintableObject(nvset, rank, write, nvset.get("id") or "")
                for nvset in node.all("meta_attributes")
            )
        elif node is not root:
            objects.append(PrintableObject(node, rank, write, _object_id(node)))
    objects.sort(key=lambda item: item.rank)
    return objects


def _object_id(node: TreeNode) -> str:
    """Returns the name under which the shell knows an object."""
    if node.tag == "fencing-topology":
        return "fencing_topology"
    identity = node.get("id") or node.get("uname")
    if not identity and node.tag == "cluster_property_set":
        return DEFAULT_PROPERTY_SET_ID
    return identity or ""
