"""`diagnose --fix` and `--fix-cluster`: starts the repair loop, and turns its outcome into an exit code."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from typing import NoReturn

from hadoctor.cli.collector import Collector
from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.exit_code import exit_code
from hadoctor.cli.options import Options
from hadoctor.cli.output import write_outputs
from hadoctor.cli.repair_conclusion import print_conclusion
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.report_options import parse_outputs
from hadoctor.cli.targets import parse_targets
from hadoctor.repair.consent import Consent
from hadoctor.repair.jobs import Scope
from hadoctor.repair.loop import RepairLoop
from hadoctor.repair.operations import REAL_OPERATIONS
from hadoctor.repair.operator import UsageError
from hadoctor.repair.planning import PlanRequest, RepairPlanner
from hadoctor.repair.refusal import RefusedError


def run_repairs(options: Options, scope: Scope, on: Sequence[str], consent: Consent) -> NoReturn:
    """Runs the repairs and exits. `on` has the values of --on."""
    destinations = parse_outputs(options)
    if options.format not in ("human", "json"):
        fail(f"--fix supports the formats human and json, not {options.format}", Exit.USAGE)
    dialogue = RepairDialogue(options, scope, on)
    planner = make_planner(options, scope, on, dialogue)
    try:
        loop = RepairLoop(planner, consent, dialogue, REAL_OPERATIONS)
    except UsageError as error:
        fail(str(error), Exit.USAGE)
    try:
        dialogue.begin(planner.diagnosis)
        with planner.access() as access:
            outcome = loop.run(access, is_root=os.geteuid() == 0)
            print_conclusion(outcome, planner, access, dialogue)
    except RefusedError as error:
        extent = "nothing more" if loop.results else "nothing"
        fail(
            f"{extent} was changed: {error}",
            Exit.CHANGE_FAILED if scope is Scope.FILES else Exit.INPUT,
        )
    if destinations:
        write_outputs(planner.diagnosis, options, destinations)
    sys.exit(Exit.CHANGE_FAILED if outcome.failed else exit_code(planner.diagnosis.report, options))


def make_planner(
    options: Options, scope: Scope, on: Sequence[str], dialogue: RepairDialogue
) -> RepairPlanner:
    """Diagnoses the nodes, and returns a planner for them."""
    collector = Collector(dialogue.report_options, None if scope is Scope.NODE else on)
    full_collector = Collector(options._replace(select=())) if options.select else collector
    diagnosis = collector.poll(progress=True)
    request = PlanRequest(
        scope,
        parse_targets(options.target),
        has_selection=bool(options.select),
        with_infos=dialogue.report_options.verbose,
    )
    return RepairPlanner(request, diagnosis, collector, full_collector, dialogue)
