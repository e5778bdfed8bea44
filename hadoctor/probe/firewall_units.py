"""The services that load firewall rules at boot, according to systemd and to their own settings."""

from __future__ import annotations

import re

from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall_units import FirewallUnit, FirewallUnits
from hadoctor.model.distributions import BOOT_FILES, FIREWALL_UNITS
from hadoctor.model.firewall.managers import zones
from hadoctor.probe.declared import Recorded
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.systemctl import enabled, show
from hadoctor.probe.watched import missed, optional
from hadoctor.probe.world import World

UFW = "/etc/ufw/ufw.conf"
NFTABLES = tuple(one.path for one in BOOT_FILES if one.tool == "nft")
_PROPERTIES = ("Id", "UnitFileState", "ActiveState", "Conflicts", "ExecStart")
_ENABLED = re.compile(r"^\s*ENABLED=[\"']?(\w+)", re.MULTILINE)
_FLUSH = re.compile(r"^[^#\n]*\bflush\s+ruleset\b", re.MULTILINE)
_ACTIVE = re.compile(r"^(\S+) \([^)\n]*\bactive\b", re.MULTILINE)


def firewall_units(world: World) -> FirewallUnits | Unknown:
    shown = loaders(world)
    if isinstance(shown, Unknown):
        return shown
    world = optional(world)
    found = tuple(_with_files(world, read_unit(name, told), told) for name, told in shown.items())
    if any(u.name == "firewalld" and u.active for u in found):
        now, then = _listed(world), _listed(world, "--permanent")
        # One listing alone would look like a difference between the two.
        if isinstance(now, str) and isinstance(then, str):
            return FirewallUnits(found, tuple(_ACTIVE.findall(now)), zones(now), zones(then))
    return FirewallUnits(found)


def loaders(world: World) -> dict[str, dict[str, str]] | Unknown:
    """Properties of the installed services, by name without `.service`. Leaves out iptables and
    ip6tables if they are aliases of Debian's netfilter-persistent."""
    shown = show(world, (f"{unit}.service" for unit in FIREWALL_UNITS), _PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    return {
        unit.removesuffix(".service"): found
        for unit, found in shown.items()
        if found.get("Id", unit) == unit
    }


def read_unit(name: str, properties: dict[str, str]) -> FirewallUnit:
    conflicts = properties.get("Conflicts", "").split()
    return FirewallUnit(
        name,
        properties.get("ActiveState") == "active",
        enabled(properties.get("UnitFileState", "")),
        tuple(c for c in conflicts if c != "shutdown.target"),
        failed=properties.get("ActiveState") == "failed",
    )


def _with_files(world: World, unit: FirewallUnit, properties: dict[str, str]) -> FirewallUnit:
    if unit.name == "ufw":
        text = world.read(UFW)
        switched = None if isinstance(text, Unknown) else ufw_enabled(text.decode("latin-1"))
        if switched is None:
            # The ufw service may be enabled but do nothing.
            return unit._replace(active=False, boots=None)
        return unit._replace(active=unit.active and switched, boots=unit.boots and switched)
    if unit.name == "nftables":
        texts = [properties.get("ExecStart", "")]
        for path in NFTABLES:
            data = world.read(path)
            texts += [] if isinstance(data, Unknown) else [data.decode("latin-1")]
        return unit._replace(flushes=any(_FLUSH.search(text) for text in texts))
    return unit


def ufw_enabled(text: str) -> bool | None:
    """Whether ufw.conf enables ufw. None if unknown."""
    said = _ENABLED.findall(text)
    return {"yes": True, "no": False}.get(said[-1].lower()) if said else None


def _listed(world: World, *options: str) -> str | Unknown:
    said = ask(world, "firewall-cmd", *options, "--list-all-zones")
    if isinstance(said, Unknown):
        return said
    if "target:" not in said.out:
        return missed(world, Unknown("unexpected output of firewall-cmd"))
    return said.out


READS = (
    UFW,
    *NFTABLES,
    Recorded("firewall-cmd --list-all-zones", "target:"),
    Recorded("firewall-cmd --permanent --list-all-zones", "target:"),
)
PROBES = (Probe(FirewallUnits, "firewall units", firewall_units, in_bundle=True),)
