"""Says what remote nodes, guests and bundles lose with their connection, which lives in the Pacemaker of one
cluster node. Maintenance mode does not keep it.

Source: pe_fence_node() in lib/pengine/unpack.c, and remote_node_up() in controld_remote_ra.c."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from fnmatch import fnmatchcase

from hadoctor.model.pacemaker.node_names import REMOTE_AGENT, is_connection, remote_name
from hadoctor.model.pacemaker.services import agent_attributes
from hadoctor.repair.observe.health import LiveLoss, LossKind, ResourceHealth
from hadoctor.scheduler import cib_xml

_PACEMAKERS_ATTRIBUTES = ("#*", "fail-count-*", "last-failure-*", "probe_complete")
"""Patterns for the transient attributes that no person or script has set."""


def connection_losses(
    state: ResourceHealth, hosts: Collection[str], restored: Collection[str]
) -> Iterator[LiveLoss]:
    """Yields the losses if Pacemaker stops on the `hosts` while they hold their connections. `restored` are
    the attributes that agents set again."""
    for node, host, is_guest in _connections(state):
        if host not in hosts:
            continue
        cause = f"as its connection ends with Pacemaker on {host}"
        if is_guest:
            yield LiveLoss(LossKind.FENCED, node, f"the guest node {node} is fenced, {cause}")
        else:
            yield from attribute_losses(state, node, restored, cause)


def attribute_losses(
    state: ResourceHealth, node: str, restored: Collection[str], cause: str
) -> Iterator[LiveLoss]:
    """Yields the transient attributes that a new connection to this node removes for good."""
    patterns = (*_PACEMAKERS_ATTRIBUTES, *agent_attributes(state.pacemaker))
    for name in cib_xml.attributes(state.cib, node):
        if name not in restored and not any(fnmatchcase(name, pattern) for pattern in patterns):
            text = f"{node} loses its transient attribute '{name}', {cause}"
            yield LiveLoss(LossKind.ATTRIBUTE, node, text)


def _connections(state: ResourceHealth) -> Iterator[tuple[str, str, bool]]:
    """Yields each connected node, the node that holds its connection, and whether it is a guest."""
    for resource in state.cluster.resources:
        primitive = state.pacemaker.resources.get(resource.id)
        if resource.parent_kind == "bundle" and resource.agent.replace("::", ":") == REMOTE_AGENT:
            yield from ((resource.id, host, True) for host in resource.nodes)
        elif primitive and (node := remote_name(primitive)) and node in state.cluster.online_names:
            yield from ((node, host, not is_connection(primitive)) for host in resource.nodes)
