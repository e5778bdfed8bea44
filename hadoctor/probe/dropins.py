"""Files from several folders, in the way that systemd and kmod read them: sorted by name, and a
file hides those with the same name in less important folders."""

from __future__ import annotations

from hadoctor.facts import Unknown
from hadoctor.probe.world import World

FOLDERS = ("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
"""The most important folder first; systemd(1), modprobe.d(5)."""


def files(world: World, folder: str) -> tuple[str, ...]:
    """The effective files in `folder` (`systemd/logind.conf.d`, `modules-load.d`), in reading order."""
    found: dict[str, str] = {}
    listed = world.listings([f"{top}/{folder}" for top in FOLDERS])
    for top, names in zip(FOLDERS, listed, strict=True):
        for name in () if isinstance(names, Unknown) else names:
            if name.endswith(".conf"):
                found.setdefault(name, f"{top}/{folder}/{name}")
    return tuple(found[name] for name in sorted(found))
