"""The only way to the machine: typed questions about files, commands, processes, names and the clock.

Each question has a limit of time and size, and an answer: the value, or Unknown with the reason. Nothing here
writes. Commands run from fixed folders with a fixed environment, so that a user's environment cannot
mislead a root shell.
"""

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
LIMIT = 5.0
"""Default time limit of a command, in seconds."""
FOLDERS = ("/usr/sbin", "/usr/bin", "/sbin", "/bin", "/usr/local/sbin", "/usr/local/bin")
ENVIRONMENT = {"PATH": ":".join(FOLDERS), "LC_ALL": "C", "LANG": "C", "HOME": "/nonexistent"}
SCRATCH = ("TMPDIR", "CIB_shadow_dir")
"""The variables that tell crm_simulate where to put its own copy of a CIB."""
NAME_MAX = 15
"""The kernel truncates the name of a process to this length."""
VARIABLES = ("COROSYNC_MAIN_CONFIG_FILE",)
"""The environment variables of a process that are kept; others may contain secrets."""


class Ran(NamedTuple):
    """A command that ended within its time limit."""

    code: int
    out: str
    err: str

    @property
    def ok(self) -> bool:
        return self.code == 0


class PlainOutput(Ran):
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
    """Names; an ID without a name is a number as text."""
    size: int
    modified: float
    """Seconds since the epoch."""
    changed: float = 0.0
    """The same for any change, also of its owner, mode or name; 0 if that is not known."""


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
    """The kernel's name, truncated to NAME_MAX characters."""
    pid: int
    arguments: tuple[str, ...] = ()
    """Empty for a moment after its start, and always for kernel threads."""
    state: str = "S"
    """The letter in proc_pid_status(5): S (sleeping), R, D (waiting for a disk), T (stopped)."""
    started: float | None = None
    """Seconds since the epoch."""
    variables: Mapping[str, str] = {}
    """Those of VARIABLES that are set and readable."""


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

    @property
    def shared(self) -> list[str]:
        """The mount points that hang when the cluster or their server does."""
        kinds = ("nfs", "cifs", "smb", "ceph", "fuse", "gfs2", "ocfs2", "autofs", "lustre")
        return [path for path, kind in self.types.items() if kind.startswith(kinds) and path != "/"]


class Answered(NamedTuple):
    """The answers to test packets."""

    pings: tuple[Ping, ...]
    """Without the paths that have no route."""
    answers: tuple[ArpAnswer, ...]
    interfaces: tuple[str, ...]
    """Those on which ARP probes could be sent."""


class World(Protocol):
    """The questions that probes can ask. Paths are absolute."""

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown: ...

    def tail(self, path: str, size: int) -> bytes | Unknown:
        """The last bytes of a file, without an incomplete first line."""

    def stat(self, path: str) -> FileStat | Unknown: ...

    def real(self, path: str) -> str:
        """The target of a path after following all symbolic links; `stat` follows none."""

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        """The names in a folder, sorted."""

    def space(self, path: str) -> Space | Unknown: ...

    def run(self, *command: str, limit: float = LIMIT) -> Ran | Unknown:
        """Runs a program. Unknown if it is missing or does not end in time."""

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        """The addresses from the node's resolver for a name, preferred one first."""

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        """The processes with one of these names, sorted by ID."""

    def measure(self, kind: type[T]) -> T | Unknown:
        """Data from the kernel: Memory, Mounts, Sockets or ProcessorTimes."""

    def send(
        self, paths: Sequence[tuple[int, str, str, int]], addresses: Sequence[tuple[str, str]]
    ) -> Answered | Unknown:
        """Pings on each path (link, own address, peer, MTU), and sends ARP probes for each address
        (interface, address). Takes less than 3 s. Only for probes that declare `sends`."""

    def listen(self, peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
        """Counts the packets from and to these addresses, and to these ports. Sends nothing."""

    def now(self) -> float:
        """Seconds since the epoch."""

    def pause(self, seconds: float) -> None:
        """Waits between two questions."""

    @property
    def root(self) -> bool:
        """Returns whether all of them can be read."""

    @property
    def instant(self) -> bool:
        """Returns whether no answer has to be waited for. Threads then gain nothing, but cost memory."""

    @property
    def route(self) -> Any:
        """The `Route` to a remote node, otherwise None. That type belongs to a later package."""

    def reads(self, paths: Sequence[str], size: int) -> tuple[bytes | Unknown, ...]:
        """Many small files in one request."""

    def stats(self, paths: Sequence[str]) -> tuple[FileStat | Unknown, ...]: ...

    def listings(self, folders: Sequence[str]) -> tuple[tuple[str, ...] | Unknown, ...]:
        """The `names` of many folders in one request."""

    def each(self, function: Callable[[Item], T], items: Iterable[Item]) -> list[T]:
        """Like `map`, for independent questions: a remote node gets them all at once."""

    def on_node(self, task: Callable[..., T], *arguments: Any) -> T | Unknown:
        """Calls a function of `tasks` where the data is, so that only its result travels."""


class Direct:
    """The last methods of `World`, for all worlds without a network in between."""

    instant = False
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
    ) -> Answered | Unknown:
        return Unknown("only a live node can send packets", Missing.NOT_GIVEN)


def absent(world: World, path: str) -> bool:
    """Returns whether a path certainly does not exist; this is unknown without permission to look."""
    found = world.stat(path)
    return isinstance(found, Unknown) and found.kind is Missing.NO_FILE
