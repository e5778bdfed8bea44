"""Merges the same fault on several lines into one finding."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.finding import (
    Applicability,
    Blocks,
    Edit,
    Finding,
    FindingKind,
    Fix,
    Note,
    Occurrence,
    Severity,
)
from hadoctor.source import Span
from hadoctor.thing import Thing

NOTES_MAX = 8
"""The maximum number of notes for the further places of one fault."""


def repetition_notes(spans: Sequence[Span], text: str) -> tuple[Note, ...]:
    """Returns notes for the further places of a repeated fault. The first span is left out, as it is the
    place of the finding."""
    omitted = len(spans) - 1 - NOTES_MAX
    notes = [Occurrence(span, text) for span in spans[1 : NOTES_MAX + 1]]
    if omitted > 0:
        notes[-1] = Occurrence(notes[-1].at, f"{text}, and {omitted} more")
    return tuple(notes)


class LineFault(NamedTuple):
    """A fault on one line. `edit` fixes it, and `title` describes the edit. Faults of the same `kind`
    become one finding, with the message of the first fault. The fields after `title` are passed on to the
    `Fix` and the `Finding`."""

    kind: str
    message: str
    at: Span
    edit: Edit | tuple[Edit, ...] | None = None
    title: str = ""
    applicability: Applicability = Applicability.SAFE
    blocks: Blocks | None = None
    """The stage at which corosync fails because of the fault; None if it does not fail."""
    severity: Severity | None = None
    why: str = ""
    about: tuple[Thing, ...] = ()
    """The nodes, links or other things that the fault concerns."""
    finding_kind: FindingKind | None = None

    @property
    def edits(self) -> tuple[Edit, ...]:
        if isinstance(self.edit, Edit):
            return (self.edit,)
        return self.edit or ()


def merge_faults(faults: Iterable[LineFault]) -> Iterator[Finding]:
    """Yields one finding for each kind of fault, with a note for each further line."""
    by_kind: dict[str, list[LineFault]] = {}
    for fault in faults:
        by_kind.setdefault(fault.kind, []).append(fault)
    for group in by_kind.values():
        first_fault = group[0]
        edits = tuple(edit for fault in group for edit in fault.edits)
        title = next((fault.title for fault in group if fault.edits), "")
        # If the edits are not all of the same applicability, the combined fix counts as unsafe.
        other_applicabilities = [
            fault.applicability
            for fault in group
            if fault.edits and fault.applicability is not first_fault.applicability
        ]
        yield Finding(
            first_fault.message,
            at=first_fault.at,
            notes=repetition_notes([fault.at for fault in group], "here too"),
            why=first_fault.why,
            blocks=next((fault.blocks for fault in group if fault.blocks), None),
            severity=first_fault.severity,
            about=first_fault.about,
            kind=first_fault.finding_kind,
            fix=Fix(
                title,
                edits,
                Applicability.UNSAFE if other_applicabilities else first_fault.applicability,
            )
            if edits
            else None,
        )
