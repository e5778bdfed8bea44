"""The typed model of a Pacemaker configuration: what rules ask for.

It is lenient: what the schema or the shell refuses is still here as far as it can be understood.
Rules that depend on something being absent ask `partial` first.
"""

from __future__ import annotations

import builtins  # The class has a method called property.
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator
from enum import Flag, auto
from functools import cached_property
from typing import Annotated, Any, TypeVar

from hadoctor import thing
from hadoctor.model.pacemaker.constraints import (
    MAKE,
    Colocation,
    Constraint,
    Location,
    Order,
    Ticket,
)
from hadoctor.model.pacemaker.resources import KINDS, Resource
from hadoctor.model.pacemaker.settings import Node, Setting, Settings
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.target import Target

T = TypeVar("T")


class Hidden(Flag):
    """What a cluster may have although the output of pcs does not show it."""

    NOTHING = 0
    NODE_ATTRIBUTES = auto()
    CAPACITIES = auto()
    STATEMENTS = auto()
    """Further resources, constraints, properties and defaults."""


class Pacemaker:
    """`configuration` is the `<configuration>` element, from crm text or from CIB XML."""

    ABSENT = "the configuration cannot be read as a whole"

    def __init__(
        self,
        configuration: Element,
        target: Target,
        *,
        notation: str,
        partial: bool = False,
        sure: bool = True,
        translated: bool = False,
        hidden: Hidden = Hidden.NOTHING,
    ) -> None:
        self.configuration = configuration
        self.target = target
        """The release of Pacemaker that it is judged for."""
        self.notation = notation
        """`crm` or `cib`: the language of the text, in which fixes have to be written."""
        self.partial = partial
        """Whether the text is only a part of a configuration, so that nothing can be said about what
        is missing: statements to load, or a pasted piece."""
        self.sure = sure
        """False when statements were not understood: what they define seems to be missing."""
        self.translated = translated
        """Whether Pacemaker translates the CIB from a schema before 3.0 when it reads it."""
        self.hidden = hidden
        self._derived: dict[Callable[[Pacemaker], Any], Any] = {}

    def once(self, derive: Callable[[Pacemaker], T]) -> T:
        """What a function derives from this configuration. It is called once for all that ask."""
        if derive not in self._derived:
            self._derived[derive] = derive(self)
        found: T = self._derived[derive]
        return found

    @property
    def source(self) -> Source:
        return self.configuration.source

    @property
    def whole(self) -> bool:
        """Returns whether what is not here is really not there."""
        return self.sure and not self.partial

    @cached_property
    def elements(self) -> tuple[Element, ...]:
        """Every element, in the order of the text: walked once for all that ask."""
        return tuple(self.configuration.walk())

    @cached_property
    def by_id(self) -> dict[str, Element]:
        """Every element that has an id; of equal ids the first."""
        found: dict[str, Element] = {}
        for element in self.elements:
            if element.tag not in _REFERENCES:
                value = element.attributes.get("id")
                if value is not None:
                    found.setdefault(value.text, element)
        return found

    def find(self, id_: str) -> Element | None:
        return self.by_id.get(id_)

    def things_at(self, span: Span) -> tuple[thing.Thing, ...]:
        """The resources that a place in the configuration is about."""
        return thing.resources(*self._places.at(span)) if span.source is self.source else ()

    @cached_property
    def _places(self) -> Places:
        return Places(
            (
                *((one.element, (one.id,)) for one in self.resources.values()),
                *(
                    (constraint.element, tuple(dict.fromkeys(m.name for m in constraint.members())))
                    for constraint in self.constraints
                ),
            )
        )

    def _section(self, name: str) -> Iterator[Element]:
        for section in self.configuration.all(name):
            yield from section.children

    # Options

    @cached_property
    def properties(self) -> Settings:
        sets = (e for e in self._section("crm_config") if e.tag == "cluster_property_set")
        return Settings(sets, self.find)

    def spellings(self, name: str) -> tuple[str, ...]:
        """The names under which the release reads a cluster property, the one that counts first."""
        from hadoctor.model.pacemaker.options import spellings

        return spellings(name, self.target, translated=self.translated)

    def property(self, name: str) -> Setting | None:
        """The cluster property that counts, whichever of its names is set."""
        found = map(self.properties.get, self.spellings(name))
        return next((setting for setting in found if setting is not None), None)

    def depends(self, name: str) -> Setting | None:
        """The first setting of a cluster property for which a rule decides whether it counts."""
        names = [one for one in self.spellings(name) if self.properties.depends(one)]
        return next((one for one in self.properties.all if one.name in names), None)

    @cached_property
    def rsc_defaults(self) -> Settings:
        sets = (e for e in self._section("rsc_defaults") if e.tag == "meta_attributes")
        return Settings(sets, self.find)

    @cached_property
    def op_defaults(self) -> Settings:
        sets = (e for e in self._section("op_defaults") if e.tag == "meta_attributes")
        return Settings(sets, self.find)

    @builtins.property
    def fencing_switch(self) -> Setting | None:
        return self.property("fencing-enabled")

    @builtins.property
    def fencing(self) -> bool | None:
        """Returns whether fencing is switched on; None where a rule decides, or where the switch may stand
        in a part that is not here."""
        from hadoctor.model.pacemaker import values

        if self.depends("fencing-enabled") is not None:
            return None
        setting = self.fencing_switch
        if setting is None:
            return True if self.whole else None
        # What cannot be read counts as the default, which is true.
        return values.boolean(setting.value or "") is not False

    # Nodes

    @cached_property
    def nodes(self) -> tuple[Node, ...]:
        return tuple(Node(e, self.find) for e in self._section("nodes") if e.tag == "node")

    @cached_property
    def members(self) -> tuple[Node, ...]:
        """The nodes that run corosync."""
        return tuple(node for node in self.nodes if node.is_member)

    # Resources

    @cached_property
    def top(self) -> tuple[Resource, ...]:
        """The resources that are in no other, in the order of the CIB."""
        return tuple(
            Resource(e, None, self.find, self.rsc_defaults)
            for e in self._section("resources")
            if e.tag in KINDS
        )

    @cached_property
    def resources(self) -> dict[str, Resource]:
        """Every resource, members included, by id."""
        found: dict[str, Resource] = {}
        for one in self.top:
            for resource in one.walk():
                found.setdefault(resource.id, resource)
        return found

    @cached_property
    def primitives(self) -> tuple[Resource, ...]:
        return tuple(r for r in self.resources.values() if r.kind == "primitive")

    @cached_property
    def fence_devices(self) -> tuple[Resource, ...]:
        return tuple(primitive for primitive in self.primitives if primitive.is_fencing)

    @cached_property
    def services(self) -> tuple[Resource, ...]:
        """The primitives that are not fence devices."""
        return tuple(primitive for primitive in self.primitives if not primitive.is_fencing)

    @cached_property
    def templates(self) -> dict[str, Element]:
        return {e.id: e for e in self._section("resources") if e.tag == "template"}

    @cached_property
    def tags(self) -> dict[str, tuple[str, ...]]:
        """The members of each tag."""
        found: dict[str, tuple[str, ...]] = {}
        for tag in self._section("tags"):
            if tag.tag == "tag":
                found.setdefault(tag.id, tuple(r.id for r in tag.all("obj_ref")))
        return found

    def named(self, name: str) -> tuple[Resource, ...]:
        """The resources that a constraint means by a name: a resource, or the members of a tag, or
        the resources made from a template."""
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

    # Constraints

    @cached_property
    def constraints(self) -> tuple[Constraint, ...]:
        return tuple(MAKE[e.tag](e) for e in self._section("constraints") if e.tag in MAKE)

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
        return tuple(e for e in self._section("fencing-topology") if e.tag == "fencing-level")


