"""The edits between two configurations, and what each needs before corosync uses it.

`Option.reloadable` says whether a reload applies an option. This module adds what depends on the
rest of the file. The source is exec/cfg.c and exec/totemconfig.c of corosync 2.4, 3.0 and 3.1.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from enum import IntEnum
from functools import cached_property
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.clusters import default_of
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Node
from hadoctor.model.option import Option
from hadoctor.source import Span

NODE = "nodelist.node"
"""The key of an edit that adds or removes a node."""
CIPHER = ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash")
KEY = ("totem.keyfile", "totem.key")
_SHARED = ("totem.transport", "totem.rrp_mode", "quorum.provider")
_OF_LINK = re.compile(r"totem\.interface\.(\d{1,3})\..+|nodelist\.node\.ring(\d{1,3})_addr")
_IDENTITIES: tuple[Callable[[Node], object], ...] = (
    lambda node: (node.nodeid, node.label),
    lambda node: node.label,
    lambda node: _value(node.addresses.get(0)),
    lambda node: node.nodeid,
)


class Needs(IntEnum):
    """The least that makes an edit take effect while the nodes stay one cluster."""

    NOTHING = 0
    RELOAD = 1
    DEVICE_RESTART = 2
    """A reload, and a restart of corosync-qdevice."""
    ROLLING_RESTART = 3
    FULL_STOP = 4
    """Nodes with the old and the new setting cannot work together."""


class Edit(NamedTuple):
    key: str
    """Its path in the map, without the position of a node."""
    node: str
    """The node whose section has the key, if any."""
    old: Entry | None
    new: Entry | None
    at: Span
    """In the new file. For something that was removed, in the old one."""
    needs: Needs
    why: str = ""
    fails_reload: bool = False
    """Whether corosync rejects the whole reload because of it."""

    @property
    def by_name(self) -> bool:
        """Returns whether it changes an address from or to a host name. If both resolve to the same
        address, it needs nothing."""
        if not (self.old and self.new and self.key.endswith("addr")):
            return False
        return any(isinstance(_value(one), str) for one in (self.old, self.new))


Answer = tuple[Needs, str]


def edits(old: Corosync, new: Corosync) -> tuple[Edit, ...]:
    return tuple(_Comparison(old, new).edits())


def intact_links(old: Corosync, new: Corosync) -> set[int]:
    """Returns the links on which nodes with the old and the new file reach each other."""
    return _Comparison(old, new).intact


def in_general(option: Option) -> str:
    """What a new value of an option needs, if there is no file to tell more."""
    path, stop = option.path, "a stop of corosync on all nodes"
    in_turn = f"{stop}, or restarts in turn if another knet link stays as it is"
    if path == f"{NODE}.nodeid":
        return f"{stop}; a reload only adds or removes a node"
    if path == f"{NODE}.ringX_addr":
        return f"{in_turn}; a reload only adds or removes a node or a knet link"
    if option.reloadable:
        return "corosync-cfgtool -R, no restart"
    if path.startswith("quorum.device."):
        return "corosync-cfgtool -R, then a restart of corosync-qdevice"
    if path.startswith("totem.interface.") and option.key != "ttl":
        return in_turn if option.key in ("mcastport", "knet_transport") else stop
    return stop if path in (*_SHARED, *CIPHER, *KEY) else "a restart of corosync"


def paired(old: Corosync, new: Corosync) -> dict[Node, Node]:
    """For each node that stays, its section in the new file."""
    found: dict[Node, Node] = {}
    for identity in _IDENTITIES:
        taken = set(found.values())
        free = {identity(node): node for node in new.nodes if node not in taken}
        free.pop(None, None)
        for node in old.nodes:
            if node not in found and identity(node) in free:
                found[node] = free.pop(identity(node))
    return found


def _value(entry: Entry | None) -> object:
    if entry is None:
        return None
    parsed = address.parse(entry.text) if entry.path.endswith("addr") else None
    return parsed if isinstance(parsed, address.Literal) else entry.value


class _Comparison:
    def __init__(self, old: Corosync, new: Corosync) -> None:
        self.old, self.new = old, new
        self.pairs = paired(old, new)
        self.knet = old.transport == new.transport == "knet"
        self.links = {link.number for link in old.links} & {link.number for link in new.links}

    @cached_property
    def intact(self) -> set[int]:
        """The links on which nodes with the old and the new file reach each other."""

        def ends(file: Corosync, number: int, nodes: list[Node]) -> object:
            link = next(link for link in file.links if link.number == number)
            protocol = _value(link.keys.get("knet_transport")) or "udp"
            return link.port, protocol, [_value(node.addresses.get(number)) for node in nodes]

        old, new = list(self.pairs), list(self.pairs.values())
        return {
            link for link in self.links if ends(self.old, link, old) == ends(self.new, link, new)
        }

    def edits(self) -> Iterator[Edit]:
        def outside_nodes(file: Corosync) -> dict[str, Entry]:
            return {k: e for k, e in file.cmap.entries.items() if not k.startswith(f"{NODE}.")}

        yield from self._keys(outside_nodes(self.old), outside_nodes(self.new))
        for before, after in self.pairs.items():
            yield from self._keys(before.keys, after.keys, after)
        for node in self.old.nodes:
            if node not in self.pairs:
                first = next(iter(node.keys.values()))
                yield Edit(NODE, node.label, first, None, node.span, Needs.RELOAD)
        kept = set(self.pairs.values())
        for node in self.new.nodes:
            if node not in kept:
                first = next(iter(node.keys.values()))
                yield Edit(NODE, node.label, None, first, node.span, Needs.RELOAD)

    def _keys(
        self, before: Mapping[str, Entry], after: Mapping[str, Entry], node: Node | None = None
    ) -> Iterator[Edit]:
        for name, entry in {**before, **after}.items():
            old, new = before.get(name), after.get(name)
            if _value(old) == _value(new):
                continue
            key = f"{NODE}.{name}" if node else name
            needs, why = self._needs(key, entry, old, new)
            # Since 3.1, corosync compares the links with those that it has before it applies anything.
            moved = entry.schema_path == "totem.interface.knet_transport" and self.knet
            if node and node.nodeid and old and new and _link(key) in self.links:
                moved = node.nodeid in {node.nodeid for node in self.old.nodes}
            fails = moved and needs > Needs.RELOAD and self.old.target.since("3.1")
            yield Edit(key, node.label if node else "", old, new, entry.span, needs, why, fails)

    def _needs(self, key: str, entry: Entry, old: Entry | None, new: Entry | None) -> Answer:
        option, link = entry.option, _link(key)
        if option is None or key == "totem.cluster_uuid":
            return Needs.NOTHING, "corosync does not use this key"
        if option.dead:
            return Needs.NOTHING, option.dead
        if not any(option.works_with(file.transport) for file in (self.old, self.new)):
            return Needs.NOTHING, f"it has no effect with {self.new.transport}"
        if key in (*CIPHER, *KEY):
            if same := self._same_crypto(key):
                return Needs.NOTHING, same
        elif self._is_default(key, entry, old, new):
            return Needs.NOTHING, "this is the default"
        if link is not None and link not in self.links:
            if self.knet and self.links:
                return Needs.RELOAD, f"knet can add or remove link {link} while it runs"
            return Needs.FULL_STOP, "only knet changes links while it runs, and one must stay"
        if link is not None and (key.startswith(NODE) or not option.reloadable):
            return self._of_link(option.key, link)
        if key.startswith("quorum.device."):
            stays = bool(self.old.votes.device) == bool(self.new.votes.device)
            return Needs.RELOAD if stays and option.reloadable else Needs.DEVICE_RESTART, ""
        if why := self._splits(key, option.reloadable):
            return Needs.FULL_STOP, why
        if new is None and key.startswith("resources."):
            return Needs.ROLLING_RESTART, "a reload does not remove keys from this section"
        return Needs.RELOAD if option.reloadable else Needs.ROLLING_RESTART, ""

    def _same_crypto(self, key: str) -> str:
        old, new = self.old.crypto, self.new.crypto
        if key in CIPHER:
            return "cipher and hash stay the same" if old == new else ""
        return "" if old.on or new.on else "no key is used without a cipher or a hash"

    def _is_default(self, key: str, entry: Entry, old: Entry | None, new: Entry | None) -> bool:
        """Returns whether a key is added or removed with the value that it has anyway."""
        # A section for one subsystem or daemon inherits its defaults.
        if (old and new) or key.startswith(("logging.logger_subsys.", "logging.logging_daemon.")):
            return False
        return {default_of(file, key, entry) for file in (self.old, self.new)} == {str(entry.value)}

    def _of_link(self, name: str, link: int) -> Answer:
        if name == "ttl":
            return Needs.ROLLING_RESTART, ""
        if self.knet and self.intact - {link}:
            other = min(self.intact - {link})
            return Needs.ROLLING_RESTART, f"link {other} keeps the nodes together meanwhile"
        return Needs.FULL_STOP, f"nodes with the old and the new file do not meet on link {link}"

    def _splits(self, key: str, reloadable: bool) -> str:
        """Returns why nodes cannot get this edit one after the other; empty if they can."""
        if key == f"{NODE}.nodeid":
            return "the other nodes know this node by its ID"
        if reloadable:
            return ""
        if key in (*CIPHER, *KEY):
            return "nodes with another cipher, hash or key drop each other's packets"
        if key == "totem.ip_version":
            literal = all(
                isinstance(member.address, address.Literal) for member in self.new.members
            )
            return "" if literal else "the names of the nodes may resolve to other addresses"
        if key == "totem.cluster_name":
            if self.new.transport == "udp" and not all(
                link.mcastaddr or link.broadcast for link in self.new.links
            ):
                return "the multicast address is derived from the name"
            return "the quorum server would see two clusters" if self.new.votes.device else ""
        return "it must be the same on all running nodes" if key in _SHARED else ""


def _link(key: str) -> int | None:
    match = _OF_LINK.fullmatch(key)
    return int(match[1] or match[2]) if match else None
