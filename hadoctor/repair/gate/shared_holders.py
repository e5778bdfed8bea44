"""Finds the disks and addresses that a commit would let two resources use at once."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterator

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.identities import LOCAL_DEVICE, Identity, cluster_wide_things
from hadoctor.phrase import listed
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.moves import ActiveNodes, active_nodes

_Holders = dict[str, tuple[str, ...]]
"""The resources that manage one thing, each with the nodes on which it runs."""
_IF_LOCAL = "; if each node has its own disk with that name, use the names in /dev/disk/by-id"


def used_twice(
    before: ResourceHealth, after: ResourceHealth, stopped_first: Collection[str]
) -> Iterator[str]:
    """Yields the objections. Where the resources would run decides, so losing a colocation counts too."""
    earlier, later = _holders(before), _holders(after)
    unmanaged = {
        without_instance_number(item.id) for item in before.cluster.resources if not item.managed
    }
    for thing in {**earlier, **later}:
        old, new, identity = earlier.get(thing, {}), later.get(thing, {}), thing[0]
        users, old_users = _running(new), _running(old)
        leaving = sorted(old_users.keys() - users.keys() - {*stopped_first})
        starting = users.keys() - old_users.keys()
        # During maintenance, a new resource only starts later.
        coming = sorted(starting | (new.keys() - old.keys()))
        if _are_apart(users) and (starting or not _are_apart(old_users)):
            yield (
                f"{listed(sorted(users))} would use the same {identity.thing} on"
                f" {listed(_nodes(users))} at the same time{_IF_LOCAL if identity is LOCAL_DEVICE else ''}"
            )
        elif (paused := unmanaged.intersection(leaving)) and (coming or identity is LOCAL_DEVICE):
            yield (
                f"{listed(sorted(paused))} would keep its old {identity.thing} while it is unmanaged or in"
                " maintenance, and nothing would keep another resource from using it, so end that state first"
            )
        elif leaving and coming:
            # Nothing orders the start of one resource after the stop of the other.
            yield (
                f"{listed(coming)} could take the {identity.thing} of {listed(leaving)} before that has"
                " released it, so free it in a change of its own"
            )


def taken_from_others(before: ResourceHealth, after: ResourceHealth) -> Iterator[Risk]:
    """Yields a risk if a resource releases what another one on the same node goes on using. A second mount
    of a disk does not depend on the first."""
    later = _holders(after)
    for thing, old in _holders(before).items():
        users, name = _running(later.get(thing, {})), thing[0].thing
        released = {node for holder, nodes in old.items() if holder not in users for node in nodes}
        staying = {holder: set(nodes) & set(old.get(holder, ())) for holder, nodes in users.items()}
        losing = tuple(sorted(holder for holder, nodes in staying.items() if nodes & released))
        if losing and thing[0] is not LOCAL_DEVICE:
            text = (
                f"{listed(losing)} will lose its {name} too, until its monitor notices that. Pacemaker"
                " will then restart it with all that depends on it"
            )
            yield Risk(text, is_failover=True, needs_person=True, harm=Harm.OUTAGE, subjects=losing)


def _holders(state: ResourceHealth) -> dict[tuple[Identity, Hashable], _Holders]:
    places = active_nodes(state.cluster, state.pacemaker)
    found: dict[tuple[Identity, Hashable], _Holders] = {}
    for thing, resource in cluster_wide_things(state.pacemaker):
        found.setdefault(thing, {})[resource.id] = places.get(resource.id, ActiveNodes()).nodes
    return found


def _running(holders: _Holders) -> _Holders:
    return {name: nodes for name, nodes in holders.items() if nodes}


def _nodes(users: _Holders) -> list[str]:
    return sorted({node for nodes in users.values() for node in nodes})


def _are_apart(users: _Holders) -> bool:
    return len(users) > 1 and len(_nodes(users)) > 1
