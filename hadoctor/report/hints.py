"""Shows the hints below a cause: what changed before the problem, and what differs between the nodes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.graph import causal_role
from hadoctor.finding import Reported
from hadoctor.hint import Hint, HintKind
from hadoctor.report.detail import Detail
from hadoctor.report.masking import masked
from hadoctor.report.text import HANG, Lines, Piece, printable

HINT_TITLES = {
    HintKind.CHANGE: "what changed:",
    HintKind.DIFFERENCE: "what differs:",
    HintKind.ORIGIN: "origin:",
}
HINT_LABELS = {
    HintKind.CHANGE: "changed",
    HintKind.DIFFERENCE: "differs",
    HintKind.ORIGIN: "origin",
}
DIFF_STYLES = {"+": "fixed", "-": "mark"}
"""The styles of the lines of a diff."""
PROMINENT_LIMITS, COMPACT_LIMITS = (3, 6), (1, 2)
"""Two limits that apply without -v: the number of hints of each kind, and the number of lines for each
hint. `hint_lines` chooses between the pairs."""


def is_unexplained(reported: Reported) -> bool:
    """Returns whether the finding is only a symptom, so that the hints are the best explanation
    available."""
    role = causal_role(reported)
    # It shows a condition, such as a lost node, but causes none.
    return bool(role.shows) and not role.causes


def redact_hint(hint: Hint) -> Hint:
    """Returns the hint with its secrets replaced by asterisks.

    Secrets are recognised in the lines of a file, so the leading + and - of a diff are removed first and
    restored afterwards."""
    signs = [line[:1] if line[:1] in DIFF_STYLES else "" for line in hint.details]
    lines = (line[len(sign) :] for sign, line in zip(signs, hint.details, strict=True))
    joined = "\n".join(line.replace("\n", "\\n") for line in lines)
    hidden = masked(joined, errors="backslashreplace").split("\n")
    details = tuple(sign + line for sign, line in zip(signs, hidden, strict=False))
    return hint._replace(text=masked(hint.text, errors="backslashreplace"), details=details)


def format_hint(hint: Hint) -> str:
    return printable(f"on {hint.node}: {hint.text}" if hint.node else hint.text)


def style_detail(line: str) -> Piece:
    return DIFF_STYLES.get(line[:1], "dim"), printable(line.expandtabs(4))


def hint_lines(reported: Reported, hints: Sequence[Hint], detail: Detail) -> Lines:
    """Yields the lines for the hints of a cause. If the finding is only a symptom, each kind of hint gets a
    title and more lines. Otherwise a hint follows a label such as `= changed:`."""
    verbose = detail is Detail.VERBOSE
    hints = [hint for hint in hints if hint.is_related or verbose]
    for kind in dict.fromkeys(hint.kind for hint in hints):
        prominent = is_unexplained(reported) and kind is not HintKind.ORIGIN
        shows_many = prominent or kind is HintKind.ORIGIN
        max_hints, max_lines = (
            (None, None) if verbose else PROMINENT_LIMITS if shows_many else COMPACT_LIMITS
        )
        redacted = [redact_hint(hint) for hint in hints if hint.kind is kind]
        label: list[Piece] = [("gutter", "  = "), ("plain", f"{HINT_LABELS[kind]}: ")]
        if prominent:
            yield [("plain", "  "), ("path", HINT_TITLES[kind])]
            label = [("plain", " " * 6)]
        for hint in redacted[:max_hints]:
            yield [*label, HANG, ("plain", format_hint(hint))]
            yield from _detail_lines(hint.details, max_lines)


def _detail_lines(details: Sequence[str], limit: int | None) -> Iterator[list[Piece]]:
    margin = ("plain", " " * 8)
    # A single line over the limit is shown, as the note "+1 lines" would take the same room.
    visible = details if limit is None or len(details) <= limit + 1 else details[:limit]
    yield from ([margin, HANG, style_detail(line)] for line in visible)
    if omitted := len(details) - len(visible):
        yield [margin, ("dim", f"(+{omitted} lines with -v)")]
