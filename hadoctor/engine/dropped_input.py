"""Collects what the readers have left out of the inputs of a run."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.inputs.notations import CRM
from hadoctor.dropped import NOT_UNDERSTOOD, Dropped, merge_dropped
from hadoctor.facts import Facts
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import PACEMAKER, Subject
from hadoctor.finding import Reported, Severity
from hadoctor.source import Span

HAS_VARIABLE = "the value of a variable is unknown"
NO_STATEMENT = "the text has no statement"
RULES_GAVE_UP = "the rules that need the whole configuration, as a part of it cannot be read"


def dropped_from(subjects: Iterable[Subject], findings: Iterable[Reported]) -> tuple[Dropped, ...]:
    """Returns the record for the subjects, about which the report has these findings."""
    faulty_paths = {
        reported.finding.at.source.name
        for reported in findings
        if reported.severity > Severity.INFO
    }
    entries: list[Dropped] = []
    for subject in subjects:
        entries += subject.dropped
        if subject.scope != PACEMAKER:
            continue
        lines = list(_unread_lines(subject.facts))
        # A statement that is rejected has a finding, unless the user has not selected its rule.
        is_explained = lines or subject.input.path in faulty_paths
        entries += lines if is_explained else _unexplained_gaps(subject)
    return merge_dropped(entries)


def _unread_lines(facts: Facts) -> Iterator[Dropped]:
    if isinstance(file := facts.get(PacemakerFile), PacemakerFile):
        yield from (_line_of(unchecked.at, NOT_UNDERSTOOD) for unchecked in file.not_understood)
        yield from (_line_of(at, HAS_VARIABLE) for at in file.statements_with_variables)


def _unexplained_gaps(subject: Subject) -> Iterator[Dropped]:
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    if not isinstance(pacemaker := subject.facts.get(Pacemaker), Pacemaker):
        return
    if not pacemaker.is_fully_parsed:
        yield Dropped(subject.input.path, RULES_GAVE_UP)
    elif pacemaker.notation == CRM and not re.search(rb"(?m)^[ \t]*[^#\s]", pacemaker.source.data):
        yield Dropped(subject.input.path, NO_STATEMENT)


def _line_of(at: Span, why: str) -> Dropped:
    from hadoctor.syntax.derived import original_span

    place = original_span(at)
    return Dropped(place.source.name, why, (place.line,))
