"""Converts the text of crm_simulate 2.0 to the XML that later releases print.

The text lists clones and bundles without their members, so the final state comes from crm_mon.
Source: LogAction() and LogNodeActions() in lib/pacemaker of Pacemaker 2.0.5.
"""

from __future__ import annotations

import re
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

ENDED = b"\nRevised cluster status:"
_FENCING = r"(?m)^ \* Fencing (?P<target>\S+) \("
_NODE_ACTION = r" \* (?P<task>Shutdown|Fence \(\w+\)) (?P<node>\S+)"
_RESOURCE_ACTION = r" \* (\S+) +(\S+) +\(([^()]+)\) *(?! )(?:due to (.*?))?( \(blocked\)|blocked)?"
_NOT_NODES = ("->", "Stopped", "Started", "Slave", "Master", "Unknown")


def as_xml(out: bytes, status: bytes) -> bytes:
    """`status`: the XML of crm_mon for the resulting CIB. Raises ValueError rather than overlook an
    action."""
    _, heading, rest = out.decode("utf-8", "replace").partition("\nTransition Summary:\n")
    if not heading:
        raise ValueError("crm_simulate did not print its actions")
    summary, _, executed = rest.partition("\nExecuting cluster transition:\n")
    root = Element("pacemaker-result")
    SubElement(root, "actions").extend(
        [_action(line) for line in summary.splitlines() if line.startswith(" * ")]
    )
    SubElement(root, "transition").extend(
        [Element("fencing_action", one.groupdict()) for one in re.finditer(_FENCING, executed)]
    )
    SubElement(root, "revised_cluster_status").extend(_final_state(status))
    return tostring(root, "unicode").encode()


def _final_state(status: bytes) -> list[Element]:
    try:
        parts = [one for one in fromstring(status) if one.tag in ("nodes", "resources")]
    except ParseError:
        parts = []
    if not parts:
        raise ValueError("crm_mon cannot read the result of crm_simulate")
    return parts


def _action(line: str) -> Element:
    if found := re.match(_NODE_ACTION, line):
        return Element("node_action", found.groupdict())
    found = re.fullmatch(_RESOURCE_ACTION, line)
    if found is None:
        raise ValueError(f"crm_simulate printed an unknown action: {line.strip()[:200]}")
    action, resource, details, reason, blocked = found.groups()
    made = Element("rsc_action", action=action.lower(), resource=resource)
    nodes = (word for word in details.split() if word not in _NOT_NODES)
    made.attrib.update(zip(("source", "dest"), nodes, strict=False))
    if reason:
        made.set("reason", reason)
    if blocked:
        made.set("blocked", "true")
    return made
