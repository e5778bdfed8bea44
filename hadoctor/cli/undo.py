"""`hadoctor undo`: lists and undoes repairs."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Annotated, NamedTuple

import typer

from hadoctor.cli.exit import Exit, fail, name_ineffective, say
from hadoctor.cli.options import AllNodes, On, Yes
from hadoctor.cli.output import outlast_reader
from hadoctor.cli.repair_job import StopConsent
from hadoctor.cli.terminal import ask_all, paused, say_unreachable, working, yes_or_no
from hadoctor.collect.inputs.snapshot import subjects
from hadoctor.collect.probe.local_releases import with_installed
from hadoctor.collect.probe.node import configurations
from hadoctor.collect.remote.connection import LostError
from hadoctor.collect.remote.survey import Visit
from hadoctor.command import sh
from hadoctor.facts import Facts
from hadoctor.facts.subject import Subject
from hadoctor.phrase import PREDICTS, listed
from hadoctor.repair import executor as journal_undo
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.executor import Listed
from hadoctor.repair.gate import Gate
from hadoctor.repair.health import Accepted, Baseline, described
from hadoctor.repair.jobs import stops_cluster
from hadoctor.repair.journal import Journal, State, Unreadable
from hadoctor.repair.prediction import Prediction
from hadoctor.repair.rollout.actions import Run, agreed
from hadoctor.repair.rollout.actions import State as ActionsState
from hadoctor.repair.rollout.run import predict_undo, runs, take_back
from hadoctor.repair.rollout.store import Store
from hadoctor.repair.sessions import Sessions, listing, stored, this_machine
from hadoctor.repair.status import refuse
from hadoctor.repair.step import Status, Symptom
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
    name_ineffective(
        {
            "ID with --list": list_ and identity is not None,
            "--yes with --list": list_ and yes,
            "--stop-cluster with --list": list_ and stop_cluster is not None,
        }
    )
    if list_:
        outlast_reader()

    nodes = on or ([] if all_ else None)
    try:
        if list_:
            list_repairs(nodes)
        else:
            undo_repair(nodes, identity, stop_cluster, yes=yes)
    except RefusedError as error:
        fail(f"nothing was undone: {printable(str(error))}", Exit.UNDONE)


# What `hadoctor undo` lists and chooses from: the repairs of nodes, and the changes of a whole cluster.


class Item(NamedTuple):
    """A repair of one node, or a change of the whole cluster."""

    identity: str
    title: str
    state: str
    node: str = ""
    """The node of the repair. It is empty for this node, and for the whole cluster."""
    notes: str = ""
    in_effect: bool = True
    lasting: str = ""
    """The effects that remain, if no part of the repair can be undone."""
    unreadable: bool = False
    cures: tuple[Symptom, ...] = ()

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


def of_journal(record: Listed | Unreadable, node: str = "") -> Item:
    if isinstance(record, Unreadable):
        return Item(
            record.identity, f"cannot be read: {record.why}", "unknown", node, unreadable=True
        )
    entry, reversibility = record.entry, record.way
    irreversible = not entry.state.open and not reversibility.open
    # A journal of an older release may list a repair as undone although it cannot be undone.
    state = State.KEPT if irreversible and entry.state is State.UNDONE else entry.state
    return Item(
        entry.identity,
        entry.title,
        state.value,
        node,
        "; ".join(filter(None, ("cannot be undone" if irreversible else "", entry.why))),
        entry.state in (State.KEPT, State.STUCK),
        "" if reversibility.open else "; ".join(reversibility.lasting),
        cures=entry.cures,
    )


def chosen(items: Sequence[Item], identity: str | None, how_to_list: str) -> tuple[Item, bool]:
    """Returns the item to undo, and whether newer ones were skipped because they cannot be undone. `items`
    are sorted oldest first. Ends the program if there is none."""
    if identity is None:
        candidates = [item for item in items if item.in_effect]
        if not candidates:
            fail("there is no repair to undo", Exit.USAGE)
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
        if not item.lasting:
            return item, number > 0
        text = f"cannot be undone: {item.description} ({item.lasting})"
        print(printable(text), file=sys.stderr, flush=True)
    sys.exit(Exit.UNDONE)


def conclude(item: Item, why: str, worse: Sequence[str], *, undone: bool, skipped: bool) -> None:
    """Prints the outcome of an undo, and exits with an error if it is incomplete. `why` says what was not
    undone. `worse` has the losses that were not predicted. `skipped` says whether newer repairs were
    skipped."""
    if worse:
        say(printable(f"the cluster is not as before: {'; '.join(worse)}; run 'hadoctor diagnose'"))
    if not undone:
        fail(f"could not be undone: {printable(why)}", Exit.UNDONE)
    if why:
        fail(
            f"partly undone: {printable(item.description)}; not undone: {printable(why)}",
            Exit.UNDONE,
        )
    tell(f"undone: {item.description}")
    if skipped or worse:
        sys.exit(Exit.UNDONE)


def tell(text: str) -> None:
    print(printable(text), flush=True)


# Lists and undoes the repairs of this node or of all nodes, and the changes of the whole cluster.

_STAMP = len("20250101T000000Z")
"""The length of the timestamp with which all IDs begin."""


def list_repairs(on: Sequence[str] | None) -> None:
    """Prints all repairs. `on` has the values of --on; it is empty for --all, and None for this node
    alone."""
    if on is None:
        _mention_runs()
        for item in _items({"": journal_undo.listed(Journal())}, ()):
            tell(str(item))
        return
    survey = ask_all(on, poll=configurations)
    with working("reading the journals"):
        journals, changes, failures = stored(survey.visits)
    for item in _items(journals, changes):
        tell(str(item))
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
        _mention_runs()
        local_access = this_machine(os.uname().nodename, with_installed(DEFAULTS))
        with Sessions(here=local_access) as sessions:
            refuse(sessions.unreachable.values())
            _Undo(sessions, [], ask=not yes and sys.stdin.isatty()).undo(identity, ())
        return
    if not yes and not sys.stdin.isatty():
        fail("nothing was undone: there is no terminal to ask; use --yes", Exit.USAGE)
    survey = ask_all(on, poll=configurations)
    say_unreachable(survey.unreachable)
    consent = StopConsent({result.name: _facts(result) for result in survey.visits}, stop)
    with working("locking the nodes"):
        sessions = Sessions(survey.visits)
    with sessions:
        undo_run = _Undo(
            sessions, ["--on", ",".join(on)] if on else ["--all"], ask=not yes, consent=consent
        )
        undo_run.undo(identity, [node.name for node in survey.unreachable])


class _Undo:
    """One run of `hadoctor undo`. `options` are the words of the command line that name the nodes. They are
    empty for this node alone, which cannot undo a rollout."""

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
            for entry in session.recovered:
                tell(f"interrupted{where}, now {entry.state.value}: {entry.title}")
            # A node whose connection is lost counts as unreachable.
            with suppress(LostError):
                journals[name * bool(self._options)] = listing(session.connection)
        runs_by_id = {run.identity: run for run in runs(sessions)} if self._options else {}
        for name, why in sessions.unreachable.items():
            say(printable(f"{name}: {why}"))
        # An unfinished run comes first even if it is not the latest, as it blocks all changes to the
        # cluster.
        identity = identity or next((run.identity for run in runs_by_id.values() if run.open), None)
        if identity is None and (missing := [*unreachable, *sessions.unreachable]):
            why = f"the latest repair may be on {listed(missing)}, so name one: {how_to_list}"
            raise RefusedError(why)
        item, skipped = chosen(_items(journals, runs_by_id.values()), identity, how_to_list)
        if item.state == ActionsState.UNDONE.value:
            tell(f"already undone: {item.description}")
        elif item.identity in runs_by_id:
            self._undo_rollout(item, runs_by_id[item.identity], skipped=skipped)
        else:
            self._repair(item, skipped=skipped)

    def _repair(self, item: Item, *, skipped: bool) -> None:
        access, node = self._sessions.access, item.node or next(iter(self._sessions))
        try:
            commands = self._sessions[node].undo_commands(item.identity)
        except LostError as error:
            raise RefusedError(f"{node}: {error}") from error
        prediction = Gate(access, access.routes).undo(node, item.cures, commands)
        self._confirm(item.description, prediction)
        if self._ask:  # The answer may have taken any time.
            refuse(Gate(access, access.routes).undo(node, item.cures, commands).objections)
        baseline = Baseline(access, _step)
        with working("undoing"):
            result = self._sessions[node].undo(item.identity)
        if result.status is Status.UNCHANGED:
            raise RefusedError(result.why)
        if result.status is Status.LOST:
            why = printable(f"{node}: {result.why}")
            fail(f"{why}; the node finishes an undo that it has begun", Exit.UNDONE)
        worse = described(baseline.losses(Accepted(prediction.disruption, prediction.losses)))
        conclude(item, result.why, worse, undone=result.status is Status.UNDONE, skipped=skipped)

    def _undo_rollout(self, item: Item, run: Run, *, skipped: bool) -> None:
        prediction, disruption = predict_undo(run, self._sessions), run.rollout.disruption
        if prediction.disruption > disruption and not (self._ask or run.open):
            why = f"it disrupts more than the repair did, so it needs a confirmation: {prediction.lines[-1]}"
            refuse((*prediction.objections, why))
        disruption = max(disruption, prediction.disruption)
        self._confirm(f"{item.description} (disruption: {disruption.word})", prediction)
        if self._consent and stops_cluster(run.rollout):
            refuse(filter(None, [self._consent.refusal(yes=not self._ask)]))
        baseline = Baseline(self._sessions.access, _step)
        outcome = take_back(run, self._sessions, Accepted(disruption, prediction.losses), _step)
        if outcome.state is ActionsState.REFUSED:
            raise RefusedError(outcome.why)
        worse = described(baseline.losses(Accepted(disruption, frozenset(prediction.lasting))))
        conclude(
            item, outcome.why, worse, undone=outcome.state is ActionsState.UNDONE, skipped=skipped
        )

    def _confirm(self, description: str, prediction: Prediction) -> None:
        refuse(prediction.objections)
        for line in (
            (PREDICTS, *(f"  {line}" for line in prediction.lines)) if prediction.lines else ()
        ):
            tell(line)
        if self._ask and not yes_or_no(f"undo: {printable(description)}?"):
            sys.exit(Exit.FINDINGS)


@paused()
def _step(text: str) -> None:
    tell(f"  {text}")


def _mention_runs() -> None:
    """Warns about each change of the whole cluster that this node has recorded as unfinished."""
    with suppress(RefusedError):
        for run in agreed({"": Store().records()}):
            if run.open:
                hint = sh("to undo it: hadoctor undo --all {}", run.identity)
                say(f"a change of the whole cluster may be unfinished: {run.title}; {hint}")


def _items(
    journals: Mapping[str, Sequence[Listed | Unreadable]], changes: Iterable[Run]
) -> list[Item]:
    """Returns the repairs and the changes of the cluster, oldest first as far as the clocks of the nodes
    agree."""
    items = [of_journal(entry, name) for name in sorted(journals) for entry in journals[name]]
    for run in changes:
        state = "unfinished" if run.open else run.state.value
        notes, in_effect = run.doubt or run.why, run.state is not ActionsState.UNDONE
        items.append(Item(run.identity, run.title, state, notes=notes, in_effect=in_effect))
    return sorted(items, key=lambda item: item.identity[:_STAMP])


def _facts(result: Visit) -> Facts:
    *_, node_subject = subjects(result.node, DEFAULTS)
    assert isinstance(node_subject, Subject)
    return node_subject.facts
