"""What the meta-data of an agent doesn't say: from its source code, and from its vendor's guides."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal, NamedTuple


class Need(NamedTuple):
    """The agent refuses to run unless a meta attribute of its clone has one of these values."""

    name: str
    values: tuple[str, ...]
    waived_by: str = ""
    """A parameter that turns the check off."""


class Traits(NamedTuple):
    runs_as: Literal["", "clone", "promotable clone"] = ""
    """What the agent has to be part of; empty if it also works on its own."""
    needs: tuple[Need, ...] = ()
    monitor: Literal["needed", "optional", "forbidden"] = "needed"
    failure_timeout: int | None = None
    """The shortest failure-timeout in the vendor's guides, in milliseconds."""
    timeouts: tuple[tuple[str, int], ...] = ()
    """Actions for which the vendor's guides set a shorter timeout than the meta-data, in milliseconds."""
    unordered: bool = False
    """Whether the vendor's guides colocate resources with its promoted instance without an order."""
    generated: bool = False
    """Whether a tool of the vendor writes the constraints and defaults of the whole cluster."""
    sets: tuple[str, ...] = ()
    """Patterns for the node attributes that it sets, except those that a parameter names in full. `{name}`
    is the value of a parameter, `{id}` the id of the resource."""


_NOTIFY = Need("notify", ("true",))
_ONE_PER_NODE = (Need("clone-node-max", ("1",)), Need("promoted-node-max", ("1",)))
_ONE_PROMOTED = Need("promoted-max", ("1",))

_WITH_MANY_ATTRIBUTES = """
    heartbeat:SysInfo heartbeat:azure-events heartbeat:db2 heartbeat:galera heartbeat:lxd-info
    heartbeat:machine-info heartbeat:mariadb heartbeat:mpathpersist heartbeat:openstack-info
    heartbeat:podman-etcd heartbeat:rabbitmq-cluster heartbeat:rabbitmq-server-ha heartbeat:sg_persist
    linbit:drbd-attr pacemaker:SysInfo seapath:ntpstatus seapath:ptpstatus
""".split()

_ORDINARY = Traits()
TRAITS: Mapping[str, Traits] = {
    **{f"ocf:{name}": Traits(sets=("*",)) for name in _WITH_MANY_ATTRIBUTES},
    **{
        f"ocf:heartbeat:{name}": Traits(failure_timeout=10_000, generated=True)
        for name in ("db2ethmon", "db2hadr", "db2inst")
    },
    "ocf:heartbeat:MailTo": Traits(monitor="optional"),
    "ocf:heartbeat:SAPInstance": Traits(
        failure_timeout=60_000, sets=("runs_ers_{InstanceName:.3}",)
    ),
    "ocf:heartbeat:azure-events-az": Traits(
        "clone", failure_timeout=120_000, sets=("azure-events*",)
    ),
    "ocf:heartbeat:ethmonitor": Traits(sets=("ethmonitor-{interface}",)),
    "ocf:heartbeat:ovsmonitor": Traits(sets=("ovsmonitor-*",)),
    "ocf:heartbeat:pgsql": Traits(sets=("{id}-*",)),
    "ocf:heartbeat:pgsqlms": Traits("promotable clone", (_NOTIFY, _ONE_PROMOTED)),
    "ocf:linbit:drbd": Traits(
        "promotable clone",
        (
            _NOTIFY._replace(waived_by="ignore_missing_notifications"),
            *_ONE_PER_NODE,
            Need("promoted-max", ("1", "2", "0")),
        ),
    ),
    "ocf:mssql:ag": Traits(
        "promotable clone", (_NOTIFY,), failure_timeout=30_000, sets=("{id}-*",)
    ),
    "ocf:mssql:agv2": Traits("promotable clone", failure_timeout=30_000),
    "ocf:ovn:ovndb-servers": Traits("promotable clone"),
    "ocf:pacemaker:attribute": Traits(sets=("opa-{id}*",)),
    "ocf:pacemaker:remote": Traits(monitor="optional"),
    "ocf:rabbitmq:rabbitmq-server-ha": Traits("promotable clone", sets=("rabbit-*",)),
    "ocf:suse:SAPHana": Traits(
        "promotable clone",
        (Need("clone-max", ("2",)), *_ONE_PER_NODE, _ONE_PROMOTED),
        timeouts=(("stop", 600_000), ("promote", 900_000)),
        unordered=True,
    ),
    "ocf:suse:SAPHanaController": Traits(
        "promotable clone", (*_ONE_PER_NODE, _ONE_PROMOTED), unordered=True
    ),
    "ocf:suse:SAPHanaFilesystem": Traits("clone"),
    "ocf:suse:SAPHanaTopology": Traits(
        "clone", _ONE_PER_NODE[:1], sets=("hana_{SID}_*", "lpa_{SID}_*")
    ),
    "ocf:suse:SAPStartSrv": Traits(monitor="forbidden"),
    "stonith:fence_azure_arm": Traits(failure_timeout=120_000),
}


def traits(name: str) -> Traits:
    """The traits of an agent. For a copy, pass the name of the original."""
    return TRAITS.get(name, _ORDINARY)
