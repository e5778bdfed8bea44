"""Writes generated files to a new folder, or to one that hadoctor has written before. Files that
somebody else has added or changed are never overwritten. Either all files are written, or none."""

from __future__ import annotations

import fcntl
import os
import stat
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import NamedTuple

from hadoctor.cli.exit import Exit
from hadoctor.generate.installed import raise_config_version
from hadoctor.generate.manifest import MANIFEST_NAME, manifest, plan_changes
from hadoctor.util.formats import GENERATED_FOLDER
from hadoctor.util.safe_write import copy_attributes
from hadoctor.util.signals import deferred_signals

CONF = "corosync.conf"
AUTHKEY = "authkey"
GITIGNORE = ".gitignore"
_BEFORE_RELOAD = (
    f"{CONF}: changed; on a running cluster, 'hadoctor plan' says whether a reload is enough."
    " Reload only if all nodes have the same file and key"
)
_NEW, _OLD = ".hadoctor-new", ".hadoctor-old"
"""The suffixes of the temporary files."""


class _Draft(NamedTuple):
    """A file to write."""

    name: str
    data: bytes
    new_mode: int
    """The mode that it gets if it does not exist yet."""
    becomes_private: bool = False
    """Whether it has gained a secret, so that only its owner keeps access."""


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
        with _locked_folder(folder) as folder_fd, deferred_signals():
            _remove_temporary_files(folder_fd)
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
                    f" {folder} shows the differences; remove it there, or choose another directory",
                    Exit.USAGE,
                )
            # A file that was already secret keeps the mode that its owner has chosen since.
            newly_secret = secret - {*os.fsdecode(existing.get(GITIGNORE) or b"").split()}
            drafts = [
                _Draft(name, data, 0o600 if name in secret else 0o644, name in newly_secret)
                for name, data in wanted.items()
                if name in changes.put or name in newly_secret
            ]
            if key and AUTHKEY not in existing:
                drafts.append(_Draft(AUTHKEY, os.urandom(256), 0o400))
            # If the process is killed, the next run needs a manifest to recognize the folder.
            position = len(drafts) if old_manifest else 0
            drafts.insert(position, _Draft(MANIFEST_NAME, manifest(wanted), 0o644))
            _replace_together(folder_fd, drafts, changes.remove)
            messages = [
                f"{name}: no longer needed, but changed since: kept"
                for name in changes.obsolete_but_edited
            ]
            if old_conf and old_conf != wanted[CONF]:
                messages.append(_BEFORE_RELOAD)
            if key and AUTHKEY in existing:
                messages.append(f"{AUTHKEY}: already exists, kept")
            return messages
    except OSError as error:
        why = (error.strerror or str(error)).lower()
        raise FolderError(f"{folder}: {why}; nothing was written", Exit.INPUT) from error


@contextmanager
def _locked_folder(folder: str) -> Iterator[int]:
    """Waits until no other run writes to the folder, and keeps it open, so that it stays the same one even
    if it is moved."""
    folder_fd = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        # Some network file systems cannot lock a directory.
        with suppress(OSError):
            fcntl.flock(folder_fd, fcntl.LOCK_EX)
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


def _replace_together(folder_fd: int, drafts: Sequence[_Draft], obsolete: Iterable[str]) -> None:
    """Writes all drafts and removes the obsolete files. If a step fails, the folder is left as it was."""
    renamed: list[tuple[str, str]] = []

    def rename(source: str, target: str) -> None:
        os.replace(source, target, src_dir_fd=folder_fd, dst_dir_fd=folder_fd)

    try:
        for draft in drafts:
            _write_draft(folder_fd, draft)
        existing = os.listdir(folder_fd)
        steps = [(name, name + _OLD) for name in obsolete]
        for draft in drafts:
            # An old manifest is replaced by the last step, so it never has to be restored.
            if draft.name in existing and draft.name != MANIFEST_NAME:
                steps.append((draft.name, draft.name + _OLD))
            steps.append((draft.name + _NEW, draft.name))
        for source, target in steps:
            rename(source, target)
            renamed.append((source, target))
    except OSError:
        for source, target in reversed(renamed):
            rename(target, source)
        raise
    finally:
        _remove_temporary_files(folder_fd)
    # The files are already in place, so it is not an error if the file system cannot sync a directory.
    with suppress(OSError):
        os.fsync(folder_fd)


def _write_draft(folder_fd: int, draft: _Draft) -> None:
    """Writes a file under its temporary name, with the owner and mode of the file that it will replace. A
    secret is never readable for others, not even for a moment."""
    flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC
    handle = os.open(draft.name + _NEW, flags, 0o600, dir_fd=folder_fd)
    with os.fdopen(handle, "wb") as stream:
        try:
            old = os.open(draft.name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder_fd)
        except FileNotFoundError:
            os.fchmod(handle, draft.new_mode)
        else:
            try:
                copy_attributes(handle, old, os.fstat(old))
            except PermissionError as error:
                raise PermissionError(error.errno, "cannot keep the owner of its files") from error
            finally:
                os.close(old)
        if draft.becomes_private:
            os.fchmod(handle, os.fstat(handle).st_mode & stat.S_IRWXU)
        stream.write(draft.data)
        stream.flush()
        os.fsync(handle)


def _remove_temporary_files(folder_fd: int) -> None:
    """Removes the temporary files of this run, or of one that was killed."""
    for name in os.listdir(folder_fd):
        if name.endswith((_NEW, _OLD)):
            os.unlink(name, dir_fd=folder_fd)
