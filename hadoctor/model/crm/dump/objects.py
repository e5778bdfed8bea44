"""Formats constraints, properties, tags, fencing levels, alerts and ACLs in the crm language.

Each `format_` function for an object returns the lines of its statement. This module also lists the objects
of a configuration in the order of the crm shell."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import NamedTuple

from hadoctor.model.crm.dump.resources import (
    attribute_list,
    bundle,
    cluster_node,
    container,
    described,
    primitive,
    rule,
    score,
)
from hadoctor.model.crm.dump.tree import (
    Look,
    Node,
    UnprintableError,
    head_id,
    need,
    nvpair,
    pair,
    quote,
)
from hadoctor.model.crm.objects import KINDS

# Location, colocation, order and ticket constraints.

TRUE = frozenset({"yes", "true", "on", "1"})


def location(node: Node, context: Look) -> list[str]:
    words = ["location", need(node.get("id"))]
    resource, pattern = node.get("rsc"), node.get("rsc-pattern")
    if resource is not None:
        words.append(resource)
    elif pattern is not None:
        words.append(f"/{pattern}/")
    elif node.has("resource_set"):
        words.append(f"{{ {' '.join(sets(node, 'location'))} }}")
    else:
        raise UnprintableError
    for name in ("role", "resource-discovery"):
        if (value := node.get(name)) is not None:
            words.append(f"{name}={value}")
    if (preferred := node.get("node")) is not None:
        words.append(f"{score(node)}: {preferred}")
    lines = [" ".join(words), *described(node)]
    lines.extend(f"rule {rule(child, context)}" for child in node.all("rule"))
    return lines


def colocation(node: Node, context: Look) -> list[str]:
    if node.has("resource_set"):
        words = sets(node, "colocation")
    else:
        words = [_role(node, "rsc"), _role(node, "with-rsc")]
    if attribute := node.get("node-attribute"):
        words.append(f"node-attribute={attribute}")
    return _scored("colocation", node, words)


def order(node: Node, context: Look) -> list[str]:
    if node.has("resource_set"):
        words = sets(node, "order")
    else:
        words = [_action(node, "first"), _action(node, "then")]
    if symmetrical := node.get("symmetrical"):
        words.append(f"symmetrical={symmetrical}")
    return _scored("order", node, words)


def _scored(keyword: str, node: Node, words: list[str]) -> list[str]:
    """Returns the lines of a colocation or order constraint: keyword, id, score or kind, and then
    `words`."""
    value = score(node) or node.get("kind")
    head = [keyword, need(node.get("id")), *([f"{value}:"] if value else [])]
    return [" ".join(head + words), *described(node)]


def ticket(node: Node, context: Look) -> list[str]:
    words = sets(node, "rsc_ticket") if node.has("resource_set") else [_role(node, "rsc")]
    if policy := node.get("loss-policy"):
        words.append(f"loss-policy={policy}")
    head = ["rsc_ticket", need(node.get("id")), f"{node.get('ticket')}:"]
    return [" ".join(head + words), *described(node)]


def _role(node: Node, name: str) -> str:
    return _qualified(node, name, node.get(f"{name}-role"))


def _action(node: Node, name: str) -> str:
    return _qualified(node, name, node.get(f"{name}-action"))


def _qualified(node: Node, name: str, qualifier: str | None) -> str:
    """Returns `RESOURCE[:QUALIFIER]` for the attribute `name`. The qualifier is a role, an action or an
    instance number."""
    qualifier = qualifier or node.get(f"{name}-instance")
    resource = node.get(name)
    if qualifier:
        return f"{resource}:{qualifier}"
    return need(resource)


def sets(node: Node, kind: str) -> list[str]:
    """Returns the words for the resource sets of a constraint. Sets that are not sequential are in
    brackets.

    The marker `_rsc_set_` comes first if the words would otherwise be read as the form without sets."""
    words: list[str] = []
    count = 0
    in_sequence = False
    for resource_set in node.all("resource_set"):
        sequential, required = (
            _truth(resource_set, "sequential"),
            _truth(resource_set, "require-all"),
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
            identity = need(member.get("id"))
            words.append(f"{identity}:{qualifier}" if qualifier else identity)
            count += 1
        if not required:
            if sequential:
                words.append(pair("sequential", "true"))
            words.append("]")
        elif not sequential:
            words.append(")")
    if kind == "rsc_ticket":
        simple = count <= 1
    else:
        simple = kind != "location" and in_sequence and count <= 2
    return ["_rsc_set_", *words] if simple else words


def _truth(node: Node, name: str) -> bool:
    """Returns a boolean attribute of a resource set. By default, sets are sequential and require all their
    members."""
    value = node.get(name)
    return True if value is None else value.lower() in TRUE


# Cluster properties, defaults and tags.

DEFAULT_ID = "cib-bootstrap-options"
"""The id of a property set without one."""


def settings(keyword: str, node: Node, context: Look) -> list[str]:
    """Returns the lines of a property set or a set of defaults: one line per rule and per pair."""
    identity = node.get("id")
    if not identity and node.tag == "cluster_property_set":
        identity = DEFAULT_ID
    lines = [f"{keyword} {head_id(need(identity))}", *described(node)]
    for child in node.children:
        if child.tag == "nvpair":
            lines.append(nvpair(child, context))
        elif child.tag == "rule":
            lines.append(f"rule {rule(child, context)}")
    return lines


def properties(node: Node, context: Look) -> list[str]:
    return settings("property", node, context)


def defaults(node: Node, context: Look) -> list[str]:
    return settings(node.parent, node, context)


def tag(node: Node, context: Look) -> list[str]:
    members = [need(child.get("id")) for child in node.children]
    return [" ".join(["tag", need(node.get("id")), *members]), *described(node)]


# The fencing topology.


def topology(node: Node, context: Look) -> list[str]:
    """Returns the lines of `fencing_topology`: the levels of each target, ordered by index. If all nodes
    have the same levels, the targets are left out."""
    levels: dict[tuple[str | None, ...], dict[str, str]] = {}
    for level in node.all("fencing-level"):
        index, devices = need(level.get("index")), need(level.get("devices"))
        levels.setdefault(_target(level), {})[index] = devices
    lists = {target: _ordered(by_index) for target, by_index in levels.items()}
    if len(set(lists.values())) == 1 and len(lists) == len(context.nodes):
        return [f"fencing_topology {next(iter(lists.values()))}"]
    return ["fencing_topology", *(f"{_named(target)} {text}" for target, text in lists.items())]


def _target(level: Node) -> tuple[str | None, ...]:
    """Returns the kind of a fencing level's target, followed by the values that identify the target."""
    pattern = level.get("target-pattern")
    if pattern is not None:
        return ("pattern", pattern)
    attribute = level.get("target-attribute")
    if attribute is not None:
        return ("attr", attribute, level.get("target-value"))
    return ("node", level.get("target"))


