"""The sets of values in firewall rules, and their membership tests. A result of None means uncertain."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from typing import NamedTuple

NumberRange = tuple[int, int]
"""An inclusive range of numbers."""
Component = NumberRange | str
"""One value of an element: a range of numbers, or a name. A name that ends in `*` matches any name with
that prefix."""
SetElement = tuple[Component, ...]
"""An element of a set, with one value per field; most sets have one field."""


class NumberSet(NamedTuple):
    """A set of numbers, as sorted ranges that neither overlap nor touch."""

    lows: Sequence[int]
    """The first number of each range; `highs` has the last one at the same index."""
    highs: Sequence[int]

    def holds(self, value: Component | None) -> bool | None:
        """Returns whether the set contains `value`, the range of numbers that a packet may have. Returns
        None if it contains only a part of that range, or if the value is unknown."""
        if not self.lows:
            return False
        if not isinstance(value, tuple):
            return None
        low, high = value
        # The last range that begins at or below `high` is the only one that can contain the whole value.
        index = bisect_right(self.lows, high) - 1
        if index < 0 or self.highs[index] < low:
            return False
        return True if self.lows[index] <= low and high <= self.highs[index] else None


class NameSet(NamedTuple):
    """A set of names, given exactly or by a prefix."""

    exact: frozenset[str]
    prefixes: tuple[str, ...]

    def holds(self, value: Component | None) -> bool | None:
        """Returns whether the set contains the name `value`; None if the name is unknown and matters."""
        if not self.exact and not self.prefixes:
            return False
        if not isinstance(value, str):
            # The empty prefix comes from the wildcard `*`, which matches even an unknown name.
            return True if "" in self.prefixes else None
        return value in self.exact or value.startswith(self.prefixes)


class TupleSet(NamedTuple):
    """A set whose elements have several fields."""

    rows: tuple[SetElement, ...]

    def holds(self, values: Sequence[Component | None]) -> bool | None:
        uncertain = False
        for row in self.rows:
            matches = matches_element(values, row)
            if matches:
                return True
            uncertain = uncertain or matches is None
        return None if uncertain else False


ValueSet = NumberSet | NameSet | TupleSet


def value_set(elements: Iterable[SetElement]) -> ValueSet:
    """Returns the elements as a set in the form that is fastest to search."""
    rows = tuple(elements)
    if any(len(row) != 1 for row in rows):
        return TupleSet(rows)
    spans = [row[0] for row in rows if isinstance(row[0], tuple)]
    if len(spans) == len(rows):
        return _merge_ranges(spans)
    names = [row[0] for row in rows if isinstance(row[0], str)]
    if len(names) < len(rows):
        return TupleSet(rows)
    prefixes = tuple(name[:-1] for name in names if name.endswith("*"))
    return NameSet(frozenset(name for name in names if not name.endswith("*")), prefixes)


def _merge_ranges(spans: list[NumberRange]) -> NumberSet:
    lows: list[int] = []
    highs: list[int] = []
    for low, high in sorted(spans):
        if highs and low <= highs[-1] + 1:
            highs[-1] = max(highs[-1], high)
        else:
            lows.append(low)
            highs.append(high)
    return NumberSet(lows, highs)


def matches_element(values: Sequence[Component | None], row: SetElement) -> bool | None:
    """Returns whether the values match one element."""
    if len(values) != len(row):
        return None
    uncertain = False
    for value, component in zip(values, row, strict=True):
        matches = _matches_component(value, component)
        if matches is False:
            return False
        uncertain = uncertain or matches is None
    return None if uncertain else True


def _matches_component(value: Component | None, component: Component) -> bool | None:
    """Returns whether a packet's value matches one value of an element; None if uncertain. A range (low,
    high) certainly matches if it lies within the element's range, and certainly not if the two do not
    overlap."""
    if isinstance(component, tuple):
        if not isinstance(value, tuple):
            return None
        if value[1] < component[0] or component[1] < value[0]:
            return False
        return True if component[0] <= value[0] and value[1] <= component[1] else None
    if component == "*":
        return True
    if not isinstance(value, str):
        return None
    return value.startswith(component[:-1]) if component.endswith("*") else value == component
