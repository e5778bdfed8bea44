"""The facts in a CIB that can keep a resource from running, or a node from being used.

Lifting an obstacle must only ever permit more. Otherwise the search would invent reasons.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from typing import NamedTuple
from xml.etree.ElementTree import Element, SubElement

from hadoctor.command import Command
from hadoctor.facts.node.cluster import NodeState
from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import KINDS
from hadoctor.scheduler.graph import Outcome
from hadoctor.scheduler.status import (
    node_states,
    read_attributes,
    remove_attributes,
    set_transient,
    transient_sets,
)
from hadoctor.scheduler.why.answer import Fact, Kind, Step, available, where
from hadoctor.source import Span
from hadoctor.util.secrets import is_secret

# What every obstacle has, and what it can look at.


class Scene:
    """The cluster as it is."""

    def __init__(self, pacemaker: Pacemaker, cib: Draft, outcome: Outcome, shell: Shell) -> None:
        self.pacemaker, self.cib, self.outcome, self.shell = pacemaker, cib, outcome, shell

    @cached_property
    def hosts(self) -> dict[str, NodeState]:
        """The nodes, without those inside bundles."""
        state = self.outcome.state
        inside = {resource.id for resource in state.resources if resource.around == "bundle"}
        return {node.name: node for node in state.nodes if node.name not in inside}

    @cached_property
    def attributes(self) -> dict[str, dict[str, str]]:
        return {
            node.name: dict(read_attributes(self.cib.attribute_sets(node.name)))
            for node in self.outcome.state.nodes
        }

    def candidates(self, wanted: str) -> list[str]:
        """The nodes on which to try a remedy, the most promising first."""
        nodes = sorted(self.hosts.values(), key=lambda one: (not available(one), one.type))
        return [wanted] if wanted else [node.name for node in nodes]

    def permanent(self, node: str, name: str) -> Span | None:
        """The place of a node's attribute in the configuration."""
        found = (one.attributes.get(name) for one in self.pacemaker.nodes if one.name == node)
        return next((one.span for one in found if one), None)

    def transient(self, node: str, name: str) -> bool:
        return name in dict(read_attributes(transient_sets([self.cib.state(node)])))

    def shown(self, node: str, name: str) -> str:
        value = self.attributes[node].get(name)
        return "not set" if value is None else hidden(name, value)

    def masked(self, message: str) -> str:
        """An agent may repeat a password in its error message."""
        from hadoctor.util.secrets import Masks

        return (
            Masks([self.pacemaker.source.data]).messages(message.encode()).decode(errors="replace")
        )

    def which(self, name: str) -> str:
        """`'db', which is stopped`"""
        if (resource := self.pacemaker.resources.get(name)) is None:
            return f"'{name}'"
        now, after = where(resource, self.outcome.now), where(resource, self.outcome.after)
        return f"'{name}', which {now if now == after else f'{after} after the next transition'}"


def hidden(name: str, value: str) -> str:
    return "******" if is_secret(name, value) else value


class Way(NamedTuple):
    """A step, and what it does to the CIB."""

    step: Step
    edit: Edit


class Obstacle:
    kind: Kind
    resources: tuple[str, ...] = ()
    """Those that it is about; empty if it can affect all."""
    node = ""

    def __init__(self, scene: Scene) -> None:
        self.scene = scene

    def lift(self, draft: Draft) -> None:
        raise NotImplementedError

    def fact(self) -> Fact:
        raise NotImplementedError

    def ways(self) -> Iterator[Sequence[Way]]:
        """How a person can remove it, the best first. Each comes in variants, e.g. for each node,
        of which the first that works is shown."""
        raise NotImplementedError

    def _fact(
        self, text: str, at: Span | None = None, id_: str = "", details: Sequence[str] = ()
    ) -> Fact:
        return Fact(self.kind, text, at, self.resources, self.node, id_, tuple(details))

    def _lifting(self, text: str, *commands: Command) -> list[Way]:
        """The way that does the same as `lift`."""
        return [Way(Step(text, commands), self.lift)]


# A copy of a CIB, with the edits that obstacles and remedies make.

Edit = Callable[["Draft"], object]


class Draft:
    """An edit of something that is not there does nothing."""

    def __init__(self, root: Element, prefix: str = "edit") -> None:
        self.root, self._prefix = root, prefix
        self._made = 0

    def add(self, parent: Element, tag: str, attributes: dict[str, str] | None = None) -> Element:
        """With an id of its own."""
        self._made += 1
        return SubElement(
            parent, tag, {"id": f"hadoctor-{self._prefix}-{self._made}", **(attributes or {})}
        )

    def section(self, path: str) -> Element:
        found = self.root
        for tag in path.split("/"):
            child = found.find(tag)
            found = SubElement(found, tag) if child is None else child
        return found

    def override(self, owner: Element | None, tag: str, name: str, value: str) -> None:
        """Adds a set that counts before all others."""
        if owner is not None:
            pairs = self.add(owner, tag, {"score": "INFINITY"})
            self.add(pairs, "nvpair", {"name": name, "value": value})

    # The configuration

    @cached_property
    def resources(self) -> dict[str, Element]:
        every = self.section("configuration/resources").iter()
        return {one.get("id", ""): one for one in every if one.tag in KINDS}

    @cached_property
    def constraints(self) -> dict[str, Element]:
        return {one.get("id", ""): one for one in self.section("configuration/constraints")}

    def set_meta(self, resource: str, name: str, value: str) -> None:
        self.override(self.resources.get(resource), "meta_attributes", name, value)

    def set_property(self, name: str, value: str) -> None:
        for pair in self.section("configuration/crm_config").iter("nvpair"):
            if pair.get("name") == name:
                pair.set("value", value)

    def remove_constraint(self, id_: str) -> None:
        if (found := self.constraints.pop(id_, None)) is not None:
            self.section("configuration/constraints").remove(found)

    def locate(self, resource: str, node: str, score: str, role: str = "") -> None:
        named = {"rsc": resource, "node": node, "score": score, **({"role": role} if role else {})}
        self.add(self.section("configuration/constraints"), "rsc_location", named)

    # Nodes

    def node(self, name: str) -> Element | None:
        nodes = self.root.iterfind("configuration/nodes/node")
        return next((node for node in nodes if node.get("uname") == name), None)

    def state(self, name: str) -> Element:
        """The `node_state`; it is added if the node has none."""
        node, status = self.node(name), self.section("status")
        id_ = name if node is None else node.get("id", name)
        for one in node_states(status):
            if one.get("id") == id_ or one.get("uname") == name:
                return one
        remote = node is None or node.get("type") == "remote"
        named = {"id": id_, "uname": name, **({"remote_node": "true"} if remote else {})}
        return SubElement(status, "node_state", named)

    def attribute_sets(self, node: str) -> Iterator[Element]:
        """The permanent ones first, as the others override them."""
        configured = self.node(node)
        yield from () if configured is None else configured.iterfind("instance_attributes")
        yield from transient_sets([self.state(node)])

    def remove_attributes(self, node: str, chosen: Callable[[str], object]) -> None:
        remove_attributes(self.attribute_sets(node), chosen)

    def set_attribute(self, node: str, name: str, value: str) -> None:
        self.remove_attributes(node, name.__eq__)
        set_transient([self.state(node)], node, name, value)
