"""Resources: primitives, groups, clones and bundles, as Pacemaker reads them.

The settings of a template come before the resource's own settings, which have priority. An operation of the
resource replaces the template's operation with the same name and interval. A member inherits parameters and
meta attributes from the resource that contains it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cached_property, lru_cache
from typing import NamedTuple

from hadoctor.model.pacemaker import agents, values
from hadoctor.model.pacemaker.agent_traits import AgentTraits, traits
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.settings import (
    NO_SETTINGS,
    AttributeSets,
    FindById,
    Setting,
    setting_text,
)
from hadoctor.source import Span
from hadoctor.syntax.element import Element

PROMOTED_ROLES = ("promoted", "master")
UNPROMOTED_ROLES = ("unpromoted", "slave")
RESOURCE_KINDS = frozenset(("primitive", "group", "clone", "master", "bundle"))


class AgentSpec(NamedTuple):
    """The agent of a primitive: `ocf:heartbeat:IPaddr2`, `systemd:nginx`, `stonith:fence_ipmilan`."""

    class_: str
    provider: str | None
    type: str
    name: str
    """The full name, as in the examples above."""
    original_name: str
    """If the agent is a copy of another provider's agent, the full name of that agent; otherwise the same as
    `name`."""


@lru_cache(maxsize=1000)
def _agent_spec(class_: str, provider: str | None, type: str) -> AgentSpec:
    name = ":".join(part for part in (class_, provider, type) if part)
    metadata = agents.agent(class_, provider or "", type)
    return AgentSpec(
        class_, provider, type, name, (metadata.copied_from if metadata else "") or name
    )


class Resource:
    """A primitive, group, clone or bundle. `parent` is the group, clone or bundle that contains it.

    `find` looks up an element by its id, and `defaults` are the rsc_defaults."""

    def __init__(
        self, element: Element, parent: Resource | None, find: FindById, defaults: AttributeSets
    ) -> None:
        self.element = element
        self.id = element.id
        self.kind = element.tag
        """primitive, group, clone, master (the old kind of promotable clone) or bundle."""
        self.parent = parent
        self.self_and_ancestors: tuple[Resource, ...] = (
            (self, *parent.self_and_ancestors) if parent else (self,)
        )
        """The resource itself, then its parent, and so on up to the top-level resource."""
        self.outermost: Resource = self.self_and_ancestors[-1]
        """The top-level resource that contains this resource, or the resource itself."""
        self.clone: Resource | None = parent.clone if parent else None
        """The clone or bundle that is or contains this resource, if there is one."""
        if self.kind in ("clone", "master", "bundle"):
            self.clone = self
        self._find = find
        self._defaults = defaults
        self.children: tuple[Resource, ...] = tuple(
            [
                Resource(child, self, find, defaults)
                for child in element.children
                if child.tag in RESOURCE_KINDS
            ]
        )

    def __repr__(self) -> str:
        return f"Resource({self.kind} {self.id})"

    @property
    def span(self) -> Span:
        return self.element.span

    @property
    def id_at(self) -> Span:
        return self.element.place("id")

    @cached_property
    def template(self) -> Element | None:
        """Returns the `<template>` that the resource uses; None if it uses none, or if that does not
        exist."""
        name = self.element.get("template")
        element = None if name is None else self._find(name)
        return element if element is not None and element.tag == "template" else None

    @cached_property
    def agent(self) -> AgentSpec | None:
        """Returns the agent; None if the resource is not a primitive, or if its template is unknown."""
        element = self.template if self.element.get("template") else self.element
        if self.kind != "primitive" or element is None or element.get("type") is None:
            return None
        return _agent_spec(
            element.get("class") or "", element.get("provider"), element.get("type") or ""
        )

    @cached_property
    def agent_metadata(self) -> agents.Agent | None:
        """Returns the meta-data of the agent; None if the agent is unknown."""
        agent = self.agent
        if agent is None:
            return None
        return agents.agent(agent.class_, agent.provider or "", agent.type)

    @property
    def agent_traits(self) -> AgentTraits:
        """Returns how the agent must be configured, beyond what its meta-data say."""
        return traits(self.agent.original_name if self.agent else "")

    @property
    def agent_at(self) -> Span:
        """Returns the span of the agent's type, or of the template's name."""
        return self.element.place("template" if self.element.get("template") else "type")

    @cached_property
    def is_fencing(self) -> bool:
        agent = self.agent
        return agent is not None and agent.class_ == "stonith"

    def _sets(self, tag: str) -> AttributeSets:
        """Returns the sets with this tag: those of the template, then those of the resource."""
        sets = [child for child in self.element.children if child.tag == tag]
        if self.template is not None:
            sets[:0] = self.template.all(tag)
        return AttributeSets(sets, self._find) if sets else NO_SETTINGS

    @cached_property
    def own_params(self) -> AttributeSets:
        """Returns the instance attributes of the resource and its template, without those of its
        parents."""
        return self._sets("instance_attributes")

    @cached_property
    def own_meta(self) -> AttributeSets:
        """Returns the meta attributes of the resource and its template, without those of its parents."""
        return self._sets("meta_attributes")

    @cached_property
    def utilization(self) -> AttributeSets:
        return self._sets("utilization")

    def param(self, name: str) -> Setting | None:
        """Returns the effective parameter: the resource's own, or else the nearest one that it inherits."""
        for resource in self.self_and_ancestors:
            settings = resource.own_params
            if settings is not NO_SETTINGS and (setting := settings.get(name)) is not None:
                return setting
        return None

    def meta(self, name: str) -> Setting | None:
        """Returns the effective meta attribute: the resource's own, an inherited one, or that of
        rsc_defaults."""
        for resource in self.self_and_ancestors:
            settings = resource.own_meta
            if settings is not NO_SETTINGS and (setting := settings.get(name)) is not None:
                return setting
        return self._defaults.get(name)

    def meta_depends_on_rule(self, name: str) -> bool:
        """Returns whether a `<rule>` of the configuration decides the value of a meta attribute."""
        if self._defaults.depends_on_rule(name):
            return True
        return any(
            resource.own_meta.depends_on_rule(name)
            for resource in self.self_and_ancestors
            if resource.own_meta.has_rules
        )

    @cached_property
    def operations(self) -> tuple[ConfiguredOperation, ...]:
        """Returns the operations of the resource, and those of its template that it does not replace."""
        operations = list(self._read_operations(self.element))
        if self.template is not None:
            replaced = {(op.name, op.interval) for op in operations}
            inherited = self._read_operations(self.template)
            operations = [
                op for op in inherited if (op.name, op.interval) not in replaced
            ] + operations
        return tuple(operations)

    def _read_operations(self, owner: Element) -> Iterator[ConfiguredOperation]:
        for block in owner.all("operations"):
            reference = block.get("id-ref")
            resolved = block if reference is None else self._find(reference)
            if resolved is None:
                continue
            for op in resolved.all("op"):
                if not op.children:
                    yield ConfiguredOperation(op, NO_SETTINGS, NO_SETTINGS)
                    continue
                yield ConfiguredOperation(
                    op,
                    AttributeSets(op.all("meta_attributes"), self._find),
                    AttributeSets(op.all("instance_attributes"), self._find),
                )

    @property
    def has_single_primary(self) -> bool:
        return self._promoted_max == "1"

    @property
    def has_several_primaries(self) -> bool:
        return self._promoted_max not in ("0", "1") and self.allows_several_instances

    @property
    def allows_several_instances(self) -> bool:
        clone = self.clone
        if clone is None:
            return False
        limit = setting_text(clone.meta("clone-max"))
        if clone.kind == "bundle":
            limit = clone.container_attribute("replicas", "promoted-max", "masters") or "1"
        return limit.strip() not in ("0", "1")

    @property
    def _promoted_max(self) -> str:
        if not (self.promotable and self.clone):
            return "0"
        limit = self.clone.meta("promoted-max") or self.clone.meta("master-max")
        in_bundle = self.clone.container_attribute("promoted-max", "masters")
        return (in_bundle or setting_text(limit)).strip() or "1"

    def container_attribute(self, *names: str) -> str | None:
        """Returns the first of these attributes that a bundle's container has."""
        containers = self.element.all("docker", "podman", "rkt")
        return next(filter(None, (item.get(name) for item in containers for name in names)), None)

    @cached_property
    def promotable(self) -> bool | None:
        """Returns whether the resource is, or is in, a promotable clone or bundle; None if that depends
        on a `<rule>` of the configuration."""
        clone = self.clone
        if clone is None:
            return False
        if clone.kind == "master":
            return True
        if _is_positive(clone.container_attribute("promoted-max", "masters")):
            return True
        if clone.meta_depends_on_rule("promotable"):
            return None
        setting = clone.meta("promotable")
        return setting is not None and values.boolean(setting.value or "") is True

    @cached_property
    def is_left_inactive(self) -> bool:
        """Returns whether the cluster intentionally does not run the resource: it is disabled, unmanaged or
        in maintenance."""
        role = self._meta_text("target-role").lower()
        managed = values.boolean(self._meta_text("is-managed") or "true")
        maintenance = values.boolean(self._meta_text("maintenance") or "false")
        return role == "stopped" or managed is not True or maintenance is True

    def _meta_text(self, name: str) -> str:
        """Returns the value of a meta attribute; empty if it is not set."""
        setting = self.meta(name)
        return (setting.value if setting is not None else None) or ""

    def primitives(self) -> Iterator[Resource]:
        """Yields the primitives in the resource, or the resource itself if it is a primitive."""
        if self.kind == "primitive":
            yield self
        for child in self.children:
            yield from child.primitives()

    def walk(self) -> Iterator[Resource]:
        """Yields the resource and all resources inside it."""
        yield self
        for child in self.children:
            yield from child.walk()