_REFERENCES = ("resource_ref", "obj_ref", "crmsh-ref", "role")
"""Elements whose `id` names another element."""


# Which resources a place in a configuration belongs to.


class Places:
    """Elements with the resources that they define or name. An element may contain others."""

    def __init__(self, elements: Iterable[tuple[Element, tuple[str, ...]]]) -> None:
        found = [(one.start, -one.end, names) for one, names in elements if one.start >= 0]
        found.sort(key=lambda entry: entry[:2])
        self._starts = [start for start, _, _ in found]
        self._ends = [-end for _, end, _ in found]
        self._names = [names for _, _, names in found]
        self._around: list[int] = []
        """For each element the number of the one that contains it; -1 without one."""
        for number, start in enumerate(self._starts):
            around = number - 1
            while around >= 0 and self._ends[around] < start:
                around = self._around[around]
            self._around.append(around)

    def at(self, span: Span) -> tuple[str, ...]:
        """The resources of the innermost element around a place."""
        number = bisect_right(self._starts, span.start) - 1
        while number >= 0 and self._ends[number] <= span.start:
            number = self._around[number]
        return self._names[number] if number >= 0 else ()


# Large configurations have many resources that differ only in their ids and the values of parameters. A rule
# that looks at each resource for itself can begin with the first of each kind.


