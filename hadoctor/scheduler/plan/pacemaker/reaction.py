"""Simulates what a cluster does with a new configuration, transition by transition, until it is idle."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.node_attributes import marker_attributes, ping_resources
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.graph import read_graph
from hadoctor.scheduler.graph_summary import summarize_graph
from hadoctor.scheduler.history import with_current_agents
from hadoctor.scheduler.initial_cib import full_ping_score
from hadoctor.scheduler.outcome import NodesByResource, predict_transition
from hadoctor.scheduler.plan.pacemaker import ActionKind, PredictedAction
from hadoctor.scheduler.plan.pacemaker.simulated_status import SimulatedStatus, parse_xml
from hadoctor.scheduler.preview import MAX_TRANSITIONS
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.scheduler.transition import ClusterAction

NEW_PROMOTION_SCORE = "1"
"""The promotion score of an instance that starts. It is low, so as not to take the role from a running
instance."""
SMALL_CIB_SIZE = 100_000
"""Up to this many bytes, a transition is recorded before it is known whether that is needed. In a larger CIB,
recording actions in vain, such as many changed monitors, may cost far more than a second run."""
_STARTING_KINDS = (
    ActionKind.START,
    ActionKind.RESTART,
    ActionKind.MOVE,
    ActionKind.MIGRATE,
    ActionKind.RELOAD,
)
_STOPPING_KINDS = (ActionKind.STOP, ActionKind.RESTART, ActionKind.MOVE, ActionKind.MIGRATE)


class Reaction(NamedTuple):
    """The actions that follow a commit, and the status after them."""

    actions: dict[PredictedAction, int]
    """Maps each action to the number of its transition, from 0."""
    status: SimulatedStatus
    settled: bool
    """Whether the cluster became idle within the permitted number of transitions."""
    assumed: tuple[str, ...]
    unsettled: tuple[str, ...] = ()
    """If it has not settled: the resources that still have actions in the last transition."""


def simulate_reaction(
    scheduler: Scheduler,
    status: SimulatedStatus,
    old: Pacemaker,
    new: Pacemaker,
    transitions: int = MAX_TRANSITIONS,
) -> Reaction:
    """Simulates up to `transitions` transitions after the configuration changes from `old` to `new`.

    `status` belongs to `old`. The returned status does not include the last permitted transition."""
    status = status.copy()
    status.remove_secure_digests(set(changed_primitives(old, new)))
    actions: dict[PredictedAction, int] = {}
    assumed = list(_score_new_promotables(scheduler, status, old, new))
    for number in range(transitions):
        # A new configuration is validated once, in its first transition.
        is_new = not number and new is not old
        cib = status.cib(new, validate=is_new)
        # That transition is likely to have actions, so they are recorded in the same run.
        if is_new and transitions > 1 and len(cib) <= SMALL_CIB_SIZE:
            recorded, graph = scheduler.plan_and_record(cib)
        else:
            recorded, graph = None, read_graph(parse_xml(scheduler.plan(cib)[1]))
        summary = summarize_graph(graph, partial(_current_placement, scheduler, cib))
        planned = _predicted_actions(summary.actions)
        actions |= {action: number for action in planned if action not in actions}
        # The cluster is idle if nothing is planned. Probes count as work only in the first transition.
        if not planned and not summary.cleared and (number or not summary.probes):
            return Reaction(actions, status, True, tuple(assumed))
        if number + 1 < transitions:
            saved = recorded or scheduler.run(status.cib(new)).cib
            status = status.after(with_current_agents(saved, summary.actions))
            for resource, node in summary.cleared:
                status.clear_failures(without_instance_number(resource), node)
            assumed += _imitate_agents(status, planned, old, new)
    names = (*(action.resource for action in planned), *(name for name, _ in summary.cleared))
    unsettled = tuple(dict.fromkeys(without_instance_number(name) for name in names if name))
    return Reaction(actions, status, False, tuple(assumed), unsettled)


def _predicted_actions(actions: Iterable[ClusterAction]) -> list[PredictedAction]:
    """Returns the actions in the order of their kinds. No change of the configuration causes a shutdown."""
    predicted = (
        PredictedAction(ActionKind(task), resource, origin or node, node if origin else "")
        for task, resource, node, origin in actions
        if task != "shutdown"
    )
    order = list(ActionKind)
    return sorted(predicted, key=lambda action: order.index(action.kind))


def _current_placement(scheduler: Scheduler, cib: bytes) -> NodesByResource:
    return predict_transition(scheduler, cib).now


def changed_primitives(old: Pacemaker, new: Pacemaker) -> Iterator[str]:
    """Yields the primitives that are new or whose parameters have changed."""
    for primitive in new.primitives:
        before = old.resources.get(primitive.id)
        if before is None or instance_parameters(before, old) != instance_parameters(
            primitive, new
        ):
            yield primitive.id


def instance_parameters(
    resource: Resource, pacemaker: Pacemaker
) -> set[tuple[str | None, str | None]]:
    """Returns the names and values of the parameters of a resource, including those of its template and its
    parents."""
    owners = filter(
        None, (resource.template, *(ancestor.element for ancestor in resource.self_and_ancestors))
    )
    sets = (nvset for owner in owners for nvset in owner.all("instance_attributes"))
    resolved = (pacemaker.find(nvset.get("id-ref") or "") or nvset for nvset in sets)
    pairs = (
        pacemaker.find(pair.get("id-ref") or "") or pair
        for nvset in resolved
        for pair in nvset.all("nvpair")
    )
    return {(pair.get("name"), pair.get("value")) for pair in pairs}


def _score_new_promotables(
    scheduler: Scheduler, status: SimulatedStatus, old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Sets promotion scores for running resources that become promotable, and yields what that assumes.

    In a real cluster, they get their scores from their next monitor."""
    previous = (
        old.resources.get(primitive.id) for primitive in new.primitives if primitive.promotable
    )
    names = {resource.id for resource in previous if resource and resource.promotable is False}
    if not names:
        return
    for instance in scheduler.run(status.cib(old)).state.resources:
        if (name := without_instance_number(instance.id)) in names:
            for node in instance.nodes:
                yield from _assume_promotion_score(status, name, node)


