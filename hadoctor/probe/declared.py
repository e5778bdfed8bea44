"""Finds what the modules of this package declare: their PROBES, and in READS what they read.

READS has regular expressions for the command lines that the module runs; no probe can run another.
Each begins with the plain name of its program. Those that begin with a slash are the files that the
module needs from a support bundle.
"""

from __future__ import annotations

import os
import re
from functools import cache, lru_cache
from importlib import import_module
from typing import Any, NamedTuple

from hadoctor.util.package_data import list_folder, read_text


class Recorded(NamedTuple):
    """In READS: a command line whose output support bundles have."""

    line: str
    having: str
    """A text in every answer, as bundles rarely record exit codes."""
    also: tuple[str, ...] = ()
    """Patterns for other names of the output than the one that sos derives from `line`."""


@cache
def declared(name: str) -> tuple[Any, ...]:
    """The entries of PROBES or READS in all modules."""
    return tuple(entry for module in _modules() for entry in getattr(module, name, ()))


@lru_cache(maxsize=256)
def allowed(line: str) -> bool:
    """Whether a module declares this command line."""
    program = line.partition(" ")[0]
    return any(
        one.line == line
        if isinstance(one, Recorded)
        else one.partition(" ")[0] == program and re.fullmatch(one, line, re.S)
        for one in declared("READS")
    )


@cache
def _modules() -> list[object]:
    """Only those that declare something: others need psutil, which may be missing."""
    folder = os.path.dirname(__file__)
    names = (name for name in list_folder(folder) if name.endswith(".py"))
    return [
        import_module(f"{__package__}.{name[:-3]}")
        for name in names
        if re.search(r"\n(?:PROBES|READS) = ", read_text(os.path.join(folder, name)))
    ]
