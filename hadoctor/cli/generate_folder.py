"""The files that `hadoctor generate` writes: its folder, and the answers to its questions."""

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
from hadoctor.generate.ask import DEVICE, ask_all, known
from hadoctor.generate.files import NAME, change, manifest, raised
from hadoctor.generate.read import read
from hadoctor.generate.values import DescriptionError
from hadoctor.generate.write_toml import toml
from hadoctor.repair.disk import Draft, Making
from hadoctor.report.text import printable
from hadoctor.util.compat import parsed
from hadoctor.util.formats import ANSWERS, FOLDER

# Writes generated files to a new folder, or to one that hadoctor has written before. Files that somebody
# else has added or changed are never overwritten.

CONF = "corosync.conf"
KEY = "authkey"
IGNORE = ".gitignore"


class FolderError(Exception):
    """The folder cannot be written. Files of others in it are unchanged."""

    def __init__(self, message: str, code: int) -> None:
        super().__init__(message)
        self.code = code


def write_folder(
    files: Mapping[str, bytes], folder: str, *, secret: frozenset[str], own: str | None, key: bool
) -> list[str]:
    """`secret`: the files that only their owner may read; `own`: the file in the folder that is the
    description itself, which does not change; `key`: also create the key. Returns messages for the user."""
    kept = {name: data for name, data in files.items() if name != own}
    kept[IGNORE] = "".join(f"{name}\n" for name in sorted({KEY, *secret})).encode()
    try:
        os.makedirs(folder, exist_ok=True)
        with _opened(folder) as place:
            there = {name: data for name, data in _there(place).items() if name != own}
            before = there.pop(NAME, b"") or b""
            if there and not before:
                raise FolderError(f"{folder}: already has other files", Exit.USAGE)
            if why := FOLDER.refusal_of_text(before.decode("latin-1")):
                raise FolderError(f"{folder}: {why}", Exit.USAGE)
            if earlier := there.get(CONF):
                kept[CONF] = raised(kept[CONF], earlier)
            todo = change(there, kept, before)
            if todo.foreign:
                names = ", ".join(sorted(todo.foreign))
                raise FolderError(
                    f"{folder}: {names}: changed since hadoctor wrote it; nothing was written. --diff"
                    f" {folder} shows the differences; remove it there, or choose another folder",
                    Exit.USAGE,
                )
            if not there:
                # First: should the disk be full, the next run knows the files as its own.
                _put(place, NAME, manifest(kept), 0o644)
            for name in todo.put:
                _put(place, name, kept[name], 0o600 if name in secret else 0o644)
            for name in todo.remove:
                os.unlink(name, dir_fd=place)
            _put(place, NAME, manifest(kept), 0o644)
            said = [f"{name}: no longer needed, but changed since: kept" for name in todo.left]
            if key and KEY not in there:
                _put(place, KEY, os.urandom(256), 0o400)
            elif key:
                said.append(f"{KEY}: already exists, kept")
            return said
    except OSError as error:
        why = (error.strerror or str(error)).lower()
        raise FolderError(f"{folder}: {why}", Exit.INPUT) from error


@contextmanager
def _opened(folder: str) -> Iterator[int]:
    """Keeps the folder open, so that it stays the same one even if it is moved."""
    place = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        yield place
    finally:
        os.close(place)


def _there(place: int) -> dict[str, bytes | None]:
    """The files of the folder by name; None for large files and for anything but a plain file."""
    found: dict[str, bytes | None] = {}
    for name in os.listdir(place):
        found[name] = None
        try:
            handle = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=place)
        except OSError:
            continue
        with os.fdopen(handle, "rb") as stream:
            state = os.fstat(handle)
            if stat.S_ISREG(state.st_mode) and state.st_size < 1 << 20:
                found[name] = stream.read()
    return found


