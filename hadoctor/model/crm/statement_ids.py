"""Assigns ids to the statements of a file. Each statement needs an id, and the ids must be unique."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.finding import Note
from hadoctor.model.cib.element_copies import copy_without_children
from hadoctor.model.crm.ids import IdRegistry, is_object_id
from hadoctor.model.crm.object_kinds import DEFAULTS, FENCING_ID, KINDS, OPTION_SETS
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.syntax.element import Element, Value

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
        stage=RefusalStage.STRUCTURE,
        message=message,
        at=identified.element.place("id"),
        expected=expected,
        notes=(note,),
        about=RefusalTopic.ID,
    )


def identified_element(identified: IdentifiedStatement) -> Element:
    """Returns the element of a statement, or a copy with the id added if the text has none."""
    if identified.element.id == identified.id or identified.tag in {"node", "fencing-topology"}:
        return identified.element
    copy = copy_without_children(identified.element)
    copy.attributes["id"] = Value(identified.id)
    copy.children = identified.element.children
    return copy
