"""Probes for the firewall rules, now and after the next boot."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from hadoctor.collect.probe.gather import Probe, Recorded, missed, optional
from hadoctor.collect.probe.query import ask, complaint, running
from hadoctor.collect.probe.systemd import enabled, show
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.firewall import BootFirewall, Firewall, FirewallUnit, FirewallUnits
from hadoctor.model.distributions import BOOT_FILES, FIREWALL_UNITS
from hadoctor.model.firewall.managers import names, zones

# Lists the firewall rules with each installed tool.

_COMMANDS = {
    "nft": ("nft", "-j", "list", "ruleset"),
    "iptables": ("iptables-save",),
    "ip6tables": ("ip6tables-save",),
    "legacy": ("iptables-legacy-save",),
    "legacy6": ("ip6tables-legacy-save",),
}


def firewall(world: World) -> Firewall | Unknown:
    if not world.root:
        return Unknown("needs root to read the firewall rules", Missing.NO_PERMISSION)
    texts: dict[str, str] = {}
    blind: list[str] = []
    installed = False
    for name, command in _COMMANDS.items():
        ran = optional(world).run(*command)
        if isinstance(ran, Unknown):
            # A missing tool has no rules; one that hangs leaves a doubt. firewalld creates its rules
            # without nft, and Debian's package does not install nft.
            if ran.kind is not Missing.NOT_INSTALLED:
                installed = True
                blind.append(ran.why)
            elif name == "nft" and _firewalld(world):
                blind.append("nft is not installed, but only nft shows firewalld's rules")
            continue
        installed = True
        if ran.ok:
            texts[name] = ran.out
        else:
            words = ran.err.strip().splitlines()
            blind.append(f"{command[0]} failed: {words[-1] if words else ran.code}")
    if not installed:
        why = "neither nft nor iptables is installed"
        return Unknown(why, Missing.NOT_INSTALLED)
    if re.search('"hook": "(in|e)gress"', texts.get("nft", "")):
        texts["nft"] = _with_devices(world, texts["nft"])
    return Firewall(**texts, blind=tuple(blind))


def _with_devices(world: World, ruleset: str) -> str:
    """nft 1.0.6 shows the interfaces of an ingress or egress chain only as text."""
    ran = world.run("nft", "list", "chains")
    devices: dict[tuple[str, ...], list[str]] = {}
    place: list[str] = []
    for line in () if isinstance(ran, Unknown) else ran.out.splitlines():
        match line.split():
            case ["table", family, table, *_]:
                place = [family, table]
            case ["chain", name, *_]:
                place[2:] = [name]
            case _ if found := re.search(r" hook \w+ devices? (.*) priority ", line):
                devices[tuple(place)] = re.findall(r'[^\s={},"]+', found[1])
    try:
        content = json.loads(ruleset)
        for chain in (one["chain"] for one in content["nftables"] if "chain" in one):
            if names := devices.get((chain["family"], chain["table"], chain["name"])):
                chain.setdefault("dev", names)
    except (ValueError, LookupError, TypeError, RecursionError):
        return ruleset
    return json.dumps(content)


def _firewalld(world: World) -> bool:
    found = running(world, ("firewalld",))
    return not isinstance(found, Unknown) and bool(found)


# The services that load firewall rules at boot, according to systemd and to their own settings.

UFW = "/etc/ufw/ufw.conf"
NFTABLES = tuple(boot_file.path for boot_file in BOOT_FILES if boot_file.tool == "nft")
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
        tuple(conflict for conflict in conflicts if conflict != "shutdown.target"),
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
    """Returns whether ufw.conf enables ufw. None if unknown."""
    said = _ENABLED.findall(text)
    return {"yes": True, "no": False}.get(said[-1].lower()) if said else None


def _listed(world: World, *options: str) -> str | Unknown:
    said = ask(world, "firewall-cmd", *options, "--list-all-zones")
    if isinstance(said, Unknown):
        return said
    if "target:" not in said.out:
        return missed(world, Unknown("unexpected output of firewall-cmd"))
    return said.out


# The firewall rules that the next boot will load.
#
# The tools themselves read the files, in a network namespace that is made for that and ends with it: what
# a file means (flushes, places of rules, long and short options) is known to them alone. The rules of the
# host are not touched.

_LOAD = {
    "nft": 'nft -f "$0" && exec nft -j list ruleset',
    "iptables": 'iptables-restore "$0" && exec iptables-save',
    "ip6tables": 'ip6tables-restore "$0" && exec ip6tables-save',
}
"""For sh, with the file as $0."""


def boot_firewall(world: World) -> BootFirewall | Unknown:
    if not world.root:
        return Unknown("needs root to read the firewall rules", Missing.NO_PERMISSION)
    starts = loaders(world)
    if isinstance(starts, Unknown):
        return starts
    loads = [name for name, p in starts.items() if enabled(p.get("UnitFileState", "")) is not False]
    if "ufw" in loads and not _ufw(world):
        loads.remove("ufw")
    if len(set(loads) - {"ip6tables"}) > 1:
        return Unknown(f"{' and '.join(loads)} load rules at boot, in an unknown order")
    files = [one for name in loads for one in _files(world, name, starts[name])]
    if not files:
        return Unknown("no service loads rules from a file at boot")
    return _loaded(world, loads[0], files)


def _ufw(world: World) -> bool:
    text = world.read(UFW)
    return isinstance(text, Unknown) or ufw_enabled(text.decode("latin-1")) is not False


def _files(world: World, unit: str, properties: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Tools and their files."""
    for boot_file in BOOT_FILES:
        if boot_file.unit != unit:
            continue
        if boot_file.plugin:
            folder, _, name = boot_file.plugin.rpartition("/")
            plugins = world.names(folder)
            loads = not isinstance(plugins, Unknown) and name in plugins
        else:
            # Only nftables.service has the same name everywhere and a different file.
            loads = boot_file.tool != "nft" or names(
                properties.get("ExecStart", ""), boot_file.path
            )
        if loads:
            yield boot_file.tool, boot_file.path


def _loaded(world: World, unit: str, files: list[tuple[str, str]]) -> BootFirewall | Unknown:
    texts: dict[str, str] = {}
    # The service ignores a missing file.
    files = [(tool, path) for tool, path in files if not isinstance(world.stat(path), Unknown)]
    for tool, path in files:
        ran = world.run("unshare", "--net", "sh", "-c", _LOAD[tool], path)
        if isinstance(ran, Unknown):
            return ran
        if not ran.ok:
            return Unknown(f"{path}: {complaint(ran)}")
        texts[tool] = ran.out
    return BootFirewall(unit, tuple(path for _, path in files), _shown(texts))


def _shown(texts: dict[str, str]) -> Firewall:
    return Firewall(texts.get("nft", ""), texts.get("iptables", ""), texts.get("ip6tables", ""))


PROBES = (
    Probe(Firewall, "firewall", firewall),
    Probe(FirewallUnits, "firewall units", firewall_units, in_bundle=True),
    Probe(BootFirewall, "firewall after a boot", boot_firewall),
)


READS = (
    "nft list chains",
    *map(" ".join, _COMMANDS.values()),
    UFW,
    *NFTABLES,
    Recorded("firewall-cmd --list-all-zones", "target:"),
    Recorded("firewall-cmd --permanent --list-all-zones", "target:"),
    *(tuple(rf"unshare --net sh -c {re.escape(one)} /etc/[\w./]+" for one in _LOAD.values())),
)
