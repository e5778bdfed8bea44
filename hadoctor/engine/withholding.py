"""Withholds the values that are not known to be public from a result, just before it is printed or saved.

Rules, repairs and fingerprints work with the result as it was."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import chain
from typing import Any, TypeVar, cast

from hadoctor.collect.inputs.read_once import shared_reads
from hadoctor.collect.inputs.withheld_parts import file_parts, value_parts
from hadoctor.command import rewritten
from hadoctor.engine.results import Report
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Edit, Reported
from hadoctor.model.public.messages import WithheldValues
from hadoctor.model.public.parts import Part
from hadoctor.source import Evidence, Source, Span, VariablesFile

_T = TypeVar("_T")
_TEXT_FIELDS = ("message", "text", "reason")
"""The fields that are masked even if they have only one word. In other fields, that is a name or a path."""
_UNMASKED_FIELDS = ("data", "about", "path", "input", "files", "subjects", "members", "ssh_results")
"""The fields that are not shown, or by which other parts of a result are found."""


def withheld_report(result: _T, report: Report) -> _T:
    """Returns a result, such as a diagnosis or its `report` itself, without the withheld values."""
    return without_values(result, values_of_report(report))


def values_of_report(report: Report) -> WithheldValues:
    """Returns the withheld values that the sentences of a report may repeat."""
    findings = (*report.with_changes().findings, *report.uncounted_findings)
    places = [*places_of(findings), *(skip.at for skip in report.skipped if skip.at)]
    places += (comment.at for comment in report.unused)
    # A status or a log can repeat a value of any configuration.
    has_messages = report.coverage or report.failed_actions or report.verdicts or report.health
    subjects = report.subjects if has_messages else ()
    return withheld_values(places, configurations_of(subjects))


def values_of_cib(cib: bytes) -> WithheldValues:
    return withheld_values((), [Source("cib.xml", cib)])


def withheld_findings(findings: list[Reported]) -> list[Reported]:
    return without_values(findings, withheld_values(places_of(findings)))


def places_of(findings: Iterable[Reported]) -> Iterator[Span]:
    for reported in findings:
        yield from (reported.finding.at, *(note.at for note in reported.finding.notes))


def configurations_of(subjects: Iterable[Subject | Input]) -> list[Source]:
    return [item.source for item in subjects if isinstance(item, Subject) and item.source]


def withheld_values(
    places: Iterable[Span], configurations: Iterable[Source] = ()
) -> WithheldValues:
    """Returns the values of the configurations and of the files at these places. Of the comments, only
    those in the lines of the places can be repeated."""
    # The nodes of a cluster have the same texts under different names.
    sources = {source.data: source for source in configurations}
    lines: dict[bytes, set[int]] = {}
    for at in places:
        if isinstance(at.source, VariablesFile):
            sources.setdefault(at.source.user.data, at.source.user)
        elif not isinstance(at.source, Evidence):
            sources.setdefault(at.source.data, at.source)
            lines.setdefault(at.source.data, set()).add(at.line)

    def parts(source: Source) -> Iterator[Part]:
        for part in file_parts(source):
            if not part.is_prose or source.line_number(part.start) in lines.get(source.data, ()):
                yield part

    # The tasks of a role are read together with its other files.
    with shared_reads():
        own = ((data, parts(source)) for data, source in sources.items())
        filled = (file for source in sources.values() for file in value_parts(source).items())
        return WithheldValues(chain(own, filled))


def without_values(result: _T, values: WithheldValues) -> _T:
    """Returns any result with stars for these values in its sentences and in the output that it cites.

    What is unchanged stays the same object, and so does what occurs twice, because renderers look up
    findings by their identity."""
    copies: dict[int, Any] = {}

    def masked(value: Any, field: str = "") -> Any:
        if isinstance(value, str):
            return rewritten(value, values.mask) if " " in value or field in _TEXT_FIELDS else value
        if field in _UNMASKED_FIELDS or isinstance(value, Edit):
            return value
        if not isinstance(value, tuple | list | dict | Evidence):
            return value
        if id(value) not in copies:
            copies[id(value)] = copied(value)
        return copies[id(value)]

    def copied(value: Any) -> Any:
        if isinstance(value, Evidence):
            data = values.mask_bytes(value.data)
            return value if data == value.data else type(value)(value.name, data)
        old = list(value.values() if isinstance(value, dict) else value)
        fields = getattr(value, "_fields", ("",) * len(old))
        new = list(map(masked, old, fields))
        if all(before is after for before, after in zip(old, new, strict=True)):
            return value
        if isinstance(value, dict):
            return dict(zip(value, new, strict=True))
        return value._make(new) if hasattr(value, "_make") else type(value)(new)

    return cast("_T", masked(result)) if values else result
