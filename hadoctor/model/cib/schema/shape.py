"""The building blocks for writing the CIB's schema as data.

A shape says which attributes and children an element may have at one place, and in which versions. The
same tag may have several shapes: the pairs in a set of properties differ from those of a resource.
`since` is always the first schema with an item, and `until` the first schema without it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.model.cib.schema.attribute_types import TEXT, AttributeType
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.syntax.element import Element
from hadoctor.target import Release, release

BEFORE_ALL_SCHEMAS: Release = (0,)
AFTER_ALL_SCHEMAS: Release = (99,)
"""The default of `until`. The functions below take these two bounds as the texts "0" and "99"."""


class AttributeSpec(NamedTuple):
    """An attribute that a shape allows."""

    name: str
    type: AttributeType
    required: bool
    since: Release
    until: Release


class ChildSpec(NamedTuple):
    """A child element that a shape allows. `shape` names its shape. It must occur `least` to `most`
    times."""

    tag: str
    shape: str
    least: int
    most: int
    since: Release
    until: Release


class SchemaGroup(NamedTuple):
    """Attributes and children that belong together, like `<group>` in RELAX NG. A child is written `<tag>`.

    An element must have all names in `needs`, and at least one in `at_least_one_of` unless that is empty.
    The names in `allows` are optional."""

    needs: tuple[str, ...]
    allows: tuple[str, ...]
    at_least_one_of: tuple[str, ...]

    @property
    def identifying_members(self) -> tuple[str, ...]:
        """Returns the members whose presence shows that the author chose this group."""
        return self.needs + self.at_least_one_of

    @property
    def members(self) -> tuple[str, ...]:
        return self.needs + self.at_least_one_of + self.allows


class SchemaChoice(NamedTuple):
    """A choice between groups, like `<choice>` in RELAX NG.

    An element must match exactly one of the groups, and have no members of the others. If `required` is
    false, the element may instead leave out all members of all groups."""

    groups: tuple[SchemaGroup, ...]
    required: bool
    since: Release
    until: Release


ElementCheck = Callable[[Element, Release], Iterator[ConfigRefusal]]


class Shape(NamedTuple):
    """The attributes and children that an element may have at one place of the CIB.

    `choices` are the choices between them. `order` lists the tags of children that must come in this order;
    the tags within one entry can be mixed. `check` is a further check for what these fields cannot
    express."""

    name: str
    attributes: tuple[AttributeSpec, ...] = ()
    children: tuple[ChildSpec, ...] = ()
    choices: tuple[SchemaChoice, ...] = ()
    order: tuple[str, ...] = ()
    check: ElementCheck | None = None
    since: Release = BEFORE_ALL_SCHEMAS
    until: Release = AFTER_ALL_SCHEMAS
    accepts_anything: bool = False
    """True if the schema accepts any attributes and children."""


def attribute(
    name: str,
    type: AttributeType = TEXT,
    *,
    required: bool = False,
    since: str = "0",
    until: str = "99",
) -> AttributeSpec:
    return AttributeSpec(name, type, required, release(since), release(until))


def child(
    tag: str,
    shape: str = "",
    *,
    least: int = 0,
    most: int = 1,
    since: str = "0",
    until: str = "99",
) -> ChildSpec:
    """Returns a child element for a shape. `shape` names the child's own shape, and defaults to its tag."""
    return ChildSpec(
        tag=tag,
        shape=shape or tag,
        least=least,
        most=most,
        since=release(since),
        until=release(until),
    )


MANY = 1 << 62
"""The value of `most` for a child that may occur any number of times."""


def group(needs: str = "", *, allows: str = "", at_least_one_of: str = "") -> SchemaGroup:
    """Returns a group of attributes and children; each argument holds space-separated names."""
    return SchemaGroup(tuple(needs.split()), tuple(allows.split()), tuple(at_least_one_of.split()))


def either_of(
    *groups: SchemaGroup, required: bool = True, since: str = "0", until: str = "99"
) -> SchemaChoice:
    """Returns a choice between these groups."""
    return SchemaChoice(groups, required, release(since), release(until))
