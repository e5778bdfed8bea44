"""The journal of repairs. An entry is on disk before any change, to survive a crash or power failure.

Each repair has a folder, only readable by root, with `entry.json`, the `format` version and file copies."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import time
from collections.abc import Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.facts.serialize import dump, load
from hadoctor.repair.on_node.disk import FileAttributes, os_errors, put_file
from hadoctor.repair.on_node.records import Record
from hadoctor.repair.on_node.system_log import ChangeLog
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import CuredSymptom, DrillStandby, Repair
from hadoctor.util.formats import JOURNAL

STATE_DIR = "/var/lib/hadoctor"
_ENTRY_FILE = "entry.json"
_FORMAT_FILE = "format"
_ENTRY_ID = re.compile(r"\d{8}T\d{6}Z-\d+")


class EntryState(Enum):
    """APPLYING: its steps are running. APPLIED: all steps are done, but not yet verified or confirmed.
    KEPT: verified. UNDOING: being undone. UNDONE: everything is as before. STUCK: could not be undone."""

    APPLYING = "applying"
    APPLIED = "applied"
    KEPT = "kept"
    UNDOING = "undoing"
    UNDONE = "undone"
    STUCK = "stuck"

    @property
    def is_unfinished(self) -> bool:
        """Returns whether a run that ended in this state has left something half done."""
        return self in (EntryState.APPLYING, EntryState.APPLIED, EntryState.UNDOING)


class JournalEntry(NamedTuple):
    identity: str
    """The time when it began (UTC), and a number."""
    title: str
    cures: tuple[CuredSymptom, ...]  # the findings that the repair was meant to fix
    state: EntryState
    records: tuple[Record, ...] = ()
    """The records of the steps that were started; the last step may be incomplete."""
    why: str = ""  # why it was undone, or is stuck
    failed: bool = False
    """Whether it did not help, or one of its steps failed."""
    members_before: int = 0  # see `Repair.members_before`
    standby: DrillStandby | None = None  # see `Repair.standby`


class Unreadable(NamedTuple):
    """An entry that is damaged, or from a newer release."""

    identity: str
    why: str


class Journal:
    """The entries in a folder. All methods raise RefusedError if the folder cannot be used."""

    def __init__(self, base: str = STATE_DIR) -> None:
        self.base = base
        self.folder = os.path.join(base, "repairs")
        self.system_log = ChangeLog()

    def begin(self, repair: Repair) -> JournalEntry:
        with os_errors(self.folder):
            os.makedirs(self.folder, 0o700, exist_ok=True)
            stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
            for number in range(1, 1000):
                identity = f"{stamp}-{number}"
                with contextlib.suppress(FileExistsError):
                    os.mkdir(os.path.join(self.folder, identity), 0o700)
                    break
        entry = JournalEntry(
            identity,
            repair.title,
            repair.cures,
            EntryState.APPLYING,
            members_before=repair.members_before,
            standby=repair.standby,
        )
        self.save_file(identity, _FORMAT_FILE, f"{JOURNAL.mark}\n".encode())
        self.save(entry)
        return entry

    def save(self, entry: JournalEntry) -> JournalEntry:
        self.save_file(entry.identity, _ENTRY_FILE, json.dumps(dump(entry), indent=1).encode())
        return entry

    def save_file(self, identity: str, name: str, data: bytes) -> None:
        """Saves bytes in the folder of an entry, atomically and durably."""
        path = os.path.join(self.folder, identity, name)
        put_file(path, f"{name}.new", data, FileAttributes(0o600, os.geteuid(), os.getegid()))

    def drop(self, identity: str, name: str) -> None:
        """Deletes what `save_file` has saved, if possible."""
        with contextlib.suppress(OSError):
            os.unlink(os.path.join(self.folder, identity, name))

    def fetch(self, identity: str, name: str) -> bytes:
        path = os.path.join(self.folder, identity, name)
        with os_errors(path), open(path, "rb") as stream:
            return stream.read()

    def last_written(self, entry: JournalEntry) -> float:
        """Returns when an entry was last written, in seconds since the epoch."""
        path = os.path.join(self.folder, entry.identity, _ENTRY_FILE)
        with os_errors(path):
            return os.stat(path).st_mtime

    def entries(self) -> list[JournalEntry]:
        return [item for item in self.listing() if isinstance(item, JournalEntry)]

    def listing(self) -> list[JournalEntry | Unreadable]:
        """Returns all entries, oldest first."""
        try:
            names = sorted(filter(_ENTRY_ID.fullmatch, os.listdir(self.folder)), key=_sort_key)
        except FileNotFoundError:
            return []
        except OSError as error:
            raise RefusedError(
                f"{self.folder}: {(error.strerror or str(error)).lower()}"
            ) from error
        return list(filter(None, map(self._read, names)))

    def get(self, identity: str) -> JournalEntry | None:
        entry = self._read(identity) if _ENTRY_ID.fullmatch(identity) else None
        return entry if isinstance(entry, JournalEntry) else None

    def _read(self, identity: str) -> JournalEntry | Unreadable | None:
        with contextlib.suppress(RefusedError):
            why = JOURNAL.refusal(self.fetch(identity, _FORMAT_FILE).decode("latin-1").strip())
            if why:
                return Unreadable(identity, why)
        if not os.path.lexists(os.path.join(self.folder, identity, _ENTRY_FILE)):
            return None  # nothing was changed: the entry is always written first
        try:
            entry: JournalEntry = load(
                JournalEntry, json.loads(self.fetch(identity, _ENTRY_FILE)), "entry"
            )
        except (RefusedError, ValueError, RecursionError) as error:
            return Unreadable(identity, f"damaged, or written by a newer hadoctor: {error}")
        return entry

    @contextlib.contextmanager
    def lock(self, wait: float = 0.0) -> Iterator[None]:
        """Allows one repair at a time. After `wait` seconds, raises RefusedError with the other's PID."""
        with os_errors(self.base):
            os.makedirs(self.base, 0o700, exist_ok=True)
            handle = os.open(os.path.join(self.base, "lock"), os.O_RDWR | os.O_CREAT, 0o600)
        deadline = time.monotonic() + wait
        try:
            while not _try_lock(handle):
                if time.monotonic() >= deadline:
                    pid = os.pread(handle, 32, 0).decode("ascii", "replace").strip()
                    raise RefusedError(f"another repair or drill is running (process {pid or '?'})")
                time.sleep(0.1)
            with contextlib.suppress(OSError):  # the lock also works without the process ID
                os.truncate(handle, 0)
                os.pwrite(handle, f"{os.getpid()}\n".encode(), 0)
            yield
        finally:
            os.close(handle)


def _try_lock(handle: int) -> bool:
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        return False
    return True


def _sort_key(name: str) -> tuple[str, int]:
    stamp, _, number = name.partition("-")
    return stamp, int(number)
