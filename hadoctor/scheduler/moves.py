"""The differences between two states: what has moved, and what is down."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, ResourceState, plain
from hadoctor.facts.reasons import NOT_SEARCHED, Explanation, Question, Reasons, Waiting
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import is_promoted

_CONTAINER = re.compile(r"-(?:docker|podman|rkt)(-\d+)")
Stopped = dict[str, bool]
"""By resource: whether it still runs, but is no longer promoted anywhere."""


class Move(NamedTuple):
    """A resource that runs elsewhere afterwards."""

    resource: str
    """A primitive, or a group whose members all move the same way."""
    origin: tuple[str, ...]
    """The nodes that it leaves; empty if it was only promoted."""
    to: tuple[str, ...]
    promoted: bool = False
    """Whether only the promoted role moves."""


class Down(NamedTuple):
    """A resource that is down, and why."""

    resource: str
    why: str


class Placed(NamedTuple):
    """Where a resource runs, with all its copies."""

    nodes: tuple[str, ...] = ()
    promoted: tuple[str, ...] = ()


def placed(state: ClusterState, pacemaker: Pacemaker, *, apart: bool = False) -> dict[str, Placed]:
    """Where each primitive runs, and each bundle its containers. `apart`: copies keep an id of their
    own, such as `p:0` or `web-docker-1`. What is still listed as active on a lost node does not run."""
    online = {node.name for node in state.nodes if node.online and not node.pending}
    found: dict[str, Placed] = {}
    for resource in state.resources:
        name = resource.parents[0] if replica(resource) else plain(resource.id)
        if name in pacemaker.resources and not resource.orphaned:
            name = resource.id if apart else name
            nodes = tuple(node for node in resource.nodes if node in online)
            promoted = nodes if is_promoted(resource.role) else ()
            before = found.get(name, Placed())
            found[name] = Placed(before.nodes + nodes, before.promoted + promoted)
    return found


def replica(one: ResourceState) -> str:
    """For a container of a bundle: the name of the guest node in it."""
    found = one.around == "bundle" and _CONTAINER.fullmatch(one.id, len(one.parents[0]))
    return one.parents[0] + found[1] if found else ""


def moves(before: ClusterState, after: ClusterState, pacemaker: Pacemaker) -> tuple[Move, ...]:
    """A group that moves as a whole is one move, with the group's name."""
    ways: dict[tuple[object, ...], dict[str, Move]] = {}
    for move in _moves(before, after, pacemaker):
        ways.setdefault(move[1:], {})[move.resource] = move
    return tuple(
        same[id_]._replace(resource=name)
        for same in ways.values()
        for name, id_ in _together(same, pacemaker).items()
    )


def _moves(before: ClusterState, after: ClusterState, pacemaker: Pacemaker) -> Iterator[Move]:
    now, devices = (
        placed(after, pacemaker, apart=True),
        {fence_device.id for fence_device in pacemaker.fence_devices},
    )
    for id_, old in placed(before, pacemaker, apart=True).items():
        new = Placed() if plain(id_) in devices else now.get(id_, Placed())
        gained = tuple(node for node in new.nodes if node not in old.nodes)
        if gained and old.nodes:
            yield Move(id_, tuple(node for node in old.nodes if node not in new.nodes), gained)
        promoted = tuple(node for node in new.promoted if node not in old.promoted)
        if promoted and old.promoted and promoted != gained:
            yield Move(id_, (), promoted, promoted=True)


def stopped(before: ClusterState, after: ClusterState, pacemaker: Pacemaker) -> Stopped:
    """What ran before and is now down, without fence devices."""
    now, found = placed(after, pacemaker), {}
    for id_, old in placed(before, pacemaker).items():
        new = now.get(id_, Placed())
        lost = (old.nodes and not new.nodes) or (old.promoted and not new.promoted)
        if lost and not pacemaker.resources[id_].is_fencing:
            found[id_] = bool(new.nodes)
    return found


def down(
    gone: Stopped,
    state: ClusterState,
    pacemaker: Pacemaker,
    search: Callable[[Sequence[Question]], Reasons] = lambda _: NOT_SEARCHED,
    cause: str = "",
) -> tuple[Down, ...]:
    """The stopped resources with their reasons. `cause`: what stops the whole cluster."""
    named = {name: Question(id_, gone[id_]) for name, id_ in _together(gone, pacemaker).items()}
    firsts = Waiting(pacemaker, state).firsts(gone)
    # What waits for another one of them has no reason of its own.
    own = [one for one in named.values() if firsts[one.resource] == one.resource]
    explanation = Explanation(pacemaker, state, search(own) if own and not cause else NOT_SEARCHED)

    def why(question: Question) -> str:
        return "nothing is promoted: " * question.promoted + (cause or explanation.why(question))

    return tuple(Down(name, why(question)) for name, question in named.items())


def _together(ids: Iterable[str], pacemaker: Pacemaker) -> dict[str, str]:
    """The ids by the names to use in messages: a group or bundle instead of its members. For each
    name only the first id is kept."""
    kept = dict.fromkeys(ids)
    found: dict[str, str] = {}
    for id_ in kept:
        resource = pacemaker.resources.get(id_)
        name = id_
        for one in resource.lineage if resource is not None else ():
            as_one = one.kind == "group" and all(p.id in kept for p in one.primitives())
            if as_one or (one.kind == "bundle" and one.id in kept):
                name = one.id
        found.setdefault(name, id_)
    return found


def without(state: ClusterState, lost: str, pacemaker: Pacemaker) -> ClusterState:
    """The state right after a node is lost, with all guests on it, before anything reacts."""
    gone = {lost}
    for one in state.resources:
        if lost in one.nodes:
            resource = pacemaker.resources.get(one.id)
            guest = remote_name(resource) if resource else replica(one)
            if guest and guest != one.id:  # A remote node outlives its connection.
                gone.add(guest)
    return state._replace(
        nodes=tuple(
            node._replace(online=node.online and node.name not in gone) for node in state.nodes
        )
    )
