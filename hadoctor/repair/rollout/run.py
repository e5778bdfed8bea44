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
from hadoctor.repair.rollout import foresight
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
from hadoctor.repair.rollout.crew import Crew
from hadoctor.repair.rollout.look import SBD, look
from hadoctor.repair.rollout.record import Outcome, Run, State, agreed
from hadoctor.repair.rollout.rescue import START
from hadoctor.repair.rollout.settings import value_of
from hadoctor.repair.rollout.tasks import every, tasks_of
from hadoctor.repair.rollout.waiting import Watch, refuse
from hadoctor.repair.rollout.walk import Tell, Walk
from hadoctor.repair.signals import DeferSignals, StoppedError

_SURPRISES = (RefusedError, StoppedError)


def unmet(rollout: Rollout, crew: Crew) -> tuple[str, ...]:
    """Why a rollout does not apply; another one of its procedure may."""
    rollout = foresight.narrowed(rollout, crew.reached(crew))
    watch = Watch(crew, rollout.nodes)
    return foresight.unmet(rollout, watch.access, look(crew.world, rollout.nodes))


def objections(rollout: Rollout, crew: Crew) -> tuple[str, ...]:
    """Why a rollout does not apply, or is not safe. Changes nothing."""
    rollout = foresight.narrowed(rollout, crew.reached(crew))
    access, view = Watch(crew, rollout.nodes).access, look(crew.world, rollout.nodes)
    return foresight.unmet(rollout, access, view) or foresight.against(
        tasks_of(rollout), access, view
    )


def runs(crew: Crew) -> list[Run]:
    """Oldest first. A node whose records cannot be read counts as one that was not reached."""
    stored = {}
    for name in crew:
        with suppress(RefusedError, LoadError):
            stored[name] = load(dict[str, bytes], crew.ask(name, "records"), "the records")
    return [
        run._replace(doubt=run.doubt or f"the records on {silent[0]} cannot be read")
        if (silent := [one for one in crew.reached(run.rollout.nodes) if one not in stored])
        else run
        for run in agreed(stored)
    ]


def carry_out(
    title: str, rollout: Rollout, crew: Crew, tell: Tell, verify: Callable[[], str]
) -> Outcome:
    """`verify` returns why the change must not stay, or nothing."""
    identity = f"{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-all-{os.urandom(2).hex()}"
    rollout = foresight.narrowed(rollout, crew.reached(crew))
    watch, tasks = Watch(crew, rollout.nodes), tasks_of(rollout)
    try:
        refuse(f"run {one.identity} is not finished" for one in runs(crew) if one.open)
        refuse(objections(rollout, crew))
        view = watch.look()
        names = (one.action.name for one in every(tasks) if isinstance(one.action, SetProperty))
        run = Run(
            identity,
            title,
            rollout,
            {name: value_of(watch, view, name) for name in names},
            quorate=any(one.quorate for one in view.nodes.values()),
        )
    except RefusedError as error:
        return Outcome("", State.REFUSED, str(error))
    return _forward(Walk(run, crew, tell), verify)


def resume(run: Run, crew: Crew, tell: Tell) -> Outcome:
    """Continues in the direction in which the run was going."""
    if why := _hindrance(run, crew) or f"it is {run.state.value}" * (not run.open):
        return Outcome(run.identity, State.REFUSED, why)
    if run.state is State.UNDOING:
        return _backward(run, crew, tell)
    return _forward(Walk(run, crew, tell), lambda: "")


def take_back(run: Run, crew: Crew, tell: Tell) -> Outcome:
    if why := _hindrance(run, crew) or "it is already undone" * (run.state is State.UNDONE):
        return Outcome(run.identity, State.REFUSED, why)
    try:
        if not run.open:
            _check_undo(run, crew)
            walk = Walk(run, crew, tell)
            walk.save(needed=True, state=State.UNDOING)
            run = walk.run
    except RefusedError as error:
        return Outcome(run.identity, State.REFUSED, str(error))
    return _backward(run._replace(why=""), crew, tell)


def _hindrance(run: Run, crew: Crew) -> str:
    """A node that is missing may have the latest record."""
    missing = [one for one in run.rollout.nodes if not crew.reached([one])]
    if run.doubt or not missing:
        return run.doubt
    return "; ".join((f"{listed(missing)} cannot be reached", *_left(run)))


def _check_undo(run: Run, crew: Crew) -> None:
    """Checks the undo of a finished run like a new one."""
    watch, tasks = Watch(crew, run.rollout.nodes), run.undo_tasks
    refuse(f"run {one.identity} is not finished" for one in runs(crew) if one.open)
    view = watch.look()
    if not tasks:
        raise RefusedError("it has changed nothing that can be undone")
    acting = (*view.running(PACEMAKER), *view.running(SBD))
    if not run.quorate and any(view.nodes[one].quorate for one in acting):
        raise RefusedError("the cluster had no quorum before, and would stop its services again")
    for number, action, _ in every(tasks):
        if isinstance(action, Install) and number not in run.backward.done:
            crew.ask_all(action.nodes, "untouched", run.identity, number, action.path)
    refuse(foresight.against(tasks, watch.access, view))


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
    return _backward(walk.run._replace(why=why), walk.crew, walk.tell)


def _backward(run: Run, crew: Crew, tell: Tell) -> Outcome:
    walk, tasks = Walk(run, crew, tell), run.undo_tasks
    with DeferSignals():
        try:
            walk.save(state=State.UNDOING)
            if tasks:
                walk.watch.look()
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
    return walk.crew.reached(walk.run.rollout.nodes) != walk.run.rollout.nodes


def _ended(walk: Walk, state: State, why: str) -> Outcome:
    walk.watch.lenient = True
    walk.save(state=state, why=why)
    return Outcome(walk.run.identity, state, why)
