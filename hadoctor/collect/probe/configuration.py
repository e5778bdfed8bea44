"""Reads the configuration texts of a node from its files and daemons, and parses its corosync.conf for the
probes that need its names, files or ports."""

from __future__ import annotations

import re
import threading
from functools import lru_cache
from typing import NamedTuple

from hadoctor.collect.inputs.snapshot import (
    ADDRESSES,
    CIB,
    CONF,
    DEFAULTS_FILE,
    HOSTS,
    SBD,
    SERVICES,
    NodeText,
)
from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.failed_queries import best_effort, is_unanswered
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import settings_files
from hadoctor.source import Source

SAMPLE_NODE = {"name": "node1", "ring0_addr": "127.0.0.1"}
"""The only node in the corosync.conf of Debian's package. It means the host that has the file."""
CONF_PATH = "/etc/corosync/corosync.conf"
SERVICES_PATH = "/etc/corosync/service.d"
DEFAULTS_PATHS = settings_files("corosync")
SBD_PATHS = settings_files("sbd")
CIB_PATH = "/var/lib/pacemaker/cib/cib.xml"


class Texts(NamedTuple):
    """The configuration texts of a node, by the names in hadoctor.collect.inputs.snapshot."""

    by_name: dict[str, NodeText | Unknown]


def read_texts(world: World) -> Texts:
    """Reads all configuration texts. A text that cannot be read is Unknown, without affecting the
    others."""
    world = best_effort(world)
    by_name: dict[str, NodeText | Unknown] = {
        CONF: _read_text(world, CONF_PATH),
        HOSTS: _read_text(world, "/etc/hosts"),
        DEFAULTS_FILE: _read_text(
            world, _first_existing(world, DEFAULTS_PATHS) or DEFAULTS_PATHS[0]
        ),
        ADDRESSES: _read_addresses(world),
        CIB: read_cib(world),
    }
    if path := _first_existing(world, SBD_PATHS):
        by_name[SBD] = _read_text(world, path)
    names = world.names(SERVICES_PATH)
    if not isinstance(names, Unknown):
        by_name |= {SERVICES + name: _read_text(world, f"{SERVICES_PATH}/{name}") for name in names}
    return Texts(by_name)


def _first_existing(world: World, paths: tuple[str, ...]) -> str | None:
    """Returns the first path that exists, or else the first one that could not be checked."""
    stats = {path: world.stat(path) for path in paths}
    existing = [path for path in paths if not isinstance(stats[path], Unknown)]
    return next(iter(existing or [path for path in paths if is_unanswered(stats[path])]), None)


def _read_text(world: World, path: str) -> NodeText | Unknown:
    data = world.read(path)
    return data if isinstance(data, Unknown) else NodeText(path, data)


def _read_addresses(world: World) -> NodeText | Unknown:
    result = run_checked(world, "ip", "-j", "addr")
    return result if isinstance(result, Unknown) else NodeText("ip -j addr", result.out.encode())


def read_cib(world: World) -> NodeText | Unknown:
    """Returns the live CIB, or the copy on disk if Pacemaker is not running."""
    live = live_cib(world)
    if not isinstance(live, Unknown):
        return NodeText("cibadmin --query", live)
    stored = _read_text(world, CIB_PATH)
    return stored if isinstance(stored, NodeText) else live


TEXTS_PROBES = (Probe(Texts, "configurations", read_texts),)
"""Also run by `node.probe_configurations`, which needs only a few of the probes."""


def stored_configurations(world: World) -> tuple[Source, ...]:
    """Returns the CIB and the corosync.conf on disk, as far as they can be read. It asks no daemon."""
    texts = (_read_text(best_effort(world), path) for path in (CIB_PATH, CONF_PATH))
    return tuple(Source(*text) for text in texts if isinstance(text, NodeText))


_PARSE_LOCK = threading.Lock()


def read_corosync_conf(world: World) -> Corosync | Unknown:
    data = world.read(CONF_PATH)
    if isinstance(data, Unknown):
        return data
    return parse_corosync_conf(data)


def parse_corosync_conf(data: bytes) -> Corosync | Unknown:
    # A dozen probes on each node ask at the same moment. Without the lock, all would miss the cache and
    # parse the file.
    with _PARSE_LOCK:
        return _parse_cached(data)


@lru_cache(maxsize=4)
def _parse_cached(data: bytes) -> Corosync | Unknown:
    """Parses corosync.conf for the default release; what probes need is the same in all releases."""
    from hadoctor.collect.inputs import corosync as corosync_input
    from hadoctor.facts.subject import Subject
    from hadoctor.source import Source
    from hadoctor.target import DEFAULT_COROSYNC

    subject = corosync_input.corosync_subject(Source(CONF_PATH, data), DEFAULT_COROSYNC)
    if not isinstance(subject, Subject):
        return Unknown(f"{CONF_PATH}: {subject.error}")
    return subject.facts.get(Corosync)


PROBES = TEXTS_PROBES


READS = (
    "/etc/corosync/.*",
    "/etc/hosts",
    *DEFAULTS_PATHS,
    *SBD_PATHS,
)
"""The commands and files that these probes may read: see `declarations`."""


def pacemaker_variable(world: World, name: str) -> str:
    """Returns a value from Pacemaker's settings file, or an empty string. The file is read like a shell
    script, so the last assignment counts."""
    value = ""
    for path in settings_files("pacemaker"):
        for line in decode_lines(world.read(path, 65536)):
            setting = re.match(rf"\s*(?:export\s+)?{name}=[\"']?([^\s\"'#]+)", line)
            value = setting[1] if setting else value
    return value
