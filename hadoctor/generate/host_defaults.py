"""Collects facts about this host, as defaults for the questions of `generate`."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.collect.probe.firewall import firewall_units
from hadoctor.collect.probe.outage.meter import configured_ports
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown, interfaces
from hadoctor.facts.interfaces import HostAddress
from hadoctor.generate.installed import hosts_entries
from hadoctor.generate.reading.cluster import OPEN_PORT
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.distributions import BOOT_FILES
from hadoctor.model.pacemaker.services import catalogue_entry, fill_in
from hadoctor.source import Source
from hadoctor.target import COROSYNC_2, DEFAULT_COROSYNC, Target

MAX_FILE_BYTES = 1 << 20


class HostDefaults(NamedTuple):
    """Facts about this host, used as defaults for the questions."""

    name: str = ""
    addresses: tuple[HostAddress, ...] = ()
    """One address of each interface, with its prefix length."""
    firewall: str = "none"
    corosync: Target = DEFAULT_COROSYNC


def service_name(agent: str) -> str:
    return re.sub(r"[^\w.-]", "-", agent.rpartition(":")[2])


_FIREWALL_BY_UNIT = {
    "ufw": "ufw",
    "firewalld": "firewalld",
    "nftables": "nftables",
    **{boot_file.unit: "iptables" for boot_file in BOOT_FILES if boot_file.tool == "iptables"},
}


def read_host_defaults(world: World) -> HostDefaults:
    """Collects this host's name, addresses, firewall manager and corosync release."""
    name = world.read("/proc/sys/kernel/hostname", 256)
    return HostDefaults(
        "" if isinstance(name, Unknown) else name.decode("ascii", "replace").strip(),
        _reachable_addresses(world),
        _active_firewall(world),
        _installed_corosync(world),
    )


def _read_text(world: World, path: str) -> str:
    data = world.read(path, MAX_FILE_BYTES)
    return "" if isinstance(data, Unknown) else data.decode("latin-1")


def hosts_file_addresses(world: World) -> dict[str, str]:
    """Returns the first address of each name in /etc/hosts, without loopback addresses."""
    return {
        name.lower(): address
        for address, name in reversed(hosts_entries(_read_text(world, "/etc/hosts")))
        if isinstance(literal := parse(address), IpLiteral) and not literal.loopback
    }


def ssh_ports(world: World) -> list[str]:
    """Returns the ports in sshd's configuration. On each node, the install script also asks sshd itself."""
    main = "/etc/ssh/sshd_config"
    names = world.names(f"{main}.d")
    names = () if isinstance(names, Unknown) else names
    paths = [main, *(f"{main}.d/{name}" for name in sorted(names) if name.endswith(".conf"))]
    text = "\n".join(_read_text(world, path) for path in paths)
    return [f"tcp/{port}" for port in re.findall(r"(?mi)^[ \t]*port[ \t=]+(\d+)", text) or ["22"]]


def with_class(world: World, agent: str) -> str:
    """Returns `systemd:nginx` for `nginx` if this host has that unit. Any other text is returned as it is."""
    unit = agent.removesuffix(".service")
    paths = (f"{prefix}/systemd/system/{unit}.service" for prefix in ("/etc", "/lib", "/usr/lib"))
    is_unit = re.fullmatch(r"[\w.@-]+", unit) and any(_read_text(world, path) for path in paths)
    return f"systemd:{unit}" if is_unit else agent


def service_ports(world: World, agent: str) -> list[str]:
    """Returns the ports of a service from the catalogue, or else from its configuration on this host."""
    entry = catalogue_entry(agent)
    if entry is None:
        return []
    # The questions give an agent no parameters, so its defaults apply.
    entry = fill_in(entry, service_name(agent), lambda _: "")
    ports = (f"tcp/{port}" for port in entry.ports or configured_ports(world, entry))
    return list(filter(OPEN_PORT.fits, ports))


def _installed_corosync(world: World) -> Target:
    """Returns the target for the installed corosync. Only corosync 2 has to be told apart, as the generated
    files are the same for all releases of corosync 3."""
    result = world.run("corosync", "-v")
    return (
        COROSYNC_2
        if not isinstance(result, Unknown) and "version '2." in result.out
        else DEFAULT_COROSYNC
    )


def _reachable_addresses(world: World) -> tuple[HostAddress, ...]:
    """Returns one address per interface that other hosts can reach, in the order of the interfaces."""
    result = world.run("ip", "-j", "addr")
    if isinstance(result, Unknown) or not result.ok:
        return ()
    parsed = interfaces.read_interfaces(Source("ip -j addr", result.out.encode()))
    if isinstance(parsed, Unknown):
        return ()
    by_interface: dict[str, HostAddress] = {}
    for interface in parsed.interfaces:
        for local in interface.addresses:
            link_local = local.literal.link_local
            if interface.up and not local.literal.loopback and not link_local:
                by_interface.setdefault(interface.name, local)
    return tuple(by_interface.values())


def _active_firewall(world: World) -> str:
    """Returns the firewall manager whose rules are active now or loaded at boot."""
    unit_states = firewall_units(world)
    if isinstance(unit_states, Unknown):
        return "none"
    units = [unit for unit in unit_states.units if unit.active or unit.starts_at_boot]
    return next(
        (_FIREWALL_BY_UNIT[unit.name] for unit in units if unit.name in _FIREWALL_BY_UNIT), "none"
    )
