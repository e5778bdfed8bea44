"""Records a planned transition in the status of a CIB, as if all its actions had succeeded.

crm_simulate does the same, but searches the whole CIB for each action, which takes nearly all of its
time in a large cluster. Nothing is decided here: the scheduler plans the actions, and reads the
result. Transitions with anything unusual are left to crm_simulate.

A verdict takes this shortcut from 20 resources on, but not with remote or guest nodes, or with live
migration. `tests/report/html/test_corpus.py` checks the shortcut. `plan --stop` takes it too, but only if
nothing has failed, no node is fenced, and the scheduler then has nothing left to do.
"""

from __future__ import annotations

from collections.abc import Iterable
from graphlib import CycleError, TopologicalSorter
from typing import NamedTuple
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

from hadoctor.model.pacemaker.digests import parameter_digest
from hadoctor.scheduler.cib_xml import mark_fenced, node_states, set_transient
from hadoctor.scheduler.graph import GraphAction, read_graph

LARGE_CLUSTER_PRIMITIVES = 20
"""From this many primitives on, it is worth recording a transition here."""
RECORDED_OPERATIONS = ("start", "stop", "promote", "demote")
TRANSITION_KEY = "1:-1:{}:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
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
    histories = {
        (name, history.get("id", "")): history
        for name, state in nodes.items()
        for history in state.iterfind("lrm/lrm_resources/lrm_resource")
    }
    fenced = set()
    for action in actions:
        name = action.node
        if action.tag == "pseudo_event" or action.operation == "notify":
            continue
        if name not in nodes or not action.attributes:
            return None
        if action.primitive and (action.operation in RECORDED_OPERATIONS or _interval(action)):
            if (name, action.resource) not in histories:
                histories[name, action.resource] = _add_history(nodes[name], action.resource)
            _record_success(histories[name, action.resource], action)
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


def _interval(action: GraphAction) -> int:
    """Returns the interval of a recurring monitor in milliseconds; 0 for any other action."""
    text = action.attributes.get("CRM_meta_interval", "")
    return int(text) if action.operation == "monitor" and text.isdecimal() else 0


def _add_history(node: Element, id_: str) -> Element:
    """Adds the empty history of a resource to a `node_state` element."""
    lrm = _find_or_add_child(node, "lrm", node.get("id"))
    return SubElement(_find_or_add_child(lrm, "lrm_resources", None), "lrm_resource", {"id": id_})


def _record_success(history: Element, action: GraphAction) -> None:
    """Records the successful action in an `lrm_resource` element."""
    operation, attributes, interval = action.operation, action.attributes, _interval(action)
    history.attrib.update(
        (name, value) for name, value in action.primitive.items() if name != "long-id"
    )
    call_ids = (op.get("call-id", "") for op in history)
    call_id = max(map(int, filter(str.isdecimal, call_ids)), default=0) + 1
    key = f"{action.resource}_{operation}_{interval}"
    # The monitor of a promoted instance succeeds with another code than 0.
    code = attributes.get("CRM_meta_op_target_rc", "0") if interval else "0"
    transition_key = TRANSITION_KEY.format(code)
    entry = _find_or_add_child(
        history, "lrm_rsc_op", key if interval else f"{action.resource}_last_0"
    )
    entry.attrib.update(
        {
            "operation": operation,
            "operation_key": key,
            "crm_feature_set": attributes.get("crm_feature_set", ""),
            "transition-key": transition_key,
            "transition-magic": f"0:{code};{transition_key}",
            "call-id": str(call_id),
            "rc-code": code,
            "op-status": "0",
            "interval": str(interval),
            "op-digest": parameter_digest(attributes, is_recurring=bool(interval)),
        }
    )


def _find_or_add_child(parent: Element, tag: str, id_: str | None) -> Element:
    existing = next(
        (child for child in parent if child.get("id") == id_ and child.tag == tag), None
    )
    return SubElement(parent, tag, {"id": id_} if id_ else {}) if existing is None else existing
