"""The typed model of a Pacemaker configuration, which hadoctor's rules take as a parameter.

The model is lenient: it keeps whatever can be understood, even if the schema or the shell rejects it. A
rule of hadoctor that reports something as missing must check `Pacemaker.is_partial` first.

Where a docstring says that a rule decides a value, it means a `<rule>` of the configuration."""

from __future__ import annotations

import builtins  # The class has a method called property.
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from enum import Flag, auto
from functools import cached_property
from typing import Any, TypeVar

from hadoctor import thing
from hadoctor.model.pacemaker.cib_nodes import CibNode
from hadoctor.model.pacemaker.constraints import (
    CONSTRAINT_CLASSES,
    Colocation,
    Constraint,
    Location,
    Order,
    Ticket,
)
from hadoctor.model.pacemaker.resources import RESOURCE_KINDS, Resource
from hadoctor.model.pacemaker.settings import AttributeSets, Setting
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.target import (
    Target,
)

T = TypeVar("T")


class HiddenParts(Flag):
    """The parts that a cluster may have although the output of pcs does not show them."""

    NOTHING = 0
    NODE_ATTRIBUTES = auto()
    CAPACITIES = auto()
    """The `<utilization>` of nodes."""
    STATEMENTS = auto()
    """Further resources, constraints, properties and defaults."""


