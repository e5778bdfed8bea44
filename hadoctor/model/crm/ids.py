"""Generates ids as the crm shell does for elements without one.

An id begins with the id of the element's owner. Attribute lists and rules append their kind
(`web-meta_attributes`), pairs their name (`web-meta_attributes-priority`), and operations their name
and interval (`web-monitor-10s`). Other elements append nothing. If an id is taken, -0, -1, ... is
appended."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.finding import Note
from hadoctor.model.crm.objects import (
    DEFAULTS,
    FENCING_ID,
    KINDS,
    OPTION_SETS,
    container_types,
    copy_without_children,
)
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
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


_MERGEABLE_TAGS = OPTION_SETS | {"node"}
"""Kinds for which a session may have several statements about the same object."""
_ID_SYNTAX = "a letter or _, then letters, digits, _ . or -"


class IdentifiedStatement(NamedTuple):
    """A statement with its id. `element` is the element that has the id: the statement itself, or for
    rsc_defaults and op_defaults the list inside it."""

    id: str
    statement: Element
    element: Element

    @property
    def tag(self) -> str:
        return self.statement.tag


class IdentifiedStatements(NamedTuple):
    """The statements that have a valid and unique id (`valid`), and the errors in the others."""

    valid: list[IdentifiedStatement]
    refusals: list[ConfigRefusal]
    rejected_ids: set[str]
    """Ids of rejected statements; references to them are not reported."""


def identify_statements(
    statements: Iterable[Element], ids: IdRegistry, session: bool
) -> IdentifiedStatements:
    """Determines the id of each statement, in order, and rejects invalid and duplicate ids.

    `session` says whether the statements were typed or scripted, rather than written in a file to load.
    `monitor` statements get their ids here, before all other elements."""
    seen = _SeenIds({}, {})
    result = IdentifiedStatements([], [], set())
    for statement in statements:
        element = _element_with_id(statement)
        if element is None:
            message = f"the crm shell crashes on an empty {statement.tag}"
            result.refusals.append(ConfigRefusal(RefusalStage.CRASH, message, statement.span))
            continue
        identified = IdentifiedStatement(
            _statement_id(statement.tag, element, ids), statement, element
        )
        refusal = _check_id_syntax(identified) or _check_duplicate(
            identified, seen.first(identified), session
        )
        if refusal is None:
            seen.add(identified)
            result.valid.append(identified)
            continue
        result.refusals.append(refusal)
        # If an accepted statement of the same kind has this id, references to the id still have a target.
        first = seen.first(identified)
        if first is None or first.tag != identified.tag:
            result.rejected_ids.add(identified.id)
    return result


class _SeenIds(NamedTuple):
    """The first statement seen for each id. Node ids have a namespace of their own."""

    nodes: dict[str, Element]
    others: dict[str, Element]

    def first(self, identified: IdentifiedStatement) -> Element | None:
        return (self.nodes if identified.tag == "node" else self.others).get(identified.id)

    def add(self, identified: IdentifiedStatement) -> None:
        names = self.nodes if identified.tag == "node" else self.others
        names.setdefault(identified.id, identified.statement)


def _element_with_id(statement: Element) -> Element | None:
    """Returns the element that has the statement's id, or None for defaults without a list."""
    if statement.tag not in DEFAULTS:
        return statement
    if not statement.children:
        return None
    nvset = statement.children[0]
    if not statement.comments:
        return nvset
    copy = copy_without_children(nvset)
    copy.children = nvset.children
    copy.comments = [*statement.comments, *nvset.comments]
    return copy


def _statement_id(tag: str, element: Element, ids: IdRegistry) -> str:
    """Returns the id of a statement: the written one, a generated one, or the default for its kind."""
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


def _check_id_syntax(identified: IdentifiedStatement) -> ConfigRefusal | None:
    kind = KINDS[identified.tag]
    if not identified.id:
        if identified.element.get("uname") is not None:
            return None
        return ConfigRefusal(
            RefusalStage.STRUCTURE,
            f"{kind.with_article} without an id",
            identified.element.span,
            about=RefusalTopic.ID,
        )
    if identified.tag == "node" or is_object_id(identified.id):
        return None
    message = f"'{identified.id}' is not a valid id for {kind.with_article}"
    return ConfigRefusal(
        RefusalStage.STRUCTURE,
        message,
        identified.element.place("id"),
        _ID_SYNTAX,
        about=RefusalTopic.ID,
    )


def _check_duplicate(
    identified: IdentifiedStatement, first: Element | None, session: bool
) -> ConfigRefusal | None:
    """Returns the error for an id that the statement `first` already uses, unless the shell merges the
    two."""
    if first is None or (
        session and first.tag == identified.tag and identified.tag in _MERGEABLE_TAGS
    ):
        return None
    kind = KINDS[identified.tag]
    expected = ""
    if first.tag != identified.tag:
        message = f"the id '{identified.id}' is already used by {KINDS[first.tag].with_article}"
    elif identified.tag == "fencing-topology":
        message = "a second fencing_topology"
        expected = "one statement with all levels"
    else:
        message = f"duplicate {kind.keyword} '{identified.id}'"
        if identified.tag in OPTION_SETS:
            expected = "one statement with all options"
    note = Note(first.span, "the first one")
    return ConfigRefusal(
        RefusalStage.STRUCTURE,
        message,
        identified.element.place("id"),
        expected,
        (note,),
        RefusalTopic.ID,
    )


def identified_element(identified: IdentifiedStatement) -> Element:
    """Returns the element of a statement, or a copy with the id added if the text has none."""
    if identified.element.id == identified.id or identified.tag in {"node", "fencing-topology"}:
        return identified.element
    copy = copy_without_children(identified.element)
    copy.attributes["id"] = Value(identified.id)
    copy.children = identified.element.children
    return copy
