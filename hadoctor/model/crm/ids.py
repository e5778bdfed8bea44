"""Generates ids as the crm shell does for elements without one.

An id begins with the id of the element's owner. Attribute lists and rules append their kind
(`web-meta_attributes`), pairs their name (`web-meta_attributes-priority`), and operations their name
and interval (`web-monitor-10s`). Other elements append nothing. If an id is taken, -0, -1, ... is
appended."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from hadoctor.model.crm.dialect import container_types
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

if TYPE_CHECKING:
    from hadoctor.model.crm.dump.tree import TreeNode


_SUFFIXES = {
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
_FALLBACK_PREFIXES = {
    "node": "node",
    "primitive": "rsc",
    "template": "rsc",
    "master": "grp",
    "group": "grp",
    "clone": "grp",
    "rsc_location": "location",
    "fencing-topology": "fencing",
}
"""For each kind of object, the prefix for the ids of its parts if the object itself has no id."""

TAGS_WITHOUT_ID = frozenset(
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
_MAX_ATTEMPTS = 99
"""The number of suffixes to try. After suffix 98 the shell gives up and uses the taken id again."""

_NUMBER = re.compile(r"\d+$")
_OBJECT_ID = re.compile(r"[A-Za-z_][\w._-]*$")


def is_object_id(text: str) -> bool:
    """Returns whether the text is a valid id for an object other than a node."""
    return _OBJECT_ID.match(text) is not None


class IdRegistry:
    """The ids taken so far while a configuration is being built."""

    def __init__(self, crmsh: Target) -> None:
        self._taken: set[str] = set()
        self._replaces_hash_sign = crmsh.since("4.6.2")
        """Whether the shell replaces `#` by `.` in the ids that it generates."""
        self._tags_without_id = TAGS_WITHOUT_ID | {*container_types(crmsh)}
        """The tags of the elements that get no id."""

    def take(self, text: str) -> None:
        """Marks an id as taken."""
        if text:
            self._taken.add(text)

    def make(self, element: Element, owner: str) -> str:
        """Generates and reserves an id for an element that belongs to the object or list with the id
        `owner`."""
        new_id = propose_id(element, owner)
        if new_id in self._taken:
            new_id = self._with_free_suffix(new_id)
        if self._replaces_hash_sign:
            new_id = new_id.replace("#", ".")
        self._taken.add(new_id)
        return new_id

    def _with_free_suffix(self, wanted: str) -> str:
        for number in range(_MAX_ATTEMPTS):
            if f"{wanted}-{number}" not in self._taken:
                return f"{wanted}-{number}"
        return wanted

    def identify(self, element: Element, owner: str) -> None:
        """Reserves the element's id. An element without one gets its uname as id, or else a generated
        id."""
        attributes = element.attributes
        if "id" in attributes and (written_id := attributes["id"].text):
            self._taken.add(written_id)
        elif "uname" in attributes and (uname := attributes["uname"].text):
            self._taken.add(uname)
            attributes["id"] = Value(uname)
        elif new_id := self.make(element, owner):
            attributes["id"] = Value(new_id)

    def fill(self, root: Element) -> list[Element]:
        """Assigns ids to all elements of an object, in text order. Returns the elements that have an id-ref
        instead."""
        referring: list[Element] = []
        todo = [(root, _FALLBACK_PREFIXES.get(root.tag, ""))]
        tags_without_id = self._tags_without_id
        while todo:
            element, owner = todo.pop()
            attributes = element.attributes
            if "id-ref" in attributes:
                referring.append(element)
            elif element.tag not in tags_without_id:
                self.identify(element, owner)
            if element.children:
                if element.tag == "node" and "uname" in attributes:
                    owner = attributes["uname"].text
                elif "id" in attributes:
                    owner = attributes["id"].text
                todo += [(child, owner) for child in reversed(element.children)]
        return referring


def propose_id(element: Element | TreeNode, owner: str) -> str:
    """Returns the id that the shell tries first for an element of the object or list with the id
    `owner`."""
    tag = element.tag
    if owner[:1].isdecimal() and tag != "node" and _NUMBER.match(owner):
        owner = f"num-{owner}"
    if tag == "nvpair":
        return f"{owner}-{element.get('name')}"
    if tag == "op":
        interval = element.get("interval")
        name = f"{owner}-{element.get('name')}"
        return f"{name}-{interval}" if interval else name
    suffix = _SUFFIXES.get(tag)
    return f"{owner}-{suffix}" if suffix else owner
