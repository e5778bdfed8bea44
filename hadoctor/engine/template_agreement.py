"""Keeps the findings about a template that hold for any values of its placeholders."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import accumulate

from hadoctor.command import commands_in, rewritten
from hadoctor.engine.registry import has_trait
from hadoctor.engine.repeated_variables import about_repeated_line, about_repeated_variable
from hadoctor.engine.results import Skipped
from hadoctor.facts.pacemaker_file import MisspeltWord, RejectedWords
from hadoctor.facts.templates import Doubt, Reading, Template, Topic
from hadoctor.finding import Blocks, Finding, Fix, Reach, Reported, Severity, guided
from hadoctor.rule import Trait
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span, value_span

_RESOURCES = Topic.LOCATIONS | Topic.RELATIONS | Topic.SETTINGS
_TOPICS_BY_RULES = {
    **dict.fromkeys(("COR", "TOT"), Topic(0)),
    **dict.fromkeys(("CON", "NET", "PCM", "RES", "SAP"), _RESOURCES),
    **dict.fromkeys(("OPS", "SEC"), Topic.SETTINGS),
    "CLD": _RESOURCES | Topic.FENCE_DEVICES,
    "FEN": Topic.FENCE_DEVICES | Topic.LOCATIONS,
    "QUO": Topic.FENCE_DEVICES,
}
"""What rules depend on besides nodes and properties, by the letters of their code. Any other rule may depend
on everything."""


class _Ranges:
    """Ranges of offsets, with a fast test for overlap."""

    def __init__(self, ranges: Iterable[tuple[int, int]]) -> None:
        ordered = sorted(ranges)
        self._starts = [start for start, _ in ordered]
        self._max_ends = list(accumulate((end for _, end in ordered), max))
        """For each range, the largest end among it and all ranges that start before it."""

    def overlaps(self, start: int, end: int) -> bool:
        """Returns whether any range overlaps this one. An empty range counts as the one offset `start`."""
        number = bisect_left(self._starts, max(end, start + 1))
        return number > 0 and self._max_ends[number - 1] > start


class Agreement:
    """Compares what the rules say about each reading of a template."""

    def __init__(self, template: Template) -> None:
        self._template = template
        self._placeholders = _Ranges(template.placeholder_ranges)
        self._dependent_statements = _Ranges(template.dependent_ranges)
        self._unknown_structure = _Ranges({*template.dependent_ranges} - {*template.setting_ranges})
        self._variable_names = _Ranges(template.name_ranges)
        self._open_words = _Ranges(template.open_ranges)
        self._branches_by_reading = [_Ranges(reading.included) for reading in template.readings]

    def findings(self, per_reading: Sequence[Sequence[Reported]]) -> list[Reported]:
        """Returns the findings that the readings agree on. `per_reading` has the findings of each reading.
        If none of them parses, the result always says so."""
        agreed = list(self._agreed(per_reading))
        errors = [next(filter(_is_syntax_error, findings), None) for findings in per_reading]
        if errors and errors[0] and all(errors) and not any(map(_is_syntax_error, agreed)):
            agreed += self._unparsable(errors[0])
        return agreed

    def _unparsable(self, error: Reported) -> Iterator[Reported]:
        """Yields the finding for a template whose readings fail in different ways. `error` is that of the
        first, and its message may quote a stand-in value."""
        finding = error.finding._replace(
            message="this template has a syntax error with all the sample values that were tried",
            notes=(),
            blocks=None,
            fix=guided("check the generated file, which shows the error"),
        )
        if not self._template.doubts:
            yield error._replace(finding=finding)
        elif self._template.is_only_loaded_rendered:
            # A placeholder for whole lines may supply what is missing.
            yield error._replace(finding=finding).with_severity(Severity.WARNING)

    def _agreed(self, per_reading: Sequence[Iterable[Reported]]) -> Iterator[Reported]:
        by_key: dict[object, dict[int, Reported]] = {}
        for number, reading in enumerate(self._template.readings):
            for reported in per_reading[number]:
                if independent := self._independent_finding(reported, reading):
                    named = reported._replace(finding=_restore_placeholders(independent, reading))
                    key = (
                        reported.code,
                        reported.severity,
                        original_span(reported.finding.at),
                        value_span(reported.finding.at),
                        named.finding.message,
                    )
                    by_key.setdefault(key, {}).setdefault(number, named)
        for versions in by_key.values():
            number, first = next(iter(versions.items()))
            # A reading in which the loop has only one round cannot show a repeated value.
            is_repeated = self._is_in_every_round(first, self._template.readings[number])
            is_agreed = self._is_agreed(first.finding.at, number, set(versions))
            if is_agreed or (is_repeated and len(versions) > 1):
                finding = _common_finding([reported.finding for reported in versions.values()])
                # If only the rendered text is ever loaded, nothing in the template itself blocks a program.
                blocks = None if self._template.is_only_loaded_rendered else finding.blocks
                # One reading that fits an older release decides the target of the whole template.
                upgrade = any(reported.upgrade for reported in versions.values())
                yield first._replace(finding=finding._replace(blocks=blocks), upgrade=upgrade)

    def placeholder_finding(self, reported: Reported, literal: Iterable[Reported]) -> Reported:
        """Returns the finding about the placeholders, marked with what they block if the text is used as it
        is.

        `literal` has the findings for the text as it is."""
        findings = (item.finding for item in literal)
        blocks = {
            finding.blocks
            for finding in findings
            if self._dependent_statements.overlaps(*finding.at[1:])
            or self._variable_names.overlaps(*finding.at[1:])
        }
        first = next((block for block in Blocks if block in blocks), reported.finding.blocks)
        return reported._replace(finding=reported.finding._replace(blocks=first))

    def skipped(self, per_reading: Sequence[Iterable[Skipped]]) -> list[Skipped]:
        """Returns the checks that every reading has skipped."""
        first, *others = [dict.fromkeys(skips) for skips in per_reading] or [{}]
        return [skip for skip in first if all(skip in other for other in others)]

    def _is_agreed(self, at: Span, number: int, reporting: set[int]) -> bool:
        """Returns whether several readings report a finding, including all that contain its place.

        `at` is its span in the reading `number`. `reporting` has the numbers of the readings that report
        it."""
        place = self._template.readings[number].place(at)
        needed = {
            index
            for index, included in enumerate(self._branches_by_reading)
            if place is None or included.overlaps(place.start, place.start)
        }
        return len(reporting) > 1 and needed <= reporting

    def _independent_finding(self, reported: Reported, reading: Reading) -> Finding | None:
        """Returns the finding if it holds for any values of the placeholders."""
        if self._is_independent(reported, reading) or self._is_rejected_anyway(reported, reading):
            return reported.finding
        if self._is_in_every_round(reported, reading):
            return about_repeated_line(reported.finding)
        if has_trait(reported, Trait.REPEATED_VALUE):
            return about_repeated_variable(reported.finding, reading)
        return None

    def _is_rejected_anyway(self, reported: Reported, reading: Reading) -> bool:
        """Returns whether a command is rejected for words that no value of a placeholder can make valid."""
        finding = reported.finding
        if isinstance(finding.data, MisspeltWord):
            written = reading.place(finding.at)
            return written is not None and finding.data.is_literal_in(written.text)
        if not isinstance(finding.data, RejectedWords):
            return False
        at, words = reading.place(finding.at), reading.place(finding.data.at)
        if at is None or words is None or self._open_words.overlaps(words.start, words.end):
            return False
        is_about_whole_command = any(note.at == finding.at for note in finding.notes)
        return is_about_whole_command or self._is_literal(at)

    def _is_literal(self, at: Span) -> bool:
        variables = (self._placeholders, self._variable_names)
        return not any(part.overlaps(at.start, at.end) for part in variables)

    def _is_in_every_round(self, reported: Reported, reading: Reading) -> bool:
        """Returns whether a finding is about a value that one line of a loop gives to all nodes."""
        finding = reported.finding
        if not (finding.notes and has_trait(reported, Trait.REPEATED_VALUE)):
            return False
        at, earlier = reading.place(finding.at), reading.place(finding.notes[0].at)
        if at is None or earlier is None or at.line != earlier.line:
            return False
        line_start = at.source.line_starts[at.line - 1]
        line_end = line_start + len(at.source.line_bytes(at.line))
        ranges = self._template.repeated_ranges
        return any(start <= at.start and line_end <= end for start, end in ranges)

    def _is_independent(self, reported: Reported, reading: Reading) -> bool:
        """Returns whether a finding is independent of the placeholders."""
        reach = reported.finding.reach
        # Whether a program rejects a statement may depend on the spelling of names, and on other statements.
        is_about_relations = reach is Reach.REPORTED_STATEMENTS and not reported.finding.blocks
        needs_others = reach > Reach.STATEMENT and not is_about_relations
        doubts = self._template.doubts
        if needs_others and any(_may_change(doubt, reported, reading) for doubt in doubts):
            return False
        at, notes = (
            reading.place(reported.finding.at),
            [reading.place(note.at) for note in reported.finding.notes],
        )
        if at is None:
            return True
        # A finding that only applies to corosync 3 does not count inside a condition on the version.
        if reported.upgrade and any(
            "version" in condition for condition in self._conditions_at(at)
        ):
            return False  # The author keeps these lines for corosync 2.
        if reach is Reach.WORD or (_is_syntax_error(reported) and reach is Reach.STATEMENT):
            return not any(
                part.overlaps(at.start, at.start)
                for part in (self._placeholders, self._variable_names)
            )
        if isinstance(reported.finding.data, MisspeltWord):
            return self._is_literal(at)
        conditions = self._conditions_at(at)
        for note, place in zip(reported.finding.notes, notes, strict=True):
            # The finding is dropped if a note is under other conditions, which may exclude those of the
            # finding. It is also dropped if the note is the same line in another round of a loop, as a
            # condition may keep that line to one round.
            repeated = (
                place and _contains(place, at) and not _contains(note.at, reported.finding.at)
            )
            if place and (repeated or not self._conditions_at(place).items() <= conditions.items()):
                return False
        unknown = [self._dependent_statements, self._placeholders]
        places = [(place.start, place.end) for place in (at, *notes) if place]
        # If a statement is rejected for its keywords or names, the values in it make no difference.
        points_at_value = any(self._placeholders.overlaps(start, start) for start, _ in places)
        if reported.finding.blocks and not points_at_value:
            unknown = [self._unknown_structure]
        # How statements relate to each other does not depend on the spelling of their names.
        if not is_about_relations:
            unknown.append(self._variable_names)
        return not any(part.overlaps(*place) for part in unknown for place in places)

    def _conditions_at(self, at: Span) -> dict[str, bool]:
        """Returns the conditions under which a span is part of the text."""
        branches = self._template.branches
        following = bisect_right(branches, at.start, key=lambda branch: branch[0])
        _, conditions = branches[max(0, following - 1)]
        return conditions


def _is_syntax_error(reported: Reported) -> bool:
    is_error = reported.severity is Severity.ERROR and not reported.upgrade
    return is_error and has_trait(reported, Trait.BREAKS_PARSING)


def _may_change(doubt: Doubt, reported: Reported, reading: Reading) -> bool:
    """Returns whether a finding of a reading depends on something that is in doubt."""
    topics = _TOPICS_BY_RULES.get(reported.code[:3])
    if topics is None or Topic.ANYTHING in doubt.topics:
        return True
    if has_trait(reported, Trait.READS_SWITCHES):
        topics |= Topic.SWITCHES | Topic.FENCE_DEVICES
    if not topics & doubt.topics or not doubt.resources:
        return bool(topics & doubt.topics)
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    pacemaker, finding = reading.subject.facts.get(Pacemaker), reported.finding
    if not isinstance(pacemaker, Pacemaker):
        return True
    # What holds for a resource also holds for the group or clone that it is in.
    elements = [
        element
        for name in doubt.resources
        for resource in pacemaker.resources_named(name)
        for element in resource.outermost.element.walk()
    ]
    ids = doubt.resources | {element.id for element in elements}
    places = (finding.at, *(note.at for note in finding.notes))
    return any(thing.name in ids for thing in finding.about) or any(
        element.start <= at.start < element.end for element in elements for at in places
    )


def _contains(outer: Span, inner: Span) -> bool:
    return outer.start <= inner.start and inner.end <= outer.end


def _restore_placeholders(finding: Finding, reading: Reading) -> Finding:
    """Returns the finding with the placeholders instead of their stand-in names."""

    def restore(text: str, shown_as: Callable[[str], str] = str) -> str:
        # `collect/inputs/templates/stand_ins.py` makes up these names, such as `zqa1z`.
        names = reading.placeholder_by_name
        return re.sub(r"zq[a-z]\d+z", lambda word: shown_as(names.get(word[0], word[0])), text)

    def restore_title(title: str) -> str:
        if commands_in(title):
            return rewritten(title, lambda text: restore(text, _as_plain_word))
        return restore(title)

    return finding._replace(
        message=restore(finding.message),
        why=restore(finding.why),
        notes=tuple(note._replace(text=restore(note.text)) for note in finding.notes),
        fix=finding.fix and finding.fix._replace(title=restore_title(finding.fix.title)),
        about=tuple(thing._replace(name=restore(thing.name)) for thing in finding.about),
    )


def _as_plain_word(placeholder: str) -> str:
    """Returns `FIRST_NODE` for `{{ first.node }}`, because a command must not contain text from a file."""
    return "_".join(re.findall("[A-Za-z0-9]+", placeholder)).upper() or "VALUE"


def _common_finding(versions: list[Finding]) -> Finding:
    """Returns the finding without what differs from reading to reading, as that comes from a stand-in
    value."""
    first = versions[0]

    def alike(field: str) -> bool:
        return all(getattr(version, field) == getattr(first, field) for version in versions)

    notes = [
        {(original_span(note.at), note.text) for note in version.notes} for version in versions
    ]
    kept = {(original_span(note.at), note.text): note for note in first.notes}
    return first._replace(
        why=first.why if alike("why") else "",
        blocks=first.blocks if alike("blocks") else None,
        data=first.data if alike("data") else None,
        about=tuple(
            thing for thing in first.about if all(thing in version.about for version in versions)
        ),
        notes=tuple(note for key, note in kept.items() if all(key in keys for keys in notes)),
        fix=_common_fix([version.fix for version in versions]),
    )


def _common_fix(fixes: list[Fix | None]) -> Fix | None:
    """Returns the fix that all readings share, or None.

    Only replacements are applied: the author must decide where new text belongs in a template."""
    first = fixes[0]
    if first is None or any(fix is None or fix.title != first.title for fix in fixes):
        return None
    edits = {
        tuple((original_span(edit.span), edit.text) for edit in fix.edits) for fix in fixes if fix
    }
    replaces = all(edit.span.text for edit in first.edits)
    return first if replaces and len(edits) == 1 else guided(first.title)
