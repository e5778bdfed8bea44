"""Checks that the ids of a configuration are unique, and that every reference names an existing id."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from hadoctor.finding import Note
from hadoctor.model.cib.schema.ncname import XML_WHITESPACE, is_ncname
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.spelling import suggest
from hadoctor.syntax.element import Element

MIN_LENGTH_FOR_SUGGESTION = 4
"""The shortest id that gets a suggestion. Shorter ids all resemble each other."""
MAX_COMPARED_IDS = 2_000
MAX_SUGGESTIONS = 10
"""Limits that keep suggestions fast: how many ids are compared with a misspelt id, and how many references
get a suggestion."""

_RESOURCE_TAGS = ("primitive", "group", "clone", "master", "bundle", "tag")
# The tags that a reference can point to. The key is the attribute that holds the reference, or `<tag>` if
# that attribute is `id`.
_TARGET_TAGS = {
    "template": ("template",),
    "rsc": _RESOURCE_TAGS,
    "with-rsc": _RESOURCE_TAGS,
    "first": _RESOURCE_TAGS,
    "then": _RESOURCE_TAGS,
    "<resource_ref>": _RESOURCE_TAGS,
    "<role>": ("acl_role",),
    "<role_ref>": ("acl_role",),
}


class Reference(NamedTuple):
    """An attribute that refers to an id; `text` is that id without surrounding blanks."""

    element: Element
    attribute: str
    text: str


def check_duplicate_ids(
    repeated: Iterable[Element], first_by_id: Mapping[str, Element]
) -> Iterator[ConfigRefusal]:
    """Yields an error for each element in `repeated`, whose id is already in use.

    `first_by_id` holds the first element with each id. If an element was copied with its content, only its
    own id is reported, not the ids of its descendants."""
    # The XML ids inside each original element, by Python's `id()` of that element.
    ids_inside: dict[int, frozenset[str]] = {}
    # Python's `id()` of each element that was copied along with an ancestor.
    copied: set[int] = set()
    for element in repeated:
        text = element.id.strip(XML_WHITESPACE)
        if not is_ncname(text):
            continue
        original = first_by_id[text]
        if element.children:
            if id(original) not in ids_inside:
                ids_inside[id(original)] = frozenset(part.id for part in original.walk())
            original_ids = ids_inside[id(original)]
            parts = (part for part in element.walk() if part is not element)
            copied.update(id(part) for part in parts if part.id in original_ids)
        if id(element) not in copied:
            note = Note(original.place("id"), f"<{original.tag}> with the same id")
            message = f"duplicate id '{text}'"
            yield ConfigRefusal(
                stage=RefusalStage.SCHEMA,
                message=message,
                at=element.place("id"),
                expected="",
                notes=(note,),
                about=RefusalTopic.ID,
            )


def check_references(
    references: Iterable[Reference], ids: Mapping[str, Element], misplaced_ids: set[str]
) -> Iterator[ConfigRefusal]:
    """Yields an error for each reference to an unknown id.

    `misplaced_ids` are the ids of elements that are not allowed where they are. Those elements have been
    reported already, so references to them are accepted."""
    reported = 0
    for reference in references:
        text = reference.text
        if text in ids or text in misplaced_ids or not is_ncname(text):
            continue
        suggestion = _suggest_id(reference, ids) if reported < MAX_SUGGESTIONS else None
        reported += 1
        owner = f"<{reference.element.tag}>" if reference.attribute == "id" else reference.attribute
        message = f"{owner} refers to unknown id '{text}'"
        at = reference.element.place(reference.attribute)
        about = (
            RefusalTopic.CONSTRAINT
            if _target_tags(reference) is _RESOURCE_TAGS
            else RefusalTopic.REFERENCE
        )
        yield ConfigRefusal(
            RefusalStage.SCHEMA,
            message,
            at,
            about=about,
            suggestion=suggestion or "",
            is_undefined_name=True,
        )


def _target_tags(reference: Reference) -> tuple[str, ...] | None:
    """Returns the tags that the reference can point to; None means any tag."""
    if reference.attribute == "id-ref":
        return (reference.element.tag,)
    key = f"<{reference.element.tag}>" if reference.attribute == "id" else reference.attribute
    return _TARGET_TAGS.get(key)


def _suggest_id(reference: Reference, ids: Mapping[str, Element]) -> str | None:
    """Returns the id that was probably meant, among the elements that the reference can point to."""
    if len(reference.text) < MIN_LENGTH_FOR_SUGGESTION:
        return None
    tags = _target_tags(reference)
    candidates = (text for text, element in ids.items() if tags is None or element.tag in tags)
    return suggest(reference.text, list(islice(candidates, MAX_COMPARED_IDS)))
