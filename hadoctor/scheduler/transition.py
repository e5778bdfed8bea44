"""The XML output of crm_simulate: what the cluster does, and its state afterwards."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.probe.pacemaker import read_cluster
from hadoctor.probe.reply import reply
from hadoctor.syntax.element import Element


class Action(NamedTuple):
    task: str
    """start, move, promote, fence …"""
    resource: str
    """Empty for an action on a whole node."""
    node: str
    origin: str = ""
    """The node that the resource leaves."""

    def __str__(self) -> str:
        if not self.resource:
            return f"{self.task} node '{self.node}'"
        where = f"from {self.origin} to" if self.origin else "on"
        return f"{self.task} {self.resource} {where} {self.node}"


class Transition(NamedTuple):
    state: ClusterState
    """Afterwards. Only its nodes and resources are known."""
    cib: bytes
    """Afterwards."""
    actions: tuple[Action, ...]
    """Those that can run, fencing first."""
    fenced: frozenset[str]
    finished: bool
    """False if actions wait for each other, so that some never run."""


def read(out: bytes, cib: bytes, *, finished: bool) -> Transition:
    """Raises ValueError if the output is incomplete."""
    # The initial state is half of the output.
    head, _, rest = out.partition(b"<cluster_status>")
    text = (head + rest.partition(b"</cluster_status>")[2]).decode("utf-8", "replace")
    root = reply("crm_simulate", text)
    end = root and root.first("revised_cluster_status")
    if root is None or end is None or (state := read_cluster(end)) is None:
        raise ValueError("crm_simulate did not print the final state")
    fencing = (one for part in root.all("transition") for one in part.all("fencing_action"))
    fenced = [one.get("target") or "?" for one in fencing]
    actions = [Action("fence", "", node) for node in fenced]
    actions += (one for one in _runnable(root) if one.task.lower() != "leave")
    return Transition(state, cib, tuple(actions), frozenset(fenced), finished)


def initial(out: bytes) -> tuple[ClusterState, tuple[Action, ...]] | None:
    """The state before the transition, and the actions that can run."""
    root = reply("crm_simulate", out.decode("utf-8", "replace"))
    start = root and root.first("cluster_status")
    if root is None or start is None or (state := read_cluster(start)) is None:
        return None
    return state, tuple(_runnable(root))


def _runnable(root: Element) -> Iterator[Action]:
    planned = (one for part in root.all("actions") for one in part.children)
    return (_action(one) for one in planned if one.get("blocked") != "true")


def _action(element: Element) -> Action:
    node, dest = element.get("source") or element.get("node") or "", element.get("dest")
    if element.tag == "node_action":
        return Action((element.get("task") or "?").lower().partition(" ")[0], "", node or "?")
    task, resource = element.get("action") or element.tag, element.get("resource") or "?"
    return Action(task, resource, dest or node or "?", node if dest and dest != node else "")
