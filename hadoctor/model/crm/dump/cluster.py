"""Formats the cluster-wide settings in the crm language: properties, defaults, tags, fencing levels
and alerts. Each `format_` function for an object returns the lines of its statement."""

from __future__ import annotations

from hadoctor.model.crm.dump.printing import (
    PrintContext,
    UnprintableError,
    format_nvpair,
    format_set_id,
    quote,
    require_value,
)
from hadoctor.model.crm.dump.resources import description_lines, format_attribute_list
from hadoctor.model.crm.dump.rules import format_rule
from hadoctor.model.crm.dump.tree import TreeNode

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
