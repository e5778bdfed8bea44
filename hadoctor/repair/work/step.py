"""Defines a repair and its steps as data. `executor.py` runs and undoes the steps. It also runs on the
nodes, under Python 3.6."""

from __future__ import annotations

from enum import Enum, IntEnum
from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.thing import Thing

Argv = tuple[str, ...]
NO_OP: Argv = ("systemctl", "show", "--property=Version")
"""A command that changes nothing, for steps that only matter for their undo. Printed plans omit it."""
FILE_ARG = "{file}"
"""Placeholder for the path of the new version, in a command that checks a file."""


class Disruption(IntEnum):
    """The effect of a repair on the cluster. NONE: no service notices. RELOAD: a daemon reloads its
    configuration. RESTART: something is started or restarted. FAILOVER: a resource may move or
    stop. FENCE_RISK: a node may be fenced; hadoctor never does this."""

    NONE = 0
    RELOAD = 1
    RESTART = 2
    FAILOVER = 3
    FENCE_RISK = 4

    @property
    def word(self) -> str:
        return self.name.lower().replace("_", " ")


class Harm(IntEnum):
    """The kind of harm behind a risk, with the worst last. --yes accepts none that is worse than an
    outage. Saved plans store these names."""

    OTHER = 0
    PLANNED_WORK = 1
    RESTART = 2
    OUTAGE = 3
    SWITCHOVER = 4
    FENCING = 5
    SECOND_INSTANCE = 6
    CONFIGURATION = 7
    SECOND_MOUNT = 8
    WRITES = 9


class ClusterEvent(str, Enum):
    """What a step can set off. Each has its function in `preconditions.py`."""

    RELOAD = "reload"
    JOIN = "join"
    QUORUM_GAIN = "gain of quorum"
    END_OF_MAINTENANCE = "end of maintenance"
    STOP = "stop"
    CIB_CHANGE = "change of the CIB"
    TIME_SOURCE = "return of a time source"


Events = tuple[ClusterEvent, ...]
NO_EVENT: Events = ()
JOINS: Events = (ClusterEvent.JOIN, ClusterEvent.QUORUM_GAIN)
RELOADS: Events = (ClusterEvent.RELOAD, *JOINS)
EDITS_CIB: Events = (ClusterEvent.CIB_CHANGE,)
FINDS_TIME: Events = (ClusterEvent.TIME_SOURCE,)


class Access(NamedTuple):
    """Permission bits (e.g. 0o400) and the names of the owner and group of a file."""

    mode: int
    owner: str = "root"
    group: str = "root"

    def __str__(self) -> str:
        return f"{self.owner}:{self.group} {self.mode:04o}"


class WriteFile(NamedTuple):
    """Writes a whole file. `before` is None if it does not exist; `after` is None to delete it. The command
    `check` must first accept the new version, whose path replaces FILE_ARG."""

    path: str
    before: bytes | None
    after: bytes | None
    access: Access = Access(0o644)
    """The permissions of a new file; an existing file keeps its own."""
    check: Argv = ()


class SetAccess(NamedTuple):
    path: str
    before: Access
    after: Access


class MakeFolder(NamedTuple):
    """Creates a folder that does not exist yet. The undo removes it if it is empty."""

    path: str
    access: Access = Access(0o755)


class Run(NamedTuple):
    """A command (`do`), and the command that undoes it, if there is anything to undo.

    The undo may run after `do` has failed or never started. `done_query` is a command that succeeds only
    while `do` is in effect. Without it, the undo command always runs, and its failure is ignored."""

    do: Argv
    events: Events
    """What `do` can set off. There is no default, as the gate only checks what is declared here."""
    undo: Argv = ()
    done_query: Argv = ()
    written_files: tuple[str, ...] = ()
    """The files that `do` writes. Their exact contents are saved and restored."""
    link_folders: tuple[str, ...] = ()
    """The folders in which `do` creates or removes symbolic links, like `systemctl enable`. The links are
    restored too, and systemd is reloaded."""
    limit: float = 15.0
    """The timeout in seconds."""
    undo_is_harmless: bool = False
    """Whether the undo command also succeeds if `do` is not in effect. Then it always runs and must
    succeed, and `done_query` only runs before `do`, to see whether that is already in effect."""
    awaited_members: int = 0
    """For the start of Pacemaker, the number of nodes. If it could fence one that does not appear soon, the
    node leaves the start to its fallback service."""


