"""Joins the lines that a terminal or a mail program has wrapped, and finds those that a pager has cut off."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.collect.inputs.line_kinds import LOG_LINE, OWN_LINE
from hadoctor.collect.inputs.terminal_marks import WRAP_WIDTHS, has_pager_mark

_STATUS_ITEM = re.compile(r" {0,12}\* ")
_MESSAGE = re.compile(
    r"(?:[\w.-]{1,80} )?(?:\[[A-Z]{2,6} {0,4}\] |\S{1,80}\[\d+\]: )|(?:crit|error|warning|notice): "
    r"|(?:Error|ERROR|Warning): "
)
"""The beginning of a message without its time."""
_STATEMENT = re.compile(
    r"\s*(?:primitive|rsc_template|group|clone|ms|location|colocation|order|property|rsc_defaults"
    r"|op_defaults) \S|node \S+(?: \S+)?(?: \\)?$|\s+(?:params|op|meta|rule|attributes) "
)
"""The beginning of a line of crm text."""
_SETTINGS = re.compile(r"\S*[=\"]|(?:params|op|meta) |\\$")
_SENTENCE = re.compile(r"[A-Z][a-z]*,? .*[.?!:]$")
_TERMINAL_WIDTHS = (80, 132)
_MAIL_WIDTHS = range(64, 81)
_PADDING = re.compile(r"(?<=.{69}[\w='-]) {20,}(?=[\w='-])")
"""The blanks with which a terminal has filled up a row, in the middle of a word."""


def unwrapped(lines: list[str], widths: Sequence[int], *, only_statements: bool) -> list[str]:
    """Joins wrapped lines, if the text has one width at which they break. `widths` are their lengths with
    all prefixes. With `only_statements`, lines other than crm text stay as they are.

    To keep the line numbers, a blank line is inserted for each joined one, before the next log line,
    statement or blank line."""
    if only_statements:
        return _WrappedText(lines, widths, (_STATEMENT,)).joined()
    text = _WrappedText(lines, widths, (LOG_LINE, _STATUS_ITEM, _MESSAGE, _STATEMENT))
    return [
        _PADDING.sub("", line) if " " * 20 in line and _is_entry(line) else line
        for line in text.joined()
    ]


class _WrappedText:
    """Lines that may have been wrapped. An entry is a line that begins a message, an item of a status or a
    line of crm text; only entries are continued."""

    def __init__(
        self, lines: list[str], widths: Sequence[int], kinds: Sequence[re.Pattern[str]]
    ) -> None:
        self.lines, self.widths = lines, widths
        self.entries = {
            at: kind
            for at, line in enumerate(lines)
            if (kind := next((kind for kind in kinds if kind.match(line)), None))
        }
        self.width = max((widths[at] for at in self.entries), default=0)

    def joined(self) -> list[str]:
        if self.width not in WRAP_WIDTHS:
            return self.lines
        continued = [at for at in self.entries if self._continues(at, at + 1)]
        within_words = self._breaks_within_words(continued)
        if not within_words and not self._breaks_between_words(continued):
            return self.lines
        rows: list[str] = []
        padding, entry = 0, None
        for at, line in enumerate(self.lines):
            if at and within_words and self._is_full(at - 1) and self._is_rest(at):
                lost = self.width - self.widths[at - 1]
                rows[-1] += " " * lost + line if lost in (1, 2) else line
            elif (
                not within_words
                and entry is not None
                and self._continues(entry, at)
                and self._overflows(at - 1)
            ):
                # Some programs also break a line after a hyphen.
                rows[-1] += ("" if re.search(r"(?:\w-| )$", rows[-1][-2:]) else " ") + line.lstrip()
            else:
                entry = at if at in self.entries else None
                begins = self.entries.get(at) in (LOG_LINE, _MESSAGE, _STATEMENT)
                if padding and (not line or begins) and not rows[-1].endswith("\\"):
                    rows += [""] * padding
                    padding = 0
                rows.append(line)
                continue
            padding += 1
        return rows + [""] * padding

    def _breaks_within_words(self, continued: Sequence[int]) -> bool:
        """Returns whether lines break at the exact width, as on a terminal."""
        folded = [
            re.sub(r"\d", "", line)
            for at, line in enumerate(self.lines)
            if self.widths[at] == self.width
            and self._is_rest(at + 1)
            and (at in self.entries or self._is_full(at - 1))
        ]
        exact = [at for at in continued if self.widths[at] == self.width]
        # At the widths of mail programs, a few messages can fill their lines by chance.
        if 68 <= self.width < 80:
            is_enough = len(set(folded)) >= 4
        else:
            is_enough = len(folded) >= 2 or (
                self.width in _TERMINAL_WIDTHS and self._is_lone(exact)
            )
        # At least 60% of the continued entries must have the exact width, and 90% must fill their row.
        share = min(len(exact) / 0.6, sum(map(self._is_full, continued)) / 0.9)
        return bool(exact) and is_enough and share >= len(continued)

    def _breaks_between_words(self, continued: Sequence[int]) -> bool:
        """Returns whether the next word would not have fitted after 80% of the continued entries, as in a
        mail. One such break only counts if no line is longer than those of a mail."""
        # A list of items ends with a line of another kind, so a short item tells nothing.
        telling = [at for at in continued if self.entries[at] is LOG_LINE or self._overflows(at)]
        breaks = list(filter(self._overflows, telling))
        if len(breaks) == len(telling) == 1:
            return max(self.widths) in _MAIL_WIDTHS and self._is_lone(breaks)
        # Independent lines may follow long entries by chance.
        rests = [at for at in breaks if not _SENTENCE.match(self.lines[at + 1])]
        return bool(rests) and len(breaks) >= max(2, 0.8 * len(telling))

    def _is_lone(self, breaks: Sequence[int]) -> bool:
        """Returns whether there is one break, and the line after it is not complete on its own."""
        if len(breaks) != 1 or self.width < _MAIL_WIDTHS.start:
            return False
        rest = self.lines[breaks[0] + 1].lstrip()
        if self.entries[breaks[0]] is _STATEMENT:
            return _SETTINGS.match(rest) is not None
        line = self.lines[breaks[0]]
        is_unfinished = (
            line.count("'") % 2 or line.count("(") > line.count(")") or line.endswith(",")
        )
        if self.entries[breaks[0]] is _STATUS_ITEM and not is_unfinished and "=" not in rest:
            return False
        return not re.match(r"[A-Z][a-z]*,? [a-z]", rest)

    def _is_rest(self, at: int) -> bool:
        return (
            at < len(self.lines) and at not in self.entries and not OWN_LINE.match(self.lines[at])
        )

    def _continues(self, entry: int, at: int) -> bool:
        """Returns whether the line `at` can be the rest of an entry."""
        if not self._is_rest(at) or self.lines[at - 1].endswith("\\"):
            return False
        # Other than in a log, indentation is a part of the layout.
        indent = _indent(self.lines[at])
        kind = self.entries[entry]
        if kind is _STATEMENT:
            return not indent or indent < _indent(self.lines[entry])
        return kind is LOG_LINE or not indent

    def _is_full(self, at: int) -> bool:
        # A blank at the end of a row is often lost. A tab takes one column or several.
        columns = self.widths[at] + len(self.lines[at].expandtabs()) - len(self.lines[at])
        return self.width - 2 <= self.widths[at] <= self.width or columns == self.width

    def _overflows(self, at: int) -> bool:
        # Quoting that was added later makes the width uncertain by a few columns.
        word = self.lines[at + 1].lstrip().partition(" ")[0]
        return self.widths[at] + len(word) >= self.width - 4


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip())


def _is_entry(line: str) -> bool:
    """Returns whether a line begins a message of a log or an item of a status."""
    return bool(LOG_LINE.match(line) or _STATUS_ITEM.match(line))


def cut_lines(lines: Sequence[str]) -> list[int]:
    """Returns the indexes of the lines whose end was cut off."""
    lengths = [len(line) if _is_entry(line) else 0 for line in lines]
    marked = {
        len(line)
        for at, line in enumerate(lines)
        if (has_pager_mark(line) or (lengths[at] and line.endswith("…")))
        and len(line) >= max(lengths[max(0, at - 3) : at + 4])
    }
    if marked:
        return [at for at, line in enumerate(lines) if len(line) in marked and line[-1] in ">…"]
    width = max(lengths, default=0)
    full = [at for at, length in enumerate(lengths) if length == width and width in WRAP_WIDTHS]
    # Repeated messages and the rows of a table also end in one column. Cut lines differ in the lengths of
    # their words, and in their last character.
    layouts = {tuple(map(len, lines[at].split())) for at in full}
    ends = {re.sub(r"\d", "0", lines[at][-1]) for at in full}
    many = len(layouts) >= 5 or (len(layouts) >= 3 and len(full) >= 0.3 * sum(map(bool, lengths)))
    nearly_all = len(layouts) >= 2 and len(full) >= max(3, 0.75 * sum(map(bool, lengths)))
    # A status has few long lines, but its heading is one of them.
    has_cut_heading = any(
        len(line) == width and "Current DC: " in line and not re.search("quorum|NONE", line)
        for line in lines
    )
    has_cut_item = any("Current DC: " not in lines[at] for at in full)
    if nearly_all or (has_cut_heading and has_cut_item):
        return full
    # systemd ends its own messages about what it is doing with three dots.
    dotted = {
        tuple(map(len, lines[at].split()))
        for at in full
        if re.search(r"…|\.\.\.", lines[at]) and not re.search(r"\]: [A-Z][a-z]+ing ", lines[at])
    }
    # At the usual width of a terminal, one line with dots is enough.
    has_dots = len(dotted) >= (1 if width == 80 else 2)
    return full if (many and len(ends) >= 3) or has_dots else []
