"""Finds what the modules of this package declare: their probes in PROBES, and what these read in READS.

An entry of READS is a `BundledCommand` or a regular expression. An expression that begins with the
plain name of a program matches command lines, and `FailureRecordingWorld.run` refuses any command that no
entry matches. One that begins with a slash matches files that `bundle.load` must keep from a sos report."""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from functools import cache, lru_cache
from importlib import import_module
from typing import Any, NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.util.package_files import list_folder, read_text


class Probe(NamedTuple):
    """A function, `ask`, that finds one fact about a node. `kind` is the type of the fact; `name` is shown
    while the probe runs."""

    kind: type
    name: str
    ask: Callable[[World], Any]
    runs_on_bundles: bool | Callable[[World], object] = False
    """Whether the probe runs on a support bundle, where it could mistake what was not collected for
    something that does not exist. With a function, the probe runs unless that function returns Unknown."""
    pauses: bool = False
    """Whether the probe lets time pass between two queries. Such probes start first; see
    `node._with_head_start`."""
    is_intrusive: bool = False
    """Whether the probe sends packets or runs the tests of services, and so only runs with --probe, --all and
    --on."""


class BundledCommand(NamedTuple):
    """An entry of READS: a command line whose output support bundles contain."""

    line: str
    required_text: str
    """A text that every valid output contains. It identifies errors, as bundles rarely record exit
    codes."""
    other_names: tuple[str, ...] = ()
    """Patterns for further names of the output, besides the name that sos derives from `line`."""
    is_plain_text: bool = False
    """Whether bundles have only the program's ordinary text, under the names in `other_names`, instead of
    the format that `line` asks for. The probe then gets a `PlainOutput`."""


@cache
def declared(name: str) -> tuple[Any, ...]:
    """Returns the entries of PROBES or READS, as chosen by `name`, from all modules of this package."""
    return tuple(entry for module in _declaring_modules() for entry in getattr(module, name, ()))


@lru_cache(maxsize=256)
def is_declared_command(line: str) -> bool:
    """Returns whether a module declares this command line."""
    program = line.partition(" ")[0]
    return any(
        entry.line == line
        if isinstance(entry, BundledCommand)
        else entry.partition(" ")[0] == program and re.fullmatch(entry, line, re.S)
        for entry in declared("READS")
    )


@cache
def _declaring_modules() -> list[object]:
    """Imports only the modules and packages that declare PROBES or READS. Some others need psutil, which may
    be missing."""
    folder = os.path.dirname(__file__)
    modules: list[object] = []
    for entry in list_folder(folder):
        name = entry.removesuffix(".py")
        if name.startswith("_") or not name.isidentifier():
            continue
        file = os.path.join(name, "__init__.py") if name == entry else entry
        if re.search(r"\n(?:PROBES|READS) = ", read_text(os.path.join(folder, file))):
            modules.append(import_module(f"{__package__}.{name}"))
    return modules
