"""Writes generated files to a new folder, or to one that hadoctor has written before. Files that
somebody else has added or changed are never overwritten."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from hadoctor.cli.exit import Exit
from hadoctor.generate.installed import raise_config_version
from hadoctor.generate.manifest import MANIFEST_NAME, manifest, plan_changes
from hadoctor.repair.on_node.disk import FileAttributes, TempFile
from hadoctor.util.formats import GENERATED_FOLDER
from hadoctor.util.signals import deferred_signals

CONF = "corosync.conf"
AUTHKEY = "authkey"
GITIGNORE = ".gitignore"
_BEFORE_RELOAD = (
    f"{CONF}: changed; on a running cluster, 'hadoctor plan' says whether a reload is enough."
    " Reload only if all nodes have the same file and key"
)


class FolderError(Exception):
    """The folder cannot be written. The files in it that hadoctor has not written are unchanged."""

    def __init__(self, message: str, code: int) -> None:
        super().__init__(message)
        self.code = code
        """The exit code for this error."""


def write_folder(
    files: Mapping[str, bytes],
    folder: str,
    *,
    secret: frozenset[str],
    input_name: str | None,
    key: bool,
) -> list[str]:
    """Writes the files to the folder, and returns messages for the user.

    `secret` names the files that only their owner may read. `input_name` names the file in the folder that
    is the description itself, and is left alone. With `key`, the authkey is created too."""
    wanted = {name: data for name, data in files.items() if name != input_name}
    wanted[GITIGNORE] = "".join(f"{name}\n" for name in sorted({AUTHKEY, *secret})).encode()
    try:
        os.makedirs(folder, exist_ok=True)
        # The next run would refuse a folder with a temporary file, or with an outdated manifest.
        with deferred_signals(), _open_folder(folder) as folder_fd:
            existing = {
                name: data for name, data in _read_folder(folder_fd).items() if name != input_name
            }
            old_manifest = existing.pop(MANIFEST_NAME, b"") or b""
            if existing and not old_manifest:
                raise FolderError(f"{folder}: already has other files", Exit.USAGE)
            if why := GENERATED_FOLDER.refusal_of_text(old_manifest.decode("latin-1")):
                raise FolderError(f"{folder}: {why}", Exit.USAGE)
            if old_conf := existing.get(CONF):
                wanted[CONF] = raise_config_version(wanted[CONF], old_conf)
            changes = plan_changes(existing, wanted, old_manifest)
            if changes.conflicting:
                names = ", ".join(sorted(changes.conflicting))
                raise FolderError(
                    f"{folder}: {names}: changed since hadoctor wrote it; nothing was written. --diff"
                    f" {folder} shows the differences; remove it there, or choose another folder",
                    Exit.USAGE,
                )
            if not existing:
                # The manifest comes first: if the disk fills up, the next run still recognizes the files as
                # its own.
                _write_file(folder_fd, MANIFEST_NAME, manifest(wanted), 0o644)
            for name in changes.put:
                _write_file(folder_fd, name, wanted[name], 0o600 if name in secret else 0o644)
            for name in changes.remove:
                os.unlink(name, dir_fd=folder_fd)
            _write_file(folder_fd, MANIFEST_NAME, manifest(wanted), 0o644)
            messages = [
                f"{name}: no longer needed, but changed since: kept"
                for name in changes.obsolete_but_edited
            ]
            if old_conf and old_conf != wanted[CONF]:
                messages.append(_BEFORE_RELOAD)
            if key and AUTHKEY not in existing:
                _write_file(folder_fd, AUTHKEY, os.urandom(256), 0o400)
            elif key:
                messages.append(f"{AUTHKEY}: already exists, kept")
            return messages
    except OSError as error:
        why = (error.strerror or str(error)).lower()
        raise FolderError(f"{folder}: {why}", Exit.INPUT) from error


@contextmanager
def _open_folder(folder: str) -> Iterator[int]:
    """Keeps the folder open, so that it stays the same one even if it is moved."""
    folder_fd = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        yield folder_fd
    finally:
        os.close(folder_fd)


def _read_folder(folder_fd: int) -> dict[str, bytes | None]:
    """Returns the content of each file in the folder by name. It is None for a large file, and for anything
    but a regular file."""
    contents: dict[str, bytes | None] = {}
    for name in os.listdir(folder_fd):
        contents[name] = None
        try:
            handle = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder_fd)
        except OSError:
            continue
        status = os.fstat(handle)
        if stat.S_ISREG(status.st_mode) and status.st_size < 1 << 20:
            with os.fdopen(handle, "rb") as stream:
                contents[name] = stream.read()
        else:
            os.close(handle)
    return contents


def _write_file(folder_fd: int, name: str, data: bytes, mode: int) -> None:
    """Writes a file atomically. A secret is never readable for others, not even for a moment."""
    draft = TempFile(folder_fd, name, f".{name}.hadoctor-{os.getpid()}")
    try:
        draft.write(data, FileAttributes(mode, os.geteuid(), os.getegid()))
        draft.put()
    finally:
        draft.drop()
