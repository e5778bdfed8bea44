"""Knows which transient attributes the agents set again after a restart of Pacemaker has cleared them."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hadoctor.facts.node.replication import score_attribute
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.repair.observe.health import (
    ResourceHealth,
)
from hadoctor.scheduler.moves import active_nodes
from hadoctor.scheduler.recording import UNFENCING_ATTRIBUTES

_ATTRIBUTE_AGENTS = {
    "ocf:pacemaker:ping": ("name", "pingd"),
    "ocf:heartbeat:ethmonitor": ("name", "ethmonitor-{interface}"),
    "ocf:pacemaker:attribute": ("name", "opa-{id}"),
}
"""Agents that set a transient attribute when they start: the parameter with its name, and the default."""
_AGENT_FAILING_PROBE = "ocf:pacemaker:attribute"
"""An agent whose probe fails instead of setting its attribute again."""
_SCORES_IN_PROBE = ("drbd", "galera", "mysql", "pgsql", "redis", "SAPHana", "Stateful")
"""Name prefixes of the agents that are known to set their promotion score in a probe."""


def restored_attributes(pacemaker: Pacemaker, *, in_maintenance: bool) -> set[str]:
    """Returns the attributes that agents set at a start, or in maintenance mode in a probe."""
    # A node is unfenced before its first probe, also in maintenance mode.
    names = set(UNFENCING_ATTRIBUTES)
    for resource in pacemaker.primitives:
        agent = resource.agent
        if agent is None:
            continue
        if not in_maintenance or agent.type.startswith(_SCORES_IN_PROBE):
            names.add(score_attribute(resource.id))
        if agent.original_name in _ATTRIBUTE_AGENTS:
            parameter, default = _ATTRIBUTE_AGENTS[agent.original_name]
            default = default.format(
                id=resource.id, interface=setting_text(resource.param("interface"))
            )
            names.add(setting_text(resource.param(parameter)) or default)
    return names


def failing_probes(state: ResourceHealth, nodes: Collection[str]) -> Iterator[str]:
    """Yields the resources on these nodes that fail if Pacemaker restarts there in maintenance mode."""
    for id_, place in active_nodes(state.cluster, state.pacemaker).items():
        if set(place.nodes) & set(nodes) and is_agent(
            state.pacemaker.resources[id_], _AGENT_FAILING_PROBE
        ):
            yield id_
