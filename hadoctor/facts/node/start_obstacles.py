"""Finds what keeps a resource from starting on a node, by comparing its needs there with those on the node
where it runs."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts.node.readiness import BoundPort, Need, NeedKind, Readiness
from hadoctor.facts.stored_names import stored_as
from hadoctor.phrase import listed

_SERVING_KINDS = (NeedKind.CERTIFICATE, NeedKind.HOST, NeedKind.SERVER)
_CALLED_KINDS = (NeedKind.COMMAND, NeedKind.MODULE)
_PROVEN_KINDS = (*_CALLED_KINDS, NeedKind.HOST, NeedKind.SERVER)
"""The kinds of needs that only count if the active node has them."""


@stored_as(active_node="active")
class StartObstacle(NamedTuple):
    """A need that a node does not meet, or that could not be checked there."""

    resource: str
    node: str
    need: Need
    active_node: str = ""
    """The node on which the resource runs without this problem; empty if there was no comparison."""


def start_obstacles(
    resource: str, target: Readiness, active: Readiness | None
) -> Iterator[StartObstacle]:
    """Yields what keeps a resource from starting on a node, the most basic first.

    Unless a problem is certain, it only counts if the `active` node does not have it: the resource runs
    there, so it cannot need what that node lacks."""
    compared_needs = active.needs.get(resource) if active else None
    on_active = {(need.kind, need.name): need for need in compared_needs or ()}
    active_node = active.node if active and compared_needs is not None else ""
    needs = [
        _named_as_on_active(need, on_active)
        for need in target.needs.get(resource, ())
        if need.kind is not NeedKind.PORT
    ]
    test_passes = any(
        need.kind is NeedKind.TEST and not (need.problem or need.why_unchecked) for need in needs
    )
    obstacles = []
    for need in needs:
        other = on_active.get((need.kind, need.name))
        differs = bool(active_node) and _is_met_on_active(need, other, test_passes=test_passes)
        candidate = StartObstacle(resource, target.node, need, active_node)
        if obstacle := _judge(candidate, other or Need(need.kind, need.name), differs=differs):
            obstacles.append(obstacle)
    # Only the active node knows the servers that no file names.
    for need in compared_needs or ():
        if need.kind is NeedKind.SERVER and need.why_unchecked:
            obstacles.append(StartObstacle(resource, target.node, need))
    for need in _port_problems(compared_needs or (), target.needs.get(resource, ()), target.ports):
        obstacles.append(StartObstacle(resource, target.node, need, active_node))
    # A parameter and a configuration may name the same file, also as a program.
    unique = {obstacle.need.name: obstacle for obstacle in reversed(obstacles)}
    kept = (obstacle for obstacle in obstacles if unique[obstacle.need.name] is obstacle)
    yield from sorted(kept, key=lambda obstacle: list(NeedKind).index(obstacle.need.kind))


def _named_as_on_active(need: Need, on_active: Container[tuple[NeedKind, str]]) -> Need:
    """Of several alternatives, names the one that the active node uses."""
    used = (path for path in need.alternatives if (need.kind, path) in on_active)
    return need._replace(name=next(used, need.name))


def _is_met_on_active(need: Need, other: Need | None, *, test_passes: bool) -> bool:
    """Returns whether the active node counts as free of the problem. `other` is the same need there."""
    if other is not None:
        return not (other.problem or other.why_unchecked)
    # A string that only this node's configuration has may look like a path without being one. So the
    # missing file is ignored if the service's own test of its configuration passes.
    if test_passes and need.kind is NeedKind.FILE:
        return False
    return need.kind not in _PROVEN_KINDS


def _judge(candidate: StartObstacle, other: Need, *, differs: bool) -> StartObstacle | None:
    """Returns the obstacle, if any, that remains after a comparison with the active node's `other` need."""
    resource, node, need, active_node = candidate
    # If the active node shows the same error and the resource runs there, the error is not certain to
    # prevent a start.
    certain = need.prevents_start and not (other.why_unchecked and other.lines == need.lines)
    if need.why_unchecked or (need.problem and (certain or differs)):
        # The active node is named only if it does not have the problem.
        return candidate if differs else StartObstacle(resource, node, need)
    if need.problem and need.kind is NeedKind.TEST:
        why = (
            f"it also fails on {active_node}"
            if active_node
            else "it fails, but was not compared with the active node"
        )
        return StartObstacle(resource, node, need._replace(problem="", why_unchecked=why))
    is_account = need.kind in (NeedKind.USER, NeedKind.GROUP)
    if is_account and need.value and other.value and need.value != other.value:
        problem = (
            f"has the ID {need.value}, but the shared files are written with the ID {other.value}"
        )
        return candidate._replace(need=need._replace(problem=problem))
    return None


