"""Lists the firewall rules with each installed tool."""

from __future__ import annotations

import json
import re

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.firewall import Firewall
from hadoctor.probe.gather import Probe
from hadoctor.probe.processes import running
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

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


READS = ("nft list chains", *map(" ".join, _COMMANDS.values()))
PROBES = (Probe(Firewall, "firewall", firewall),)