def _named(target: tuple[str | None, ...]) -> str:
    if target[0] == "node":
        return f"{need(target[1])}:"
    return f"{target[0]}:{'='.join(str(part) for part in target[1:])}"


def _ordered(by_index: dict[str, str]) -> str:
    """Returns the devices of one target's levels, ordered by index.

    The shell converts each index to a number and back before it looks the level up, so it fails on `01`."""
    try:
        numbers = sorted(int(index) for index in by_index)
        return " ".join(by_index[str(number)] for number in numbers)
    except (ValueError, KeyError):
        raise UnprintableError from None


# Alerts: the events they select, and their recipients.

LISTS = {"instance_attributes": "attributes", "meta_attributes": "meta"}


def alert(node: Node, context: Look) -> list[str]:
    head = f"alert {need(node.get('id'))} {quote(need(node.get('path')))}"
    lines = [head, *described(node)]
    braces = _ambiguous(node)
    for child in node.children:
        if keyword := LISTS.get(child.tag):
            lines.append(attribute_list(keyword, child, context))
        elif child.tag == "select":
            lines.append(_select(child))
        elif child.tag == "recipient":
            lines.append(_recipient(child, context, braces))
    return lines


def _ambiguous(node: Node) -> bool:
    """Returns whether an attribute list of the alert follows a recipient, so that it could be mistaken for
    a list of that recipient."""
    after_recipient = False
    for child in node.children:
        if child.tag == "recipient":
            after_recipient = True
        elif after_recipient and child.tag in LISTS:
            return True
    return False


def _select(node: Node) -> str:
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


def _recipient(node: Node, context: Look, braces: bool) -> str:
    words = [quote(need(node.get("value")))]
    for child in node.children:
        if keyword := LISTS.get(child.tag):
            words.append(attribute_list(keyword, child, context))
    return " ".join(["to", "{", *words, "}"] if braces else ["to", *words])


