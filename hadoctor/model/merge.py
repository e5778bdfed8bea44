"""Merges the same fault on many lines into one finding, with a note for each further line."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Severity
from hadoctor.model.outline import also
from hadoctor.source import Span
from hadoctor.thing import Thing


class LineFault(NamedTuple):
    """A fault of one line. `edit` fixes it; `title` describes the edit. Faults of the same `kind` make one
    finding, with the message of the first one."""

    kind: str
    message: str
    at: Span
    edit: Edit | tuple[Edit, ...] | None = None
    title: str = ""
    applicability: Applicability = Applicability.SAFE
    blocks: Blocks | None = None
    severity: Severity | None = None
    why: str = ""
    about: tuple[Thing, ...] = ()

    @property
    def edits(self) -> tuple[Edit, ...]:
        if isinstance(self.edit, Edit):
            return (self.edit,)
        return self.edit or ()


def findings(faults: Iterable[LineFault]) -> Iterator[Finding]:
    kinds: dict[str, list[LineFault]] = {}
    for fault in faults:
        kinds.setdefault(fault.kind, []).append(fault)
    for same in kinds.values():
        first = same[0]
        edits = tuple(edit for fault in same for edit in fault.edits)
        title = next((c.title for c in same if c.edits), "")
        unsafe = [
            c.applicability for c in same if c.edits and c.applicability is not first.applicability
        ]
        yield Finding(
            first.message,
            at=first.at,
            notes=also([c.at for c in same], "here too"),
            why=first.why,
            blocks=next((c.blocks for c in same if c.blocks), None),
            severity=first.severity,
            about=first.about,
            fix=Fix(title, edits, Applicability.UNSAFE if unsafe else first.applicability)
            if edits
            else None,
        )
