"""Runs `hadoctor apply`: reads the files once, lets the repair loop make the change, and ends with its
result."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Sequence
from typing import Any, NoReturn

from hadoctor.cli.all_nodes import NoNodeAnswers
from hadoctor.cli.collector import Collector
from hadoctor.cli.dialogue import print_json
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_outputs
from hadoctor.cli.plan_files import read_cluster_files
from hadoctor.cli.repair import with_saved_plans
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.repair_documents import repair_document
from hadoctor.cli.report_options import parse_outputs
from hadoctor.cli.settings import ConfigAndRules, load_config_and_rules
from hadoctor.cli.targets import parse_targets, targets_for_files
from hadoctor.collect.remote.errors import ConnectionLostError, RemoteCallError
from hadoctor.collect.remote.kept_agents import KEPT_AGENTS
from hadoctor.collect.remote.masters import KEY_MASTERS
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine.withholding import configurations_of, withheld_values, without_values
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import shell_of
from hadoctor.facts.subject import Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.finding import Reported
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle
from hadoctor.repair.file_jobs import FilesRefusedError, WantedFiles
from hadoctor.repair.file_planning import FilePlanner
from hadoctor.repair.loop import RepairLoop
from hadoctor.repair.observe.conf_checks import why_rejected
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.operations import REAL_OPERATIONS
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.operator import UsageError
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.permit.saved_plan import Approvals
from hadoctor.repair.planning import PlanRequest
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.report import APPLY_DOCUMENTS, SAVED_PLAN
from hadoctor.report.applied import ApplyResult, apply_fields, ending_of, refusal_line
from hadoctor.report.ending import ending_lines
from hadoctor.report.forecast.corosync import lines as corosync_lines
from hadoctor.report.text import Lines
from hadoctor.scheduler.plan import CurrentConfiguration
from hadoctor.scheduler.plan.corosync.predict import predict as predict_corosync
from hadoctor.scheduler.plan.drift import ClusterFiles
from hadoctor.scheduler.plan.pacemaker import LoadMode
from hadoctor.scheduler.plan.pacemaker.proposed_change import configuration_text
from hadoctor.source import TooLargeError


class ApplyDialogue(RepairDialogue):
    """The dialogue of a repair, without the cluster's findings: this run only makes one change."""

    def summarize(
        self,
        diagnosis: Diagnosis,
        to_repair: Sequence[str] = (),
        needs_fix: Callable[[Reported], bool] = lambda _: False,
        *,
        with_failures: bool = True,
    ) -> None:
        self.say_unreached(diagnosis.snapshots.unreachable)


@KEY_MASTERS.sharing()
@KEPT_AGENTS.keeping()
def run_apply(
    options: Options,
    on: Sequence[str] | None,
    load: str | None,
    consent: Consent,
    approve: str | None,
) -> NoReturn:
    """`on` has the values of --on. It is empty for --all, and None for this node alone."""
    destinations = parse_outputs(options, ("human", *APPLY_DOCUMENTS))
    if options.format == SAVED_PLAN:
        fail("--output plan=FILE saves a plan", Exit.USAGE)
    if any(item.format == "human" for item in destinations):
        fail(f"--output takes {', '.join(APPLY_DOCUMENTS)}", Exit.USAGE)
    consent = with_saved_plans(consent, options, destinations, approve)
    scope = Scope.NODE if on is None else Scope.CLUSTER
    approved = consent.approved
    if approved and not approved.basis:
        fail("the plan was not saved by hadoctor apply", Exit.USAGE)
    if approved and (why := approved.why_not_in(scope)):
        fail(why, Exit.USAGE)
    loaded = load_config_and_rules(options)
    mode = LoadMode(load) if load else None
    read = _read_files(options, loaded, mode)
    files = WantedFiles(
        read.conf.source if read.conf else None,
        configuration_text(read.cib) if read.cib else None,
        read.corosync,
        mode,
        read.cib.suppression_comments if read.cib else (),
    )
    if on is None and os.geteuid() != 0:
        fail("on a node, run this as root; from another computer, add --on NODE", Exit.INPUT)

    dialogue = ApplyDialogue(options, scope, on or [], consent)
    collector = Collector(options, on, loaded=loaded)
    diagnosis = collector.poll(progress=True)
    if approved and (why := approved.why_not_for(diagnosis.snapshots.members)):
        fail(f"the plan was not applied: {why}", Exit.USAGE)
    sources = filter(None, (files.conf, files.cib and files.cib.file.source))
    dialogue.withheld = withheld_values(
        (), [*sources, *configurations_of(diagnosis.report.subjects)]
    )
    request = PlanRequest(scope, parse_targets(()))
    planner = FilePlanner(
        files, request, diagnosis, collector, dialogue, approved and approved.basis
    )
    result = _result(*_run_loop(planner, consent, dialogue), planner, dialogue)

    def document(name: str) -> dict[str, Any]:
        own = {"apply": apply_fields(result), "undo": result.undo_command or None, "next": None}
        overrides = without_values(own, dialogue.withheld)
        fields = repair_document(name, result.outcome, planner, dialogue)
        if "short_report" in fields:
            fields["short_report"] |= overrides
        return fields if name == SAVED_PLAN else fields | overrides

    if dialogue.human:
        if result.outcome.shown:
            dialogue.say("")
        if read.conf and any(refusal.has_manual_steps for refusal in result.refusals):
            dialogue.show(_manual_steps(read.conf, planner))
        dialogue.show(ending_lines(ending_of(result)))
    else:
        for refusal in result.refusals:
            dialogue.warn(refusal_line(refusal))
        print_json(document(options.format))
    # A plan that cannot be applied must not replace one that can.
    destinations = [
        item for item in destinations if not (result.refusals and item.format == SAVED_PLAN)
    ]
    write_outputs(
        planner.diagnosis,
        options,
        destinations,
        {item.format: document(item.format) for item in destinations},
    )
    sys.exit(_exit_code(result, consent))


