"""`hadoctor drill`: tests failover on the running cluster, and measures it."""

from __future__ import annotations

import contextlib
import os
import sys
from typing import TYPE_CHECKING, Annotated, Any, NoReturn

import typer

from hadoctor.cli.dialogue import Dialogue
from hadoctor.cli.exit import Exit, fail, warn_ineffective
from hadoctor.cli.login_scope import opens_logins
from hadoctor.cli.options import (
    DEFAULT_OPTIONS,
    Color,
    ConfigFile,
    Ignore,
    Options,
    Yes,
    format_option,
)
from hadoctor.engine.withholding import values_of_cib
from hadoctor.phrase import quoted

if TYPE_CHECKING:
    from hadoctor.collect.probe.world import World
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.repair.drill.drill_outcome import DrillOutcome
    from hadoctor.repair.drill.drill_permission import DrillPlan, Objections
    from hadoctor.repair.drill.drill_start import DrillRequest

DEFAULT_SETTLE_SECONDS = 120.0
PLANNED_SETTLE_SECONDS = 600.0
MAX_SETTLE_SECONDS = 3600.0
FORMATS = ("human", "json")


@opens_logins
def drill(
    node: Annotated[
        str | None,
        typer.Argument(
            metavar="[NODE]", help="Node to put in standby (default: the one with the virtual IP)."
        ),
    ] = None,
    on: Annotated[
        list[str] | None,
        typer.Option(
            "--on",
            metavar="[USER@]NODE,...",
            help="Run the drill from any computer, over SSH. Use your SSH names for the nodes:"
            " --on admin@n1,admin@n2.",
        ),
    ] = None,
    dry_run: Annotated[
        bool,
        typer.Option(
            "--dry-run",
            help="Only check the nodes, run the health checks, and show the prediction.",
        ),
    ] = False,
    keep_standby: Annotated[
        bool,
        typer.Option(
            "--keep-standby",
            help="Move all resources off the node for planned work (default: this node, or the one"
            " in --on). It will stay in standby if the services work on the other nodes.",
        ),
    ] = False,
    yes: Yes = False,
    allow_down: Annotated[
        bool,
        typer.Option(
            "--allow-down", help="Proceed even if some resources would be down during the test."
        ),
    ] = False,
    limit: Annotated[
        float | None,
        typer.Option(
            "--limit",
            metavar="SECONDS",
            help="How long to wait for the cluster to settle, in each direction (default: 120, or"
            " 600 with --keep-standby).",
        ),
    ] = None,
    format_: Annotated[str, format_option(FORMATS)] = DEFAULT_OPTIONS.format,
    ignore: Ignore = None,
    config: ConfigFile = None,
    color: Color = DEFAULT_OPTIONS.color,
) -> None:
    if format_ not in FORMATS:
        fail(f"drill supports the formats human and json, not {format_!r}", Exit.USAGE)
    if limit is None:
        limit = PLANNED_SETTLE_SECONDS if keep_standby else DEFAULT_SETTLE_SECONDS
    if not 1 <= limit <= MAX_SETTLE_SECONDS:
        fail(f"--limit takes 1 to {MAX_SETTLE_SECONDS:g} seconds", Exit.USAGE)
    if color not in ("auto", "always", "never"):
        fail(f"--color takes auto, always or never, not {color!r}", Exit.USAGE)
    warn_ineffective({"--yes with --dry-run": yes and dry_run})
    options = Options(
        paths=(),
        format=format_,
        ignore=tuple(ignore or ()),
        color=color,
        config=config,
        is_for_this_node=not on,
    )
    from hadoctor.cli.all_nodes import parse_destinations
    from hadoctor.collect.remote.kept_agents import KEPT_AGENTS
    from hadoctor.repair.drill.drill_start import DrillRequest

    request = DrillRequest(
        node=node,
        limit=limit,
        dry_run=dry_run,
        yes=yes,
        allow_down=allow_down,
        ignore=options.ignore,
        keep_standby=keep_standby,
    )
    with KEPT_AGENTS.keeping():
        _run(options, request._replace(on=tuple(parse_destinations(on or ()))))


def _run(options: Options, request: DrillRequest) -> NoReturn:
    from hadoctor.repair.drill.drill_permission import Objections
    from hadoctor.repair.drill.drill_start import NotReadyError, start_drill
    from hadoctor.repair.permit.operator import UsageError

    dialogue = _DrillDialogue(options)
    prepare = _prepare_remotely if request.on else _prepare_here
    try:
        world, plan, objections = prepare(options, request)
        dialogue.withheld = values_of_cib(plan.examination.cluster.situation.cib)
        dialogue.show_preview(plan, objections, request)
        result = start_drill(world, plan, objections, request, dialogue, is_root=os.geteuid() == 0)
    except NotReadyError as error:
        fail(dialogue.withheld.mask(str(error)), Exit.INPUT)
    except UsageError as error:
        fail(str(error), Exit.USAGE)
    if isinstance(result, Objections):
        dialogue.print_objections(plan, result)
        sys.exit(Exit.INPUT if result.refusals else Exit.FINDINGS if result.outages else Exit.CLEAN)
    dialogue.print_outcome(plan, result)
    sys.exit(_exit_code(result))


