"""Reads the change and the current configuration for `hadoctor plan`, and has their effect predicted."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from typing import TYPE_CHECKING

from hadoctor.cli.cluster_input import ClusterInput, most_reliable, read_cluster
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import Options
from hadoctor.cli.plan_run import as_forecast_of_run, files_of_run, with_run_step
from hadoctor.cli.plan_stop import answer_stop, cluster_views
from hadoctor.cli.progress import showing_progress
from hadoctor.cli.settings import load_config_and_rules
from hadoctor.cli.stop_commands import THIS_NODE, read_stop_commands
from hadoctor.cli.targets import targets_for_files
from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.collect.inputs.file_content import read_bytes, read_stdin, too_large_message
from hadoctor.collect.inputs.files import subjects_at_path, subjects_in_text
from hadoctor.collect.inputs.notations import CRM, PCS, limit_exceeded_by, recognise
from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.collect.inputs.unsupported import NO_STATEMENT
from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import Command, in_order, mentioned, sh
from hadoctor.diagnosis.finding_changes import (
    FindingChanges,
    Version,
    compare_corosync_findings,
    compare_pacemaker_findings,
)
from hadoctor.diagnosis.standby_command import holds_for_standby
from hadoctor.diagnosis.stop import StopPlan
from hadoctor.diagnosis.stop.loss import objections_to_loss
from hadoctor.engine.inputs import without_other_text
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.engine.withholding import (
    configurations_of,
    places_of,
    withheld_values,
    without_values,
)
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import Replications
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.facts.pairing import is_verbatim
from hadoctor.facts.subject import COROSYNC, NODE, PACEMAKER, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.finding import Reported
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.drift import cib_with_saved_values
from hadoctor.model.versions.wanted_conf import INLINE_KEY, conf_refusals, with_cluster_key
from hadoctor.model.versions.wanted_refusals import FileRefusal
from hadoctor.repair.observe.conf_checks import needs_replacing, why_rejected
from hadoctor.scheduler.plan import CurrentConfiguration, Forecast, ForecastPart, PlanOutcome
from hadoctor.scheduler.plan.corosync import CorosyncPlan
from hadoctor.scheduler.plan.corosync.pcs_commands import affected_programs
from hadoctor.scheduler.plan.corosync.predict import predict as predict_corosync
from hadoctor.scheduler.plan.next_step import apply_steps
from hadoctor.scheduler.plan.pacemaker import LoadMode, PacemakerPrediction, PredictionNote
from hadoctor.scheduler.plan.pacemaker.predict import TIMEOUT, OldCluster, predict
from hadoctor.scheduler.plan.pacemaker.proposed_change import (
    ConfigurationText,
    ProposedChange,
    configuration_text,
    read_change,
)
from hadoctor.scheduler.plan.pacemaker.script import non_corosync_notes
from hadoctor.scheduler.plan.runs import RunKind
from hadoctor.scheduler.plan.runs.completion import complete
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.situation import has_status
from hadoctor.scheduler.verdict import Verdict
from hadoctor.source import Source
from hadoctor.syntax.element import Element

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.diagnosis.survival import Survival
    from hadoctor.scheduler.plan.drift import ClusterFiles, Drift

COMMAND_NAME = "<command>"
"""What reports call a command that is given as the argument. Its text may have a password."""
_COMMAND = re.compile(
    r"\s*(?:(?:/usr)?/s?bin/)?(?:pcs|crm\w*|cibadmin|systemctl|reboot|shutdown|sudo|ssh) |.*(?:&&|; )"
)
ProgramPrediction = tuple[ForecastPart, FindingChanges]
"""The prediction for corosync or Pacemaker, and how the findings about its configuration change."""


class Predictor:
    """Reads a change and the current configuration, and predicts the effect on corosync and Pacemaker.

    `on` has the values of --on, and is empty for --all."""

    def __init__(self, options: Options, against: Sequence[str], on: Sequence[str] | None) -> None:
        self.options, self.against, self.on = options, against, on
        names = [options.stdin_name if path == "-" else path for path in against]
        self.name = ", ".join(names or on or ()) or "the live cluster"
        """What the report calls the current configuration."""
        self._cibs: list[Source] = []
        """The current configuration of Pacemaker, once it has been read."""
        self._refusals: list[FileRefusal] = []
        """Why `hadoctor apply` would not make the change."""
        self._to_apply: set[str] = set()
        """The programs whose configuration `hadoctor apply` would change."""
        self._known: list[Element] = []
        """The new Pacemaker configuration, with whose secrets those of live nodes are compared."""
        self._mode: LoadMode | None = None
        self._new_conf: Source | None = None
        """The corosync.conf after the change, once that has been predicted."""
        config, self.rules = self._loaded = load_config_and_rules(options)
        self.settings, self.targets = (
            config.settings(),
            targets_for_files(options.target, config.targets),
        )

    def stop(self, name: str, nodes: Sequence[str]) -> Forecast:
        return Forecast(name, self.name, {"stop": self._answer_stop(nodes)})

    def _answer_stop(self, nodes: Sequence[str]) -> StopPlan:
        return answer_stop(
            nodes, self.options, self.against, self.on, self._old_subjects, self._loaded
        )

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
            if not data and isinstance(inputs[0], Input):
                fail(f"{name}: {inputs[0].error}", Exit.INPUT)
            # `check` refuses a text with only comments, but it is the way to predict an empty cluster.
            if inputs == [Input(name, CRM, NO_STATEMENT)]:
                inputs = [pacemaker_subject(Source(name, data), CRM, self.targets)]
        request = read_stop_commands(data.decode("utf-8", "replace"))
        # The standby of a named node in a file is an edit of the CIB, whose JSON programs rely on.
        if request and (is_command or not request.only_standby or THIS_NODE in request.nodes):
            answer = self._answer_stop(request.nodes)
            if not request.only_standby or holds_for_standby(answer):
                return Forecast(name, self.name, {"stop": answer})
            stop = sh("hadoctor plan {}", [f"--stop={node}" for node in answer.nodes])
            say(in_order("this only checks the standby. Before you stop a node, run", stop))
            # The command may have named its node through ssh, or not at all.
            lines = (mentioned(sh("crm node standby {}", node)) for node in answer.nodes)
            data = "".join(f"{line}\n" for line in lines).encode()
            inputs = list(subjects_in_text(COMMAND_NAME, data, self.targets))
        for entry in self.rules.unloadable_site_rules:
            say(f"{entry.path}: {entry.error}")
        subjects = _readable_subjects(inputs)
        if any(subject.scope == NODE for subject in subjects):
            fail(f"{name}: saved facts are not a change; pass them with --against", Exit.INPUT)
        if not is_command and (files := files_of_run(subjects, self.options, self.targets, mode)):
            return self._forecast_of(files, mode, finds_drift=False)
        corosync_scripts = [
            subject for subject in subjects if COROSYNC in affected_programs(subject)
        ]
        confs = corosync_scripts or [subject for subject in subjects if subject.scope == COROSYNC]
        texts = [text for subject in subjects if (text := configuration_text(subject))]
        source = Source(name, recognise(name, data).restored or data)
        change = read_change(source, texts, corosync_predicted_separately=bool(confs))
        if change is None and not confs and is_command:
            fail(
                "the effect of this command is unknown; to check a reboot, use --stop NODE",
                Exit.INPUT,
            )
        if change is None and not confs:
            why = next((entry.error for entry in inputs if isinstance(entry, Input)), "")
            fail(f"{name}: {why or 'it has no configuration that can be read'}", Exit.INPUT)
        if confs[1:] or (change and not change.commands and texts[1:]):
            fail(f"{name}: it has several configurations; pass one of them", Exit.INPUT)
        self._mode = mode
        self._known = [text.pacemaker.configuration for text in texts]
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
            change = change._replace(corosync=_new_votes(parts))
            parts["pacemaker"] = self._predict_pacemaker(change, mode, subjects)
        elif change and (notes := tuple(non_corosync_notes(change.commands))):
            parts["pacemaker"] = PacemakerPrediction(LoadMode.COMMANDS, unknown=notes), ([], [])
        # Damage that a shell would stumble over is added to the reasons why the change would be rejected.
        if damage := tuple(_damage_notes(subjects)):
            part, difference = _pacemaker_part(parts, LoadMode.COMMANDS)
            parts["pacemaker"] = part._replace(rejected=(*damage, *part.rejected)), difference
        forecast = self._forecast(name, parts, [source, *configurations_of(subjects)])
        is_script = change and change.commands and mode is LoadMode.REPLACE and not is_command
        return with_run_step(forecast, RunKind.SCRIPT) if is_script else forecast

    def forecast_of_files(self, mode: LoadMode | None, *, finds_drift: bool) -> Forecast:
        """Returns the forecast for the files of one cluster. With `finds_drift`, it begins with how the
        cluster differs from them, and only predicts the effects on a program that differs."""
        from hadoctor.cli.plan_files import read_cluster_files

        config, _ = self._loaded
        files = read_cluster_files(self.options, config, self.targets, mode, accepts_run=True)
        return self._forecast_of(files, mode, finds_drift=finds_drift)

    def _forecast_of(
        self, files: ClusterFiles, mode: LoadMode | None, *, finds_drift: bool
    ) -> Forecast:
        self._mode = mode
        if files.cib and (text := configuration_text(files.cib)):
            self._known = [text.pacemaker.configuration]
        run = files.run and complete(files.run, self._current_cluster.pacemaker)
        if run:
            files, mode = files._replace(cib=run.subject), LoadMode.REPLACE
        parts: dict[str, ProgramPrediction] = {}
        programs, has_drift = {COROSYNC, PACEMAKER}, None
        if finds_drift:
            drift = self._find_drift(files, mode)
            parts["drift"] = drift, ([], [])
            programs = {difference.program for difference in drift.differences}
            has_drift = bool(programs)
        if files.conf and COROSYNC in programs:
            parts[COROSYNC] = self._predict_corosync(files.conf)
        if files.cib and PACEMAKER in programs:
            change = ProposedChange(
                configuration_text(files.cib),
                None,
                corosync=_new_votes(parts),
                conf_beside=files.corosync,
                run=run,
            )
            parts[PACEMAKER] = self._predict_pacemaker(change, mode, [files.cib])
        if not finds_drift:
            for unused in files.unused:
                if not unused.is_required:
                    say(unused.text)
            if notes := [
                PredictionNote(unused.text) for unused in files.unused if unused.is_required
            ]:
                part, findings = _pacemaker_part(parts, LoadMode.REPLACE)
                parts[PACEMAKER] = part._replace(unknown=(*part.unknown, *notes)), findings
        sources = configurations_of(filter(None, (files.conf, files.cib)))
        sources += files.run.files if files.run else ()
        forecast = self._forecast(", ".join(self.options.names), parts, sources)
        forecast = forecast._replace(has_drift=has_drift)
        return as_forecast_of_run(forecast, run, self._check) if run else forecast

    def _find_drift(self, files: ClusterFiles, mode: LoadMode | None) -> Drift:
        from hadoctor.scheduler.plan.drift import find_drift

        current = self._current
        if current.snapshots:
            from hadoctor.diagnosis.cluster_members import absent_nodes

            absent = current.snapshots.absent or absent_nodes(current.snapshots.members)
            current = current._replace(snapshots=current.snapshots._replace(absent=absent))
        self._cibs += configurations_of(current.subjects)
        return find_drift(files, current, mode, why_rejected)

    def _forecast(
        self, name: str, parts: dict[str, ProgramPrediction], sources: Sequence[Source]
    ) -> Forecast:
        """Returns the forecast with these parts, without the withheld values of `sources` and the cluster."""
        if PACEMAKER not in parts:
            parts = parts | self._failover_with_new_votes(parts)
        differences = [difference for _, difference in parts.values()]
        forecast = Forecast(
            name,
            self.name,
            {program: part for program, (part, _) in parts.items()},
            tuple(reported for added, _ in differences for reported in added),
            tuple(reported for _, removed in differences for reported in removed),
            tuple(
                node
                for part, _ in parts.values()
                if isinstance(part, PacemakerPrediction)
                for node in part.broken_failovers
            ),
        )
        configurations = [*sources, *configurations_of(self._old_subjects)]
        places = places_of((*forecast.new_findings, *forecast.removed))
        withheld = withheld_values(places, [*configurations, *self._cibs])
        forecast = without_values(forecast, withheld)
        programs = (part for name, part in forecast.parts.items() if name in (COROSYNC, PACEMAKER))
        is_possible = self._to_apply and all(
            part.outcome <= PlanOutcome.DISRUPTIVE for part in programs
        )
        refusals = without_values(tuple(self._refusals), withheld)
        # The command has only names and paths, and stars in those would make it fail.
        return forecast._replace(
            apply=apply_steps(self._apply_command() if is_possible else None, refusals)
        )

    def _apply_command(self) -> Command | None:
        """Returns the command for the same files and nodes; None if the change is not in files."""
        options = self.options
        if not all(os.path.isfile(path) or os.path.isdir(path) for path in options.paths):
            return None
        needs_all = self.on is not None or self.against or COROSYNC in self._to_apply
        words = ["--on", ",".join(self.on)] if self.on else ["--all"] if needs_all else []
        words += ["--load", self._mode.value] if self._mode else []
        words += ["--config", options.config] if options.config else []
        words += ["--no-config"] if options.no_config else []
        paths = [f"./{path}" if path.startswith("-") else path for path in options.paths]
        return as_typed(sh("hadoctor apply {}", [*paths, *words]))

    def _failover_with_new_votes(
        self, parts: dict[str, ProgramPrediction]
    ) -> dict[str, ProgramPrediction]:
        """Returns a part for Pacemaker if a change of corosync.conf alone breaks the failover."""
        corosync = _new_votes(parts)
        if corosync and any(map(configuration_text, self._current.subjects)):
            part, _ = self._predict_pacemaker(
                ProposedChange(None, None, corosync=corosync), None, ()
            )
            if isinstance(part, PacemakerPrediction) and part.broken_failovers:
                return {PACEMAKER: (part, ([], []))}
        return {}

    def _read(self, path: str) -> tuple[bytes, list[Subject | Input]]:
        data = read_stdin() if path == "-" else read_bytes(path)
        if isinstance(data, Input):
            return b"", [data]
        if len(data) > SIZE_MAX:
            return b"", [Input(path, "unknown", too_large_message(data))]
        if why := limit_exceeded_by(path, data, reads_status=True):
            return b"", [Input(path, "unknown", why)]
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
            has_conf = any(subject.scope == COROSYNC for subject in _readable_subjects(entries))
            if len(entries) == 1 and b"totem" in data:
                pasted = without_other_text(entries[0], self.targets, data)
                confs = [
                    subject._replace(parts=())
                    for subject in with_parts([pasted])
                    if isinstance(subject, Subject) and subject.scope == COROSYNC
                ]
                if not has_conf:
                    entries += confs
                elif pasted is not entries[0]:
                    entries = [pasted]
            inputs += entries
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

    @cached_property
    def _diagnosis(self) -> Diagnosis:
        """Examines the nodes, or reads their saved facts or bundles. All rules run, because a fault that
        the settings hide would still keep a node from taking over."""
        from hadoctor.cli.collector import Collector

        collector = Collector(self.options, self.on, self.against, loaded=self._loaded)
        collector.rules, collector.settings = select_rules(), Settings()
        return collector.poll()

    @cached_property
    def _survival(self) -> dict[str, Survival]:
        """Returns what speaks against the loss of each node now, as `check --verdict` finds it."""
        from hadoctor.diagnosis.running_verdicts import diagnose_cib
        from hadoctor.diagnosis.survival import explain_survival

        files = {subject.scope: subject for subject in reversed(self._old_subjects)}
        diagnosis = (
            diagnose_cib(files[PACEMAKER], files.get(COROSYNC)) if files else self._diagnosis
        )
        return explain_survival(diagnosis) if diagnosis else {}

    def _with_present_state(
        self, verdict: Verdict, current: Callable[[], Verdict], pacemaker: Pacemaker
    ) -> Verdict:
        cluster = self._current_cluster
        if verdict.unchecked or not verdict.losses or not has_status(cluster.file):
            return verdict
        # A CIB alone says nothing about the nodes, so only its status can add to the verdict.
        if self._old_subjects and not _status_may_prevent_takeover(cluster):
            return verdict
        from hadoctor.diagnosis.running_verdicts import with_lasting_faults

        return with_lasting_faults(verdict, current, pacemaker, self._survival)

    def _check(self, subjects: Sequence[Subject | Input]) -> Sequence[Reported]:
        return run(subjects, self.rules, self.targets, self.settings).findings

    @cached_property
    def _current(self) -> CurrentConfiguration:
        if self._old_subjects:
            return CurrentConfiguration(self.name, self._old_subjects)
        compared = self._with_compared_secrets(self._diagnosis.snapshots)
        snapshots = compared or self._diagnosis.snapshots
        inputs = (entry for member in snapshots.members for entry in member.inputs)
        return CurrentConfiguration(
            self.name, _readable_subjects(inputs), snapshots, bool(compared)
        )

    def _with_compared_secrets(self, snapshots: Snapshots) -> Snapshots | None:
        if not (self._known and snapshots.ssh_results):
            return None
        from hadoctor.collect.compared_cib import CibReader, with_compared_secrets
        from hadoctor.repair.apply.sessions import read_only_access
        from hadoctor.repair.work.refusal import RefusedError

        with suppress(RefusedError), read_only_access(snapshots.ssh_results) as access:
            return with_compared_secrets(snapshots, CibReader(self._known), access.world)
        return None

    def _predict_corosync(self, new: Subject) -> ProgramPrediction:
        current = self._current
        is_file = (
            bool(current.snapshots and new.source and is_verbatim(new)) and new.input.kind != PCS
        )
        confs = (subject.facts.get(Corosync) for subject in current.subjects)
        present = next((conf for conf in confs if isinstance(conf, Corosync)), None)
        if is_file and present and new.source and present.entry(INLINE_KEY):
            new = corosync_subject(with_cluster_key(new.source, present).source, present.target)
        part = predict_corosync(new, current, why_rejected)
        self._new_conf = part.text
        if is_file and new.source is part.text and part.before and part.after and not part.proxmox:
            files = (
                subject.facts.get(Corosync)
                for subject in current.subjects
                if subject.scope == COROSYNC
            )
            after = part.after
            if (
                part.edits
                or part.required_action
                or any(needs_replacing(file, after, after.target) for file in files)
            ):
                self._to_apply.add(COROSYNC)
                self._refusals += conf_refusals(part.before, part.after)
        # The findings are compared with those of the first current corosync.conf, if there is one.
        for old in (subject for subject in current.subjects if subject.scope == COROSYNC):
            targets = old.targets or self.targets
            return part, compare_corosync_findings(old.source, part.text, self._check, targets)
        return part, ([], [])

    def _predict_pacemaker(
        self, change: ProposedChange, mode: LoadMode | None, new: Sequence[Subject]
    ) -> ProgramPrediction:
        cluster = self._with_saved_values(self._current_cluster, change)
        self._cibs.append(cluster.file.source)
        conf_facts = next(
            (subject.facts for subject in self._old_subjects if subject.scope == COROSYNC),
            cluster.facts,
        )
        old_corosync = conf_facts.get(Corosync)
        template = isinstance(cluster.facts.get(Template), Template)
        state = cluster.state()
        replications = cluster.facts.with_({ClusterState: state} if state else {}).get(Replications)
        known = replications if isinstance(replications, Replications) else Replications({})
        old = OldCluster(
            text=ConfigurationText(cluster.pacemaker, cluster.file, template),
            present_state=self._with_present_state,
            corosync=old_corosync if isinstance(old_corosync, Corosync) else None,
            collected_at=cluster.collected_at,
            live=cluster.live,
            route=cluster.route,
            objections=known.objections(),
            leftover_fences=known.leftover_fences,
            is_cluster=not self._old_subjects or has_status(cluster.file),
        )
        try:
            with showing_progress("asking the scheduler"), cluster.scheduler(TIMEOUT) as scheduler:
                result = predict(scheduler, change, old, objections_to_loss, mode)
        except SchedulerError as error:
            unknown = (PredictionNote(str(error)),)
            return PacemakerPrediction(mode or LoadMode.REPLACE, unknown=unknown), ([], [])
        prediction, before, after, refusals = result
        if old.is_cluster and change.text and not change.commands:
            self._refusals += refusals
            self._to_apply.update([PACEMAKER] if prediction.commits else ())
        remarks = [remark for subject in new for remark in subject.suppression_comments]
        conf = old.corosync.source if old.corosync else None
        orphans = [orphan.resource for orphan in prediction.orphans]
        return prediction, compare_pacemaker_findings(
            Version(before, conf, cluster.facts),
            Version(after, conf and (self._new_conf or conf), cluster.facts, orphans),
            remarks,
            self._check,
            cluster.file.targets,
        )

    def _with_saved_values(self, cluster: ClusterInput, change: ProposedChange) -> ClusterInput:
        """Puts the values that saved facts withhold back into their CIB, if the change has them. Otherwise
        each of them would seem to change."""
        source = cluster.file.source
        wanted = change.text and change.text.pacemaker
        if wanted and (cib := cib_with_saved_values(cluster.pacemaker, wanted)) != source.data:
            for subject in _readable_subjects(
                subjects_in_text(source.name, cib, cluster.file.targets)
            ):
                if text := configuration_text(subject):
                    return cluster._replace(pacemaker=text.pacemaker, file=text.file)
        return cluster

    @cached_property
    def _current_cluster(self) -> ClusterInput:
        for subject in self._old_subjects:
            if text := configuration_text(subject):
                return ClusterInput(text.pacemaker, text.file, subject.facts)
        cluster = None
        if not self.against:
            cluster = most_reliable(
                list(cluster_views(self._current.snapshots or self._diagnosis.snapshots))
            )
        elif not self._old_subjects:
            cluster = read_cluster(self.against, None, self.options.target)
        if cluster is None or isinstance(cluster, Unknown):
            why = cluster.why if cluster is not None else "it has no Pacemaker configuration"
            hint = "" if self.against or self.on else "; use --against FILE or --on NODE"
            fail(f"cannot compare with {self.name}: {why}{hint}", Exit.INPUT)
        return cluster


def _pacemaker_part(
    parts: dict[str, ProgramPrediction], mode: LoadMode
) -> tuple[PacemakerPrediction, FindingChanges]:
    """Returns the prediction for Pacemaker, or an empty one to which notes can be added."""
    part, findings = parts.get(PACEMAKER, (None, ([], [])))
    return part if isinstance(part, PacemakerPrediction) else PacemakerPrediction(mode), findings


def _new_votes(parts: dict[str, ProgramPrediction]) -> Corosync | None:
    """Returns the new corosync.conf, if its edits can change whether the nodes have quorum."""
    plan, _ = parts.get(COROSYNC, (None, None))
    return plan.with_new_votes if isinstance(plan, CorosyncPlan) else None


def _status_may_prevent_takeover(cluster: ClusterInput) -> bool:
    state = cluster.state()
    return state is not None and bool(
        state.failures
        or state.fail_counts
        or state.failed_probes
        or any(node.standby or not node.is_steady_member for node in state.nodes)
        or any(resource.promotable for resource in cluster.pacemaker.primitives)
    )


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
