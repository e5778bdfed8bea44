"""Defines `World`, the only way to a machine: typed queries about files, commands, processes, names and the
clock.

Each query has limits on time and size, and returns a value or Unknown with the reason. Nothing here writes.
Commands run from fixed folders with a fixed environment, so that a user's environment cannot mislead a root
shell."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Any, NamedTuple, Protocol, TypeVar

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.pings import ArpAnswer, Ping
from hadoctor.facts.node.traffic import Capture

T = TypeVar("T")
Item = TypeVar("Item")
SIZE_MAX = 16 * 1024 * 1024
"""Maximum number of bytes to read from a file or from the output of a command."""
COMMAND_TIMEOUT = 5.0
"""Default time limit of a command, in seconds."""
REQUEST_TIMEOUT = 10.0
"""Seconds in which a service must answer the request of a client."""
PROGRAM_FOLDERS = ("/usr/sbin", "/usr/bin", "/sbin", "/bin", "/usr/local/sbin", "/usr/local/bin")
"""The only folders in which programs are searched."""
ENVIRONMENT = {
    "PATH": ":".join(PROGRAM_FOLDERS),
    "LC_ALL": "C",
    "LANG": "C",
    "HOME": "/nonexistent",
}
SCRATCH_VARIABLES = ("TMPDIR", "CIB_shadow_dir")
"""The variables that tell crm_simulate where to put its own copy of a CIB."""
PROCESS_NAME_MAX = 15
"""The kernel truncates the name of a process to this length."""
KEPT_VARIABLES = ("COROSYNC_MAIN_CONFIG_FILE",)
"""The environment variables of a process that are kept; others may contain secrets."""


class CommandResult(NamedTuple):
    """The exit code, standard output and standard error of a command that ended within its time limit."""

    code: int
    out: str
    err: str

    @property
    def ok(self) -> bool:
        return self.code == 0


class PlainOutput(CommandResult):
    """A support bundle's answer to a command that asks for JSON, CSV or filtered output.

    Bundles record only the program's ordinary text, which `out` contains unchanged.
    """


class FileStat(NamedTuple):
    """What is known about a file without opening it. `kind`: file, folder, link or other."""

    kind: str
    mode: int
    """Permission bits, e.g. 0o400."""
    owner: str
    group: str
    """The names of the owner and the group. An ID without a name is given as a number in text."""
    size: int
    modified: float
    """When the content last changed, in seconds since the epoch."""
    changed: float = 0.0
    """When anything last changed, including the owner, mode or name (ctime); 0 if that is not known."""


class Space(NamedTuple):
    """Space in bytes and inodes; `inodes` is 0 if their number is not fixed."""

    total: int
    free: int
    inodes: int
    inodes_free: int
    read_only: bool


class ProcessInfo(NamedTuple):
    """A running process of the node itself, not of a container."""

    name: str
    """The kernel's name, truncated to PROCESS_NAME_MAX characters."""
    pid: int
    arguments: tuple[str, ...] = ()
    """The command line. It is empty for a moment after the process starts, and always for kernel
    threads."""
    state: str = "S"
    """The letter in proc_pid_status(5): S (sleeping), R, D (waiting for a disk), T (stopped)."""
    started: float | None = None
    """When the process started, in seconds since the epoch."""
    variables: Mapping[str, str] = {}
    """The environment variables in KEPT_VARIABLES that are set and readable."""


class ProcessorTimes(NamedTuple):
    """Seconds that all processors have spent on each kind of work since boot."""

    user: float
    nice: float
    system: float
    idle: float
    iowait: float
    irq: float
    softirq: float
    steal: float


class Mounts(NamedTuple):
    """The type of each mounted file system, by its mount point."""

    types: Mapping[str, str]
    devices: Mapping[str, str] = {}
    """The device of each mount point that has one; empty if that is not known."""

    @property
    def shared_mount_points(self) -> list[str]:
        """Returns the mount points of network and cluster file systems, on which any access hangs when the
        cluster or their server does."""
        kinds = ("nfs", "cifs", "smb", "ceph", "fuse", "gfs2", "ocfs2", "autofs", "lustre")
        return [path for path, kind in self.types.items() if kind.startswith(kinds) and path != "/"]


class PacketReplies(NamedTuple):
    """The answers to test packets."""

    pings: tuple[Ping, ...]
    """The result for each path that has a route."""
    answers: tuple[ArpAnswer, ...]
    interfaces: tuple[str, ...]
    """The interfaces on which ARP probes could be sent."""


class Reply(NamedTuple):
    """What came of the request of a client."""

    text: str = ""
    """What has happened, in hadoctor's words."""
    is_conclusive: bool = True
    """False if it shows nothing about the service, as when the command is not installed."""
    is_refused: bool = False
    lines: tuple[str, ...] = ()
    """What a failed command has printed."""
    status: int = 0
    certificate_defects: tuple[str, ...] = ()


