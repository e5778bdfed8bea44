"""The firewall rules that the next boot will load.

The tools themselves read the files, in a network namespace that is made for that and ends with it: what
a file means (flushes, places of rules, long and short options) is known to them alone. The rules of the
host are not touched.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.boot_firewall import BootFirewall
from hadoctor.facts.node.firewall import Firewall
from hadoctor.model.distributions import BOOT_FILES
from hadoctor.model.firewall.boot_files import names
from hadoctor.probe.firewall_units import UFW, loaders, ufw_enabled
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import complaint
from hadoctor.probe.systemctl import enabled
from hadoctor.probe.world import World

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
    for one in BOOT_FILES:
        if one.unit != unit:
            continue
        if one.plugin:
            folder, _, name = one.plugin.rpartition("/")
            plugins = world.names(folder)
            loads = not isinstance(plugins, Unknown) and name in plugins
        else:
            # Only nftables.service has the same name everywhere and a different file.
            loads = one.tool != "nft" or names(properties.get("ExecStart", ""), one.path)
        if loads:
            yield one.tool, one.path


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


READS = tuple(rf"unshare --net sh -c {re.escape(one)} /etc/[\w./]+" for one in _LOAD.values())
PROBES = (Probe(BootFirewall, "firewall after a boot", boot_firewall),)
