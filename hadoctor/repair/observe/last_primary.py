"""Says which replicas have the newest data while none is promoted."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.facts.node.replication import CopyState, read_replications
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.scheduler.history import role_records


class DataAges(NamedTuple):
    """Nothing is known about a node that is in none of these sets."""

    newest: frozenset[str] = frozenset()
    """The last primary, and its synchronous replicas."""
    older: frozenset[str] = frozenset()
    """The nodes that stopped before the last primary did."""
    followers: frozenset[str] = frozenset()
    """The other replicas that were following when the agent last checked. They may lack the last writes,
    because their replication may be asynchronous, and can break between two monitors."""
    rivals: frozenset[str] = frozenset()
    """If the evidence disagrees: the nodes of which the agent or the history says that they were the last
    primary."""


def has_replicas(resource: str, snapshots: Snapshots) -> bool:
    """Returns whether the resource with this ID is a clone with a single primary."""
    view = best_member_view(snapshots)
    pacemaker = view.facts.get(Pacemaker) if view else None
    configured = pacemaker.resources.get(resource) if isinstance(pacemaker, Pacemaker) else None
    return configured is not None and configured.has_single_primary


def data_ages(state: ResourceHealth, resource: str) -> DataAges:
    """Reads Pacemaker's history, and what the agent has noted about the copies.

    Either can be out of date, so the last primary is only known if they do not contradict each other."""
    replication = read_replications(state.cluster, state.pacemaker).by_id.get(resource)
    copies = replication.copies if replication else ()
    noted = frozenset(copy.node for copy in copies if copy.report.state is CopyState.LATEST)
    followers = frozenset(copy.node for copy in copies if copy.report.state is CopyState.FOLLOWS)
    synchronous = frozenset(copy.node for copy in copies if copy.is_synchronous)
    running = {copy.node for copy in replication.replicas} if replication else set()
    recorded, last_promoted = _ages_in_history(state, resource, followers)
    older = recorded.older - running - noted - followers
    if len(noted) > 1 or (noted and last_promoted and noted.isdisjoint(last_promoted)):
        # If the notes are out of date, so is what they say about a synchronous replica. One that was
        # promoted has every write in either case.
        newest = synchronous & last_promoted if len(noted) == 1 else frozenset()
        return DataAges(newest, older, followers - newest, noted | last_promoted)
    candidates = noted | recorded.newest
    is_known = len(candidates) == 1 and not candidates & recorded.older
    newest = candidates | synchronous if is_known else synchronous
    return DataAges(newest, older, followers - newest)


def _ages_in_history(
    state: ResourceHealth, resource: str, followers: frozenset[str]
) -> tuple[DataAges, frozenset[str]]:
    """Also returns the nodes with the latest promotion on record. They need not have the newest data: a node
    whose history is gone, or begins too late, may have been the primary after all the others. One of the
    agent's `followers` that has run as a replica since its promotion confirms that, and so is left out."""
    records = role_records(state.cib, resource)
    moment = max((record.promoted for record in records.values()), default=0.0)
    if not moment:
        return DataAges(), frozenset()
    latest = frozenset(node for node, record in records.items() if record.promoted == moment)
    stopped_before = frozenset(node for node, record in records.items() if record.last <= moment)
    members = [node.name for node in state.cluster.nodes if node.type == "member"]
    is_complete = all(node in records and records[node].first <= moment for node in members)
    if is_complete:
        return DataAges(latest, stopped_before - latest), latest
    demoted = {node for node in latest & followers if records[node].unpromoted > moment}
    return DataAges(older=stopped_before - latest), latest - demoted
