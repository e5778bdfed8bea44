"""The copy of a CIB that obstacles and remedies edit."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cached_property
from xml.etree.ElementTree import Element, SubElement

from hadoctor.model.pacemaker.resources import RESOURCE_KINDS
from hadoctor.scheduler.cib_xml import node_states, remove_attributes, set_transient, transient_sets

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
