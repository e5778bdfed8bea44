"""Facts about what the cluster runs: agents, DRBD, HANA, and the configurations of services."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import MODE, STATE, VARYING, Field, SymptomTopic, compared

# The resource and fence agents that are installed on this node.


@compared("agent {agent}", path=VARYING, mode=MODE, interpreter="missing interpreter")
class BrokenAgent(NamedTuple):
    """An agent of a configured resource that the kernel cannot execute."""

    agent: str
    """The agent as Pacemaker names it: ocf:heartbeat:Dummy, stonith:fence_ipmilan."""
    path: str
    mode: int
    interpreter: str = ""
    """The interpreter in the agent's `#!` line, if it does not exist. If this is empty, the file mode is
    the problem."""


@compared(
    ocf="agent {}", fence="fence agent {}", broken=Field("unusable", topic=SymptomTopic.RESOURCES)
)
class InstalledAgents(NamedTuple):
    """The agents on this node. OCF agents are named by their folder and file in /usr/lib/ocf/resource.d, as
    in `heartbeat:IPaddr2`. Fence agents are named by their program in /usr/sbin, as in `fence_ipmilan`."""

    ocf: tuple[str, ...] = ()
    fence: tuple[str, ...] = ()
    broken: tuple[BrokenAgent, ...] = ()

    def has(self, class_: str, provider: str, type_: str) -> bool | None:
        """Returns whether an agent is installed. The result is None for plugins of the old stonith, which
        are in other folders."""
        if class_ == "ocf":
            return f"{provider}:{type_}" in self.ocf
        return type_ in self.fence if type_.startswith("fence_") else None


# DRBD on this node: `drbdsetup status --json`, or /proc/drbd for 8.4.

DRBD_CLIENT = "Client"
"""The state of a volume that intentionally has no disk here."""


@compared("peer {name}", role=VARYING, disks="disk {}")
class DrbdPeer(NamedTuple):
    name: str
    connection: str
    """Connected, Connecting (WFConnection), StandAlone …"""
    role: str = ""
    disks: tuple[str, ...] = ()
    """The state of the peer's disk for each volume: UpToDate, DUnknown …"""


@compared("DRBD resource {name}", role=VARYING, disks="disk {}")
class DrbdResource(NamedTuple):
    name: str
    role: str
    """Primary or Secondary."""
    disks: tuple[str, ...] = ()
    """The state of the local disk for each volume."""
    peers: tuple[DrbdPeer, ...] = ()


@compared(topic=SymptomTopic.RESOURCES, whole=STATE)
class Drbd(NamedTuple):
    resources: tuple[DrbdResource, ...] = ()


# How the HANA databases of the cluster report the state of their replication.


@compared("hook {provider}", path="folder", missing="script missing")
class HanaHook(NamedTuple):
    """A section `[ha_dr_provider_…]` of global.ini."""

    provider: str
    path: str = ""
    missing: bool = False
    """Whether its script certainly does not exist."""

    @property
    def script(self) -> str:
        return f"{self.path.rstrip('/')}/{self.provider}.py"


@compared("HANA {sid}", refused="sudo refuses {}", unread=VARYING, unasked=VARYING)
class HanaDatabase(NamedTuple):
    """A HANA database. `sid` is its SAP system ID."""

    sid: str
    hooks: tuple[HanaHook, ...] | None = ()
    refused: tuple[str, ...] | None = ()
    """The commands of the replication hook that sudo does not allow without a password."""
    unread: str = ""
    """Why global.ini could not be read, if `hooks` is None."""
    unasked: str = ""
    """Why sudo could not be queried, if `refused` is None."""

    @property
    def user(self) -> str:
        return f"{self.sid.lower()}adm"

    @property
    def settings(self) -> str:
        """Returns the path of the database's global.ini."""
        return f"/usr/sap/{self.sid}/SYS/global/hdb/custom/config/global.ini"


@compared(topic=SymptomTopic.RESOURCES)
class HanaDatabases(NamedTuple):
    """The HANA databases that have a cluster resource."""

    databases: tuple[HanaDatabase, ...] = ()


# The addresses that services on this node bind, according to their configurations.


@compared("{path}, line '{line}'", program=VARYING, address=VARYING, port=VARYING)
class ServiceBind(NamedTuple):
    """An address that a service is configured to listen on. `program` is haproxy, nginx or apache."""

    program: str
    path: str
    line: str
    """The setting, without its options."""
    address: str
    port: str


@compared(topic=SymptomTopic.RESOURCES)
class ServiceBinds(NamedTuple):
    """The specific addresses that services listen on. Wildcard addresses are left out."""

    binds: tuple[ServiceBind, ...] = ()


# Hashes of the configuration files of clustered services, to compare nodes.


@compared("{path}", digest=VARYING, plain=Field("checksum", read=lambda digest: digest or None))
class ServiceConfig(NamedTuple):
    path: str
    digest: str
    """The beginning of the SHA-256 of the file's content: without comments, blank lines and lines
    that may contain a secret, and with placeholders for the host's own names and addresses."""
    plain: str = ""
    """The same without those placeholders, so that it is equal for equal files."""


@compared(topic=SymptomTopic.RESOURCES)
class ServiceConfigs(NamedTuple):
    """The configuration files from `hadoctor.model.pacemaker.services` that exist on this node."""

    files: tuple[ServiceConfig, ...] = ()
