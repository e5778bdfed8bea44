"""Constraints: on which nodes resources run, with which others, and in which order."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.source import Span
from hadoctor.syntax.element import Element

INFINITY = values.INFINITY


class ConstraintMember(NamedTuple):
    """A resource, tag or template in a constraint, with its role or action."""

    name: str
    element: Element
    """The element that names it: the constraint itself, or the `resource_ref` of a set."""
    attribute: str
    """The attribute of `element` that holds the name, e.g. `with-rsc` or `id`."""
    set: ResourceSet | None = None
    role: str | None = None
    """The role in a colocation, location or ticket constraint; the action in an order constraint."""
    role_attribute: str = ""
    """The attribute that holds the role or action, e.g. `with-rsc-role`. For a member of a set, it is on
    the set."""

    @property
    def at(self) -> Span:
        """Returns the span of the member's name."""
        return self.element.place(self.attribute)

    @property
    def role_at(self) -> Span:
        owner = self.element if self.set is None else self.set.element
        return owner.place(self.role_attribute)


class ResourceSet(NamedTuple):
    """A set of resources inside a constraint."""

    element: Element

    @property
    def sequential(self) -> bool:
        return values.boolean(self.element.get("sequential") or "true") is not False

    def members(self, attribute: str) -> Iterator[ConstraintMember]:
        """Yields the members of the set. `attribute` is `role` or `action`, depending on the kind of
        constraint."""
        role = self.element.get(attribute)
        for reference in self.element.all("resource_ref"):
            yield ConstraintMember(
                name=reference.id,
                element=reference,
                attribute="id",
                set=self,
                role=role,
                role_attribute=attribute,
            )


class Constraint:
    """A constraint of any kind; `kind` is its XML name."""

    def __init__(self, element: Element) -> None:
        self.element = element
        self.sets = tuple(ResourceSet(child) for child in element.all("resource_set"))

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.id})"

    @property
    def id(self) -> str:
        return self.element.id

    @property
    def kind(self) -> str:
        return self.element.tag

    @property
    def span(self) -> Span:
        return self.element.span

    @property
    def id_at(self) -> Span:
        return self.element.place("id")

    def members(self) -> Iterator[ConstraintMember]:
        """Yields all members in the order of the text."""
        raise NotImplementedError

    def _member(self, name: str, role: str) -> ConstraintMember | None:
        """Returns the member that the attribute `name` names, with the role in the attribute `role`; None
        if `name` is not set."""
        resource_id = self.element.get(name)
        if resource_id is None:
            return None
        return ConstraintMember(
            name=resource_id,
            element=self.element,
            attribute=name,
            set=None,
            role=self.element.get(role),
            role_attribute=role,
        )

    @property
    def score_text(self) -> str | None:
        return self.element.get("score")

    @cached_property
    def score(self) -> int | None:
        """Returns the score, limited to INFINITY; None if it is missing or invalid."""
        text = self.score_text
        return None if text is None else values.score(text)


class Location(Constraint):
    """The nodes on which a resource prefers to run, must run or must not run."""

    def members(self) -> Iterator[ConstraintMember]:
        member = self._member("rsc", "role")
        if member is not None:
            yield member
        for resource_set in self.sets:
            yield from resource_set.members("role")

    @property
    def pattern(self) -> str | None:
        """Returns the regular expression that selects the resources by their ids, if there is one."""
        return self.element.get("rsc-pattern")

    @property
    def node(self) -> str | None:
        """Returns the name of the node; None if rules select the nodes."""
        return self.element.get("node")

    @property
    def rules(self) -> tuple[Element, ...]:
        return tuple(self.element.all("rule"))

    @property
    def role(self) -> str | None:
        return self.element.get("role")

    @property
    def has_lifetime(self) -> bool:
        return self.element.first("lifetime") is not None


