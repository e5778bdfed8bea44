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
_SUPPORT_AGENTS = frozenset(
    """
    Filesystem LVM LVM-activate lvmlockd clvm ZFS mdraid Raid1 iscsi crypt drbd drbd-attr sg_persist
    mpathpersist sfex storage-mon symlink exportfs nfsnotify iSCSILogicalUnit
    Route IPsrcaddr SendArp portblock ethmonitor iface-bridge iface-vlan azure-lb azure-events
    azure-events-az aws-vpc-move-ip aws-vpc-route53 awseip awsvip gcp-ilb gcp-pd-move gcp-vpc-move-ip
    gcp-vpc-move-route gcp-vpc-move-vip aliyun-vpc-move-ip openstack-cinder-volume openstack-floating-ip
    openstack-info openstack-virtual-ip
    Dummy Stateful Delay MailTo NodeUtilization SysInfo SAPHanaTopology SAPHanaFilesystem
    """.split()
)
"""Agents that provide storage, a route or an attribute for other resources."""


def may_serve_clients(agent: str) -> bool:
    """Returns whether a resource with an agent such as `ocf:heartbeat:nginx` may be one that clients
    connect to. An agent that hadoctor does not know counts as one."""
    if agent.startswith(("stonith:", "ocf:pacemaker:", "ocf::pacemaker:")):
        return False
    name = agent.rpartition(":")[2]
    return not (agent.startswith("ocf:") and (name in _SUPPORT_AGENTS or name in ADDRESS_AGENTS))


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
