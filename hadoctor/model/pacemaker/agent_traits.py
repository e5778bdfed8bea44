"""Facts that the meta-data of an agent do not contain. They come from its source code and its vendor's
guides."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal, NamedTuple


class CloneRequirement(NamedTuple):
    """A meta attribute that the agent's clone must have, with the allowed values. Otherwise the agent
    refuses to run, unless there is a `malfunction`."""

    name: str
    allowed_values: tuple[str, ...]
    waiver_parameter: str = ""
    """A parameter that turns the check off."""
    malfunction: str = ""
    """What goes wrong in a promotable clone, if the agent does not check the attribute."""


class AgentTraits(NamedTuple):
    """How an agent must be configured, beyond what its meta-data say."""

    required_clone_kind: Literal["", "clone", "promotable clone"] = ""
    """The kind of clone that the agent must be in; empty if it also works on its own."""
    clone_requirements: tuple[CloneRequirement, ...] = ()
    """The meta attributes that the agent requires of its clone."""
    monitor: Literal["needed", "optional", "forbidden"] = "needed"
    """Whether a resource of the agent needs a recurring monitor, may do without one, or must not have
    one."""
    failure_timeout: int | None = None
    """The shortest failure-timeout in the vendor's guides, in milliseconds."""
    timeouts: tuple[tuple[str, int], ...] = ()
    """Actions for which the vendor's guides set a shorter timeout than the meta-data, in milliseconds."""
    colocated_without_order: bool = False
    """Whether the vendor's guides colocate resources with its promoted instance without an order."""
    is_configured_by_vendor_tool: bool = False
    """Whether a tool of the vendor writes the constraints and defaults of the whole cluster."""
    node_attributes: tuple[str, ...] = ()
    """Patterns for the node attributes that the agent sets, except those that a parameter names in full.
    `{name}` is the value of a parameter, `{id}` the id of the resource."""


_NOTIFY = CloneRequirement("notify", ("true",))
_ONE_PER_NODE = (
    CloneRequirement("clone-node-max", ("1",)),
    CloneRequirement("promoted-node-max", ("1",)),
)
_ONE_PROMOTED = CloneRequirement("promoted-max", ("1",))

# These agents set too many node attributes to list, so they get the pattern `*`, which matches any name.
_WITH_MANY_ATTRIBUTES = """
    heartbeat:SysInfo heartbeat:azure-events heartbeat:db2 heartbeat:galera heartbeat:lxd-info
    heartbeat:machine-info heartbeat:mariadb heartbeat:mpathpersist heartbeat:openstack-info
    heartbeat:podman-etcd heartbeat:rabbitmq-cluster heartbeat:rabbitmq-server-ha heartbeat:sg_persist
    linbit:drbd-attr pacemaker:SysInfo seapath:ntpstatus seapath:ptpstatus
""".split()

_DEFAULT_TRAITS = AgentTraits()
TRAITS: Mapping[str, AgentTraits] = {
    **{f"ocf:{name}": AgentTraits(node_attributes=("*",)) for name in _WITH_MANY_ATTRIBUTES},
    **{
        f"ocf:heartbeat:{name}": AgentTraits(
            failure_timeout=10_000, is_configured_by_vendor_tool=True
        )
        for name in ("db2ethmon", "db2hadr", "db2inst")
    },
    "ocf:heartbeat:MailTo": AgentTraits(monitor="optional"),
    "ocf:heartbeat:SAPInstance": AgentTraits(
        failure_timeout=60_000, node_attributes=("runs_ers_{InstanceName:.3}",)
    ),
    "ocf:heartbeat:azure-events-az": AgentTraits(
        "clone", failure_timeout=120_000, node_attributes=("azure-events*",)
    ),
    "ocf:heartbeat:ethmonitor": AgentTraits(node_attributes=("ethmonitor-{interface}",)),
    "ocf:heartbeat:ovsmonitor": AgentTraits(node_attributes=("ovsmonitor-*",)),
    "ocf:heartbeat:pgsql": AgentTraits(node_attributes=("{id}-*",)),
    "ocf:heartbeat:pgsqlms": AgentTraits("promotable clone", (_NOTIFY, _ONE_PROMOTED)),
    "ocf:heartbeat:redis": AgentTraits(
        clone_requirements=(
            _NOTIFY._replace(
                malfunction="a replica is not told of a promotion, and follows no primary"
            ),
        )
    ),
    "ocf:linbit:drbd": AgentTraits(
        "promotable clone",
        (
            _NOTIFY._replace(waiver_parameter="ignore_missing_notifications"),
            *_ONE_PER_NODE,
            CloneRequirement("promoted-max", ("1", "2", "0")),
        ),
    ),
    "ocf:mssql:ag": AgentTraits(
        "promotable clone", (_NOTIFY,), failure_timeout=30_000, node_attributes=("{id}-*",)
    ),
    "ocf:mssql:agv2": AgentTraits("promotable clone", failure_timeout=30_000),
    "ocf:ovn:ovndb-servers": AgentTraits("promotable clone"),
    "ocf:pacemaker:attribute": AgentTraits(node_attributes=("opa-{id}*",)),
    "ocf:pacemaker:remote": AgentTraits(monitor="optional"),
    "ocf:rabbitmq:rabbitmq-server-ha": AgentTraits(
        "promotable clone", node_attributes=("rabbit-*",)
    ),
    "ocf:suse:SAPHana": AgentTraits(
        "promotable clone",
        (CloneRequirement("clone-max", ("2",)), *_ONE_PER_NODE, _ONE_PROMOTED),
        timeouts=(("stop", 600_000), ("promote", 900_000)),
        colocated_without_order=True,
    ),
    "ocf:suse:SAPHanaController": AgentTraits(
        "promotable clone", (*_ONE_PER_NODE, _ONE_PROMOTED), colocated_without_order=True
    ),
    "ocf:suse:SAPHanaFilesystem": AgentTraits("clone"),
    "ocf:suse:SAPHanaTopology": AgentTraits(
        # This clone is not promotable, so only the first requirement applies: clone-node-max.
        "clone",
        _ONE_PER_NODE[:1],
        node_attributes=("hana_{SID}_*", "lpa_{SID}_*"),
    ),
    "ocf:suse:SAPStartSrv": AgentTraits(monitor="forbidden"),
    "stonith:fence_azure_arm": AgentTraits(failure_timeout=120_000),
}


def traits(name: str) -> AgentTraits:
    """Returns the traits of the agent with this full name. For a copy, pass the name of the original."""
    return TRAITS.get(name, _DEFAULT_TRAITS)
