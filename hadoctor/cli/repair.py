"""`diagnose --fix` and `--fix-cluster`: starts the repair loop, and turns its outcome into an exit code."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from typing import NoReturn

from hadoctor.cli.all_nodes import NoNodeAnswers
from hadoctor.cli.collector import Collector
from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_outputs
from hadoctor.cli.repair_conclusion import print_conclusion, print_document
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.repair_ending import print_ending, print_undo
from hadoctor.cli.repair_terminal import TerminalDialogue
from hadoctor.cli.report_options import parse_outputs
from hadoctor.cli.targets import parse_targets
from hadoctor.collect.remote.errors import ConnectionLostError, RemoteCallError
from hadoctor.repair.course import RepairCourse
from hadoctor.repair.operations import REAL_OPERATIONS
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.operator import UsageError
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.planning import PlanRequest, RepairPlanner
from hadoctor.repair.work.refusal import RefusedError


def run_repairs(options: Options, scope: Scope, on: Sequence[str], consent: Consent) -> NoReturn:
    """Runs the repairs and exits. `on` has the values of --on."""
    destinations = parse_outputs(options)
    if options.format not in ("human", "json"):
        fail(f"--fix supports the formats human and json, not {options.format}", Exit.USAGE)
    terminal = TerminalDialogue(options, scope, on)
    is_dialogue = terminal.human and consent.dialogue_with(terminal)
    dialogue = terminal if is_dialogue else RepairDialogue(options, scope, on)
    dialogue.with_all_steps |= consent.dry_run and not is_dialogue
    course = RepairCourse(
        lambda entered: make_planner(options, entered, on, dialogue),
        consent,
        dialogue,
        REAL_OPERATIONS,
        is_root=os.geteuid() == 0,
    )
    try:
        outcome = course.run(scope)
        if is_dialogue:
            print_ending(outcome, course.planner, terminal)
        else:
            print_conclusion(outcome, course.planner, dialogue)
    except UsageError as error:
        fail(str(error), Exit.USAGE)
    except (RefusedError, ConnectionLostError, RemoteCallError, NoNodeAnswers) as error:
        results = course.outcome.results
        if results and is_dialogue:
            print_undo(course.outcome, terminal)
        elif results and not dialogue.human:
            print_document(course.outcome, course.planner, dialogue)
        if isinstance(error, NoNodeAnswers):
            raise
        fail(
            f"{'nothing more' if results else 'nothing'} was changed: {error}",
            Exit.CHANGE_FAILED if scope is Scope.FILES else Exit.INPUT,
        )
    diagnosis = course.planner.diagnosis
    if destinations:
        write_outputs(diagnosis, options, destinations)
    sys.exit(Exit.CHANGE_FAILED if outcome.failed else exit_code(diagnosis.report, options))


def make_planner(
    options: Options, scope: Scope, on: Sequence[str], dialogue: RepairDialogue
) -> RepairPlanner:
    """Diagnoses the nodes, and returns a planner for them."""
    collector = Collector(dialogue.report_options, None if scope.is_local else on)
    full_collector = Collector(options._replace(select=())) if options.select else collector
    diagnosis = collector.poll(progress=True)
    request = PlanRequest(
        scope,
        parse_targets(options.target),
        has_selection=bool(options.select),
        with_infos=dialogue.report_options.verbose,
        can_ask=isinstance(dialogue, TerminalDialogue),
    )
    return RepairPlanner(request, diagnosis, collector, full_collector, dialogue)
