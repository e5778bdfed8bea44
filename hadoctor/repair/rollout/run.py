"""Carries out a rollout, resumes it, or undoes it.

At the first surprise, a run goes back. If a node is lost, it cannot: then it starts again what it has
stopped, as far as that fences nobody, and stays open.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from contextlib import suppress

from hadoctor.command import sh
from hadoctor.facts.serialize import LoadError, load
from hadoctor.phrase import listed
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.gate import Gate, narrowed
from hadoctor.repair.health import Accepted
from hadoctor.repair.prediction import Prediction
from hadoctor.repair.rollout.actions import (
    Execute,
    InMaintenance,
    Install,
    Rollout,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.repair.rollout.allowed import PACEMAKER
from hadoctor.repair.rollout.record import Outcome, Run, State, agreed
from hadoctor.repair.rollout.rescue import START
from hadoctor.repair.rollout.steps import value_of
from hadoctor.repair.rollout.tasks import every, tasks_of
from hadoctor.repair.rollout.walk import Walk
from hadoctor.repair.rollout.watch import Watch
from hadoctor.repair.sessions import Sessions
from hadoctor.repair.signals import DeferSignals, StoppedError
from hadoctor.repair.status import SBD
from hadoctor.repair.wait import Tell, refuse

_SURPRISES = (RefusedError, StoppedError)


def runs(sessions: Sessions) -> list[Run]:
    """Oldest first. A node whose records cannot be read counts as one that was not reached."""
    stored = {}
    for name in sessions:
        with suppress(RefusedError, LoadError):
            stored[name] = load(dict[str, bytes], sessions.ask(name, "records"), "the records")
    return [
        run._replace(doubt=run.doubt or f"the records on {silent[0]} cannot be read")
        if (silent := [node for node in sessions.reached(run.rollout.nodes) if node not in stored])
        else run
        for run in agreed(stored)
    ]


def carry_out(
    title: str,
    rollout: Rollout,
    sessions: Sessions,
    accepted: Accepted,
    tell: Tell,
    verify: Callable[[], str],
) -> Outcome:
    """The rollout has just passed the gate. `verify` returns why the change must not stay, or nothing."""
    identity = f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-all-{os.urandom(2).hex()}"
    rollout = narrowed(rollout, sessions.reached(sessions))
    watch = Watch(sessions, rollout.nodes, accepted, tell)
    try:
        refuse(_unfinished(sessions))
        quorate = any(node.quorate for node in watch.poll().nodes.values())
        actions = (task.action for task in every(tasks_of(rollout)))
        names = (action.name for action in actions if isinstance(action, SetProperty))
        properties = {name: value_of(watch, name) for name in names}
    except RefusedError as error:
        return Outcome("", State.REFUSED, str(error))
    run = Run(identity, title, rollout, properties, quorate=quorate)
    return _forward(Walk(run, sessions, accepted, tell), verify)


def resume(run: Run, sessions: Sessions, accepted: Accepted, tell: Tell) -> Outcome:
    """Continues in the direction in which the run was going."""
    if why := _hindrance(run, sessions) or f"it is {run.state.value}" * (not run.open):
        return Outcome(run.identity, State.REFUSED, why)
    walk = Walk(run, sessions, accepted, tell)
    return _backward(walk, run.why) if run.state is State.UNDOING else _forward(walk, lambda: "")


def predict_undo(run: Run, sessions: Sessions) -> Prediction:
    """Judges the undo of a finished run like a new one. Raises RefusedError."""
    refuse(filter(None, [_hindrance(run, sessions)]))
    gate, tasks = Gate(sessions.access, run.rollout.nodes), run.undo_tasks
    if run.open:
        return gate.rest(run._replace(state=State.UNDOING))._replace(objections=())
    refuse((*_unfinished(sessions), *gate.status.lost.values()))
    if not tasks:
        raise RefusedError("it has changed nothing that can be undone")
    acting = (*gate.status.running(PACEMAKER), *gate.status.running(SBD))
    if not run.quorate and any(gate.status.nodes[name].quorate for name in acting):
        raise RefusedError("the cluster had no quorum before, and would stop its services again")
    for number, action, _ in every(tasks):
        if isinstance(action, Install) and number not in run.backward.done:
            sessions.ask_all(action.nodes, "untouched", run.identity, number, action.path)
    return gate.whole(tasks, run.identity)


def take_back(run: Run, sessions: Sessions, accepted: Accepted, tell: Tell) -> Outcome:
    """Undoes a run whose undo has just passed the gate."""
    walk = Walk(run, sessions, accepted, tell)
    try:
        walk.save(needed=not run.open, state=State.UNDOING)
    except RefusedError as error:
        return Outcome(run.identity, State.REFUSED, str(error))
    return _backward(walk, "")


def _unfinished(sessions: Sessions) -> Iterator[str]:
    return (f"run {run.identity} is not finished" for run in runs(sessions) if run.open)


def _hindrance(run: Run, sessions: Sessions) -> str:
    """A node that is missing may have the latest record."""
    missing = [node for node in run.rollout.nodes if not sessions.reached([node])]
    if run.doubt or not missing:
        return run.doubt
    return "; ".join((f"{listed(missing)} cannot be reached", *_left(run)))


def _forward(walk: Walk, verify: Callable[[], str]) -> Outcome:
    with DeferSignals():
        try:
            walk.save()
            walk.through(tasks_of(walk.run.rollout))
            refuse(filter(None, [verify()]))
        except _SURPRISES as error:
            why = str(error)
        else:
            return _ended(walk, State.DONE, "")
    if _lacks_node(walk) and walk.run.forward.begun:
        return _given_up(walk, why)
    walk.tell(f"going back: {why}")
    return _backward(walk, why)


def _backward(failed: Walk, cause: str) -> Outcome:
    # A new walk, so that the failures that ended the old one do not end this one.
    run = failed.run._replace(why=cause)
    walk, tasks = Walk(run, failed.sessions, failed.watch.accepted, failed.tell), run.undo_tasks
    with DeferSignals():
        try:
            walk.save(state=State.UNDOING)
            if tasks:
                walk.watch.poll()
            walk.through(tasks)
            walk.release()
        except _SURPRISES as error:
            why = "; ".join(filter(None, (run.why, f"cannot go back: {error}")))
            interrupted = isinstance(error, StoppedError)
        else:
            return _ended(walk, State.UNDONE, "; ".join(filter(None, (run.why, *_lasting(run)))))
    return _given_up(walk, why, final=not interrupted)


def _given_up(walk: Walk, why: str, *, final: bool = False) -> Outcome:
    """The run stays open if there is more to do, or if a node is missing."""
    try:
        with DeferSignals():
            walk.release()
    except _SURPRISES as error:
        final = False
        why = f"{why}; {error}" if str(error) not in why else why
        why = "; ".join((why, *_left(walk.run)))
    return _ended(walk, State.STUCK if final and not _lacks_node(walk) else walk.run.state, why)


def _lasting(run: Run) -> Iterator[str]:
    for number, action, _ in every(tasks_of(run.rollout)):
        if number in run.forward.begun and isinstance(action, Start):
            yield f"what was started on {listed(action.nodes)} keeps running"
        elif number in run.forward.begun and isinstance(action, Execute) and not action.undo:
            yield f"this cannot be undone: {sh('{}', action.do)}"


def _left(run: Run) -> Iterator[str]:
    for number, action, _ in every(tasks_of(run.rollout)):
        if number in run.held and isinstance(action, InMaintenance):
            yield "the cluster stays in maintenance mode, so nothing fails over"
        elif number in run.held and isinstance(action, WhileStopped) and PACEMAKER in action.units:
            yield (
                f"where Pacemaker is still stopped, it starts automatically as soon as it would fence"
                f" nobody (systemctl status {START})"
            )


def _lacks_node(walk: Walk) -> bool:
    return walk.sessions.reached(walk.run.rollout.nodes) != walk.run.rollout.nodes


def _ended(walk: Walk, state: State, why: str) -> Outcome:
    walk.watch.lenient = True
    walk.save(state=state, why=why)
    return Outcome(walk.run.identity, state, why)
