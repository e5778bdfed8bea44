"""The nodes of the nodelist, as corosync counts and orders them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cached_property

from hadoctor.model import address
from hadoctor.model.cmap import Cmap, Entry
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Section

_NODE_KEY_PATH = re.compile(r"nodelist\.node\.(\d+)\.(.+)")
_RING_ADDR_KEY = re.compile(r"ring(-?\d+)_addr")
LINKS_MAX = 8
"""The number of links that corosync supports: they are numbered 0 to 7. 2.x has only 0 and 1."""


class NodelistNode:
    """A node section of the nodelist. For corosync it exists as soon as one of its keys is stored."""

    def __init__(self, position: int, keys: Mapping[str, Entry]) -> None:
        self.position = position
        """The position of the section in the nodelist, from 0."""
        self.keys = keys

    def __repr__(self) -> str:
        return f"Node({self.position}, {self.label})"

    @property
    def section(self) -> Section:
        return next(iter(self.keys.values())).section

    @property
    def span(self) -> Span:
        return self.section.head_span

    @property
    def name(self) -> Entry | None:
        return self.keys.get("name")

    @property
    def nodeid_entry(self) -> Entry | None:
        return self.keys.get("nodeid")

    @property
    def nodeid(self) -> int | None:
        entry = self.nodeid_entry
        return entry.number if entry else None

    @property
    def votes(self) -> int:
        entry = self.keys.get("quorum_votes")
        number = entry.number if entry else None
        return 1 if number is None else number

    @cached_property
    def addresses(self) -> dict[int, Entry]:
        """Returns the addresses by link number, in the order in which corosync reads them."""
        by_link = {}
        for key in sorted(self.keys):
            ring = _RING_ADDR_KEY.fullmatch(key)
            if ring and isinstance(self.keys[key].value, str):
                # `[:12]` protects int() from a huge number. A negative number is as invalid as one that is
                # too high, so it is stored as such.
                number = int(ring[1][:12])
                by_link[number if number >= 0 else LINKS_MAX + 1] = self.keys[key]
        return by_link

    @property
    def label(self) -> str:
        """Returns the name of the node for messages."""
        for key in ("name", "ring0_addr", "nodeid"):
            if key in self.keys:
                return self.keys[key].text if key != "nodeid" else f"node {self.keys[key].text}"
        return f"node {self.position + 1}"

    @property
    def has_literal_identity(self) -> bool:
        """Returns whether a host can recognize itself as this node by a literal IP address."""
        for key in ("name", "ring0_addr"):
            entry = self.keys.get(key)
            if entry and isinstance(address.parse(entry.text), address.IpLiteral):
                return True
        return False

    @property
    def is_identifiable(self) -> bool:
        """Returns whether a host can recognize itself as this node at all, by an address or by its host
        name."""
        return "name" in self.keys or "ring0_addr" in self.keys


def read_nodes(cmap: Cmap) -> tuple[NodelistNode, ...]:
    """Returns the nodes in the order of corosync's map, which sorts them as text: 0, 1, 10, 11, 2."""
    keys: dict[int, dict[str, Entry]] = {}
    for path, entry in cmap.entries.items():
        if path.startswith("nodelist.node."):
            match = _NODE_KEY_PATH.fullmatch(path)
            if match:
                keys.setdefault(int(match[1][:10]), {})[match[2]] = entry
    return tuple(NodelistNode(position, keys[position]) for position in sorted(keys, key=str))
