"""Advises on a node that a survey has missed. A guessed route that fails says little about the node."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable

_FAILURES_OF_A_GUESS = (
    ConnectionFailure.OTHER,
    ConnectionFailure.NO_NAME,
    ConnectionFailure.OFF,
    ConnectionFailure.REFUSED,
    ConnectionFailure.UNKNOWN_HOST_KEY,
    ConnectionFailure.LOGIN,
)


def all_named(named: Sequence[SshRoute], missed: Sequence[str]) -> str:
    """Returns the value of --on that names all nodes; empty if the survey has started on this machine."""
    first = named[0]
    if not first.destination:
        return ""
    placeholder = first.destination.removesuffix(first.host) + "HOST"
    logins = [route.destination for route in named] + [placeholder] * len(missed)
    return ",".join(logins)


def describe_missed_node(
    name: str, error: ConnectionLostError, reached: Sequence[Mapping[Any, Any]], logins: str
) -> Unreachable:
    """`reached` has the facts of the other nodes. `logins` is `all_named`, if the route was a guess."""
    node = error.as_unreachable(name)
    if node.kind is ConnectionFailure.OFF and _may_be_member(name, reached):
        node = node._replace(hint="check the route and the firewall for ssh")
    if not logins or node.kind not in _FAILURES_OF_A_GUESS:
        return node
    naming = f"name each node as your ssh knows it: --on {logins}"
    node = node._replace(all_named=logins if _may_be_member(name, reached) else "")
    # The usual hint has an ssh command without the jump host, which would not get through.
    is_indirect = error.route is not None and bool(error.route.jump)
    if is_indirect or node.kind is ConnectionFailure.NO_NAME or not node.hint:
        return node._replace(hint=naming)
    return node._replace(hint=f"{node.hint}; or {naming}")


def with_other_node_hint(node: Unreachable) -> Unreachable:
    """Returns the only node that was named, with the advice that any other would do."""
    if node.kind not in (ConnectionFailure.OFF, ConnectionFailure.REFUSED, ConnectionFailure.HANGS):
        return node
    return node._replace(hint=f"{node.hint}; or name another node with --on".lstrip("; "))


def _may_be_member(name: str, reached: Sequence[Mapping[Any, Any]]) -> bool:
    """Returns whether other nodes have answered, and do not show that this one has left the cluster."""
    from hadoctor.facts.node.cluster import ClusterState

    states = (facts.get(ClusterState) for facts in reached)
    nodes = (node for state in states if isinstance(state, ClusterState) for node in state.nodes)
    is_online = [node.online for node in nodes if node.name == name]
    return any(is_online) if is_online else bool(reached)
