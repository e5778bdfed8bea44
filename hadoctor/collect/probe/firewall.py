"""Probes for the firewall rules, now and after the next boot, and for the services that load them.

To learn the firewall rules of the next boot, nft or iptables loads its file in a temporary network
namespace. So the same code judges current and future rules, and the host's don't change.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from hadoctor.collect.probe.commands import error_line, run_checked
from hadoctor.collect.probe.declarations import BundledCommand, Probe
from hadoctor.collect.probe.failed_queries import best_effort, note_failure
from hadoctor.collect.probe.systemd.show import show_units, starts_at_boot
from hadoctor.collect.probe.world import World, running_programs
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.firewall import BootFirewall, Firewall, FirewallUnit, FirewallUnits
from hadoctor.model.distributions import BOOT_FILES, FIREWALL_UNITS
from hadoctor.model.firewall.boot_rules import mentions_path
from hadoctor.model.firewall.firewalld_zones import parse_zones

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
    gaps: list[str] = []
    installed = False
    for name, command in _COMMANDS.items():
        result = best_effort(world).run(*command)
        if isinstance(result, Unknown):
            # A tool that hangs may have rules that stay unknown. A tool that is not installed normally has
            # no rules. The exception is nft: firewalld creates nftables rules without that program, which
            # Debian's package of firewalld does not install.
            if result.kind is not Missing.NOT_INSTALLED:
                installed = True
                gaps.append(result.why)
            elif name == "nft" and _is_firewalld_running(world):
                gaps.append("nft is not installed, but only nft shows firewalld's rules")
            continue
        installed = True
        if result.ok:
            texts[name] = result.out
        else:
            errors = result.err.strip().splitlines()
            gaps.append(f"{command[0]} failed: {errors[-1] if errors else result.code}")
    if not installed:
        why = "neither nft nor iptables is installed"
        return Unknown(why, Missing.NOT_INSTALLED)
    if re.search('"hook": "(in|e)gress"', texts.get("nft", "")):
        texts["nft"] = _add_chain_devices(world, texts["nft"])
    return Firewall(**texts, why_unreadable=tuple(gaps))


def _add_chain_devices(world: World, ruleset: str) -> str:
    """Adds the interfaces of ingress and egress chains to the JSON `ruleset`. nft 1.0.6 shows them only in
    its plain output."""
    result = world.run("nft", "list", "chains")
    devices: dict[tuple[str, ...], list[str]] = {}
    chain_key: list[str] = []
    output = "" if isinstance(result, Unknown) else result.out
    for line in output.splitlines():
        match line.split():
            case ["table", family, table, *_]:
                chain_key = [family, table]
            case ["chain", name, *_]:
                chain_key[2:] = [name]
            case _ if hook := re.search(r" hook \w+ devices? (.*) priority ", line):
                devices[tuple(chain_key)] = re.findall(r'[^\s={},"]+', hook[1])
    try:
        content = json.loads(ruleset)
        for chain in (item["chain"] for item in content["nftables"] if "chain" in item):
            if names := devices.get((chain["family"], chain["table"], chain["name"])):
                chain.setdefault("dev", names)
    except (ValueError, LookupError, TypeError, RecursionError):
        return ruleset
    return json.dumps(content)


def _is_firewalld_running(world: World) -> bool:
    processes = running_programs(world, ("firewalld",))
    return not isinstance(processes, Unknown) and bool(processes)


UFW_CONF = "/etc/ufw/ufw.conf"
NFTABLES_FILES = tuple(boot_file.path for boot_file in BOOT_FILES if boot_file.tool == "nft")
_PROPERTIES = ("Id", "UnitFileState", "ActiveState", "Conflicts", "ExecStart")
_ENABLED = re.compile(r"^\s*ENABLED=[\"']?(\w+)", re.MULTILINE)
_FLUSH = re.compile(r"^[^#\n]*\bflush\s+ruleset\b", re.MULTILINE)
_ACTIVE_ZONE = re.compile(r"^(\S+) \([^)\n]*\bactive\b", re.MULTILINE)


def firewall_units(world: World) -> FirewallUnits | Unknown:
    shown = firewall_services(world)
    if isinstance(shown, Unknown):
        return shown
    world = best_effort(world)
    units = tuple(
        _apply_unit_settings(world, read_unit(name, properties), properties)
        for name, properties in shown.items()
    )
    if any(unit.name == "firewalld" and unit.active for unit in units):
        runtime, permanent = _list_zones(world), _list_zones(world, "--permanent")
        # Both listings are needed: if one were missing, the runtime and the permanent configuration would
        # seem to differ.
        if isinstance(runtime, str) and isinstance(permanent, str):
            return FirewallUnits(
                units,
                tuple(_ACTIVE_ZONE.findall(runtime)),
                parse_zones(runtime),
                parse_zones(permanent),
            )
    return FirewallUnits(units)


def firewall_services(world: World) -> dict[str, dict[str, str]] | Unknown:
    """Returns the properties of the installed firewall services, by name without `.service`.

    Leaves out iptables and ip6tables if they are aliases of Debian's netfilter-persistent."""
    shown = show_units(world, (f"{unit}.service" for unit in FIREWALL_UNITS), _PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    return {
        unit.removesuffix(".service"): properties
        for unit, properties in shown.items()
        if properties.get("Id", unit) == unit
    }


def read_unit(name: str, properties: dict[str, str]) -> FirewallUnit:
    conflicts = properties.get("Conflicts", "").split()
    return FirewallUnit(
        name,
        properties.get("ActiveState") == "active",
        starts_at_boot(properties.get("UnitFileState", "")),
        tuple(conflict for conflict in conflicts if conflict != "shutdown.target"),
        failed=properties.get("ActiveState") == "failed",
    )


def _apply_unit_settings(
    world: World, unit: FirewallUnit, properties: dict[str, str]
) -> FirewallUnit:
    """Completes a unit from its own settings: whether ufw is enabled, and whether nftables flushes the
    ruleset."""
    if unit.name == "ufw":
        text = world.read(UFW_CONF)
        is_enabled = None if isinstance(text, Unknown) else ufw_enabled(text.decode("latin-1"))
        if is_enabled is None:
            # An active ufw.service does nothing unless ufw.conf enables ufw, and that is unknown here.
            return unit._replace(active=False, starts_at_boot=None)
        return unit._replace(
            active=unit.active and is_enabled, starts_at_boot=unit.starts_at_boot and is_enabled
        )
    if unit.name == "nftables":
        texts = [properties.get("ExecStart", "")]
        for path in NFTABLES_FILES:
            data = world.read(path)
            if not isinstance(data, Unknown):
                texts.append(data.decode("latin-1"))
        return unit._replace(flushes_ruleset=any(_FLUSH.search(text) for text in texts))
    return unit


def ufw_enabled(text: str) -> bool | None:
    """Returns whether ufw.conf enables ufw. None if unknown."""
    values = _ENABLED.findall(text)
    return {"yes": True, "no": False}.get(values[-1].lower()) if values else None


def _list_zones(world: World, *options: str) -> str | Unknown:
    result = run_checked(world, "firewall-cmd", *options, "--list-all-zones")
    if isinstance(result, Unknown):
        return result
    if "target:" not in result.out:
        return note_failure(world, Unknown("unexpected output of firewall-cmd"))
    return result.out


_LOAD_SCRIPTS = {
    "nft": 'nft -f "$0" && exec nft -j list ruleset',
    "iptables": 'iptables-restore "$0" && exec iptables-save',
    "ip6tables": 'ip6tables-restore "$0" && exec ip6tables-save',
}
"""A script for sh for each tool, which loads the file in $0 and lists the resulting rules."""


def boot_firewall(world: World) -> BootFirewall | Unknown:
    """Returns the firewall rules that the next boot will load.

    Only the tools know exactly what their files mean (flushes, positions of rules, long and short options).
    So the tools load the files themselves, in a temporary network namespace. The rules of the host are not
    touched."""
    if not world.root:
        return Unknown("needs root to read the firewall rules", Missing.NO_PERMISSION)
    services = firewall_services(world)
    if isinstance(services, Unknown):
        return services
    at_boot = [
        name
        for name, values in services.items()
        if starts_at_boot(values.get("UnitFileState", "")) is not False
    ]
    if "ufw" in at_boot and not _may_ufw_be_enabled(world):
        at_boot.remove("ufw")
    # ip6tables loads only the rules for IPv6, so it is not counted as a second service.
    if len(set(at_boot) - {"ip6tables"}) > 1:
        return Unknown(f"{' and '.join(at_boot)} load rules at boot, in an unknown order")
    files = [file for name in at_boot for file in _rule_files(world, name, services[name])]
    if not files:
        return Unknown("no service loads rules from a file at boot")
    return _load_in_namespace(world, at_boot[0], files)


def _may_ufw_be_enabled(world: World) -> bool:
    text = world.read(UFW_CONF)
    return isinstance(text, Unknown) or ufw_enabled(text.decode("latin-1")) is not False


def _rule_files(world: World, unit: str, properties: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yields each file of rules that a unit loads at boot, as a pair of the loading tool and the path."""
    for boot_file in BOOT_FILES:
        if boot_file.unit != unit:
            continue
        if boot_file.plugin:
            folder, _, name = boot_file.plugin.rpartition("/")
            plugins = world.names(folder)
            loads = not isinstance(plugins, Unknown) and name in plugins
        else:
            # nftables.service has the same name in all distributions but loads different files, so its
            # ExecStart must name this one. For the other tools, the unit's name is enough.
            loads = boot_file.tool != "nft" or mentions_path(
                properties.get("ExecStart", ""), boot_file.path
            )
        if loads:
            yield boot_file.tool, boot_file.path


def _load_in_namespace(
    world: World, unit: str, files: list[tuple[str, str]]
) -> BootFirewall | Unknown:
    texts: dict[str, str] = {}
    # The service ignores a missing file.
    files = [(tool, path) for tool, path in files if not isinstance(world.stat(path), Unknown)]
    for tool, path in files:
        result = world.run("unshare", "--net", "sh", "-c", _LOAD_SCRIPTS[tool], path)
        if isinstance(result, Unknown):
            return result
        if not result.ok:
            return Unknown(f"{path}: {error_line(result)}")
        texts[tool] = result.out
    return BootFirewall(unit, tuple(path for _, path in files), _as_firewall(texts))


def _as_firewall(texts: dict[str, str]) -> Firewall:
    return Firewall(texts.get("nft", ""), texts.get("iptables", ""), texts.get("ip6tables", ""))


PROBES = (
    Probe(Firewall, "firewall", firewall),
    Probe(FirewallUnits, "firewall units", firewall_units, runs_on_bundles=True),
    Probe(BootFirewall, "firewall after a boot", boot_firewall),
)


READS = (
    "nft list chains",
    *map(" ".join, _COMMANDS.values()),
    UFW_CONF,
    *NFTABLES_FILES,
    BundledCommand("firewall-cmd --list-all-zones", "target:"),
    BundledCommand("firewall-cmd --permanent --list-all-zones", "target:"),
    *(
        tuple(
            rf"unshare --net sh -c {re.escape(script)} /etc/[\w./]+"
            for script in _LOAD_SCRIPTS.values()
        )
    ),
)
"""The commands and files that these probes may read: see `declarations`."""
