"""`hadoctor undo` with --all or --on: the repairs of all nodes, and the changes of the whole cluster."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress

from hadoctor.cli.all_nodes import ask_all, say_unreachable
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.progress import working
from hadoctor.cli.prompts import yes_or_no
from hadoctor.cli.stop_cluster import StopConsent
from hadoctor.cli.undoable import Item, chosen, conclude, of_journal, tell
from hadoctor.command import sh
from hadoctor.facts import Facts
from hadoctor.facts.subject import Subject
from hadoctor.inputs.snapshot import subjects
from hadoctor.phrase import listed
from hadoctor.probe.node import configurations
from hadoctor.remote.connection import LostError
from hadoctor.remote.survey import Visit
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.journal import Unreadable
from hadoctor.repair.repairer import listing
from hadoctor.repair.result import Status
from hadoctor.repair.rollout.crew import Crew
from hadoctor.repair.rollout.preview import stops_cluster
from hadoctor.repair.rollout.record import Run, State
from hadoctor.repair.rollout.run import runs, take_back
from hadoctor.repair.rollout.stored import stored
from hadoctor.repair.undo import Listed
from hadoctor.report.text import printable
from hadoctor.target import DEFAULTS

_STAMP = len("20250101T000000Z")
"""All IDs begin with their time."""


def list_cluster(on: Sequence[str]) -> None:
    found = ask_all(on, look=configurations)
    with working("reading the journals"):
        journals, changes, failures = stored(found.visits)
    for item in _items(journals, changes):
        tell(str(item))
    say_unreachable(found.unreachable)
    for name, why in failures.items():
        say(printable(f"{name}: {why}"))
    if found.unreachable or failures:
        sys.exit(Exit.INPUT)


def undo_in_cluster(
    on: Sequence[str], identity: str | None, stop: str | None, *, yes: bool
) -> None:
    """`stop`: the name of the cluster, if it may be stopped on all nodes at once."""
    if not yes and not sys.stdin.isatty():
        fail("nothing was undone: there is no terminal to ask; use --yes", Exit.USAGE)
    found = ask_all(on, look=configurations)
    say_unreachable(found.unreachable)
    consent = StopConsent({one.name: _facts(one) for one in found.visits}, stop)
    how_to_list = sh("hadoctor undo {} --list", ["--on", ",".join(on)] if on else ["--all"])
    try:
        with working("locking the nodes"):
            crew = Crew(found.visits)
        with crew:
            items, known = _locked_items(crew)
            for name, why in crew.unreachable.items():
                say(printable(f"{name}: {why}"))
            missing = [*(one.name for one in found.unreachable), *crew.unreachable]
            if identity is None:
                # Whatever came later, this is what keeps the cluster from being changed.
                identity = next((one.identity for one in known.values() if one.open), None)
            if identity is None and missing:
                why = f"the latest repair may be on {listed(missing)}, so name one: {how_to_list}"
                raise RefusedError(why)
            item, passed = chosen(items, identity, how_to_list)
            if item.state == State.UNDONE.value:
                tell(f"already undone: {item.what}")
            elif item.node:
                _undo_repair(item, crew, yes=yes, passed=passed)
            else:
                _confirm_run(item, known[item.identity], consent, yes=yes)
                _undo_run(item, known[item.identity], crew, passed=passed)
    except RefusedError as error:
        fail(f"nothing was undone: {printable(str(error))}", Exit.UNDONE)


def _locked_items(crew: Crew) -> tuple[list[Item], dict[str, Run]]:
    journals = {}
    for name, node in crew.items():
        for left in node.recovered:
            tell(f"interrupted on {name}, now {left.state.value}: {left.title}")
        # It then counts as unreachable.
        with suppress(LostError):
            journals[name] = listing(node.connection)
    known = {one.identity: one for one in runs(crew)}
    return _items(journals, known.values()), known


def _items(
    journals: Mapping[str, Sequence[Listed | Unreadable]], changes: Iterable[Run]
) -> list[Item]:
    """Oldest first, as far as the clocks agree."""
    items = [of_journal(one, name) for name in sorted(journals) for one in journals[name]]
    for run in changes:
        state = "unfinished" if run.open else run.state.value
        notes, in_effect = run.doubt or run.why, run.state is not State.UNDONE
        items.append(Item(run.identity, run.title, state, notes=notes, in_effect=in_effect))
    return sorted(items, key=lambda one: one.identity[:_STAMP])


def _confirm(what: str, *, yes: bool) -> None:
    if not yes and not yes_or_no(f"undo: {printable(what)}?"):
        sys.exit(Exit.FINDINGS)


def _undo_repair(item: Item, crew: Crew, *, yes: bool, passed: bool) -> None:
    _confirm(item.what, yes=yes)
    with working("undoing"):
        result = crew[item.node].undo(item.identity)
    if result.status is Status.UNCHANGED:
        raise RefusedError(result.why)
    if result.status is Status.LOST:
        why = printable(f"{item.node}: {result.why}")
        fail(f"{why}; the node finishes an undo that it has begun", Exit.UNDONE)
    conclude(item, undone=result.status is Status.UNDONE, why=result.why, passed=passed)


def _facts(visit: Visit) -> Facts:
    *_, whole = subjects(visit.node, DEFAULTS)
    assert isinstance(whole, Subject)
    return whole.facts


def _confirm_run(item: Item, run: Run, consent: StopConsent, *, yes: bool) -> None:
    _confirm(f"{item.what} (disruption: {run.rollout.disruption.word})", yes=yes)
    if stops_cluster(run.rollout) and (why := consent.refusal(yes=yes)):
        raise RefusedError(why)


def _undo_run(item: Item, run: Run, crew: Crew, *, passed: bool) -> None:
    outcome = take_back(run, crew, lambda text: tell(f"  {text}"))
    if outcome.state is State.REFUSED:
        raise RefusedError(outcome.why)
    conclude(item, undone=outcome.state is State.UNDONE, why=outcome.why, passed=passed)
