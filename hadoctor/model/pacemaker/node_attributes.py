"""The node attributes that resources set, such as the connectivity that a ping resource measures, and
the rules that read them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.constraints import ConstraintMember
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.syntax.element import Element


def placed_by_service_state(pacemaker: Pacemaker) -> set[str]:
    """Returns the ids of the top-level resources whose location depends on a node attribute in which a
    service may publish its state.

    Permanent attributes and attributes about the network do not count."""

    ignored = {name for node in pacemaker.nodes for name in node.attributes.names()}
    ignored.update(ping_resources(pacemaker))
    ids: set[str] = set()
    for location in pacemaker.locations:
        parts = (part for rule in location.rules for part in rule.walk())
        # Built-in attributes begin with `#`. So `#` also serves for a part that reads no attribute, which
        # is then skipped.
        names = {part.get("attribute") or part.get("score-attribute") or "#" for part in parts}
        if any(not name.startswith(("#", "ping", "ethmonitor")) for name in names - ignored):
            ids.update(resource.outermost.id for resource in pacemaker.resources_in(location))
    return ids


PING_AGENTS = ("ocf:pacemaker:ping", "ocf:pacemaker:pingd", "ocf:heartbeat:pingd")
DEFAULT_PING_ATTRIBUTE = "pingd"
"""The node attribute that these agents set unless their parameter `name` gives another."""


def ping_resources(pacemaker: Pacemaker) -> dict[str, Resource]:
    """Returns the ping resources by the node attribute that they set."""
    by_attribute: dict[str, Resource] = {}
    for resource in pacemaker.primitives:
        if is_agent(resource, *PING_AGENTS):
            name = setting_text(resource.param("name")) or DEFAULT_PING_ATTRIBUTE
            by_attribute.setdefault(name, resource)
    return by_attribute


def attributes_in_parameters(resource: Resource) -> Iterator[str]:
    """Yields the values of the parameters that name a node attribute."""
    if not resource.agent_metadata:
        return
    for parameter in resource.agent_metadata.parameters.values():
        if parameter.name == "name" or "attr" in parameter.name:
            yield setting_text(resource.param(parameter.name)) or parameter.default or ""


class MarkerAttribute(NamedTuple):
    """The node attribute with which a resource of ocf:pacemaker:attribute marks the node where it runs."""

    name: str
    active_value: str
    inactive_value: str


def marker_attributes(pacemaker: Pacemaker) -> dict[str, MarkerAttribute]:
    """Returns the attribute of each resource of ocf:pacemaker:attribute, by the resource's ID."""

    def value(resource: Resource, parameter: str, default: str) -> str:
        # The agent accepts an empty value.
        setting = resource.param(parameter)
        return setting_text(setting) if setting else default

    return {
        resource.id: MarkerAttribute(
            setting_text(resource.param("name")) or f"opa-{resource.id}",
            value(resource, "active_value", "1"),
            value(resource, "inactive_value", "0"),
        )
        for resource in pacemaker.primitives
        if is_agent(resource, "ocf:pacemaker:attribute")
    }


def attribute_readers(pacemaker: Pacemaker) -> dict[str, list[Element]]:
    """Returns the `<rule>` and `<expression>` elements by the node attribute that they read, except for
    attributes that the CIB sets permanently on a node."""
    permanent = {name for node in pacemaker.nodes for name in node.attributes.names()}
    by_attribute: dict[str, list[Element]] = {}
    for element in pacemaker.elements:
        if element.tag == "expression":
            name = element.get("attribute")
        elif element.tag == "rule":
            name = element.get("score-attribute")
        else:
            continue
        if name and name not in permanent:
            by_attribute.setdefault(name, []).append(element)
    return by_attribute


def members_placed_by(
    pacemaker: Pacemaker, expressions: list[Element]
) -> Iterator[ConstraintMember]:
    """Yields the members of the location constraints whose rules contain one of these expressions."""
    for location in pacemaker.locations:
        parts = (part for rule in location.rules for part in rule.walk())
        if any(part in expressions for part in parts):
            yield from location.members()
