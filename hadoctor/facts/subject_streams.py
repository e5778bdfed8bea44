"""Filters the stream of the subjects of a run.

A configuration is *optional* if it is checked apart from the plain configurations, and not fixed. That is the
default for some kinds of files that are found by searching a directory, such as documents."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator

from hadoctor.facts.subject import COROSYNC, Input, Subject
from hadoctor.syntax.suppression_comments import SuppressionComment


def with_parts(subjects: Iterable[Subject | Input]) -> Iterator[Subject | Input]:
    """Yields each subject, followed by the other configurations in its file."""
    for subject in subjects:
        yield subject
        if isinstance(subject, Subject):
            yield from subject.parts


def mark_optional(subject: Subject | Input, kinds: frozenset[str]) -> Subject | Input:
    """Returns the subject, with these notations marked as optional."""
    return subject._replace(optional_notations=kinds) if isinstance(subject, Subject) else subject


def split_optional(
    subjects: Iterable[Subject | Input], aside: list[Subject]
) -> Iterator[Subject | Input]:
    """Appends the optional configurations to `aside`, and yields the others."""
    for subject in subjects:
        if isinstance(subject, Input) or not subject.optional_notations:
            yield subject
            continue
        parts = (subject, *subject.parts)
        remarks = tuple(remark for part in parts for remark in part.suppression_comments)
        counted = [part for part in parts if part.input.kind not in subject.optional_notations]
        uncounted = [part for part in parts if part.input.kind in subject.optional_notations]
        if any(part.scope == COROSYNC for part in counted):
            # The file's corosync.conf stays with the counted parts. The uncounted ones become an example of
            # their own, so that they are not paired with the corosync.conf of another file.
            uncounted = [part._replace(example_key=subject.input.path) for part in uncounted]
        aside += _join_parts(uncounted, remarks)
        yield from _join_parts(counted, remarks)


def _join_parts(parts: list[Subject], remarks: tuple[SuppressionComment, ...]) -> list[Subject]:
    """Returns a list with the parts of a file joined into one subject; empty if there are no parts."""
    others = tuple(part._replace(suppression_comments=()) for part in parts[1:])
    return [first._replace(parts=others, suppression_comments=remarks) for first in parts[:1]]


def unique_files(subjects: Iterable[Subject | Input], seen: set[str]) -> Iterator[Subject | Input]:
    """Yields each file only once, even if it was given both by name and through its folder."""
    for subject in subjects:
        file = subject.input if isinstance(subject, Subject) else subject
        real = os.path.realpath(file.path)
        if real not in seen:
            seen.add(real)
            yield subject
