"""Defines the facts about the resource agents and fence agents that are installed on a node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.compared import (
    MODE,
    NOT_COMPARED,
    STATE,
    Field,
    SymptomTopic,
    compared,
    never_compared,
)
from hadoctor.facts.stored_names import stored_as


@compared("agent {agent}", path=NOT_COMPARED, mode=MODE, interpreter="missing interpreter")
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


DRBD_CLIENT = "Client"
"""The state of a volume that intentionally has no disk here."""


@compared("peer {name}", role=NOT_COMPARED, disks="disk {}")
class DrbdPeer(NamedTuple):
    name: str
    connection: str
    """Connected, Connecting (WFConnection), StandAlone …"""
    role: str = ""
    disks: tuple[str, ...] = ()
    """The state of the peer's disk for each volume: UpToDate, DUnknown …"""


@compared("DRBD resource {name}", role=NOT_COMPARED, disks="disk {}")
class DrbdResource(NamedTuple):
    name: str
    role: str
    """Primary or Secondary."""
    disks: tuple[str, ...] = ()
    """The state of the local disk for each volume."""
    peers: tuple[DrbdPeer, ...] = ()


@compared(topic=SymptomTopic.RESOURCES, other_fields=STATE)
class Drbd(NamedTuple):
    resources: tuple[DrbdResource, ...] = ()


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


@compared(
    "HANA {sid}",
    refused_commands="sudo refuses {}",
    why_hooks_unknown=NOT_COMPARED,
    why_sudo_unknown=NOT_COMPARED,
)
@stored_as(refused_commands="refused", why_hooks_unknown="unread", why_sudo_unknown="unasked")
class HanaDatabase(NamedTuple):
    """A HANA database. `sid` is its SAP system ID."""

    sid: str
    hooks: tuple[HanaHook, ...] | None = ()
    refused_commands: tuple[str, ...] | None = ()
    """The commands of the replication hook that sudo does not allow without a password."""
    why_hooks_unknown: str = ""
    """Why global.ini could not be read, if `hooks` is None."""
    why_sudo_unknown: str = ""
    """Why sudo could not be queried, if `refused_commands` is None."""

    @property
    def user(self) -> str:
        return f"{self.sid.lower()}adm"

    @property
    def global_ini_path(self) -> str:
        """Returns the path of the database's global.ini."""
        return f"/usr/sap/{self.sid}/SYS/global/hdb/custom/config/global.ini"


@compared(topic=SymptomTopic.RESOURCES)
class HanaDatabases(NamedTuple):
    """The HANA databases that have a cluster resource."""

    databases: tuple[HanaDatabase, ...] = ()


@compared("{path}, line '{line}'", program=NOT_COMPARED, address=NOT_COMPARED, port=NOT_COMPARED)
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


@compared(
    "{path}",
    neutral_digest=NOT_COMPARED,
    exact_digest=Field("checksum", convert=lambda digest: digest or None),
)
@stored_as(neutral_digest="digest", exact_digest="plain")
class ServiceConfig(NamedTuple):
    path: str
    neutral_digest: str
    """The beginning of the SHA-256 of the file's content: without comments, blank lines and lines
    that may contain a secret, and with placeholders for the host's own names and addresses."""
    exact_digest: str = ""
    """The same without those placeholders, so that it is equal for equal files."""


@compared(topic=SymptomTopic.RESOURCES)
class ServiceConfigs(NamedTuple):
    """The configuration files from `hadoctor.model.pacemaker.services` that exist on this node."""

    files: tuple[ServiceConfig, ...] = ()


class NeedKind(Enum):
    """The kinds of things that a resource needs. The earlier ones can explain the later ones."""

    AGENT = "agent"
    """The resource's own OCF agent or unit."""
    UNIT = "unit"
    PROGRAM = "program"
    USER = "user"
    GROUP = "group"
    DEVICE = "device"
    INTERFACE = "interface"
    FILE = "file"
    ADDRESS = "address"
    PORT = "port"
    TEST = "test"
    """The service's own test of its configuration."""
    REPLICA = "replica"
    """An up-to-date copy of the replicated data on this node."""


