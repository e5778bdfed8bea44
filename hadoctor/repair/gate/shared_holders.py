"""Finds the disks and addresses that a commit would let two resources use at once."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterator

from hadoctor.model.pacemaker.identities import Identity, cluster_wide_things
from hadoctor.phrase import listed
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.scheduler.moves import active_nodes

_Users = dict[str, tuple[str, ...]]
"""The nodes of the running resources that manage one thing."""


def used_twice(
    before: ResourceHealth, after: ResourceHealth, stopped_first: Collection[str]
) -> Iterator[str]:
    """Yields the objections. Where the resources would run decides, so losing a colocation counts too."""
    earlier = _users(before)
    for thing, users in _users(after).items():
        old, name = earlier.get(thing, {}), thing[0].thing
        leaving = sorted(old.keys() - users.keys() - {*stopped_first})
        coming = sorted(users.keys() - old.keys())
        if _are_apart(users) and (coming or not _are_apart(old)):
            yield (
                f"{listed(sorted(users))} would use the same {name} on {listed(_nodes(users))} at the"
                " same time"
            )
        elif leaving and coming:
            # Nothing orders the start of one resource after the stop of the other.
            yield (
                f"{listed(coming)} could take the {name} of {listed(leaving)} before that has released it,"
                " so free it in a change of its own"
            )


def _users(state: ResourceHealth) -> dict[tuple[Identity, Hashable], _Users]:
    places = active_nodes(state.cluster, state.pacemaker)
    found: dict[tuple[Identity, Hashable], _Users] = {}
    for thing, resource in cluster_wide_things(state.pacemaker):
        if resource.id in places and places[resource.id].nodes:
            found.setdefault(thing, {})[resource.id] = places[resource.id].nodes
    return found


def _nodes(users: _Users) -> list[str]:
    return sorted({node for nodes in users.values() for node in nodes})


def _are_apart(users: _Users) -> bool:
    return len(users) > 1 and len(_nodes(users)) > 1
