"""Differences between the running corosync and its file.

The keys of the running map are compared with those that the daemon would store from the file. Keys that it
writes itself are left out: the address of each link, generated node ids, its own position in the list. Tested
with corosync 3.1.7. A reload leaves most keys that it cannot change as they were, but it stores a link's new
port and keeps using the old one: only the sockets show that.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.sockets import Sockets
from hadoctor.model.address import parse
from hadoctor.model.clusters import derived
from hadoctor.model.cmap import Entry
from hadoctor.model.cmap_text import as_text
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import DEFAULT_PORT
from hadoctor.model.option import Option
from hadoctor.model.reload import NODE, Needs, edits
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse as parse_conf

COMPARED = ("totem.", "nodelist.", "quorum.", "logging.", "system.", "nozzle.")
RUNNING = "the running corosync"
"""The name of a text that was made from the running map."""
SECRETS = ("totem.key",)
_MADE = re.compile(
    r"totem\.interface\.\d+\.member\..*|totem\.(?:nodeid|config_path)|nodelist\.local_node_pos"
    r"|nodelist\.node\.\d+\.nodeid|quorum\.cancel_wait_for_all"
)
"""Keys that the daemon or a command writes, without one in the file."""
_BIND = re.compile(r"totem\.interface\.\d+\.bindnetaddr|totem\.nodeid")
_CHOSEN = re.compile(r"totem\.interface\.(\d+)\.(mcastport|mcastaddr)")
_NODE = re.compile(r"nodelist\.node\.(\d+)\.(.+)")


class Difference(NamedTuple):
    """`running` or `written` is None if the key is only in the other."""

    key: str
    running: str | None
    written: str | None
    entry: Entry | None
    """Its place in the file."""
    option: Option | None
    """None: an unknown key."""
    needs: Needs = Needs.RELOAD
    """What makes the daemon use the value in the file."""

    @property
    def reloadable(self) -> bool:
        return self.needs <= Needs.RELOAD

    def __str__(self) -> str:
        if self.running is None:
            return f"{self.key} '{self.written}' is only in the file"
        if self.written is None:
            return f"{self.key} '{self.running}' is no longer in the file"
        return f"{self.key} is '{self.running}', but '{self.written}' in the file"


def differences(
    corosync: Corosync, running: RunningMap, sockets: Sockets | Unknown | None = None
) -> tuple[Difference, ...]:
    found = _compared(corosync, running, sockets)
    if not found:
        return ()
    needs: dict[str, Needs] = {}
    for edit in edits(_running(corosync, found), corosync):
        # Nodes may have changed their positions, so they count as one.
        key = NODE if edit.node else edit.key
        needs[key] = max(
            Needs.RELOAD if edit.by_name else edit.needs, needs.get(key, Needs.NOTHING)
        )

    def judged(one: Difference) -> Difference:
        need = needs.get(NODE if _NODE.fullmatch(one.key) else one.key)
        if not need and one.option and not one.option.reloadable:
            # It has no effect, but a reload may keep the old value in the map.
            device = one.key.startswith("quorum.device.")
            need = Needs.DEVICE_RESTART if device else Needs.ROLLING_RESTART
        return one._replace(needs=need or Needs.RELOAD)

    return tuple(map(judged, found))


def in_use(
    corosync: Corosync,
    running: RunningMap,
    sockets: Sockets | Unknown,
    quorum: QuorumState | Unknown,
) -> Corosync:
    """The configuration that the daemon runs with. `corosync` is its file, which supplies
    the values that the daemon does not show."""
    found = _compared(corosync, running, sockets)
    stored = _running(corosync, found) if found else corosync
    if isinstance(quorum, Unknown) or not quorum.flags or not stored.votes.counted:
        return stored
    # A reload stores these options without using them.
    votes = stored.votes
    flags = (
        ("wait_for_all", "WaitForAll", votes.wait_for_all),
        ("last_man_standing", "LastManStanding", votes.last_man_standing),
        ("auto_tie_breaker", "AutoTieBreaker", votes.tie_breaking),
        ("allow_downscale", "AllowDownscale", votes.allow_downscale),
    )
    unused = tuple(
        Difference(f"quorum.{key}", str(int(not on)), None, None, None)
        for key, flag, on in flags
        if on != (flag in quorum.flags)
    )
    return _running(stored, unused) if unused else stored


def _running(corosync: Corosync, found: tuple[Difference, ...]) -> Corosync:
    keys: dict[str, str | None] = {k: _text(e) for k, e in corosync.cmap.entries.items()}
    keys.update((one.key, one.running) for one in found)
    text = as_text({k: v for k, v in keys.items() if v is not None}, corosync.target)
    return Corosync(parse_conf(Source(RUNNING, text), corosync.target), corosync.target)


def _compared(
    corosync: Corosync, running: RunningMap, sockets: Sockets | Unknown | None
) -> tuple[Difference, ...]:
    keys = running.keys
    if isinstance(sockets, Sockets):
        keys = {**keys, **dict(_ports(corosync, running, sockets))}
    written = {k: e for k, e in corosync.cmap.entries.items() if k.startswith(COMPARED)}
    spoiled = corosync.cmap.spoiled
    same_nodes = _nodes(running.keys) == _nodes({k: _text(e) for k, e in written.items()})
    found: list[Difference] = []
    for key in sorted(written.keys() | keys.keys()):
        if not key.startswith(COMPARED) or key in SECRETS or _BIND.fullmatch(key):
            continue
        if same_nodes and _NODE.fullmatch(key):
            continue
        entry, value = written.get(key), keys.get(key)
        if entry is None and (_MADE.fullmatch(key) or key in spoiled):
            continue
        text = None if entry is None else _text(entry)
        if text != value and not _implied(corosync, key, value):
            section, _, name = re.sub(r"\.\d+(?=\.)", "", key).rpartition(".")
            option = entry.option if entry else corosync.schema.option(section, name)
            found.append(Difference(key, value, text, entry, option))
    return tuple(found)


def _ports(corosync: Corosync, running: RunningMap, sockets: Sockets) -> Iterator[tuple[str, str]]:
    """The port on which the daemon listens for each link, as a key with its value."""
    own = running.member(running.own_id)
    addresses = own.addresses if own is not None else {}
    for link in corosync.links:
        address = addresses.get(link.number, "")
        ports = {s.port for s in sockets.udp if s.process == "corosync" and s.address == address}
        # Links may share an address. udp also uses the port below, udpu random ones for sending.
        if ports and link.port and list(addresses.values()).count(address) == 1:
            usual = max(ports) if corosync.transport == "udp" else min(ports)
            port = link.port if link.port in ports else usual
            yield f"totem.interface.{link.number}.mcastport", str(port)


def _implied(corosync: Corosync, key: str, value: str | None) -> bool:
    """Whether the daemon would choose this value for a link itself. Some releases store it."""
    match = _CHOSEN.fullmatch(key)
    link = next((one for one in corosync.links if match and str(one.number) == match[1]), None)
    if match is None or link is None:
        return False
    if match[2] == "mcastport":
        return value == str(link.port or DEFAULT_PORT + link.number)
    if link.mcastaddr or value is None:
        return False
    group = derived(
        corosync.text("totem.cluster_name") or "", link.number, 6 if ":" in value else 4
    )
    return corosync.transport != "udp" or bool(link.broadcast) or group in (None, parse(value))


def _text(entry: Entry) -> str:
    """The value as corosync-cmapctl prints it."""
    if isinstance(entry.value, int):
        return str(entry.value)
    return entry.value.encode("latin-1", "replace").decode("utf-8", "replace")


def _nodes(keys: Mapping[str, str]) -> list[tuple[tuple[str, str], ...]]:
    """The nodes without their order."""
    nodes: dict[str, dict[str, str]] = {}
    for key, value in keys.items():
        match = _NODE.fullmatch(key)
        if match:
            nodes.setdefault(match[1], {})[match[2]] = value
    return sorted(tuple(sorted(node.items())) for node in nodes.values())
