"""Keeps `--output` from replacing a file that the run has read.

Inputs are opened in many places: configurations and the files next to them, bundles, settings,
baselines, site rules, whatever a probe asks for. An audit hook sees all of them.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from hadoctor.cli.exit import Exit, fail
from hadoctor.inputs.foreign import COMPANIONS
from hadoctor.inputs.language import SAVED

_READ_WHOLE = ("service.d", "default", "sysconfig")
"""Folders with further files of a corosync.conf."""


class Watched:
    """An existing file that a report is about to replace."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._state = os.stat(path)
        self._opened = False
        sys.addaudithook(self._notice)

    def _notice(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open" and arguments[2] & os.O_ACCMODE == os.O_RDONLY:
            with suppress(OSError, ValueError):
                self._opened |= os.path.samestat(os.stat(arguments[0]), self._state)

    def refuse_if_read(self, named: Iterable[str], searched: Iterable[str] | None = None) -> None:
        """`named`: the inputs that are known by name. `searched`: the folders that have been searched
        for inputs; None before the search."""
        same = (os.path.isfile(one) and os.path.samefile(one, self._path) for one in named)
        if any(same) or (self._opened and (searched is None or not self._passed_over(searched))):
            fail(f"--output would overwrite the input {self._path}", Exit.USAGE)

    def _passed_over(self, searched: Iterable[str]) -> bool:
        """A search opens files to see what they are, also the report of the last run."""
        path = os.path.realpath(self._path)
        folder, name = os.path.split(path)
        if name in COMPANIONS or os.path.basename(folder) in _READ_WHOLE:
            return False
        if name.endswith(".json"):  # these are also searched for in the folder of a bundle
            with open(path, "rb") as stream:
                return f'"{SAVED}-'.encode() not in stream.read(100)
        inside = tuple(os.path.join(os.path.realpath(one), "") for one in searched)
        return path.startswith(inside) and not name.endswith((".toml", ".py"))