class Pacemaker:
    """A Pacemaker configuration. `configuration` is its `<configuration>` element, built from crm text, pcs
    commands or CIB XML."""

    ABSENT = "the configuration cannot be read as a whole"
    """Why rules that need this model are skipped if there is none."""

    def __init__(
        self,
        configuration: Element,
        target: Target,
        *,
        notation: str,
        is_partial: bool = False,
        is_fully_parsed: bool = True,
        has_legacy_schema: bool = False,
        hidden_parts: HiddenParts = HiddenParts.NOTHING,
    ) -> None:
        self.configuration = configuration
        self.target = target
        """The release of Pacemaker that the configuration is checked against."""
        self.notation = notation
        """The language of the text, in which fixes must be written: `crm`, `cib`, `pcs` or `pcs-config`."""
        self.is_partial = is_partial
        """Whether the text is only a part of a configuration, such as statements to load or a pasted
        excerpt. Anything that is missing may then be defined elsewhere."""
        self.is_fully_parsed = is_fully_parsed
        """Whether all statements were understood. If not, the objects that they define seem to be
        missing."""
        self.has_legacy_schema = has_legacy_schema
        """Whether Pacemaker translates the CIB from a schema before 3.0 when it reads it."""
        self.hidden_parts = hidden_parts
        """The parts that the text does not show, if it is the output of pcs."""
        self._derived: dict[Callable[[Pacemaker], Any], Any] = {}

    def with_configuration(self, configuration: Element) -> Pacemaker:
        """Returns the model of another configuration, with the same target, notation and gaps."""
        return Pacemaker(
            configuration,
            self.target,
            notation=self.notation,
            is_partial=self.is_partial,
            is_fully_parsed=self.is_fully_parsed,
            has_legacy_schema=self.has_legacy_schema,
            hidden_parts=self.hidden_parts,
        )

    def cached(self, derive: Callable[[Pacemaker], T]) -> T:
        """Returns `derive(self)`. The result is cached, so all rules share one call."""
        if derive not in self._derived:
            self._derived[derive] = derive(self)
        result: T = self._derived[derive]
        return result

    @property
    def source(self) -> Source:
        return self.configuration.source

    @property
    def is_complete(self) -> bool:
        """Returns whether the model holds the whole configuration, so that anything missing is really
        missing."""
        return self.is_fully_parsed and not self.is_partial

    @cached_property
    def elements(self) -> tuple[Element, ...]:
        """Returns all elements in the order of the text."""
        return tuple(self.configuration.walk())

    @cached_property
    def by_id(self) -> dict[str, Element]:
        """Returns the elements by their id. If an id is used twice, the first element has it."""
        elements: dict[str, Element] = {}
        for element in self.elements:
            if element.tag not in _REFERENCE_TAGS:
                value = element.attributes.get("id")
                if value is not None:
                    elements.setdefault(value.text, element)
        return elements

    def find(self, id_: str) -> Element | None:
        return self.by_id.get(id_)

    def things_at(self, span: Span) -> tuple[thing.Thing, ...]:
        """Returns the resources that are defined or named by the element at `span`. A `Thing` identifies what
        a finding is about."""
        return thing.resources(*self._places.at(span)) if span.source is self.source else ()

    @cached_property
    def _places(self) -> ResourcesByPosition:
        return ResourcesByPosition(
            (
                *((resource.element, (resource.id,)) for resource in self.resources.values()),
                *(
                    (
                        constraint.element,
                        tuple(dict.fromkeys(member.name for member in constraint.members())),
                    )
                    for constraint in self.constraints
                ),
            )
        )

    def _section_children(self, name: str) -> Iterator[Element]:
        """Yields the children of the section `name`."""
        for section in self.configuration.all(name):
            yield from section.children

    @cached_property
    def properties(self) -> AttributeSets:
        sets = (
            child
            for child in self._section_children("crm_config")
            if child.tag == "cluster_property_set"
        )
        return AttributeSets(sets, self.find)

    def property_names(self, name: str) -> tuple[str, ...]:
        """Returns the names under which the release reads a cluster property, in order of precedence."""
        from hadoctor.model.pacemaker.options import property_names

        return property_names(name, self.target, translated=self.has_legacy_schema)

    def property(self, name: str) -> Setting | None:
        """Returns the effective setting of a cluster property, under whichever of its names it is set."""
        settings = map(self.properties.get, self.property_names(name))
        return next((setting for setting in settings if setting is not None), None)

    def rule_dependent_setting(self, name: str) -> Setting | None:
        """Returns the first setting of a cluster property if a `<rule>` decides its value; otherwise
        None."""
        names = [
            spelling
            for spelling in self.property_names(name)
            if self.properties.depends_on_rule(spelling)
        ]
        return next((setting for setting in self.properties.all if setting.name in names), None)

    @cached_property
    def rsc_defaults(self) -> AttributeSets:
        sets = (
            child
            for child in self._section_children("rsc_defaults")
            if child.tag == "meta_attributes"
        )
        return AttributeSets(sets, self.find)

    @cached_property
    def op_defaults(self) -> AttributeSets:
        sets = (
            child
            for child in self._section_children("op_defaults")
            if child.tag == "meta_attributes"
        )
        return AttributeSets(sets, self.find)

    # In the rest of this class, `property` is the method above, so the decorator needs its full name.
    @builtins.property
    def fencing_enabled_setting(self) -> Setting | None:
        return self.property("fencing-enabled")

    @builtins.property
    def is_fencing_enabled(self) -> bool | None:
        """Returns whether fencing is enabled; None if a rule decides, or if the property may be set in a
        missing part of the configuration."""
        from hadoctor.model.pacemaker import values

        if self.rule_dependent_setting("fencing-enabled") is not None:
            return None
        setting = self.fencing_enabled_setting
        if setting is None:
            return True if self.is_complete else None
        # An invalid value counts as the default, which is true.
        return values.boolean(setting.value or "") is not False

    @cached_property
    def nodes(self) -> tuple[CibNode, ...]:
        return tuple(
            CibNode(child, self.find)
            for child in self._section_children("nodes")
            if child.tag == "node"
        )

    @cached_property
    def members(self) -> tuple[CibNode, ...]:
        """Returns the nodes that run corosync."""
        return tuple(node for node in self.nodes if node.is_member)

    @cached_property
    def top_level_resources(self) -> tuple[Resource, ...]:
        """Returns the top-level resources in the order of the CIB."""
        return tuple(
            Resource(child, None, self.find, self.rsc_defaults)
            for child in self._section_children("resources")
            if child.tag in RESOURCE_KINDS
        )

    @cached_property
    def resources(self) -> dict[str, Resource]:
        """Returns all resources by their id, including those inside groups, clones and bundles."""
        by_id: dict[str, Resource] = {}
        for outermost in self.top_level_resources:
            for resource in outermost.walk():
                by_id.setdefault(resource.id, resource)
        return by_id

    @cached_property
    def primitives(self) -> tuple[Resource, ...]:
        return tuple(
            resource for resource in self.resources.values() if resource.kind == "primitive"
        )

    @cached_property
    def fence_devices(self) -> tuple[Resource, ...]:
        return tuple(primitive for primitive in self.primitives if primitive.is_fencing)

    @cached_property
    def services(self) -> tuple[Resource, ...]:
        """Returns the primitives that are not fence devices."""
        return tuple(primitive for primitive in self.primitives if not primitive.is_fencing)

    @cached_property
    def templates(self) -> dict[str, Element]:
        return {
            child.id: child
            for child in self._section_children("resources")
            if child.tag == "template"
        }

    @cached_property
    def tags(self) -> dict[str, tuple[str, ...]]:
        """Returns the ids of the members of each tag."""
        members: dict[str, tuple[str, ...]] = {}
        for tag in self._section_children("tags"):
            if tag.tag == "tag":
                members.setdefault(tag.id, tuple(reference.id for reference in tag.all("obj_ref")))
        return members

    def resources_in(self, constraint: Constraint) -> Iterator[Resource]:
        """Yields the resources that the members of a constraint stand for."""
        for member in constraint.members():
            yield from self.resources_named(member.name)

    def resources_named(self, name: str) -> tuple[Resource, ...]:
        """Returns the resources that `name` stands for in a constraint: a resource, the members of a tag,
        or the resources that use a template."""
        resource = self.resources.get(name)
        if resource is not None:
            return (resource,)
        if name in self.templates:
            return tuple(
                primitive
                for primitive in self.primitives
                if primitive.element.get("template") == name
            )
        members = self.tags.get(name, ())
        return tuple(self.resources[member] for member in members if member in self.resources)

    @cached_property
    def constraints(self) -> tuple[Constraint, ...]:
        return tuple(
            CONSTRAINT_CLASSES[child.tag](child)
            for child in self._section_children("constraints")
            if child.tag in CONSTRAINT_CLASSES
        )

    @cached_property
    def locations(self) -> tuple[Location, ...]:
        return tuple(
            constraint for constraint in self.constraints if isinstance(constraint, Location)
        )

    @cached_property
    def colocations(self) -> tuple[Colocation, ...]:
        return tuple(
            constraint for constraint in self.constraints if isinstance(constraint, Colocation)
        )

    @cached_property
    def orders(self) -> tuple[Order, ...]:
        return tuple(constraint for constraint in self.constraints if isinstance(constraint, Order))

    @cached_property
    def tickets(self) -> tuple[Ticket, ...]:
        return tuple(
            constraint for constraint in self.constraints if isinstance(constraint, Ticket)
        )

    @cached_property
    def fencing_levels(self) -> tuple[Element, ...]:
        return tuple(
            child
            for child in self._section_children("fencing-topology")
            if child.tag == "fencing-level"
        )


