"""Reads the output of crm_simulate: the states of the cluster, and the scheduler's reasons."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.syntax.element import Element as SyntaxElement

Placement = Mapping[str, Collection[str]]
"""The nodes on which each primitive is active."""


class ClusterAction(NamedTuple):
    """An action that the cluster can run, in the form in which messages name it."""

    task: str
    """start, stop, restart, move, migrate, demote, promote or reload; for a node, fence or shutdown."""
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


class SummaryEntry(NamedTuple):
    """An action in the scheduler's summary. It explains a transition; `graph_summary` says what happens."""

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


def read_final_state(output: bytes) -> ClusterState | None:
    """Returns the state after the transition, from the XML output of a simulation."""
    # The initial state is half of the output, so it is cut out before parsing.
    head, _, tail = output.partition(b"<cluster_status>")
    return read_state(head + tail.partition(b"</cluster_status>")[2], "revised_cluster_status")


def read_state(output: bytes, section: str = "cluster_status") -> ClusterState | None:
    """Returns a state from the XML of crm_simulate, by default that before the transition."""
    root = parse_xml_output("crm_simulate", output.decode("utf-8", "replace"))
    part = root and root.first(section)
    return None if part is None else read_cluster(part)


def placement_in(state: ClusterState) -> Placement:
    placement: dict[str, list[str]] = {}
    for resource in state.resources:
        placement.setdefault(resource.id, []).extend(resource.nodes)
    return placement


def read_summary(root: SyntaxElement) -> Iterator[SummaryEntry]:
    """Yields the actions in the transition summary, with the values that crm_simulate printed."""
    for element in (child for part in root.all("actions") for child in part.children):
        yield SummaryEntry(
            task=element.get("action") or element.get("task") or "",
            resource=element.get("resource") or "",
            node=element.get("source") or element.get("node") or "",
            destination=element.get("dest") or "",
            cause=element.get("reason") or "",
            blocked=element.get("blocked") == "true",
        )