def _put(place: int, name: str, data: bytes, mode: int) -> None:
    """Whole, or not at all; a secret is never readable for others, not for a moment."""
    draft = Draft(place, name, f".{name}.hadoctor-{os.getpid()}")
    try:
        draft.write(data, Making(mode, os.geteuid(), os.getegid()))
        draft.put()
    finally:
        draft.drop()


# The questions of `hadoctor generate` on a terminal. Every answer is kept in a file at once, until the files
# of the cluster are written: neither Ctrl-C nor a full disk loses them.

LARGEST = 1 << 16


class Kept(UserDict[str, str]):
    """The answers by question, in a file that only the user can read, as it can contain passwords."""

    def __init__(self, path: str) -> None:
        super().__init__()
        self.data = _read(path)
        self._path = path
        self._lost = ""
        """Why the file does not have all of them."""

    def __setitem__(self, key: str, answer: str) -> None:
        self.data[key] = answer
        before, self._lost = self._lost, _write(self._path, toml(self.data, ANSWERS).encode())
        if self._lost and not before:
            _say(f"note: the answers cannot be kept in {self._path}: {self._lost}")

    def forget(self) -> None:
        with suppress(OSError):
            os.unlink(self._path)

    @contextmanager
    def until_done(self) -> Iterator[None]:
        """Says where the answers are if it ends before the files are written."""
        try:
            yield
        except (KeyboardInterrupt, SystemExit):
            if self.data:
                print(file=sys.stderr)
                self._tell()
            raise

    def _tell(self) -> None:
        if self._lost:
            shown = {key: text for key, text in self.data.items() if not key.startswith(DEVICE)}
            _say("Your answers, without the parameters of fence devices:")
            print(toml(shown, ANSWERS), end="", file=sys.stderr)
            return
        _say(f"Your answers are kept in {self._path}.")
        _say("Run 'hadoctor generate' again to continue: Enter takes each of them.")


def path() -> str:
    state = os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state")
    return os.path.join(state, "hadoctor", "generate-answers.toml")


def described(kept: Kept) -> str:
    """A description without mistakes: what does not fit together is asked again."""
    if kept:
        _say("Continuing with your earlier answers: Enter takes the one in brackets.")
    here = known(Machine())
    while True:
        text = toml(ask_all(ask, here, kept))
        try:
            read(text)
        except DescriptionError as error:
            for problem in error.problems:
                _say(f"error: {problem.message}")
            _say("Please correct your answers: Enter takes the one in brackets.")
        else:
            return text


def ask(question: str, default: str) -> str:
    """On standard error: the output may go into a file."""
    while True:
        shown = f" [{default}]" if default else ""
        show_prompt(printable(f"{question}{shown}:"), sys.stderr)
        line = sys.stdin.buffer.readline()
        if not line:
            fail("no answer", Exit.USAGE)
        try:
            return line.decode().strip() or default
        except UnicodeDecodeError:
            _say("This is not UTF-8: check the encoding of the terminal.")


def into_folder(name: str, write: Callable[[str], None]) -> None:
    """Asks for the folder until the files are written."""
    while True:
        try:
            write(ask("Folder to write the files to", name))
        except FolderError as error:
            _say(f"hadoctor: {error}")
        else:
            return


def agreed(question: str) -> bool:
    return ask(f"{question} yes or no", "no") in ("y", "yes")


def _say(text: str) -> None:
    print(printable(text), file=sys.stderr)


def _read(path: str) -> dict[str, str]:
    """Nothing where the file is damaged: it is only a help."""
    try:
        with open(path, "rb") as stream:
            text = stream.read(LARGEST).decode()
        if why := ANSWERS.refusal_of_text(text):
            fail(f"{path}: {why}, or delete these answers", Exit.USAGE)
        found = parsed(text)
    except (OSError, ValueError):
        return {}
    return {key: answer for key, answer in found.items() if isinstance(answer, str)}


def _write(path: str, data: bytes) -> str:
    """Whole, or as before; why it cannot be written."""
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
