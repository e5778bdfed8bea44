"""Defines the description of the cluster to generate."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.generate.cib_specs import ElementSpec, Settings
from hadoctor.model.address import IpLiteral
from hadoctor.model.cloud_platforms import PLATFORMS
from hadoctor.target import DEFAULT_TARGETS, Target, Targets

TRANSPORTS = ("knet", "udpu", "udp")
FIREWALLS = ("none", "ufw", "firewalld", "nftables", "iptables")
TIME_SERVICES = ("chrony", "none")
DISTRIBUTIONS = ("debian", "rhel", "suse")
NONE = "none"


class Transport(NamedTuple):
    """What a transport can do in a release of corosync."""

    name: str
    max_links: int
    """The maximum number of links."""
    encrypts: bool


def transports(corosync: Target) -> dict[str, Transport]:
    """Returns the transports that can be generated for a release; the first is the default."""
    if corosync.before("3.0"):
        return {name: Transport(name, 2, encrypts=True) for name in ("udpu", "udp")}
    return {
        "knet": Transport("knet", 8, encrypts=True),
        "udpu": Transport("udpu", 1, encrypts=False),
    }


class NodeSpec(NamedTuple):
    name: str
    id: int
    addresses: tuple[IpLiteral, ...]
    """The addresses, indexed by link number."""


class ServiceSpec(NamedTuple):
    """A resource that runs on the node with the floating IP. `agent` is e.g. systemd:haproxy or
    ocf:heartbeat:nginx."""

    name: str
    agent: str
    parameters: tuple[tuple[str, str], ...] = ()

    @property
    def unit(self) -> str:
        """Returns the systemd unit that only the cluster may start; empty if there is none."""
        kind, _, name = self.agent.partition(":")
        return name if kind in ("systemd", "service", "lsb") else ""


class FloatingIp(NamedTuple):
    """A floating IP, which moves between the nodes together with its services."""

    name: str
    address: IpLiteral
    prefix: int | None = None
    """None: the agent uses the prefix length of the network that contains the address."""
    nic: str = ""
    services: tuple[ServiceSpec, ...] = ()
    group: str = ""
    """The resource group of the address and its services. Addresses in the same group move together."""
    probe_port: int | None = None
    """The port on which a cloud's load balancer looks for the node that has the address."""
    routing_table: str = ""
    """On AWS: the tables with a route for the address, separated by commas."""


class Workload(NamedTuple):
    """An application whose vendor prescribes the cluster's configuration."""

    elements: tuple[ElementSpec, ...]
    addresses: tuple[FloatingIp, ...]
    """The floating IPs of the workload. Their resources are included in `elements`."""
    resource_defaults: Settings
    """The resource defaults (`rsc_defaults`)."""
    operation_defaults: Settings
    properties: Settings
    """Cluster properties, which override those that every generated cluster gets."""
    ports: tuple[tuple[int, int], ...]
    """The ranges of TCP ports on which the nodes connect to each other."""
    preparations: tuple[str, ...]
    """The steps that have to be done outside the cluster, for the README."""
    healthy_status: str
    """What crm_mon shows for a healthy cluster, in words."""
    takeover_advice: str
    """Advice for testing a takeover."""
    token: int | None = None
    """The token timeout outside of clouds, in milliseconds."""


class Fencing(NamedTuple):
    """The fence agent and its parameters. `agent` is e.g. fence_ipmilan, or "none"."""

    agent: str
    parameters: tuple[tuple[str, str], ...] = ()
    """Parameters for every node."""
    nodes: tuple[tuple[str, tuple[tuple[str, str], ...]], ...] = ()
    """Parameters for single nodes, by name."""

    def parameters_for(self, name: str) -> tuple[tuple[str, str], ...]:
        """Returns the parameters of the fence device of the node `name`."""
        node_parameters = dict(self.nodes).get(name, ())
        return (*self.parameters, *node_parameters)


class QuorumDeviceSpec(NamedTuple):
    """A quorum device: a host outside the cluster that provides a vote."""

    host: str
    algorithm: str
    """The algorithm of corosync-qdevice: ffsplit or lms."""


class Description(NamedTuple):
    """The complete, validated description of a cluster, as read from cluster.toml."""

    name: str
    nodes: tuple[NodeSpec, ...]
    transport: str = "knet"
    encrypted: bool = True
    quorum_device: QuorumDeviceSpec | None = None
    floating_ips: tuple[FloatingIp, ...] = ()
    """The floating IPs, without those of the workload."""
    fencing: Fencing = Fencing(NONE)
    firewall: str = NONE
    open_ports: tuple[str, ...] = ("tcp/22",)
    """The ports that the firewall opens for everybody, e.g. tcp/22."""
    pcsd: bool = False
    """Whether the nodes can connect to each other's pcsd, the daemon of pcs."""
    time_service: str = "chrony"
    """The time service: one of TIME_SERVICES."""
    time_servers: tuple[str, ...] = ()
    targets: Targets = DEFAULT_TARGETS
    """The releases of corosync, Pacemaker and the other programs that the files are written for."""
    config_version: int = 1
    """config_version in corosync.conf: a node with a lower version than the others stops."""
    platform: str = NONE
    """The cloud platform, such as aws, or "none"."""
    distribution: str = ""
    """One of DISTRIBUTIONS; empty if nothing depends on it."""
    workload: Workload | None = None

    @property
    def link_count(self) -> int:
        """Returns the number of corosync links."""
        return len(self.nodes[0].addresses)

    @property
    def corosync_2(self) -> bool:
        return self.targets.corosync.before("3.0")

    @property
    def has_fencing(self) -> bool:
        """Returns whether the cluster has fencing."""
        return self.fencing.agent != NONE

    @property
    def services(self) -> tuple[ServiceSpec, ...]:
        return tuple(service for address in self.floating_ips for service in address.services)

    @property
    def all_floating_ips(self) -> tuple[FloatingIp, ...]:
        """Returns all floating IPs, including those of the workload."""
        return (*self.floating_ips, *(self.workload.addresses if self.workload else ()))


def platform_of(fencing: Fencing) -> str:
    """Returns the platform whose API the fence agent calls, or "none"."""
    return next(
        (name for name, platform in PLATFORMS.items() if fencing.agent in platform.fence_agents),
        NONE,
    )
