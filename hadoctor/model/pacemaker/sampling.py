"""Reduces a configuration to a sample of its resources.

Large configurations have many resources that differ only in their ids and the values of their
parameters. To save time, a rule that checks each resource on its own first checks only one resource of
each kind."""

from __future__ import annotations

from typing import Annotated

from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.element import Element


class Sample(Pacemaker):
    """A reduced copy of a configuration, which keeps only one of each set of similar resources. Its
    constraints may name resources that were left out."""

    def __init__(self, original: Pacemaker, configuration: Element) -> None:
        super().__init__(
            configuration,
            original.target,
            notation=original.notation,
            is_partial=original.is_partial,
            is_fully_parsed=original.is_fully_parsed,
            has_legacy_schema=original.has_legacy_schema,
            hidden_parts=original.hidden_parts,
        )
        self._whole = original
        """The full configuration. References are resolved there, as their targets may have been left
        out."""

    def find(self, id_: str) -> Element | None:
        return self._whole.find(id_)


def sample(pacemaker: Pacemaker) -> Pacemaker:
    """Returns the sample of a configuration; the configuration itself if it has no similar resources."""
    return pacemaker.cached(_build_sample)


PacemakerResources = Annotated[Pacemaker, sample]
"""The parameter type for a rule that checks each resource only by its agent, the names of its parameters,
its meta attributes and its operations, regardless of other resources and constraints. Such a rule runs on
the sample first. If it finds nothing there, it is not run on the full configuration."""


def _build_sample(pacemaker: Pacemaker) -> Pacemaker:
    configuration = _copy_without_children(pacemaker.configuration)
    left_out = False
    for section in pacemaker.configuration.children:
        if section.tag == "resources":
            representatives: dict[object, Element] = {}
            for resource in section.children:
                representatives.setdefault(_similarity_key(resource), resource)
            left_out = left_out or len(representatives) < len(section.children)
            section = _copy_without_children(section)
            section.children = list(representatives.values())
        configuration.children.append(section)
    return Sample(pacemaker, configuration) if left_out else pacemaker


def _copy_without_children(element: Element) -> Element:
    copy = Element(element.tag, element.source, element.start, element.end, element.head_end)
    copy.attributes = element.attributes
    return copy


def _similarity_key(resource: Element) -> object:
    """Returns a key that is equal for similar resources: primitives that differ only in their ids and the
    values of their parameters. Groups, clones, bundles, and resources with rules or references get a unique
    key."""
    if resource.tag != "primitive":
        return id(resource)
    key = _attributes_except_id(resource)
    for part in resource.children:
        if "id-ref" in part.attributes:
            return id(resource)
        key.append(part.tag)
        key += _attributes_except_id(part)
        for child in part.children:
            attributes = child.attributes
            # A child with children of its own is a rule, or an operation with sets of attributes.
            if child.children or "id-ref" in attributes:
                return id(resource)
            if part.tag == "instance_attributes" and "name" in attributes:
                key.append((attributes["name"].text, "value" in attributes))
            else:
                key += _attributes_except_id(child)
    return tuple(key)


def _attributes_except_id(element: Element) -> list[object]:
    return [(name, value.text) for name, value in element.attributes.items() if name != "id"]
