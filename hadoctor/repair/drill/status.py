"""The parts of a live CIB that matter to a drill: the configuration, which must not change, and a
node's transient attributes, one of which the drill sets."""

from __future__ import annotations

import xml.etree.ElementTree as ET

STANDBY = "standby"
_ID = "hadoctor-drill"
_NUMBERS = ("admin_epoch", "epoch")
"""These count changes of the configuration; num_updates counts those of the status."""


def configuration(cib: bytes) -> str:
    """The configuration as text that can be compared, with its version numbers."""
    root = ET.fromstring(cib)
    found = root.find("configuration")
    numbers = ".".join(root.get(name, "") for name in _NUMBERS)
    return numbers if found is None else f"{numbers} {ET.canonicalize(ET.tostring(found))}"


def standby(cib: bytes, node: str) -> str | None:
    """The value of a node's transient attribute `standby`; None if it is not set."""
    for state in _states(ET.fromstring(cib), node):
        for pair in state.iterfind("transient_attributes//nvpair"):
            if pair.get("name") == STANDBY:
                return pair.get("value", "")
    return None


def with_standby(cib: bytes, node: str) -> bytes:
    """The same CIB with the node on standby until it restarts."""
    root = ET.fromstring(cib)
    for state in _states(root, node):
        around = state.find("transient_attributes")
        if around is None:
            around = ET.SubElement(state, "transient_attributes", id=state.get("id", node))
        inside = around.find("instance_attributes")
        if inside is None:
            inside = ET.SubElement(around, "instance_attributes", id=f"{_ID}-set")
        ET.SubElement(inside, "nvpair", id=f"{_ID}-{STANDBY}", name=STANDBY, value="on")
    return ET.tostring(root)


def without_standby(cib: bytes) -> bytes:
    """Reverses `with_standby`."""
    root = ET.fromstring(cib)
    for inside in root.iterfind("status/node_state/transient_attributes/instance_attributes"):
        for pair in inside.findall(f"nvpair[@id='{_ID}-{STANDBY}']"):
            inside.remove(pair)
    return ET.tostring(root)


def _states(root: ET.Element, node: str) -> list[ET.Element]:
    return [one for one in root.iterfind("status/node_state") if one.get("uname") == node]
