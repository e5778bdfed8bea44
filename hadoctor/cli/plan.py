"""`hadoctor plan CHANGE [--against INPUT]`: predict what a change would do, without making it."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Callable, Hashable, Iterable, Sequence
from functools import cached_property
from typing import Annotated, NoReturn

import typer

from hadoctor import engine
from hadoctor.cli.check import rule_set
from hadoctor.cli.cluster_input import Cluster, read_cluster
from hadoctor.cli.exit import Exit, fail, name_ineffective
from hadoctor.cli.options import (
    COLOR_CHOICES,
    PARSED_DEFAULTS,
    AllNodes,
    Color,
    ConfigFile,
    NoConfig,
    On,
    Options,
    StdinName,
    Target,
    for_files,
    format_option,
    one_of,
)
from hadoctor.cli.output import colored
from hadoctor.cli.terminal import working
from hadoctor.collect.inputs import corosync, pacemaker
from hadoctor.collect.inputs.files import at_path, given
from hadoctor.collect.inputs.language import (
    CIB,
    SIZE_MAX,
    read_bytes,
    read_stdin,
    recognise,
    too_many_bytes,
)
from hadoctor.engine.baseline import fingerprint, subjects
from hadoctor.engine.run import run
from hadoctor.facts import Unknown
from hadoctor.facts.subject import COROSYNC, NODE, Input, Subject, Template, with_parts
from hadoctor.finding import Reported
from hadoctor.model.cib.text import render
from hadoctor.model.corosync import Corosync
from hadoctor.model.crm.objects import deep
from hadoctor.repair.distribute import rejection
from hadoctor.report import forecast as report
from hadoctor.scheduler.plan import Current, Forecast, Outcome, Part
from hadoctor.scheduler.plan.corosync import predict as predict_corosync
from hadoctor.scheduler.plan.corosync import programs
from hadoctor.scheduler.plan.pacemaker import Mode, Prediction
from hadoctor.scheduler.plan.pacemaker.predict import (
    LIMIT,
    Change,
    Old,
    Text,
    predict,
    read_change,
    text_of,
)
from hadoctor.scheduler.plan.pacemaker.script import beyond_corosync
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.source import Source
from hadoctor.syntax.derived import Remark, origin
from hadoctor.syntax.element import Element
from hadoctor.target import Targets

FORMATS = ("human", "json", "markdown")
LOADS = ("replace", "update")


def plan(
    change: Annotated[
        str,
        typer.Argument(
            metavar="CHANGE",
            help="A file with the new configuration, or with crm or pcs commands; - for standard"
            " input. Nothing in it is run.",
        ),
    ],
    against: Annotated[
        list[str] | None,
        typer.Option(
            "--against",
            metavar="INPUT",
            help="Compare with this instead of the live cluster: the old file, a CIB, saved facts"
            " or a bundle.",
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    load: Annotated[
        str | None,
        typer.Option(
            "--load",
            metavar="|".join(LOADS),
            autocompletion=one_of(LOADS),
            help="Whether a configuration replaces the current one or is added to it"
            " (default: by its content).",
        ),
    ] = None,
    format_: Annotated[str, format_option(FORMATS)] = PARSED_DEFAULTS.format,
    target: Target = None,
    config: ConfigFile = None,
    no_config: NoConfig = False,
    stdin_name: StdinName = PARSED_DEFAULTS.stdin_name,
    color: Color = PARSED_DEFAULTS.color,
    verbose: Annotated[
        bool, typer.Option("-v", "--verbose", help="Also show info findings, and all long lists.")
    ] = False,
) -> None:

    paths = [change, *(against or ())]
    has_stdin_name = stdin_name != PARSED_DEFAULTS.stdin_name
    name_ineffective({"--stdin-name without - as a file": has_stdin_name and "-" not in paths})
    if format_ not in FORMATS:
        fail(f"--format takes {', '.join(FORMATS)}, not {format_!r}", Exit.USAGE)
    if load not in (None, *LOADS):
        fail(f"--load takes {', '.join(LOADS)}, not {load!r}", Exit.USAGE)
    if color not in COLOR_CHOICES:
        fail(f"--color takes {', '.join(COLOR_CHOICES)}, not {color!r}", Exit.USAGE)
    if against and (all_ or on):
        fail("--all and --on ask live nodes, and cannot be combined with --against", Exit.USAGE)
    if paths.count("-") > 1:
        fail("only one input can be read from standard input", Exit.USAGE)
    options = Options(
        paths=(change,),
        format=format_,
        target=tuple(target or ()),
        config=config,
        no_config=no_config,
        stdin_name=stdin_name,
        color=color,
        verbose=verbose,
    )
    run_plan(options, against or [], on or ([] if all_ else None), Mode(load) if load else None)


# The findings that a change adds and removes.

Check = Callable[[Subject | Input], Sequence[Reported]]
Difference = tuple[list[Reported], list[Reported]]
"""The added findings, and the removed ones."""


def of_corosync(
    old: Source | None, new: Source | None, check: Check, targets: Targets
) -> Difference:
    """Returns how the findings of two versions of a corosync.conf differ. Both are checked without related
    files and without a node."""
    if old is None or new is None:
        return [], []
    versions = (corosync.subject(source, targets.corosync) for source in (old, new))
    return _difference(*map(check, versions))


def of_pacemaker(
    old: Element, new: Element, remarks: Sequence[Remark], check: Check, targets: Targets
) -> Difference:
    """Returns how the findings of two Pacemaker configurations differ. Both are checked as XML, so that
    their notations make no difference."""
    if old is new:
        return [], []
    texts = [
        Source("", render(_bare(element), 0).encode("utf-8", "replace")) for element in (old, new)
    ]
    added, removed = _difference(*(check(pacemaker.subject(text, CIB, targets)) for text in texts))
    unsuppressed = engine.apply(_placed(added, new), engine.find(remarks), None)[0]
    return unsuppressed, _placed(removed, old)


def _bare(configuration: Element) -> Element:
    """Returns a copy without comments, so that each line of its XML is a start tag or an end tag."""
    copy = deep(configuration)
    for element in copy.walk():
        element.comments = ()
    return copy


def _placed(findings: Sequence[Reported], configuration: Element) -> list[Reported]:
    """Moves findings from the rendered XML to the same elements in the user's files."""
    lines = findings[0].finding.at.source.data.split(b"\n") if findings else []
    starts = (number for number, line in enumerate(lines, 1) if not line.startswith(b"</"))
    elements = dict(zip(starts, configuration.walk(), strict=False))

    def moved(reported: Reported) -> Reported:
        at = origin(elements.get(reported.finding.at.line, configuration).span)
        return reported._replace(finding=reported.finding._replace(at=at, notes=(), fix=None))

    return list(map(moved, findings))


