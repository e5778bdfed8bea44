"""The links (2.x: rings) that corosync creates from interface sections and the nodelist.

A link exists if the nodelist has an address for it, or if an interface section stores a key for it.
With udp, and in 2.x, interface sections count only for links on which the local node has an address.
The file does not say which node is the local one. So the first node with a literal IP address is
assumed to be local. If there is no such node, only the links that all possible
local nodes have count."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.cmap import Cmap, Entry
from hadoctor.model.nodelist import LINKS_MAX, NodelistNode
from hadoctor.target import Target

DEFAULT_PORT = 5405
_INTERFACE_KEY_PATH = re.compile(r"totem\.interface\.([^.]+)\.(.+)")
_LEADING_INTEGER = re.compile(r"[+-]?\d+")


class LinkMember(NamedTuple):
    """A node's address on a link."""

    node: NodelistNode
    entry: Entry

    @property
    def address(self) -> address.IpLiteral | address.HostName | None:
        return address.parse(self.entry.text)


class Link(NamedTuple):
    """A link (2.x: ring) with its effective settings."""

    number: int
    keys: dict[str, Entry]
    """The keys of the link's interface section; empty without one."""
    members: tuple[LinkMember, ...]
    local_address: Entry | None
    """The address of the local node on this link."""
    port: int
    """The effective UDP port; 0 if there is none."""
    ttl: int
    priority: int

    @property
    def port_entry(self) -> Entry | None:
        return self.keys.get("mcastport")

    @property
    def mcastaddr(self) -> Entry | None:
        entry = self.keys.get("mcastaddr")
        return entry if entry and isinstance(entry.value, str) else None

    @property
    def broadcast(self) -> Entry | None:
        """Returns the broadcast key if it is effective: only exactly `yes` counts."""
        entry = self.keys.get("broadcast")
        return entry if entry and entry.value == "yes" else None


def interface_keys(cmap: Cmap) -> dict[int, dict[str, Entry]]:
    """Returns the keys of the interface sections by link number. A text that is not a number means link
    0."""
    by_link: dict[int, dict[str, Entry]] = {}
    for path, entry in cmap.entries.items():
        if path.startswith("totem.interface."):
            match = _INTERFACE_KEY_PATH.fullmatch(path)
            if match:
                digits = _LEADING_INTEGER.match(match[1])
                by_link.setdefault(int(digits[0][:12]) if digits else 0, {})[match[2]] = entry
    return by_link


def read_links(
    cmap: Cmap,
    nodes: tuple[NodelistNode, ...],
    candidates: tuple[NodelistNode, ...],
    transport: str,
    target: Target,
) -> tuple[Link, ...]:
    """Returns all configured links ordered by number, including links with an invalid number.

    `nodes` are the nodes that corosync reads, and `candidates` the nodes that may be the local one."""
    sections = interface_keys(cmap)
    is_v2 = target.before("3.0")
    local_addresses = dict(candidates[0].addresses) if len(candidates) == 1 else {}
    # The links on which the local node has an address, whichever of the candidates it is.
    local_links = (
        set.intersection(*(set(candidate.addresses) for candidate in candidates))
        if candidates
        else set()
    )
    # The links for which corosync has a local address to bind.
    bound_links = set(local_links)
    if is_v2 or transport == "udp":
        # Only links with a bindnetaddr count: given in the file, or taken from the local node.
        bound_links |= {number for number, keys in sections.items() if "bindnetaddr" in keys}
        sections = {number: keys for number, keys in sections.items() if number in bound_links}
    numbers = set(sections) | bound_links
    members: dict[int, list[LinkMember]] = {}
    if not is_v2:
        for node in nodes:
            for number, entry in node.addresses.items():
                # In 3.0, an address with too high a link number does not make the node a member of that link,
                # unless the local node binds that link.
                if number < LINKS_MAX or number in bound_links or target.since("3.1"):
                    members.setdefault(number, []).append(LinkMember(node, entry))
        numbers |= set(members)
    elif candidates:
        for node in nodes:
            for number, entry in node.addresses.items():
                if number in bound_links:
                    members.setdefault(number, []).append(LinkMember(node, entry))
    configured = []
    broadcast = False
    for number in sorted(numbers):
        keys = sections.get(number, {})
        broadcast_entry = keys.get("broadcast")
        broadcast = broadcast or (broadcast_entry is not None and broadcast_entry.value == "yes")
        configured.append(
            Link(
                number=number,
                keys=keys,
                members=tuple(members.get(number, ())),
                local_address=local_addresses.get(number),
                port=_link_port(number, keys, number in local_links, bool(keys), broadcast, target),
                ttl=_number_or_default(keys, "ttl", 1),
                priority=_link_priority(keys, number in local_links, target),
            )
        )
    return tuple(configured)


def _number_or_default(keys: dict[str, Entry], key: str, default: int) -> int:
    entry = keys.get(key)
    number = entry.number if entry else None
    return default if number is None else number


def _link_port(
    number: int,
    keys: dict[str, Entry],
    has_local: bool,
    has_section: bool,
    broadcast: bool,
    target: Target,
) -> int:
    """Returns the effective UDP port of a link; 0 if there is none.

    `has_local` says whether the local node has an address on the link, and `has_section` whether the link
    has an interface section. `broadcast` says whether this or a lower link uses broadcast; the default
    ports of the links are then two apart."""
    is_v2 = target.before("3.0")
    if is_v2:
        return _number_or_default(
            keys, "mcastport", DEFAULT_PORT + (2 * number if broadcast else 0)
        )
    default = DEFAULT_PORT + number * (2 if broadcast and (has_section or has_local) else 1)
    if not has_section and not has_local:
        return 0
    port = _number_or_default(keys, "mcastport", default)
    if port == 0 and has_local and target.since("3.1"):
        return DEFAULT_PORT + number
    return port


def _link_priority(keys: dict[str, Entry], has_local: bool, target: Target) -> int:
    """Returns the effective knet_link_priority of a link. Since 3.1, 0 means the default if the local node
    has an address on the link (`has_local`)."""
    number = _number_or_default(keys, "knet_link_priority", 1)
    return 1 if number == 0 and has_local and target.since("3.1") else number
