"""Ids must be unique in a configuration, and every reference needs an existing one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from hadoctor.finding import Note
from hadoctor.model.cib.schema.names import BLANK, is_ncname
from hadoctor.model.refusal import Refusal, Stage, Topic
from hadoctor.source import suggest
from hadoctor.syntax.element import Element

SHORTEST_GUESS = 4
"""Shorter ids all resemble each other, so they get no suggestion."""
MAX_COMPARED = 2_000
MAX_SUGGESTIONS = 10
"""Limits for suggestions, which would take too long otherwise: how many ids are compared with a
misspelt one, and how many references get a suggestion."""

_RESOURCES = ("primitive", "group", "clone", "master", "bundle", "tag")
# What a reference can refer to, by its attribute, or by the element whose id it is.
_MEANT = {
    "template": ("template",),
    "rsc": _RESOURCES,
    "with-rsc": _RESOURCES,
    "first": _RESOURCES,
    "then": _RESOURCES,
    "<resource_ref>": _RESOURCES,
    "<role>": ("acl_role",),
    "<role_ref>": ("acl_role",),
}


class Reference(NamedTuple):
    """An attribute that refers to an id; `text` is that id without surrounding blanks."""

    element: Element
    attribute: str
    text: str


def duplicates(again: Iterable[Element], first: Mapping[str, Element]) -> Iterator[Refusal]:
    """Elements whose id is already used; `first` has the first element with each id.

    If an element was copied with its content, only its own id is reported, not those of its parts.
    """
    inside: dict[int, frozenset[str]] = {}
    copied: set[int] = set()
    for element in again:
        text = element.id.strip(BLANK)
        if not is_ncname(text):
            continue
        original = first[text]
        if element.children:
            if id(original) not in inside:
                inside[id(original)] = frozenset(part.id for part in original.walk())
            known = inside[id(original)]
            parts = (part for part in element.walk() if part is not element)
            copied.update(id(part) for part in parts if part.id in known)
        if id(element) not in copied:
            note = Note(original.place("id"), f"<{original.tag}> with the same id")
            message = f"duplicate id '{text}'"
            yield Refusal(Stage.SCHEMA, message, element.place("id"), "", (note,), Topic.ID)


def dangling(
    references: Iterable[Reference], ids: Mapping[str, Element], unjudged: set[str]
) -> Iterator[Refusal]:
    """References to unknown ids. `unjudged`: ids of elements that are not allowed where they are."""
    told = 0
    for entry in references:
        text = entry.text
        if text in ids or text in unjudged or not is_ncname(text):
            continue
        near = _near(entry, ids) if told < MAX_SUGGESTIONS else None
        told += 1
        owner = f"<{entry.element.tag}>" if entry.attribute == "id" else entry.attribute
        message = f"{owner} refers to unknown id '{text}'"
        at = entry.element.place(entry.attribute)
        about = Topic.CONSTRAINT if _meant(entry) is _RESOURCES else Topic.REFERENCE
        yield Refusal(Stage.SCHEMA, message, at, about=about, near=near or "", missing=True)


def _meant(entry: Reference) -> tuple[str, ...] | None:
    """The tags that the reference can refer to; None means any."""
    if entry.attribute == "id-ref":
        return (entry.element.tag,)
    key = f"<{entry.element.tag}>" if entry.attribute == "id" else entry.attribute
    return _MEANT.get(key)


def _near(entry: Reference, ids: Mapping[str, Element]) -> str | None:
    """The id that was probably meant, among the elements that the reference can refer to."""
    if len(entry.text) < SHORTEST_GUESS:
        return None
    tags = _meant(entry)
    fitting = (text for text, named in ids.items() if tags is None or named.tag in tags)
    return suggest(entry.text, list(islice(fitting, MAX_COMPARED)))
