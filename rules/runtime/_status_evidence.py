"""Quotes the output of crm_mon as evidence for findings and their notes."""

from __future__ import annotations

from hadoctor.facts.node.wording import evidence
from hadoctor.facts.waits import WaitFinder
from hadoctor.finding import Note
from hadoctor.source import Span


def waiting_note(waiting: WaitFinder, name: str) -> Note:
    """Returns a note that the resource `name` waits, for the finding about the resource that it waits
    for."""
    return Note(
        crm_mon_evidence(f'id="{name}" role="Stopped"'),
        f"'{name}' waits for it: {waiting.of(name)}",
    )


def crm_mon_evidence(line: str) -> Span:
    """Returns a line of crm_mon's output as evidence."""
    return evidence("crm_mon -1 -r --output-as=xml", line)
