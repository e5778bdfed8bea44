"""Finds the conditions under which a remedy loses no writes, starts no second instance, and stops no service.

The scheduler knows neither the age of a replica's data, nor what is running on an offline node. It also
assumes that each start succeeds."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import Instruction, sh
from hadoctor.facts.node.replication import Replications
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import either, quoted
from hadoctor.scheduler.outcome import NodesByResource, TransitionOutcome
from hadoctor.scheduler.why.answer import Aim, Goal
from hadoctor.scheduler.why.goals import nodes_of


def conditions_against_harm(
    pacemaker: Pacemaker,
    replications: Replications,
    now: NodesByResource,
    remedied: TransitionOutcome,
) -> Iterator[str]:
    """Yields what must be true for a safe change from the placement `now` to the remedy's outcome."""
    after = remedied.after
    for service in pacemaker.services:
        if nodes_of(service, now, promoted=True):
            nodes = _unverified_successors(service, replications, after)
        else:
            nodes = _unverified_first_primaries(service, len(pacemaker.members), now, after)
        if nodes:
            yield (
                f"the replica of '{service.id}' on {either(nodes)} has the newest data"
                " (otherwise writes will be lost)"
            )
    single = (service.id for service in pacemaker.services if not service.clone)
    started = [id_ for id_ in single if after.get(id_) and not now.get(id_)]
    offline = [node.name for node in remedied.state.nodes if not node.online]
    if started and offline:
        yield (
            f"no instance of {quoted(started)} is running on {either(offline)}"
            " (otherwise a second instance will start)"
        )


def check_before_move(
    goal: Goal, pacemaker: Pacemaker, now: NodesByResource, remedied: TransitionOutcome
) -> Instruction | None:
    """Returns how to check the goal's node, if a remedy moves a running resource or its promoted role there.

    `plan --stop` checks the node that the scheduler would choose, which is only certain in a pair."""
    resource = pacemaker.resources.get(goal.resource)
    if resource is None or not goal.node or goal.aim not in (Aim.RUNS, Aim.PROMOTED):
        return None
    promoted = goal.aim is Aim.PROMOTED
    old, new = (nodes_of(resource, places, promoted=promoted) for places in (now, remedied.after))
    left = [node for node in old if node not in new]
    if not left or all(primitive.is_fencing for primitive in resource.primitives()):
        return None
    members = [node.name for node in remedied.state.nodes if node.type == "member"]
    is_pair = len(remedied.state.nodes) == 2 and {*members} == {*left, goal.node}
    command = (
        sh("hadoctor plan --stop {} --all", left) if is_pair else sh("hadoctor diagnose --all")
    )
    return Instruction(
        f"continue only if this shows no reason why {goal.node} cannot take over", (command,)
    )


def _unverified_successors(
    service: Resource, replications: Replications, after: NodesByResource
) -> list[str]:
    """Returns the new primaries whose service can be asked, and has not confirmed that they are current."""
    replication = replications.by_id.get(service.id)
    if not (replication and replication.kind):
        return []
    promoted = nodes_of(service, after, promoted=True)
    return [
        replica.node
        for replica in replication.replicas
        if replica.node in promoted and not (replica.is_current or replica.why_not_promotable)
    ]


def _unverified_first_primaries(
    service: Resource, node_count: int, now: NodesByResource, after: NodesByResource
) -> list[str]:
    """Returns the nodes that may become the primary while there is none, and another replica stays out.

    An agent only sets its score after the start, so any replica that starts may be promoted. If all replicas
    take part, the agent chooses among them as at any other start."""
    running, nodes = nodes_of(service, now), nodes_of(service, after)
    if not service.has_single_primary or len(nodes) >= node_count:
        return []
    return nodes_of(service, after, promoted=True) or [
        node for node in nodes if node not in running
    ]
