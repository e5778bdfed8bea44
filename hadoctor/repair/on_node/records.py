"""Defines the records in the journal. A record holds the state before a step, to undo the step and to
detect later changes. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.stored_names import stored_as
from hadoctor.repair.work.step import Argv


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


class CommitRecord(NamedTuple):
    """A change of the CIB. The entry's directory has the CIB before and after it."""

    stopped: tuple[str, ...]
    """The resources that are stopped before the commit removes them."""
    undoes: str
    """The ID of the change that it reverts; otherwise empty."""


Record = FileRecord | AccessRecord | FolderRecord | RunRecord | NftRecord | CommitRecord
