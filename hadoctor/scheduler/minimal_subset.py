"""Finds the few items among many that make a difference."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from typing import TypeVar

T = TypeVar("T")


def minimal_subset(items: Sequence[T], is_enough: Callable[[Sequence[T]], bool]) -> list[T]:
    """Returns a minimal subset of `items` for which `is_enough` is true. Early items are preferred.

    `is_enough` must be true for all items together, and false for an empty list. It may be called twice with
    the same items."""
    subset: list[T] = []
    while items and not (subset and is_enough(subset)):
        # Find the shortest prefix of `items` that is enough together with `subset`. Its last item is
        # needed, and the search goes on among those before it.
        last = bisect_left(
            range(len(items) - 1), True, key=lambda end: is_enough([*items[: end + 1], *subset])
        )
        subset.insert(0, items[last])
        items = items[:last]
    return subset
