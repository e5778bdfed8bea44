"""The steps of `check`, for the command, the Python interface and the editor alike.

It is here and not in `engine/`, because one step finds the causes among the findings about saved nodes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cache
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.counting import COUNTED_BY_CHECK
from hadoctor.collect.inputs.git_index import committed_lines, untouched_by_commit
from hadoctor.engine import Report, pipeline
from hadoctor.engine.dropped_input import notable_gaps
from hadoctor.engine.hook import divided, is_mistake
from hadoctor.engine.host_inputs import host_check, host_subjects
from hadoctor.engine.inputs import Inputs
from hadoctor.engine.partial_texts import paths_of
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.engine.withholding import places_of
from hadoctor.facts.subject import HOST, SYNTAX, Input, Subject
from hadoctor.facts.subject_streams import split_optional, with_parts
from hadoctor.facts.templates import Template
from hadoctor.finding import Severity
from hadoctor.source import Span
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.engine.baseline_file import BaselineFile


class OptionalSteps(NamedTuple):
    """The steps of a check that only run on request."""

    is_hook: bool = False
    simulate_node_losses: bool = False
    baseline: BaselineFile | None = None
    find_causes: bool = False
    """The Python interface leaves this off: its callers get the findings of saved nodes file by file."""
    examines_host: bool = False
    """Whether this node's own corosync.conf is compared with this node."""
    is_for_editor: bool = False
    """An editor shows one file, so a finding about a variable's value stays at the variable's tag."""


def check_inputs(
    inputs: Inputs,
    rules: RuleSelection,
    targets: Targets,
    settings: Settings,
    steps: OptionalSteps = OptionalSteps(),  # noqa: B008 an immutable value
    on_final_findings: pipeline.FindingsListener | None = None,
) -> Report:
    """Returns the report on the inputs. Raises BaselineError if a new baseline cannot be written.

    `on_final_findings` may only be given if `can_stream` allows it."""
    uncounted: list[Subject] = []
    items = inputs.items
    if inputs.has_folder:
        from hadoctor.engine.names_across_files import NamesAcrossFiles

        items = tuple(map(NamesAcrossFiles(items).with_misspellings, items))
    counted = tuple(split_optional(items, uncounted))
    subjects = tuple(item for item in with_parts(counted) if isinstance(item, Subject))
    verdicts = None
    if steps.simulate_node_losses:
        from hadoctor.diagnosis.verdicts import with_verdicts

        counted, verdicts = with_verdicts(counted)
        simulated, further = with_verdicts(uncounted)
        uncounted = [item for item in simulated if isinstance(item, Subject)]
        # Most of the other files are fragments, which the report lists among the skipped checks.
        verdicts += tuple(verdict for verdict in further if not verdict.unchecked)

    beside = host_subjects(
        subjects,
        examines_host=steps.examines_host,
        is_hook=steps.is_hook,
        counts_keys=inputs.counts_keys,
    )
    hosts = (*inputs.setups, *beside)
    if any(host.scope == HOST for host in hosts):
        on_final_findings = None  # A finding about the host may replace one about its file.
    if any(subject.file_kind not in ("", *inputs.counted_kinds) for subject in subjects):
        on_final_findings = None  # The advice about notes is set apart at the end.
    report = pipeline.run(
        counted,
        rules,
        targets,
        settings,
        on_final_findings=on_final_findings,
        optional=uncounted,
        hosts=hosts,
        unread_additions=inputs.unread_additions,
    )
    if hosts:
        from hadoctor.engine.host_findings import with_host_inputs

        report = with_host_inputs(report, hosts)
    report = report._replace(
        host=host_check(report, hosts, rules),
        notable_gaps=notable_gaps(report, (*counted, *uncounted)),
        unknown_value_count=_count_unknown_values((*counted, *uncounted)),
    )
    report = _with_inputs(report, inputs, subjects)
    if verdicts is not None:
        from hadoctor.diagnosis.running_verdicts import with_present_state

        report = report._replace(verdicts=with_present_state(verdicts, report))
    if steps.baseline:
        # The hook shares its baseline with `check DIRECTORY`, for which more advice counts.
        recorded = divided(report, inputs.kind_by_path, {*inputs.counted_kinds, *COUNTED_BY_CHECK})
        new = steps.baseline.apply(recorded, inputs.given_names)
        findings = (*new.findings, *new.uncounted_findings)
        report = report._replace(findings=findings, baseline=new.baseline)
    report = divided(report, inputs.kind_by_path, inputs.counted_kinds)
    report = _without_explained_unread(report)
    if not steps.is_for_editor and _uses_variable_values(report):
        from hadoctor.engine.variable_values import with_findings_at_values

        report = with_findings_at_values(report)
    if steps.is_hook:
        untouched = untouched_by_commit(_paths_in(report))
        report = report._replace(
            untouched_paths=untouched or frozenset(), is_nothing_staged=untouched is None
        )
        if untouched is not None and not steps.baseline:
            report = report._replace(has_inherited_findings=_has_inherited_findings(report))
    if steps.find_causes and any(subject.saved_facts_path for subject in subjects):
        from hadoctor.diagnosis.saved_nodes import with_causes

        report = with_causes(report)
    if targets.distribution:
        from hadoctor.engine.upgrade import with_upgrade

        report = with_upgrade(report, targets, rules, settings)
    return report


