"""Fills in the values that a file masks, because it leaves them to the cluster."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator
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
    """An element with a value, its parent, and the rules and recipients for which the value applies."""

    element: Element
    parent: Element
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
    actual = config_objects(cluster)
    # A recipient's address identifies its other values, so the addresses are filled in first.
    return [
        value
        for key, owner in config_objects(wanted).items()
        for addresses in ((True, False) if owner.tag == "alert" else (False,))
        for value in _fill_object(key, owner, actual.get(key), addresses=addresses)
    ]


def _fill_object(
    key: ObjectKey, owner: Element, actual: Element | None, *, addresses: bool
) -> Iterator[MaskedValue]:
    """Fills in either the addresses of an alert's recipients, or all other values."""
    found = []
    for place, holders in _holders_by_place(owner).items():
        attribute = place[1]
        for holder in holders:
            is_address = (holder.element.tag, attribute) == ("recipient", "value")
            if is_address == addresses and _ANY_MASK.search(holder.element.get(attribute) or ""):
                present = _holders_by_place(actual).get(place, []) if actual else []
                found.append((holder.element, attribute, _counterpart(holder, holders, present)))
    for element, attribute, counterpart in found:
        text, kept = element.get(attribute), counterpart.get(attribute) if counterpart else None
        if text != MASK and text == kept:
            continue
        at = original_span(element.place(attribute))
        is_filled = text == MASK and kept is not None
        yield MaskedValue(_name(key, element, attribute), at, text != MASK, is_filled)
        if is_filled:
            element.attributes[attribute] = element.attributes[attribute].with_text(kept or "")


def _counterpart(holder: _Holder, stated: list[_Holder], present: list[_Holder]) -> Element | None:
    """Returns the cluster's element for one of the file's at the same place; None if that is uncertain.

    An object can repeat a name, such as a password for each address. It then belongs to the other values in
    its set, so none of those may have come from another set."""
    if len(stated) == len(present) == 1:
        return present[0].element
    match = _likely_counterpart(holder, stated, present)
    if match is None:
        return None
    own, matched = _neighbours(holder, holder), _neighbours(match, holder)
    others = {pair for other in present for pair in _neighbours(other, holder)} - matched
    # A parameter may have got its newer name in the same edit.
    new_values = {value for _, value in own} - {value for _, value in matched}
    is_mixed = bool(own & others) or any(value in new_values for _, value in others)
    return None if is_mixed else match.element


def _likely_counterpart(
    holder: _Holder, stated: list[_Holder], present: list[_Holder]
) -> _Holder | None:
    """The position only decides if nothing suggests a new order, as crm numbers IDs by position."""
    ours, theirs = (
        [other for other in side if other.context == holder.context] for side in (stated, present)
    )
    if len(ours) != len(theirs):
        return None
    if match := theirs[0] if len(theirs) == 1 else _with_same_neighbours(holder, theirs):
        return match
    by_id = {other.element.id: other for other in theirs}
    has_same_ids = by_id.keys() == {other.element.id for other in ours} and len(by_id) == len(ours)
    match = by_id[holder.element.id] if has_same_ids else theirs[ours.index(holder)]
    is_taken = any(_with_same_neighbours(other, theirs) is match for other in ours)
    has_same_score = match.parent.get("score") == holder.parent.get("score")
    return match if has_same_score and not is_taken else None


def _with_same_neighbours(holder: _Holder, present: list[_Holder]) -> _Holder | None:
    own = _neighbours(holder, holder)
    matches = [other for other in present if _neighbours(other, holder) == own]
    return matches[0] if len(matches) == 1 else None


def _neighbours(holder: _Holder, in_file: _Holder) -> set[tuple[str | None, str | None]]:
    """Returns the names and values in a holder's set, apart from those that the file's set masks."""
    stated = in_file.parent.all("nvpair")
    masked = {pair.get("name") for pair in stated if _ANY_MASK.search(pair.get("value") or "")}
    pairs = ((pair.get("name"), pair.get("value")) for pair in holder.parent.all("nvpair"))
    return {pair for pair in pairs if pair[0] not in masked}


def _name(key: ObjectKey, element: Element, attribute: str) -> str:
    name = element.get("name") if element.tag == "nvpair" else None
    return f"{name or attribute} of '{key.name or key.section}'"


def _holders_by_place(owner: Element) -> dict[_Place, list[_Holder]]:
    """Returns the attributes of an object, without those of its members."""
    holders: dict[_Place, list[_Holder]] = {}

    def add(
        element: Element, parent: Element, path: tuple[str, ...], context: tuple[Hashable, ...]
    ) -> None:
        context += tuple(map(comparable_content, element.all("rule")))
        for attribute in element.attributes:
            holders.setdefault((path, attribute), []).append(_Holder(element, parent, context))
        if element.tag == "recipient":
            context += (element.get("value"),)
        for child in element.children:
            if child.tag not in RESOURCES:
                add(child, element, (*path, child.tag, child.get("name") or ""), context)

    add(owner, owner, (), ())
    return holders
