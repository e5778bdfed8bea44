"""Fills in the values that a file masks, because it leaves them to the cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.crm.object_kinds import RESOURCES
from hadoctor.model.mask import MASK
from hadoctor.model.versions.parts import ObjectKey, config_objects
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

_ANY_MASK = re.compile(r"\*{3}|\*[A-Z ]+\*")
"""Matches what a shell, a support bundle or saved facts put in the place of a secret."""

_Place = tuple[tuple[str, ...], str]
"""The path of an element within its object, and the name of an attribute."""


class MaskedValue(NamedTuple):
    name: str
    """For example `password of 'fence'`."""
    at: Span
    is_partial: bool
    is_filled: bool


def fill_masked_values(wanted: Element, cluster: Element) -> list[MaskedValue]:
    """Gives each value that consists of the mask the cluster's value at the same place, and returns all
    masked values. `wanted` must be a copy. A value with asterisks that the cluster has too is no mask."""
    actual, masked = config_objects(cluster), []
    for key, owner in config_objects(wanted).items():
        places = [
            (place, element)
            for place, element in _places(owner)
            if _ANY_MASK.search(element.get(place[1]) or "")
        ]
        counterparts = dict(_places(actual[key])) if places and key in actual else {}
        for place, element in places:
            attribute = place[1]
            text = element.get(attribute)
            kept = counterparts[place].get(attribute) if place in counterparts else None
            if text != MASK and text == kept:
                continue
            at = original_span(element.place(attribute))
            is_filled = text == MASK and kept is not None
            masked.append(MaskedValue(_name(key, element, attribute), at, text != MASK, is_filled))
            if is_filled:
                element.attributes[attribute] = element.attributes[attribute].with_text(kept or "")
    return masked


def _name(key: ObjectKey, element: Element, attribute: str) -> str:
    name = element.get("name") if element.tag == "nvpair" else None
    return f"{name or attribute} of '{key.name or key.section}'"


def _places(owner: Element) -> Iterator[tuple[_Place, Element]]:
    """Yields the attributes of an object, without those of its members. Sets with different rules may have
    different values for one name, so a repeated name is told apart by its number."""
    seen: dict[_Place, int] = {}
    for (steps, attribute), element in _unnumbered_places(owner, ()):
        number = seen[steps, attribute] = seen.get((steps, attribute), 0) + 1
        yield ((*steps, str(number)), attribute), element


def _unnumbered_places(element: Element, path: tuple[str, ...]) -> Iterator[tuple[_Place, Element]]:
    yield from (((path, attribute), element) for attribute in element.attributes)
    for child in element.children:
        if child.tag not in RESOURCES:
            yield from _unnumbered_places(child, (*path, child.tag, child.get("name") or ""))
