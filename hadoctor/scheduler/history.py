"""Reads and edits the history of operations in the status of a CIB."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterable, Iterator, Mapping
from copy import deepcopy
from typing import NamedTuple

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.instances import Instances
from hadoctor.scheduler.cib_xml import node_states, remove_attributes, transient_sets
from hadoctor.scheduler.transition import ClusterAction

_RUNNING, _PROMOTED = "0", "8"
_STARTING_TASKS = ("start", "restart", "move", "migrate", "reload")
_AGENT_KEYS = ("class", "provider", "type")


class RecordedOperation(NamedTuple):
    """An entry of the history."""

    task: str
    """A probe is a `monitor`, and a reload a `start`."""
    code: str
    key: str
    """The transition key, which tells it from every other operation."""
    time: float
    """Seconds since the epoch, by the clock of its node; 0 if that is unknown."""
    recurs: bool = False

    @property
    def leaves_running(self) -> bool:
        return self.task not in ("stop", "migrate_to") and self.code in (_RUNNING, _PROMOTED)

    @property
    def found_running(self) -> bool:
        """Returns whether it is a probe or a monitor that has found the resource running."""
        return self.task == "monitor" and self.leaves_running


def last_operations(cib: bytes, entry: str = "last") -> dict[tuple[str, str], RecordedOperation]:
    """Returns the last operation that does not recur, by primitive and node. With the entry `last_failure`,
    it returns the last one whose result was unexpected."""
    operations = {}
    for node, history, op in _entries(ET.fromstring(cib), entry):
        operations[without_instance_number(history.get("id", "")), node] = RecordedOperation(
            op.get("operation", ""),
            op.get("rc-code", ""),
            op.get("transition-key", ""),
            _time_of(op),
            recurs=op.get("interval", "0") != "0",
        )
    return operations


class RoleRecord(NamedTuple):
    """What the history of one node says about a promotable resource, in seconds since the epoch."""

    first: float
    last: float
    """The times of its oldest and its newest entry."""
    promoted: float
    """The latest time at which it is known to have been the primary; 0 if there is none."""
    unpromoted: float = 0.0
    """The latest time at which a monitor has found it running as a replica; 0 if there is none."""


def role_records(cib: bytes, resource: str) -> dict[str, RoleRecord]:
    """Returns the record of each node that has one. The entry of a primary's monitor outlasts its stop."""
    records = {}
    for state in node_states(ET.fromstring(cib)):
        entries = [op for _, history in _histories(state, resource) for op in history]
        if times := [_time_of(op) for op in entries]:
            promoted = max((_time_of(op) for op in entries if _shows_primary(op)), default=0.0)
            unpromoted = max((_time_of(op) for op in entries if _shows_replica(op)), default=0.0)
            record = RoleRecord(min(times), max(times), promoted, unpromoted)
            records[state.get("uname", "")] = record
    return records


def _shows_replica(op: ET.Element) -> bool:
    return (op.get("operation"), op.get("rc-code")) == ("monitor", _RUNNING)


def _shows_primary(op: ET.Element) -> bool:
    task, code = op.get("operation"), op.get("rc-code")
    # The third field of a transition key is the result that the scheduler has expected.
    expected = op.get("transition-key", "").split(":")[2:3]
    return _PROMOTED in (code, *expected) or (task in ("promote", "demote") and code == _RUNNING)


def _time_of(op: ET.Element) -> float:
    changed = op.get("last-rc-change", "")
    return float(changed) if changed.isdecimal() else 0.0


def with_probes(cib: bytes, node: str, running: Mapping[str, bool]) -> bytes:
    """Returns the CIB in which the history of a node only says that these resources run there. `running` says
    whether each is promoted."""
    root = ET.fromstring(cib)
    # A copy of another entry has the digest of the parameters, without which the scheduler plans a restart.
    models = {history.get("id"): (history, op) for _, history, op in _entries(root, "last")}
    for state in node_states(root, [node]):
        state[:] = [child for child in state if child.tag != "lrm"]
        resources = ET.SubElement(
            ET.SubElement(state, "lrm", id=state.get("id", node)), "lrm_resources"
        )
        for id_ in sorted(running.keys() & models.keys()):
            history, probe = models[id_][0], deepcopy(models[id_][1])
            code = _PROMOTED if running[id_] else _RUNNING
            key = f"1:1:{code}:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
            probe.attrib |= {"operation": "monitor", "operation_key": f"{id_}_monitor_0"}
            probe.attrib |= {"rc-code": code, "op-status": "0", "call-id": "1", "on_node": node}
            probe.attrib |= {"transition-key": key, "transition-magic": f"0:{code};{key}"}
            ET.SubElement(resources, "lrm_resource", history.attrib).append(probe)
    return ET.tostring(root)


