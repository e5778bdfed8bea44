"""`hadoctor plan CHANGE [--against INPUT]`: predict what a change would do, without making it."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from functools import cached_property
from typing import Annotated

import typer

from hadoctor.cli.cluster_input import ClusterInput, read_cluster
from hadoctor.cli.exit import Exit, fail, warn_ineffective
from hadoctor.cli.options import (
    COLOR_CHOICES,
    DEFAULT_OPTIONS,
    AllNodes,
    Color,
    ConfigFile,
    NoConfig,
    On,
    Options,
    StdinName,
    Target,
    choice_option,
    complete_from,
    format_option,
    targets_for_files,
)
from hadoctor.cli.output import use_color
from hadoctor.cli.plan_stop import THIS_NODE, answer_stop, is_safe, read_stop_commands
from hadoctor.cli.settings import load_config_and_rules
from hadoctor.cli.terminal import showing_progress
from hadoctor.collect.inputs import corosync, pacemaker
from hadoctor.collect.inputs.files import subjects_at_path, subjects_in_text
from hadoctor.collect.inputs.language import (
    CIB,
    SIZE_MAX,
    read_bytes,
    read_stdin,
    recognise,
    too_many_bytes,
)
from hadoctor.collect.pasted.corosync_conf import pasted_corosync_confs
from hadoctor.engine.fingerprint import finding_objects, fingerprint
from hadoctor.engine.pipeline import run
from hadoctor.engine.suppressions import apply_suppressions, find_suppressions
from hadoctor.facts import Unknown
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import Replications
from hadoctor.facts.subject import COROSYNC, NODE, Input, Subject, Template, with_parts
from hadoctor.finding import Reported
from hadoctor.model.corosync import Corosync
from hadoctor.model.crm.objects import deep_copy
from hadoctor.repair.distribute import why_rejected
from hadoctor.report import forecast as report
from hadoctor.scheduler.plan import CurrentConfiguration, Forecast, ForecastPart, PlanOutcome
from hadoctor.scheduler.plan.corosync import affected_programs
from hadoctor.scheduler.plan.corosync import predict as predict_corosync
from hadoctor.scheduler.plan.pacemaker import LoadMode, PacemakerPrediction, PredictionNote
from hadoctor.scheduler.plan.pacemaker.predict import (
    TIMEOUT,
    ConfigurationText,
    OldCluster,
    ProposedChange,
    configuration_text,
    predict,
    read_change,
)
from hadoctor.scheduler.plan.pacemaker.script import non_corosync_notes
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.source import Source
from hadoctor.syntax.derived import SuppressionComment, original_span
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml import render
from hadoctor.target import Targets

FORMATS = ("human", "json", "markdown")
LOAD_CHOICES = ("replace", "update")
FAIL_ON_CHOICES = ("moves", "unsafe")
COMMAND_NAME = "<command>"
"""What reports call a command that is given as the argument. Its text may have a password."""
_COMMAND = re.compile(
    r"\s*(?:(?:/usr)?/s?bin/)?(?:pcs|crm\w*|cibadmin|systemctl|reboot|shutdown|sudo|ssh) |.*(?:&&|; )"
)


def plan(
    change: Annotated[
        str | None,
        typer.Argument(
            metavar="[CHANGE]",
            show_default=False,
            help="A command in quotes, or a file with the new configuration or with crm or pcs"
            " commands; - for standard input. Nothing in it is run.",
        ),
    ] = None,
    stop: Annotated[
        list[str] | None,
        typer.Option(
            "--stop",
            metavar="NODE",
            help="Say whether this node may be stopped or rebooted now. Repeat it for several at"
            " once. Add --all to check the nodes that would take over.",
        ),
    ] = None,
    fail_on: Annotated[
        str,
        choice_option(
            "--fail-on",
            FAIL_ON_CHOICES,
            "For a stop: the mildest answer that makes the exit code 1.",
        ),
    ] = FAIL_ON_CHOICES[0],
    against: Annotated[
        list[str] | None,
        typer.Option(
            "--against",
            metavar="INPUT",
            help="Compare with this instead of the live cluster: the old file, a CIB, saved facts"
            " or a bundle. Repeat it for several files.",
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    load: Annotated[
        str | None,
        typer.Option(
            "--load",
            metavar="|".join(LOAD_CHOICES),
            autocompletion=complete_from(LOAD_CHOICES),
            help="Whether a configuration replaces the current one or is added to it"
            " (default: by its content).",
        ),
    ] = None,
    format_: Annotated[str, format_option(FORMATS)] = DEFAULT_OPTIONS.format,
    target: Target = None,
    config: ConfigFile = None,
    no_config: NoConfig = False,
    stdin_name: StdinName = DEFAULT_OPTIONS.stdin_name,
    color: Color = DEFAULT_OPTIONS.color,
    verbose: Annotated[
        bool, typer.Option("-v", "--verbose", help="Also show info findings, and all long lists.")
    ] = False,
) -> None:
    if (change is None) == (not stop):
        fail("give either a CHANGE or --stop NODE; see 'hadoctor plan --help'", Exit.USAGE)
    nodes = [name.strip() for names in stop or () for name in names.split(",")]
    if any(not name or name.startswith("-") for name in nodes):
        fail("--stop takes the name of a node", Exit.USAGE)
    if fail_on not in FAIL_ON_CHOICES:
        fail(f"--fail-on takes {', '.join(FAIL_ON_CHOICES)}, not {fail_on!r}", Exit.USAGE)
    paths = [change, *(against or ())]
    has_stdin_name = stdin_name != DEFAULT_OPTIONS.stdin_name
    warn_ineffective({"--stdin-name without - as a file": has_stdin_name and "-" not in paths})
    if format_ not in FORMATS:
        fail(f"--format takes {', '.join(FORMATS)}, not {format_!r}", Exit.USAGE)
    if load not in (None, *LOAD_CHOICES):
        fail(f"--load takes {', '.join(LOAD_CHOICES)}, not {load!r}", Exit.USAGE)
    if color not in COLOR_CHOICES:
        fail(f"--color takes {', '.join(COLOR_CHOICES)}, not {color!r}", Exit.USAGE)
    if against and (all_ or on):
        fail("--all and --on ask live nodes, and cannot be combined with --against", Exit.USAGE)
    if paths.count("-") > 1:
        fail("only one input can be read from standard input", Exit.USAGE)
    options = Options(
        paths=() if change is None else (change,),
        format=format_,
        target=tuple(target or ()),
        config=config,
        no_config=no_config,
        stdin_name=stdin_name,
        color=color,
        verbose=verbose,
    )
    predictor = Predictor(options, against or [], on or ([] if all_ else None))
    forecast = (
        predictor.stop(f"--stop {','.join(nodes)}", nodes)
        if nodes
        else predictor.forecast(LoadMode(load) if load else None)
    )
    is_stop, allows_moves = "stop" in forecast.parts, fail_on == "unsafe"
    warn_ineffective(
        {
            "--fail-on without a stop": allows_moves and not is_stop,
            "--load with a stop": is_stop and bool(load),
        }
    )
    _write(forecast, options)
    sys.exit(
        Exit.CLEAN
        if allows_moves and is_stop and is_safe(forecast.parts["stop"])
        else EXIT_CODES.get(forecast.outcome, Exit.INPUT)
    )


CheckFunction = Callable[[Subject | Input], Sequence[Reported]]
FindingChanges = tuple[list[Reported], list[Reported]]
"""The added findings, and the removed ones."""


def compare_corosync_findings(
    old: Source | None, new: Source | None, check: CheckFunction, targets: Targets
) -> FindingChanges:
    """Returns how the findings of two versions of a corosync.conf differ. Both are checked without related
    files and without a node."""
    if old is None or new is None:
        return [], []
    versions = (corosync.corosync_subject(source, targets.corosync) for source in (old, new))
    return _compare_findings(*map(check, versions))


def compare_pacemaker_findings(
    old: Element,
    new: Element,
    remarks: Sequence[SuppressionComment],
    check: CheckFunction,
    targets: Targets,
) -> FindingChanges:
    """Returns how the findings of two Pacemaker configurations differ. Both are checked as XML, so that their
    notations make no difference. `remarks` are the `hadoctor:` comments of the new text, which can suppress
    findings."""
    if old is new:
        return [], []
    texts = [
        Source("", render(_without_comments(element), 0).encode("utf-8", "replace"))
        for element in (old, new)
    ]
    added, removed = _compare_findings(
        *(check(pacemaker.pacemaker_subject(text, CIB, targets)) for text in texts)
    )
    unsuppressed = apply_suppressions(
        _move_to_source(added, new), find_suppressions(remarks)
    ).remaining
    return unsuppressed, _move_to_source(removed, old)


def _without_comments(configuration: Element) -> Element:
    """Returns a copy without comments, so that each line of its XML is a start tag or an end tag.
    `_move_to_source` relies on that to find the element of a line."""
    copy = deep_copy(configuration)
    for element in copy.walk():
        element.comments = ()
    return copy


def _move_to_source(findings: Sequence[Reported], configuration: Element) -> list[Reported]:
    """Moves findings from the rendered XML to the same elements in the user's files."""
    lines = findings[0].finding.at.source.data.split(b"\n") if findings else []
    # Each element has one line with its start tag, and these lines are in the order of `walk`.
    starts = (number for number, line in enumerate(lines, 1) if not line.startswith(b"</"))
    elements = dict(zip(starts, configuration.walk(), strict=False))

    def moved(reported: Reported) -> Reported:
        at = original_span(elements.get(reported.finding.at.line, configuration).span)
        return reported._replace(finding=reported.finding._replace(at=at, notes=(), fix=None))

    return list(map(moved, findings))