class Sample(Pacemaker):
    """A configuration with only the first of the resources that are alike. Constraints may name others."""

    def __init__(self, whole: Pacemaker, configuration: Element) -> None:
        super().__init__(
            configuration,
            whole.target,
            notation=whole.notation,
            partial=whole.partial,
            sure=whole.sure,
            translated=whole.translated,
            hidden=whole.hidden,
        )
        self._whole = whole

    def find(self, id_: str) -> Element | None:
        return self._whole.find(id_)


def sample(pacemaker: Pacemaker) -> Pacemaker:
    """The configuration itself if no resources are alike."""
    return pacemaker.once(_first_of_alike)


EachResource = Annotated[Pacemaker, sample]
"""For a rule that judges each resource by its agent, the names of its parameters, its meta attributes and its
operations, and by nothing that other resources or constraints say. Such a rule is asked about the sample
first. If it finds nothing there, it has nothing to say about the rest."""


def _first_of_alike(pacemaker: Pacemaker) -> Pacemaker:
    configuration = _without_children(pacemaker.configuration)
    left_out = False
    for section in pacemaker.configuration.children:
        if section.tag == "resources":
            firsts: dict[object, Element] = {}
            for resource in section.children:
                firsts.setdefault(_likeness(resource), resource)
            left_out = left_out or len(firsts) < len(section.children)
            section = _without_children(section)
            section.children = list(firsts.values())
        configuration.children.append(section)
    return Sample(pacemaker, configuration) if left_out else pacemaker


def _without_children(element: Element) -> Element:
    copy = Element(element.tag, element.source, element.start, element.end, element.head_end)
    copy.attributes = element.attributes
    return copy


def _likeness(resource: Element) -> object:
    """Equal for resources that are alike. Groups, clones and bundles, and resources with rules or references,
    are like no other."""
    if resource.tag != "primitive":
        return id(resource)
    found = _without_id(resource)
    for part in resource.children:
        if "id-ref" in part.attributes:
            return id(resource)
        found.append(part.tag)
        found += _without_id(part)
        for child in part.children:
            attributes = child.attributes
            if child.children or "id-ref" in attributes:
                return id(resource)
            if part.tag == "instance_attributes" and "name" in attributes:
                found.append((attributes["name"].text, "value" in attributes))
            else:
                found += _without_id(child)
    return tuple(found)


def _without_id(element: Element) -> list[object]:
    return [(name, value.text) for name, value in element.attributes.items() if name != "id"]
