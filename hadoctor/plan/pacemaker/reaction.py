"""What a cluster does with a new configuration, transition by transition, until it is at rest."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.facts.node.copies import plain
from hadoctor.model.pacemaker.connectivity import writers
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.plan.pacemaker import graph
from hadoctor.plan.pacemaker.status import Status, parsed
from hadoctor.plan.pacemaker.types import Action, Kind
from hadoctor.scheduler.outcome import Places, foresee
from hadoctor.scheduler.preview import STEPS
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.start import reached_by

READY = "1"
"""The promotion score of a copy that starts. It must not take the role from a running copy."""
_STARTS = (Kind.START, Kind.RESTART, Kind.MOVE, Kind.MIGRATE, Kind.RELOAD)


class Reaction(NamedTuple):
    actions: dict[Action, int]
    """Each with the number of its transition, from 0."""
    status: Status
    at_rest: bool
    assumed: tuple[str, ...]


def react(
    scheduler: Scheduler, status: Status, old: Pacemaker, new: Pacemaker, transitions: int = STEPS
) -> Reaction:
    """`status` belongs to `old`. After the last of `transitions`, it is not brought up to date."""
    status = status.copy()
    status.compare_secrets(set(with_other_parameters(old, new)))
    actions: dict[Action, int] = {}
    assumed = list(_new_scores(scheduler, status, old, new))
    for number in range(transitions):
        cib = status.cib(new)
        first = cib if number or new is old else status.cib(new, validate=True)
        found = graph.read(parsed(scheduler.plan(first)[1]), partial(_running, scheduler, cib))
        actions |= {one: number for one in found.actions if one not in actions}
        if not found.actions and not found.cleared and (number or not found.probes):
            return Reaction(actions, status, True, tuple(assumed))
        if number + 1 < transitions:
            status = status.after(scheduler.run(cib).cib)
            for resource, node in found.cleared:
                status.clean_up({plain(resource)}, node)
            started = {plain(one.resource) for one in found.actions if one.kind in _STARTS}
            status.record_agents(one for one in new.primitives if one.id in started)
            assumed += _as_agents(status, found.actions, old, new)
    return Reaction(actions, status, False, tuple(assumed))


def _running(scheduler: Scheduler, cib: bytes) -> Places:
    return foresee(scheduler, cib).now


def with_other_parameters(old: Pacemaker, new: Pacemaker) -> Iterator[str]:
    for one in new.primitives:
        before = old.resources.get(one.id)
        if before is None or parameters(before, old) != parameters(one, new):
            yield one.id


def parameters(resource: Resource, pacemaker: Pacemaker) -> set[tuple[str | None, str | None]]:
    owners = filter(None, (resource.template, *(one.element for one in resource.lineage)))
    sets = (around for owner in owners for around in owner.all("instance_attributes"))
    named = (pacemaker.find(one.get("id-ref") or "") or one for one in sets)
    pairs = (
        pacemaker.find(one.get("id-ref") or "") or one for s in named for one in s.all("nvpair")
    )
    return {(pair.get("name"), pair.get("value")) for pair in pairs}


def _new_scores(
    scheduler: Scheduler, status: Status, old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """A running resource that becomes promotable gets its scores from its next monitor."""
    known = (old.resources.get(one.id) for one in new.primitives if one.promotable)
    names = {one.id for one in known if one and one.promotable is False}
    for one in scheduler.run(status.cib(old)).state.resources if names else ():
        for node in one.nodes if plain(one.id) in names else ():
            yield from _score(status, plain(one.id), node)


def _score(status: Status, name: str, node: str) -> Iterator[str]:
    if status.attribute(node, f"master-{name}") is None:
        status.set_attribute(node, f"master-{name}", READY)
        yield f"the agent of '{plain(name)}' lets each new copy be promoted, and prefers none"


def _as_agents(
    status: Status, actions: Iterable[Action], old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Changes the status as the agents would, and yields what that assumes."""
    stopped, started = ({r.id: name for name, r in writers(one).items()} for one in (old, new))
    for kind, name, node, _ in actions:
        if kind in (Kind.STOP, Kind.MOVE):
            status.set_attribute(node, f"master-{name}", None)
        if kind in (Kind.STOP, Kind.MOVE, Kind.RESTART) and name in stopped:
            status.set_attribute(node, stopped[name], None)
    for kind, name, node, to in actions:
        resource = new.resources.get(plain(name))
        if resource is None:
            continue
        if kind in _STARTS:
            status.started_with([resource], to or node)
        if kind in _STARTS and name in started:
            status.set_attribute(to or node, started[name], str(reached_by(resource)))
            yield f"'{name}' reaches all its hosts"
        if kind in (Kind.START, Kind.MOVE) and resource.promotable:
            yield from _score(status, name, to or node)
        elif kind is Kind.RESTART and resource.promotable:
            yield f"the agent of '{resource.id}' keeps its promotion scores after a restart"
