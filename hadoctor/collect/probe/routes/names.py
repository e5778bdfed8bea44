"""Resolves the names in corosync.conf as the node does."""

from __future__ import annotations

import re

from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.tasks.resolver import timed_resolve
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.name_resolution import Answer, Names
from hadoctor.model.address import HostName, parse
from hadoctor.model.corosync import Corosync

NAMES_MAX = 64
"""Maximum number of names to resolve; a hostile nodelist could have thousands."""


def resolve_names(world: World) -> Names | Unknown:
    hostname = world.read("/proc/sys/kernel/hostname", 256)
    own_name = "" if isinstance(hostname, Unknown) else hostname.decode("utf-8", "replace").strip()
    conf = read_corosync_conf(world)
    wanted = [own_name, *(() if isinstance(conf, Unknown) else _configured_hosts(conf))]
    unique = list(
        dict.fromkeys(name.lower() for name in wanted if isinstance(parse(name), HostName))
    )[:NAMES_MAX]
    if world.answers_instantly or not unique:
        return Names(tuple(_resolve_name(world, name) for name in unique))
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(16) as pool:
        names = Names(tuple(pool.map(lambda name: _resolve_name(world, name), unique)))
    if all(answer.addresses and answer.seconds < 1 for answer in names.answers):
        return names
    return _with_resolver_settings(best_effort(world), names)


def _with_resolver_settings(world: World, names: Names) -> Names:
    def values(path: str, pattern: str) -> list[str] | None:
        data = world.read(path, 65536)
        return None if isinstance(data, Unknown) else re.findall(pattern, data.decode("latin-1"))

    servers = values("/etc/resolv.conf", r"(?m)^nameserver[ \t]+(\S{1,60})")
    lines = values("/etc/nsswitch.conf", r"(?m)^hosts:([^#\n]{0,200})") or [""]
    # The C library uses only the first three servers.
    return names._replace(
        servers=None if servers is None else tuple(servers[:3]), sources=tuple(lines[0].split())
    )


def _configured_hosts(conf: Corosync) -> list[str]:
    """Returns the addresses and names of all nodes in corosync.conf, and the host of the quorum server."""
    entries = [
        entry
        for node in conf.nodes
        for entry in (*node.addresses.values(), node.name)
        if entry is not None
    ]
    server = conf.text("quorum.device.net.host")
    return [
        text for text in (*(entry.text for entry in entries), server) if text and "%" not in text
    ]


def _resolve_name(world: World, name: str) -> Answer:
    timed = world.on_node(timed_resolve, name)
    answer, seconds = (timed, 0.0) if isinstance(timed, Unknown) else timed
    if isinstance(answer, Unknown):
        timeout, unanswered = answer.kind is Missing.NO_ANSWER, answer.kind is Missing.NOT_RUNNING
        return Answer(
            name=name,
            addresses=(),
            why=answer.why,
            seconds=seconds,
            timeout=timeout,
            unanswered=unanswered,
        )
    return Answer(name, answer, "", seconds)
