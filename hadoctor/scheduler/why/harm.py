"""Finds the conditions under which a remedy loses no writes and starts no second instance.

The scheduler knows neither the age of a replica's data, nor what is running on an offline node."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts.node.replication import Replications
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import either, quoted
from hadoctor.scheduler.outcome import NodesByResource, TransitionOutcome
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