# Access control: roles, and the users and groups that have them.

WORDS = {"acl_role": "role", "acl_user": "user"}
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

PERMISSION = (
    ("xpath", "xpath"),
    ("reference", "ref"),
    ("attribute", "attr"),
    ("object-type", "type"),
)
"""Attributes of `<acl_permission>` and their keywords, in output order."""

LEGACY = ("xpath", "ref", "tag", "attribute")
"""Attributes of `<read>`, `<write>` and `<deny>` in schemas before 2.0."""


def holder(node: Node, context: Look) -> list[str]:
    """Returns the lines of an ACL role, or of a user or group that has roles."""
    lines = [f"{WORDS.get(node.tag, node.tag)} {need(node.get('id'))}", *described(node)]
    for child in node.children:
        tag = child.tag
        if tag == "acl_permission":
            lines.append(_permission(child))
        elif tag == "role":
            lines.append(need(child.get("id")))
        elif tag == "role_ref":
            lines.append(f"role:{need(child.get('id'))}")
        elif tag in ("read", "write", "deny"):
            specs = [_spec(name, child.get(name)) for name in LEGACY if child.get(name)]
            lines.append(" ".join([tag, *specs]))
    return lines


def _permission(node: Node) -> str:
    words = [need(node.get("kind"))]
    if description := node.get("description"):
        words.append(pair("description", description))
    for name, keyword in PERMISSION:
        if (value := node.get(name)) is not None:
            words.append(_spec(keyword, value))
    return " ".join(words)


def _spec(keyword: str, value: str | None) -> str:
    """Returns `KEYWORD:VALUE` for the scope of a permission, or the short form of its XPath."""
    value = need(value)
    if keyword == "xpath":
        short = shortcut(value)
        if short is not None:
            return short
        value = quote(value)
    return f"{keyword}:{value}" if value else keyword


def shortcut(xpath: str) -> str | None:
    """Returns the short form of an XPath, or None if it has none. The XPath of a location contains the
    resource twice; the first name is used."""
    for keyword, parts in SHORTCUTS.items():
        for count in range(1, len(parts) + 1):
            match = re.match("".join(parts[:count]) + "$", xpath)
            if match:
                captured = [part for part in match.groups()[:count] if part]
                return ":".join([keyword, *captured])
    return None


# The shell's objects: which elements are objects, and the order in which they are read and
# printed.

Writer = Callable[[Node, Look], list[str]]


WRITERS: dict[str, Writer] = {
    "node": cluster_node,
    "template": primitive,
    "primitive": primitive,
    "bundle": bundle,
    "group": container,
    "master": container,
    "clone": container,
    "tag": tag,
    "rsc_location": location,
    "rsc_colocation": colocation,
    "rsc_order": order,
    "rsc_ticket": ticket,
    "fencing-topology": topology,
    "cluster_property_set": properties,
    "rsc_defaults": defaults,
    "op_defaults": defaults,
    "acl_role": holder,
    "acl_target": holder,
    "acl_group": holder,
    "acl_user": holder,
    "alert": alert,
}
"""The function that formats each kind of object, by the element's tag. For the `<meta_attributes>` of
defaults, the key is the tag of the parent."""


class Object(NamedTuple):
    """An object to print, with its id and the function that formats it."""

    node: Node
    rank: int
    """Objects of equal rank are sorted together by id."""
    write: Writer
    identity: str


def ordered_objects(root: Node) -> list[Object]:
    """Returns the objects in the order in which the shell reads them: by kind, and within a kind as in the
    CIB."""
    objects: list[Object] = []
    for node in root.walk():
        write = WRITERS.get(node.tag)
        if write is None:
            continue
        rank = KINDS[node.tag].rank
        if node.tag in ("rsc_defaults", "op_defaults"):
            objects.extend(
                Object(nvset, rank, write, nvset.get("id") or "")
                for nvset in node.all("meta_attributes")
            )
        elif node is not root:
            objects.append(Object(node, rank, write, _identity(node)))
    objects.sort(key=lambda item: item.rank)
    return objects


def _identity(node: Node) -> str:
    """Returns the name under which the shell knows an object."""
    if node.tag == "fencing-topology":
        return "fencing_topology"
    identity = node.get("id") or node.get("uname")
    if not identity and node.tag == "cluster_property_set":
        return DEFAULT_ID
    return identity or ""
