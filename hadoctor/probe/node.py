"""Runs all probes, and returns all facts about this node."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from importlib import import_module
from typing import Any, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import Gaps, timed_out
from hadoctor.inputs.snapshot import NodeSnapshot
from hadoctor.probe.gather import Probe, attempt, gather
from hadoctor.probe.pacemaker import confirmed, glance
from hadoctor.probe.texts import Texts, texts
from hadoctor.probe.watched import Watched
from hadoctor.probe.world import World

MODULES: tuple[str, ...] = (
    "identity",
    "names",
    "routes",
    "qdiscs",
    "ipsec",
    "carriers",
    "cpu",
    "sockets",
    "clock",
    "services",
    "service_binds",
    "service_configs",
    "netsetup",
    "files",
    "storage",
    "kernel",
    "log",
    "upgrades",
    "stack",
    "corosync",
    "pacemaker",
    "discarded",
    "fencing",
    "agents",
    "watchdogs",
    "sbd",
    "power_key",
    "units",
    "restarts",
    "boot_mounts",
    "drbd",
    "firewall",
    "firewall_units",
    "boot_firewall",
)
"""The modules of this package with probes."""
TOGETHER: tuple[str, ...] = ("pings", "arp")
"""Those that only run when all nodes are asked, as they send packets."""


class Asked(NamedTuple):
    node: NodeSnapshot
    seconds: dict[str, float]
    """The duration of each probe, by name."""


def probes(*, together: bool = False) -> Iterator[Probe]:
    yield Probe(Texts, "configurations", texts)
    for name in MODULES + TOGETHER if together else MODULES:
        yield from import_module(f"hadoctor.probe.{name}").PROBES


def ask(
    world: World, progress: Callable[[str], None] = lambda _: None, *, together: bool = False
) -> Asked:
    """The current state of the node. `progress` is called with the name of each finished probe."""
    before = attempt(lambda: glance(world))
    watched = {probe: Watched(world) for probe in probes(together=together)}
    guarded = (probe._replace(ask=partial(one.fact, probe.ask)) for probe, one in watched.items())
    gathered = gather(world, guarded, progress)
    facts = {**gathered.facts, Gaps: _gaps(watched, gathered.facts)}
    if isinstance(state := facts.get(ClusterState), ClusterState):
        facts[ClusterState] = attempt(lambda: confirmed(world, state, before))
    found = facts.pop(Texts)
    by_name = {} if isinstance(found, Unknown) else found.by_name
    return Asked(NodeSnapshot(_name(world), world.now(), by_name, facts), dict(gathered.seconds))


def _gaps(watched: dict[Probe, Watched], facts: dict[type, Any]) -> Gaps:
    found = {}
    for probe, one in watched.items():
        fact = facts[probe.kind]
        late = [gap for gap in (fact, *one.needed, *one.gaps) if timed_out(gap)]
        # A fact that is Unknown has no gaps. But a timeout is always reported.
        if gaps := late or ([] if isinstance(fact, Unknown) else one.gaps):
            found[probe.kind.__name__] = gaps[0]
    return Gaps(found)


def _name(world: World) -> str:
    found = world.read("/proc/sys/kernel/hostname", 256)
    return "this node" if isinstance(found, Unknown) else found.decode("utf-8", "replace").strip()
