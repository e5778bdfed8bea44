"""Compares the addresses of the cluster in the host's network configuration with those of its
interfaces."""

from __future__ import annotations

import re

from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.network.udp import sockets
from hadoctor.collect.probe.routes.boot_setup import IFUPDOWN_CONF
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.routes.names import resolve_names
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.excerpts import file_excerpts
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.next_boot import UnappliedAddress
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.distributions import IFCFG_FOLDERS

_NETWORK_FILES = {
    f"{IFUPDOWN_CONF}.d": r"[\w-]+(\.cfg|\.conf)?",
    "/etc/netplan": r".*\.yaml",
    "/etc/systemd/network": r".*\.network",
    "/etc/NetworkManager/system-connections": r"[^.~]+|.*\.nmconnection",
    **dict.fromkeys(IFCFG_FOLDERS, r"ifcfg-[\w:-]+(\.\d+)?"),
}
"""The folders of the programs that set up the network, with the names of the files that they read."""
_ADDRESS_LINE = rb"^[^#;\n]{0,80}(?:addr|- )[^#\n]{0,300}"
"""Matches the lines that can set an address. The others may have secrets, and stay on the node."""
_INTERFACE_LINE = (
    rb"^[ \t]*(?:iface[ \t]+|Name=|interface-name=|DEVICE=\"?)[\w.-]{1,15}(?![\w.*-])"
    rb"|^[ \t]+(?:en|eth|bond|br|ib|vlan)[\w.-]{0,13}\d[a-z]?:$"
)
"""Matches the lines that name an interface; the second form is netplan's."""
_UNITS = {
    IFUPDOWN_CONF: "networking.service",
    "/etc/systemd/network": "systemd-networkd.service",
    "/etc/NetworkManager": "NetworkManager.service",
}
"""The unit that applies the files whose paths begin like this."""
FILE_BYTES_MAX = 1 << 18


def compare_stored_addresses(
    world: World,
) -> tuple[tuple[str, ...] | None, tuple[UnappliedAddress, ...]]:
    """Returns corosync's fixed addresses that no network configuration has (None if that is unknown), and
    the addresses of the nodelist that only a network configuration has."""
    interfaces, conf = own_interfaces(world), read_corosync_conf(world)
    if isinstance(interfaces, Unknown) or isinstance(conf, Unknown):
        return None, ()
    used = {parse(entry.text) for node in conf.nodes for entry in node.addresses.values()}
    # The sockets show the addresses if the nodelist has names.
    if isinstance(bound := sockets(world), Sockets):
        used |= {parse(socket.address) for socket in bound.udp if socket.process == "corosync"}
    own = [address for address in interfaces.addresses if address.literal in used]
    texts = world.on_node(file_excerpts, _network_files(world), FILE_BYTES_MAX, _ADDRESS_LINE)
    if isinstance(texts, Unknown) or not texts:
        return None, ()
    stored = {
        address: (path, number)
        for path, text in texts.items()
        for number, line in enumerate(text.decode("latin-1").split("\n"))
        for address in map(parse, re.findall(r"[\da-fA-F:.]{3,45}", line))
        if isinstance(address, IpLiteral)
    }
    world = ignoring_failures(world)
    if not own and isinstance(names := resolve_names(world), Names):
        used |= {parse(address) for answer in names.answers for address in answer.addresses}
    unapplied = tuple(
        _ask_owner(world, str(address), *place)
        for address, place in stored.items()
        if address in used and not (address.loopback or interfaces.find_address(address))
    )
    unstored = tuple(
        str(address.literal)
        for address in own
        if not (address.dynamic or address.literal in stored)
    )
    return unstored if own else None, unapplied


def _network_files(world: World) -> list[str]:
    paths = [IFUPDOWN_CONF]
    for folder, names in zip(_NETWORK_FILES, world.listings([*_NETWORK_FILES]), strict=True):
        if isinstance(names, Unknown):
            continue
        for name in names:
            if re.fullmatch(_NETWORK_FILES[folder], name):
                paths.append(f"{folder}/{name}")
    return paths[:200]


def _ask_owner(world: World, address: str, path: str, line_index: int) -> UnappliedAddress:
    """Returns the address with the interface that is named last before it, and the state of its unit."""
    texts = world.on_node(file_excerpts, [path], FILE_BYTES_MAX, _INTERFACE_LINE)
    lines = [] if isinstance(texts, Unknown) else texts.get(path, b"").decode("latin-1").split("\n")
    named = [re.findall(r"[\w.-]+", line)[-1] for line in lines[:line_index] if line]
    unit = next((unit for start, unit in _UNITS.items() if path.startswith(start)), "")
    shown = show_units(world, [unit] if unit else [], ("ActiveState",))
    state = "" if isinstance(shown, Unknown) else shown.get(unit, {}).get("ActiveState", "")
    return UnappliedAddress(address, path, named[-1] if named else "", unit, state)
