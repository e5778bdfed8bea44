"""The schema as data: which attributes and children an element may have, and in which versions.

A shape describes an element at one place; the same tag may have several (the pairs of a property
list differ from those of a resource). `since` is the first schema with an item, `until` the first
one without it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.model.cib.schema.values import TEXT, Type
from hadoctor.model.refusal import Refusal
from hadoctor.syntax.element import Element
from hadoctor.target import Release, release

FIRST: Release = (0,)
NEVER: Release = (99,)


class Attribute(NamedTuple):
    name: str
    type: Type
    required: bool
    since: Release
    until: Release


class Child(NamedTuple):
    """`shape` is the name of the child's shape, `least` to `most` how often it may occur."""

    tag: str
    shape: str
    least: int
    most: int
    since: Release
    until: Release


class Group(NamedTuple):
    """Attributes and children that belong together; a child is written `<tag>`.

    All of `needs` and at least one of `some` (if not empty) are required; `allows` are optional.
    """

    needs: tuple[str, ...]
    allows: tuple[str, ...]
    some: tuple[str, ...]

    @property
    def key(self) -> tuple[str, ...]:
        """The members that show that this group is meant."""
        return self.needs + self.some

    @property
    def members(self) -> tuple[str, ...]:
        return self.needs + self.some + self.allows


class Either(NamedTuple):
    """Exactly one of the groups, without members of the others; or none at all unless `required`."""

    groups: tuple[Group, ...]
    required: bool
    since: Release
    until: Release


Check = Callable[[Element, Release], Iterator[Refusal]]


class Shape(NamedTuple):
    """`order`: the tags of children that must come in this order (those in one entry can be mixed)."""

    name: str
    attributes: tuple[Attribute, ...] = ()
    children: tuple[Child, ...] = ()
    eithers: tuple[Either, ...] = ()
    order: tuple[str, ...] = ()
    check: Check | None = None
    since: Release = FIRST
    until: Release = NEVER
    open: bool = False
    """True if the schema accepts anything."""


def attribute(
    name: str, type: Type = TEXT, *, required: bool = False, since: str = "0", until: str = "99"
) -> Attribute:
    return Attribute(name, type, required, release(since), release(until))


def child(
    tag: str,
    shape: str = "",
    *,
    least: int = 0,
    most: int = 1,
    since: str = "0",
    until: str = "99",
) -> Child:
    return Child(tag, shape or tag, least, most, release(since), release(until))


MANY = 1 << 62


def group(needs: str = "", *, allows: str = "", some: str = "") -> Group:
    return Group(tuple(needs.split()), tuple(allows.split()), tuple(some.split()))


def either(*groups: Group, required: bool = True, since: str = "0", until: str = "99") -> Either:
    return Either(groups, required, release(since), release(until))