def _assume_promotion_score(status: SimulatedStatus, name: str, node: str) -> Iterator[str]:
    """Sets a promotion score unless the node has one, and yields that assumption."""
    if status.attribute(node, f"master-{name}") is None:
        status.set_attribute(node, f"master-{name}", NEW_PROMOTION_SCORE)
        yield (
            f"the agent of '{without_instance_number(name)}' lets each new"
            " instance be promoted, and prefers none"
        )


def _imitate_agents(
    status: SimulatedStatus, actions: Iterable[PredictedAction], old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Updates the status as the agents would, and yields what that assumes."""
    # These map each ping resource to the attribute that it sets, in the old and the new configuration.
    old_pings, new_pings = (
        {writer.id: name for name, writer in ping_resources(model).items()} for model in (old, new)
    )
    old_markers, new_markers = marker_attributes(old), marker_attributes(new)
    for kind, name, node, _ in actions:
        marker = old_markers.get(without_instance_number(name))
        if marker and kind in _STOPPING_KINDS:
            status.set_attribute(node, marker.name, marker.inactive_value)
        if kind in (ActionKind.STOP, ActionKind.MOVE):
            status.set_attribute(node, f"master-{name}", None)
        if kind in (ActionKind.STOP, ActionKind.MOVE, ActionKind.RESTART) and name in old_pings:
            status.set_attribute(node, old_pings[name], None)
    for kind, name, node, destination in actions:
        resource = new.resources.get(without_instance_number(name))
        if resource is None:
            continue
        if kind in _STARTING_KINDS:
            status.record_restart_parameters([resource], destination or node)
        if kind in _STARTING_KINDS and (marker := new_markers.get(resource.id)):
            status.set_attribute(destination or node, marker.name, marker.active_value)
        if kind in _STARTING_KINDS and name in new_pings:
            status.set_attribute(
                destination or node, new_pings[name], str(full_ping_score(resource))
            )
            yield f"'{name}' reaches all its hosts"
        if kind in (ActionKind.START, ActionKind.MOVE) and resource.promotable:
            yield from _assume_promotion_score(status, name, destination or node)
        elif kind is ActionKind.RESTART and resource.promotable:
            yield f"the agent of '{resource.id}' keeps its promotion scores after a restart"
