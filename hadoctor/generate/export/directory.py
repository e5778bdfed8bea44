"""Reads and writes the files in the directory of an export.

The directory may belong to another user than root, who runs the export. So all files are opened relative to
its descriptor, and no symbolic link in it is followed."""

from __future__ import annotations

import os
import stat
from collections.abc import Sequence
from contextlib import ExitStack, suppress

from hadoctor.collect.inputs.git_index import committed_content, repository_root
from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.collect.sudo_user import sudo_account
from hadoctor.generate.export.result import DirectoryError, ExportedFile
from hadoctor.util.signals import deferred_signals

_LIVE_DIRECTORIES = ("/etc/corosync", "/etc/pve", "/var/lib/pacemaker/cib")
_DIRECTORY_FLAGS = os.O_RDONLY | os.O_DIRECTORY


class Directory:
    """The directory of an export, as a context manager. It is only created when files are written."""

    def __init__(self, path: str) -> None:
        self.path = path
        if os.path.realpath(path) in map(os.path.realpath, _LIVE_DIRECTORIES):
            raise DirectoryError(f"{path} has the cluster's own files, so choose another directory")
        self._missing: list[str] = []
        """The names of the directories that lead from the descriptor to the path."""
        existing = os.path.abspath(path) if not os.path.lexists(path) else path
        while not os.path.lexists(existing):
            existing, name = os.path.split(existing)
            self._missing.insert(0, name)
        self._descriptor = os.open(existing, _DIRECTORY_FLAGS)

    def __enter__(self) -> Directory:
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self._descriptor)

    def path_of(self, name: str) -> str:
        return os.path.normpath(os.path.join(self.path, name))

    def names(self) -> list[str]:
        """Returns the names of the regular files that may be a configuration."""
        if self._missing:
            return []
        with os.scandir(self._descriptor) as entries:
            return sorted(
                entry.name
                for entry in entries
                if entry.is_file(follow_symlinks=False)
                and entry.stat(follow_symlinks=False).st_size <= SIZE_MAX
                and not entry.name.startswith(".")
            )

    def read(self, name: str) -> bytes | None:
        """Returns None if there is no such file."""
        if (status := self._status(name)) is None:
            return None
        if not stat.S_ISREG(status.st_mode):
            kind = "a symbolic link" if stat.S_ISLNK(status.st_mode) else "not a regular file"
            raise DirectoryError(f"{self.path_of(name)} is {kind}, so it is not replaced")
        flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK
        with open(os.open(name, flags, dir_fd=self._descriptor), "rb") as stream:
            return stream.read()

    def write(self, files: Sequence[ExportedFile]) -> None:
        """Writes the changed files. If that would lose an edit, or if one cannot be written, it writes
        none."""
        changed = [file for file in files if file.is_changed]
        if reasons := list(filter(None, map(self._why_irreplaceable, changed))):
            raise DirectoryError(
                *reasons, "Commit or remove what you have there, or export to another directory."
            )
        if not changed:
            return
        with deferred_signals(), ExitStack() as cleanup:
            self._create()
            prepared = {file.name: self._prepare(file, cleanup) for file in changed}
            for file in changed:
                if self.read(file.name) != file.previous:
                    raise DirectoryError(f"{self.path_of(file.name)} was edited during the export")
            here = self._descriptor
            for name, temporary in prepared.items():
                os.replace(temporary, name, src_dir_fd=here, dst_dir_fd=here)

    def _status(self, name: str) -> os.stat_result | None:
        with suppress(FileNotFoundError):
            return None if self._missing else os.lstat(name, dir_fd=self._descriptor)
        return None

    def _why_irreplaceable(self, file: ExportedFile) -> str:
        if not file.previous:
            return ""
        path = os.path.join(self.path, file.name)
        differs = f"{self.path_of(file.name)} differs from the cluster"
        if repository_root(self.path) is None:
            return f"{differs}, and is not in a Git repository"
        try:
            committed = committed_content(path)
        except OSError as error:
            return f"{differs}, and Git cannot tell whether it is committed: {error}"
        if committed is None:
            return f"{differs}, and was never committed"
        # Git may convert the line ends.
        is_committed = committed.replace(b"\r\n", b"\n") == file.previous.replace(b"\r\n", b"\n")
        return "" if is_committed else f"{differs}, and has an edit that is not committed"

    def _create(self) -> None:
        while self._missing:
            name, parent, owner = self._missing.pop(0), self._descriptor, self._sudo_owner()
            os.mkdir(name, 0o700, dir_fd=parent)
            self._descriptor = os.open(name, _DIRECTORY_FLAGS | os.O_NOFOLLOW, dir_fd=parent)
            os.close(parent)
            if owner and not os.listdir(self._descriptor):
                os.fchown(self._descriptor, *owner)

    def _sudo_owner(self) -> tuple[int, int] | None:
        """Returns the user and group behind sudo, if that user could create a file here without sudo."""
        if (account := sudo_account()) is None:
            return None
        status = os.fstat(self._descriptor)
        is_in_group = status.st_gid in os.getgrouplist(account.pw_name, account.pw_gid)
        may_write = status.st_mode & (stat.S_IWGRP if is_in_group else stat.S_IWOTH)
        is_own = status.st_uid == account.pw_uid
        return (account.pw_uid, account.pw_gid) if is_own or may_write else None

    def _prepare(self, file: ExportedFile, cleanup: ExitStack) -> str:
        """Writes a private file under a temporary name, and returns that name."""
        name, here = f".hadoctor-{os.urandom(4).hex()}", self._descriptor
        handle = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600, dir_fd=here)
        cleanup.callback(self._remove, name)
        with open(handle, "wb") as stream:
            before = self._status(file.name)
            owner = self._sudo_owner() or (before and (before.st_uid, before.st_gid))
            if owner and os.geteuid() == 0:
                os.fchown(handle, *owner)
            stream.write(file.data)
            stream.flush()
            os.fsync(handle)
        return name

    def _remove(self, name: str) -> None:
        with suppress(FileNotFoundError):
            os.unlink(name, dir_fd=self._descriptor)
