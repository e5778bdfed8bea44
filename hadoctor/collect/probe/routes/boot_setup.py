"""Finds the programs that bring up the interfaces of the cluster's links, and whether the boot waits for
them."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.routes.interfaces import cluster_interfaces
from hadoctor.collect.probe.systemd.show import show_units, starts_at_boot
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interface
from hadoctor.facts.node.network_setup import LinkSetup, NetworkSetup

WAIT_ONLINE_UNITS = (
    "NetworkManager-wait-online.service",
    "systemd-networkd-wait-online.service",
    "ifupdown-wait-online.service",
    "networking.service",
    "network.service",
    "wicked.service",
    "wickedd.service",
)
IFUPDOWN_CONF = "/etc/network/interfaces"


def network_setup(world: World) -> NetworkSetup | Unknown:
    used = cluster_interfaces(world)
    if isinstance(used, Unknown):
        return used
    shown = show_units(world, WAIT_ONLINE_UNITS, ("UnitFileState", "ActiveState"))
    units = {} if isinstance(shown, Unknown) else shown
    stanzas = read_ifupdown_stanzas(_interfaces_files(world))
    return NetworkSetup(
        tuple(_link_setup(world, interface, stanzas) for interface in used),
        tuple(
            unit
            for unit, values in units.items()
            if starts_at_boot(values.get("UnitFileState", "")) is not False
        ),
        not isinstance(shown, Unknown),
    )


def _link_setup(
    world: World, interface: Interface, stanzas: dict[str, tuple[str, str, str]]
) -> LinkSetup:
    """Returns which program brings up an interface, and whether the boot waits for it."""
    name = interface.name
    link = dict(
        _assignments(
            decode_lines(world.read(f"/run/systemd/netif/links/{interface.number}", 16384))
        )
    )
    # In the other states, systemd-networkd manages the interface.
    if link.get("ADMIN_STATE", "unmanaged") not in ("unmanaged", "initialized", "pending"):
        origin = link.get("NETWORK_FILE", "")
        drop_ins = link.get("NETWORK_FILE_DROPINS", "").strip('"').split()
        for path in (origin, *drop_ins):
            if not path.startswith("/"):
                continue
            for line in decode_lines(world.read(path, 65536)):
                if re.match(r"\s*RequiredForOnline\s*=\s*(no|false|0|off)\b", line, re.I):
                    return LinkSetup(
                        name, "networkd", optional=True, origin=path, line=line.strip()
                    )
        return LinkSetup(name, "networkd", origin=origin)
    device = dict(
        _assignments(
            decode_lines(world.read(f"/run/NetworkManager/devices/{interface.number}", 16384))
        )
    )
    if device.get("managed") in ("true", "1"):
        return LinkSetup(name, "NetworkManager")
    if name in stanzas:
        kind, path, line = stanzas[name]
        return LinkSetup(
            interface=name,
            manager="ifupdown",
            hotplug=kind == "allow-hotplug",
            optional=False,
            origin=path,
            line=line,
        )
    return LinkSetup(name)


def _assignments(text: list[str]) -> Iterator[tuple[str, str]]:
    for line in text:
        name, equals, value = line.partition("=")
        if equals:
            yield name.strip(), value.strip()


def _interfaces_files(world: World) -> Iterator[tuple[str, list[str]]]:
    yield IFUPDOWN_CONF, decode_lines(world.read(IFUPDOWN_CONF, 65536))
    folder = f"{IFUPDOWN_CONF}.d"
    names = world.names(folder)
    if isinstance(names, Unknown):
        return
    # ifup only accepts names with letters, digits, dashes and underscores.
    for name in names:
        if re.fullmatch(r"[\w-]+", name, re.ASCII):
            yield f"{folder}/{name}", decode_lines(world.read(f"{folder}/{name}", 65536))


def read_ifupdown_stanzas(
    files: Iterator[tuple[str, list[str]]],
) -> dict[str, tuple[str, str, str]]:
    """Returns `auto` or `allow-hotplug` for each interface, with the file and line; see interfaces(5).
    `auto` wins if there are both."""
    stanzas: dict[str, tuple[str, str, str]] = {}
    for path, text in files:
        for line in text:
            words = line.split()
            word = words[0] if words else ""
            if word in ("auto", "allow-auto", "allow-hotplug"):
                kind = "allow-hotplug" if word == "allow-hotplug" else "auto"
                for name in words[1:]:
                    if kind == "auto" or name not in stanzas:
                        stanzas[name] = (kind, path, line.strip())
    return stanzas