def without_failures(cib: bytes, resource: Instances, nodes: Collection[str]) -> bytes:
    """Returns the CIB after the failures of a resource were cleared on these nodes. Where it runs, a probe
    has found it again, and elsewhere it is still to be probed."""
    root = ET.fromstring(cib)
    # The instances of a unique clone have their own counts.
    counts = tuple(
        f"{kind}-{resource.id}{end}" for kind in ("fail-count", "last-failure") for end in "#:"
    )
    for state in node_states(root, nodes):
        remove_attributes(transient_sets([state]), lambda name: name.startswith(counts))
        for parent, history in _histories(state, resource.id):
            if state.get("uname") in resource.nodes:
                history[:] = [op for op in history if not is_failure_entry(op)]
            else:
                parent.remove(history)
    return ET.tostring(root)


def without_history(cib: bytes, resource: str, node: str) -> bytes:
    """Returns the CIB right after a cleanup or refresh, before the new probe has answered."""
    root = ET.fromstring(cib)
    for state in node_states(root, [node]):
        for parent, history in _histories(state, resource):
            parent.remove(history)
    return ET.tostring(root)


def failed_instances(cib: bytes) -> set[tuple[str, str]]:
    """Returns each primitive and node with a failure on record. A probe that finds a resource running
    leaves the same kind of entry. A recurring monitor only does so if it has found the wrong role."""
    operations = last_operations(cib, "last_failure")
    return {instance for instance, op in operations.items() if op.recurs or not op.found_running}


def _histories(state: ET.Element, resource: str) -> list[tuple[ET.Element, ET.Element]]:
    return [
        (parent, history)
        for parent in state.iter("lrm_resources")
        for history in parent
        if without_instance_number(history.get("id", "")) == resource
    ]


def is_failure_entry(op: ET.Element) -> bool:
    return op.get("id", "").endswith("_last_failure_0")


def with_current_agents(cib: bytes, actions: Iterable[ClusterAction]) -> bytes:
    """Returns the CIB in which the history names the current agent of each resource that the actions start.

    crm_simulate leaves a former agent there, and would restart the resource forever."""
    started = {
        without_instance_number(action.resource)
        for action in actions
        if action.task in _STARTING_TASKS
    }
    if not started:
        return cib
    root = ET.fromstring(cib)
    templates = {
        template.get("id"): template
        for template in root.iterfind("configuration/resources/template")
    }
    agents = {
        primitive.get("id"): _agent_of(templates.get(primitive.get("template"), primitive))
        for primitive in root.iterfind("configuration/resources//primitive")
        if primitive.get("id") in started
    }
    outdated = [
        (history, agent)
        for history in root.iter("lrm_resource")
        if (agent := agents.get(without_instance_number(history.get("id", ""))))
        and agent != _agent_of(history)
    ]
    for history, agent in outdated:
        history.attrib.pop("provider", None)
        history.attrib |= agent
    return ET.tostring(root) if outdated else cib


def _agent_of(element: ET.Element) -> dict[str, str]:
    return {key: value for key in _AGENT_KEYS if (value := element.get(key))}


def _entries(root: ET.Element, entry: str) -> Iterator[tuple[str, ET.Element, ET.Element]]:
    """Yields the node, the `lrm_resource` and the `lrm_rsc_op` of each entry of this kind."""
    for state in node_states(root):
        for history in state.iter("lrm_resource"):
            for op in history:
                if op.get("id", "").endswith(f"_{entry}_0"):
                    yield state.get("uname", ""), history, op
