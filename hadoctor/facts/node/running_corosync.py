"""Defines the running configuration of corosync: its map of keys (cmap), from `corosync-cmapctl`."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts.compared import Field, SymptomTopic, compared
from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.links import DEFAULT_PORT

# Corosync 2 stores the members under the name of its ring protocol.
_MEMBER_KEY = re.compile(r"runtime\.(?:totem\.pg\.mrp\.srp\.)?members\.(\d+)\.(\w+)")
_IP = re.compile(r"r\((\d{1,2})\) ip\(([^)\s]+)\)")
_NODE_KEY = re.compile(r"nodelist\.node\.(\d+)\.(\w+)")

FAULTY_RING_KEY = "runtime.totem.pg.mrp.rrp.{}.faulty"
_RING_ADDR_KEY = re.compile(r"nodelist\.node\.(\d+)\.ring(\d)_addr")


class RunningMember(NamedTuple):
    """A node that corosync has seen since it started. `status` is joined or left."""

    nodeid: int
    status: str
    address: str
    """As corosync prints it: r(0) ip(10.0.0.1) r(1) ip(10.0.1.1)."""
    config_version: int = 0
    joins: int = 0
    """How often it has joined."""

    @property
    def addresses(self) -> dict[int, str]:
        """Returns the member's addresses by link."""
        return {int(link): ip for link, ip in _IP.findall(self.address)}


class RunningNode(NamedTuple):
    """A node in the running nodelist. `nodeid` is 0 if unknown."""

    position: int
    """Its index in the keys `nodelist.node.N`."""
    nodeid: int
    name: str
    """Its name in the nodelist, or its first address if it has no name."""
    votes: int = 1


def _comparable_settings(keys: dict[str, str]) -> dict[str, str]:
    """Returns the keys to compare between nodes: without the daemon's state, and without the keys that it
    fills in for its own node."""
    node_specific = ("nodelist.local_node_pos", "bindnetaddr", "totem.nodeid")
    wanted = ("totem.", "quorum.", "nodelist.", "logging.", "system.", "runtime.config.")
    return {
        key: value
        for key, value in keys.items()
        if key.startswith(wanted) and not key.endswith(node_specific)
    }


