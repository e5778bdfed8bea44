"""The changes between two corosync.conf files, and what each needs to take effect.

`Option.reloadable` says whether a reload applies an option. This module adds the conditions that depend on
the rest of the file. The source is exec/cfg.c and exec/totemconfig.c of corosync 2.4, 3.0 and 3.1."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from enum import IntEnum
from functools import cached_property
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.option import Option
from hadoctor.model.setting_differences import default_value
from hadoctor.source import Span

NODE_PATH = "nodelist.node"
"""The key of a change that adds or removes a node."""
CIPHER_OPTIONS = ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash")
AUTHKEY_OPTIONS = ("totem.keyfile", "totem.key")
_MUST_MATCH = ("totem.transport", "totem.rrp_mode", "quorum.provider")
"""Options that must be the same on all running nodes."""
_LINK_KEY = re.compile(r"totem\.interface\.(\d{1,3})\..+|nodelist\.node\.ring(\d{1,3})_addr")
"""Matches the keys of a link. Group 1 or 2 is the link number."""
_NODE_IDENTITIES: tuple[Callable[[NodelistNode], object], ...] = (
    lambda node: (node.nodeid, node.label),
    lambda node: node.label,
    lambda node: _comparable_value(node.addresses.get(0)),
    lambda node: node.nodeid,
)
"""The ways to recognize a node of the old file in the new file, the most reliable first."""


class Requires(IntEnum):
    """The least disruptive action that applies a change without splitting the cluster."""

    NOTHING = 0
    RELOAD = 1
    DEVICE_RESTART = 2
    """A reload, and a restart of corosync-qdevice."""
    ROLLING_RESTART = 3
    FULL_STOP = 4
    """Nodes with the old and the new setting cannot work together."""


class CorosyncChange(NamedTuple):
    """A key or node that is added, removed or changed, and the action that applies the change."""

    key: str
    """The path in corosync's key-value map (cmap), without a node's index: `nodelist.node.name`."""
    node: str
    """The node whose section has the key, if any."""
    old: Entry | None
    new: Entry | None
    at: Span
    """The place in the new file; for a removal, the place in the old file."""
    required_action: Requires
    why: str = ""
    """The reason for `required_action`, if there is a special one."""
    fails_reload: bool = False
    """Whether corosync rejects the whole reload because of this change."""

    @property
    def involves_host_name(self) -> bool:
        """Returns whether this changes an address whose old or new value is a host name. If both values
        resolve to the same address, no action is needed."""
        if not (self.old and self.new and self.key.endswith("addr")):
            return False
        return any(isinstance(_comparable_value(entry), str) for entry in (self.old, self.new))


NeedsWithReason = tuple[Requires, str]
"""The action that a change needs, and the reason if there is a special one."""


def find_changes(old: Corosync, new: Corosync) -> tuple[CorosyncChange, ...]:
    return tuple(change for change in _Comparison(old, new).changes() if not _is_same_key(change))


def _is_same_key(change: CorosyncChange) -> bool:
    """Returns whether the old totem.key is the digest that a node sends in the place of the new one."""
    if change.key != "totem.key" or not (change.old and change.new) or "*" in change.old.text:
        return False
    from hadoctor.util.masks import replacement_key

    old, new = (entry.text.encode(errors="replace") for entry in (change.old, change.new))
    return old == replacement_key(new)


def intact_links(old: Corosync, new: Corosync) -> set[int]:
    """Returns the links on which nodes with the old and the new file reach each other."""
    return _Comparison(old, new).intact_links


def describe_needs(option: Option) -> str:
    """Returns the action that a new value of an option needs in general, when there is no file to
    compare."""
    path, stop = option.path, "a stop of corosync on all nodes"
    stop_or_rolling = f"{stop}, or a rolling restart if another knet link is unchanged"
    if path == f"{NODE_PATH}.nodeid":
        return f"{stop}; a reload only adds or removes a node"
    if path == f"{NODE_PATH}.ringX_addr":
        return f"{stop_or_rolling}; a reload only adds or removes a node or a knet link"
    if option.reloadable:
        return "corosync-cfgtool -R, no restart"
    if path.startswith("quorum.device."):
        return "corosync-cfgtool -R, then a restart of corosync-qdevice"
    if path.startswith("totem.interface.") and option.key != "ttl":
        return stop_or_rolling if option.key in ("mcastport", "knet_transport") else stop
    return (
        stop
        if path in (*_MUST_MATCH, *CIPHER_OPTIONS, *AUTHKEY_OPTIONS)
        else "a restart of corosync"
    )


def match_nodes(old: Corosync, new: Corosync) -> dict[NodelistNode, NodelistNode]:
    """Returns the node of the new file for each node of the old file that stays."""
    matches: dict[NodelistNode, NodelistNode] = {}
    for identity in _NODE_IDENTITIES:
        taken = set(matches.values())
        unmatched = {identity(node): node for node in new.nodes if node not in taken}
        unmatched.pop(None, None)
        for node in old.nodes:
            if node not in matches and identity(node) in unmatched:
                matches[node] = unmatched.pop(identity(node))
    return matches


def _comparable_value(entry: Entry | None) -> object:
    """Returns the value of an entry, with literal addresses parsed so that their notation does not
    matter."""
    if entry is None:
        return None
    parsed = address.parse(entry.text) if entry.path.endswith("addr") else None
    return parsed if isinstance(parsed, address.IpLiteral) else entry.value


class _Comparison:
    """Compares an old and a new corosync.conf."""

    def __init__(self, old: Corosync, new: Corosync) -> None:
        self.old, self.new = old, new
        self.node_matches = match_nodes(old, new)
        self.both_use_knet = old.transport == new.transport == "knet"
        self.common_links = {link.number for link in old.links} & {
            link.number for link in new.links
        }

    @cached_property
    def intact_links(self) -> set[int]:
        """Returns the links on which nodes with the old and the new file reach each other."""

        def endpoints(file: Corosync, number: int, nodes: list[NodelistNode]) -> object:
            link = next(link for link in file.links if link.number == number)
            protocol = _comparable_value(link.keys.get("knet_transport")) or "udp"
            return (
                link.port,
                protocol,
                [_comparable_value(node.addresses.get(number)) for node in nodes],
            )

        old_nodes, new_nodes = list(self.node_matches), list(self.node_matches.values())
        return {
            number
            for number in self.common_links
            if endpoints(self.old, number, old_nodes) == endpoints(self.new, number, new_nodes)
        }

    def changes(self) -> Iterator[CorosyncChange]:
        """Yields the changes: of the keys outside the nodes, then of the nodes that stay, then the removed
        and the added nodes."""

        def outside_nodes(file: Corosync) -> dict[str, Entry]:
            return {
                path: entry
                for path, entry in file.cmap.entries.items()
                if not path.startswith(f"{NODE_PATH}.")
            }

        yield from self._keys(outside_nodes(self.old), outside_nodes(self.new))
        for before, after in self.node_matches.items():
            yield from self._keys(before.keys, after.keys, after)
        for node in self.old.nodes:
            if node not in self.node_matches:
                first_entry = next(iter(node.keys.values()))
                yield CorosyncChange(
                    key=NODE_PATH,
                    node=node.label,
                    old=first_entry,
                    new=None,
                    at=node.span,
                    required_action=Requires.RELOAD,
                )
        kept = set(self.node_matches.values())
        for node in self.new.nodes:
            if node not in kept:
                first_entry = next(iter(node.keys.values()))
                yield CorosyncChange(
                    key=NODE_PATH,
                    node=node.label,
                    old=None,
                    new=first_entry,
                    at=node.span,
                    required_action=Requires.RELOAD,
                )

    def _keys(
        self,
        before: Mapping[str, Entry],
        after: Mapping[str, Entry],
        node: NodelistNode | None = None,
    ) -> Iterator[CorosyncChange]:
        """Yields the changes between two sets of keys, which belong to `node` if it is given."""
        for name, entry in {**before, **after}.items():
            old, new = before.get(name), after.get(name)
            if _comparable_value(old) == _comparable_value(new):
                continue
            key = f"{NODE_PATH}.{name}" if node else name
            needs, why = self._needs(key, entry, old, new)
            # Since 3.1, corosync compares the new links with the running ones before it applies anything.
            # It rejects the whole reload if an existing link gets another knet_transport, or if a node ID
            # that it already knows gets another address on such a link.
            changes_link = (
                entry.schema_path == "totem.interface.knet_transport" and self.both_use_knet
            )
            if node and node.nodeid and old and new and _link_number(key) in self.common_links:
                changes_link = node.nodeid in {old_node.nodeid for old_node in self.old.nodes}
            fails = changes_link and needs > Requires.RELOAD and self.old.target.since("3.1")
            yield CorosyncChange(
                key=key,
                node=node.label if node else "",
                old=old,
                new=new,
                at=entry.span,
                required_action=needs,
                why=why,
                fails_reload=fails,
            )

    def _needs(
        self, key: str, entry: Entry, old: Entry | None, new: Entry | None
    ) -> NeedsWithReason:
        """Returns the action that a changed key needs, and the reason if there is a special one."""
        option, link = entry.option, _link_number(key)
        if option is None or key == "totem.cluster_uuid":
            return Requires.NOTHING, "corosync does not use this key"
        if option.why_ignored:
            return Requires.NOTHING, option.why_ignored
        if not any(option.works_with(file.transport) for file in (self.old, self.new)):
            return Requires.NOTHING, f"it has no effect with {self.new.transport}"
        if key in (*CIPHER_OPTIONS, *AUTHKEY_OPTIONS):
            if reason := self._crypto_unchanged_reason(key):
                return Requires.NOTHING, reason
        elif self._is_default(key, entry, old, new):
            return Requires.NOTHING, "this is the default"
        if link is not None and link not in self.common_links:
            if self.both_use_knet and self.common_links:
                return Requires.RELOAD, f"knet can add or remove link {link} while it runs"
            return (
                Requires.FULL_STOP,
                "only knet changes links while it runs, and one must stay",
            )
        if link is not None and (key.startswith(NODE_PATH) or not option.reloadable):
            return self._needs_of_link(option.key, link)
        if key.startswith("quorum.device."):
            device_unchanged = bool(self.old.votes.device) == bool(self.new.votes.device)
            return (
                Requires.RELOAD
                if device_unchanged and option.reloadable
                else Requires.DEVICE_RESTART,
                "",
            )
        if why := self._full_stop_reason(key, option.reloadable):
            return Requires.FULL_STOP, why
        if new is None and key.startswith("resources."):
            return Requires.ROLLING_RESTART, "a reload does not remove keys from this section"
        return Requires.RELOAD if option.reloadable else Requires.ROLLING_RESTART, ""

    def _crypto_unchanged_reason(self, key: str) -> str:
        """Returns why a changed crypto key has no effect; empty if it has one."""
        old, new = self.old.crypto, self.new.crypto
        if key in CIPHER_OPTIONS:
            return "cipher and hash stay the same" if old == new else ""
        return (
            "" if old.is_enabled or new.is_enabled else "no key is used without a cipher or a hash"
        )

    def _is_default(self, key: str, entry: Entry, old: Entry | None, new: Entry | None) -> bool:
        """Returns whether a key is added or removed with the value that it has anyway."""
        # A section for one subsystem or daemon inherits its values from the logging section. So even the
        # option's default may be a change there.
        if (old and new) or key.startswith(("logging.logger_subsys.", "logging.logging_daemon.")):
            return False
        return {default_value(file, key, entry) for file in (self.old, self.new)} == {
            str(entry.value)
        }

    def _needs_of_link(self, name: str, link: int) -> NeedsWithReason:
        """Returns the action and the reason for a change of the key `name` on an existing link."""
        if name == "ttl":
            return Requires.ROLLING_RESTART, ""
        if self.both_use_knet and self.intact_links - {link}:
            intact_link = min(self.intact_links - {link})
            return (
                Requires.ROLLING_RESTART,
                f"link {intact_link} keeps the nodes together meanwhile",
            )
        return (
            Requires.FULL_STOP,
            f"nodes with the old and the new file do not meet on link {link}",
        )

    def _full_stop_reason(self, key: str, reloadable: bool) -> str:
        """Returns why the nodes cannot get this change one after the other; empty if they can."""
        if key == f"{NODE_PATH}.nodeid":
            return "the other nodes know this node by its ID"
        if reloadable:
            return ""
        if key in (*CIPHER_OPTIONS, *AUTHKEY_OPTIONS):
            return "nodes with another cipher, hash or key drop each other's packets"
        if key == "totem.ip_version":
            all_literal = all(
                isinstance(member.address, address.IpLiteral) for member in self.new.members
            )
            return "" if all_literal else "the names of the nodes may resolve to other addresses"
        if key == "totem.cluster_name":
            if self.new.transport == "udp" and not all(
                link.mcastaddr or link.broadcast for link in self.new.links
            ):
                return "the multicast address is derived from the name"
            return "the quorum server would see two clusters" if self.new.votes.device else ""
        return "it must be the same on all running nodes" if key in _MUST_MATCH else ""


def _link_number(key: str) -> int | None:
    """Returns the number of the link that a key belongs to, if any."""
    match = _LINK_KEY.fullmatch(key)
    return int(match[1] or match[2]) if match else None
