"""The SBD settings next to a configuration. In a module of its own because a Pacemaker
configuration needs no other neighbouring file."""

from __future__ import annotations

import os

from hadoctor.inputs.reading import read_bytes
from hadoctor.source import Source

SETTINGS = ("default", "sysconfig")
"""The folders of `Distribution.settings`. Repeated so that a plain `check` need not import that
table; a test compares them."""


def settings_near(folder: str, service: str) -> list[str]:
    """Where the environment file of a service can be, relative to the folder of a configuration."""
    names = [f"{name}/{service}" for name in SETTINGS]
    inside_etc = os.path.basename(os.path.abspath(folder)) == "corosync"
    return names + [f"../{name}" for name in names if inside_etc]


def beside(folder: str) -> dict[type, object]:
    """The SBD settings next to a corosync.conf or a Pacemaker configuration."""
    for name in ("sbd", *settings_near(folder, "sbd")):
        path = os.path.normpath(os.path.join(folder, name))
        data = read_bytes(path) if os.path.isfile(path) else None
        if isinstance(data, bytes):
            from hadoctor.facts.kinds import SbdFile
            from hadoctor.model.pacemaker.sbd import read

            return {SbdFile: SbdFile(read(Source(path, data)))}
    return {}
