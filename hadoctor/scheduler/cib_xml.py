"""Reads and edits the XML of a CIB, mostly its status, to ask the scheduler about a future state.

An edit of a CIB in bytes returns a new CIB. An edit of parsed elements changes them in place."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from fnmatch import fnmatchcase

from hadoctor.model.pacemaker.values import boolean

STANDBY, MAINTENANCE = "standby", "maintenance-mode"
PROPERTIES_PATH = "configuration/crm_config/cluster_property_set/nvpair"


def version(cib: bytes) -> tuple[int, ...]:
    """Returns the version of the configuration. When partitions merge, the highest one wins."""
    root = ET.fromstring(cib)
    return tuple(int(root.get(name) or 0) for name in ("admin_epoch", "epoch"))


def configuration(cib: bytes) -> str:
    """Returns the configuration as text that can be compared, with its version."""
    section = ET.fromstring(cib).find("configuration")
    return f"{version(cib)} {'' if section is None else ET.canonicalize(ET.tostring(section))}"


def without_guest_connections(cib: bytes) -> bytes:
    """Returns the CIB without the primitives that the scheduler adds for the connections to guests.

    crm_simulate saves them with its input. The next run would add them again, and fence the guests."""
    if b"internal_rsc" not in cib:
        return cib
    root = ET.fromstring(cib)
    for resources in root.iterfind("configuration/resources"):
        marker = "meta_attributes/nvpair[@name='internal_rsc']"
        resources[:] = [resource for resource in resources if resource.find(marker) is None]
    return ET.tostring(root)


def was_edited(before: bytes, after: bytes, agent_attributes: Sequence[str]) -> bool:
    """Returns whether a configuration has changed, apart from the properties and node attributes that agents
    write. `agent_attributes` are shell patterns for their names. If there are any, the version of the CIB is
    ignored, as an agent's write raises it too."""

    def settings(cib: bytes) -> str:
        root = ET.fromstring(cib)
        for parent in (
            *root.iterfind("configuration/crm_config"),
            *root.iterfind("configuration/nodes/node"),
        ):
            for values in list(parent):
                values[:] = [
                    pair
                    for pair in values
                    if not any(fnmatchcase(pair.get("name", ""), name) for name in agent_attributes)
                ]
                if not len(values):
                    parent.remove(values)
        section = root.find("configuration")
        return "" if section is None else ET.canonicalize(ET.tostring(section), strip_text=True)

    compared = settings if agent_attributes else configuration
    return compared(before) != compared(after)


def attributes(cib: bytes, node: str) -> dict[str, str]:
    """Returns the transient attributes of a node."""
    return dict(read_attributes(transient_sets(node_states(ET.fromstring(cib), [node]))))


def temporary_modes(cib: bytes, node: str) -> list[str]:
    """Returns `standby` and `maintenance`, as far as the node has them until its Pacemaker restarts."""
    transient = attributes(cib, node)
    return [name for name in (STANDBY, "maintenance") if boolean(transient.get(name, ""))]


def tickets(cib: bytes) -> frozenset[str]:
    """Returns the tickets that are granted."""
    states = ET.fromstring(cib).iterfind("status/tickets/ticket_state[@granted='true']")
    return frozenset(state.get("id", "") for state in states)


def expected_members(cib: bytes) -> frozenset[str]:
    """Returns the nodes that have neither shut down cleanly nor been fenced."""
    states = node_states(ET.fromstring(cib))
    return frozenset(
        state.get("uname", "") for state in states if state.get("expected") == "member"
    )


def with_attribute(cib: bytes, node: str, name: str, value: str) -> bytes:
    """Returns the CIB with a transient attribute of a node set."""
    root = ET.fromstring(cib)
    set_transient(node_states(root, [node]), node, name, value)
    return ET.tostring(root)


def with_standby(cib: bytes, node: str) -> bytes:
    return with_attribute(cib, node, STANDBY, "on")


def without_attributes(cib: bytes, nodes: Collection[str], matches: Callable[[str], bool]) -> bytes:
    """Returns the CIB without those transient attributes of the nodes for whose name `matches` is true."""
    root = ET.fromstring(cib)
    remove_attributes(transient_sets(node_states(root, nodes)), matches)
    return ET.tostring(root)