_REFERENCE_TAGS = ("resource_ref", "obj_ref", "crmsh-ref", "role")
"""The tags of the elements whose `id` refers to another element."""


class ResourcesByPosition:
    """Finds the resources that belong to a position in the text. It is built from elements, which may be
    nested, each with the resources that it defines or names."""

    def __init__(self, elements: Iterable[tuple[Element, tuple[str, ...]]]) -> None:
        # The ends are negated for sorting: of two elements with the same start, the outer one comes first.
        entries = [
            (element.start, -element.end, names)
            for element, names in elements
            if element.start >= 0
        ]
        entries.sort(key=lambda entry: entry[:2])
        self._starts = [start for start, _, _ in entries]
        self._ends = [-end for _, end, _ in entries]
        self._names = [names for _, _, names in entries]
        self._parents: list[int] = []
        """For each element, the index of the element that contains it; -1 if there is none."""
        for index, start in enumerate(self._starts):
            parent = index - 1
            while parent >= 0 and self._ends[parent] < start:
                parent = self._parents[parent]
            self._parents.append(parent)

    def at(self, span: Span) -> tuple[str, ...]:
        """Returns the resources of the innermost element that contains the start of `span`."""
        index = bisect_right(self._starts, span.start) - 1
        while index >= 0 and self._ends[index] <= span.start:
            index = self._parents[index]
        return self._names[index] if index >= 0 else ()