class World(Protocol):
    """The queries that probes can make about a machine. Paths are absolute."""

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown: ...

    def tail(self, path: str, size: int) -> bytes | Unknown:
        """Returns the last bytes of a file, without an incomplete first line."""

    def stat(self, path: str) -> FileStat | Unknown: ...

    def real(self, path: str) -> str:
        """Returns the target of a path after following all symbolic links; `stat` follows none."""

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        """Returns the sorted names in a folder."""

    def space(self, path: str) -> Space | Unknown: ...

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        """Runs a program for at most `limit` seconds. Returns Unknown if it is missing or does not end in
        time."""

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        """Returns the addresses that the node's resolver has for a name, the preferred one first."""

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        """Returns the processes with one of these names, sorted by ID."""

    def measure(self, kind: type[T]) -> T | Unknown:
        """Returns data from the kernel. `kind` is Memory, Mounts, Sockets or ProcessorTimes."""

    def send(
        self, paths: Sequence[tuple[int, str, str, int]], addresses: Sequence[tuple[str, str]]
    ) -> PacketReplies | Unknown:
        """Pings on each path (link, own address, peer, MTU), and sends ARP probes for each address
        (interface, address). Takes less than 3 s. Only for intrusive probes."""

    def request(
        self, commands: Sequence[Sequence[str]], gets: Sequence[tuple[str, int, bool, str]]
    ) -> tuple[tuple[Reply, ...], tuple[Reply, ...]] | Unknown:
        """Runs the site's commands, and sends each GET (address, port, whether with TLS, server name).
        Returns the replies to both within about REQUEST_TIMEOUT. Only for intrusive probes."""

    def listen(self, peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
        """Counts the packets from and to these addresses, and to these ports. Sends nothing."""

    def now(self) -> float:
        """Returns the node's time, in seconds since the epoch."""

    def pause(self, seconds: float) -> None:
        """Waits between two queries."""

    @property
    def root(self) -> bool:
        """Returns whether the queries run as root, so that all files can be read."""

    @property
    def answers_instantly(self) -> bool:
        """Returns whether all answers are available at once. Threads then gain nothing, but cost memory."""

    @property
    def route(self) -> Any:
        """Returns the route to a remote node, otherwise None. Its type is in `collect.remote`, which this
        package must not import."""

    def reads(self, paths: Sequence[str], size: int) -> tuple[bytes | Unknown, ...]:
        """Reads many small files in one request."""

    def stats(self, paths: Sequence[str]) -> tuple[FileStat | Unknown, ...]: ...

    def listings(self, folders: Sequence[str]) -> tuple[tuple[str, ...] | Unknown, ...]:
        """Returns the `names` of many folders in one request."""

    def each(self, function: Callable[[Item], T], items: Iterable[Item]) -> list[T]:
        """Calls `function` for each item, like `map`. The queries must be independent, as a remote node
        gets them all at once."""

    def on_node(self, task: Callable[..., T], *arguments: Any) -> T | Unknown:
        """Calls a function of the package `tasks` on the node, so that only its result is transferred."""


class DirectWorld:
    """Default methods of `World`, for all worlds that are not reached over a network."""

    answers_instantly = False
    route = None

    def listen(self, peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
        return Unknown("packets can only be followed on a live node", Missing.NOT_GIVEN)

    def reads(self: Any, paths: Sequence[str], size: int) -> tuple[bytes | Unknown, ...]:
        return tuple(self.read(path, size) for path in paths)

    def stats(self: Any, paths: Sequence[str]) -> tuple[FileStat | Unknown, ...]:
        return tuple(map(self.stat, paths))

    def listings(self: Any, folders: Sequence[str]) -> tuple[tuple[str, ...] | Unknown, ...]:
        return tuple(map(self.names, folders))

    def each(self, function: Callable[[Item], T], items: Iterable[Item]) -> list[T]:
        return [function(item) for item in items]

    def on_node(self, task: Callable[..., T], *arguments: Any) -> T | Unknown:
        return task(self, *arguments)

    def send(
        self, paths: Sequence[tuple[int, str, str, int]], addresses: Sequence[tuple[str, str]]
    ) -> PacketReplies | Unknown:
        return Unknown("only a live node can send packets", Missing.NOT_GIVEN)

    def request(
        self, commands: Sequence[Sequence[str]], gets: Sequence[tuple[str, int, bool, str]]
    ) -> tuple[tuple[Reply, ...], tuple[Reply, ...]] | Unknown:
        return Unknown("only a live node can make requests", Missing.NOT_GIVEN)


def is_absent(world: World, path: str) -> bool:
    """Returns whether a path certainly does not exist. Returns False without permission to check."""
    state = world.stat(path)
    return isinstance(state, Unknown) and state.kind is Missing.NO_FILE


def running_programs(world: World, names: Iterable[str]) -> dict[str, ProcessInfo] | Unknown:
    """Returns the first process of each of these programs that is running, by name."""
    full_names = {name[:PROCESS_NAME_MAX]: name for name in names}
    processes = world.processes(full_names)
    if isinstance(processes, Unknown):
        return processes
    return {full_names[process.name]: process for process in reversed(processes)}
