"""The nodes of the cluster as the CIB lists them."""

from __future__ import annotations

from hadoctor.model.pacemaker.settings import AttributeSets, FindById
from hadoctor.source import Span
from hadoctor.syntax.element import Element


class CibNode:
    """A `<node>` of the CIB, with its permanent attributes and its capacities."""

    def __init__(self, element: Element, find: FindById) -> None:
        self.element = element
        self.attributes = AttributeSets(element.all("instance_attributes"), find)
        self.utilization = AttributeSets(element.all("utilization"), find)

    def __repr__(self) -> str:
        return f"Node({self.name})"

    @property
    def id(self) -> str:
        return self.element.id

    @property
    def name(self) -> str:
        return self.element.get("uname") or ""

    @property
    def name_at(self) -> Span:
        return self.element.place("uname")

    @property
    def type(self) -> str:
        """Returns member, remote or ping; the default is member."""
        return self.element.get("type") or "member"

    @property
    def is_member(self) -> bool:
        """Returns whether the node is meant to run corosync. `normal` is the old name of the type
        `member`."""
        return self.type in ("member", "normal")

    @property
    def span(self) -> Span:
        return self.element.span
