"""Formats ACL roles in the crm language, and the users and groups that have them."""

from __future__ import annotations

import re

from hadoctor.model.crm.dump.printing import PrintContext, format_pair, quote, require_value
from hadoctor.model.crm.dump.resources import description_lines
from hadoctor.model.crm.dump.tree import TreeNode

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
