"""Repairs as data: their steps, the records from which a step is undone, and the result that a node
reports."""

from __future__ import annotations

import os
from collections.abc import Iterable
from enum import Enum, IntEnum
from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.thing import Thing

# Nothing here touches the machine; `executor.py` runs the steps and undoes them.

Argv = tuple[str, ...]
NOTHING: Argv = ("systemctl", "show", "--property=Version")
"""Changes nothing: for steps that only matter for their undo. Plans for people leave them out."""
FILE = "{file}"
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
    """The whole content of a file. None before: the file does not exist; None after: it is deleted.

    The command `check` must accept the new version, whose path replaces FILE, before it is used.
    """

    path: str
    before: bytes | None
    after: bytes | None
    access: Access = Access(0o644)
    """For a new file; an existing file keeps its own."""
    check: Argv = ()


class SetAccess(NamedTuple):
    path: str
    before: Access
    after: Access


class MakeFolder(NamedTuple):
    """A folder that does not exist. Undo removes it if it is empty."""

    path: str
    access: Access = Access(0o755)


class Run(NamedTuple):
    """A command, and the one that undoes it, if there is anything to undo.

    The undo may run after `do` has failed or never started: `done` is a command that succeeds only
    while `do` is in effect. Without `done`, the undo command always runs, and its failure is
    ignored. `touches`: files that the command writes; their exact contents are saved and restored.
    `links`: folders in which it creates or removes symbolic links, like `systemctl enable`; these
    are restored, too, and systemd is reloaded.
    """

    do: Argv
    undo: Argv = ()
    done: Argv = ()
    touches: tuple[str, ...] = ()
    links: tuple[str, ...] = ()
    limit: float = 15.0
    """Seconds."""
    harmless: bool = False
    """Whether the undo command also succeeds if `do` is not in effect. Then it always runs and must
    succeed, and `done` is only used before `do`, to see whether it is already in effect."""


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


class Symptom(NamedTuple):
    """A finding that a repair fixes."""

    code: str
    message: str
    """For people."""
    about: tuple[Thing, ...] = ()

    @property
    def key(self) -> tuple[str, tuple[Thing, ...]]:
        """Identifies the finding, whatever its message says."""
        return self.code, self.about


class Repair(NamedTuple):
    title: str
    """What it does, in the imperative: `set the mode of /etc/corosync/authkey to 0400`."""
    cures: tuple[Symptom, ...]
    steps: tuple[Step, ...]
    disruption: Disruption = Disruption.NONE
    risk: str = ""
    """One line that the operator should know before confirming."""
    preview: tuple[str, ...] = ()
    """The prediction of Pacemaker's scheduler, one line for each action."""
    cuts_off: bool = False
    """Whether a mistake could cut the operator's connection. A timer then rolls it back unless it
    is confirmed."""
    settle: float = 8.0
    """Seconds within which the findings must be gone."""


def for_file(check: Argv, path: str) -> Command:
    """The check of a file as a command to print, with the path in place of FILE."""
    words = []
    for word in check:
        before, found, after = word.partition(FILE)
        words.append(sh("{}{}{}", before or [], path, after or []) if found else word)
    return sh("{}", words)


# The state before each change of a repair: enough to undo it, and to see whether somebody has changed
# it since. Records are stored as JSON, with the contents of files next to them (`journal.py`).


class Saved(NamedTuple):
    """A file as it was."""

    digest: str
    """SHA-256 of its bytes."""
    mode: int
    owner: int
    """IDs, not names: a name may no longer exist at the undo."""
    group: int
    modified: int
    """Nanoseconds since the epoch."""
    attributes: dict[str, str]
    """Extended attributes, in base64; the SELinux label is one."""
    copy: str
    """The name of the copy of its bytes in the folder of the repair."""


class FileRecord(NamedTuple):
    """None: the file did not exist before, or does not exist afterwards."""

    path: str
    before: Saved | None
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
    """A symbolic link that a command has created, changed or removed. None: it does not exist."""

    link: str
    before: str | None
    """Its target."""
    after: str | None


class RunRecord(NamedTuple):
    do: Argv
    undo: Argv
    done: Argv
    limit: float
    touched: tuple[FileRecord, ...]
    """The files that the command writes. Their new contents are known only if `ended`."""
    folders: tuple[str, ...] = ()
    """The folders in which it changes links."""
    links: tuple[LinkRecord, ...] = ()
    """The links that it has changed; known only if `ended`."""
    ended: bool = False
    harmless: bool = False


class NftRecord(NamedTuple):
    table: str
    chain: str
    words: Argv
    comment: str


Record = FileRecord | AccessRecord | FolderRecord | RunRecord | NftRecord


# The parts of a repair that cannot be undone: a daemon that was started keeps running, a cleared
# failure stays cleared, and a folder that is in use stays.

_TRACELESS = (("crm_resource", "--wait"), ("systemctl", "reset-failed"))
"""Prefixes of commands that leave nothing to undo: one only waits, the other clears an old error in
systemd."""
_FORGETS = "--cleanup"
"""The option that clears failures. Repairs of older releases have an undo for it that only removes
its mark in the CIB."""


class WayBack(NamedTuple):
    lasting: tuple[str, ...]
    """What stays in any case, for people."""
    open: bool
    """Whether an undo reverses anything, or there is nothing to reverse."""


def of_repair(repair: Repair) -> WayBack:
    """As far as this is known in advance."""
    steps = [step for step in repair.steps if not (isinstance(step, Run) and _traceless(step.do))]
    lasting = [
        sh("{}", step.do)
        for step in steps
        if isinstance(step, Run) and _lasts(step.do, step.undo) and not step.touches
    ]
    return WayBack(tuple(lasting), not lasting or len(lasting) < len(steps))


def of_records(records: Iterable[Record]) -> WayBack:
    """As it is now."""
    records = [
        record
        for record in records
        if not (isinstance(record, RunRecord) and _traceless(record.do))
    ]
    ours = {record.path for record in records if isinstance(record, FileRecord)}
    ours |= {record.folder for record in records if isinstance(record, FolderRecord)}
    lasting = list(filter(None, (_stays(record, ours) for record in records)))
    return WayBack(tuple(lasting), not lasting or len(lasting) < len(records))


def _stays(record: Record, ours: set[str]) -> str:
    if isinstance(record, RunRecord) and _lasts(record.do, record.undo) and not record.touched:
        # A command that has failed may have had an effect all the same.
        stays = "stays" if record.ended else "may stay"
        return f"{sh('{}', record.do)} {stays} in effect"
    if isinstance(record, FolderRecord) and os.path.isdir(record.folder):
        inside = {os.path.join(record.folder, name) for name in os.listdir(record.folder)}
        return "" if inside <= ours else f"{record.folder} is in use"
    return ""


def _lasts(do: Argv, undo: Argv) -> bool:
    return not undo or _FORGETS in do


def _traceless(do: Argv) -> bool:
    return do[:2] in _TRACELESS


class Status(Enum):
    WAITING = "waiting"
    """Applied, but not yet confirmed."""
    KEPT = "kept"
    UNCHANGED = "unchanged"
    NO_ROUTE = "no route"
    """Unchanged, because the node could not fetch the key."""
    UNDONE = "undone"
    STUCK = "stuck"
    LOST = "lost"
    """The connection ended before the node had reported the result."""


class Result(NamedTuple):
    status: Status
    why: str = ""
    entry: str = ""
    """The ID in the node's journal."""
    backup: str = ""
    """The path of the first replaced file there."""