@never_compared
@stored_as(prevents_start="certain", why_unchecked="unchecked")
class Need(NamedTuple):
    """Something that a resource needs, and its state on one node."""

    kind: NeedKind
    name: str
    """The path, name or number; for a test, its command."""
    origin: str = ""
    """What asks for it, such as a parameter or the line of a configuration."""
    problem: str = ""
    """What is wrong, as a predicate such as "is missing"; empty if nothing is."""
    prevents_start: bool = False
    """Whether the problem is certain to prevent a start, so that no comparison with the node that runs the
    resource is needed."""
    value: str = ""
    """The ID of an account that owns shared files, the address of a bound port, or the shared folder that a
    file is in."""
    lines: tuple[str, ...] = ()
    """The evidence for the problem."""
    why_unchecked: str = ""
    """Why it could not be checked."""
    alternatives: tuple[str, ...] = ()
    """All paths that would do, if none of them exists."""

    @property
    def subject(self) -> str:
        """Returns what messages call the need, such as "the user www-data"."""
        if self.kind is NeedKind.FILE:
            return self.name
        return f"the {self.kind.value} {self.name.removeprefix('/sys/class/net/')}"

    @property
    def description(self) -> str:
        """Returns the problem as a clause."""
        if self.kind is not NeedKind.TEST:
            return f"{self.subject} {self.problem}"
        quote = f": {self.lines[0]}" if self.lines else ""
        return f"its configuration test fails{quote}"


@never_compared
class BoundPort(NamedTuple):
    """A TCP port on which a process listens."""

    address: str
    port: int
    process: str = ""

    def blocks(self, address: str, port: str) -> bool:
        """Returns whether this keeps another program from binding. `*` stands for both IP versions."""
        pair = {address, self.address}
        wildcard = "::" if all(":" in address for address in pair) else "0.0.0.0"
        same_version = len({":" in address for address in pair}) == 1
        overlaps = len(pair) == 1 or "*" in pair or (same_version and wildcard in pair)
        return str(self.port) == port and overlaps


@never_compared
@stored_as(neutral_digest="digest", exact_digest="plain")
class ComparedSetting(NamedTuple):
    """A setting that is in effect for a service. Its value is only known by digests, without secrets."""

    name: str
    place: str
    """The file and the number of the line."""
    exact_digest: str = ""
    """The digest of the value."""
    neutral_digest: str = ""
    """The same with placeholders for all IP addresses, and for the names of the nodes."""
    addresses: tuple[str, ...] = ()
    """The digests of those addresses."""
    nodes: tuple[str, ...] = ()
    """The names of the nodes that it gives as the host of a URL, or with a port; in lower case."""


@never_compared
@stored_as(unread_files="unread")
class ServiceSettings(NamedTuple):
    """The settings of a service that must be equal on all nodes, from its configuration and its unit."""

    settings: tuple[ComparedSetting, ...] = ()
    unread_files: tuple[str, ...] = ()
    """The files that could not be read, such as those on shared storage."""
    own_addresses: tuple[str, ...] = ()
    """The digests of the node's addresses, except the floating ones."""


@never_compared
class Readiness(NamedTuple):
    """What each resource needs in order to start on a node. The needs are only checked with --probe, --all or
    --on."""

    node: str = ""
    """Pacemaker's name for the node."""
    needs: Mapping[str, tuple[Need, ...]] = {}
    """The needs by the ID of the primitive."""
    ports: tuple[BoundPort, ...] = ()
    settings: Mapping[str, ServiceSettings] = {}
    """The settings by the ID of the primitive."""
    mount_users: Mapping[str, tuple[str, ...]] = {}
    """By the ID of a mounted Filesystem without force_unmount: what uses it outside the cluster."""


@stored_as(active_node="active")
class StartObstacle(NamedTuple):
    """A need that a node does not meet, or that could not be checked there."""

    resource: str
    node: str
    need: Need
    active_node: str = ""
    """The node on which the resource runs without this problem; empty if there was no comparison."""


