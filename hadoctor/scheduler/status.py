"""Reads and edits a copy of a live CIB, to ask the scheduler about a state that is yet to come."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Callable, Collection

from hadoctor.model.pacemaker.values import boolean

STANDBY, MAINTENANCE = "standby", "maintenance-mode"
PROPERTIES = "configuration/crm_config/cluster_property_set/nvpair"
_TRANSIENT = "transient_attributes/instance_attributes"


def version(cib: bytes) -> tuple[int, ...]:
    """Returns the version of the configuration. When partitions merge, the highest one wins."""
    root = ET.fromstring(cib)
    return tuple(int(root.get(name) or 0) for name in ("admin_epoch", "epoch"))


def configuration(cib: bytes) -> str:
    """Returns the configuration as text that can be compared, with its version."""
    section = ET.fromstring(cib).find("configuration")
    return f"{version(cib)} {'' if section is None else ET.canonicalize(ET.tostring(section))}"


def attributes(cib: bytes, node: str) -> dict[str, str]:
    """Returns the transient attributes of a node."""
    states = _states(ET.fromstring(cib), [node])
    pairs = (pair for state in states for pair in state.iterfind(f"{_TRANSIENT}/nvpair"))
    return {pair.get("name", ""): pair.get("value", "") for pair in pairs}


def tickets(cib: bytes) -> frozenset[str]:
    """Returns the tickets that are granted."""
    states = ET.fromstring(cib).iterfind("status/tickets/ticket_state[@granted='true']")
    return frozenset(state.get("id", "") for state in states)


def with_attribute(cib: bytes, node: str, name: str, value: str) -> bytes:
    root = ET.fromstring(without_attributes(cib, [node], lambda other: other == name))
    for state in _states(root, [node]):
        pairs = state.find(_TRANSIENT)
        if pairs is None:
            around = ET.SubElement(state, "transient_attributes", id=state.get("id", node))
            pairs = ET.SubElement(around, "instance_attributes", id=f"hadoctor-{node}")
        ET.SubElement(pairs, "nvpair", id=f"hadoctor-{node}-{name}", name=name, value=value)
    return ET.tostring(root)


def with_standby(cib: bytes, node: str) -> bytes:
    return with_attribute(cib, node, STANDBY, "on")


def without_attributes(cib: bytes, nodes: Collection[str], lost: Callable[[str], bool]) -> bytes:
    root = ET.fromstring(cib)
    for pairs in (pairs for state in _states(root, nodes) for pairs in state.iterfind(_TRANSIENT)):
        pairs[:] = [pair for pair in pairs if not lost(pair.get("name", ""))]
    return ET.tostring(root)


def without_tickets(cib: bytes) -> bytes:
    root = ET.fromstring(cib)
    for section in root.iterfind("status/tickets"):
        section.clear()
    return ET.tostring(root)


def in_maintenance(cib: bytes) -> bool:
    pairs = ET.fromstring(cib).iterfind(f"{PROPERTIES}[@name='{MAINTENANCE}']")
    return any(boolean(pair.get("value", "")) for pair in pairs)


def without_maintenance(cib: bytes) -> bytes:
    root = ET.fromstring(cib)
    for pair in root.iterfind(f"{PROPERTIES}[@name='{MAINTENANCE}']"):
        pair.set("value", "false")
    return ET.tostring(root)


def patched(cib: bytes, patch: str) -> bytes:
    """Applies the XML of `cibadmin --patch`. A change that is already in effect is left out."""
    root = ET.fromstring(cib)
    for change in ET.fromstring(patch):
        path = "." + change.get("path", "").removeprefix("/cib")
        element, operation = root.find(path), change.get("operation")
        if element is None:
            continue
        if operation == "delete":
            root.findall(f"{path}/..")[0].remove(element)
        elif operation == "modify":
            element.attrib = change.findall("change-result/*")[0].attrib
        elif all(
            (child.tag, child.get("id")) != (change[0].tag, change[0].get("id"))
            for child in element
        ):
            element.insert(int(change.get("position", "0")), change[0])
    return ET.tostring(root)


def _states(root: ET.Element, nodes: Collection[str]) -> list[ET.Element]:
    return [state for state in root.iterfind("status/node_state") if state.get("uname") in nodes]
