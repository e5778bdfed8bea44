"""The journal of repairs. An entry is on disk before any change, to survive a crash or power failure.

Each repair has a folder, only readable by root, with `entry.json`, `format` and copies of changed files."""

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
from hadoctor.repair.disk import Making, RefusedError, put_file, told
from hadoctor.repair.step import Record, Repair, Symptom
from hadoctor.util.formats import JOURNAL

BASE = "/var/lib/hadoctor"
_ENTRY = "entry.json"
_FORMAT = "format"
_NAME = re.compile(r"\d{8}T\d{6}Z-\d+")


class State(Enum):
    """APPLYING: its steps are running. APPLIED: all steps are done, but not yet verified or confirmed.
    KEPT: verified. UNDOING: being undone. UNDONE: everything is as before. STUCK: could not be undone."""

    APPLYING = "applying"
    APPLIED = "applied"
    KEPT = "kept"
    UNDOING = "undoing"
    UNDONE = "undone"
    STUCK = "stuck"

    @property
    def open(self) -> bool:
        """Returns whether a run that ended in this state has left something half done."""
        return self in (State.APPLYING, State.APPLIED, State.UNDOING)


class Entry(NamedTuple):
    identity: str
    """The time when it began (UTC), and a number."""
    title: str
    cures: tuple[Symptom, ...]
    state: State
    records: tuple[Record, ...] = ()
    """The records of the steps that were started; the last step may be incomplete."""
    why: str = ""
    failed: bool = False
    """Whether it did not help, or one of its steps failed."""


class Unreadable(NamedTuple):
    """An entry that is damaged, or from a newer release."""

    identity: str
    why: str


class Journal:
    """The entries in a folder. All methods raise RefusedError if the folder cannot be used."""

    def __init__(self, base: str = BASE) -> None:
        self.base = base
        self.folder = os.path.join(base, "repairs")

    def begin(self, repair: Repair) -> Entry:
        with told(self.folder):
            os.makedirs(self.folder, 0o700, exist_ok=True)
            stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
            for number in range(1, 1000):
                identity = f"{stamp}-{number}"
                with contextlib.suppress(FileExistsError):
                    os.mkdir(os.path.join(self.folder, identity), 0o700)
                    break
        entry = Entry(identity, repair.title, repair.cures, State.APPLYING)
        self.keep(identity, _FORMAT, f"{JOURNAL.mark}\n".encode())
        self.save(entry)
        return entry

    def save(self, entry: Entry) -> Entry:
        self.keep(entry.identity, _ENTRY, json.dumps(dump(entry), indent=1).encode())
        return entry

    def keep(self, identity: str, name: str, data: bytes) -> None:
        """Saves bytes in the folder of an entry, atomically and durably."""
        path = os.path.join(self.folder, identity, name)
        put_file(path, f"{name}.new", data, Making(0o600, os.geteuid(), os.getegid()))

    def drop(self, identity: str, name: str) -> None:
        """Deletes what `keep` has saved, if possible."""
        with contextlib.suppress(OSError):
            os.unlink(os.path.join(self.folder, identity, name))

    def fetch(self, identity: str, name: str) -> bytes:
        path = os.path.join(self.folder, identity, name)
        with told(path), open(path, "rb") as stream:
            return stream.read()

    def written(self, entry: Entry) -> float:
        """Returns when an entry was last written, in seconds since the epoch."""
        path = os.path.join(self.folder, entry.identity, _ENTRY)
        with told(path):
            return os.stat(path).st_mtime

    def entries(self) -> list[Entry]:
        return [item for item in self.listing() if isinstance(item, Entry)]

    def listing(self) -> list[Entry | Unreadable]:
        """Returns all entries, oldest first."""
        try:
            names = sorted(filter(_NAME.fullmatch, os.listdir(self.folder)), key=_order)
        except FileNotFoundError:
            return []
        except OSError as error:
            raise RefusedError(
                f"{self.folder}: {(error.strerror or str(error)).lower()}"
            ) from error
        return list(filter(None, map(self._read, names)))

    def get(self, identity: str) -> Entry | None:
        entry = self._read(identity) if _NAME.fullmatch(identity) else None
        return entry if isinstance(entry, Entry) else None

    def _read(self, identity: str) -> Entry | Unreadable | None:
        with contextlib.suppress(RefusedError):
            why = JOURNAL.refusal(self.fetch(identity, _FORMAT).decode("latin-1").strip())
            if why:
                return Unreadable(identity, why)
        if not os.path.lexists(os.path.join(self.folder, identity, _ENTRY)):
            return None  # nothing was changed: the entry is always written first
        try:
            entry: Entry = load(Entry, json.loads(self.fetch(identity, _ENTRY)), "entry")
        except (RefusedError, ValueError, RecursionError) as error:
            return Unreadable(identity, f"damaged, or written by a newer hadoctor: {error}")
        return entry

    @contextlib.contextmanager
    def lock(self, wait: float = 0.0) -> Iterator[None]:
        """Allows only one repair at a time. After `wait` seconds, raises RefusedError with the holder."""
        with told(self.base):
            os.makedirs(self.base, 0o700, exist_ok=True)
            handle = os.open(os.path.join(self.base, "lock"), os.O_RDWR | os.O_CREAT, 0o600)
        deadline = time.monotonic() + wait
        try:
            while not _locked(handle):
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


def _locked(handle: int) -> bool:
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        return False
    return True


def _order(name: str) -> tuple[str, int]:
    stamp, _, number = name.partition("-")
    return stamp, int(number)
