"""Keeps the record and the files of each rollout on a node. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

import json
import os
import re

from hadoctor.repair.on_node import disk
from hadoctor.repair.on_node.disk import FileAttributes
from hadoctor.repair.on_node.journal import STATE_DIR
from hadoctor.repair.work.refusal import RefusedError

RUN_ID = r"[0-9]{8}T[0-9]{6}Z-all-[0-9a-f]{4}"
MAX_RUNS = 50
_RECORD_FILE = "run.json"


def staged_path(identity: str, number: int, base: str = STATE_DIR) -> str:
    """Returns the path of the new version of a file."""
    return f"{base}/rollouts/{identity}/{number:d}.after"


def backup_of(identity: str, number: int) -> str:
    """Returns the path of the version that a run has replaced."""
    return f"{STATE_DIR}/rollouts/{identity}/{number:d}.before"


class Store:
    """A folder for each run, readable only by root, with its record and both versions of each file.

    All methods raise RefusedError, and can be repeated. `number` is the number of the task."""

    def __init__(self, base: str = STATE_DIR) -> None:
        self._base = base
        self._folder = f"{base}/rollouts"

    def save(self, identity: str, data: bytes) -> None:
        self._write(identity, _RECORD_FILE, data)

    def records(self) -> dict[str, bytes]:
        with disk.os_errors(self._folder):
            names = os.listdir(self._folder) if os.path.lexists(self._folder) else []
        latest = sorted(name for name in names if re.fullmatch(RUN_ID, name))[-MAX_RUNS:]
        records = ((name, self._read(name, _RECORD_FILE)) for name in latest)
        return {name: data for name, data in records if data is not None}

    def staged(self, identity: str, number: int) -> bytes | None:
        """Returns the staged version of a file, if there is one."""
        return self._read(identity, f"{number:d}.after")

    def stage(self, identity: str, number: int, data: bytes) -> None:
        self._write(identity, f"{number:d}.after", data)

    def put(self, identity: str, number: int, path: str, mode: int) -> None:
        """Backs up and replaces the file. A secret or new file gets `mode`; others keep their access."""
        new, file = self.staged(identity, number), disk.read_file(path)
        if file and self._is_installed_key(identity, number, file.data):
            return
        if new is None:
            raise RefusedError(f"{path}: the new version is missing")
        if self._read(identity, f"{number:d}.json") is None:
            if file:
                self._write(identity, f"{number:d}.before", file.data)
            saved = file and FileAttributes.like(file.as_saved_file(""))
            self._write(identity, f"{number:d}.json", json.dumps(saved).encode())
        self.untouched(identity, number, path)
        attrs = FileAttributes(mode, os.geteuid(), os.getegid(), file.attributes if file else {})
        if file and mode & 0o077:  # others may read it, so it is not a secret
            attrs = FileAttributes.like(file.as_saved_file(""))._replace(modified=None)
        if not file or file.data != new:
            disk.put_file(path, _temp_name(identity), new, attrs)
        if not mode & 0o077:
            # No second copy of a key stays behind. An undo only needs to recognise it.
            self._write(identity, f"{number:d}.digest", disk.digest(new).encode())
            disk.remove(staged_path(identity, number, self._base))

    def put_back(self, identity: str, number: int, path: str) -> None:
        disk.remove_temp_file(path, _temp_name(identity))
        saved = self._read(identity, f"{number:d}.json")
        if saved is None:
            return
        self.untouched(identity, number, path)
        old, file = self._read(identity, f"{number:d}.before"), disk.read_file(path)
        if old is None and file:
            disk.remove(path)
        elif old is not None and (not file or file.data != old):
            disk.put_file(
                path, _temp_name(identity), old, FileAttributes(*json.loads(saved.decode()))
            )

    def untouched(self, identity: str, number: int, path: str) -> None:
        """Raises RefusedError if somebody else has changed the file since it was saved."""
        if self._read(identity, f"{number:d}.json") is not None:
            file = disk.read_file(path)
            if file and self._is_installed_key(identity, number, file.data):
                return
            known = [self._read(identity, f"{number:d}.before")]
            staged = self.staged(identity, number)
            if staged is not None:
                known.append(staged)
            if (file.data if file else None) not in known:
                raise RefusedError(f"{path}: changed since the repair")

    def _is_installed_key(self, identity: str, number: int, data: bytes) -> bool:
        return self._read(identity, f"{number:d}.digest") == disk.digest(data).encode()

    def _run_folder(self, identity: str) -> str:
        """Returns the folder of a run."""
        if not re.fullmatch(RUN_ID, identity):
            raise RefusedError("invalid ID")
        return f"{self._folder}/{identity}"

    def _read(self, identity: str, name: str) -> bytes | None:
        file = disk.read_file(f"{self._run_folder(identity)}/{name}")
        return file.data if file else None

    def _write(self, identity: str, name: str, data: bytes) -> None:
        for folder in (self._base, self._folder, self._run_folder(identity)):
            if not os.path.lexists(folder):
                with disk.open_parent(folder) as parent, disk.os_errors(folder):
                    os.mkdir(folder, 0o700)
                    os.fsync(parent)
        attributes = FileAttributes(0o600, os.geteuid(), os.getegid())
        disk.put_file(f"{self._run_folder(identity)}/{name}", f"{name}.new", data, attributes)


def _temp_name(identity: str) -> str:
    return f".hadoctor-{identity}"