def _difference(old: Sequence[Reported], new: Sequence[Reported]) -> Difference:
    """Returns the added and the removed findings. Two findings are the same if their texts are, or else if
    they are about the same things."""
    added, removed = list(new), list(old)
    keys: tuple[Callable[[Reported], Hashable], ...] = (
        fingerprint,
        lambda reported: (reported.code, reported.severity, *subjects(reported.finding)),
    )
    for key in keys:
        unmatched: dict[Hashable, list[Reported]] = {}
        for reported in removed:
            unmatched.setdefault(key(reported), []).append(reported)
        added = [
            reported
            for reported in added
            if not (unmatched.get(key(reported)) and unmatched[key(reported)].pop())
        ]
        removed = [reported for alike in unmatched.values() for reported in alike]
    return _without_parts_of(added, removed), _without_parts_of(removed, added)


def _without_parts_of(findings: list[Reported], others: list[Reported]) -> list[Reported]:
    """Returns the findings, except those about a subset of what one of `others` is about. One finding can
    list several resources; if its list grows, the finding with the shorter list has not been resolved."""
    lists = [(other.code, set(subjects(other.finding))) for other in others]
    return [
        reported
        for reported in findings
        if not any(
            code == reported.code and set(subjects(reported.finding)) < about
            for code, about in lists
        )
    ]


# Runs `hadoctor plan` with parsed options.

CODES = {Outcome.HARMLESS: Exit.CLEAN, Outcome.DISRUPTIVE: Exit.FINDINGS}
Predicted = tuple[Part, Difference]


def run_plan(
    options: Options, against: Sequence[str], on: Sequence[str] | None, mode: Mode | None
) -> NoReturn:
    """Predicts the change, prints the prediction, and exits. `on` has the values of --on, and is empty for
    --all."""
    forecast = _Planner(options, against, on).forecast(mode)
    if options.format == "human":
        color = colored(options.color)
        report.for_people(forecast, sys.stdout, color=color, verbose=options.verbose)
    else:
        (report.as_json if options.format == "json" else report.as_markdown)(forecast, sys.stdout)
    sys.exit(CODES.get(forecast.outcome, Exit.INPUT))


