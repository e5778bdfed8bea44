"""What changed before a problem and what differs, as the lines below its cause."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.located import role
from hadoctor.lead import Kind, Lead
from hadoctor.report.frame import HANG, Piece
from hadoctor.report.text import printable
from hadoctor.source import shown
from hadoctor.util.secret import masked

if TYPE_CHECKING:
    from hadoctor.finding import Reported

TITLES = {Kind.CHANGE: "what changed:", Kind.DIFFERENCE: "what differs:", Kind.ORIGIN: "origin:"}
WORDS = {Kind.CHANGE: "changed", Kind.DIFFERENCE: "differs", Kind.ORIGIN: "origin"}
SIGNS = {"+": "fixed", "-": "mark"}
"""The styles of the lines of a diff."""
PROMINENT, COMPACT = (3, 6), (1, 2)
"""How many leads of each kind are shown without -v, and how many lines of each."""


def unexplained(cause: Reported) -> bool:
    """Whether it is only a symptom, so that the leads are the best that there is."""
    meaning = role(cause)
    return bool(meaning.shows) and not meaning.causes


def discreet(lead: Lead) -> Lead:
    """With stars instead of secrets. They are recognised in the lines of a file, so the signs of
    a diff are set aside."""
    signs = [line[:1] if line[:1] in SIGNS else "" for line in lead.details]
    lines = (line[len(sign) :] for sign, line in zip(signs, lead.details, strict=True))
    hidden = _masked("\n".join(line.replace("\n", "\\n") for line in lines)).split("\n")
    details = tuple(sign + line for sign, line in zip(signs, hidden, strict=False))
    return lead._replace(text=_masked(lead.text), details=details)


def _masked(text: str) -> str:
    return shown(masked(text.encode(errors="backslashreplace")))


def sentence(lead: Lead) -> str:
    return printable(f"on {lead.node}: {lead.text}" if lead.node else lead.text)


def detail(line: str) -> Piece:
    return SIGNS.get(line[:1], "dim"), printable(line.expandtabs(4))


def lines(cause: Reported, leads: Sequence[Lead], *, verbose: bool) -> Iterator[list[Piece]]:
    """Each kind under a title of its own for a symptom; otherwise as short as a `why`."""
    for kind in dict.fromkeys(one.kind for one in leads):
        prominent = unexplained(cause) and kind is not Kind.ORIGIN
        many = prominent or kind is Kind.ORIGIN
        most, most_lines = (None, None) if verbose else PROMINENT if many else COMPACT
        some = [discreet(one) for one in leads if one.kind is kind]
        label: list[Piece] = [("gutter", "  = "), ("plain", f"{WORDS[kind]}: ")]
        if prominent:
            yield [("plain", "  "), ("path", TITLES[kind])]
            label = [("plain", " " * 6)]
        for number, one in enumerate(listed := some[:most], 1):
            left = len(some) - number if number == len(listed) else 0
            more = f" (+{left} more with -v)" if left else ""
            yield [*label, HANG, ("plain", sentence(one)), ("dim", more)]
            yield from _details(one.details, most_lines)


def _details(details: Sequence[str], most: int | None) -> Iterator[list[Piece]]:
    margin = ("plain", " " * 8)
    # A line that counts one hidden line would save nothing.
    listed = details if most is None or len(details) <= most + 1 else details[:most]
    yield from ([margin, HANG, detail(line)] for line in listed)
    if left := len(details) - len(listed):
        yield [margin, ("dim", f"(+{left} lines with -v)")]
