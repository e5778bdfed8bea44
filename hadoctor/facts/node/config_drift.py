"""Finds the differences between the running corosync and its file.

The keys of the running cmap are compared with those that the daemon would store from the file. Keys
that it writes itself are left out: the address of each link, generated node IDs, its own position in
the list. Tested with corosync 3.1.7. A reload leaves most keys that it cannot change as they were, but
it stores a link's new port and keeps using the old one: only the sockets show that."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.address import parse
from hadoctor.model.address_claims import derived_mcastaddr
from hadoctor.model.cmap import Entry
from hadoctor.model.conf_writer import format_conf
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import DEFAULT_PORT
from hadoctor.model.option import Option
from hadoctor.model.reload import NODE_PATH, Requires, find_changes
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse as parse_conf
from hadoctor.target import Target

COMPARED_PREFIXES = ("totem.", "nodelist.", "quorum.", "logging.", "system.", "nozzle.")
RUNNING_SOURCE = "the running corosync"
"""The source name of a configuration that was generated from the running cmap."""
LINK_NUMBER_KEYS = (".linknumber", ".ringnumber")
"""The keys that only say which link a section is for. A generated configuration spells them its own way."""
SECRET_KEYS = ("totem.key",)
_GENERATED_KEY = re.compile(
    r"totem\.interface\.\d+\.member\..*|totem\.(?:nodeid|config_path)|nodelist\.local_node_pos"
    r"|nodelist\.node\.\d+\.nodeid|quorum\.cancel_wait_for_all"
)
"""Keys that the daemon or a command writes, although the file does not have them."""
_HOST_SPECIFIC_KEY = re.compile(r"totem\.interface\.\d+\.bindnetaddr|totem\.nodeid")
_MULTICAST_KEY = re.compile(r"totem\.interface\.(\d+)\.(mcastport|mcastaddr)")
_ANY_NODE_KEY = re.compile(r"nodelist\.node\.(\d+)\.(.+)")


class Difference(NamedTuple):
    """A key whose running value differs from the file. `running` or `written` is None if that side lacks
    the key."""

    key: str
    running: str | None
    written: str | None
    entry: Entry | None
    """Its place in the file."""
    option: Option | None
    """None for an unknown key."""
    required_action: Requires = Requires.RELOAD
    """The action, such as a reload or a restart, that makes the daemon use the value in the file."""

    @property
    def reloadable(self) -> bool:
        return self.required_action <= Requires.RELOAD

    def __str__(self) -> str:
        if self.running is None:
            return f"{self.key} '{self.written}' is only in the file"
        if self.written is None:
            return f"{self.key} '{self.running}' is no longer in the file"
        return f"{self.key} is '{self.running}', but '{self.written}' in the file"


def differences(
    corosync: Corosync, running: RunningMap, sockets: Sockets | Unknown | None = None
) -> tuple[Difference, ...]:
    """Returns the differences between the running corosync and its file, each with the action that would
    apply the value in the file."""
    changed = _compare_keys(corosync, running, sockets)
    if not changed:
        return ()
    needs: dict[str, Requires] = {}
    for edit in find_changes(_with_running_values(corosync, changed), corosync):
        # A node may have another position in the file than in the cmap, so its keys cannot be matched. All
        # changes of nodes share one entry, with the strongest action.
        key = NODE_PATH if edit.node else edit.key
        # A change between a name and an address may be the same address, so no more than a reload is asked
        # for.
        needs[key] = max(
            Requires.RELOAD if edit.involves_host_name else edit.required_action,
            needs.get(key, Requires.NOTHING),
        )

    def with_needs(difference: Difference) -> Difference:
        need = needs.get(NODE_PATH if _ANY_NODE_KEY.fullmatch(difference.key) else difference.key)
        if not need and difference.option and not difference.option.reloadable:
            # The change has no effect on the daemon. But a reload may keep the old value of such an option
            # in the cmap, so only a restart removes the difference.
            device = difference.key.startswith("quorum.device.")
            need = Requires.DEVICE_RESTART if device else Requires.ROLLING_RESTART
        return difference._replace(required_action=need or Requires.RELOAD)

    return tuple(map(with_needs, changed))


def running_configuration(
    corosync: Corosync,
    running: RunningMap,
    sockets: Sockets | Unknown,
    quorum: QuorumState | Unknown,
) -> Corosync:
    """Returns the configuration that the daemon runs with. `corosync` is its file, which supplies the
    values that the daemon does not show."""
    changed = _compare_keys(corosync, running, sockets)
    stored = _with_running_values(corosync, changed) if changed else corosync
    if isinstance(quorum, Unknown) or not quorum.flags or not stored.votes.uses_votequorum:
        return stored
    # A reload stores these options in the cmap, but votequorum keeps its old behaviour. The flags of
    # corosync-quorumtool show which values are really in effect.
    votes = stored.votes
    flags = (
        ("wait_for_all", "WaitForAll", votes.wait_for_all),
        ("last_man_standing", "LastManStanding", votes.last_man_standing),
        ("auto_tie_breaker", "AutoTieBreaker", votes.tie_breaking),
        ("allow_downscale", "AllowDownscale", votes.allow_downscale),
    )
    # The options whose stored value is not in effect. The opposite value is the running one.
    unused = tuple(
        Difference(f"quorum.{key}", str(int(not on)), None, None, None)
        for key, flag, on in flags
        if on != (flag in quorum.flags)
    )
    return _with_running_values(stored, unused) if unused else stored


def _with_running_values(corosync: Corosync, changed: tuple[Difference, ...]) -> Corosync:
    """Returns the configuration of the file with the running values of the `changed` keys."""
    keys: dict[str, str | None] = {
        key: _cmap_text(entry) for key, entry in corosync.cmap.entries.items()
    }
    keys.update((difference.key, difference.running) for difference in changed)
    text = format_conf(
        {key: value for key, value in keys.items() if value is not None}, corosync.target
    )
    return _parse_running(text, corosync.target)


@lru_cache(maxsize=4)
def _parse_running(text: bytes, target: Target) -> Corosync:
    """Cached, as the nodes of a cluster usually run with the same values."""
    return Corosync(parse_conf(Source(RUNNING_SOURCE, text), target), target)


def _compare_keys(
    corosync: Corosync, running: RunningMap, sockets: Sockets | Unknown | None
) -> tuple[Difference, ...]:
    keys = running.keys
    if isinstance(sockets, Sockets):
        keys = {**keys, **dict(_listening_ports(corosync, running, sockets))}
    written = {
        key: entry
        for key, entry in corosync.cmap.entries.items()
        if key.startswith(COMPARED_PREFIXES)
    }
    not_stored = corosync.cmap.unstored_paths
    same_nodes = _unordered_nodes(running.keys) == _unordered_nodes(
        {key: _cmap_text(entry) for key, entry in written.items()}
    )
    changed: list[Difference] = []
    for key in sorted(written.keys() | keys.keys()):
        if (
            not key.startswith(COMPARED_PREFIXES)
            or key in SECRET_KEYS
            or _HOST_SPECIFIC_KEY.fullmatch(key)
        ):
            continue
        if same_nodes and _ANY_NODE_KEY.fullmatch(key):
            continue
        entry, value = written.get(key), keys.get(key)
        if entry is None and (_GENERATED_KEY.fullmatch(key) or key in not_stored):
            continue
        text = None if entry is None else _cmap_text(entry)
        if text != value and not _is_link_default(corosync, key, value):
            section, _, name = re.sub(r"\.\d+(?=\.)", "", key).rpartition(".")
            option = entry.option if entry else corosync.schema.option(section, name)
            # Corosync 3 stores an ignored key such as ringnumber, but runs the same with and without it.
            if not (option and option.why_ignored):
                changed.append(Difference(key, value, text, entry, option))
    return tuple(changed)


def _listening_ports(
    corosync: Corosync, running: RunningMap, sockets: Sockets
) -> Iterator[tuple[str, str]]:
    """Yields the port on which the daemon listens for each link, as a cmap key with its value."""
    member = running.member(running.local_nodeid)
    addresses = member.addresses if member is not None else {}
    for link in corosync.links:
        address = addresses.get(link.number, "")
        ports = {
            socket.port
            for socket in sockets.udp
            if socket.process == "corosync" and socket.address == address
        }
        # A socket can be matched to a link only if no other link has its address. If the configured port is
        # not among corosync's, udp listens on the highest (it also opens the port below). Otherwise the
        # lowest is taken, as udpu also sends from random high ports.
        if ports and link.port and list(addresses.values()).count(address) == 1:
            usual = max(ports) if corosync.transport == "udp" else min(ports)
            port = link.port if link.port in ports else usual
            yield f"totem.interface.{link.number}.mcastport", str(port)


def _is_link_default(corosync: Corosync, key: str, value: str | None) -> bool:
    """Returns whether the daemon would choose this value for a link itself. Some releases store it."""
    match = _MULTICAST_KEY.fullmatch(key)
    link = next((link for link in corosync.links if match and str(link.number) == match[1]), None)
    if match is None or link is None:
        return False
    if match[2] == "mcastport":
        return value == str(link.port or DEFAULT_PORT + link.number)
    if link.mcastaddr or value is None:
        return False
    group = derived_mcastaddr(
        corosync.text("totem.cluster_name") or "", link.number, 6 if ":" in value else 4
    )
    # Any multicast address counts as the default if it is not used, or if the derived one is unknown.
    return corosync.transport != "udp" or bool(link.broadcast) or group in (None, parse(value))


def _cmap_text(entry: Entry) -> str:
    """Returns the value of an entry as corosync-cmapctl prints it."""
    if isinstance(entry.value, int):
        return str(entry.value)
    return entry.value.encode("latin-1", "replace").decode("utf-8", "replace")


def _unordered_nodes(keys: Mapping[str, str]) -> list[tuple[tuple[str, str], ...]]:
    """Returns the keys of each node in a form that does not depend on the order of the nodes."""
    nodes: dict[str, dict[str, str]] = {}
    for key, value in keys.items():
        match = _ANY_NODE_KEY.fullmatch(key)
        if match:
            nodes.setdefault(match[1], {})[match[2]] = value
    return sorted(tuple(sorted(node.items())) for node in nodes.values())