def _prepare_remotely(
    options: Options, request: DrillRequest
) -> tuple[World, DrillPlan, Objections]:
    from hadoctor.cli.all_nodes import NoNodeAnswers, say_unreachable
    from hadoctor.cli.collector import Collector
    from hadoctor.facts import Unknown
    from hadoctor.repair.drill.drill_start import connect_for_drill, prepare_drill

    collector = Collector(options, request.on, account=True, for_planned_work=True)

    def diagnose() -> Diagnosis | Unknown:
        try:
            return collector.poll()
        except NoNodeAnswers:
            return Unknown("no node answers")

    try:
        first = collector.poll()
    except NoNodeAnswers as error:
        say_unreachable(error.unreachable)
        raise
    if options.config:
        # The commands that the drill prints would be refused without the site's requests.
        first = first._replace(node_options=(*first.node_options, "--config", options.config))
    world = connect_for_drill(first.snapshots, request)
    return world, *prepare_drill(world, diagnose, request, first)


def _prepare_here(options: Options, request: DrillRequest) -> tuple[World, DrillPlan, Objections]:
    """Examines all nodes as --all does, or else this node alone."""
    from hadoctor.cli.all_nodes import NoNodeAnswers
    from hadoctor.cli.collector import Collector
    from hadoctor.collect.probe.machine import Machine
    from hadoctor.repair.drill.drill_start import prepare_drill

    collector = Collector(options, (), account=True, for_planned_work=True)

    def diagnose() -> Diagnosis:
        with contextlib.suppress(NoNodeAnswers):
            if (diagnosis := collector.poll()).snapshots.local_member_name:
                return diagnosis
        return Collector(options, account=True, for_planned_work=True).poll(progress=True)

    world = Machine()
    return world, *prepare_drill(world, diagnose, request)


class _DrillDialogue(Dialogue):
    """The operator of a drill, on the terminal."""

    def can_be_asked(self) -> bool:
        return sys.stdin.isatty() and sys.stdout.isatty() and self.human

    def confirm_standby(self, plan: DrillPlan) -> bool:
        from hadoctor.report.change import question
        from hadoctor.report.drill_change import drill_change

        return self.ask(question([drill_change(plan)]))

    def confirm_working(self, services: tuple[str, ...]) -> bool:
        self.say(f"hadoctor cannot tell whether clients can use {quoted(services)}. Test that now.")
        return self.ask("If you answer no, the services will move back. Does it work?")

    def tell_step(self, text: str) -> None:
        # The terminal may be gone; the drill continues to its end.
        with contextlib.suppress(OSError):
            self.say(text)

    def show_preview(self, plan: DrillPlan, objections: Objections, request: DrillRequest) -> None:
        from hadoctor.report.change import change_lines
        from hadoctor.report.drill_change import drill_change

        change = drill_change(plan, is_refused=any(objections))
        is_asked = self.can_be_asked() and not (request.yes or request.dry_run)
        self.show(change_lines(change, is_asked=is_asked))

    def print_objections(self, plan: DrillPlan, objections: Objections) -> None:
        from hadoctor.report.drill import unstarted_ending
        from hadoctor.report.ending import ending_lines

        reasons = [*objections.refusals, *objections.outages]
        if self.human:
            self.show(ending_lines(unstarted_ending(reasons)))
        else:
            self._print_json(plan, {"passed": None, "refused": reasons})

    def print_outcome(self, plan: DrillPlan, outcome: DrillOutcome) -> None:
        from hadoctor.report.drill import drill_ending, outcome_object
        from hadoctor.report.ending import ending_lines

        if self.human:
            self.show(ending_lines(drill_ending(outcome)))
        else:
            self._print_json(plan, outcome_object(outcome))

    def _print_json(self, plan: DrillPlan, fields: dict[str, Any]) -> None:
        from hadoctor.report.drill import preview_object

        preview = {
            "node": plan.node,
            "from": plan.runs_on,
            "expected": preview_object(plan),
            "not_examined": plan.examination.unexamined,
        }
        self.print_json({**preview, **fields})


def _exit_code(outcome: DrillOutcome) -> int:
    if outcome.refused:
        return Exit.INPUT
    if outcome.stuck or outcome.problems:
        return Exit.FINDINGS
    return Exit.CHANGE_FAILED if outcome.aborted else Exit.CLEAN