def _compare_findings(old: Sequence[Reported], new: Sequence[Reported]) -> FindingChanges:
    """Returns the added and the removed findings. Two findings are the same if their texts are, or else if
    they are about the same things."""
    added, removed = list(new), list(old)
    keys: tuple[Callable[[Reported], Hashable], ...] = (
        fingerprint,
        lambda reported: (reported.code, reported.severity, *finding_objects(reported.finding)),
    )
    for key in keys:
        unmatched: dict[Hashable, list[Reported]] = {}
        for reported in removed:
            unmatched.setdefault(key(reported), []).append(reported)
        # Each old finding cancels at most one new finding with the same key.
        added = [
            reported
            for reported in added
            if not (unmatched.get(key(reported)) and unmatched[key(reported)].pop())
        ]
        removed = [reported for alike in unmatched.values() for reported in alike]
    return _without_subsets(added, removed), _without_subsets(removed, added)


def _without_subsets(findings: list[Reported], others: list[Reported]) -> list[Reported]:
    """Returns the findings, except those about a proper subset of what one of `others` is about.

    One finding can list several resources. If its list grows, the old finding with the shorter list must
    not count as removed. If the list shrinks, the new finding must not count as added."""
    objects_of_others = [(other.code, set(finding_objects(other.finding))) for other in others]
    return [
        reported
        for reported in findings
        if not any(
            code == reported.code and set(finding_objects(reported.finding)) < about
            for code, about in objects_of_others
        )
    ]


