"""Asks the questions of `hadoctor generate` on a terminal. Every answer is saved at once, and stays
until the files of the cluster are written: neither Ctrl-C nor a full disk loses the answers."""

from __future__ import annotations

import os
import sys
from collections import UserDict
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress

from hadoctor.cli.exit import Exit, fail
from hadoctor.cli.generate_folder import FolderError
from hadoctor.cli.prompts import show_prompt
from hadoctor.collect.probe.machine import Machine
from hadoctor.generate.ask import SECRET_KEY_PREFIX, Request, ask_all, upgraded_answers
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.reading.values import DescriptionError
from hadoctor.generate.toml_text import to_toml
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable
from hadoctor.util.formats import ANSWERS
from hadoctor.util.signals import deferred_signals
from hadoctor.util.toml import parse_toml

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
            if folder := ask("Directory to write the files to", ""):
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


@deferred_signals()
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
