"""Compares two words or sequences: counts their typos, or their common start. This module also runs under
Python 3.6."""

from __future__ import annotations

from collections.abc import Sequence
from typing import AnyStr


def edit_distance(left: AnyStr, right: AnyStr) -> int:
    """Returns the optimal string alignment distance: the number of insertions, deletions, replacements and
    swaps of neighbours."""
    previous_row: list[int] = []
    row = list(range(len(right) + 1))
    for i, left_char in enumerate(left, 1):
        older_row, previous_row, row = previous_row, row, [i]
        for j, right_char in enumerate(right, 1):
            cost = min(
                previous_row[j] + 1, row[j - 1] + 1, previous_row[j - 1] + (left_char != right_char)
            )
            # The last two characters are swapped, which counts as one edit.
            if i > 1 and j > 1 and left_char == right[j - 2] and left[i - 2] == right_char:
                cost = min(cost, older_row[j - 2] + 1)
            row.append(cost)
    return row[-1]


def count_equal_at_start(before: Sequence[object], after: Sequence[object]) -> int:
    pairs = zip(before, after)  # noqa: B905 - Python 3.6
    return next(
        (n for n, (old, new) in enumerate(pairs) if old != new), min(len(before), len(after))
    )
