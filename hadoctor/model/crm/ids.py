"""Generates and assigns ids as the crm shell does."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.finding import Note
from hadoctor.model.crm.objects import DEFAULTS, FENCING_ID, KINDS, SETTINGS, bare, container_types
from hadoctor.model.refusal import Refusal, Stage, Topic
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

if TYPE_CHECKING:
    from hadoctor.model.crm.dump.tree import Node

# The ids that the shell generates for elements without one.
#
# OWNER-KIND for lists and rules, LIST-NAME for pairs, RESOURCE-NAME-INTERVAL for operations, and only
# the owner's id for the rest. If an id is taken, -0, -1, ... is appended.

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


# Assigns ids to the statements of a file. Each needs one, and no two may have the same.

_MERGED = SETTINGS | {"node"}
"""Kinds for which a session may have several statements about the same object."""
_FORM = "a letter or _, then letters, digits, _ . or -"


class Identified(NamedTuple):
    """A statement with its id. `element` is the element with that id: for defaults, the list
    inside."""

    id: str
    statement: Element
    element: Element

    @property
    def tag(self) -> str:
        return self.statement.tag


class Statements(NamedTuple):
    good: list[Identified]
    refusals: list[Refusal]
    left_out: set[str]
    """Ids of rejected statements; references to them are not reported."""


def identify(loose: Iterable[Element], ids: Ids, session: bool) -> Statements:
    """The statements in order. Operations get their ids here, before all other elements."""
    seen = _Seen({}, {})
    found = Statements([], [], set())
    for statement in loose:
        element = _carrier(statement)
        if element is None:
            message = f"the crm shell crashes on an empty {statement.tag}"
            found.refusals.append(Refusal(Stage.CRASH, message, statement.span))
            continue
        one = Identified(_id(statement.tag, element, ids), statement, element)
        refusal = _bad(one) or _double(one, seen.first(one), session)
        if refusal is None:
            seen.add(one)
            found.good.append(one)
            continue
        found.refusals.append(refusal)
        first = seen.first(one)
        if first is None or first.tag != one.tag:
            found.left_out.add(one.id)
    return found


class _Seen(NamedTuple):
    """Node ids have a namespace of their own."""

    nodes: dict[str, Element]
    others: dict[str, Element]

    def first(self, one: Identified) -> Element | None:
        return (self.nodes if one.tag == "node" else self.others).get(one.id)

    def add(self, one: Identified) -> None:
        names = self.nodes if one.tag == "node" else self.others
        names.setdefault(one.id, one.statement)


def _carrier(statement: Element) -> Element | None:
    if statement.tag not in DEFAULTS:
        return statement
    if not statement.children:
        return None
    inside = statement.children[0]
    if not statement.comments:
        return inside
    copy = bare(inside)
    copy.children = inside.children
    copy.comments = [*statement.comments, *inside.comments]
    return copy


def _id(tag: str, element: Element, ids: Ids) -> str:
    if tag == "fencing-topology":
        return FENCING_ID
    written = element.id or element.get("uname")
    if written:
        return written
    if tag == "op":
        return ids.make(element, element.get("rsc") or "")
    default = KINDS[tag].default_id
    ids.take(default)
    return default


def _bad(one: Identified) -> Refusal | None:
    kind = KINDS[one.tag]
    if not one.id:
        if one.element.get("uname") is not None:
            return None
        return Refusal(
            Stage.STRUCTURE, f"{kind.spoken} without an id", one.element.span, about=Topic.ID
        )
    if one.tag == "node" or is_object_id(one.id):
        return None
    message = f"'{one.id}' is not a valid id for {kind.spoken}"
    return Refusal(Stage.STRUCTURE, message, one.element.place("id"), _FORM, about=Topic.ID)


def _double(one: Identified, first: Element | None, session: bool) -> Refusal | None:
    if first is None or (session and first.tag == one.tag and one.tag in _MERGED):
        return None
    kind = KINDS[one.tag]
    expected = ""
    if first.tag != one.tag:
        message = f"the id '{one.id}' is already used by {KINDS[first.tag].spoken}"
    elif one.tag == "fencing-topology":
        message = "a second fencing_topology"
        expected = "one statement with all levels"
    else:
        message = f"duplicate {kind.keyword} '{one.id}'"
        if one.tag in SETTINGS:
            expected = "one statement with all options"
    note = Note(first.span, "the first one")
    return Refusal(Stage.STRUCTURE, message, one.element.place("id"), expected, (note,), Topic.ID)


def named(one: Identified) -> Element:
    """The element of a statement, with its id."""
    if one.element.id == one.id or one.tag in {"node", "fencing-topology"}:
        return one.element
    copy = bare(one.element)
    copy.attributes["id"] = Value(one.id)
    copy.children = one.element.children
    return copy
