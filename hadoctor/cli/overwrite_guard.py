"""Keeps `--output` from replacing a file that the run has read.

Inputs are opened in many places: configurations and the files next to them, bundles, settings,
baselines, site rules, whatever a probe asks for. An audit hook sees all of them."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from contextlib import suppress
from functools import cache
from typing import Any
from weakref import WeakSet

from hadoctor.cli.exit import Exit, fail
from hadoctor.collect.inputs.notations import begins_like_saved_facts
from hadoctor.collect.inputs.unsupported import COMPANIONS
from hadoctor.util.encoding import as_utf8

_COMPANION_FOLDERS = ("service.d", "default", "sysconfig")
"""The folders with files that are read together with a corosync.conf."""
_WATCHED_FILES: WeakSet[WatchedFile] = WeakSet()


@cache
def _add_audit_hook() -> None:
    """Adds one hook for all files. A hook cannot be removed, and each one slows down the whole process, which
    may run many commands."""

    def notice_reads(event: str, arguments: tuple[Any, ...]) -> None:
        # Python raises the audit event "open" with the arguments path, mode and flags.
        if event == "open" and arguments[2] & os.O_ACCMODE == os.O_RDONLY:
            for file in _WATCHED_FILES:
                file.notice_read(arguments[0])

    sys.addaudithook(notice_reads)


class WatchedFile:
    """An existing file that a report is about to replace. It notices when the run opens the file for
    reading."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._state = os.stat(path)
        self._opened = False
        _WATCHED_FILES.add(self)
        _add_audit_hook()

    def notice_read(self, path: str | int) -> None:
        """Records that the run opens a path or a file descriptor for reading."""
        with suppress(OSError, ValueError):
            self._opened |= os.path.samestat(os.stat(path), self._state)

    def refuse_if_read(
        self, input_paths: Iterable[str], searched: Iterable[str] | None = None
    ) -> None:
        """Ends the program if the file is an input of the run. `input_paths` has the inputs that are known by
        name. `searched` has the folders that were searched for inputs, and is None before the search."""
        matches = (
            os.path.isfile(path) and os.path.samefile(path, self._path) for path in input_paths
        )
        if any(matches) or (
            self._opened and (searched is None or not self._was_only_searched(searched))
        ):
            fail(f"--output would overwrite the input {self._path}", Exit.USAGE)

    def _was_only_searched(self, searched: Iterable[str]) -> bool:
        """Returns whether the file was only opened by a search for inputs. A search opens files to see what
        they are, including the report of the last run."""
        path = os.path.realpath(self._path)
        folder, name = os.path.split(path)
        if name in COMPANIONS or os.path.basename(folder) in _COMPANION_FOLDERS:
            return False
        if name.endswith(".json"):  # these are also searched for in the folder of a bundle
            with open(path, "rb") as stream:
                # Saved facts are real inputs.
                return not begins_like_saved_facts(as_utf8(stream.read(1000)))
        prefixes = tuple(os.path.join(os.path.realpath(root), "") for root in searched)
        # Settings (.toml) and site rules (.py) are real inputs, even in a searched folder.
        return path.startswith(prefixes) and not name.endswith((".toml", ".py"))