@compared(
    "running corosync",
    SymptomTopic.NETWORK | SymptomTopic.DAEMONS,
    keys=Field("{}", convert=_comparable_settings),
)
class RunningMap(NamedTuple):
    """The cmap of the running corosync: its keys with their values as text, without statistics (services,
    clients). Secrets are replaced by asterisks."""

    keys: dict[str, str]

    @property
    def members(self) -> tuple[RunningMember, ...]:
        """Returns the nodes that corosync has seen, sorted by node ID."""
        by_id: dict[int, dict[str, str]] = {}
        for key, value in self.keys.items():
            match = _MEMBER_KEY.fullmatch(key)
            if match:
                by_id.setdefault(int(match[1]), {})[match[2]] = value
        return tuple(
            RunningMember(
                nodeid,
                keys.get("status", ""),
                keys.get("ip", "").strip(),
                parse_unsigned(keys.get("config_version")),
                parse_unsigned(keys.get("join_count")),
            )
            for nodeid, keys in sorted(by_id.items())
        )

    @property
    def member_ids(self) -> frozenset[int]:
        """Returns the IDs of the current members."""
        return frozenset(member.nodeid for member in self.members if member.status == "joined")

    @property
    def nodes(self) -> tuple[RunningNode, ...]:
        """Returns the running nodelist."""
        positions = {int(match[1]) for key in self.keys if (match := _NODE_KEY.fullmatch(key))}
        return tuple(map(self._node, sorted(positions)))

    @property
    def local_node(self) -> RunningNode | None:
        """Returns this node's entry in the running nodelist."""
        position = self.keys.get("nodelist.local_node_pos", "")
        start = f"nodelist.node.{position}."
        match = next((_NODE_KEY.fullmatch(key) for key in self.keys if key.startswith(start)), None)
        return self._node(int(match[1])) if match else None

    def _node(self, position: int) -> RunningNode:
        nodeid, name, address, votes = (
            self.keys.get(f"nodelist.node.{position}.{key}")
            for key in ("nodeid", "name", "ring0_addr", "quorum_votes")
        )
        name = name or address or f"node {'?' if nodeid is None else nodeid}"
        return RunningNode(
            position, parse_unsigned(nodeid), name, 1 if votes is None else parse_unsigned(votes)
        )

    @property
    def local_nodeid(self) -> int:
        """Returns the ID of this node; 0 if unknown."""
        node = self.local_node
        reported = parse_unsigned(self.keys.get("runtime.votequorum.this_node_id"))
        return reported or (node.nodeid if node is not None else 0)

    def member(self, nodeid: int) -> RunningMember | None:
        return next((member for member in self.members if member.nodeid == nodeid), None)

    def name(self, nodeid: int) -> str:
        """Returns the name of a node for messages."""
        return next((node.name for node in self.nodes if node.nodeid == nodeid), f"node {nodeid}")

    def owner(self, address: str) -> RunningNode | None:
        """Returns the node that has this address, as written in the nodelist."""
        positions = {
            match[1]
            for key, value in self.keys.items()
            if value == address and (match := _RING_ADDR_KEY.fullmatch(key))
        }
        return next((node for node in self.nodes if str(node.position) in positions), None)

    @property
    def links(self) -> tuple[int, ...]:
        """Returns the numbers of the links that have addresses in the nodelist."""
        return tuple(
            sorted({int(match[2]) for key in self.keys if (match := _RING_ADDR_KEY.fullmatch(key))})
        )

    def addresses(self, node: RunningNode) -> dict[int, str]:
        """Returns the addresses of a node by link, as written in the nodelist."""
        # corosync supports at most eight links.
        keys = {link: f"nodelist.node.{node.position}.ring{link}_addr" for link in range(8)}
        return {link: self.keys[key] for link, key in keys.items() if key in self.keys}

    @property
    def is_package_sample(self) -> bool:
        """Returns whether corosync is alone on the loopback address, as with Debian's sample file."""
        addresses = [parse(text) for node in self.nodes for text in self.addresses(node).values()]
        return len(addresses) == 1 and isinstance(addresses[0], IpLiteral) and addresses[0].loopback

    @property
    def _is_corosync_2(self) -> bool:
        """Returns whether this is corosync 2, the only release with these keys."""
        return any(key.startswith("runtime.totem.pg.") for key in self.keys)

    @property
    def faulty_by_ring(self) -> dict[int, bool]:
        """Returns, for each ring of corosync 2, whether it is marked as faulty."""
        keys = {ring: FAULTY_RING_KEY.format(ring) for ring in (0, 1)}
        return {ring: self.keys[key] == "1" for ring, key in keys.items() if key in self.keys}

    @property
    def transport(self) -> str:
        return self.keys.get("totem.transport", "udp" if self._is_corosync_2 else "knet")

    @property
    def multicast_address(self) -> str:
        """Returns the multicast address of the first link; empty if the transport uses none."""
        group = self.keys.get("totem.interface.0.mcastaddr", "")
        return group if group and self.transport == "udp" else ""

    @property
    def encrypts(self) -> bool:
        """Returns whether corosync uses its authkey."""
        settings = (self.keys.get(f"totem.{name}") for name in ("crypto_hash", "secauth"))
        return any(setting not in (None, "none", "off") for setting in settings)

    @property
    def was_reloaded(self) -> bool:
        """Returns whether corosync has reloaded its files since its start. Only that creates these keys."""
        return "config.reload_in_progress" in self.keys or "config.reload_status" in self.keys

    def port(self, link: int) -> int:
        configured = parse_unsigned(self.keys.get(f"totem.interface.{link}.mcastport"))
        # By default, corosync 3 uses one port for each link, and corosync 2 the same port for both rings.
        return configured or DEFAULT_PORT + (0 if self._is_corosync_2 else link)

    def ping_interval(self, link: int) -> float:
        """Returns the seconds between two pings of knet; 0 if unknown."""
        key = f"runtime.config.totem.interface.{link}.knet_ping_interval"
        return parse_unsigned(self.keys.get(key)) / 1000

    def line(self, key: str) -> str:
        """Returns a key with its value, as corosync-cmapctl shows them but without the type."""
        return f"{key} = {self.keys.get(key, '')}"


def parse_unsigned(text: str | None) -> int:
    """Parses an unsigned integer; returns 0 for any other text."""
    return int(text) if text and text.isdecimal() and len(text) < 20 else 0


def own_interfaces(running: RunningMap, interfaces: Interfaces) -> dict[int, Interface]:
    """Returns, for each link, the interface that has corosync's address."""
    member = running.member(running.local_nodeid)
    if member is None:
        return {}
    by_name = {interface.name: interface for interface in interfaces.interfaces}
    by_link = {}
    for link, text in member.addresses.items():
        local = interfaces.find_address(parse(text))
        if local is not None and local.interface in by_name:
            by_link[link] = by_name[local.interface]
    return by_link
