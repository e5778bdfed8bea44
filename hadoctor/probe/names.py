"""Resolves the names in corosync.conf as the node does."""

from __future__ import annotations

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.names import Answer, Names
from hadoctor.model.address import Name, parse
from hadoctor.model.corosync import Corosync
from hadoctor.probe.configuration import corosync
from hadoctor.probe.gather import Probe
from hadoctor.probe.tasks import timed_resolve
from hadoctor.probe.world import World

MOST = 64
"""Maximum number of names to resolve; a hostile nodelist could have thousands."""


def names(world: World) -> Names | Unknown:
    hostname = world.read("/proc/sys/kernel/hostname", 256)
    own = "" if isinstance(hostname, Unknown) else hostname.decode("utf-8", "replace").strip()
    conf = corosync(world)
    wanted = [own, *(() if isinstance(conf, Unknown) else _named(conf))]
    several = list(dict.fromkeys(n.lower() for n in wanted if isinstance(parse(n), Name)))[:MOST]
    if world.instant or not several:
        return Names(tuple(_ask(world, name) for name in several))
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(16) as pool:
        return Names(tuple(pool.map(lambda name: _ask(world, name), several)))


def _named(conf: Corosync) -> list[str]:
    entries = [e for n in conf.nodes for e in (*n.addresses.values(), n.name) if e is not None]
    server = conf.text("quorum.device.net.host")
    return [text for text in (*(e.text for e in entries), server) if text and "%" not in text]


def _ask(world: World, name: str) -> Answer:
    timed = world.on_node(timed_resolve, name)
    found, seconds = (timed, 0.0) if isinstance(timed, Unknown) else timed
    if isinstance(found, Unknown):
        return Answer(name, (), found.why, seconds, found.kind is Missing.NO_ANSWER)
    return Answer(name, found, "", seconds)


PROBES = (Probe(Names, "names", names, in_bundle=True),)