def can_stream(targets: Targets, steps: OptionalSteps) -> bool:
    """Returns whether findings can be printed before the check has ended. A baseline needs all of them to
    recognise renamed files. An upgrade check and a hook add findings afterwards."""
    return not (steps.baseline or steps.is_hook or targets.distribution)


def _uses_variable_values(report: Report) -> bool:
    """Returns whether any finding is about the value of a variable."""
    if any(item.finding.value_at or item.finding.noted_values for item in report.findings):
        return True
    return report.uncounted is not None and _uses_variable_values(report.uncounted)


def _count_unknown_values(items: Iterable[Subject | Input]) -> int:
    """Returns the number of different placeholders. One that several files use is counted once."""
    templates = (
        part.facts.get(Template) for part in with_parts(items) if isinstance(part, Subject)
    )
    values = (found.unknown_values for found in templates if isinstance(found, Template))
    return len(frozenset().union(*values))


def _has_inherited_findings(report: Report) -> bool:
    """Returns whether an error or warning is only about lines that the commit does not change, or about
    files that it adds."""
    lines_of = cache(committed_lines)

    def may_be_old(at: Span) -> bool:
        lines = lines_of(at.source.name)
        return lines is None or at.source.line_bytes(at.line) in lines

    return any(
        reported.severity > Severity.INFO and all(map(may_be_old, places_of([reported])))
        for reported in report.findings
    )


def _without_explained_unread(report: Report) -> Report:
    """Returns the report without listing a file as not read if a syntax error already says why."""
    syntax_only = {item.path for item in report.inputs if item.kind == SYNTAX}
    explained = syntax_only & {
        reported.finding.at.source.name for reported in report.findings if is_mistake(reported)
    }
    return report._replace(
        unread=tuple(file for file in report.unread if file.path not in explained)
    )


def _paths_in(report: Report) -> Iterator[str]:
    """Yields the files about which the report says something."""
    for reported in (*report.findings, *report.uncounted_findings):
        yield from paths_of(reported.finding)
    yield from (file.path for file in report.unread)
    yield from (part.path for part in (*report.dropped, *report.notable_gaps))


def _with_inputs(report: Report, inputs: Inputs, subjects: tuple[Subject, ...]) -> Report:
    """Returns the report with what is known about the inputs without any rule."""
    if any(subject.input.kind == "cib" for subject in subjects):
        from hadoctor.engine.failed_actions import failed_actions

        report = report._replace(failed_actions=tuple(failed_actions(subjects)))
    return report._replace(
        subjects=subjects,
        unread=inputs.unread,
        searched=inputs.has_folder,
        unfixed_kinds=tuple(
            (item.input.path, item.file_kind)
            for item in inputs.items
            if isinstance(item, Subject) and item.optional_notations
        ),
    )