def _is_positive(text: str | None) -> bool:
    return text is not None and text.isdecimal() and int(text) > 0


def configured_parameters(resources: Iterable[Resource]) -> Iterator[tuple[Resource, Setting]]:
    """Yields all configured parameters, each with the first resource that has it. The parameters of a
    template are yielded only once."""
    yield from _unique_parameters(
        (resource, setting) for resource in resources for setting in resource.own_params.all
    )


def _unique_parameters(
    parameters: Iterable[tuple[Resource, Setting]],
) -> Iterator[tuple[Resource, Setting]]:
    seen: set[int] = set()
    for resource, setting in parameters:
        if id(setting.pair) not in seen:
            seen.add(id(setting.pair))
            yield resource, setting


def has_dangling_reference(resource: Resource) -> bool:
    """Returns whether the resource refers to a template or a set of parameters that does not exist."""
    sets = list(resource.element.all("instance_attributes"))
    if resource.template is not None:
        sets += resource.template.all("instance_attributes")
    elif resource.element.get("template"):
        return True
    # `own_params.sets` leaves out each set whose `id-ref` cannot be resolved.
    return len(sets) != len(resource.own_params.sets)


def stickiness(resource: Resource) -> list[int]:
    """Returns the stickiness of each primitive in a resource; 0 where it depends on a `<rule>`."""
    name = "resource-stickiness"
    return [
        0
        if primitive.meta_depends_on_rule(name)
        else values.score(setting_text(primitive.meta(name)) or "0") or 0
        for primitive in resource.primitives()
    ]