def with_neutral_rules(cib: bytes, rule_ids: Collection[str]) -> bytes:
    """Returns the CIB in which these rules of location constraints have the score 0."""
    root = ET.fromstring(cib)
    for rule in root.iterfind("configuration/constraints/rsc_location/rule"):
        if rule.get("id") in rule_ids:
            rule.set("score", "0")
    return ET.tostring(root)


def without_tickets(cib: bytes) -> bytes:
    root = ET.fromstring(cib)
    for section in root.iterfind("status/tickets"):
        section.clear()
    return ET.tostring(root)


def in_maintenance(cib: bytes) -> bool:
    pairs = ET.fromstring(cib).iterfind(f"{PROPERTIES_PATH}[@name='{MAINTENANCE}']")
    return any(boolean(pair.get("value", "")) for pair in pairs)


def with_quorum(cib: bytes) -> bytes:
    """Returns the CIB with quorum. crm_simulate 2.1.5 ignores --quorum without another event."""
    root = ET.fromstring(cib)
    root.set("have-quorum", "1")
    return ET.tostring(root)


def without_maintenance(cib: bytes) -> bytes:
    root = ET.fromstring(cib)
    for pair in root.iterfind(f"{PROPERTIES_PATH}[@name='{MAINTENANCE}']"):
        pair.set("value", "false")
    return ET.tostring(root)


def patched(cib: bytes, patch: str) -> bytes:
    """Applies the XML of `cibadmin --patch`. A change that is already in effect is left out."""
    # The position of a new element counts comments, too.
    root = ET.fromstring(cib, ET.XMLParser(target=ET.TreeBuilder(insert_comments=True)))
    for change in ET.fromstring(patch):
        path = "." + change.get("path", "").removeprefix("/cib")
        element, operation = root.find(path), change.get("operation")
        if element is None:
            continue
        if operation == "delete":
            root.findall(f"{path}/..")[0].remove(element)
        elif operation == "modify":
            element.attrib = change.findall("change-result/*")[0].attrib
        # The remaining operation is `create`. It is skipped if the new element already exists.
        elif all(
            (child.tag, child.get("id")) != (change[0].tag, change[0].get("id"))
            for child in element
        ):
            element.insert(int(change.get("position", "0")), change[0])
    return ET.tostring(root)


def node_states(parent: ET.Element, nodes: Collection[str] | None = None) -> list[ET.Element]:
    """Returns the `node_state` elements of the named nodes, or of all, below `<cib>` or `<status>`."""
    states = parent.iter("node_state")
    return [state for state in states if nodes is None or state.get("uname") in nodes]


def transient_sets(states: Iterable[ET.Element]) -> list[ET.Element]:
    """Returns the sets of transient attributes in `node_state` elements."""
    path = "transient_attributes/instance_attributes"
    return [nvset for state in states for nvset in state.iterfind(path)]


def read_attributes(nvsets: Iterable[ET.Element]) -> Iterator[tuple[str, str]]:
    """Yields the name and value of each attribute in the sets."""
    pairs = (pair for nvset in nvsets for pair in nvset.iterfind("nvpair"))
    return ((pair.get("name", ""), pair.get("value", "")) for pair in pairs)


def remove_attributes(nvsets: Iterable[ET.Element], matches: Callable[[str], object]) -> None:
    """Removes each attribute for whose name `matches` is true."""
    for nvset in nvsets:
        nvset[:] = [pair for pair in nvset if not matches(pair.get("name", ""))]


def set_transient(states: Collection[ET.Element], node: str, name: str, value: str | None) -> None:
    """Sets a transient attribute in the `node_state` elements of a node. None removes it."""
    remove_attributes(transient_sets(states), name.__eq__)
    if value is None:
        return
    set_id, pair_id = (
        re.sub(r"[^\w.-]", "_", f"hadoctor-{text}", flags=re.ASCII)
        for text in (node, f"{node}-{name}")
    )
    for state in states:
        transient = _find_or_add(state, "transient_attributes", state.get("id", node))
        nvset = _find_or_add(transient, "instance_attributes", set_id)
        ET.SubElement(nvset, "nvpair", id=pair_id, name=name, value=value)


def mark_fenced(state: ET.Element) -> None:
    """Marks a `node_state` as down, and removes its transient attributes and resource history."""
    state.attrib.update(in_ccm="false", crmd="offline", join="down", expected="down")
    del state[:]


def _find_or_add(parent: ET.Element, tag: str, id_: str) -> ET.Element:
    child = parent.find(tag)
    return ET.SubElement(parent, tag, id=id_) if child is None else child
