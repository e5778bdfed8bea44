"""What a resource is for, judged by its agent: an IP address, data or a guest."""

from __future__ import annotations

from hadoctor.model.pacemaker.agents import Agent
from hadoctor.model.pacemaker.resources import Resource

ADDRESS_AGENTS = frozenset({"IPaddr", "IPaddr2", "IPv6addr"})
"""Agents of ocf:heartbeat that manage an IP address."""
DATA_AGENTS = frozenset(
    "Filesystem LVM LVM-activate ZFS mdraid Raid1 drbd pgsql pgsqlms mysql mariadb galera oracle db2"
    " SAPHana SAPHanaController SAPDatabase SAPInstance sybaseASE redis exportfs iSCSILogicalUnit"
    " VirtualDomain Xen lxc slapd".split()
)
"""Agents whose resource loses data if it runs on two nodes at once."""
GUEST_AGENTS = frozenset({"VirtualDomain", "Xen", "lxc", "docker", "podman"})
"""Agents that run a virtual machine or a container."""


def agent_metadata(resource: Resource) -> Agent | None:
    """Returns the meta-data of the resource's agent; None if the agent is unknown."""
    return resource.agent_metadata


def is_agent(resource: Resource, *names: str) -> bool:
    """Returns whether the resource uses one of these agents or a copy of it, e.g. ocf:heartbeat:IPaddr2."""
    return resource.agent is not None and resource.agent.original_name in names


def is_address(resource: Resource) -> bool:
    """Returns whether the resource manages a floating IP address."""
    agent = resource.agent
    return (
        agent is not None and agent.type in ADDRESS_AGENTS and ":heartbeat:" in agent.original_name
    )


def loses_data_if_run_twice(resource: Resource) -> bool:
    """Returns whether the resource loses data if it runs on two nodes at once."""
    return resource.agent is not None and resource.agent.type in DATA_AGENTS


def is_passive(resource: Resource) -> bool:
    """Returns whether the cluster intentionally does not run the resource: it is disabled, unmanaged or in
    maintenance."""
    return resource.is_left_inactive
