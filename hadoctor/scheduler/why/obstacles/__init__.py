"""The obstacles in a CIB, which can keep a resource from running, or a node from being used.

A goal is a wanted state, such as "'web' runs on alpha". A reason is a set of obstacles that defeats it, and a
`Factor` is the description of one of them.

This module has the base class. The obstacles are in `resource_history`, `locations` with `location_rules`,
`nodes`, `settings` and `dependencies`. They are looked for in a `cluster_view`, and edit a `cib_draft`.

To lift an obstacle is to edit it out of a copy of the CIB. That must only ever permit more: the search
blames an obstacle if the goal is reached without it, so any other effect would produce false reasons."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from typing import NamedTuple
from xml.etree.ElementTree import Element, SubElement

from hadoctor.command import Command
from hadoctor.facts.node.cluster import NodeState
from hadoctor.facts.node.replication import ReplicaReport, Replications, read_replications
from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import RESOURCE_KINDS
from hadoctor.scheduler.graph import TransitionOutcome
from hadoctor.scheduler.status import (
    node_states,
    read_attributes,
    remove_attributes,
    set_transient,
    transient_sets,
)
from hadoctor.scheduler.why.answer import (
    Factor,
    FactorKind,
    RemedyStep,
    describe_placement,
    is_available,
)
from hadoctor.source import Span
from hadoctor.util.secrets import is_secret


class ClusterView:
    """The unchanged cluster, in which obstacles are looked for."""

    def __init__(
        self,
        pacemaker: Pacemaker,
        cib: CibDraft,
        outcome: TransitionOutcome,
        shell: Shell,
        replicas: Sequence[ReplicaReport] = (),
    ) -> None:
        self.pacemaker, self.cib, self.outcome, self.shell = pacemaker, cib, outcome, shell
        self._replicas = replicas

    @cached_property
    def replications(self) -> Replications:
        """Returns the primaries and replicas of each promotable resource, with what is known about their
        data."""
        state = self.outcome.state
        return read_replications(state, self.pacemaker, None, self._replicas, 0, self.attributes)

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
        from hadoctor.util.secrets import Masks, mask_secrets

        masked = Masks([self.pacemaker.source.data]).messages(message.encode())
        return mask_secrets(masked).decode(errors="replace")

    def describe_resource(self, name: str) -> str:
        """Returns the name of a resource with its state, such as `'db', which is stopped`."""
        if (resource := self.pacemaker.resources.get(name)) is None:
            return f"'{name}'"
        current, after = (
            describe_placement(resource, self.outcome.now),
            describe_placement(resource, self.outcome.after),
        )
        return f"'{name}', which {current if current == after else f'{after} after the next transition'}"


def mask_secret(name: str, value: str) -> str:
    return "******" if is_secret(name, value) else value


class RemedyOption(NamedTuple):
    """One way to remove an obstacle: the step for the user, and the edit that it makes to the CIB."""

    step: RemedyStep
    edit: CibEdit


class Obstacle:
    """Something in the CIB that may defeat a goal. It can remove itself from a copy of the CIB, describe
    itself, and propose remedies."""

    kind: FactorKind
    resources: tuple[str, ...] = ()
    """The resources that the obstacle is about; empty if it can affect all."""
    node = ""
    """The node that the obstacle is about; empty if it is not about one node."""

    def __init__(self, cluster: ClusterView) -> None:
        self.cluster = cluster

    def lift(self, draft: CibDraft) -> None:
        """Edits the draft so that the obstacle no longer applies."""
        raise NotImplementedError

    def as_factor(self) -> Factor:
        """Returns the obstacle as a factor of a reason, with its description."""
        raise NotImplementedError

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        """Yields the ways in which a person can remove the obstacle, the best first.

        Each comes as a list of variants, e.g. one for each node. The first variant that works is shown."""
        raise NotImplementedError

    def _factor(
        self, text: str, at: Span | None = None, id_: str = "", details: Sequence[str] = ()
    ) -> Factor:
        return Factor(self.kind, text, at, self.resources, self.node, id_, tuple(details))

    def _lifting_option(self, text: str, *commands: Command) -> list[RemedyOption]:
        """Returns the single variant of a remedy whose commands have the same effect as `lift`."""
        return [RemedyOption(RemedyStep(text, commands), self.lift)]


CibEdit = Callable[["CibDraft"], object]


class CibDraft:
    """A copy of a CIB that obstacles and remedies edit. An edit of a missing object does nothing.

    `prefix` is part of the ids of added elements, so that two drafts of the same tree use different ids."""

    def __init__(self, root: Element, prefix: str = "edit") -> None:
        self.root, self._prefix = root, prefix
        self._added_count = 0

    def add(self, parent: Element, tag: str, attributes: dict[str, str] | None = None) -> Element:
        """Adds a child element with a new, unique id."""
        self._added_count += 1
        return SubElement(
            parent,
            tag,
            {"id": f"hadoctor-{self._prefix}-{self._added_count}", **(attributes or {})},
        )

    def section(self, path: str) -> Element:
        """Returns the element at `path`, which is created if it is missing."""
        element = self.root
        for tag in path.split("/"):
            child = element.find(tag)
            element = SubElement(element, tag) if child is None else child
        return element

    def override(self, owner: Element | None, tag: str, name: str, value: str) -> None:
        """Adds a set with one value that takes precedence over all other sets."""
        if owner is not None:
            nvset = self.add(owner, tag, {"score": "INFINITY"})
            self.add(nvset, "nvpair", {"name": name, "value": value})

    @cached_property
    def resources(self) -> dict[str, Element]:
        elements = self.section("configuration/resources").iter()
        return {
            element.get("id", ""): element for element in elements if element.tag in RESOURCE_KINDS
        }

    @cached_property
    def constraints(self) -> dict[str, Element]:
        return {
            element.get("id", ""): element for element in self.section("configuration/constraints")
        }

    def set_meta(self, resource: str, name: str, value: str) -> None:
        self.override(self.resources.get(resource), "meta_attributes", name, value)

    def set_property(self, name: str, value: str) -> None:
        for pair in self.section("configuration/crm_config").iter("nvpair"):
            if pair.get("name") == name:
                pair.set("value", value)

    def remove_constraint(self, id_: str) -> None:
        if (constraint := self.constraints.pop(id_, None)) is not None:
            self.section("configuration/constraints").remove(constraint)

    def add_location(self, resource: str, node: str, score: str, role: str = "") -> None:
        attributes = {
            "rsc": resource,
            "node": node,
            "score": score,
            **({"role": role} if role else {}),
        }
        self.add(self.section("configuration/constraints"), "rsc_location", attributes)

    def node(self, name: str) -> Element | None:
        nodes = self.root.iterfind("configuration/nodes/node")
        return next((node for node in nodes if node.get("uname") == name), None)

    def state(self, name: str) -> Element:
        """Returns the `node_state` element of a node, which is added if it is missing."""
        node, status = self.node(name), self.section("status")
        id_ = name if node is None else node.get("id", name)
        for state in node_states(status):
            if state.get("id") == id_ or state.get("uname") == name:
                return state
        remote = node is None or node.get("type") == "remote"
        attributes = {"id": id_, "uname": name, **({"remote_node": "true"} if remote else {})}
        return SubElement(status, "node_state", attributes)

    def attribute_sets(self, node: str) -> Iterator[Element]:
        """Yields the attribute sets of a node. The permanent ones come first, as the transient ones
        override them."""
        configured = self.node(node)
        if configured is not None:
            yield from configured.iterfind("instance_attributes")
        yield from transient_sets([self.state(node)])

    def remove_attributes(self, node: str, matches: Callable[[str], object]) -> None:
        remove_attributes(self.attribute_sets(node), matches)

    def set_attribute(self, node: str, name: str, value: str) -> None:
        self.remove_attributes(node, name.__eq__)
        set_transient([self.state(node)], node, name, value)
