"""Collects what the readers have left out of the inputs of a run."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.dropped import NOT_UNDERSTOOD, Dropped, merge_dropped
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import PACEMAKER, Subject
from hadoctor.source import Span

HAS_VARIABLE = "the value of a variable is unknown"


def dropped_from(subjects: Iterable[Subject]) -> tuple[Dropped, ...]:
    return merge_dropped(entry for subject in subjects for entry in _entries(subject))


def _entries(subject: Subject) -> Iterator[Dropped]:
    yield from subject.dropped
    file = subject.facts.get(PacemakerFile) if subject.scope == PACEMAKER else None
    if isinstance(file, PacemakerFile):
        yield from (_line_of(unchecked.at, NOT_UNDERSTOOD) for unchecked in file.not_understood)
        yield from (_line_of(at, HAS_VARIABLE) for at in file.statements_with_variables)


def _line_of(at: Span, why: str) -> Dropped:
    from hadoctor.syntax.derived import original_span

    place = original_span(at)
    return Dropped(place.source.name, why, (place.line,))
