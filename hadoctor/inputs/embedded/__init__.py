"""Configurations within other files: scripts, documents and playbooks.

Each reader takes the configurations out of its kind of file, as texts in a plain notation that know
their places in that file (`syntax/derived.py`). Nothing is ever executed.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from importlib import import_module

from hadoctor.inputs.foreign import SOURCES
from hadoctor.source import Source
from hadoctor.util.record import NamedTuple


class Part(NamedTuple):
    """One configuration in a file."""

    source: Source
    kind: str
    """Its row in `NOTATIONS`."""
    new: bool = False
    """Whether release 0.1 passed over it, in a file that it read."""


class Container(NamedTuple):
    """A kind of file that may have configurations in it."""

    detect: Callable[[Source], object]
    """A quick look at the name and the content: every input goes through it."""
    reader: str
    """A module of this package with a function `parts(source)`, imported on first use."""


def parts(source: Source) -> list[Part]:
    """The configurations in a file; none if it is a plain one, or something else."""
    for container in CONTAINERS.values():
        if container.detect(source):
            found: list[Part] = import_module(f"{__name__}.{container.reader}").parts(source)
            return found
    return []


def is_script(source: Source) -> bool:
    """Whether a text is for a shell to run, rather than a session or notes."""
    return source.data.startswith(b"#!") or source.name.endswith((".sh", ".bash"))


def _has_commands(source: Source) -> object:
    data = source.data
    if source.name.lower().endswith(SOURCES) or re.match(rb"\s*<[?!A-Za-z_][\w-]*[\s>]", data):
        return False
    if data.startswith(b"#!") and re.match(rb".*(?:python|perl|ruby|node)", data):
        return False
    if b"totem" in data and (b"<<" in data or is_script(source)):
        return True
    named = any(name in data for name in (b"pcs", b"crm", b"PCS", b"CRM"))
    return named and re.search(rb"""(?:pcs|crm)[\s"'\\)}\xc2]|\$\{?(?:PCS|CRM)""", data)


CONTAINERS = {
    # The first row that fits is taken, so this one, which looks least at the name, comes last.
    "script": Container(_has_commands, "script"),
}