def start_obstacles(
    resource: str, target: Readiness, active: Readiness | None
) -> Iterator[StartObstacle]:
    """Yields what keeps a resource from starting on a node, the most basic first.

    Unless a problem is certain, it only counts if the `active` node does not have it: the resource runs
    there, so it cannot need what that node lacks."""
    compared_needs = active.needs.get(resource) if active else None
    on_active = {(need.kind, need.name): need for need in compared_needs or ()}
    active_node = active.node if active and compared_needs is not None else ""
    # Of several alternatives, the one that the active node uses is named.
    needs = [
        need._replace(
            name=next(
                (path for path in need.alternatives if (need.kind, path) in on_active), need.name
            )
        )
        for need in target.needs.get(resource, ())
        if need.kind is not NeedKind.PORT
    ]
    test_passes = any(
        need.kind is NeedKind.TEST and not (need.problem or need.why_unchecked) for need in needs
    )
    obstacles = []
    for need in needs:
        other = on_active.get((need.kind, need.name), Need(need.kind, need.name))
        differs = bool(active_node) and not (other.problem or other.why_unchecked)
        # A string that only this node's configuration has may look like a path without being one. So the
        # missing file is ignored if the service's own test of its configuration passes.
        if test_passes and need.kind is NeedKind.FILE and (need.kind, need.name) not in on_active:
            differs = False
        # If the active node shows the same error and the resource runs there, the error is not certain to
        # prevent a start.
        certain = need.prevents_start and not (other.why_unchecked and other.lines == need.lines)
        is_account = need.kind in (NeedKind.USER, NeedKind.GROUP)
        if need.why_unchecked or (need.problem and (certain or differs)):
            # The active node is named only if it does not have the problem.
            obstacles.append(
                StartObstacle(resource, target.node, need, active_node if differs else "")
            )
        elif need.problem and need.kind is NeedKind.TEST:
            why = (
                f"it also fails on {active_node}"
                if active_node
                else "it fails, but was not compared with the active node"
            )
            obstacles.append(
                StartObstacle(resource, target.node, need._replace(problem="", why_unchecked=why))
            )
        elif is_account and need.value and other.value and need.value != other.value:
            problem = f"has the ID {need.value}, but the shared files are written with the ID {other.value}"
            obstacles.append(
                StartObstacle(resource, target.node, need._replace(problem=problem), active_node)
            )
    for need in _port_problems(compared_needs or (), target.needs.get(resource, ()), target.ports):
        obstacles.append(StartObstacle(resource, target.node, need, active_node))
    # A parameter and a configuration may name the same file, also as a program.
    unique = {obstacle.need.name: obstacle for obstacle in reversed(obstacles)}
    kept = (obstacle for obstacle in obstacles if unique[obstacle.need.name] is obstacle)
    yield from sorted(kept, key=lambda obstacle: list(NeedKind).index(obstacle.need.kind))


def _port_problems(
    active: Sequence[Need], target: Sequence[Need], bound: Sequence[BoundPort]
) -> Iterator[Need]:
    """Yields the ports on which a service listens on the active node, but would not on the target."""
    ports = [need for need in active if need.kind is NeedKind.PORT]
    # A port without a `value` is only named in the configuration; one with a `value` is bound at that
    # address.
    configured = {need.name: need for need in ports if not need.value}
    named = {need.name for need in target if need.kind is NeedKind.PORT}
    for need in (need for need in ports if need.value):
        # systemd listens on behalf of a service that it starts on demand.
        users = (port.process for port in bound if port.blocks(need.value, need.name))
        if (user := next((user for user in users if user != "systemd"), None)) is not None:
            yield need._replace(problem=f"is used by {user or 'another program'}")
        elif need.name in configured.keys() - named:
            yield configured[need.name]._replace(problem="is not in its configuration")


class OutageCause(Enum):
    """Why a resource would run nowhere after the loss of a node."""

    CLUSTER = "cluster"
    """The remaining nodes have no quorum, cannot fence, or are not all available."""
    REPLICATION = "replication"
    FAILURE = "failure"
    """It has failed on the other nodes."""
    LEFTOVER = "leftover"
    """A move or ban has left a constraint."""
    INTENDED = "intended"
    """The configuration limits it to some nodes."""
    OTHER = "other"


class LostResource(NamedTuple):
    resource: str
    why: str
    cause: OutageCause = OutageCause.OTHER


class TakeoverTarget(NamedTuple):
    """A node that would start or promote a primitive."""

    resource: str
    node: str
    promotes: bool = False
    """Whether it already runs there, and only needs to be promoted."""


@stored_as(lost_node="lost")
class Failover(NamedTuple):
    """What happens when a node is lost, and whether the nodes that take over can do so."""

    lost_node: str
    targets: tuple[TakeoverTarget, ...] = ()
    down: tuple[LostResource, ...] = ()
    """The resources for which the scheduler finds no node."""
    obstacles: tuple[StartObstacle, ...] = ()
    """Why the targets would fail to start their resources, or would lose data."""
    unchecked: tuple[str, ...] = ()
    """What could not be checked, each with the reason."""

    @property
    def works(self) -> bool | None:
        """Returns whether everything would run again; None if nothing speaks against that, but a part was
        not checked."""
        return False if self.down or self.obstacles else None if self.unchecked else True


@never_compared
@stored_as(restart_obstacles="restarts")
class Takeovers(NamedTuple):
    """Whether the other nodes could take over after the loss of each node. It is the result of
    `scheduler.verdict.survive.check_takeovers`, as one node reports it."""

    node: str = ""
    """The node that reports it."""
    failovers: tuple[Failover, ...] = ()
    restart_obstacles: tuple[StartObstacle, ...] = ()
    """Why resources would not start again on the nodes where they run or have failed."""
