"""Finds the start and end of names, keys and values on a line of corosync.conf, by release.

This follows the daemon's own parser; each release was tested. It strips one newline, one carriage
return, then blanks. Blanks are spaces and tabs, and since 3.1.8 also the single byte 0xA0.
"""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.target import Target

BLANKS = " \t"


class Reader(NamedTuple):
    """How one release reads lines."""

    nbsp_is_blank: bool
    """Whether the byte 0xA0 counts as a blank. If so, callers replace it with a space first."""
    strict: bool
    """Whether unusable lines are rejected (3.x) or silently ignored (2.x)."""
    refuses_empty_key: bool

    @staticmethod
    def of(target: Target) -> Reader:
        return Reader(
            nbsp_is_blank=target.since("3.1.8"),
            strict=target.since("3.0"),
            refuses_empty_key=target.since("3.1.10"),
        )

    def content(self, line: str) -> str:
        """The part of a line that the daemon looks at: without line end and trailing blanks."""
        if line.endswith("\n"):
            line = line[:-1]
        if line.endswith("\r"):
            line = line[:-1]
        return line.rstrip(BLANKS)

    def trim(self, text: str) -> tuple[int, int]:
        """The bounds of a name or key in `text`, without blanks, trailing colons and braces. The
        first character always stays. 2.x does not trim the end of a name with a single character.
        """
        start = len(text) - len(text.lstrip(BLANKS))
        end = len(text)
        while end - 1 > start and text[end - 1] in BLANKS + ":{":
            end -= 1
        if not self.strict and end - 1 == start:
            end = len(text)
        return start, max(start, end)

    def behind(self, text: str, mark: int) -> int:
        """The start of the text after the character at index `mark`, skipping blanks."""
        at = mark + 1
        while at < len(text) and text[at] in BLANKS:
            at += 1
        return at

    def open(self, text: str) -> tuple[int, int, int]:
        """For a line with `{`: the start and end of the section name, and the start of the text
        after the brace."""
        after = self.behind(text, text.index("{"))
        if self.strict:
            start, end = self.trim(text[: after - 1])
        else:
            # 2.x first trims the whole line and then cuts it after the brace, so text after the
            # brace leaves the brace in the name.
            start, end = self.trim(text)
            end = max(start, min(end, after - 1))
        return start, end, after

    def pair(self, text: str) -> tuple[int, int, int]:
        """For a line with `:`: the start and end of the key, and the start of the value."""
        value = self.behind(text, text.index(":"))
        start, end = self.trim(text[: value - 1])
        return start, end, value
