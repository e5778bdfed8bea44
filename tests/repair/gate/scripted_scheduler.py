"""A stand-in for crm_simulate that decides nothing, so that a quick test can follow the gate's simulation.

A script is a list of reactions. Each happens once, in its turn, when the CIB meets its condition. So a gate
that forgets to tell the scheduler about a step does not get the reaction to it. What the real scheduler does
is tested in `test_resources`."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Callable
from copy import deepcopy
from typing import NamedTuple

from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.history import failed_instances, last_operations
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.transition import ClusterAction, Transition
from tests.repair.fake_cluster import Cluster, Resource

Condition = Callable[[bytes], bool]
_TURN = "scripted-turn"
"""The attribute of a simulated CIB that counts the reactions so far."""


class Reaction(NamedTuple):
    when: Condition
    resources: tuple[Resource, ...]
    """The resources that run elsewhere afterwards."""
    actions: tuple[ClusterAction, ...]
    settles: bool


def react(when: Condition, *effects: Resource | str, settles: bool = True) -> Reaction:
    """An effect is a resource in its new place, or an action such as "restart app n1" or "fence n2". The
    starts, stops and moves that lead to a new place need not be named."""
    resources = tuple(effect for effect in effects if isinstance(effect, Resource))
    words = (effect.split() for effect in effects if isinstance(effect, str))
    actions = (ClusterAction(task, "".join(names), node) for task, *names, node in words)
    return Reaction(when, resources, tuple(actions), settles)


def at_once(_cib: bytes) -> bool:
    return True


def with_quorum(cib: bytes) -> bool:
    return ET.fromstring(cib).get("have-quorum") == "1"


def after_maintenance(cib: bytes) -> bool:
    return not cib_xml.in_maintenance(cib)


def containing(text: str) -> Condition:
    return lambda cib: text.encode() in cib


def having(node: str, attribute: str, value: str | None) -> Condition:
    return lambda cib: cib_xml.attributes(cib, node).get(attribute) == value


def without(node: str) -> Condition:
    return having(node, cib_xml.STANDBY, "on")


def back(node: str) -> Condition:
    return having(node, cib_xml.STANDBY, None)


def joined(node: str) -> Condition:
    return lambda cib: node in _online(cib)


def found(resource: str, node: str) -> Condition:
    def is_running(cib: bytes) -> bool:
        operation = last_operations(cib).get((resource, node))
        return operation is not None and operation.leaves_running

    return is_running


def cleared(resource: str, *nodes: str) -> Condition:
    return lambda cib: failed_instances(cib).isdisjoint((resource, node) for node in nodes)


def script(monkeypatch, cluster: Cluster, *reactions: Reaction, before_probes: str = "") -> None:
    """Replaces the scheduler. `before_probes` is an action that does not wait for the probe of a cleanup."""

    def run(_scheduler, cib: bytes, *_options: str) -> Transition:
        root = ET.fromstring(cib)
        turn = int(root.get(_TURN, 0))
        before = _placement(cluster, reactions[:turn])
        if turn == len(reactions) or not reactions[turn].when(cib):
            return Transition(_state(cluster, before, cib), cib, (), frozenset(), finished=True)
        reaction = reactions[turn]
        after = _placement(cluster, reactions[: turn + 1])
        actions = (*reaction.actions, *_steps(before, after))
        fenced = frozenset(action.node for action in actions if action.task == "fence")
        root.set(_TURN, str(turn + 1))
        state = _state(cluster, after, cib)
        return Transition(state, ET.tostring(root), actions, fenced, reaction.settles)

    def plan(_scheduler, cib: bytes, *options: str) -> tuple[bytes, bytes]:
        root = ET.fromstring(cib)
        for option, value in zip(options[::2], options[1::2], strict=True):
            if option == "--node-up":
                for node in root.iterfind(f"status/node_state[@uname='{value}']"):
                    node.set("crmd", "online")
        return ET.tostring(root), _graph(before_probes)

    monkeypatch.setattr(Scheduler, "run", run)
    monkeypatch.setattr(Scheduler, "plan", plan)
    monkeypatch.setattr(Scheduler, "version", lambda _: "2.1.5")


def _online(cib: bytes) -> set[str]:
    states = ET.fromstring(cib).iterfind("status/node_state[@crmd='online']")
    return {state.get("uname") for state in states}


def _placement(cluster: Cluster, reactions) -> dict[str, Resource]:
    changed = (resource for reaction in reactions for resource in reaction.resources)
    return {resource.id: resource for resource in (*cluster.resources, *changed)}


def _steps(before: dict[str, Resource], after: dict[str, Resource]):
    for id_, new in after.items():
        earlier = before[id_].on if id_ in before else ""
        left = [f"n{digit}" for digit in earlier if digit not in new.on]
        gained = [f"n{digit}" for digit in new.on if digit not in earlier]
        if left and gained:
            yield ClusterAction("move", id_, gained[0], left[0])
        else:
            yield from (ClusterAction("stop", id_, node) for node in left)
            yield from (ClusterAction("start", id_, node) for node in gained)


def _state(cluster: Cluster, placement: dict[str, Resource], cib: bytes):
    """Like the real scheduler, it says nothing about failures."""
    moved = deepcopy(cluster).having(resources=tuple(placement.values()), failures=())
    state = query_cluster(moved.on("1", daemons="corosync pacemaker").nodes["n1"])
    online = _online(cib)
    nodes = (
        node._replace(online=node.name in online, standby=without(node.name)(cib))
        for node in state.nodes
    )
    return state._replace(nodes=tuple(nodes))


def _graph(action: str) -> bytes:
    if not action:
        return b"<transition_graph/>"
    task, resource, node = action.split()
    return f"""<transition_graph><synapse><action_set>
        <rsc_op id="1" operation="{task}" operation_key="{resource}_{task}_0" on_node="{node}">
        <primitive id="{resource}"/></rsc_op></action_set></synapse></transition_graph>""".encode()
