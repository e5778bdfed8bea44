"""Runs all probes, and returns all facts about this node."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from importlib import import_module
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.inputs.snapshot import NodeSnapshot
from hadoctor.probe.gather import Probe, attempt, gather
from hadoctor.probe.pacemaker import confirmed, glance
from hadoctor.probe.texts import Texts, texts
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
    gathered = gather(world, probes(together=together), progress)
    facts = dict(gathered.facts)
    if isinstance(state := facts.get(ClusterState), ClusterState):
        facts[ClusterState] = attempt(lambda: confirmed(world, state, before))
    found = facts.pop(Texts)
    by_name = {} if isinstance(found, Unknown) else found.by_name
    return Asked(NodeSnapshot(_name(world), world.now(), by_name, facts), dict(gathered.seconds))


def _name(world: World) -> str:
    found = world.read("/proc/sys/kernel/hostname", 256)
    return "this node" if isinstance(found, Unknown) else found.decode("utf-8", "replace").strip()