def _read_files(options: Options, loaded: ConfigAndRules, mode: LoadMode | None) -> ClusterFiles:
    config, _ = loaded
    try:
        files = read_cluster_files(options, config, targets_for_files((), config.targets), mode)
    except TooLargeError as error:
        fail(str(error), Exit.INPUT)
    if required := [gap.text for gap in files.unused if gap.is_required]:
        fail([*required, "nothing was changed"], Exit.INPUT)
    for gap in files.unused:
        say(gap.text)
    return files


def _manual_steps(conf: Subject, planner: FilePlanner) -> Lines:
    """Returns the numbered steps of `plan` for a corosync.conf that is left to a person."""
    snapshots = planner.diagnosis.snapshots
    inputs = with_parts(entry for member in snapshots.members for entry in member.inputs)
    subjects = tuple(entry for entry in inputs if isinstance(entry, Subject))
    plan = predict_corosync(
        conf, CurrentConfiguration("the cluster", subjects, snapshots), why_rejected
    )
    return iter([*corosync_lines(plan, False), []])


def _run_loop(
    planner: FilePlanner, consent: Consent, dialogue: ApplyDialogue
) -> tuple[RepairOutcome, tuple[FileRefusal, ...]]:
    approvals = Approvals(consent.approved) if consent.approved else None
    try:
        loop = RepairLoop(planner, consent, dialogue, REAL_OPERATIONS, approvals=approvals)
    except UsageError as error:
        fail(str(error), Exit.USAGE)
    try:
        with planner.access() as access:
            return loop.run(access, is_root=True), ()
    except FilesRefusedError as error:
        return loop.outcome, error.refusals
    except (RefusedError, ConnectionLostError, RemoteCallError, NoNodeAnswers) as error:
        return loop.outcome, (FileRefusal(Obstacle.UNAVAILABLE, str(error) or "no node answers"),)


def _result(
    outcome: RepairOutcome,
    refusals: tuple[FileRefusal, ...],
    planner: FilePlanner,
    dialogue: ApplyDialogue,
) -> ApplyResult:
    # A commit stays even if it has failed, so that one needs its undo most.
    in_effect = [item for item in outcome.results if item.succeeded or item.state is Status.KEPT]
    # An interrupted rollout that a dry run has found is in no plan.
    waiting = outcome.open_jobs if outcome.first_plan else outcome.shown[len(outcome.results) :]
    return ApplyResult(
        outcome,
        tuple(job for job in waiting if not planner.is_optional(job)),
        refusals,
        planner.kept,
        planner.not_compared,
        shell_of(planner.diagnosis.facts.get(Identity)),
        planner.fence_devices,
        dialogue.undo_of(in_effect),
        dialogue.diagnose_command,
    )


def _exit_code(result: ApplyResult, consent: Consent) -> int:
    outcome = result.outcome
    if outcome.failed or (result.refusals and (outcome.results or consent.approved)):
        return Exit.CHANGE_FAILED
    if result.refusals:
        return Exit.INPUT
    return Exit.FINDINGS if result.remaining else Exit.CLEAN
