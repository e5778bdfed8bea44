"""The configuration texts of a node, from files and daemons."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.inputs.snapshot import ADDRESSES, CIB, CONF, DEFAULTS, HOSTS, SBD, SERVICES, Text
from hadoctor.model.distributions import settings_files
from hadoctor.probe.gather import Probe
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.query import ask
from hadoctor.probe.watched import optional, unanswered
from hadoctor.probe.world import World

CONF_PATH = "/etc/corosync/corosync.conf"
SERVICES_PATH = "/etc/corosync/service.d"
DEFAULTS_PATHS = settings_files("corosync")
SBD_PATHS = settings_files("sbd")
CIB_PATH = "/var/lib/pacemaker/cib/cib.xml"


class Texts(NamedTuple):
    """By the names in hadoctor.inputs.snapshot."""

    by_name: dict[str, Text | Unknown]


def texts(world: World) -> Texts:
    """A text that cannot be read is Unknown; the others stay."""
    world = optional(world)
    found: dict[str, Text | Unknown] = {
        CONF: _file(world, CONF_PATH),
        HOSTS: _file(world, "/etc/hosts"),
        DEFAULTS: _file(world, _first(world, DEFAULTS_PATHS) or DEFAULTS_PATHS[0]),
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


READS = ("/etc/corosync/.*", "/etc/hosts", *DEFAULTS_PATHS, *SBD_PATHS)
PROBES = (Probe(Texts, "configurations", texts),)
