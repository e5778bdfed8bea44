"""Finds the values of a configuration that come from unknown variables."""

from __future__ import annotations

import re

from hadoctor.facts.subject import Input, Subject
from hadoctor.facts.templates import Reading, Template, Topic
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.scheduler.plan.pacemaker.proposed_change import configuration_text
from hadoctor.scheduler.plan.runs import UNKNOWN_STRUCTURE, UnknownRunError, UnknownValues
from hadoctor.source import Source

_IDENTIFYING = frozenset(
    "id id-ref name uname class provider type rsc rsc-pattern with-rsc first then devices".split()
)
"""The attributes that say what an element is about. With a variable in one, the element is unknown."""
_OUTSIDE_THE_CIB = re.compile(rb"\bpcs (?:-\S+ )*(?:cluster|host|quorum|qdevice|status) ")
_UNREADABLE = "some of it cannot be read; see 'hadoctor check'"


def with_sample_values(subject: Subject | Input) -> tuple[Subject, UnknownValues]:
    """Returns a configuration with a made-up value for each variable, and where these values are.

    Raises UnknownRunError if a variable may be more than the value of a setting."""
    if isinstance(subject, Input):
        raise UnknownRunError(subject.error, subject.path)
    template = subject.facts.get(Template)
    if not isinstance(template, Template):
        _model_of(subject)
        return subject, {}
    if not (template.readings and subject.source):
        raise UnknownRunError(_UNREADABLE, subject.input.path)
    source, reading = subject.source, template.readings[0]
    for offset, conditions in template.branches:
        if conditions:
            raise UnknownRunError(UNKNOWN_STRUCTURE, source.span(offset, offset))
    for start, end in (*template.repeated_ranges, *template.name_ranges):
        if _is_for_the_cib(source, start):
            raise UnknownRunError(UNKNOWN_STRUCTURE, source.span(start, end))
    unknown = _placeholder_values(template, reading, source)
    has_more = HiddenParts.STATEMENTS in _model_of(reading.subject).hidden_parts
    if has_more or any(Topic.ANYTHING in doubt.topics for doubt in template.doubts):
        raise UnknownRunError(UNKNOWN_STRUCTURE, subject.input.path)
    return reading.subject, unknown


def _model_of(subject: Subject) -> Pacemaker:
    text = configuration_text(subject)
    if text is None:
        raise UnknownRunError(_UNREADABLE, subject.input.path)
    for at in text.file.statements_with_variables:
        raise UnknownRunError(UNKNOWN_STRUCTURE, at)
    return text.pacemaker


def _placeholder_values(template: Template, reading: Reading, source: Source) -> UnknownValues:
    """Returns the attributes that the placeholders have become."""
    unknown: UnknownValues = {}
    unused = set(template.placeholder_ranges)
    for element in _model_of(reading.subject).elements:
        for name, value in element.attributes.items():
            at = reading.place(element.place(name)) if value.is_in_text else None
            if at is None or name in _IDENTIFYING:
                continue
            inside = {
                (start, end)
                for start, end in template.placeholder_ranges
                if start < at.end and at.start < end
            }
            if inside:
                unknown.setdefault(element, []).append(name)
                unused -= inside
    for start, end in sorted(unused):
        if _is_for_the_cib(source, start):
            raise UnknownRunError(UNKNOWN_STRUCTURE, source.span(start, end))
    return unknown


def _is_for_the_cib(commands: Source, offset: int) -> bool:
    """Returns whether the command at an offset may change the CIB."""
    before = commands.data[:offset].replace(b"\\\n", b" ")
    return not _OUTSIDE_THE_CIB.search(re.split(rb"[\n;&|]", before)[-1])
