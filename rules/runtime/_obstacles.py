"""Turns what keeps a resource from starting on a node into findings.

A `Need` is something that a resource requires in order to start, such as a file, a user or a free port. A
`StartObstacle` is a need that a node does not meet."""

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.facts import Unknown
from hadoctor.facts.logs.remedies import advice_for_service_error
from hadoctor.facts.node.readiness import Need, NeedKind
from hadoctor.facts.node.start_obstacles import StartObstacle
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, guided
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.source import Span
from hadoctor.thing import node, resources

NOTES_MAX = 5
_CORRECTIONS = {
    NeedKind.MEMBERSHIP: "add the user to {}",
    NeedKind.CERTIFICATE: "replace {} with a valid one",
    NeedKind.HOST: "correct /etc/hosts or the DNS settings, so that {} resolves",
    NeedKind.SERVER: "check the route, the firewalls and the server itself, so that {} answers",
}


def by_resource_on(
    name: str, obstacles: Iterable[StartObstacle], pacemaker: Pacemaker | Unknown
) -> Iterator[list[StartObstacle]]:
    """Yields the obstacles of each resource on a node. It leaves out those that have rules of their own: a
    missing agent or unit, the interface of a floating address, and replication."""
    configured = {} if isinstance(pacemaker, Unknown) else pacemaker.resources
    groups: dict[str, dict[Need, StartObstacle]] = {}
    for obstacle in obstacles:
        resource, kind = configured.get(obstacle.resource), obstacle.need.kind
        is_address = resource is not None and is_agent(resource, "ocf:heartbeat:IPaddr2")
        if obstacle.node == name and not (kind is NeedKind.INTERFACE and is_address):
            groups.setdefault(obstacle.resource, {})[obstacle.need] = obstacle
    for group in groups.values():
        if not any(need.kind in (NeedKind.AGENT, NeedKind.REPLICA) for need in group):
            yield list(group.values())


def obstacle_finding(claim: str, obstacles: Sequence[StartObstacle], why: str) -> Finding:
    """Returns a finding that names the first obstacle after `claim`, and has the others as notes."""
    first, *others = obstacles
    return Finding(
        f"{claim}: {first.need.description}",
        _evidence(first.need),
        tuple(Note(_evidence(other.need), other.need.problem) for other in others[:NOTES_MAX]),
        why,
        fix=guided(f"on {first.node}, {_correction(first)}"),
        about=(*resources(first.resource), node(first.node)),
    )


def _evidence(need: Need) -> Span:
    if need.kind is NeedKind.TEST:
        return evidence(need.name, " | ".join(need.lines))
    return evidence(need.origin, need.lines[0] if need.lines else f"needs {need.subject}")


def _correction(obstacle: StartObstacle) -> str:
    """Returns what to do about an obstacle.

    The `value` of its need is the address at which something else has bound the port, or the ID of the user
    or group."""
    need = obstacle.need
    comparison = f", as on {obstacle.active_node}" if obstacle.active_node else ""
    if need.kind is NeedKind.TEST:
        return (
            advice_for_service_error("".join(need.lines[:1]), "", "")
            or "correct what the test reports"
        )
    if need.kind is NeedKind.PORT and not need.value:
        return f"configure that port, as {need.origin} does on {obstacle.active_node}"
    if need.kind is NeedKind.PORT:
        return f"stop the process that listens on port {need.name} and disable its unit if it has one, or give it another port"
    if need.kind is NeedKind.ADDRESS:
        return f"correct {need.origin}: use the node's own address, or a virtual IP"
    if need.kind in (NeedKind.USER, NeedKind.GROUP) and need.value:
        return f"give {need.subject} the same ID as on {obstacle.active_node}, and update the owner of its local files"
    if need.kind in _CORRECTIONS:
        return _CORRECTIONS[need.kind].format(need.subject) + comparison
    if need.lines:
        return f"correct the owner or the mode of {need.subject}{comparison}"
    return f"provide {need.subject}{comparison}"
