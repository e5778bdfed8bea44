"""Writes generated files to a new folder, or to one that hadoctor has written before. Files that
somebody else has added or changed are never overwritten."""

from __future__ import annotations

import os
import stat
import sys
from collections import UserDict
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.terminal import show_prompt
from hadoctor.collect.probe.machine import Machine
from hadoctor.generate.ask import SECRET_KEY_PREFIX, Request, ask_all, upgraded_answers
from hadoctor.generate.files import MANIFEST_NAME, manifest, plan_changes, raise_config_version
from hadoctor.generate.read import read_description
from hadoctor.generate.values import DescriptionError, to_toml
from hadoctor.repair.disk import FileAttributes, TempFile
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable
from hadoctor.util.compat import parse_toml
from hadoctor.util.formats import ANSWERS, GENERATED_FOLDER

CONF = "corosync.conf"
AUTHKEY = "authkey"
GITIGNORE = ".gitignore"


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
        with _open_folder(folder) as folder_fd:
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


MAX_ANSWERS_BYTES = 1 << 16


class SavedAnswers(UserDict[str, str]):
    """The answers by question. They are saved in a file that only the user can read, as they can contain
    passwords."""

    def __init__(self, path: str) -> None:
        super().__init__()
        self.data = upgraded_answers(_read_answers(path))
        self._path = path
        self._save_error = ""
        """Why the answers could not be saved; empty if they were."""

    def __setitem__(self, key: str, answer: str) -> None:
        self.data[key] = answer
        previous_error, self._save_error = (
            self._save_error,
            _write_answers(self._path, to_toml(self.data, ANSWERS).encode()),
        )
        if self._save_error and not previous_error:
            _say(f"note: the answers cannot be kept in {self._path}: {self._save_error}")

    def delete_file(self) -> None:
        with suppress(OSError):
            os.unlink(self._path)

    @contextmanager
    def reporting_on_abort(self) -> Iterator[None]:
        """Tells the user where the answers are if the block is interrupted or exits."""
        try:
            yield
        except (KeyboardInterrupt, SystemExit):
            if self.data:
                print(file=sys.stderr)
                self._say_how_to_continue()
            raise

    def _say_how_to_continue(self) -> None:
        if self._save_error:
            shown = {
                key: text
                for key, text in self.data.items()
                if not key.startswith(SECRET_KEY_PREFIX)
            }
            _say("Your answers, without the parameters of fence devices:")
            print(to_toml(shown, ANSWERS), end="", file=sys.stderr)
            return
        _say(f"Your answers are kept in {self._path}.")
        _say("Run 'hadoctor generate' again to continue: Enter takes each of them.")


def answers_path() -> str:
    state = os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state")
    return os.path.join(state, "hadoctor", "generate-answers.toml")


def ask_for_description(answers: SavedAnswers, given: Mapping[str, str]) -> Request:
    """Asks all questions, and again until the answers give a valid description. `given` has the settings
    that the command line has decided."""
    if answers:
        _say("Continuing with your earlier answers: Enter takes the one in brackets.")
    while True:
        request = ask_all(ask, Machine(), answers, given)
        try:
            read_description(to_toml(request.description))
        except DescriptionError as error:
            for problem in error.problems:
                _say(f"error: {problem.message}")
            _say("Please correct your answers: Enter takes the one in brackets.")
        else:
            return request


def ask(question: str, default: str) -> str:
    """Asks until the answer is valid UTF-8, and returns it or the default. The question goes to standard
    error, as the output may be redirected to a file."""
    *preface, question = question.split("\n")
    for row in preface:
        _say(row)
    while True:
        suffix = f" [{default}]" if default else ""
        show_prompt(printable(f"{question}{suffix}:"), sys.stderr)
        line = sys.stdin.buffer.readline()
        if not line:
            fail("no answer", Exit.USAGE)
        try:
            return line.decode().strip() or default
        except UnicodeDecodeError:
            _say("This is not UTF-8: check the encoding of the terminal.")


def ask_for_folder(write: Callable[[str], None]) -> None:
    """Asks for another folder until the files are written."""
    while True:
        try:
            if folder := ask("Folder to write the files to", ""):
                write(folder)
                return
        except FolderError as error:
            _say(f"hadoctor: {error}")


def confirm(question: str) -> bool:
    return ask(f"{question} yes or no", "no") in ("y", "yes")


def _say(text: str) -> None:
    print_text(printable(text), sys.stderr)


def _read_answers(path: str) -> dict[str, str]:
    """Returns the saved answers. A damaged file gives none, as the answers are only a convenience."""
    try:
        with open(path, "rb") as stream:
            text = stream.read(MAX_ANSWERS_BYTES).decode()
        if why := ANSWERS.refusal_of_text(text):
            fail(f"{path}: {why}, or delete these answers", Exit.USAGE)
        answers = parse_toml(text)
    except (OSError, ValueError):
        return {}
    return {key: answer for key, answer in answers.items() if isinstance(answer, str)}


def _write_answers(path: str, data: bytes) -> str:
    """Replaces the file atomically. Returns why that failed, or an empty string."""
    folder = os.path.dirname(path)
    draft = f"{path}.{os.getpid()}"
    try:
        os.makedirs(folder, mode=0o700, exist_ok=True)
        handle = os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o600)
        with os.fdopen(handle, "wb") as stream:
            stream.write(data)
        os.replace(draft, path)
    except OSError as error:
        with suppress(OSError):
            os.unlink(draft)
        return (error.strerror or str(error)).lower()
    return ""
