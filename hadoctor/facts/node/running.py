"""The running configuration of corosync: its map of keys (cmap), by `corosync-cmapctl`."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts.compared import Field, Topic, compared
from hadoctor.model.links import DEFAULT_PORT

# Corosync 2 stores them under the name of its ring protocol.
_MEMBER = re.compile(r"runtime\.(?:totem\.pg\.mrp\.srp\.)?members\.(\d+)\.(\w+)")
_IP = re.compile(r"r\((\d{1,2})\) ip\(([^)\s]+)\)")
_NODE = re.compile(r"nodelist\.node\.(\d+)\.(\w+)")

FAULTY = "runtime.totem.pg.mrp.rrp.{}.faulty"
_RING = re.compile(r"nodelist\.node\.(\d+)\.ring(\d)_addr")


class RunningMember(NamedTuple):
    """A node that corosync has seen since it started. `status`: joined or left."""

    nodeid: int
    status: str
    address: str
    """As corosync prints it: r(0) ip(10.0.0.1) r(1) ip(10.0.1.1)."""
    config_version: int = 0
    joins: int = 0
    """How often it has joined."""

    @property
    def addresses(self) -> dict[int, str]:
        """By link."""
        return {int(link): ip for link, ip in _IP.findall(self.address)}


class RunningNode(NamedTuple):
    """A node in the running nodelist. `nodeid` is 0 if unknown."""

    position: int
    nodeid: int
    name: str
    """Its name in the nodelist, or its first address if it has no name."""
    votes: int = 1


def _settings(keys: dict[str, str]) -> dict[str, str]:
    """Without the daemon's state, and without what it fills in for its own node."""
    own = ("nodelist.local_node_pos", "bindnetaddr", "totem.nodeid")
    wanted = ("totem.", "quorum.", "nodelist.", "logging.", "system.", "runtime.config.")
    return {k: v for k, v in keys.items() if k.startswith(wanted) and not k.endswith(own)}


@compared("running corosync", Topic.NETWORK | Topic.DAEMONS, keys=Field("{}", read=_settings))
class RunningMap(NamedTuple):
    """The keys with their values as text, without statistics (services, clients). Secrets are
    replaced by asterisks."""

    keys: dict[str, str]

    @property
    def members(self) -> tuple[RunningMember, ...]:
        """By node ID."""
        found: dict[int, dict[str, str]] = {}
        for key, value in self.keys.items():
            match = _MEMBER.fullmatch(key)
            if match:
                found.setdefault(int(match[1]), {})[match[2]] = value
        return tuple(
            RunningMember(
                nodeid,
                keys.get("status", ""),
                keys.get("ip", "").strip(),
                number(keys.get("config_version")),
                number(keys.get("join_count")),
            )
            for nodeid, keys in sorted(found.items())
        )

    @property
    def joined(self) -> frozenset[int]:
        """The IDs of the current members."""
        return frozenset(m.nodeid for m in self.members if m.status == "joined")

    @property
    def nodes(self) -> tuple[RunningNode, ...]:
        """The running nodelist."""
        positions = {int(match[1]) for key in self.keys if (match := _NODE.fullmatch(key))}
        return tuple(map(self._node, sorted(positions)))

    @property
    def own(self) -> RunningNode | None:
        """This node."""
        position = self.keys.get("nodelist.local_node_pos", "")
        start = f"nodelist.node.{position}."
        match = next((_NODE.fullmatch(key) for key in self.keys if key.startswith(start)), None)
        return self._node(int(match[1])) if match else None

    def _node(self, position: int) -> RunningNode:
        nodeid, name, address, votes = (
            self.keys.get(f"nodelist.node.{position}.{key}")
            for key in ("nodeid", "name", "ring0_addr", "quorum_votes")
        )
        name = name or address or f"node {'?' if nodeid is None else nodeid}"
        return RunningNode(position, number(nodeid), name, 1 if votes is None else number(votes))

    @property
    def own_id(self) -> int:
        """The ID of this node; 0 if unknown."""
        own = self.own
        said = number(self.keys.get("runtime.votequorum.this_node_id"))
        return said or (own.nodeid if own is not None else 0)

    def member(self, nodeid: int) -> RunningMember | None:
        return next((m for m in self.members if m.nodeid == nodeid), None)

    def name(self, nodeid: int) -> str:
        """The name of a node for messages."""
        return next((n.name for n in self.nodes if n.nodeid == nodeid), f"node {nodeid}")

    def owner(self, address: str) -> RunningNode | None:
        """The node in the nodelist with an address, as written there."""
        positions = {
            match[1]
            for key, value in self.keys.items()
            if value == address and (match := _RING.fullmatch(key))
        }
        return next((n for n in self.nodes if str(n.position) in positions), None)

    @property
    def links(self) -> tuple[int, ...]:
        """The numbers of the links that have addresses in the nodelist."""
        return tuple(
            sorted({int(match[2]) for key in self.keys if (match := _RING.fullmatch(key))})
        )

    def addresses(self, node: RunningNode) -> dict[int, str]:
        """By link, as written in the nodelist."""
        keys = {link: f"nodelist.node.{node.position}.ring{link}_addr" for link in range(8)}
        return {link: self.keys[key] for link, key in keys.items() if key in self.keys}

    @property
    def _old(self) -> bool:
        """Only corosync 2 has these keys."""
        return any(key.startswith("runtime.totem.pg.") for key in self.keys)

    @property
    def rings(self) -> dict[int, bool]:
        """For each ring of corosync 2, whether it is marked as faulty."""
        keys = {ring: FAULTY.format(ring) for ring in (0, 1)}
        return {ring: self.keys[key] == "1" for ring, key in keys.items() if key in self.keys}

    @property
    def transport(self) -> str:
        return self.keys.get("totem.transport", "udp" if self._old else "knet")

    @property
    def group(self) -> str:
        """The multicast address of the first link; empty if the transport uses none."""
        group = self.keys.get("totem.interface.0.mcastaddr", "")
        return group if group and self.transport == "udp" else ""

    @property
    def encrypts(self) -> bool:
        """Whether it uses its key."""
        settings = (self.keys.get(f"totem.{name}") for name in ("crypto_hash", "secauth"))
        return any(one not in (None, "none", "off") for one in settings)

    def port(self, link: int) -> int:
        said = number(self.keys.get(f"totem.interface.{link}.mcastport"))
        return said or DEFAULT_PORT + (0 if self._old else link)

    def ping_interval(self, link: int) -> float:
        """Seconds between two pings of knet; 0 if unknown."""
        key = f"runtime.config.totem.interface.{link}.knet_ping_interval"
        return number(self.keys.get(key)) / 1000

    def line(self, key: str) -> str:
        """A key with its value, as corosync-cmapctl shows them (without the type)."""
        return f"{key} = {self.keys.get(key, '')}"


def number(text: str | None) -> int:
    """0 for anything that is not a number."""
    return int(text) if text and text.isdecimal() and len(text) < 20 else 0
