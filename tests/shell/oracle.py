"""The oracle: takes crm text and returns what the real shell does with it."""

from __future__ import annotations

import base64
import os
import shutil
from collections.abc import Iterable
from pathlib import Path
from types import TracebackType
from typing import Any, NamedTuple

from tests.stacks.driven import Driver
from tests.stacks.stack import HOST, Stack

DRIVER = Path(__file__).with_name("driver.py")
SYSTEM_PATH = os.pathsep.join(("/usr/sbin", "/usr/bin", "/sbin", "/bin"))
START = 60.0
"""Seconds until the driver must be ready: importing crmsh takes one, on a busy machine many."""


class ShellError(Exception):
    """The oracle itself failed; nothing is known about the file."""


class Verdict(NamedTuple):
    """What `crm -F configure load update` does with a file on an empty CIB.

    `stage` is where it stopped: ok; load (the shell rejects it), verify (its checks do, crmsh 5
    only), schema (the commit fails), crash (the shell crashes), hung. `cib` is the canonical
    <configuration> that was stored, and `show` the output of `configure show` for it, None if that
    fails. `verify_ok`, if requested: would it also be committed without -F?
    """

    accepted: bool
    stage: str
    cib: str | None = None
    show: str | None = None
    verify_ok: bool | None = None
    messages: tuple[str, ...] = ()


class Shown(NamedTuple):
    """The output of `crm configure show` for a CIB; `valid`: the schema accepts the CIB."""

    valid: bool
    show: str | None
    messages: tuple[str, ...] = ()


def program(name: str) -> str | None:
    """The path of the system's own program, because crmsh belongs to the system's Python."""
    return shutil.which(name, path=SYSTEM_PATH)


class Shell:
    """One crm shell without a cluster, for the duration of a `with` block.

    `limit` is the timeout for one file, in seconds. If a file takes longer or crashes the driver,
    the answer says so, and the next file gets a new driver. `modules` is a folder with another
    release's `crmsh`. Not thread-safe.
    """

    def __init__(
        self, *, limit: int = 10, modules: Path | None = None, stack: Stack = HOST
    ) -> None:
        self.stack = stack
        self.limit = limit
        self.modules = modules
        self._driver: Driver | None = None

    def __enter__(self) -> Shell:
        self._start()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        if self._driver is not None:
            self._driver.close()
        self._driver = None

    def load(self, data: bytes, *, real: bool = False, verify: bool = False) -> Verdict:
        """Load crm text into an empty CIB. `real`: let cibadmin store it, which is ten times
        slower."""
        encoded = base64.b64encode(data).decode("ascii")
        answer = self._ask({"data": encoded, "real": real, "verify": verify})
        if answer is None:
            return Verdict(False, "hung", messages=("the driver ended, or did not end in time",))
        known = (answer["accepted"], answer["stage"], answer["cib"], answer["show"])
        return Verdict(*known, answer["verify_ok"], _texts(answer))

    def load_all(self, files: Iterable[bytes]) -> list[Verdict]:
        return [self.load(data) for data in files]

    def print(self, cib: str, *, real: bool = False) -> Shown:
        """Show a CIB, or a <configuration> in an otherwise empty one. `real`: as read by cibadmin,
        which rejects what the schema does not allow."""
        answer = self._ask({"cib": cib, "real": real})
        if answer is None:
            return Shown(False, None, ("the driver ended, or did not end in time",))
        return Shown(answer["valid"], answer["show"], _texts(answer))

    def _start(self) -> None:
        python = program("python3")
        if python is None:
            raise ShellError(f"no python3 in {SYSTEM_PATH}")
        environment = {"PATH": SYSTEM_PATH}
        if self.modules is not None:
            environment["PYTHONPATH"] = str(self.modules)
        argv = [*self.stack.enter(), python, "-B", str(DRIVER), str(self.limit)]
        self._driver = Driver(argv, environment)
        if self._driver.ask({"data": ""}, START) is None:
            self.close()
            raise ShellError("crmsh does not start; its standard error says why")

    def _ask(self, request: dict[str, Any]) -> dict[str, Any] | None:
        """The answer; None if there is none, and the driver was then replaced."""
        if self._driver is None:
            raise ShellError("the oracle is not open: use it in a with block")
        answer = self._driver.ask(request, 2.0 * self.limit)
        if answer is None:
            self.close()
            self._start()
        return answer


def _texts(answer: dict[str, Any]) -> tuple[str, ...]:
    return tuple(message["text"] for message in answer["messages"])