class NftRule(NamedTuple):
    """A rule at the top of an nftables chain. Its unique comment identifies it for the undo."""

    table: str
    """Family and name: `inet filter`."""
    chain: str
    words: Argv
    """The rule without its comment."""
    comment: str
    events: Events

    @property
    def command(self) -> Argv:
        place = (*self.table.split(" ", 1), self.chain)
        # nft itself wants the quotation marks.
        return ("nft", "insert", "rule", *place, *self.words, "comment", f'"{self.comment}"')


STOP_LIMIT = 2 * 3600.0
"""The longest wait in seconds for the stop of the resources that a commit removes."""


class Commit(NamedTuple):
    """Changes the CIB's configuration in one update. Once it is committed, only `undo` reverts it."""

    patch: str
    """The XML for `cibadmin --patch`, with stand-ins for the secrets that the cluster has."""
    key: str
    """The key of those stand-ins."""
    fingerprint: str
    """What `cib_fingerprint` must give for the CIB, or else nothing is changed."""
    records: tuple[str, ...]
    """Patterns for the names of the attributes that agents may write meanwhile."""
    parts: tuple[str, ...]
    """Names the parts that it changes. Unlike the patch, these have no secret, and no position that an
    earlier change could shift."""
    differences: tuple[str, ...]
    """What it changes, for the user to read."""
    removed: tuple[str, ...] = ()
    """The resources that leave the CIB, and so must not be running."""
    stop_patch: str = ""
    """The patch that first stops those `to_stop`, if one is running. `patch` is for its result."""
    undoes: str = ""
    """The ID of the change that it reverts."""
    restarted: tuple[str, ...] = ()
    """The resources that Pacemaker would stop with their new parameters, and so must not be running."""

    @property
    def to_stop(self) -> tuple[str, ...]:
        return (*self.removed, *self.restarted)


Step = WriteFile | SetAccess | MakeFolder | Run | NftRule | Commit


class CuredSymptom(NamedTuple):
    """A finding that a repair fixes. `about` holds the nodes, files or other things that it concerns."""

    code: str
    message: str
    about: tuple[Thing, ...] = ()

    @property
    def key(self) -> tuple[str, tuple[Thing, ...]]:
        """Identifies the finding, whatever its message says."""
        return self.code, self.about


class DrillStandby(NamedTuple):
    """What a node must know to decide whether a drill's standby may end. See `on_node/standby_end.py`."""

    node: str
    members: tuple[str, ...]
    """The nodes that were online before the drill."""
    primaries: tuple[str, ...]
    """The primitives that have a promoted instance. The standby stops their replicas on `node`."""
    query: Argv
    """The command that prints the value of the transient attribute."""


class Repair(NamedTuple):
    title: str
    """What it does, in the imperative: `set the mode of /etc/corosync/authkey to 0400`."""
    cures: tuple[CuredSymptom, ...]
    steps: tuple[Step, ...]
    disruption: Disruption = Disruption.NONE
    risk: str = ""
    """One line that the operator should know before confirming."""
    preview: tuple[str, ...] = ()
    """The prediction of Pacemaker's scheduler, one line for each action."""
    may_disconnect: bool = False
    """Whether a mistake could cut the operator's connection; a timer then rolls back unless confirmed."""
    settle_seconds: float = 8.0
    """Seconds within which the findings must be gone."""
    affected: tuple[str, ...] = ()
    """The primitives that the actions in `preview` stop, move, demote or reload."""
    is_proposed: bool = False
    """Whether it rests on a choice to which a person must agree."""
    members_before: int = 0
    """Unless it is 0, the node does not roll the repair back once corosync has more members than this."""
    later_effect: str = ""
    """What may go wrong at a later boot, monitor or failover. No gate can predict it, so a person decides."""
    is_temporary: bool = False
    """Whether the change is lost at the next reboot."""
    later_harm: Harm = Harm.OTHER
    later_sentence: str = ""
    """What a person reads instead of `later_effect`, if that quotes a finding."""
    name: str = ""
    """What a screen calls it, if not its title. JSON, journals and saved plans keep the title."""
    cleared_nodes: tuple[str, ...] = ()
    """For a cleanup whose command names no node: those on which its resource has failed."""
    standby: DrillStandby | None = None
    """For a drill. The node only rolls this standby back while that is safe."""


def commit_of(work: object) -> Commit | None:
    """Returns the commit of a repair that has one."""
    steps = work.steps if isinstance(work, Repair) else ()
    return next((step for step in steps if isinstance(step, Commit)), None)


def check_command(check: Argv, path: str) -> Command:
    """Returns the check of a file as a printable command, with `path` in place of FILE_ARG."""
    words = []
    for word in check:
        before, placeholder, after = word.partition(FILE_ARG)
        words.append(sh("{}{}{}", before or [], path, after or []) if placeholder else word)
    return sh("{}", words)
