"""Finds a run among the arguments of `plan`, and adapts the forecast to it. See `scheduler/plan/runs`."""

from __future__ import annotations

import os
from collections.abc import Sequence

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.options import Options
from hadoctor.collect.inputs.embedded import container_kind
from hadoctor.collect.inputs.file_content import read_bytes
from hadoctor.collect.inputs.file_syntax import syntax_subjects
from hadoctor.collect.inputs.read_once import shared_reads
from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.diagnosis.finding_changes import CheckFunction
from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.subject import PACEMAKER, Subject
from hadoctor.scheduler.plan import Forecast, PlanOutcome
from hadoctor.scheduler.plan.drift import ClusterFiles, Drift, NotCompared
from hadoctor.scheduler.plan.next_step import run_steps
from hadoctor.scheduler.plan.pacemaker import LoadMode, PacemakerPrediction, PredictionNote
from hadoctor.scheduler.plan.pacemaker.proposed_change import configuration_text
from hadoctor.scheduler.plan.runs import Run, RunKind, UnknownRunError
from hadoctor.scheduler.plan.runs.completion import CompletedRun
from hadoctor.scheduler.plan.runs.role import read_role
from hadoctor.scheduler.plan.runs.role_files import is_sample, role_mappings
from hadoctor.scheduler.plan.runs.script import is_runnable, read_script
from hadoctor.source import Source
from hadoctor.target import Targets


def files_of_run(
    subjects: Sequence[Subject], options: Options, targets: Targets, mode: LoadMode | None
) -> ClusterFiles | None:
    """Returns the run in a single file. A script without variables is followed command by command
    instead, which also predicts its changes of corosync.conf."""
    is_plain_script = any(
        subject.source and container_kind(subject.source.file) != "playbook" for subject in subjects
    ) and any(map(configuration_text, subjects))
    run = None if is_plain_script else find_run(subjects, options, targets, mode)
    if run is None:
        return None
    syntax = syntax_subjects(run.files, [file.name for file in run.files])
    return ClusterFiles(None, run.subject, run=with_misspelt_names(run, tuple(syntax), options))


def with_misspelt_names(run: Run, subjects: Sequence[Subject], options: Options) -> Run:
    """Adds the files in which a name of the role is misspelt. The configuration has no trace of them."""
    if run.kind is not RunKind.ROLE:
        return run
    misspelt = (
        subject
        for subject in _without_samples(subjects, options)
        if isinstance(syntax := subject.facts.get(FileSyntax), FileSyntax)
        and syntax.misspelt_role_names
    )
    return run._replace(with_misspellings=tuple(misspelt))


def as_forecast_of_run(forecast: Forecast, run: CompletedRun, check: CheckFunction) -> Forecast:
    """Adds what was not compared and the misspelt names, and replaces the command `hadoctor apply`."""
    parts = dict(forecast.parts)
    drift, prediction = parts.get("drift"), parts.get(PACEMAKER)
    if isinstance(drift, Drift):
        gaps = (NotCompared(gap.text, is_required=False) for gap in run.gaps)
        parts["drift"] = drift._replace(not_compared=(*drift.not_compared, *gaps))
    elif isinstance(prediction, PacemakerPrediction):
        notes = (
            PredictionNote(f"not compared: {gap.text}") for gap in run.gaps if not gap.hides_effects
        )
        parts[PACEMAKER] = prediction._replace(warnings=(*prediction.warnings, *notes))
    misspelt = check(run.with_misspellings) if run.with_misspellings else ()
    forecast = forecast._replace(parts=parts, new_findings=(*misspelt, *forecast.new_findings))
    return with_run_step(forecast, run.kind)


def with_run_step(forecast: Forecast, kind: RunKind) -> Forecast:
    """Ends a forecast by saying what to run, unless that would fail or is not needed."""
    is_pointless = forecast.outcome is PlanOutcome.REJECTED or forecast.has_drift is False
    return forecast._replace(apply=() if is_pointless else run_steps(kind))


def find_run(
    subjects: Sequence[Subject], options: Options, targets: Targets, mode: LoadMode | None
) -> Run | None:
    """Returns the run in the files, if any. Ends the program if it is unknown what the run builds."""
    subjects = _without_samples(subjects, options)
    are_named = not any(map(os.path.isdir, options.paths))
    try:
        with shared_reads():
            if mode is not LoadMode.UPDATE and (files := _role_files(subjects, options)):
                return read_role(files, targets, are_named=are_named)
            return _only_script(subjects) if mode is LoadMode.REPLACE else None
    except UnknownRunError as error:
        fail([str(error), "nothing was compared"], Exit.INPUT)


def role_paths(subjects: Sequence[Subject], options: Options) -> list[str]:
    """Returns the files that have variables of the role."""
    return [file.name for file in _role_files(_without_samples(subjects, options), options)]


def _without_samples(subjects: Sequence[Subject], options: Options) -> list[Subject]:
    folders = [path for path in options.paths if os.path.isdir(path)]
    return [
        subject
        for subject in subjects
        if subject.input.path in options.names
        or not any(is_sample(subject.input.path, folder) for folder in folders)
    ]


def _role_files(subjects: Sequence[Subject], options: Options) -> list[Source]:
    files = {subject.input.path: subject.source.file for subject in subjects if subject.source}
    # Variables without a setting for the CIB give no subject, but make the role empty it.
    for path in options.paths:
        if path not in files and os.path.isfile(path):
            data = read_bytes(path)
            if isinstance(data, bytes) and len(data) <= SIZE_MAX:
                files[path] = Source(path, data)
    return [file for file in files.values() if any(role_mappings(file))]


def _only_script(subjects: Sequence[Subject]) -> Run | None:
    scripts = [
        subject
        for subject in subjects
        if subject.scope == PACEMAKER
        and isinstance(subject.facts.get(PacemakerFile), PacemakerFile)
        and is_runnable(subject)
    ]
    if scripts[1:]:
        paths = ", ".join(dict.fromkeys(subject.input.path for subject in scripts))
        why = "the commands build several configurations; --load replace needs exactly one"
        raise UnknownRunError(why, paths)
    return read_script(scripts[0]) if scripts else None
