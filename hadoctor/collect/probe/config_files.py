"""Finds and parses the small configuration files that probes read."""

from __future__ import annotations

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown


def decode_lines(data: bytes | Unknown) -> list[str]:
    """Returns the lines of a small text, or no lines if it is unknown."""
    return [] if isinstance(data, Unknown) else data.decode("utf-8", "replace").splitlines()


def parse_ini(text: list[str]) -> dict[str, dict[str, str]]:
    """Returns the values of an INI file by section and key, both in lower case. The last value of a key
    counts."""
    sections: dict[str, dict[str, str]] = {}
    section: dict[str, str] = {}
    for line in map(str.strip, text):
        key, equals, value = line.partition("=")
        if line.startswith("["):
            section = sections.setdefault(line[1:].partition("]")[0].strip().lower(), {})
        elif equals and not line.startswith(("#", ";")):
            section[key.strip().lower()] = value.strip()
    return sections


CONFIG_ROOTS = ("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
"""The most important folder first; systemd(1), modprobe.d(5)."""


def drop_in_files(world: World, folder: str) -> tuple[str, ...]:
    """Returns the effective files in `folder`, such as `systemd/logind.conf.d` or `modules-load.d`, in
    reading order. As for systemd and kmod, they are sorted by name, and a file hides those with the same
    name in less important folders."""
    paths: dict[str, str] = {}
    listed = world.listings([f"{top}/{folder}" for top in CONFIG_ROOTS])
    for top, names in zip(CONFIG_ROOTS, listed, strict=True):
        if isinstance(names, Unknown):
            continue
        for name in names:
            if name.endswith(".conf"):
                paths.setdefault(name, f"{top}/{folder}/{name}")
    return tuple(paths[name] for name in sorted(paths))
