"""Unified diffs in linear time. difflib alone takes minutes for thousands of similar changes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from difflib import Match, SequenceMatcher

WINDOW_LINES = 150
"""The number of lines that are compared at once, if the text can be cut there."""


def unified_hunks(before: list[str], after: list[str], context: int) -> Iterator[str]:
    """Yields the lines of all hunks of a unified diff, without the file header."""
    for hunk in _WindowedMatcher(before, after).get_grouped_opcodes(context):
        # An opcode is (tag, start in `before`, end in `before`, start in `after`, end in `after`).
        yield f"@@ -{_format_range(hunk[0][1], hunk[-1][2])} +{_format_range(hunk[0][3], hunk[-1][4])} @@"
        for tag, i, i_end, j, j_end in hunk:
            yield from ((" " if tag == "equal" else "-") + line for line in before[i:i_end])
            if tag != "equal":
                yield from ("+" + line for line in after[j:j_end])


def _format_range(start: int, end: int) -> str:
    """Returns a range of lines as a hunk header writes it: `first,count`, counted from 1. A single line has
    no count, and an empty range names the line before it."""
    return str(end) if end - start == 1 else f"{min(start + 1, end)},{end - start}"


class _WindowedMatcher(SequenceMatcher[str]):
    """A SequenceMatcher that compares long texts window by window."""

    def __init__(self, before: list[str], after: list[str]) -> None:
        super().__init__(None, [], [])
        self.before, self.after = before, after

    def get_matching_blocks(self) -> list[Match]:
        blocks = [Match(0, 0, 0)]
        i = j = 0
        for i_end, j_end in self._window_ends():
            window = SequenceMatcher(None, self.before[i:i_end], self.after[j:j_end])
            # difflib ends each list with a block of size 0. Blocks that touch across a window's end are
            # joined.
            for before_index, after_index, size in window.get_matching_blocks()[:-1]:
                last = blocks[-1]
                if (last.a + last.size, last.b + last.size) == (i + before_index, j + after_index):
                    blocks[-1] = last._replace(size=last.size + size)
                else:
                    blocks.append(Match(i + before_index, j + after_index, size))
            i, j = i_end, j_end
        return [*blocks, Match(i, j, 0)]

    def _window_ends(self) -> Iterator[tuple[int, int]]:
        """Yields the indexes in both texts at which windows end: at lines that occur once in each text."""
        counts = Counter(self.before + self.after)
        index_in_after = {line: j for j, line in enumerate(self.after) if counts[line] == 2}
        last = (0, 0)
        for i, line in enumerate(self.before):
            if i >= last[0] + WINDOW_LINES and index_in_after.get(line, -1) > last[1]:
                last = (i, index_in_after[line])
                yield last
        yield len(self.before), len(self.after)
