"""Defines a repair and its steps as data. `executor.py` runs and undoes the steps. It also runs on the
nodes, under Python 3.6."""

from __future__ import annotations

import os
from collections.abc import Iterable
from enum import Enum, IntEnum
from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.facts.stored_names import stored_as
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

    The undo may run after `do` has failed or never started. `done_query` is a command that succeeds only while
    `do` is in effect. Without it, the undo command always runs, and its failure is ignored."""

    do: Argv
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


class NftRule(NamedTuple):
    """A rule at the top of an nftables chain. Its unique comment identifies it for the undo."""

    table: str
    """Family and name: `inet filter`."""
    chain: str
    words: Argv
    """The rule without its comment."""
    comment: str

    @property
    def command(self) -> Argv:
        place = (*self.table.split(" ", 1), self.chain)
        # nft itself wants the quotation marks.
        return ("nft", "insert", "rule", *place, *self.words, "comment", f'"{self.comment}"')


Step = WriteFile | SetAccess | MakeFolder | Run | NftRule


class CuredSymptom(NamedTuple):
    """A finding that a repair fixes. `about` holds the nodes, files or other things that it concerns."""

    code: str
    message: str
    about: tuple[Thing, ...] = ()

    @property
    def key(self) -> tuple[str, tuple[Thing, ...]]:
        """Identifies the finding, whatever its message says."""
        return self.code, self.about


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


def check_command(check: Argv, path: str) -> Command:
    """Returns the check of a file as a printable command, with `path` in place of FILE_ARG."""
    words = []
    for word in check:
        before, placeholder, after = word.partition(FILE_ARG)
        words.append(sh("{}{}{}", before or [], path, after or []) if placeholder else word)
    return sh("{}", words)


class SavedFile(NamedTuple):
    digest: str
    mode: int
    owner: int
    """The user ID. Owner and group are not stored as names, which may no longer exist at the undo."""
    group: int
    modified: int
    """Nanoseconds since the epoch."""
    attributes: dict[str, str]
    """Extended attributes, in base64; the SELinux label is one."""
    copy: str
    """The name of the backup copy of the file, in the journal folder of the repair."""


class FileRecord(NamedTuple):
    """A changed file. `before` or `after` is None if the file does not exist at that time."""

    path: str
    before: SavedFile | None
    after: str | None
    """The digest after the repair."""


class AccessRecord(NamedTuple):
    path: str
    before: tuple[int, int, int]
    """Mode, owner, group."""
    after: tuple[int, int, int]


class FolderRecord(NamedTuple):
    folder: str
    mode: int
    owner: int
    group: int


class LinkRecord(NamedTuple):
    """A symbolic link that a command has changed, with its targets. None means that there is no link."""

    link: str
    before: str | None
    after: str | None


@stored_as(
    done_query="done",
    written_files="touched",
    link_folders="folders",
    succeeded="ended",
    undo_is_harmless="harmless",
)
class RunRecord(NamedTuple):
    """The record of a `Run`, with the same meaning of the fields that both have."""

    do: Argv
    undo: Argv
    done_query: Argv
    limit: float
    written_files: tuple[FileRecord, ...]
    """The files that the command writes. Their new contents are known only if `succeeded`."""
    link_folders: tuple[str, ...] = ()
    links: tuple[LinkRecord, ...] = ()
    """The links that it has changed; known only if `succeeded`."""
    succeeded: bool = False
    undo_is_harmless: bool = False


class NftRecord(NamedTuple):
    table: str
    chain: str
    words: Argv
    comment: str


Record = FileRecord | AccessRecord | FolderRecord | RunRecord | NftRecord


_NOTHING_TO_UNDO = (("crm_resource", "--wait"), ("systemctl", "reset-failed"))
"""Commands that leave nothing to undo: one only waits, the other clears an old error in systemd."""
_CLEANUP = "--cleanup"
"""Commands with this option clear failures for good, even if an older hadoctor stored an undo for them."""


class Reversibility(NamedTuple):
    """How much of a repair can be undone. For example, a started daemon keeps running."""

    lasting_effects: tuple[str, ...]
    """Descriptions of the effects that no undo removes."""
    is_possible: bool
    """Whether an undo is possible: it reverses something, or there is nothing to reverse."""


def planned_reversibility(repair: Repair) -> Reversibility:
    """Returns how much of a planned repair can be undone, as far as that is known in advance."""
    steps = [step for step in repair.steps if not (isinstance(step, Run) and _is_inert(step.do))]
    lasting = [
        sh("{}", step.do)
        for step in steps
        if isinstance(step, Run) and _is_final(step.do, step.undo) and not step.written_files
    ]
    return Reversibility(tuple(lasting), not lasting or len(lasting) < len(steps))


def current_reversibility(records: Iterable[Record]) -> Reversibility:
    records = [
        record for record in records if not (isinstance(record, RunRecord) and _is_inert(record.do))
    ]
    repair_paths = {record.path for record in records if isinstance(record, FileRecord)}
    repair_paths |= {record.folder for record in records if isinstance(record, FolderRecord)}
    lasting = list(filter(None, (_lasting_effect(record, repair_paths) for record in records)))
    return Reversibility(tuple(lasting), not lasting or len(lasting) < len(records))


def _lasting_effect(record: Record, repair_paths: set[str]) -> str:
    if (
        isinstance(record, RunRecord)
        and _is_final(record.do, record.undo)
        and not record.written_files
    ):
        # A command that has failed may have had an effect all the same.
        verb = "stays" if record.succeeded else "may stay"
        return f"{sh('{}', record.do)} {verb} in effect"
    if isinstance(record, FolderRecord) and os.path.isdir(record.folder):
        inside = {os.path.join(record.folder, name) for name in os.listdir(record.folder)}
        return "" if inside <= repair_paths else f"{record.folder} is in use"
    return ""


def _is_final(do: Argv, undo: Argv) -> bool:
    return not undo or _CLEANUP in do  # the command cannot be undone


def _is_inert(do: Argv) -> bool:
    return do[:2] in _NOTHING_TO_UNDO


class Status(Enum):
    WAITING = "waiting"
    """The repair is applied, but not yet confirmed."""
    KEPT = "kept"
    UNCHANGED = "unchanged"
    NO_ROUTE = "no route"
    """Nothing was changed, because the node could not fetch the authkey from another node."""
    UNDONE = "undone"
    STUCK = "stuck"  # the rollback or the undo has failed
    LOST = "lost"
    """The connection ended before the node had reported the result."""


class Result(NamedTuple):
    status: Status
    why: str = ""
    entry: str = ""
    """The ID of the repair in the node's journal."""
    backup: str = ""
    """The path of the journal's copy of the first replaced file."""
