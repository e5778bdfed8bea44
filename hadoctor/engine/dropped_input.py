"""Collects what the readers have left out of the inputs of a run."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from itertools import islice
from os.path import basename
from typing import TYPE_CHECKING

from hadoctor.collect.inputs.embedded.command_index import CommandIndex
from hadoctor.collect.inputs.notations import CRM
from hadoctor.collect.inputs.unsupported import NO_STATEMENT
from hadoctor.dropped import CUT_OFF_RESOURCE, NOT_UNDERSTOOD, Dropped, merge_dropped
from hadoctor.engine.registry import rule_of
from hadoctor.engine.results import Report
from hadoctor.facts import Facts
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import PACEMAKER, SETUP, Certainty, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import listed
from hadoctor.rule import Trait
from hadoctor.source import Source, Span

if TYPE_CHECKING:
    from hadoctor.facts.script_commands import ScriptCommand

_MAX_UNREAD_COMMANDS = 1000
HAS_VARIABLE = "the value of a variable is unknown"
NO_RULE_RAN = "the selected rules, as none of them can run on this input"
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


def notable_gaps(report: Report, items: Iterable[Subject | Input]) -> tuple[Dropped, ...]:
    """Returns the skipped checks that may hide a mistake, apart from those in `report.dropped`."""
    subjects = [item for item in with_parts(items) if isinstance(item, Subject)]
    # A guide shortens its commands, and leaves out steps.
    scripts = [
        subject
        for subject in subjects
        if subject.scope == PACEMAKER and subject.certainty is not Certainty.EXAMPLE
    ]
    gaps = [gap for script in scripts for gap in _never_understood(script)]
    gaps += _commands_left_out((*scripts, *filter(_is_not_prose, subjects)))
    gaps += _undefined_names(report, {script.input.path for script in scripts}, subjects)
    has_run = report.checked or (report.uncounted and report.uncounted.checked)
    inputs = (*report.inputs, *(report.uncounted.inputs if report.uncounted else ()))
    has_input = subjects or any(item.kind == SETUP for item in inputs)
    if has_input and not (has_run or report.findings or report.cut_off):
        gaps.append(Dropped("", NO_RULE_RAN))
    return merge_dropped(gaps)


def _is_not_prose(subject: Subject) -> bool:
    """Returns whether a text is a plain configuration, or in another language, such as a Makefile."""
    if subject.scope != PACEMAKER:
        return False
    if not subject.commands:
        return True
    from hadoctor.collect.inputs.other_languages import has_language_name

    return has_language_name(basename(subject.input.path))


def _never_understood(script: Subject) -> Iterator[Dropped]:
    """Yields the lines that are not understood, whatever the values of the placeholders."""
    template = script.facts.get(Template)
    readings = template.readings if isinstance(template, Template) else ()
    versions = [reading.subject for reading in readings] or [script]
    lines = (set(_not_understood(version.facts)) for version in versions)
    yield from sorted(set.intersection(*lines))


def _commands_left_out(scripts: Iterable[Subject]) -> Iterator[Dropped]:
    """Yields the lines that configure a cluster, but are none of the commands that were read."""
    commands_by_file: dict[Source, set[ScriptCommand]] = {}
    for script in scripts:
        if script.source and (own_commands := script.commands or _plain_commands(script.source)):
            commands_by_file.setdefault(script.source.file, set()).update(own_commands)
    for file, commands in commands_by_file.items():
        from hadoctor.collect.inputs.unread_commands import unread_commands

        places = {command.call or command.at for command in commands}
        own = (at for at in places if at.source.name == file.name)
        read = {line for at in own for line in range(at.line, at.last.line + 1)}
        words = "".join(f"\n{command.words}" for command in commands)
        for unread in islice(unread_commands(file, read), _MAX_UNREAD_COMMANDS):
            if not (unread.indirect_words and f"\n{unread.indirect_words}" in words):
                yield Dropped(file.name, unread.why, (unread.line,))


def _plain_commands(source: Source) -> tuple[ScriptCommand, ...]:
    """Returns the commands that begin a line in a file of another language, such as a Vagrantfile."""
    from hadoctor.collect.inputs.other_languages import has_language_name

    if not has_language_name(basename(source.name)):
        return ()
    from hadoctor.collect.inputs.embedded.script_parts import statements_in
    from hadoctor.collect.inputs.embedded.script_text import CLUSTER_COMMAND

    return tuple(line for line in statements_in(source) if re.match(CLUSTER_COMMAND, line.words))


def _undefined_names(report: Report, paths: set[str], subjects: list[Subject]) -> Iterator[Dropped]:
    index = CommandIndex(subjects)
    by_path: dict[str, list[Span]] = {}
    for skip in report.skipped:
        if skip.at is None or skip.input not in paths:
            continue
        rule, name = rule_of(skip.code), skip.at.text
        if rule and Trait.UNDEFINED_ID in rule.traits and re.fullmatch(r"[\w.-]{1,80}", name):
            # pcs makes up the name of a clone from that of its resource.
            stem = re.sub(r"-(?:clone|master)$", "", name)
            if not (index.paths_declaring(name) or index.paths_declaring(stem)):
                by_path.setdefault(skip.at.source.name, []).append(skip.at)
    for path, places in by_path.items():
        names = list(dict.fromkeys(f"'{at.text}'" for at in places))
        why = f"{listed(names)} {'is' if len(names) == 1 else 'are'} defined in no file"
        yield Dropped(path, why, tuple(at.line for at in places))


def _not_understood(facts: Facts) -> Iterator[Dropped]:
    if isinstance(file := facts.get(PacemakerFile), PacemakerFile):
        for unchecked in file.not_understood:
            is_cut_off = unchecked.at == file.cut_off_resource
            yield _line_of(unchecked.at, CUT_OFF_RESOURCE if is_cut_off else NOT_UNDERSTOOD)


def _unread_lines(facts: Facts) -> Iterator[Dropped]:
    yield from _not_understood(facts)
    if isinstance(file := facts.get(PacemakerFile), PacemakerFile):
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
