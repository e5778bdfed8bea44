"""Reads the output of crm_simulate: the actions of the cluster, and its state afterwards."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.syntax.element import Element as SyntaxElement


class SummaryEntry(NamedTuple):
    """An action in the scheduler's summary."""

    task: str
    """start, stop, move, restart, recover, fence …"""
    resource: str
    """Empty for an action on a whole node."""
    node: str
    destination: str
    cause: str
    """The reason in the scheduler's words; often empty."""
    blocked: bool
    """Whether the scheduler wants the action, but it cannot run."""


class ClusterAction(NamedTuple):
    """An action that the cluster can run, in the form in which messages name it."""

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
    """The result of a simulation."""

    state: ClusterState
    """The state afterwards. Only its nodes and resources are known."""
    cib: bytes
    """The CIB afterwards."""
    actions: tuple[ClusterAction, ...]
    """The actions that can run, fencing first."""
    fenced: frozenset[str]
    finished: bool
    """False if actions wait for each other, so that some never run."""

    def followed_by(self, later: Transition) -> Transition:
        return later._replace(
            actions=self.actions + later.actions, fenced=self.fenced | later.fenced
        )


def read_transition(output: bytes, cib: bytes, *, finished: bool) -> Transition:
    """Reads the XML output of a simulation whose resulting CIB is `cib`. Raises ValueError if it is
    incomplete."""
    # The initial state is half of the output, so it is cut out before parsing.
    head, _, tail = output.partition(b"<cluster_status>")
    text = (head + tail.partition(b"</cluster_status>")[2]).decode("utf-8", "replace")
    root = parse_xml_output("crm_simulate", text)
    end = root and root.first("revised_cluster_status")
    if root is None or end is None or (state := read_cluster(end)) is None:
        raise ValueError("crm_simulate did not print the final state")
    fencing = (element for part in root.all("transition") for element in part.all("fencing_action"))
    fenced = [element.get("target") or "?" for element in fencing]
    actions = [ClusterAction("fence", "", node) for node in fenced]
    actions += (action for action in _runnable_actions(root) if action.task.lower() != "leave")
    return Transition(state, cib, tuple(actions), frozenset(fenced), finished)


def read_initial_state(output: bytes) -> tuple[ClusterState, tuple[ClusterAction, ...]] | None:
    """Returns the state before the transition, and the actions that can run."""
    root = parse_xml_output("crm_simulate", output.decode("utf-8", "replace"))
    start = root and root.first("cluster_status")
    if root is None or start is None or (state := read_cluster(start)) is None:
        return None
    return state, tuple(_runnable_actions(root))


def read_summary(root: SyntaxElement) -> Iterator[SummaryEntry]:
    """Yields the actions in the transition summary, with the values that crm_simulate printed."""
    for element in (child for part in root.all("actions") for child in part.children):
        yield SummaryEntry(
            element.get("action") or element.get("task") or "",
            element.get("resource") or "",
            element.get("source") or element.get("node") or "",
            element.get("dest") or "",
            element.get("reason") or "",
            element.get("blocked") == "true",
        )


def _runnable_actions(root: SyntaxElement) -> Iterator[ClusterAction]:
    for task, resource, node, destination, _, blocked in read_summary(root):
        if not blocked:
            verb = task if resource else task.lower().partition(" ")[0]
            origin = node if destination and destination != node else ""
            yield ClusterAction(verb or "?", resource, destination or node or "?", origin)
