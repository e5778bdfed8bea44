"""Fills in the values that a file masks, because it leaves them to the cluster."""

from __future__ import annotations

import re
from collections.abc import Hashable
from typing import NamedTuple

from hadoctor.model.crm.object_kinds import RESOURCES
from hadoctor.model.mask import MASK
from hadoctor.model.versions.parts import ObjectKey, comparable_content, config_objects
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

_ANY_MASK = re.compile(r"\*{3}|\*[A-Z ]+\*")
"""Matches what a shell, a support bundle or saved facts put in the place of a secret."""

_Place = tuple[tuple[str, ...], str]
"""The path of an element within its object, and the name of an attribute."""


class _Holder(NamedTuple):
    """An element with a value, and the rules, scores and recipients for which that applies."""

    element: Element
    context: tuple[Hashable, ...]


class MaskedValue(NamedTuple):
    name: str
    """For example `password of 'fence'`."""
    at: Span
    is_partial: bool
    is_filled: bool


def fill_masked_values(wanted: Element, cluster: Element) -> list[MaskedValue]:
    """Gives each value that consists of the mask the cluster's value at the same place, and returns all
    masked values. `wanted` must be a copy. Asterisks that the cluster has too are not a mask."""
    actual, masked = config_objects(cluster), []
    for key, owner in config_objects(wanted).items():
        for place, holders in _holders_by_place(owner).items():
            attribute = place[1]
            for holder in holders:
                element = holder.element
                if not _ANY_MASK.search(text := element.get(attribute) or ""):
                    continue
                present = _holders_by_place(actual[key]).get(place, []) if key in actual else []
                counterpart = _counterpart(holder, holders, present)
                kept = counterpart.get(attribute) if counterpart else None
                if text != MASK and text == kept:
                    continue
                at = original_span(element.place(attribute))
                is_filled = text == MASK and kept is not None
                name = _name(key, element, attribute)
                masked.append(MaskedValue(name, at, text != MASK, is_filled))
                if is_filled:
                    value = element.attributes[attribute]
                    element.attributes[attribute] = value.with_text(kept or "")
    return masked


def _counterpart(holder: _Holder, stated: list[_Holder], present: list[_Holder]) -> Element | None:
    """Returns the cluster's element for one of the file's at the same place; None if that is uncertain.

    An object can repeat a name, such as a password for each node. If the file has another number of them,
    their positions say nothing, and neither do their IDs, which crm numbers by position."""
    if len(stated) == len(present) == 1:
        return present[0].element
    ours, theirs = (
        [other.element for other in side if other.context == holder.context]
        for side in (stated, present)
    )
    if len(ours) != len(theirs):
        return None
    by_id = {element.id: element for element in theirs}
    if by_id.keys() == {element.id for element in ours} and len(by_id) == len(ours):
        return by_id[holder.element.id]
    return theirs[ours.index(holder.element)]


def _name(key: ObjectKey, element: Element, attribute: str) -> str:
    name = element.get("name") if element.tag == "nvpair" else None
    return f"{name or attribute} of '{key.name or key.section}'"


def _distinction(element: Element) -> str | None:
    """Returns what tells a set or a recipient from its neighbours, unless that is masked itself."""
    text = element.get("value" if element.tag == "recipient" else "score")
    return None if _ANY_MASK.search(text or "") else text


def _holders_by_place(owner: Element) -> dict[_Place, list[_Holder]]:
    """Returns the attributes of an object, without those of its members."""
    holders: dict[_Place, list[_Holder]] = {}

    def add(element: Element, path: tuple[str, ...], context: tuple[Hashable, ...]) -> None:
        context += (*map(comparable_content, element.all("rule")), _distinction(element))
        for attribute in element.attributes:
            # A recipient's own address cannot identify it if that is the masked value.
            known = context[:-1] if element.tag == "recipient" else context
            holders.setdefault((path, attribute), []).append(_Holder(element, known))
        for child in element.children:
            if child.tag not in RESOURCES:
                add(child, (*path, child.tag, child.get("name") or ""), context)

    add(owner, (), ())
    return holders