EXIT_CODES = {PlanOutcome.HARMLESS: Exit.CLEAN, PlanOutcome.DISRUPTIVE: Exit.FINDINGS}
ProgramPrediction = tuple[ForecastPart, FindingChanges]
"""The prediction for corosync or Pacemaker, and how the findings about its configuration change."""


def _write(forecast: Forecast, options: Options) -> None:
    if options.format == "human":
        color = use_color(options.color)
        report.write_text(forecast, sys.stdout, color=color, verbose=options.verbose)
    else:
        (report.write_json if options.format == "json" else report.write_markdown)(
            forecast, sys.stdout
        )


class Predictor:
    """Reads a change and the current configuration, and predicts the effect on corosync and Pacemaker.

    `on` has the values of --on, and is empty for --all."""

    def __init__(self, options: Options, against: Sequence[str], on: Sequence[str] | None) -> None:
        self.options, self.against, self.on = options, against, on
        names = [options.stdin_name if path == "-" else path for path in against]
        self.name = ", ".join(names or on or ()) or "the live cluster"
        """What the report calls the current configuration."""
        config, self.rules = load_config_and_rules(options)
        self.settings, self.targets = (
            config.settings(),
            targets_for_files(options.target, config.targets),
        )

    def stop(self, name: str, nodes: Sequence[str]) -> Forecast:
        answer = answer_stop(nodes, self.options, self.against, self.on, self._old_subjects)
        return Forecast(name, self.name, {"stop": answer})

    def forecast(self, mode: LoadMode | None) -> Forecast:
        name, path = self.options.names[0], self.options.paths[0]
        is_command = not os.path.lexists(path) and (
            _COMMAND.match(path) or read_stop_commands(path)
        )
        if is_command:
            name, data = COMMAND_NAME, os.fsencode(f"{path}\n")
            inputs = list(subjects_in_text(name, data, self.targets))
        else:
            data, inputs = self._read(path)
        request = read_stop_commands(data.decode("utf-8", "replace"))
        # The standby of a named node in a file is an edit of the CIB, whose JSON programs rely on.
        if request and (is_command or not request.only_standby or THIS_NODE in request.nodes):
            return self.stop(name, request.nodes)
        subjects = _readable_subjects(inputs)
        if any(subject.scope == NODE for subject in subjects):
            fail(f"{name}: saved facts are not a change; pass them with --against", Exit.INPUT)
        corosync_scripts = [
            subject for subject in subjects if COROSYNC in affected_programs(subject)
        ]
        confs = corosync_scripts or [subject for subject in subjects if subject.scope == COROSYNC]
        texts = [text for subject in subjects if (text := configuration_text(subject))]
        source = Source(name, recognise(name, data).restored or data)
        change = read_change(source, texts, corosync_predicted_separately=bool(confs))
        if change is None and not confs and is_command:
            fail(
                "the effect of this command is unknown; to ask about a reboot, use --stop NODE",
                Exit.INPUT,
            )
        if change is None and not confs:
            why = next((entry.error for entry in inputs if isinstance(entry, Input)), "")
            fail(f"{name}: {why or 'it has no configuration that can be read'}", Exit.INPUT)
        if confs[1:] or (change and not change.commands and texts[1:]):
            fail(f"{name}: it has several configurations; pass one of them", Exit.INPUT)
        parts = {"corosync": self._predict_corosync(confs[0])} if confs else {}
        # Commands that only change corosync.conf can be compared with that file alone.
        only_corosync = bool(self._old_subjects) and all(
            subject.scope == COROSYNC for subject in self._old_subjects
        )
        if change and not (
            only_corosync
            and corosync_scripts
            and _changes_only_corosync(corosync_scripts[0], source)
        ):
            parts["pacemaker"] = self._predict_pacemaker(change, mode, subjects)
        elif change and (notes := tuple(non_corosync_notes(change.commands))):
            parts["pacemaker"] = PacemakerPrediction(LoadMode.COMMANDS, unknown=notes), ([], [])
        # Damage that a shell would stumble over is added to the reasons why the change would be rejected.
        if damage := tuple(_damage_notes(subjects)):
            part, difference = parts.get("pacemaker", (None, ([], [])))
            if not isinstance(part, PacemakerPrediction):
                part = PacemakerPrediction(LoadMode.COMMANDS)
            parts["pacemaker"] = part._replace(rejected=(*damage, *part.rejected)), difference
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
        name, read = (
            (self.options.stdin_name, subjects_in_text) if path == "-" else (path, subjects_at_path)
        )
        return data, list(read(name, data, self.targets))

    @cached_property
    def _old_subjects(self) -> tuple[Subject, ...]:
        """Returns the subjects of --against if they are all configurations. Otherwise it returns none, and
        the callers read the paths again as saved facts or bundles. A pipe cannot be read again, so its
        subjects are returned even if they are saved facts."""
        inputs: list[Subject | Input] = []
        for path in self.against:
            data, entries = self._read(path)
            inputs += entries
            if not any(subject.scope == COROSYNC for subject in _readable_subjects(entries)):
                inputs += pasted_corosync_confs(path, data, self.targets)
        errors = [f"{entry.path}: {entry.error}" for entry in inputs if isinstance(entry, Input)]
        on_disk = all(os.path.isfile(path) or os.path.isdir(path) for path in self.against)
        if errors and not on_disk:
            fail(errors, Exit.INPUT)
        subjects = _readable_subjects(inputs)
        return (
            ()
            if errors or (on_disk and any(subject.scope == NODE for subject in subjects))
            else subjects
        )

    def _check(self, subject: Subject | Input) -> Sequence[Reported]:
        return run([subject], self.rules, self.targets, self.settings).findings

    def _predict_corosync(self, new: Subject) -> ProgramPrediction:
        current = CurrentConfiguration(self.name, self._old_subjects)
        if not self._old_subjects:
            from hadoctor.cli.observe import Collector

            snapshots = Collector(self.options, self.on, self.against).poll().snapshots
            inputs = (entry for member in snapshots.members for entry in member.inputs)
            current = CurrentConfiguration(self.name, _readable_subjects(inputs), snapshots)
        part = predict_corosync(new, current, why_rejected)
        # The findings are compared with those of the first current corosync.conf, if there is one.
        for old in (subject for subject in current.subjects if subject.scope == COROSYNC):
            targets = old.targets or self.targets
            return part, compare_corosync_findings(old.source, part.text, self._check, targets)
        return part, ([], [])

    def _predict_pacemaker(
        self, change: ProposedChange, mode: LoadMode | None, new: Sequence[Subject]
    ) -> ProgramPrediction:
        cluster = self._current_cluster()
        conf_facts = next(
            (subject.facts for subject in self._old_subjects if subject.scope == COROSYNC),
            cluster.facts,
        )
        old_corosync = conf_facts.get(Corosync)
        template = isinstance(cluster.facts.get(Template), Template)
        state = cluster.state()
        replications = cluster.facts.with_({ClusterState: state} if state else {}).get(Replications)
        old = OldCluster(
            ConfigurationText(cluster.pacemaker, cluster.file, template),
            old_corosync if isinstance(old_corosync, Corosync) else None,
            cluster.collected_at,
            cluster.live,
            cluster.route,
            replications.objections() if isinstance(replications, Replications) else {},
        )
        try:
            with showing_progress("asking the scheduler"), cluster.scheduler(TIMEOUT) as scheduler:
                prediction, before, after = predict(scheduler, change, old, mode)
        except SchedulerError as error:
            fail(str(error), Exit.INPUT)
        remarks = [remark for subject in new for remark in subject.suppression_comments]
        targets = cluster.file.targets
        return prediction, compare_pacemaker_findings(before, after, remarks, self._check, targets)

    def _current_cluster(self) -> ClusterInput:
        for subject in self._old_subjects:
            if text := configuration_text(subject):
                return ClusterInput(text.pacemaker, text.file, subject.facts)
        cluster = (
            None if self._old_subjects else read_cluster(self.against, self.on, self.options.target)
        )
        if cluster is None or isinstance(cluster, Unknown):
            why = cluster.why if cluster is not None else "it has no Pacemaker configuration"
            hint = "" if self.against or self.on else "; use --against FILE or --on NODE"
            fail(f"cannot compare with {self.name}: {why}{hint}", Exit.INPUT)
        return cluster


def _damage_notes(subjects: Iterable[Subject]) -> Iterator[PredictionNote]:
    """Yields a note for each place at which a shell would read a script differently from hadoctor, which
    tolerates damage such as CRLF line ends."""
    for file in (subject.facts.get(PacemakerFile) for subject in subjects):
        if not isinstance(file, PacemakerFile):
            continue
        for finding in file.shell_syntax_findings:
            # Only the first ten places are listed, as a fault such as CRLF would be reported for every line.
            for at in (finding.at, *(note.at for note in finding.notes[:9])):
                yield PredictionNote(finding.message, at)


def _changes_only_corosync(script: Subject, source: Source) -> bool:
    """Returns whether a script changes nothing but corosync.conf. `affected_programs` only looks at pcs
    commands, so calls of crm and cibadmin are searched for in the text."""
    return affected_programs(script) == {COROSYNC} and not re.search(
        r"\b(?:crm|cibadmin)", source.text
    )


def _readable_subjects(inputs: Iterable[Subject | Input]) -> tuple[Subject, ...]:
    return tuple(entry for entry in with_parts(inputs) if isinstance(entry, Subject))
