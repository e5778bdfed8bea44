"""Reads the scheduler's transition graph."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from graphlib import CycleError, TopologicalSorter
from hashlib import md5
from typing import NamedTuple
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

from hadoctor.collect.probe.pacemaker import read_cluster
from hadoctor.collect.probe.query import parse_xml_output
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler, SchedulerError
from hadoctor.scheduler.status import mark_fenced, node_states
from hadoctor.scheduler.transition import SummaryEntry, read_summary

NodesByResource = Mapping[str, Mapping[str, bool]]
"""Maps each primitive to its nodes, and each node to whether the primitive is promoted there. Failed
instances are left out. A bundle and the primitive in it have the nodes of the bundle's containers."""
_Instances = dict[tuple[str, str], bool]
"""Whether each running instance is promoted, by its id and node."""
_PHASES = ("demote", "stop", "start", "migrate_from", "promote")
"""The operations that change a placement, in the order in which `predict_transition` applies them."""
_CONTAINER = re.compile(r"(.+)-(?:docker|podman|rkt)-(\d+)")
"""The id of a bundle's container, such as `web-docker-0`. The groups are the bundle and the replica."""


class GraphAction(NamedTuple):
    """An action of a transition graph."""

    id: str
    tag: str
    """rsc_op, crm_event, or pseudo_event for an action that only keeps others in order."""
    operation: str
    key: str
    """The operation key, such as `db_monitor_0`."""
    node: str
    primitive: dict[str, str]
    """The id and the agent of the resource; empty if the action has no resource."""
    attributes: dict[str, str]
    """The parameters, and the meta attributes with the prefix `CRM_meta_`."""
    inputs: list[str]
    """The ids of the actions that must finish first."""

    @property
    def resource(self) -> str:
        return self.primitive.get("id", "")

    @property
    def stonith_action(self) -> str:
        return self.attributes.get("CRM_meta_stonith_action", "")

    @property
    def is_fencing(self) -> bool:
        """Returns whether the action fences its node. Unfencing does not count."""
        return self.operation == "stonith" and self.stonith_action != "on"


def read_graph(graph: Element) -> list[GraphAction]:
    """Returns the actions of a `<transition_graph>` element, in document order."""

    def child_attributes(action: Element, tag: str) -> dict[str, str]:
        child = action.find(tag)
        return {} if child is None else child.attrib

    return [
        GraphAction(
            action.get("id", ""),
            action.tag,
            action.get("operation", ""),
            action.get("operation_key", ""),
            action.get("on_node", ""),
            child_attributes(action, "primitive"),
            child_attributes(action, "attributes"),
            [trigger.get("id", "") for trigger in synapse.iterfind("inputs/*/*")],
        )
        for synapse in graph.iterfind("synapse")
        for action in synapse.iterfind("action_set/*")
    ]


class TransitionOutcome(NamedTuple):
    """The placement of the resources before and after the next transition."""

    state: ClusterState
    """The state before the transition. Only its nodes and resources are known."""
    now: NodesByResource
    after: NodesByResource
    """The placement after the transition; `now` is the placement before it."""
    stopping: frozenset[str]
    """The primitives that stop somewhere, if only to start again."""
    fenced: frozenset[str]
    planned: tuple[SummaryEntry, ...]
    """The scheduler's summary of the transition, including blocked actions."""
    action_count: int
    """The number of actions, including monitors but not pseudo-actions."""


def predict_transition(scheduler: Scheduler, cib: bytes) -> TransitionOutcome:
    """Returns the outcome of the next transition. Raises SchedulerError if the output is incomplete."""
    output, graph = scheduler.next_transition(cib)
    root = parse_xml_output(CRM_SIMULATE, output.decode("utf-8", "replace"))
    state = read_cluster(root.first("cluster_status") or root) if root else None
    try:
        actions = read_graph(fromstring(graph))
    except ParseError:
        state = None
    if root is None or state is None:
        raise SchedulerError(f"{CRM_SIMULATE} did not print the state of the cluster")
    fenced = frozenset(action.node for action in actions if action.is_fencing)
    steps = [
        (_PHASES.index(action.operation), action.resource, action.node)
        for action in actions
        if action.operation in _PHASES and action.primitive
    ]
    instances = _running_instances(state)
    before = _group_by_resource(instances, state)
    # A key is (id, node). Fencing ends all instances on its node.
    instances = {key: promoted for key, promoted in instances.items() if key[1] not in fenced}
    known = {resource.id for resource in state.resources}
    for phase, name, node in sorted(steps):
        # An action may name an instance such as `db:0`, which the state lists as just `db`.
        id_ = name if name in known else without_instance_number(name)
        if _PHASES[phase] == "stop":
            instances.pop((id_, node), None)
        elif _PHASES[phase] != "demote" or (id_, node) in instances:
            instances[id_, node] = _PHASES[phase] == "promote"
    stopping = frozenset(
        without_instance_number(id_) for phase, id_, _ in steps if _PHASES[phase] == "stop"
    )
    after = _group_by_resource(instances, state)
    action_count = sum(action.tag != "pseudo_event" for action in actions)
    return TransitionOutcome(
        state,
        before,
        after,
        stopping,
        fenced,
        tuple(_normalize_summary(read_summary(root))),
        action_count,
    )


def idle_outcome(state: ClusterState) -> TransitionOutcome:
    """Returns the outcome for a state in which the cluster has nothing left to do."""
    placement = _group_by_resource(_running_instances(state), state)
    return TransitionOutcome(state, placement, placement, frozenset(), frozenset(), (), 0)


def _running_instances(state: ClusterState) -> _Instances:
    """Returns whether each running instance is promoted, by id and node.

    A node that is fenced because of a failure counts as running its other resources until then."""
    online = {node.name for node in state.nodes if node.online}
    return {
        (resource.id, node): is_promoted(resource.role)
        for resource in state.resources
        # A failed instance counts only if its failure is ignored.
        if resource.role != "Starting" and (resource.ignored or not resource.failed)
        for node in resource.nodes
        if node in online
    }


def _group_by_resource(instances: _Instances, state: ClusterState) -> NodesByResource:
    """Returns the instances by primitive, with the guest nodes of bundles replaced by their hosts."""
    bundled = {resource.id for resource in state.resources if resource.parent_kind == "bundle"}
    placement: dict[str, dict[str, bool]] = {}
    hosts = {}
    for id_, node in instances:
        if id_ in bundled and (container := _CONTAINER.fullmatch(id_)):
            placement.setdefault(container[1], {})[node] = False
            # The guest node in the container `web-docker-0` is named `web-0`.
            hosts[f"{container[1]}-{container[2]}"] = node
    for (id_, node), promoted in instances.items():
        nodes, host = placement.setdefault(without_instance_number(id_), {}), hosts.get(node, node)
        nodes[host] = promoted or nodes.get(host, False)
    return placement


def _normalize_summary(summary: Iterable[SummaryEntry]) -> Iterator[SummaryEntry]:
    """Yields the actions other than "leave", with a task of one word and without instance numbers."""
    for planned in summary:
        task = planned.task.lower()
        task = "unfence" if task == "fence (on)" else task.partition(" ")[0]
        if task != "leave":
            node = planned.node.partition(" ")[0]
            yield planned._replace(
                task=task, resource=without_instance_number(planned.resource), node=node
            )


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
        elif action.stonith_action in ("reboot", "off"):
            mark_fenced(nodes[name])
            fenced.add(name)
        else:
            return None
    return RecordedTransition(tostring(root), frozenset(fenced))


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
