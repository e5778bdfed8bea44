"""The configuration texts of a node, from files and daemons."""

from __future__ import annotations

import threading
from functools import lru_cache
from typing import NamedTuple

from hadoctor.collect.inputs.snapshot import (
    ADDRESSES,
    CIB,
    CONF,
    HOSTS,
    SBD,
    SERVICES,
    SNAPSHOT_DEFAULTS,
    Text,
)
from hadoctor.collect.probe.gather import Probe, optional, unanswered
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.query import ask
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import settings_files

CONF_PATH = "/etc/corosync/corosync.conf"
SERVICES_PATH = "/etc/corosync/service.d"
DEFAULTS_PATHS = settings_files("corosync")
SBD_PATHS = settings_files("sbd")
CIB_PATH = "/var/lib/pacemaker/cib/cib.xml"


class Texts(NamedTuple):
    """By the names in hadoctor.collect.inputs.snapshot."""

    by_name: dict[str, Text | Unknown]


def texts(world: World) -> Texts:
    """A text that cannot be read is Unknown; the others stay."""
    world = optional(world)
    found: dict[str, Text | Unknown] = {
        CONF: _file(world, CONF_PATH),
        HOSTS: _file(world, "/etc/hosts"),
        SNAPSHOT_DEFAULTS: _file(world, _first(world, DEFAULTS_PATHS) or DEFAULTS_PATHS[0]),
        ADDRESSES: _addresses(world),
        CIB: cib(world),
    }
    if path := _first(world, SBD_PATHS):
        found[SBD] = _file(world, path)
    names = world.names(SERVICES_PATH)
    if not isinstance(names, Unknown):
        found |= {SERVICES + name: _file(world, f"{SERVICES_PATH}/{name}") for name in names}
    return Texts(found)


def _first(world: World, paths: tuple[str, ...]) -> str | None:
    """The first path that exists, or else one that may exist."""
    stats = {path: world.stat(path) for path in paths}
    there = [path for path in paths if not isinstance(stats[path], Unknown)]
    return next(iter(there or [path for path in paths if unanswered(stats[path])]), None)


def _file(world: World, path: str) -> Text | Unknown:
    data = world.read(path)
    return data if isinstance(data, Unknown) else Text(path, data)


def _addresses(world: World) -> Text | Unknown:
    ran = ask(world, "ip", "-j", "addr")
    return ran if isinstance(ran, Unknown) else Text("ip -j addr", ran.out.encode())


def cib(world: World) -> Text | Unknown:
    """The live CIB, or the copy on disk if Pacemaker is not running."""
    live = live_cib(world)
    if not isinstance(live, Unknown):
        return Text("cibadmin --query", live)
    stored = _file(world, CIB_PATH)
    return stored if isinstance(stored, Text) else live


TEXTS_PROBES = (Probe(Texts, "configurations", texts),)


# The node's corosync.conf, for probes that need its names, files or ports.

_READING = threading.Lock()


def corosync(world: World) -> Corosync | Unknown:
    data = world.read(CONF_PATH)
    if isinstance(data, Unknown):
        return data
    return parsed(data)


def parsed(data: bytes) -> Corosync | Unknown:
    # A dozen probes on each node ask at the same moment.
    with _READING:
        return _read(data)


@lru_cache(maxsize=4)
def _read(data: bytes) -> Corosync | Unknown:
    """For the default release: what probes need is the same in all releases."""
    from hadoctor.collect.inputs import corosync as facts
    from hadoctor.facts.subject import Subject
    from hadoctor.source import Source
    from hadoctor.target import DEFAULT

    found = facts.subject(Source(CONF_PATH, data), DEFAULT)
    if not isinstance(found, Subject):
        return Unknown(f"{CONF_PATH}: {found.error}")
    return found.facts.get(Corosync)


def lines(data: bytes | Unknown) -> list[str]:
    """The lines of a small text; none if it is unknown."""
    return [] if isinstance(data, Unknown) else data.decode("utf-8", "replace").splitlines()


def ini(text: list[str]) -> dict[str, dict[str, str]]:
    """The values by section and key, both in lower case; the last one counts."""
    found: dict[str, dict[str, str]] = {}
    section: dict[str, str] = {}
    for line in map(str.strip, text):
        key, mark, value = line.partition("=")
        if line.startswith("["):
            section = found.setdefault(line[1:].partition("]")[0].strip().lower(), {})
        elif mark and not line.startswith(("#", ";")):
            section[key.strip().lower()] = value.strip()
    return found


PROBES = (*TEXTS_PROBES,)


READS = (
    "/etc/corosync/.*",
    "/etc/hosts",
    *DEFAULTS_PATHS,
    *SBD_PATHS,
)
