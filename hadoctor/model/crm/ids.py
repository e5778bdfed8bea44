"""The ids that the shell generates for elements without one.

OWNER-KIND for lists and rules, LIST-NAME for pairs, RESOURCE-NAME-INTERVAL for operations, and only
the owner's id for the rest. If an id is taken, -0, -1, ... is appended.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from hadoctor.model.crm.dialect import container_types
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

if TYPE_CHECKING:
    from hadoctor.model.crm.dump.tree import Node

_SUFFIX = {
    "instance_attributes": "instance_attributes",
    "meta_attributes": "meta_attributes",
    "utilization": "utilization",
    "operations": "ops",
    "rule": "rule",
    "expression": "expression",
    "date_expression": "expression",
    "duration": "duration",
    "date_spec": "date_spec",
    "read": "read",
    "write": "write",
    "deny": "deny",
}
_OWNER = {
    "node": "node",
    "primitive": "rsc",
    "template": "rsc",
    "master": "grp",
    "group": "grp",
    "clone": "grp",
    "rsc_location": "location",
    "fencing-topology": "fencing",
}
"""The prefix for the parts of an object without an id."""

WITHOUT = frozenset(
    {
        "operations",
        "fencing-topology",
        "network",
        "docker",
        "storage",
        "select",
        "select_attributes",
        "select_fencing",
        "select_nodes",
        "select_resources",
        "resource_ref",
        "obj_ref",
        "crmsh-ref",
    }
)
_TRIES = 99
"""After suffix 98 the shell gives up and uses the taken id again."""

_NUMBER = re.compile(r"\d+$")
_OBJECT_ID = re.compile(r"[A-Za-z_][\w._-]*$")


def is_object_id(text: str) -> bool:
    """True if the text is a valid id for an object; nodes are exempt."""
    return _OBJECT_ID.match(text) is not None


class Ids:
    """The ids taken so far while a configuration is being built."""

    def __init__(self, crmsh: Target) -> None:
        self._taken: set[str] = set()
        self._dots = crmsh.since("4.6.2")
        self._without = WITHOUT | {*container_types(crmsh)}

    def take(self, text: str) -> None:
        if text:
            self._taken.add(text)

    def make(self, element: Element, owner: str) -> str:
        """An unused id for an element that belongs to the object or list `owner`."""
        made = proposal(element, owner)
        if made in self._taken:
            made = self._free(made)
        if self._dots:
            made = made.replace("#", ".")
        self._taken.add(made)
        return made

    def _free(self, wanted: str) -> str:
        for number in range(_TRIES):
            if f"{wanted}-{number}" not in self._taken:
                return f"{wanted}-{number}"
        return wanted

    def identify(self, element: Element, owner: str) -> None:
        """Give the element its id: its own, a node's name, or a new one."""
        attributes = element.attributes
        if "id" in attributes and (known := attributes["id"].text):
            self._taken.add(known)
        elif "uname" in attributes and (uname := attributes["uname"].text):
            self._taken.add(uname)
            attributes["id"] = Value(uname)
        elif made := self.make(element, owner):
            attributes["id"] = Value(made)

    def fill(self, top: Element) -> list[Element]:
        """Give ids to all elements of an object, in text order. Returns the elements that have an
        id-ref instead."""
        referring: list[Element] = []
        todo = [(top, _OWNER.get(top.tag, ""))]
        without = self._without
        while todo:
            element, owner = todo.pop()
            attributes = element.attributes
            if "id-ref" in attributes:
                referring.append(element)
            elif element.tag not in without:
                self.identify(element, owner)
            if element.children:
                if element.tag == "node" and "uname" in attributes:
                    owner = attributes["uname"].text
                elif "id" in attributes:
                    owner = attributes["id"].text
                todo += [(child, owner) for child in reversed(element.children)]
        return referring


def proposal(element: Element | Node, owner: str) -> str:
    tag = element.tag
    if owner[:1].isdecimal() and tag != "node" and _NUMBER.match(owner):
        owner = f"num-{owner}"
    if tag == "nvpair":
        return f"{owner}-{element.get('name')}"
    if tag == "op":
        interval = element.get("interval")
        name = f"{owner}-{element.get('name')}"
        return f"{name}-{interval}" if interval else name
    suffix = _SUFFIX.get(tag)
    return f"{owner}-{suffix}" if suffix else owner
