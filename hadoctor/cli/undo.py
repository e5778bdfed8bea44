"""`hadoctor undo`: lists and undoes repairs."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from typing import Annotated

import typer

from hadoctor.cli.all_nodes import poll_all_nodes, say_unreachable
from hadoctor.cli.dialogue import Dialogue
from hadoctor.cli.exit import Exit, fail, say, warn_ineffective
from hadoctor.cli.login_scope import opens_logins_with
from hadoctor.cli.options import DEFAULT_OPTIONS, AllNodes, On, Yes
from hadoctor.cli.pipes import ignore_broken_pipes
from hadoctor.cli.progress import progress_paused, showing_progress
from hadoctor.cli.prompts import ask_cluster_name
from hadoctor.collect.inputs.node_subjects import find_node_subject, node_subjects
from hadoctor.collect.inputs.snapshot import CIB, CONF, NodeText
from hadoctor.collect.probe.configuration import stored_configurations
from hadoctor.collect.probe.local_releases import with_installed_releases
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.node import probe_configurations
from hadoctor.collect.remote.survey import NodeResult, Survey
from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import instruction, prefixed, rewritten, sh
from hadoctor.engine.withholding import withheld_values, without_values
from hadoctor.facts import Facts
from hadoctor.repair.apply.sessions import local_access, read_history
from hadoctor.repair.observe.run_record import RolloutRun
from hadoctor.repair.on_node.journal import Journal, JournalEntry
from hadoctor.repair.on_node.rollback import list_entries
from hadoctor.repair.operations import REAL_OPERATIONS
from hadoctor.repair.permit.consent import StopConsent
from hadoctor.repair.permit.operator import UsageError
from hadoctor.repair.undo import PlannedUndo, UndoOutcome, UndoRun, UndoState, must_ask
from hadoctor.repair.undo_items import UndoItem, undo_items
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.report.change import change_lines, question
from hadoctor.report.ending import Ending, ending_lines
from hadoctor.report.terminal import print_text, write_terminal
from hadoctor.report.text import printable
from hadoctor.report.undo import undo_change, undo_ending
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS


@opens_logins_with("all_", "on")
def undo(
    repair_ids: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[ID]...",
            show_default=False,
            help="The repairs to undo, in this order (default: the latest that can be undone).",
        ),
    ] = None,
    all_: AllNodes = False,
    on: On = None,
    list_: Annotated[bool, typer.Option("--list", help="List all repairs.")] = False,
    yes: Yes = False,
    stop_cluster: Annotated[
        str | None,
        typer.Option(
            "--stop-cluster",
            metavar="NAME",
            help="With --all or --on: allow stopping the cluster with this name on all nodes at once.",
        ),
    ] = None,
) -> None:
    if stop_cluster is not None and not (all_ or on):
        fail("--stop-cluster needs --all or --on", Exit.USAGE)
    if not (all_ or on) and os.geteuid() != 0:
        fail("only root can read the journal of repairs", Exit.INPUT)
    warn_ineffective(
        {
            "ID with --list": list_ and bool(repair_ids),
            "--yes with --list": list_ and yes,
            "--stop-cluster with --list": list_ and stop_cluster is not None,
        }
    )
    if list_:
        ignore_broken_pipes()

    nodes = on or ([] if all_ else None)
    dialogue = _UndoDialogue(nodes)
    done: list[UndoOutcome] = []
    try:
        if list_:
            _list_repairs(dialogue)
        else:
            chosen: Sequence[str | None] = repair_ids or (None,)
            for number, repair_id in enumerate(chosen, 1):
                later = (repair_ids or [])[number:]
                done.append(
                    _undo_repair(
                        dialogue, repair_id, stop_cluster, yes=yes, earlier=done, later=later
                    )
                )
    except UsageError as error:
        fail(error.args[0], Exit.USAGE)
    except RefusedError as error:
        extent = "nothing more" if done else "nothing"
        why = rewritten(error.args[0], dialogue.withheld.mask)
        fail(prefixed(f"{extent} was undone: ", why), Exit.CHANGE_FAILED)


def _list_repairs(dialogue: _UndoDialogue) -> None:
    if dialogue.on is None:
        dialogue.begin_on_this_node()
        shares = [run for run in _local_runs() if run.rollout.peers]
        for item in undo_items({"": list_entries(Journal())}, shares):
            dialogue.say(str(item))
        return
    survey = dialogue.begin_on_all_nodes()
    with showing_progress("reading the journals"):
        journals, changes, failures = read_history(survey.node_results)
    for item in undo_items(journals, changes):
        dialogue.say(str(item))
    say_unreachable(survey.unreachable)
    for name, why in failures.items():
        say(printable(f"{name}: {why}"))
    if survey.unreachable or failures:
        sys.exit(Exit.INPUT)


def _undo_repair(
    dialogue: _UndoDialogue,
    repair_id: str | None,
    cluster_to_stop: str | None,
    *,
    yes: bool,
    earlier: Sequence[UndoOutcome] = (),
    later: Sequence[str] = (),
) -> UndoOutcome:
    """Undoes a repair, or raises RefusedError or UsageError. `cluster_to_stop` is the name of the cluster, if
    it may be stopped on all nodes at once. `earlier` has the outcomes of this run so far, and `later` the IDs
    that are to follow."""
    ask = must_ask(dialogue, yes=yes)
    if dialogue.on is None:
        dialogue.begin_on_this_node()
        sessions = REAL_OPERATIONS.lock(
            (), local_access(os.uname().nodename, with_installed_releases(DEFAULT_TARGETS))
        )
        consent, unreachable = None, []
    else:
        survey = dialogue.begin_on_all_nodes()
        say_unreachable(survey.unreachable)
        unreachable = [node.name for node in survey.unreachable]
        consent = StopConsent(
            {result.name: _node_facts(result) for result in survey.node_results}, cluster_to_stop
        )
        with showing_progress("locking the nodes"):
            sessions = REAL_OPERATIONS.lock(survey.node_results, None)
    with sessions:
        outcome = UndoRun(sessions, consent, dialogue, REAL_OPERATIONS, ask=ask).undo(
            repair_id, unreachable
        )
        _print_result(outcome, dialogue)
        # The way back from an outage must not wait for the next undo.
        if outcome.outages or outcome.failed_services or not (later and outcome.succeeded):
            dialogue.print_ending(outcome, earlier, () if outcome.succeeded else later)
    if not outcome.succeeded:
        sys.exit(Exit.FINDINGS if outcome.state is UndoState.DECLINED else Exit.CHANGE_FAILED)
    return outcome


class _UndoDialogue(Dialogue):
    """The operator of an undo, on the terminal. `on` has the values of --on; it is empty for --all, and None
    for this node alone."""

    ask_cluster_name = staticmethod(ask_cluster_name)
    progress = staticmethod(showing_progress)

    def __init__(self, on: Sequence[str] | None) -> None:
        super().__init__(DEFAULT_OPTIONS._replace(color="never"))
        self.on = on
        self._node_options = [] if on is None else ["--on", ",".join(on)] if on else ["--all"]

    def begin_on_this_node(self) -> None:
        """Learns which values to withhold, and warns about unfinished changes of the whole cluster."""
        self.withheld = withheld_values((), stored_configurations(Machine()))
        for run in _local_runs():
            if run.is_unfinished and not run.rollout.peers:
                text = f"a change of the whole cluster may be unfinished: {run.title}; to undo it"
                self.warn(instruction(text, sh("hadoctor undo --all {}", run.identity)))

    def begin_on_all_nodes(self) -> Survey:
        """Reads the configurations of the nodes, and learns from them which values to withhold."""
        survey = poll_all_nodes(self.on or [], poll=probe_configurations)
        texts = (
            result.node.texts.get(name) for result in survey.node_results for name in (CIB, CONF)
        )
        self.withheld = withheld_values(
            (), [Source(*text) for text in texts if isinstance(text, NodeText)]
        )
        return survey

    def undo_command(self, word: str) -> str:
        return as_typed(sh("hadoctor undo {}", [*self._node_options, word]))

    @property
    def fix_command(self) -> str:
        return self._diagnose_command("--fix")

    def _diagnose_command(self, *words: str) -> str:
        return as_typed(sh("hadoctor {}", ["diagnose", *self._node_options, *words]))

    def can_be_asked(self) -> bool:
        return sys.stdin.isatty() and sys.stdout.isatty()

    def tell_planned(self, planned: PlannedUndo, is_asked: bool) -> None:
        change = without_values(undo_change(planned), self.withheld)
        write_terminal(change_lines(change, is_asked=is_asked), sys.stdout)
        sys.stdout.flush()

    def confirm_undo(self, planned: PlannedUndo) -> bool:
        return self.ask(question([undo_change(planned)]))

    def tell_step(self, text: str) -> None:
        with progress_paused():
            self.say(f"  {text}")

    def tell_recovered(self, node: str, entry: JournalEntry) -> None:
        where = f" on {node}" if self._node_options else ""
        self.say(f"interrupted{where}, now {entry.state.value}: {entry.title}")

    def tell_unreachable(self, node: str, why: str) -> None:
        self.warn(f"{node}: {why}")

    def tell_irreversible(self, item: UndoItem) -> None:
        text = f"cannot be undone: {item.description} ({item.lasting_effects})"
        print_text(printable(self.withheld.mask(text)), sys.stderr)

    def print_ending(
        self, outcome: UndoOutcome, earlier: Sequence[UndoOutcome], untried: Sequence[str]
    ) -> None:
        ending = undo_ending(
            outcome,
            earlier,
            untried,
            diagnose_command=self._diagnose_command(),
            fix_command=self.fix_command,
        )
        ending = without_values(ending, self.withheld)
        if outcome.regressions:
            # A script that only keeps the errors must learn of the harm.
            write_terminal(ending_lines(Ending(state=ending.state)), sys.stderr)
            ending = ending._replace(state=())
        write_terminal(ending_lines(ending), sys.stdout)
        sys.stdout.flush()


def _print_result(outcome: UndoOutcome, dialogue: Dialogue) -> None:
    description = outcome.item.description
    match outcome.state:
        case UndoState.UNDONE:
            dialogue.say(f"undone: {description}")
        case UndoState.ALREADY_UNDONE:
            dialogue.say(f"already undone: {description}")
        case UndoState.PARTLY_UNDONE:
            dialogue.warn(f"partly undone: {description}; not undone: {outcome.why}")
        case UndoState.FAILED:
            dialogue.warn(f"could not be undone: {outcome.why}")
        case UndoState.LOST:
            dialogue.warn(f"{outcome.why}; if the node has begun the undo, it will finish it")


def _local_runs() -> Sequence[RolloutRun]:
    try:
        return REAL_OPERATIONS.read_local_runs()
    except RefusedError as error:
        say(f"not checked: the changes of the whole cluster ({error})")
        return ()


def _node_facts(result: NodeResult) -> Facts:
    return find_node_subject(node_subjects(result.node, DEFAULT_TARGETS)).facts
