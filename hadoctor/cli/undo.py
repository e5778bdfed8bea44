"""`hadoctor undo`: lists and undoes repairs."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Annotated, NamedTuple

import typer

from hadoctor.cli.all_nodes import poll_all_nodes, say_unreachable
from hadoctor.cli.exit import Exit, fail, say, warn_ineffective
from hadoctor.cli.options import AllNodes, On, Yes
from hadoctor.cli.output import ignore_broken_pipes
from hadoctor.cli.repair_job import StopConsent
from hadoctor.cli.terminal import (
    ask_yes_or_no,
    progress_paused,
    showing_progress,
)
from hadoctor.collect.inputs.snapshot import subjects
from hadoctor.collect.probe.local_releases import with_installed
from hadoctor.collect.probe.node import probe_configurations
from hadoctor.collect.remote.connection import LostError
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.command import sh
from hadoctor.facts import Facts
from hadoctor.facts.subject import Subject
from hadoctor.phrase import PREDICTION_HEADING, listed
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.executor import EntryInfo, list_entries
from hadoctor.repair.gate import Gate
from hadoctor.repair.health import Approval, Baseline, describe_losses
from hadoctor.repair.jobs import stops_cluster
from hadoctor.repair.journal import EntryState, Journal, Unreadable
from hadoctor.repair.prediction import Prediction
from hadoctor.repair.rollout.actions import RolloutRun, RunState, merge_records
from hadoctor.repair.rollout.run import predict_undo, read_runs, undo_run
from hadoctor.repair.rollout.store import Store
from hadoctor.repair.sessions import Sessions, local_access, read_history, read_journal
from hadoctor.repair.status import refuse_any
from hadoctor.repair.step import CuredSymptom, Status
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable
from hadoctor.target import DEFAULTS


def undo(
    identity: Annotated[
        str | None,
        typer.Argument(
            metavar="[ID]", help="ID of the repair (default: the latest that can be undone)."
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
            "ID with --list": list_ and identity is not None,
            "--yes with --list": list_ and yes,
            "--stop-cluster with --list": list_ and stop_cluster is not None,
        }
    )
    if list_:
        ignore_broken_pipes()

    nodes = on or ([] if all_ else None)
    try:
        if list_:
            list_repairs(nodes)
        else:
            undo_repair(nodes, identity, stop_cluster, yes=yes)
    except RefusedError as error:
        fail(f"nothing was undone: {printable(str(error))}", Exit.UNDONE)


# What `hadoctor undo` lists and chooses from: the repairs of nodes, and the changes of a whole cluster.


class UndoItem(NamedTuple):
    """A repair of one node, or a change of the whole cluster."""

    identity: str
    """The ID of the repair or change, which begins with a timestamp."""
    title: str
    state: str
    node: str = ""
    """The node of the repair. It is empty for this node, and for the whole cluster."""
    notes: str = ""
    """Remarks for the list, such as why the repair has failed."""
    in_effect: bool = True
    """Whether the repair is still applied, fully or in part."""
    lasting_effects: str = ""
    """The effects that remain, if no part of the repair can be undone."""
    unreadable: bool = False
    """Whether its entry in the journal cannot be read."""
    cures: tuple[CuredSymptom, ...] = ()
    """The findings that the repair has cured."""

    @property
    def name(self) -> str:
        """Returns the ID with its node, as IDs are unique only on their node."""
        return f"{self.node}:{self.identity}" if self.node else self.identity

    @property
    def description(self) -> str:
        """Returns the title with the node."""
        place = f" on {self.node}" * bool(self.node)
        return self.title.removesuffix(place) + place

    def __str__(self) -> str:
        return f"{self.name}  {self.state:<8}  {self.title}" + f" ({self.notes})" * bool(self.notes)


def item_from_journal(record: EntryInfo | Unreadable, node: str = "") -> UndoItem:
    if isinstance(record, Unreadable):
        return UndoItem(
            record.identity, f"cannot be read: {record.why}", "unknown", node, unreadable=True
        )
    entry, reversibility = record.entry, record.reversibility
    irreversible = not entry.state.is_unfinished and not reversibility.is_possible
    # A journal of an older release may list a repair as undone although it cannot be undone.
    state = EntryState.KEPT if irreversible and entry.state is EntryState.UNDONE else entry.state
    return UndoItem(
        entry.identity,
        entry.title,
        state.value,
        node,
        "; ".join(filter(None, ("cannot be undone" if irreversible else "", entry.why))),
        entry.state in (EntryState.KEPT, EntryState.STUCK),
        "" if reversibility.is_possible else "; ".join(reversibility.lasting_effects),
        cures=entry.cures,
    )


def choose_item(
    items: Sequence[UndoItem], identity: str | None, how_to_list: str, *, is_local: bool
) -> tuple[UndoItem, bool]:
    """Returns the item to undo, and whether newer ones were skipped because they cannot be undone. `items`
    are sorted oldest first. Ends the program if there is none."""
    if identity is None:
        candidates = [item for item in items if item.in_effect]
        if not candidates:
            elsewhere = " on this node; for all nodes, add --all" if is_local else ""
            fail(f"there is no repair to undo{elsewhere}", Exit.USAGE)
    else:
        candidates = [item for item in items if identity in (item.name, item.identity)]
        if not candidates:
            fail(f"unknown repair {identity!r}; to list all repairs: {how_to_list}", Exit.USAGE)
        if candidates[1:]:
            names = " or ".join(item.name for item in candidates)
            fail(f"several nodes have a repair with this ID: use {printable(names)}", Exit.USAGE)
    for number, item in enumerate(reversed(candidates)):
        if item.unreadable:
            # The user means this repair: undoing an older one instead would be a surprise.
            fail(f"nothing was undone: {printable(f'{item.name} {item.title}')}", Exit.UNDONE)
        if not item.lasting_effects:
            return item, number > 0
        text = f"cannot be undone: {item.description} ({item.lasting_effects})"
        print_text(printable(text), sys.stderr)
    sys.exit(Exit.UNDONE)


def report_outcome(
    item: UndoItem, why: str, worse: Sequence[str], *, undone: bool, skipped: bool
) -> None:
    """Prints the outcome of an undo, and exits with an error if it is incomplete. `why` says what was not
    undone. `worse` has the unpredicted ways in which the cluster is now worse off. `skipped` says whether
    newer repairs were skipped."""
    if worse:
        say(printable(f"the cluster is not as before: {'; '.join(worse)}; run 'hadoctor diagnose'"))
    if not undone:
        fail(f"could not be undone: {printable(why)}", Exit.UNDONE)
    if why:
        fail(
            f"partly undone: {printable(item.description)}; not undone: {printable(why)}",
            Exit.UNDONE,
        )
    print_line(f"undone: {item.description}")
    if skipped or worse:
        sys.exit(Exit.UNDONE)


def print_line(text: str) -> None:
    print_text(printable(text), flush=True)


# Lists and undoes the repairs of this node or of all nodes, and the changes of the whole cluster.

_TIMESTAMP_LENGTH = len("20250101T000000Z")
"""The length of the timestamp with which all IDs begin."""


def list_repairs(on: Sequence[str] | None) -> None:
    """Prints all repairs. `on` has the values of --on; it is empty for --all, and None for this node
    alone."""
    if on is None:
        _warn_of_unfinished_runs()
        for item in _sorted_items({"": list_entries(Journal())}, ()):
            print_line(str(item))
        return
    survey = poll_all_nodes(on, poll=probe_configurations)
    with showing_progress("reading the journals"):
        journals, changes, failures = read_history(survey.node_results)
    for item in _sorted_items(journals, changes):
        print_line(str(item))
    say_unreachable(survey.unreachable)
    for name, why in failures.items():
        say(printable(f"{name}: {why}"))
    if survey.unreachable or failures:
        sys.exit(Exit.INPUT)


def undo_repair(
    on: Sequence[str] | None, identity: str | None, stop: str | None, *, yes: bool
) -> None:
    """Undoes a repair, or raises RefusedError. `stop` is the name of the cluster, if it may be stopped on
    all nodes at once."""
    if on is None:
        _warn_of_unfinished_runs()
        access = local_access(os.uname().nodename, with_installed(DEFAULTS))
        with Sessions(here=access) as sessions:
            refuse_any(sessions.unreachable.values())
            _UndoRun(sessions, [], ask=not yes and sys.stdin.isatty()).undo(identity, ())
        return
    if not yes and not sys.stdin.isatty():
        fail("nothing was undone: there is no terminal to ask; use --yes", Exit.USAGE)
    survey = poll_all_nodes(on, poll=probe_configurations)
    say_unreachable(survey.unreachable)
    consent = StopConsent(
        {result.name: _node_facts(result) for result in survey.node_results}, stop
    )
    with showing_progress("locking the nodes"):
        sessions = Sessions(survey.node_results)
    with sessions:
        undoer = _UndoRun(
            sessions, ["--on", ",".join(on)] if on else ["--all"], ask=not yes, consent=consent
        )
        undoer.undo(identity, [node.name for node in survey.unreachable])


class _UndoRun:
    """One run of `hadoctor undo`. `options` are the words of the command line that name the nodes. They are
    empty without --all and --on; a rollout (a change of the whole cluster) cannot be undone then."""

    def __init__(
        self,
        sessions: Sessions,
        options: list[str],
        *,
        ask: bool,
        consent: StopConsent | None = None,
    ) -> None:
        self._sessions, self._options, self._ask, self._consent = sessions, options, ask, consent

    def undo(self, identity: str | None, unreachable: Sequence[str]) -> None:
        """Undoes the change with this ID; without one, an unfinished run or else the latest change."""
        sessions, how_to_list = self._sessions, sh("hadoctor undo {} --list", self._options)
        journals = {}
        for name, session in sessions.items():
            where = f" on {name}" * bool(self._options)
            # `recovered` has the interrupted repairs that opening the session has tried to roll back.
            for entry in session.recovered:
                print_line(f"interrupted{where}, now {entry.state.value}: {entry.title}")
            # A node whose connection is lost counts as unreachable.
            with suppress(LostError):
                # Without --all or --on, the key is empty, so that the IDs are shown without a node.
                journals[name if self._options else ""] = read_journal(session.connection)
        runs_by_id = {run.identity: run for run in read_runs(sessions)} if self._options else {}
        for name, why in sessions.unreachable.items():
            say(printable(f"{name}: {why}"))
        # An unfinished run comes first even if it is not the latest, as it blocks all changes to the
        # cluster.
        identity = identity or next(
            (run.identity for run in runs_by_id.values() if run.is_unfinished), None
        )
        if identity is None and (missing := [*unreachable, *sessions.unreachable]):
            why = f"the latest repair may be on {listed(missing)}, so name one: {how_to_list}"
            raise RefusedError(why)
        item, skipped = choose_item(
            _sorted_items(journals, runs_by_id.values()),
            identity,
            how_to_list,
            is_local=not self._options,
        )
        # Repairs and rollouts use the same word for this state.
        if item.state == RunState.UNDONE.value:
            print_line(f"already undone: {item.description}")
        elif item.identity in runs_by_id:
            self._undo_rollout(item, runs_by_id[item.identity], skipped=skipped)
        else:
            self._undo_repair(item, skipped=skipped)

    def _undo_repair(self, item: UndoItem, *, skipped: bool) -> None:
        access, node = self._sessions.access, item.node or next(iter(self._sessions))
        try:
            commands = self._sessions[node].undo_commands(item.identity)
        except LostError as error:
            raise RefusedError(f"{node}: {error}") from error
        prediction = Gate(access, access.routes).undo(node, item.cures, commands)
        self._confirm(item.description, prediction)
        if self._ask:
            # The cluster may have changed while the user was answering, so the prediction is repeated.
            refuse_any(Gate(access, access.routes).undo(node, item.cures, commands).objections)
        # The baseline records the health of the cluster. Afterwards it gives the losses (the ways in which
        # the cluster is worse off) beyond the predicted ones, which the user has approved.
        baseline = Baseline(access, _print_step)
        with showing_progress("undoing"):
            result = self._sessions[node].undo(item.identity)
        if result.status is Status.UNCHANGED:
            raise RefusedError(result.why)
        if result.status is Status.LOST:
            why = printable(f"{node}: {result.why}")
            fail(f"{why}; the node finishes an undo that it has begun", Exit.UNDONE)
        worse = describe_losses(baseline.losses(Approval(prediction.disruption, prediction.losses)))
        report_outcome(
            item, result.why, worse, undone=result.status is Status.UNDONE, skipped=skipped
        )

    def _undo_rollout(self, item: UndoItem, run: RolloutRun, *, skipped: bool) -> None:
        prediction, disruption = predict_undo(run, self._sessions), run.rollout.disruption
        if prediction.disruption > disruption and not (self._ask or run.is_unfinished):
            why = f"it disrupts more than the repair did, so it needs a confirmation: {prediction.lines[-1]}"
            refuse_any((*prediction.objections, why))
        disruption = max(disruption, prediction.disruption)
        self._confirm(f"{item.description} (disruption: {disruption.word})", prediction)
        if self._consent and stops_cluster(run.rollout):
            refuse_any(filter(None, [self._consent.refusal(yes=not self._ask)]))
        baseline = Baseline(self._sessions.access, _print_step)
        outcome = undo_run(
            run, self._sessions, Approval(disruption, prediction.losses), _print_step
        )
        if outcome.state is RunState.REFUSED:
            raise RefusedError(outcome.why)
        worse = describe_losses(
            baseline.losses(Approval(disruption, frozenset(prediction.lasting_losses)))
        )
        report_outcome(
            item, outcome.why, worse, undone=outcome.state is RunState.UNDONE, skipped=skipped
        )

    def _confirm(self, description: str, prediction: Prediction) -> None:
        """Shows the prediction, and asks the user if necessary. Raises RefusedError if the prediction has
        objections, and exits if the answer is no."""
        refuse_any(prediction.objections)
        for line in (
            (PREDICTION_HEADING, *(f"  {line}" for line in prediction.lines))
            if prediction.lines
            else ()
        ):
            print_line(line)
        if self._ask and not ask_yes_or_no(f"undo: {printable(description)}?"):
            sys.exit(Exit.FINDINGS)


@progress_paused()
def _print_step(text: str) -> None:
    print_line(f"  {text}")


def _warn_of_unfinished_runs() -> None:
    """Warns about each change of the whole cluster that this node has recorded as unfinished."""
    with suppress(RefusedError):
        for run in merge_records({"": Store().records()}):
            if run.is_unfinished:
                hint = sh("to undo it: hadoctor undo --all {}", run.identity)
                say(f"a change of the whole cluster may be unfinished: {run.title}; {hint}")


def _sorted_items(
    journals: Mapping[str, Sequence[EntryInfo | Unreadable]], changes: Iterable[RolloutRun]
) -> list[UndoItem]:
    """Returns the repairs and the changes of the cluster, oldest first as far as the clocks of the nodes
    agree."""
    items = [
        item_from_journal(entry, name) for name in sorted(journals) for entry in journals[name]
    ]
    for run in changes:
        state = "unfinished" if run.is_unfinished else run.state.value
        # `doubt` says why the run must not be resumed or undone, if there is such a reason.
        notes, in_effect = run.doubt or run.why, run.state is not RunState.UNDONE
        items.append(UndoItem(run.identity, run.title, state, notes=notes, in_effect=in_effect))
    return sorted(items, key=lambda item: item.identity[:_TIMESTAMP_LENGTH])


def _node_facts(result: NodeResult) -> Facts:
    # `subjects` yields the node's corosync.conf, its CIB, and last the node itself.
    *_, node_subject = subjects(result.node, DEFAULTS)
    assert isinstance(node_subject, Subject)
    return node_subject.facts