def serving_obstacles(
    resource: str, target: Readiness | None, active: Readiness | None, *, promotes: bool
) -> Iterator[StartObstacle]:
    """Yields what keeps an instance that already runs on a node from serving the clients of the `active`
    one. A replica may not have called or loaded all that a primary needs."""
    if target is None or active is None:
        return
    kinds = (*_SERVING_KINDS, *_CALLED_KINDS) if promotes else _SERVING_KINDS
    for obstacle in start_obstacles(resource, target, active):
        if obstacle.need.kind in kinds and obstacle.need.problem:
            yield obstacle


def present_obstacles(
    resource: str, own: Readiness, others: Iterable[Readiness]
) -> Iterator[StartObstacle]:
    """Yields what keeps the instance on a node from serving its clients now.

    That is what would keep it from taking over from one of the `others`. If all nodes have the same problem,
    no comparison shows it. Then it counts for a server on the network, and for the certificates if the
    service has no valid one."""
    needs = own.needs.get(resource, ())
    compared = {
        obstacle.need.name: obstacle
        for other in others
        for obstacle in serving_obstacles(resource, own, other, promotes=False)
    }
    yield from compared.values()
    has_valid_certificate = any(
        need.kind is NeedKind.CERTIFICATE and not need.problem for need in needs
    )
    for need in needs:
        if need.kind is NeedKind.CERTIFICATE:
            is_needed = not has_valid_certificate
        else:
            # A configuration may name Unix sockets that are not in use.
            is_needed = need.kind in _SERVING_KINDS and not need.name.startswith("/")
        if need.problem and is_needed and need.name not in compared:
            yield StartObstacle(resource, own.node, need)


def untried_servers(resource: str, node: str, active: Readiness | None) -> Iterator[str]:
    """Yields why it is not known whether a running instance on a node reaches the servers of the `active`
    one."""
    for need in (active or Readiness()).needs.get(resource, ()):
        if need.kind is NeedKind.SERVER and need.why_unchecked:
            yield f"the test of '{resource}' on {node}: {need.why_unchecked}"


def _port_problems(
    active: Sequence[Need], target: Sequence[Need], bound: Sequence[BoundPort]
) -> Iterator[Need]:
    """Yields the ports on which a service listens on the active node, but would not on the target."""
    ports = [need for need in active if need.kind is NeedKind.PORT]
    # A port without a `value` is only named in the configuration; one with a `value` is bound at that
    # address.
    configured = {need.name: need for need in ports if not need.value}
    named = {need.name for need in target if need.kind is NeedKind.PORT}
    for need in (need for need in ports if need.value):
        # systemd listens on behalf of a service that it starts on demand.
        blocking = (port for port in bound if port.blocks(need.value, need.name))
        if users := [
            port.user or "another program" for port in blocking if port.process != "systemd"
        ]:
            yield need._replace(problem=f"is used by {listed(dict.fromkeys(users), 4)}")
        elif need.name in configured.keys() - named:
            yield configured[need.name]._replace(problem="is not in its configuration")
