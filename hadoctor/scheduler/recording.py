"""Records a planned transition in the status of a CIB, as if all its actions had succeeded.

crm_simulate does the same, but searches the whole CIB for each action, which takes nearly all of its
time in a large cluster. Nothing is decided here: the scheduler plans the actions, and reads the
result. Transitions with anything unusual are left to crm_simulate."""

from __future__ import annotations

from collections.abc import Iterable
from graphlib import CycleError, TopologicalSorter
from hashlib import md5
from typing import NamedTuple
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

from hadoctor.scheduler.cib_xml import mark_fenced, node_states, set_transient
from hadoctor.scheduler.graph import GraphAction, read_graph

RECORDED_OPERATIONS = ("start", "stop", "promote", "demote")
EXCLUDED_FROM_DIGEST = (
    "crm_feature_set",
    "id",
    "on_node",
    "on_node_uuid",
    "op-digest",
    "pcmk_external_ip",
)
"""The attributes of an action that Pacemaker leaves out of the digest of its parameters."""
XML_ESCAPES = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;", "'": "&apos;"})
TRANSITION_KEY = "1:-1:0:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
"""A transition key like those of crm_simulate; the third field is the expected exit code."""
UNFENCING_ATTRIBUTES = {
    "#node-unfenced": "",
    "#digests-all": "CRM_meta_digests_all",
    "#digests-secure": "CRM_meta_digests_secure",
}
"""The node attributes that the controller sets after unfencing, each with the action's attribute that has
its value. The first one is a time."""


class RecordedTransition(NamedTuple):
    """The CIB after a transition, and the nodes that the transition fenced."""

    cib: bytes
    fenced: frozenset[str]


def record_transition(cib: bytes, graph: bytes) -> RecordedTransition | None:
    """Records the actions of a graph in a CIB. Returns None if crm_simulate has to do that."""
    try:
        root, actions = fromstring(cib), _sort_by_inputs(read_graph(fromstring(graph)))
    except (ParseError, CycleError, KeyError):
        return None
    nodes = {state.get("uname", ""): state for state in node_states(root)}
    if any(state.get("remote_node") for state in nodes.values()):
        return None
    fenced = set()
    for action in actions:
        name = action.node
        if action.tag == "pseudo_event" or action.operation == "notify":
            continue
        if name not in nodes or not action.attributes:
            return None
        if action.operation in RECORDED_OPERATIONS and action.primitive:
            _record_success(nodes[name], action)
        elif action.is_fencing:
            mark_fenced(nodes[name])
            fenced.add(name)
        else:
            return None
    return RecordedTransition(tostring(root), frozenset(fenced))


def record_unfencing(cib: bytes, graph: Iterable[GraphAction]) -> bytes:
    """Returns the CIB with the attributes of the nodes that the graph unfences.

    crm_simulate does not set them. Every transition would then unfence these nodes again, and restart their
    resources."""
    actions = [action for action in graph if action.is_unfencing]
    if not actions:
        return cib
    root = fromstring(cib)
    for action in actions:
        for name, source in UNFENCING_ATTRIBUTES.items():
            value = action.attributes.get(source) if source else "1"
            set_transient(node_states(root, [action.node]), action.node, name, value)
    return tostring(root)


def _sort_by_inputs(actions: list[GraphAction]) -> list[GraphAction]:
    """Returns the actions in an order in which they can run.

    Raises CycleError or KeyError if an action would wait forever."""
    by_id = {action.id: action for action in actions}
    sorter = TopologicalSorter({action.id: action.inputs for action in actions})
    return [by_id[id_] for id_ in sorter.static_order()]


def _record_success(node: Element, action: GraphAction) -> None:
    """Records the successful action in the resource history of a `node_state` element."""
    id_, operation, attributes = action.resource, action.operation, action.attributes
    resources = _find_or_add_child(
        _find_or_add_child(node, "lrm", node.get("id")), "lrm_resources", None
    )
    resource = _find_or_add_child(resources, "lrm_resource", id_)
    resource.attrib.update(
        (name, value) for name, value in action.primitive.items() if name != "long-id"
    )
    call_id = max((int(op.get("call-id", 0)) for op in resource), default=0) + 1
    _find_or_add_child(resource, "lrm_rsc_op", f"{id_}_last_0").attrib.update(
        {
            "operation": operation,
            "operation_key": f"{id_}_{operation}_0",
            "crm_feature_set": attributes.get("crm_feature_set", ""),
            "transition-key": TRANSITION_KEY,
            "transition-magic": f"0:0;{TRANSITION_KEY}",
            "call-id": str(call_id),
            "rc-code": "0",
            "op-status": "0",
            "interval": "0",
            "op-digest": parameter_digest(attributes),
        }
    )


def _find_or_add_child(parent: Element, tag: str, id_: str | None) -> Element:
    existing = next(
        (child for child in parent if child.get("id") == id_ and child.tag == tag), None
    )
    return SubElement(parent, tag, {"id": id_} if id_ else {}) if existing is None else existing


def parameter_digest(attributes: dict[str, str]) -> str:
    """Returns the `op-digest` that tells the scheduler that the parameters have not changed.

    If a release of Pacemaker escapes a value differently, its own digest differs from this one. It then
    plans a restart in the next transition, which crm_simulate records with the right digest."""
    pairs = "".join(
        f' {name}="{value.translate(XML_ESCAPES)}"'
        for name, value in sorted(attributes.items())
        if name not in EXCLUDED_FROM_DIGEST and not name.startswith("CRM_meta_")
    )
    return md5(f" <parameters{pairs}/>\n".encode(), usedforsecurity=False).hexdigest()
