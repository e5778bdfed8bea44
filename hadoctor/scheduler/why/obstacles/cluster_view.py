"""The unchanged cluster, in which obstacles are looked for."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

from hadoctor.facts.node.cluster import NodeState
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.replication import ReplicaReport, Replications, read_replications
from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.cib_xml import read_attributes, transient_sets
from hadoctor.scheduler.outcome import TransitionOutcome
from hadoctor.scheduler.why.goals import describe_placement, is_available
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft
from hadoctor.source import Span
from hadoctor.util.secret_names import is_secret


class ClusterView:
    """The unchanged cluster, in which obstacles are looked for."""

    def __init__(
        self,
        pacemaker: Pacemaker,
        cib: CibDraft,
        outcome: TransitionOutcome,
        shell: Shell,
        replicas: Sequence[ReplicaReport] = (),
        drbd: Drbd | None = None,
    ) -> None:
        self.pacemaker, self.cib, self.outcome, self.shell = pacemaker, cib, outcome, shell
        self._replicas, self._drbd = replicas, drbd

    @cached_property
    def replications(self) -> Replications:
        """Returns the primaries and replicas of each promotable resource, with what is known about their
        data."""
        state = self.outcome.state
        return read_replications(
            state, self.pacemaker, None, self._replicas, 0, self.attributes, self._drbd
        )

    @cached_property
    def hosts(self) -> dict[str, NodeState]:
        """Returns the nodes by name, without the guest nodes of bundles."""
        state = self.outcome.state
        inside = {resource.id for resource in state.resources if resource.parent_kind == "bundle"}
        return {node.name: node for node in state.nodes if node.name not in inside}

    @cached_property
    def attributes(self) -> dict[str, dict[str, str]]:
        """Returns the node attributes of each node, permanent and transient, by the name of the node."""
        return {
            node.name: dict(read_attributes(self.cib.attribute_sets(node.name)))
            for node in self.outcome.state.nodes
        }

    def candidates(self, wanted: str = "") -> list[str]:
        """Returns the nodes on which to try a remedy, the most promising first; only `wanted` if it is
        given."""
        nodes = sorted(self.hosts.values(), key=lambda node: (not is_available(node), node.type))
        return [wanted] if wanted else [node.name for node in nodes]

    def permanent_span(self, node: str, name: str) -> Span | None:
        """Returns the position of a node's permanent attribute in the configuration, if it has one."""
        settings = (
            entry.attributes.get(name) for entry in self.pacemaker.nodes if entry.name == node
        )
        return next((setting.span for setting in settings if setting), None)

    def has_transient(self, node: str, name: str) -> bool:
        """Returns whether the node has a transient attribute with this name."""
        return name in dict(read_attributes(transient_sets([self.cib.state(node)])))

    def format_attribute(self, node: str, name: str) -> str:
        """Returns the value of a node's attribute for a message, with secrets masked."""
        value = self.attributes[node].get(name)
        return "not set" if value is None else mask_secret(name, value)

    def mask_message(self, message: str) -> str:
        """Returns an agent's error message with passwords masked, as the agent may repeat them."""
        from hadoctor.util.masks import Masks

        return Masks([self.pacemaker.source.data]).line(message)

    def describe_resource(self, name: str) -> str:
        """Returns the name of a resource with its state, such as `'db', which is stopped`."""
        if (resource := self.pacemaker.resources.get(name)) is None:
            return f"'{name}'"
        current = describe_placement(resource, self.outcome.now)
        if current == describe_placement(resource, self.outcome.after):
            return f"'{name}', which {current}"
        predicted = describe_placement(resource, self.outcome.after, is_predicted=True)
        return f"'{name}', which {predicted} after the next transition"


def mask_secret(name: str, value: str) -> str:
    return "******" if is_secret(name, value) else value
