"""Converts the text of crm_simulate 2.0 to the XML that later releases print.

The text lists clones and bundles without their members, so the final state comes from crm_mon.
Source: LogAction() and LogNodeActions() in lib/pacemaker of Pacemaker 2.0.5."""

from __future__ import annotations

import re
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

FINAL_STATE_HEADING = b"\nRevised cluster status:"
_FENCING = r"(?m)^ \* Fencing (?P<target>\S+) \("
_NODE_ACTION = r" \* (?P<task>Shutdown|Fence \(\w+\)) (?P<node>\S+)"
_RESOURCE_ACTION = r" \* (\S+) +(\S+) +\(([^()]+)\) *(?! )(?:due to (.*?))?( \(blocked\)|blocked)?"
"""An action on a resource in the summary. The groups are the action, the resource, the nodes and roles in
parentheses, the reason, and the mark for a blocked action."""
_NOT_NODES = ("->", "Stopped", "Started", "Slave", "Master", "Unknown")
"""The words between the parentheses of an action that are not names of nodes."""


def text_to_xml(output: bytes, status: bytes) -> bytes:
    """Converts the text output to XML. `status` is the XML of crm_mon for the resulting CIB.

    Raises ValueError for an action line that it does not understand, so that no action is overlooked."""
    _, heading, tail = output.decode("utf-8", "replace").partition("\nTransition Summary:\n")
    if not heading:
        raise ValueError("crm_simulate did not print its actions")
    summary, _, executed = tail.partition("\nExecuting cluster transition:\n")
    root = Element("pacemaker-result")
    SubElement(root, "actions").extend(
        [_parse_action_line(line) for line in summary.splitlines() if line.startswith(" * ")]
    )
    SubElement(root, "transition").extend(
        [Element("fencing_action", match.groupdict()) for match in re.finditer(_FENCING, executed)]
    )
    SubElement(root, "revised_cluster_status").extend(_final_state(status))
    return tostring(root, "unicode").encode()


def _final_state(status: bytes) -> list[Element]:
    try:
        parts = [section for section in fromstring(status) if section.tag in ("nodes", "resources")]
    except ParseError:
        parts = []
    if not parts:
        raise ValueError("crm_mon cannot read the result of crm_simulate")
    return parts


def _parse_action_line(line: str) -> Element:
    if match := re.match(_NODE_ACTION, line):
        return Element("node_action", match.groupdict())
    match = re.fullmatch(_RESOURCE_ACTION, line)
    if match is None:
        raise ValueError(f"crm_simulate printed an unknown action: {line.strip()[:200]}")
    action, resource, details, reason, blocked = match.groups()
    element = Element("rsc_action", action=action.lower(), resource=resource)
    nodes = (word for word in details.split() if word not in _NOT_NODES)
    element.attrib.update(zip(("source", "dest"), nodes, strict=False))
    if reason:
        element.set("reason", reason)
    if blocked:
        element.set("blocked", "true")
    return element
