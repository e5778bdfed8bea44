"""Assembles one version of the CIB's schema from the shapes of all elements."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple

from hadoctor.model.cib.schema import constraints, resources
from hadoctor.model.cib.schema.attribute_types import (
    ID,
    IDREF,
)
from hadoctor.model.cib.schema.nvsets import NVSET_SHAPES
from hadoctor.model.cib.schema.rules import RULE_SHAPES
from hadoctor.model.cib.schema.sections import SECTION_SHAPES
from hadoctor.model.cib.schema.shape import (
    AttributeSpec,
    ChildSpec,
    ElementCheck,
    SchemaChoice,
    SchemaGroup,
    Shape,
)
from hadoctor.target import Release

ALL_SHAPES: tuple[Shape, ...] = (
    SECTION_SHAPES
    + NVSET_SHAPES
    + RULE_SHAPES
    + resources.RESOURCE_SHAPES
    + constraints.CONSTRAINT_SHAPES
)


class ElementForm(NamedTuple):
    """A `Shape` reduced to one version of the schema, with its attributes by name and its children by
    tag."""

    attributes: Mapping[str, AttributeSpec]
    required: tuple[str, ...]
    """The names of the required attributes."""
    children: Mapping[str, ChildSpec]
    required_children: tuple[ChildSpec, ...]
    """The children that must occur at least once."""
    choices: tuple[SchemaChoice, ...]
    """The choices between attributes and children that exclude each other."""
    ranks: Mapping[str, int]
    """The position of each tag if the order of the children is fixed; otherwise empty."""
    check: ElementCheck | None
    """A further check for what the other fields cannot express."""
    accepts_anything: bool
    """Whether the schema accepts any attributes and children."""
    other_attributes: Mapping[str, AttributeSpec]
    """The attributes that only other versions of the schema allow here."""
    other_children: Mapping[str, ChildSpec]
    """The children that only other versions of the schema allow here."""
    has_id: bool
    """Whether the attribute `id` is the id of the element, rather than an ordinary name."""
    references: frozenset[str]
    """The attributes that refer to ids."""


@cache
def forms_of(schema: Release) -> Mapping[str, ElementForm]:
    """Returns the form of each shape in one version of the schema, by the name of the shape."""
    return {
        shape.name: _build_form(shape, schema)
        for shape in ALL_SHAPES
        if shape.since <= schema < shape.until
    }


def _build_form(shape: Shape, schema: Release) -> ElementForm:
    attributes = {
        attribute.name: attribute
        for attribute in shape.attributes
        if attribute.since <= schema < attribute.until
    }
    children = {child.tag: child for child in shape.children if child.since <= schema < child.until}
    ranks = {tag: rank for rank, tags in enumerate(shape.order) for tag in tags.split()}
    known = attributes.keys() | {f"<{tag}>" for tag in children}
    choices = tuple(
        choice._replace(groups=_possible_groups(choice.groups, known))
        for choice in shape.choices
        if choice.since <= schema < choice.until
    )
    return ElementForm(
        attributes=attributes,
        required=tuple(spec.name for spec in attributes.values() if spec.required),
        children=children,
        required_children=tuple(spec for spec in children.values() if spec.least),
        choices=choices,
        ranks=ranks,
        check=shape.check,
        accepts_anything=shape.accepts_anything,
        other_attributes={
            attribute.name: attribute
            for attribute in shape.attributes
            if attribute.name not in attributes
        },
        other_children={child.tag: child for child in shape.children if child.tag not in children},
        has_id="id" in attributes and attributes["id"].type is ID,
        references=frozenset(spec.name for spec in attributes.values() if spec.type is IDREF),
    )


def _possible_groups(groups: tuple[SchemaGroup, ...], known: set[str]) -> tuple[SchemaGroup, ...]:
    """Returns the groups that are possible with the `known` attributes and children, without their unknown
    members."""
    possible: list[SchemaGroup] = []
    for candidate in groups:
        any_of = tuple(name for name in candidate.at_least_one_of if name in known)
        # A group is possible if all its required names are known. If it requires at least one of several
        # names, one of those must be known too.
        if known.issuperset(candidate.needs) and bool(any_of) == bool(candidate.at_least_one_of):
            allows = tuple(name for name in candidate.allows if name in known)
            possible.append(SchemaGroup(candidate.needs, allows, any_of))
    return tuple(possible)