class _Planner:
    """Reads a change and the current configuration, and predicts the effect on corosync and Pacemaker."""

    def __init__(self, options: Options, against: Sequence[str], on: Sequence[str] | None) -> None:
        self.options, self.against, self.on = options, against, on
        names = [options.stdin_name if path == "-" else path for path in against]
        self.name = ", ".join(names or on or ()) or "the live cluster"
        config, self.rules = rule_set(options)
        self.settings, self.targets = config.settings(), for_files(options.target, config.targets)

    def forecast(self, mode: Mode | None) -> Forecast:
        name = self.options.names[0]
        data, inputs = self._read(self.options.paths[0])
        subjects = _subjects(inputs)
        if any(subject.language == NODE for subject in subjects):
            fail(f"{name}: saved facts are not a change; pass them with --against", Exit.INPUT)
        scripts = [subject for subject in subjects if COROSYNC in programs(subject)]
        confs = scripts or [subject for subject in subjects if subject.language == COROSYNC]
        texts = [text for subject in subjects if (text := text_of(subject))]
        source = Source(name, recognise(name, data).restored or data)
        change = read_change(source, texts, corosync=bool(confs))
        if change is None and not confs:
            why = next((entry.error for entry in inputs if isinstance(entry, Input)), "")
            fail(f"{name}: {why or 'it has no configuration that can be read'}", Exit.INPUT)
        if confs[1:] or (change and not change.commands and texts[1:]):
            fail(f"{name}: it has several configurations; pass one of them", Exit.INPUT)
        parts = {"corosync": self._predict_corosync(confs[0])} if confs else {}
        # Commands that only change corosync.conf can be compared with that file alone.
        only_corosync = bool(self._old_subjects) and all(
            subject.language == COROSYNC for subject in self._old_subjects
        )
        if change and not (only_corosync and scripts and _only_for_corosync(scripts[0], source)):
            parts["pacemaker"] = self._predict_pacemaker(change, mode, subjects)
        elif change and (notes := tuple(beyond_corosync(change.commands))):
            parts["pacemaker"] = Prediction(Mode.COMMANDS, unknown=notes), ([], [])
        differences = [difference for _, difference in parts.values()]
        return Forecast(
            name,
            self.name,
            {program: part for program, (part, _) in parts.items()},
            tuple(reported for added, _ in differences for reported in added),
            tuple(reported for _, removed in differences for reported in removed),
        )

    def _read(self, path: str) -> tuple[bytes, list[Subject | Input]]:
        data = read_stdin() if path == "-" else read_bytes(path)
        if isinstance(data, Input):
            return b"", [data]
        if len(data) > SIZE_MAX:
            return b"", [Input(path, "unknown", too_many_bytes(data))]
        name, read = (self.options.stdin_name, given) if path == "-" else (path, at_path)
        return data, list(read(name, data, self.targets))

    @cached_property
    def _old_subjects(self) -> tuple[Subject, ...]:
        """Returns the subjects of --against if they are all configurations, or else none. A pipe can be
        read only once, so its subjects are returned even if they are saved facts."""
        inputs = [entry for path in self.against for entry in self._read(path)[1]]
        errors = [f"{entry.path}: {entry.error}" for entry in inputs if isinstance(entry, Input)]
        on_disk = all(os.path.isfile(path) or os.path.isdir(path) for path in self.against)
        if errors and not on_disk:
            fail(errors, Exit.INPUT)
        subjects = _subjects(inputs)
        return (
            ()
            if errors or (on_disk and any(subject.language == NODE for subject in subjects))
            else subjects
        )

    def _check(self, subject: Subject | Input) -> Sequence[Reported]:
        return run([subject], self.rules, self.targets, self.settings).findings

    def _predict_corosync(self, new: Subject) -> Predicted:
        current = Current(self.name, self._old_subjects)
        if not self._old_subjects:
            from hadoctor.cli.observe import Looker

            snapshots = Looker(self.options, self.on, self.against).poll().snapshots
            inputs = (entry for member in snapshots.members for entry in member.inputs)
            current = Current(self.name, _subjects(inputs), snapshots)
        part = predict_corosync(new, current, rejection)
        for old in (subject for subject in current.subjects if subject.language == COROSYNC):
            targets = old.targets or self.targets
            return part, of_corosync(old.source, part.text, self._check, targets)
        return part, ([], [])

    def _predict_pacemaker(
        self, change: Change, mode: Mode | None, new: Sequence[Subject]
    ) -> Predicted:
        cluster = self._current_cluster()
        conf = next(
            (subject.facts for subject in self._old_subjects if subject.language == COROSYNC),
            cluster.facts,
        )
        corosync, template = conf.get(Corosync), isinstance(cluster.facts.get(Template), Template)
        old = Old(
            Text(cluster.pacemaker, cluster.file, template),
            corosync if isinstance(corosync, Corosync) else None,
            cluster.taken,
            cluster.live,
            cluster.route,
        )
        try:
            with working("asking the scheduler"), cluster.scheduler(LIMIT) as scheduler:
                prediction, before, after = predict(scheduler, change, old, mode)
        except SchedulerError as error:
            fail(str(error), Exit.INPUT)
        remarks = [remark for subject in new for remark in subject.remarks]
        targets = cluster.file.targets
        return prediction, of_pacemaker(before, after, remarks, self._check, targets)

    def _current_cluster(self) -> Cluster:
        for subject in self._old_subjects:
            if text := text_of(subject):
                return Cluster(text.pacemaker, text.file, subject.facts)
        cluster = (
            None if self._old_subjects else read_cluster(self.against, self.on, self.options.target)
        )
        if cluster is None or isinstance(cluster, Unknown):
            why = cluster.why if cluster is not None else "it has no Pacemaker configuration"
            hint = "" if self.against or self.on else "; use --against FILE or --on NODE"
            fail(f"cannot compare with {self.name}: {why}{hint}", Exit.INPUT)
        return cluster


def _only_for_corosync(script: Subject, source: Source) -> bool:
    return programs(script) == {COROSYNC} and not re.search(r"\b(?:crm|cibadmin)", source.text)


def _subjects(inputs: Iterable[Subject | Input]) -> tuple[Subject, ...]:
    return tuple(entry for entry in with_parts(inputs) if isinstance(entry, Subject))