class Colocation(Constraint):
    """A colocation: `rsc` is placed relative to `with-rsc`, and so depends on it. In a set, each member
    depends on the one before it. Of two sets, the earlier one depends on the later one (see `crm configure
    help colocation`)."""

    def members(self) -> Iterator[ConstraintMember]:
        if self.dependent is not None:
            yield self.dependent
        if self.primary is not None:
            yield self.primary
        for resource_set in self.sets:
            yield from resource_set.members("role")

    @cached_property
    def dependent(self) -> ConstraintMember | None:
        """Returns the dependent resource; None if the constraint uses sets."""
        return self._member("rsc", "rsc-role")

    @cached_property
    def primary(self) -> ConstraintMember | None:
        """Returns the resource that the dependent resource follows; None if the constraint uses sets."""
        return self._member("with-rsc", "with-rsc-role")

    @property
    def is_mandatory(self) -> bool:
        """Returns whether the resources must run together."""
        return self.score == INFINITY

    def pairs(self) -> Iterator[tuple[ConstraintMember, ConstraintMember]]:
        """Yields each dependency as a pair of the dependent member and its primary."""
        if self.dependent is not None and self.primary is not None:
            yield self.dependent, self.primary
        for resource_set in self.sets:
            if resource_set.sequential:
                members = list(resource_set.members("role"))
                yield from ((dependent, primary) for primary, dependent in pairwise(members))
        for earlier, later in pairwise(self.sets):
            # The first member of the earlier set depends on the last member of the later set.
            yield from _pairs_between_sets(earlier, later, "role", earlier_end=0, later_end=-1)


class Order(Constraint):
    """`first` starts (or completes its action) before `then`."""

    def members(self) -> Iterator[ConstraintMember]:
        if self.first is not None:
            yield self.first
        if self.then is not None:
            yield self.then
        for resource_set in self.sets:
            yield from resource_set.members("action")

    @cached_property
    def first(self) -> ConstraintMember | None:
        return self._member("first", "first-action")

    @cached_property
    def then(self) -> ConstraintMember | None:
        return self._member("then", "then-action")

    @property
    def mode(self) -> str:
        """Returns Mandatory, Optional or Serialize. Without `kind`, the old `score` decides: 0 means
        Optional, anything else Mandatory."""
        kind = self.element.get("kind")
        if kind is not None:
            return kind
        return "Optional" if self.score == 0 else "Mandatory"

    @property
    def is_mandatory(self) -> bool:
        return self.mode == "Mandatory"

    @property
    def symmetrical(self) -> bool:
        text = self.element.get("symmetrical")
        if text is None:
            return self.mode != "Serialize"
        return values.boolean(text) is not False

    def pairs(self) -> Iterator[tuple[ConstraintMember, ConstraintMember]]:
        """Yields each pair of a member that acts first and a member that waits for it."""
        if self.first is not None and self.then is not None:
            yield self.first, self.then
        for resource_set in self.sets:
            if resource_set.sequential:
                members = list(resource_set.members("action"))
                yield from pairwise(members)
        for earlier, later in pairwise(self.sets):
            # The last member of the earlier set acts before the first member of the later set.
            yield from _pairs_between_sets(earlier, later, "action", earlier_end=-1, later_end=0)


class Ticket(Constraint):
    """Resources that need a ticket of a multi-site cluster."""

    def members(self) -> Iterator[ConstraintMember]:
        member = self._member("rsc", "rsc-role")
        if member is not None:
            yield member
        for resource_set in self.sets:
            yield from resource_set.members("role")

    @property
    def ticket(self) -> str:
        return self.element.get("ticket") or ""


def _pairs_between_sets(
    earlier: ResourceSet, later: ResourceSet, attribute: str, *, earlier_end: int, later_end: int
) -> Iterator[tuple[ConstraintMember, ConstraintMember]]:
    """Returns the pairs of members between two neighbouring sets.

    A sequential set takes part only with the member at the index `earlier_end` or `later_end`. Any other
    set takes part with all its members."""
    earlier_members = list(earlier.members(attribute))
    later_members = list(later.members(attribute))
    if earlier.sequential:
        earlier_members = earlier_members[earlier_end:][:1]
    if later.sequential:
        later_members = later_members[later_end:][:1]
    return ((left, right) for left in earlier_members for right in later_members)


CONSTRAINT_CLASSES: dict[str, type[Constraint]] = {
    "rsc_location": Location,
    "rsc_colocation": Colocation,
    "rsc_order": Order,
    "rsc_ticket": Ticket,
}
