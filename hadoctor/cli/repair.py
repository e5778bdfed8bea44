"""`diagnose --fix` and `--fix-cluster`: starts a `RepairCourse`, and turns its outcome into an exit code."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from typing import Any, NoReturn

from hadoctor.cli.all_nodes import NoNodeAnswers
from hadoctor.cli.collector import Collector
from hadoctor.cli.dialogue import print_json
from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import Options
from hadoctor.cli.output import Destination, write_outputs
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.repair_documents import repair_document
from hadoctor.cli.repair_ending import left_out_lines, print_ending, undo_line
from hadoctor.cli.report_options import parse_outputs
from hadoctor.cli.targets import parse_targets
from hadoctor.collect.remote.errors import ConnectionLostError, RemoteCallError
from hadoctor.collect.remote.kept_agents import KEPT_AGENTS
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.node.requests import Requests
from hadoctor.phrase import listed
from hadoctor.repair.course import RepairCourse
from hadoctor.repair.operations import REAL_OPERATIONS
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.operator import UsageError
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.permit.saved_plan import MAX_BYTES, SavedPlan, read_plan
from hadoctor.repair.planning import PlanRequest, RepairPlanner
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.report import DIAGNOSIS_FORMATS, JSON_SUMMARY, SAVED_PLAN

_FORMATS = ("human", "json", JSON_SUMMARY)
_SERVICE_CHECKS = Readiness, ReplicaReports, Requests
"""The facts that need a configuration test or a login. A repair must know whether the services work."""


@KEPT_AGENTS.keeping()
def run_repairs(
    options: Options, scope: Scope, on: Sequence[str], consent: Consent, approve: str | None
) -> NoReturn:
    """Runs the repairs and exits. `on` has the values of --on, and `approve` names a saved plan."""
    destinations = parse_outputs(options, (*DIAGNOSIS_FORMATS, SAVED_PLAN))
    if options.format not in _FORMATS:
        fail(f"--fix supports the formats {listed(_FORMATS)}, not {options.format}", Exit.USAGE)
    consent = with_saved_plans(consent, options, destinations, approve)
    if consent.approved and consent.approved.basis:
        fail("the plan was saved by hadoctor apply, so approve it with that command", Exit.USAGE)
    dialogue = RepairDialogue(options, scope, on, consent)
    course = RepairCourse(
        lambda entered: make_planner(options, entered, on, dialogue),
        consent,
        dialogue,
        REAL_OPERATIONS,
        is_root=os.geteuid() == 0,
    )

    def write_documents(outcome: RepairOutcome) -> None:
        def document(format_name: str) -> dict[str, Any]:
            return repair_document(format_name, outcome, course.planner, dialogue)

        if not dialogue.human:
            print_json(document(options.format))
        own = {item.format for item in destinations} & {"json", JSON_SUMMARY, SAVED_PLAN}
        write_outputs(
            course.planner.diagnosis, options, destinations, {name: document(name) for name in own}
        )

    try:
        outcome = course.run(scope)
    except UsageError as error:
        fail(str(error), Exit.USAGE)
    except (RefusedError, ConnectionLostError, RemoteCallError, NoNodeAnswers) as error:
        if results := course.outcome.results:
            if undo := undo_line(course.outcome, dialogue):
                dialogue.say(undo)
            write_documents(course.outcome)
        if isinstance(error, NoNodeAnswers):
            raise
        fail(
            f"{'nothing more' if results else 'nothing'} was changed: {error}",
            Exit.CHANGE_FAILED if scope is Scope.FILES else Exit.INPUT,
        )
    code = _exit_code(outcome, course.planner, options, consent)
    if dialogue.human:
        print_ending(outcome, course.planner, dialogue, code)
    else:
        for line in left_out_lines(outcome, dialogue):
            dialogue.say(line)
        if outcome.why_no_changes and outcome.shown:
            dialogue.say(f"nothing was changed: {outcome.why_no_changes}")
    write_documents(outcome)
    sys.exit(code)


def _exit_code(
    outcome: RepairOutcome, planner: RepairPlanner, options: Options, consent: Consent
) -> int:
    if outcome.failed or outcome.missed or outcome.is_interrupted:
        return Exit.CHANGE_FAILED
    code = Exit.CLEAN if consent.approved else exit_code(planner.diagnosis.report, options)
    # Pacemaker may have restarted a service that failed after its start, so that no finding remains.
    has_failed = any(result.has_failed_start for result in outcome.results)
    return Exit.CHANGE_FAILED if has_failed and code == Exit.CLEAN else code


def with_saved_plans(
    consent: Consent, options: Options, destinations: Sequence[Destination], approve: str | None
) -> Consent:
    """Returns the consent with the plan that the run saves or applies, and with its format."""
    return consent._replace(
        prints_json=options.format != "human",
        plan_file=next((item.file for item in destinations if item.format == SAVED_PLAN), ""),
        approved=None if approve is None else _read_approved(approve, destinations),
    )


def _read_approved(path: str, destinations: Sequence[Destination]) -> SavedPlan:
    try:
        if any(item.existing and os.path.samefile(item.file, path) for item in destinations):
            fail(f"--output would overwrite the plan {path}", Exit.USAGE)
        with open(path, "rb") as file:
            return read_plan(file.read(MAX_BYTES + 1))
    except OSError as error:
        fail(f"cannot read the plan {path}: {error.strerror}", Exit.USAGE)
    except ValueError as error:
        fail(f"cannot use the plan {path}: {error}", Exit.USAGE)


def make_planner(
    options: Options, scope: Scope, on: Sequence[str], dialogue: RepairDialogue
) -> RepairPlanner:
    """Diagnoses the nodes, and returns a planner for them."""
    nodes = None if scope.is_local else on
    collector = Collector(dialogue.report_options, nodes, also_intrusive=_SERVICE_CHECKS)
    full_collector = Collector(options._replace(select=())) if options.select else collector
    diagnosis = collector.poll(progress=True)
    request = PlanRequest(
        scope,
        parse_targets(options.target),
        has_selection=bool(options.select),
        with_infos=dialogue.report_options.verbose,
    )
    return RepairPlanner(request, diagnosis, collector, full_collector, dialogue)
