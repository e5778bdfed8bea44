"""Defines what resources need in order to start on a node."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.footprint import Footprint
from hadoctor.facts.stored_names import stored_as
from hadoctor.phrase import listed


class NeedKind(Enum):
    """The kinds of things that a resource needs. The earlier ones can explain the later ones."""

    AGENT = "agent"
    """The resource's own OCF agent or unit."""
    UNIT = "unit"
    PROGRAM = "program"
    COMMAND = "command"
    """A program that its agent, unit or script calls."""
    LIBRARY = "library"
    """A shared library that one of its programs is linked with."""
    MODULE = "module"
    """Code that it loads while it runs: a plug-in, a Python module, or a file that a script includes."""
    USER = "user"
    GROUP = "group"
    MEMBERSHIP = "membership"
    """A further group of its user."""
    DEVICE = "device"
    INTERFACE = "interface"
    FILE = "file"
    ACCESS = "access"
    """The right to open a file that it has open on the active node."""
    CERTIFICATE = "certificate"
    ADDRESS = "address"
    PORT = "port"
    HOST = "host"
    """The name of a server, which must resolve."""
    SERVER = "server"
    """A server outside the cluster's control, at an address or a unix socket."""
    TEST = "test"
    """The service's own test of its configuration."""
    REPLICA = "replica"
    """An up-to-date copy of the replicated data on this node."""


@ignored_when_comparing_snapshots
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
        if self.kind in (NeedKind.FILE, NeedKind.ACCESS):
            return self.name
        if self.kind is NeedKind.AGENT and not self.name.startswith("/"):
            return f"the unit {self.name}"
        if self.kind is NeedKind.MEMBERSHIP:
            return f"the group {self.name}"
        return f"the {self.kind.value} {self.name.removeprefix('/sys/class/net/')}"

    @property
    def description(self) -> str:
        """Returns the problem as a clause."""
        if self.kind is not NeedKind.TEST:
            return f"{self.subject} {self.problem}"
        quote = f": {self.lines[0]}" if self.lines else ""
        return f"its configuration test fails{quote}"


@ignored_when_comparing_snapshots
class BoundPort(NamedTuple):
    """A TCP port on which a process listens."""

    address: str
    port: int
    process: str = ""
    pid: int = 0
    other_pids: tuple[int, ...] = ()
    """The further processes that have the same socket, such as workers."""

    @property
    def user(self) -> str:
        """Returns what messages call the processes."""
        if self.other_pids:
            pids = sorted((self.pid, *self.other_pids))
            return f"{self.process} (PIDs {listed(map(str, pids), 4)})"
        return f"{self.process} (PID {self.pid})" if self.pid else self.process

    @property
    def is_on_all_addresses(self) -> bool:
        return self.address in ("*", "0.0.0.0")

    def blocks(self, address: str, port: str) -> bool:
        """Returns whether this keeps another program from binding. `*` stands for both IP versions."""
        pair = {address, self.address}
        wildcard = "::" if all(":" in address for address in pair) else "0.0.0.0"
        same_version = len({":" in address for address in pair}) == 1
        overlaps = len(pair) == 1 or "*" in pair or (same_version and wildcard in pair)
        return str(self.port) == port and overlaps


@ignored_when_comparing_snapshots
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
    is_tuning: bool = False
    """Whether it only affects speed, capacity or logging, and leaves room for ordinary requests."""


@ignored_when_comparing_snapshots
@stored_as(unread_files="unread")
class ServiceSettings(NamedTuple):
    """The settings of a service that must be equal on all nodes, from its configuration and its unit."""

    settings: tuple[ComparedSetting, ...] = ()
    unread_files: tuple[str, ...] = ()
    """The files that could not be read, such as those on shared storage."""
    own_addresses: tuple[str, ...] = ()
    """The digests of the node's addresses, except the floating ones."""


@ignored_when_comparing_snapshots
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
    footprints: Mapping[str, Footprint] = {}
    """What each primitive uses on this node."""
    hidden_folders: tuple[str, ...] = ()
    """The folders that were not looked into: the cluster mounts them, or any access to them can hang."""
    quorum_server: str = ""
    """The address to which the daemon of the quorum device is connected."""
